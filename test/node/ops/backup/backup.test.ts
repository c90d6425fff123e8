/** Online backups, and restoring a shop from them. */

import { expect, test } from 'vitest'
import { createChunkReader } from '#node/core/state/snapshots/format.ts'
import { verifyBackup } from '#node/ops/backup/file.ts'
import { backupOpenRpc } from '#node/ops/backup/messages.ts'
import { restoredCluster, extractShopDatabase, takeBackup } from '#test/fixtures/backups.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { UserId } from '#util/ids.ts'

const password = 'correct horse'

/** Returns the cart's lines as the shopper sees them. */
async function getLines(cluster: SimulatedCluster, user: UserId): Promise<string[]> {
  const cart = await cluster.run((cluster.up.at(-1) as Host).api.carts.view(user))
  return cart.items.map(({ sku, quantity }) => `${quantity} ${sku}`)
}

async function register(cluster: SimulatedCluster, email: string): Promise<UserId> {
  return (await cluster.run((cluster.up[0] as Host).api.users.register({ email, password }))).user.id
}

test('a restored shop has the orders, accounts, carts and catalog, but a new cluster identity', async () => {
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
  await cluster.run(api.erasures.deleteAccount({ user: gone, password }))
  const untilMs = n1.running.clock.wallMs() + 1_000_000
  await cluster.run(api.users.revoke('logged-off', untilMs))
  await cluster.runFor(5_000)

  // Any node can take a backup, even a non-voter.
  const file = await cluster.run(takeBackup(last))
  const shop = extractShopDatabase(file)
  expect(shop.includes('ada@example.test')).toBe(true)
  for (const { id, nodeConfig } of cluster.hosts) {
    expect(shop.includes(id)).toBe(false)
    expect(shop.includes(nodeConfig.p2p)).toBe(false)
  }
  const restored = await restoredCluster(file)
  const other = (restored.hosts[1] as Host).api
  expect(other.catalogReplicator.state().digest).toBe(api.catalogReplicator.state().digest)
  expect(
    restored.up[0]?.parts.members
      .list()
      .map(({ node }) => node)
      .sort(),
  ).toEqual(['n1', 'n2', 'n3'])
  expect(await getLines(restored, ada)).toEqual(['3 LAMP'])
  expect(await getLines(restored, guest)).toEqual(['2 LAMP'])
  expect((await restored.run(other.orders.get(placed.order.id))).order).toEqual({
    ...placed.order,
    payBy: undefined,
    holds: ['restored'],
    publishedRevision: 2,
  })
  expect((await restored.run(other.orders.place(ada, request))).order.number).toBe('S-000001')
  expect((await restored.run(other.users.logIn({ email: 'ada@example.test', password }))).user.id).toBe(ada)
  const logOn = other.users.logIn({ email: 'gone@example.test', password })
  await expect(restored.run(logOn)).rejects.toMatchObject({ code: 'unauthorized' })
  const over = [
    { id: 'logged-off', user: guest, since: 0 },
    { id: 'x', user: gone, since: 0 },
  ]
  await restored.waitFor('all know the log-off and the erasure', () =>
    restored.up.every((host) => over.every((session) => host.api.users.isRevoked(session))),
  )
  expect(restored.quantities(gone)).toEqual([null, null, null])
})

/** Takes a backup, and runs `work` between the cart export and the database snapshot. */
async function takeAround(
  cluster: SimulatedCluster,
  host: Host,
  work: () => Promise<unknown>,
): Promise<Buffer> {
  const { rpc } = host.parts
  const original = rpc.request.bind(rpc)
  rpc.request = async (to, called, request, options) => {
    if (called.kind === 'backup-open') await work()
    return await original(to, called, request, options)
  }
  return await cluster.run(takeBackup(host))
}

test('after a restore, a cart is empty if it was checked out during the backup, and still has its items if it was checked out after the backup', async () => {
  const cluster = await stockedCluster(3)
  const [n1] = cluster.hosts as [Host]
  const early = cluster.guest()
  const late = cluster.guest()
  for (const user of [early, late]) await cluster.add(user, n1, 2)
  const place = (user: UserId) => n1.api.orders.place(user, { key: 'k', hash: '*' })
  const file = await takeAround(cluster, n1, () => place(early))
  await cluster.run(place(late))
  const restored = await restoredCluster(file)
  await restored.waitFor('the cart has the outcome of the order', () =>
    restored.quantities(early).includes(0),
  )
  expect(await getLines(restored, early)).toEqual([])
  expect(await getLines(restored, late)).toEqual(['2 LAMP'])
  const { orders } = (restored.hosts[0] as Host).api
  expect((await orders.listLocal({ limit: 9 })).items.map(({ user }) => user)).toEqual([early])
})

test('a backup completes although the primary dies while it is being taken', async () => {
  const cluster = await stockedCluster(5, { eligible: 3 })
  const last = cluster.hosts[4] as Host
  await cluster.waitFor('it knows the voters', () => last.parts.primaryTracker.voters().length === 3)
  const user = cluster.guest()
  await cluster.add(user, last)
  const file = await takeAround(cluster, last, async () => cluster.primary?.kill())
  expect(await getLines(await restoredCluster(file), user)).toEqual(['1 LAMP'])
})

test('a voter refuses to open a backup snapshot at a log index that it has not applied', async () => {
  const cluster = await stockedCluster(3)
  const [n1, n2] = cluster.hosts as [Host, Host]
  const index = n2.parts.raftDriver.appliedIndex + 100
  const pending = n1.parts.rpc.request(n2.id, backupOpenRpc, { index }, { timeoutMs: 10_000 })
  await expect(cluster.run(pending)).rejects.toMatchObject({ code: 'behind' })
})

test('a backup includes all diverged replicas of a cart, which the restore merges, and names the members that did not respond', async () => {
  const cluster = await stockedCluster(3, { hasOwnVoters: true })
  const [one, other, away] = cluster.hosts as [Host, Host, Host]
  const user = cluster.guest()
  await cluster.add(user, one, 1)
  away.kill()
  await cluster.until(() => cluster.areCartsSettled(), 10_000)
  cluster.cut(one, other)
  one.parts.failureDetector.alive = (id) => id !== other.id
  other.parts.failureDetector.alive = (id) => id !== one.id
  await cluster.add(user, one, 10)
  await cluster.add(user, other, 100)
  const file = await cluster.run(takeBackup(cluster.hosts[3] as Host))
  expect(verifyBackup(() => createChunkReader([file])).summary).toMatchObject({
    carts: 1,
    unreached: [away.name],
  })
  expect(await getLines(await restoredCluster(file), user)).toEqual(['111 LAMP'])
})
