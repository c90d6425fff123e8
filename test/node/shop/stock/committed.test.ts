// @module-tag quick

/** The cached committed units are those of the orders, also after an upgrade and a restore. */

import { expect, test } from 'vitest'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { StockShop } from '#test/fixtures/stock-shop.ts'
import { variantId } from '#test/fixtures/stores.ts'
import { newCustomer } from '#test/node/shop/orders/customer.ts'

test('committed units follow an order’s edit, shipments, cancellation and reopening', () => {
  const shop = new StockShop()
  const order = shop.create({ vase: 2 })
  shop.edit(order, { vase: 4, mug: 1 })
  expect([shop.units('vase'), shop.units('mug')]).toEqual([
    [6, 4],
    [9, 1],
  ])
  shop.change(order, 'cancelled')
  expect(shop.units('vase')).toEqual([10, 0])
  shop.change(order, 'reopened', 'paid', { to: 'shipped', lines: [{ line: 0, quantity: 1 }] })
  expect(shop.units('vase')).toEqual([6, 3])
})

test('orders from before level 5 count from the moment that the upgrade is finalized', () => {
  const shop = new StockShop()
  shop.setLevel(4)
  const [open, cancelled] = [shop.create({ vase: 3 }), shop.create({ vase: 2 })]
  shop.change(cancelled, 'cancelled')
  expect(shop.units('vase')).toEqual([7, undefined])
  const changes = [{ variant: variantId('vase'), onHand: 10 }]
  expect(() => shop.run({ kind: 'stock.update', changes })).toThrow('until the upgrade is finalized')
  shop.setLevel(5)
  shop.create({ vase: 1 })
  expect(shop.count('vase', 9, 10)).toMatchObject({ quantity: 5, committed: 4 })
  shop.run({ kind: 'orders.fill-committed' })
  expect([shop.units('vase'), shop.voter.shop.orders.commitments.hasUnfilled()]).toEqual([[5, 4], false])
  shop.change(cancelled, 'reopened')
  shop.change(open, 'cancelled')
  expect(shop.units('vase')).toEqual([6, 3])
})

test('with very many earlier open orders, a count waits until a batch of them is filled', () => {
  const shop = new StockShop()
  shop.run({ kind: 'stock.update', changes: [{ variant: variantId('vase'), quantity: 600 }] })
  shop.setLevel(4)
  const orders = Array.from({ length: 502 }, () => shop.create({ vase: 1 }))
  shop.setLevel(5)
  expect(() => shop.count('vase', 600)).toThrow('still being added up')
  shop.run({ kind: 'orders.fill-committed' })
  for (const order of [orders[0]!, orders.at(-1)!]) shop.change(order, 'cancelled')
  expect(shop.units('vase')).toEqual([100, 500])
  shop.run({ kind: 'orders.fill-committed' })
  expect(shop.units('vase')).toEqual([100, 500])
})

test('a restored shop has the committed units of its orders, and has forgotten later deliveries', async () => {
  const lamp = variantId('LAMP')
  const delivery = { reference: 'LS-7', rows: [{ variant: lamp, quantity: 5 }], today: '2027-01-09' }
  const customer = await newCustomer()
  const { cluster } = customer
  await cluster.run(customer.home.api.stock.update([{ variant: lamp, quantity: 10 }]))
  await customer.add('LAMP', 3)
  await customer.place('a')
  const backup = await cluster.run(takeBackup(cluster.primary!))
  await cluster.run(customer.home.api.stock.receive(delivery))
  const restored = await restoredCluster(backup)
  const { stock } = restored.primary!.api
  await restored.run(stock.receive(delivery))
  expect(await restored.run(stock.getLevels([lamp]))).toMatchObject([
    { level: { quantity: 12 }, committed: 3 },
  ])
})
