/** Counts the messages of a simulated cluster without faults, to see how they grow with its size. */

import type { MemberId, Sku } from '../../node/util/ids.ts'
import { replace, variant } from '../fixtures/stores.ts'
import { Cluster } from './machines/cluster.ts'

/** The heartbeat interval of 100 nodes, and a multiple of that of 10 or 25. */
const windowMs = 10_000
const visitsPerNode = 5
const limitMs = 300_000

/** The messages of one window: in the whole cluster, and those that the primary sent or received. */
type Count = { all: number; atPrimary: number }

async function visit(cluster: Cluster, number: number): Promise<void> {
  const pickApi = () => cluster.random.pick(cluster.hosts).api
  const { id: user } = (await pickApi().users.createGuest()).user
  for (const key of ['one', 'two', 'three']) {
    await pickApi().carts.change(user, { kind: 'add', sku: 'LAMP' as Sku, quantity: 1 }, key)
    await cluster.sleep(1_000)
  }
  await pickApi().carts.view(user)
  await pickApi().carts.view(user)
  if (number % 10 === 0) await pickApi().orders.place(user, { key: 'order', hash: '*' })
}

/** Boots the cluster, and returns its primary once nothing but periodic messages remain. */
async function settle(cluster: Cluster): Promise<MemberId> {
  if (!(await cluster.boot(limitMs))) throw new Error('the cluster did not bootstrap')
  const lamp = replace('lamp', { variants: [variant('LAMP', 1_000)] })
  await cluster.finish(cluster.host('n1').api.catalog.change([lamp], 'test'), limitMs)
  const isSettled = (): boolean => cluster.hosts.every(({ stores }) => stores.shop.members.placements().length <= 1)
  do await cluster.runFor(windowMs / 2)
  while (!isSettled() && cluster.nowMs < limitMs)
  const primary = cluster.hosts.find(({ parts }) => parts.raftDriver.isPrimary())
  if (primary === undefined || !isSettled()) throw new Error('the cluster did not settle')
  return primary.id
}

/** Returns the messages per idle second, and those per visit above idle. A request and its response are two. */
export async function countTraffic(nodes: number) {
  const cluster = new Cluster({ seed: 1, nodes, eligible: nodes, flushesAtOnce: true, trace: false })
  try {
    const primary = await settle(cluster)
    const count = async (durationMs: number): Promise<Count> => {
      const counted = { all: 0, atPrimary: 0 }
      cluster.network.note = (from, to) => {
        counted.all += 1
        if (from === primary || to === primary) counted.atPrimary += 1
      }
      await cluster.runFor(durationMs)
      return counted
    }
    const idle = await count(windowMs)
    const requests = new Map<string, number>()
    cluster.network.onRequest = (_from, _to, { kind }) => requests.set(kind, (requests.get(kind) ?? 0) + 1)
    const total = visitsPerNode * nodes
    const visits = Array.from({ length: total }, async (_, number) => {
      await cluster.sleep((number * windowMs) / total)
      await visit(cluster, number).catch((error: unknown) => cluster.violation(`a visit failed: ${String(error)}`))
    })
    // The second window lets the last visits and their replication finish.
    const busy = await count(2 * windowMs)
    if ((await cluster.finish(Promise.all(visits), windowMs)) === null) cluster.violation('a visit hangs')
    if (cluster.violations.length > 0) throw new Error(cluster.violations.join('\n'))
    return {
      idlePerNode: (1_000 * idle.all) / windowMs / nodes,
      idleAtPrimary: (1_000 * idle.atPrimary) / windowMs,
      perVisit: (busy.all - 2 * idle.all) / total,
      perVisitAtPrimary: (busy.atPrimary - 2 * idle.atPrimary) / total,
      requestsPerVisit: Object.fromEntries([...requests].map(([kind, sent]) => [kind, sent / total])),
    }
  } finally {
    cluster.close()
  }
}
