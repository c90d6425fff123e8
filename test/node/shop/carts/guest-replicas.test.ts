/**
 * The replicas of a guest's cart: merged into an account's cart through failures, and deleted when the guest
 * expires.
 */

import { expect, test } from 'vitest'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { dayMs } from '#util/durations.ts'
import type { Sku, UserId } from '#util/ids.ts'

let cluster: SimulatedCluster

const settled = (): boolean => cluster.areCartsSettled()
const holders = (user: UserId): Host[] =>
  cluster.hosts.filter((node) => node.stores.local.carts.head(user) !== null)

test('merging a guest’s cart into an account’s cart is idempotent, and includes items that reach the guest’s cart after the login', async () => {
  cluster = await stockedCluster(5)
  const guest = cluster.findGuestWithServerSet('n1', 'n2')
  const account = cluster.account()
  const { home: guestHome } = await cluster.add(guest, cluster.host('n3'), 2)
  await cluster.add(account, cluster.host('n4'), 1)
  await cluster.run(cluster.host('n5').parts.carts.mergeGuest(guest, account))
  await cluster.run(cluster.host('n2').parts.carts.mergeGuest(guest, account))
  const home = await cluster.findHome(account, cluster.host('n1'))
  expect((await cluster.run(home.parts.carts.viewAtHome(account))).total).toBe(3_000)
  expect(guestHome.parts.carts.peek(guest)?.forwardedTo).toBe(account)
  await cluster.run(
    guestHome.parts.carts.changeAtHome(guest, { kind: 'add', sku: 'SHADE' as Sku, quantity: 1 }),
  )
  expect(await cluster.until(() => home.parts.carts.localView(account)?.total === 3_250, 20_000)).toBe(true)
})

test('if the guest’s replicas are unreachable at login, the cart is merged later, even if the node that handled the login crashes', async () => {
  cluster = await stockedCluster(6, { nodeConfig: { serverSetSize: 2 } })
  const guest = cluster.findGuestWithServerSet('n1', 'n2')
  await cluster.add(guest, cluster.host('n1'), 2)
  await cluster.waitFor('all is delivered', settled)
  let account = cluster.account()
  while (cluster.serverSet(account).some(({ name }) => ['n1', 'n2', 'n5'].includes(name)))
    account = cluster.account()
  await cluster.add(account, cluster.host('n3'), 1)
  for (const name of ['n1', 'n2']) cluster.host(name).kill()
  const merging = cluster.run(cluster.host('n5').parts.carts.mergeGuest(guest, account))
  await expect(merging).rejects.toMatchObject({ code: 'no-home' })
  const home = await cluster.findHome(account, cluster.host('n6'))
  // The account's home server knows that a merge is pending.
  expect((await cluster.run(home.parts.carts.viewAtHome(account))).complete).toBe(false)
  for (const node of [cluster.host('n5'), home]) node.kill()
  for (const node of cluster.hosts) if (!node.isUp) node.start()
  const hasArrived = (): boolean =>
    cluster.hosts.some((node) => {
      const view = node.parts.homes.isHome(account) ? node.parts.carts.localView(account) : null
      return view?.total === 3_000 && view.complete
    })
  expect(await cluster.until(hasArrived, 60_000)).toBe(true)
  const next = await cluster.findHome(account, cluster.host('n6'))
  expect(await cluster.run(next.parts.carts.viewAtHome(account))).toMatchObject({
    total: 3_000,
    complete: true,
  })
  expect(await cluster.until(() => settled() && holders(guest).length === 2, 60_000)).toBe(true)
})

test('the account’s cart eventually gets the guest’s changes that only a crashed home server had at login', async () => {
  cluster = await stockedCluster(3)
  const guest = cluster.guest()
  const { home: first } = await cluster.add(guest, cluster.host('n1'))
  await cluster.waitFor('all is delivered', settled)
  const others = cluster.hosts.filter((node) => node !== first)
  for (const other of others) other.kill()
  await cluster.add(guest, first)
  first.kill()
  for (const other of others) other.start()
  const account = cluster.account()
  const at = others[0] as Host
  await cluster.run(at.parts.carts.mergeGuest(guest, account))
  first.start()
  const total = (): number => {
    const views = cluster.hosts.flatMap((node) =>
      node.parts.homes.isHome(account) ? [node.parts.carts.localView(account)] : [],
    )
    return Math.max(...views.map((view) => view?.total ?? 0))
  }
  expect(await cluster.until(() => total() === 2_000, 60_000)).toBe(true)
})

test('the carts of expired guests are deleted according to cluster time, not a node’s wall clock', async () => {
  cluster = await stockedCluster(3)
  const guest = cluster.guest()
  const account = cluster.account()
  await cluster.add(guest, cluster.host('n1'))
  await cluster.add(account, cluster.host('n1'))
  await cluster.waitFor('all is delivered', settled)
  for (const node of cluster.hosts) node.setClock(400 * dayMs)
  cluster.setClusterTime(37 * dayMs)
  await cluster.runFor(120_000)
  expect(holders(guest)).toHaveLength(3)
  cluster.setClusterTime(38 * dayMs)
  expect(await cluster.until(() => holders(guest).length === 0)).toBe(true)
  expect(holders(account)).toHaveLength(3)
})
