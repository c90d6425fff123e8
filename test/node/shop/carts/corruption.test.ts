/** Corruption in `local.db` affects only the unreadable carts, until other replicas restore them. */

import { expect, test } from 'vitest'
import type { CartContent, CartHead } from '#node/shop/carts/carts-table.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Sku } from '#util/ids.ts'

const broken = Buffer.from('damaged')

async function newCluster(): Promise<SimulatedCluster> {
  const cluster = await stockedCluster(3)
  cluster.mayLog = /a stored cart is corrupt/
  return cluster
}

test('corrupt carts are restored from other replicas', async () => {
  const cluster = await newCluster()
  const users = Array.from({ length: 8 }, () => cluster.guest())
  for (const user of [...users, ...users]) await cluster.add(user, cluster.host('n2'))
  await cluster.waitFor('all is delivered', () => cluster.areCartsSettled())
  const node = cluster.host('n1')
  node.kill()
  const { carts } = node.start().stores.local
  for (const [number, user] of users.entries()) {
    const { state, edits } = carts.content(user) as CartContent
    const damages = [{ state: broken }, { state: broken, edits }, { state, edits: [broken] }]
    carts.put({ ...(carts.head(user) as CartHead), state, edits, ...damages[number % 4] })
  }
  const areWhole = (quantity: number): boolean =>
    users.every((user) => cluster.quantities(user).every((each) => each === quantity))
  await cluster.waitFor('all carts are whole again', () => areWhole(2))
  for (const user of users) await cluster.add(user, cluster.host('n2'))
  expect(await cluster.until(() => areWhole(3) && cluster.areCartsSettled())).toBe(true)
})

test('one corrupt cart does not stop the replication of the others', async () => {
  const cluster = await newCluster()
  const damaged = cluster.findGuestWithServerSet('n1')
  const other = cluster.findGuestWithServerSet('n1')
  const node = cluster.host('n1')
  const near = cluster.host('n2')
  const far = cluster.host('n3')
  for (const user of [damaged, other]) await cluster.add(user, node)
  await cluster.waitFor('all is delivered', () => cluster.areCartsSettled())
  far.kill()
  for (const user of [damaged, other]) await cluster.add(user, node)
  node.kill()
  const { carts } = node.start().stores.local
  carts.put({ ...(carts.head(damaged) as CartHead), state: broken, edits: [broken] })
  near.kill()
  far.start()
  await cluster.waitFor('the other cart is there', () => cluster.quantities(other)[2] === 2)
  near.start()
  const isWhole = (): boolean => cluster.quantities(damaged).every((quantity) => quantity === 2)
  expect(await cluster.until(isWhole)).toBe(true)
})

test('a home server reports a corrupt cart as incomplete, then restores it', async () => {
  const cluster = await newCluster()
  const user = cluster.guest()
  const { home } = await cluster.add(user, cluster.host('n1'))
  await cluster.waitFor('all is delivered', () => cluster.areCartsSettled())
  const { carts } = home.stores.local
  carts.put({ ...(carts.head(user) as CartHead), state: broken })
  // A failed change evicts the cart, which forces a reload.
  const unknown = home.parts.carts.changeAtHome(user, { kind: 'add', sku: 'NONE' as Sku, quantity: 1 })
  await expect(cluster.run(unknown)).rejects.toMatchObject({ code: 'not-found' })
  expect(await cluster.run(home.parts.carts.viewAtHome(user))).toMatchObject({ total: 0, complete: false })
  await cluster.waitFor('it is whole again', () => home.parts.carts.localView(user)?.complete === true)
  expect(home.parts.carts.localView(user)?.total).toBe(1_000)
})
