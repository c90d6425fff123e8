/** Counts the messages of a simulated cluster without faults, to see how they grow with its size. */

import { replace, variant } from '#test/fixtures/stores.ts'
import type { MemberId, Sku } from '#util/ids.ts'
import { Cluster } from './machines/cluster.ts'

/** The heartbeat interval of 100 nodes, and a multiple of that of 10 or 25. */
const windowMs = 10_000
const visitsPerNode = 5
const limitMs = 300_000

async function visit(cluster: Cluster, number: number): Promise<void> {
  const entry = cluster.random.pick(cluster.hosts).api
  const { id: user } = (await entry.users.createGuest()).user
  const hint = entry.getHomeAddress(user)?.node
  const pickApi = () => {
    const { api } = cluster.random.pick(cluster.hosts)
    if (hint !== undefined) api.hintHome(user, hint)
    return api
  }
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
  const isSettled = (): boolean =>
    cluster.hosts.every(({ stores }) => stores.shop.members.placements().length <= 1)
  do await cluster.runFor(windowMs / 2)
  while (!isSettled() && cluster.nowMs < limitMs)
  const primary = cluster.hosts.find(({ parts }) => parts.raftDriver.isPrimary())
  if (primary === undefined || !isSettled()) throw new Error('the cluster did not settle')
  return primary.id
}

/** Returns how often each kind occurs, and all together, divided by `divisor`. */
function tally(kinds: readonly string[], divisor: number): { all: number; [kind: string]: number } {
  const groups = [...Map.groupBy(kinds, (kind) => kind)]
  return {
    all: kinds.length / divisor,
    ...Object.fromEntries(groups.map(([kind, { length }]) => [kind, length / divisor])),
  }
}

/**
 * Returns the frames that an idle node receives in a second, and the requests between nodes that a visit
 * causes.
 */
export async function countTraffic(nodes: number) {
  const cluster = new Cluster({ seed: 1, nodes, eligible: nodes, flushesAtOnce: true, trace: false })
  try {
    const primary = await settle(cluster)
    const requests: { to: MemberId; kind: string }[] = []
    cluster.network.onRequest = (_from, to, { kind }) => requests.push({ to, kind })
    const total = visitsPerNode * nodes
    const visits = Array.from({ length: total }, async (_, number) => {
      await cluster.sleep((number * windowMs) / total)
      await visit(cluster, number).catch((error: unknown) =>
        cluster.violation(`a visit failed: ${String(error)}`),
      )
    })
    if ((await cluster.finish(Promise.all(visits), limitMs)) === null) cluster.violation('a visit hangs')
    // Let the replication of the last visits finish.
    await cluster.runFor(windowMs)
    const perVisit = tally(
      requests.map(({ kind }) => kind),
      total,
    )
    const perVisitAtPrimary = tally(
      requests.filter(({ to }) => to === primary).map(({ kind }) => kind),
      total,
    )
    const frames: string[] = []
    cluster.network.note = (_from, _to, kind) => void frames.push(kind)
    await cluster.runFor(windowMs)
    if (cluster.violations.length > 0) throw new Error(cluster.violations.join('\n'))
    return { idlePerNode: tally(frames, (nodes * windowMs) / 1_000), perVisit, perVisitAtPrimary }
  } finally {
    cluster.close()
  }
}
