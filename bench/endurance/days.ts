/** What happens in the shop on a simulated day, and the fault of each week. */

import { runLoad, type Cluster } from '#bench/cluster.ts'
import { fillCart, isDelivered, orderPayAndShip } from '#bench/scenarios/real-orders.ts'
import type { Shop } from '#bench/setup.ts'
import { callAdmin, createGuests, createSearchPath, cycle, writeLamp } from '#bench/shop.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { dayMs } from '#util/durations.ts'
import type { CountingBucket } from './bucket.ts'
import type { Clocks } from './clocks.ts'

/** The shop, its surroundings, and the ids of all orders that it has confirmed. */
export type Run = Shop & {
  readonly clocks: Clocks
  readonly bucket: CountingBucket
  readonly orders: string[]
}

/** A fault that lasts for a day's sales. `begin` returns the function that ends the fault. */
type Fault = { readonly name: string; readonly begin: (run: Run) => Promise<() => unknown> }

/** The node that is never stopped, and that is the primary except during a fault. */
export const steadyNode = 'n1'
const faultyNode = 'n3'
const ordersPerDay = 10
const abandonedCartsPerHalfDay = 15
const visitsPerDay = 10
const connections = 5

/** Waits until `node` is the primary, every node is alive and has caught up, and the bucket has the log. */
export async function settle(cluster: Cluster, node = steadyNode): Promise<void> {
  await until(`the cluster has settled with ${node} as its primary`, async () => {
    const views = await cluster.views()
    const isWhole = views.every(
      ({ primary, members }) => primary !== null && members.every(({ alive }) => alive),
    )
    if (!isWhole) return false
    if (views.every(({ primary }) => primary?.node === node))
      return views.every(({ settled, backup }) => settled && backup?.lagMs === 0)
    // The next check repeats a transfer that was refused.
    await callAdmin(cluster, 'POST', 'cluster/primary', { node }).catch(() => null)
    return false
  })
}

async function interruptPrimary({ cluster }: Run, how: 'crash' | 'pause'): Promise<() => unknown> {
  await settle(cluster, faultyNode)
  await cluster.launcher[how](faultyNode)
  return () => cluster.launch('start', faultyNode)
}

async function interruptServer(server: { isDown: boolean }): Promise<() => unknown> {
  server.isDown = true
  return () => (server.isDown = false)
}

/** The faults, which take turns from week to week. */
export const faults: readonly Fault[] = [
  { name: 'primary killed', begin: (run) => interruptPrimary(run, 'crash') },
  { name: 'bucket down', begin: ({ bucket }) => interruptServer(bucket) },
  { name: 'primary paused', begin: (run) => interruptPrimary(run, 'pause') },
  { name: 'mail down', begin: ({ mailServer }) => interruptServer(mailServer) },
]

async function abandonCarts(cluster: Cluster): Promise<void> {
  const guests = await createGuests(cluster, abandonedCartsPerHalfDay)
  await runLoad({ count: guests.length, connections }, (number) => fillCart(cluster, cycle(guests, number)))
}

async function visit(cluster: Cluster, url: string, number: number): Promise<void> {
  for (const path of ['/', createSearchPath(number), '/products/lamp', '/cart'])
    await cluster.http.expect(200, url, path)
}

/** Sells, and changes a price. Returns when the shop has confirmed the orders, before it has sent all email. */
async function sell(run: Run, fault: Fault | null): Promise<void> {
  const { cluster, orders } = run
  await writeLamp(cluster, 'PATCH')
  const guests = await createGuests(cluster, ordersPerDay)
  await runLoad({ count: ordersPerDay, connections }, (number) => fillCart(cluster, cycle(guests, number)))
  const endFault = await fault?.begin(run)
  const urls = fault === null ? cluster.urls : cluster.urls.slice(0, -1)
  await runLoad({ count: ordersPerDay, connections }, async (number) => {
    orders.push(await orderPayAndShip(cluster, cycle(guests, number), cycle(urls, number), number))
  })
  await runLoad({ count: visitsPerDay, connections }, (number) => visit(cluster, cycle(urls, number), number))
  await endFault?.()
}

/** Skips half a day, and lets `work` change the shop. Waits for the backup that is due after the skip. */
async function passHalfDay({ cluster, clocks, bucket }: Run, work: () => Promise<void>): Promise<void> {
  const earlier = new Set(bucket.listKeys('carts'))
  const pids = cluster.nodes.map(({ node }) => cluster.launcher.pid(node))
  clocks.skip(dayMs / 2, pids)
  // The skip makes every connection look idle for too long.
  cluster.http.disconnect()
  await settle(cluster)
  await work()
  // Every backup, full or differential, ends with a cart list.
  await until('the bucket has a new backup', () => bucket.listKeys('carts').some((key) => !earlier.has(key)))
}

/** Lets a day pass, with a fault or without. Returns when all of the day's work is done. */
export async function passDay(run: Run, fault: Fault | null): Promise<void> {
  const { cluster, orders } = run
  await passHalfDay(run, () => abandonCarts(cluster))
  await passHalfDay(run, async () => {
    await abandonCarts(cluster)
    await sell(run, fault)
    await until('all emails and webhooks have arrived', () => isDelivered(run, orders.length))
    await settle(cluster)
  })
}

/** Erases the personal data of the first buyer. */
export async function eraseBuyer({ cluster, orders }: Run): Promise<void> {
  const { contact } = await callAdmin<{ contact: { email: string } }>(cluster, 'GET', `orders/${orders[0]}`)
  await callAdmin(cluster, 'POST', 'erasures', { email: contact.email })
}
