/** Checks P31: how long shoppers wait while one host is slow. */

import { slowHosts, type SlowHostKind } from '#test/sim/faults/slow-hosts.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { UserId, VariantId } from '#util/ids.ts'

const stepBackMs = 30_000
/** The limit for each step of a purchase. */
const waitMsMax = 2_000
const medianWaitMsMax = 150
/** Enough for a host that has been slow twice before. */
const returnMsMax = 90_000
const requestsLimitMs = 60_000

/** Adds an item twice, orders, and reads the order. Returns how long each step took. */
async function timePurchase(cluster: Cluster, { api }: Host, user: UserId, variant: VariantId) {
  const waitsMs: number[] = []
  const time = async <T>(step: Promise<T>): Promise<T> => {
    const startMs = cluster.nowMs
    const result = await step
    waitsMs.push(cluster.nowMs - startMs)
    return result
  }
  for (const key of ['one', 'two'])
    await time(api.carts.change(user, { kind: 'add', variant, quantity: 1 }, key))
  const { order } = await time(api.orders.place(user, { key: 'order', hash: '*' }))
  await time(api.orders.get(order.id, user))
  return waitsMs
}

/** Returns a guest of `host` who already has a cart. */
async function createShopper({ api }: Host, variant: VariantId): Promise<UserId> {
  const { id } = (await api.users.createGuest()).user
  await api.carts.change(id, { kind: 'add', variant, quantity: 1 }, 'first')
  return id
}

/**
 * Slows one host of a healthy cluster down, reports violations to the cluster, and repairs the host.
 * `variant` must be for sale.
 */
export async function checkSlowHost(
  cluster: Cluster,
  host: Host,
  kind: SlowHostKind,
  variant: VariantId,
): Promise<void> {
  const report = (text: string): void => cluster.violation(`P31: ${kind} at ${host.name}: ${text}`)
  const finish = async <T>(work: Promise<T>[]): Promise<T[]> => {
    const outcome = await cluster.finish(Promise.all(work).catch(String), requestsLimitMs)
    if (Array.isArray(outcome)) return outcome
    report(`a shopper got ${outcome ?? 'no response'}`)
    return []
  }
  const others = cluster.inService.filter((other) => other !== host)
  // A host whose disk is slow still forwards quickly. Otherwise shoppers must enter elsewhere.
  const entries = [...(kind === 'throttled disk' ? [host] : []), ...others, ...others]
  const users = await finish(entries.map(() => createShopper(host, variant)))
  if (entries.includes(host)) {
    // The host has yet to learn the home server of this guest.
    users.push(...(await finish([others[0]!.api.users.createGuest().then(({ user }) => user.id)])))
    entries.push(host)
  }
  cluster.note(`NEMESIS gives ${host.name}: ${kind}`)
  const repair = slowHosts[kind].begin(cluster, host)
  await cluster.runFor(stepBackMs)

  // The purchases run at once, and share their fsyncs. A healthy disk sometimes takes 400 ms for one fsync, which
  // would then delay them all, and be blamed on the slow host. So keep the other disks fast meanwhile.
  for (const { running } of others) running.disk.pace = 'fast'
  const purchases = await finish(users.map((user, at) => timePurchase(cluster, entries[at]!, user, variant)))
  for (const { running } of others) running.disk.pace = 'varying'
  const waitsMs = purchases
    .flat()
    .map(Math.round)
    .sort((one, other) => one - other)
  if ((waitsMs.at(-1) ?? 0) > waitMsMax || (waitsMs[waitsMs.length >> 1] ?? 0) > medianWaitMsMax)
    report(`shoppers waited ${waitsMs.join(', ')} ms`)
  if (host.api.cluster.ready().ready) report('it is still ready')
  for (const { name, parts } of others)
    if (parts.draining.ownReason() === 'slow') report(`${name} drains too`)
  const { troubles, sentence } = host.api.cluster.health()
  const named = troubles.find((trouble) => trouble.kind === 'slow' && trouble.nodes.includes(host.name))
  if (named?.sentence.includes(slowHosts[kind].cause) !== true) report(`its status says: ${sentence}`)

  repair()
  const isBack = () => others.every(({ parts }) => parts.draining.acceptsUsers(host.id))
  if (!(await cluster.until(isBack, returnMsMax))) report('it does not return')
  cluster.count('slow hosts checked')
}
