/** A back-up of the whole shop, taken while it sells, and the shop that begins with it. */
import { expect, test } from 'vitest'
import { checkBackup } from '../../../node/backup/file.ts'
import type { UserId } from '../../../node/kit/ids.ts'
import { readerOf } from '../../../node/state/snapshots/format.ts'
import type { Host } from '../../sim/machines/host.ts'
import { restoredCluster, shopIn, takeBackup } from '../../worlds/back-ups.ts'
import { stockedCluster } from '../../worlds/simulated-cluster.ts'
import type { SimulatedCluster } from '../../worlds/simulated-cluster.ts'

const password = 'correct horse'

/** The lines of the cart as its shopper sees them, at any node. */
async function linesOf(cluster: SimulatedCluster, user: UserId): Promise<string[]> {
  const cart = await cluster.run((cluster.up.at(-1) as Host).api.carts.view(user))
  return cart.items.map(({ sku, quantity }) => `${quantity} ${sku}`)
}

async function register(cluster: SimulatedCluster, email: string): Promise<UserId> {
  return (await cluster.run((cluster.up[0] as Host).api.users.register({ email, password }))).user.id
}

test('the restored shop has orders, accounts, carts and catalog, and nothing of the old cluster', async () => {
  const cluster = await stockedCluster(5, { eligible: 3 })
  const [n1, , , , last] = cluster.hosts as [Host, Host, Host, Host, Host]
  const { api } = n1
  const ada = await register(cluster, 'ada@example.test')
  const gone = await register(cluster, 'gone@example.test')
  const guest = cluster.guest()
  for (const user of [ada, gone, guest]) await cluster.add(user, n1, 2)
  const request = { key: 'once', hash: '*', contact: { name: 'Ada' } }
  const placed = await cluster.run(api.orders.place(ada, request))
  await cluster.add(ada, n1, 3)
  await cluster.run(api.users.deleteAccount({ user: gone, password }))
  const untilMs = n1.running.clock.wallMs() + 1_000_000
  api.users.revoke('logged-off', untilMs)
  await cluster.runFor(5_000)

  // Any node takes it, also one that has no orders.
  const file = await cluster.run(takeBackup(last))
  const shop = shopIn(file)
  expect(shop.includes('ada@example.test')).toBe(true)
  for (const { id, settings } of cluster.hosts)
    expect([shop.includes(id), shop.includes(settings.p2p)]).toEqual([false, false])
  const restored = await restoredCluster(file)
  const other = (restored.hosts[1] as Host).api
  expect(other.catalog.digest()).toBe(api.catalog.digest())
  expect(
    restored.up[0]?.parts.members
      .list()
      .map(({ node }) => node)
      .sort(),
  ).toEqual(['n1', 'n2', 'n3'])
  expect([await linesOf(restored, ada), await linesOf(restored, guest)]).toEqual([['3 LAMP'], ['2 LAMP']])
  expect((await restored.run(other.orders.get(placed.order.id))).order).toEqual(placed.order)
  expect((await restored.run(other.orders.place(ada, request))).order.number).toBe('S-000001')
  expect((await restored.run(other.users.logOn({ email: 'ada@example.test', password }))).user.id).toBe(ada)
  const logOn = other.users.logOn({ email: 'gone@example.test', password })
  await expect(restored.run(logOn)).rejects.toMatchObject({ code: 'unauthorized' })
  const over = [
    { id: 'logged-off', user: guest, since: 0 },
    { id: 'x', user: gone, since: 0 },
  ]
  await restored.waitFor('all know the log-off and the erasure', () =>
    restored.up.every((host) => over.every((session) => host.api.users.isOver(session))),
  )
  expect(restored.quantities(gone)).toEqual([null, null, null])
})

/** Takes a back-up, and does `work` when all carts are in it and the orders are not. */
async function takeAround(
  cluster: SimulatedCluster,
  host: Host,
  work: () => Promise<unknown>,
): Promise<Buffer> {
  const { peers } = host.parts
  const ask = peers.ask.bind(peers)
  peers.ask = async (to, request, options) => {
    if (request.kind === 'backup-open') await work()
    return await ask(to, request, options)
  }
  return await cluster.run(takeBackup(host))
}

test('an order between the carts and the orders is in it once; one after it leaves its cart as it was', async () => {
  const cluster = await stockedCluster(3)
  const [n1] = cluster.hosts as [Host]
  const [early, late] = [cluster.guest(), cluster.guest()]
  for (const user of [early, late]) await cluster.add(user, n1, 2)
  const place = (user: UserId) => n1.api.orders.place(user, { key: 'k', hash: '*' })
  const file = await takeAround(cluster, n1, () => place(early))
  await cluster.run(place(late))
  const restored = await restoredCluster(file)
  await restored.waitFor('the cart has heard of the order', () => restored.quantities(early).includes(0))
  expect([await linesOf(restored, early), await linesOf(restored, late)]).toEqual([[], ['2 LAMP']])
  const { orders } = (restored.hosts[0] as Host).api
  expect(orders.listLocal({ limit: 9 }).items.map(({ user }) => user)).toEqual([early])
})

test('the primary dies in the middle: the back-up goes on', async () => {
  const cluster = await stockedCluster(5, { eligible: 3 })
  const last = cluster.hosts[4] as Host
  await cluster.waitFor('it knows the voters', () => last.parts.voting.voters().length === 3)
  const user = cluster.guest()
  await cluster.add(user, last)
  const file = await takeAround(cluster, last, async () => cluster.primary?.kill())
  expect(await linesOf(await restoredCluster(file), user)).toEqual(['1 LAMP'])
})

test('a voter that is behind gives no copy', async () => {
  const cluster = await stockedCluster(3)
  const [n1, n2] = cluster.hosts as [Host, Host]
  const index = n2.parts.consensus.appliedIndex + 100
  const asked = n1.parts.peers.ask(n2.id, { kind: 'backup-open', index }, { timeoutMs: 10_000 })
  await expect(cluster.run(asked)).rejects.toMatchObject({ code: 'behind' })
})

test('carts that differ are merged, and a member that is away is named', async () => {
  const cluster = await stockedCluster(3, { hasOwnVoters: true })
  const [one, other, away] = cluster.hosts as [Host, Host, Host]
  const user = cluster.guest()
  await cluster.add(user, one, 1)
  away.kill()
  await cluster.until(() => cluster.areCartsSettled(), 10_000)
  cluster.cut(one, other)
  one.parts.presence.alive = (id) => id !== other.id
  other.parts.presence.alive = (id) => id !== one.id
  await cluster.add(user, one, 10)
  await cluster.add(user, other, 100)
  const file = await cluster.run(takeBackup(cluster.hosts[3] as Host))
  expect(checkBackup(() => readerOf([file])).summary).toMatchObject({ carts: 1, unreached: [away.name] })
  expect(await linesOf(await restoredCluster(file), user)).toEqual(['111 LAMP'])
})
