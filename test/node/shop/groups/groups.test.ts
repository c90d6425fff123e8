/** Groups, their members and their promotions, in a cluster. */

import { expect, test } from 'vitest'
import { createAccount } from '#node/shop/accounts/commands.ts'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { putCode } from '#test/fixtures/checkout.ts'
import { ClubShop } from '#test/fixtures/club-shop.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { createAccountId } from '#util/ids.ts'

const email = 'ada@example.org'
const value = { type: 'percent', percent: '10' } as const

async function startClub(nodes: number): Promise<SimulatedCluster> {
  const cluster = await stockedCluster(nodes)
  const { api } = cluster.primary!
  await cluster.run(api.groups.put({ id: 'club', name: 'Club' }))
  await cluster.run(api.groups.addMembers('club', [email]))
  return cluster
}

async function register(cluster: SimulatedCluster) {
  const id = createAccountId(new Uint8Array(16).fill(7))
  const account = {
    id,
    email,
    passwordHash: 'hash',
    createdAt: '2026-01-01T00:00:00.000Z',
    isEmailVerified: true,
  } as const
  await cluster.run(cluster.primary!.parts.log.submit(createAccount, { account }, { waitLocal: true }))
  return id
}

test('a non-voter stores no address, and quotes a member the total at which the order is placed', async () => {
  const cluster = await startClub(4)
  await cluster.waitForVoters()
  const host = cluster.hosts.find(({ name }) => !cluster.voters().includes(name))!
  await cluster.run(putCode(host.api, 'CLUB', { isAutomatic: true, group: 'club', value }))
  const user = await register(cluster)
  await cluster.add(user, host)
  await cluster.runFor(2_000)
  const cart = await cluster.run(host.api.carts.view(user))
  const { hash, quote } = await cluster.run(host.api.quotes.quote(cart, {}))
  const { order } = await cluster.run(host.api.orders.place(user, { key: 'k', hash }))
  expect([quote.total, order.total, order.group]).toEqual([0.9 * cart.total, 0.9 * cart.total, 'club'])
  expect(host.stores.shop.groups.countMembers('club')).toBe(0)
})

test('a backup has the members, and an erasure deletes a membership, also from a restore of an earlier backup', async () => {
  const cluster = await startClub(1)
  const { api, stores } = cluster.primary!
  const file = await cluster.run(takeBackup(cluster.primary!))
  expect(await cluster.run(api.erasures.erase('Ada@Example.org'))).toMatchObject({
    rowsByModule: { groups: 1 },
  })
  await cluster.waitFor(
    'the purge',
    () => stores.local.revocations.purgedIndex() >= stores.shop.erasedIndex(),
  )
  expect(Object.values(stores.serialize()).some((bytes) => bytes.includes(email))).toBe(false)
  const erased = stores.shop.erasures.since(0, 10).flatMap(({ orders }) => orders)
  for (const [repeated, count] of [
    [[], 1],
    [erased, 0],
  ] as const) {
    const restored = await restoredCluster(file, { nodes: 1, erased: [...repeated] })
    expect(restored.primary!.stores.shop.groups.countMembers('club')).toBe(count)
  }
})

test('an erased address is skipped, until a new account has verified it', async () => {
  const cluster = await startClub(1)
  const { api } = cluster.primary!
  await cluster.run(api.erasures.erase(email))
  expect(await cluster.run(api.groups.addMembers('club', [email]))).toMatchObject({ added: 0, erased: 1 })
  await register(cluster)
  expect(await cluster.run(api.groups.addMembers('club', [email]))).toMatchObject({ added: 1, erased: 0 })
})

test('a group is deleted with all of its members, but not while a promotion names it', async () => {
  const cluster = await startClub(1)
  const { api, stores } = cluster.primary!
  await cluster.run(
    api.groups.addMembers(
      'club',
      Array.from({ length: 1_199 }, (_, at) => `m${at}@example.org`),
    ),
  )
  await cluster.run(putCode(api, 'CLUB', { isAutomatic: true, group: 'club', value, isEnabled: false }))
  await expect(cluster.run(api.groups.delete('club'))).rejects.toThrow(
    'the promotion CLUB is only for this group',
  )
  expect(stores.shop.groups.countMembers('club')).toBe(1_200)
  await cluster.run(api.discounts.delete('CLUB'))
  await cluster.run(api.groups.delete('club'))
  expect([api.groups.list(), stores.shop.groups.countMembers('club')]).toEqual([[], 0])
})

test('a shop has at most 20 groups, and a group 5 promotions beside the shop’s 25', () => {
  const shop = new ClubShop()
  const addGroup = (at: number) =>
    shop.run({ kind: 'customer-group.put', fields: { id: `g${at}`, name: `${at}` } })
  for (let at = 2; at < 20; at += 1) addGroup(at)
  expect(() => addGroup(20)).toThrow('at most 20 customer groups')
  for (let at = 1; at < 5; at += 1) shop.promote(`CLUB${at}`, { value, group: 'club' })
  expect(() => shop.promote('CLUB5', { value, group: 'club' })).toThrow('at most 5 promotions')
  for (let at = 2; at < 25; at += 1) shop.promote(`ALL${at}`, { value, quantityMin: 2 })
  expect(() => shop.promote('ALL25', { value, quantityMin: 2 })).toThrow('at most 25 promotions')
  expect(shop.voter.shop.discounts.hasAny()).toBe(true)
})
