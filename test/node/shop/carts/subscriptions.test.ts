/** A subscriber on any node sees every change of a cart, even across a failover. */

import { expect, test } from 'vitest'
import type { UserEvent } from '#node/core/cluster/user-events.ts'
import { cartEvent, type CartView } from '#node/shop/carts/cart.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'

let cluster: SimulatedCluster

test('a node’s subscription to live updates of a cart keeps working when the cart’s home server fails or is rebalanced', async () => {
  cluster = await stockedCluster(5)
  const user = cluster.guest()
  const { home } = await cluster.add(user, cluster.host('n1'))
  const app = cluster.hosts.find((node) => !node.parts.homes.serverSet(user).includes(node.id)) as Host
  const seen: CartView[] = []
  const end = app.parts.cartSubscriptions.listen(user, (event: UserEvent) => {
    if (cartEvent.is(event)) seen.push(event.data)
  })
  const shows = async (total: number, limitMs: number): Promise<boolean> =>
    await cluster.until(() => seen.at(-1)?.total === total, limitMs)
  expect(await shows(1_000, 100)).toBe(true)
  await cluster.add(user, home)
  expect(await shows(2_000, 50)).toBe(true)
  // A subscription does not count as activity of the user.
  const active = (): number | undefined => home.parts.homes.assignments.get(user)?.lastActiveAtMs
  const before = active()
  expect(before).toBeDefined()
  await cluster.runFor(30_000)
  expect(active()).toBe(before)
  // The subscription finds the next home server without any request from the shopper.
  home.kill()
  const next = (): Host | undefined =>
    cluster.hosts.find((node) => node.isUp && node.parts.homes.isHome(user))
  expect(await cluster.until(() => next() !== undefined, 3_000)).toBe(true)
  await cluster.runFor(100)
  await cluster.add(user, next() as Host)
  expect(await shows(3_000, 50)).toBe(true)
  // It also follows a move away from a live home server.
  const left = next() as Host
  await cluster.setDraining(left, true)
  expect(await cluster.until(() => !left.parts.homes.isHome(user), 5_000)).toBe(true)
  await cluster.runFor(3_000)
  await cluster.add(user, next() as Host)
  expect(await shows(4_000, 50)).toBe(true)
  end()
  const count = seen.length
  await cluster.add(user, next() as Host)
  await cluster.runFor(30_000)
  expect(seen).toHaveLength(count)
})
