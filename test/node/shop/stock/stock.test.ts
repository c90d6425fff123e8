// @module-tag quick

/** Stock as state of the log: orders, replication of sold-out variants, fencing, and restores. */

import { expect, test, vi } from 'vitest'
import type { ProductChange } from '#node/shop/catalog/product.ts'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { recoverHost } from '#test/fixtures/recovered-host.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { merge, remove, replace, variant, variantId } from '#test/fixtures/stores.ts'
import { Customer, newCustomer } from '#test/node/shop/orders/customer.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { hourMs } from '#util/durations.ts'
import { isSoukError } from '#util/errors.ts'
import type { CommandId } from '#util/ids.ts'

const lamp = variantId('LAMP')

async function setLamps(cluster: SimulatedCluster, quantity: number, allowsOversell = false): Promise<void> {
  await cluster.run(cluster.primary!.api.stock.update([{ variant: lamp, quantity, allowsOversell }]))
}

async function countLamps(cluster: SimulatedCluster): Promise<number | undefined> {
  return (await cluster.run(cluster.up.at(-1)!.api.stock.getLevels([lamp])))[0]?.level?.quantity
}

function isEverywhere(cluster: SimulatedCluster, isSoldOut: boolean): Promise<boolean> {
  return cluster.until(() => cluster.up.every(({ api }) => api.stock.isSoldOut(lamp) === isSoldOut), 1_000)
}

/** Keeps a non-voter from learning about availability. */
function freezeAvailability({ stores }: Host): void {
  stores.shop.availability.put = () => undefined
}

test('the last units sell only once, and all nodes show the variant as sold out within a second, without a new catalog version', async () => {
  const cluster = await stockedCluster(5, { eligible: 3 })
  await setLamps(cluster, 3)
  const users = Array.from({ length: 10 }, () => cluster.guest())
  for (const user of users) await cluster.add(user, cluster.hosts[0]!)
  const place = users.map((user, at) =>
    cluster.hosts[at % 5]!.api.orders.place(user, { key: 'k', hash: '*' }).then(
      ({ order }) => order.reason ?? order.status,
      (error: unknown) => (isSoukError(error) ? error.code : 'bug'),
    ),
  )
  const outcomes = await cluster.run(Promise.all(place))
  expect(outcomes.toSorted()).toEqual([...Array(7).fill('out-of-stock'), ...Array(3).fill('placed')])
  expect(await isEverywhere(cluster, true)).toBe(true)
  expect(await countLamps(cluster)).toBe(0)
  await setLamps(cluster, 1)
  expect(await isEverywhere(cluster, false)).toBe(true)
  expect(cluster.up.map(({ api }) => api.catalog.version())).toEqual([1, 1, 1, 1, 1])
})

test('an order for more than is in stock takes no units, says how many are left, and keeps the cart', async () => {
  const customer = await newCustomer()
  const { cluster } = customer
  await setLamps(cluster, 2)
  await cluster.run(customer.home.api.stock.update([{ variant: variantId('SHADE'), quantity: 1 }]))
  await customer.add('SHADE')
  await customer.add('LAMP', 3)
  const shortages = [{ sku: 'LAMP', requested: 3, available: 2 }]
  expect((await customer.place('a')).order).toMatchObject({ reason: 'out-of-stock', shortages })
  expect(customer.items()).toEqual({ LAMP: 3, SHADE: 1 })
  expect(await countLamps(cluster)).toBe(2)
  await setLamps(cluster, 2, true)
  expect((await customer.place('b')).order.status).toBe('placed')
  expect(await countLamps(cluster)).toBe(-1)
})

test('refusing a sold-out variant adds no log entry, and the buyer of the last unit can still retry their order', async () => {
  const buyer = await newCustomer()
  const { cluster } = buyer
  const late = new Customer(cluster, 1)
  await setLamps(cluster, 1)
  for (const customer of [buyer, late]) await customer.add()
  const { order } = await buyer.place('a')
  await isEverywhere(cluster, true)
  const proposed = vi.spyOn(buyer.home.parts.log, 'propose')
  const shortages = [{ sku: 'LAMP', requested: 1, available: 0 }]
  await expect(late.place('a')).rejects.toMatchObject({ code: 'out-of-stock', data: { shortages } })
  expect(proposed.mock.calls).toEqual([])
  expect(late.decided().length).toBe(1)
  expect(late.items()).toEqual({ LAMP: 1 })
  expect((await buyer.place('a')).order).toEqual(order)
  await buyer.add()
  expect((await buyer.place('a')).order).toEqual(order)
  await setLamps(cluster, 1)
  expect((await late.place('a')).order.status).toBe('placed')
})

test('a restocked variant can be ordered at once, even at a non-voter that still shows it as sold out', async () => {
  const customer = await newCustomer()
  const { cluster, home } = customer
  await customer.add()
  await setLamps(cluster, 0)
  await isEverywhere(cluster, true)
  freezeAvailability(home)
  await setLamps(cluster, 1)
  expect(home.api.stock.isSoldOut(lamp)).toBe(true)
  expect((await customer.place('a')).order.status).toBe('placed')
})

test('a pending order is refused if its variant sold out and was restocked meanwhile, because a retry may already have been refused', async () => {
  const customer = await newCustomer()
  const { cluster, home } = customer
  await setLamps(cluster, 1)
  await customer.add()
  cluster.isolate(home)
  expect((await customer.place('a')).order.status).toBe('pending')
  await setLamps(cluster, 0)
  await setLamps(cluster, 1)
  cluster.heal()
  await cluster.waitFor('the order is decided', () => customer.decided().length === 1)
  expect(customer.decided()[0]?.reason).toBe('out-of-stock')
  expect(await countLamps(cluster)).toBe(1)
})

test('a cancellation, an expiry and a credit with restock each put units back into stock, once', async () => {
  const customer = await newCustomer()
  const { cluster } = customer
  const { api } = customer.voters[0]!
  await setLamps(cluster, 2)
  const buy = async (key: string) => {
    await customer.add('LAMP', 2)
    const { order } = await customer.place(key)
    expect(order.status).toBe('placed')
    expect(await countLamps(cluster)).toBe(0)
    expect(await isEverywhere(cluster, true)).toBe(true)
    return order.id
  }
  const canceled = await buy('a')
  for (let count = 0; count < 2; count += 1) await cluster.run(api.orders.cancel(customer.user, canceled))
  const returned = await buy('b')
  await cluster.run(api.orders.change(returned, { to: 'paid', reference: 'p' }))
  await cluster.run(api.orders.change(returned, { to: 'shipped' }))
  const lines = [{ line: 0, quantity: 1 }]
  await cluster.run(api.orders.change(returned, { to: 'refunded', reference: 'r1', lines }))
  for (let count = 0; count < 2; count += 1)
    await cluster.run(api.orders.change(returned, { to: 'refunded', reference: 'r2', lines, restock: true }))
  expect(await countLamps(cluster)).toBe(1)
  await setLamps(cluster, 2)
  await cluster.run(api.quotes.configure({ ...api.quotes.settings().value, payWithinHours: 1 }))
  await buy('c')
  cluster.setClusterTime(2 * hourMs)
  await cluster.waitFor('the order expires', () => !customer.home.api.stock.isSoldOut(lamp))
  expect(await countLamps(cluster)).toBe(2)
})

test('new and restarted non-voters, and a restored shop, know which variants are sold out', async () => {
  const cluster = await stockedCluster(4, { eligible: 3 })
  const away = cluster.hosts[3]!
  away.kill()
  // One entry sells out more variants than any order has.
  const variants = Array.from({ length: 2_048 }, (_, at) => variant(`V${at}`))
  const product = { change: replace('many', { variants }), stock: variants.map(() => ({ quantity: 0 })) }
  const options = { by: 'test', importId: 1, copiesImages: false, ownVersion: 0 }
  await cluster.run(cluster.primary!.api.stock.import([product], 'many' as CommandId, options))
  await setLamps(cluster, -2)
  await cluster.bringBack(away)
  await cluster.join()
  const restored = await restoredCluster(await cluster.run(takeBackup(away)))
  for (const shop of [cluster, restored]) {
    const isKnown = ({ api }: Host) =>
      api.stock.isSoldOut(lamp) && variants.every(({ id }) => api.stock.isSoldOut(id))
    await shop.poll('all know', () => shop.up.every(isKnown))
    expect(await countLamps(shop)).toBe(-2)
  }
  await setLamps(restored, 1)
  expect(await isEverywhere(restored, false)).toBe(true)
})

test('retrying an import does not overwrite the stock that an order has taken since, even if the retry has other batches', async () => {
  const customer = await newCustomer()
  const { cluster, home } = customer
  const product = { change: merge('lamp', { variants: [{ id: lamp }] }), stock: [{ quantity: 5 }] }
  const load = (batch: string, importId: number) =>
    cluster.run(
      home.api.stock.import([product], batch as CommandId, {
        by: 'test',
        importId,
        copiesImages: false,
        ownVersion: 0,
      }),
    )
  await setLamps(cluster, 5)
  await load('first', 1)
  await customer.add()
  await customer.place('a')
  await load('again', 1)
  expect(await countLamps(cluster)).toBe(4)
  expect((await load('other', 2)).outcomes).toMatchObject([{ outcome: 'unchanged', stockUpdated: 1 }])
  expect(await countLamps(cluster)).toBe(5)
})

test('stock follows its variant to another product, and a deleted variant has its stock again once it is restored', async () => {
  const cluster = await stockedCluster(1)
  const { stock, catalog } = cluster.hosts[0]!.api
  const create = replace('lamp', { variants: [variant('LAMP')] })
  await setLamps(cluster, 7)
  await cluster.changeCatalog(remove('lamp'), replace('light', { variants: [variant('LAMP')] }))
  catalog.preview([remove('light')])
  expect(await countLamps(cluster)).toBe(7)
  await cluster.changeCatalog(remove('light'))
  expect(await cluster.run(stock.listTracked('tracked', '', 10))).toEqual([])
  await cluster.changeCatalog(create)
  expect(await countLamps(cluster)).toBe(7)
  expect(stock.isSoldOut(lamp)).toBe(false)
  await setLamps(cluster, -1)
  await cluster.changeCatalog(remove('lamp'))
  expect(await cluster.run(stock.listTracked('sold-out', '', 10))).toEqual([])
  await cluster.changeCatalog(create)
  expect(await countLamps(cluster)).toBe(-1)
  expect(stock.isSoldOut(lamp)).toBe(true)
})

test('a variant that was deleted with a low stock below feature level 4 is restored as sold out', async () => {
  const cluster = await stockedCluster(1)
  await setLamps(cluster, 1)
  await cluster.changeCatalog(remove('lamp'))
  // Below level 4, the variant's row was deleted with it.
  cluster.hosts[0]!.stores.connections.shop.database.exec('DELETE FROM stock')
  expect(await countLamps(cluster)).toBeUndefined()
  await cluster.changeCatalog(replace('lamp', { variants: [variant('LAMP')] }))
  expect(await countLamps(cluster)).toBe(0)
  expect(cluster.hosts[0]!.api.stock.isSoldOut(lamp)).toBe(true)
})

test('a new variant is tracked with no units if all earlier variants of its product are tracked, even in a rename', async () => {
  const cluster = await stockedCluster(4, { eligible: 3 })
  const { stock } = cluster.primary!.api
  const sizes = (...skus: string[]) => ({ variants: skus.map((sku) => variant(sku)) })
  const read = async (sku: string) => (await cluster.run(stock.getLevels([variant(sku).id])))[0]!.level
  await cluster.changeCatalog(replace('sock', sizes('S', 'M')))
  await cluster.run(stock.update([{ variant: variant('S').id, quantity: 9 }]))
  await cluster.changeCatalog(replace('sock', sizes('S', 'M', 'L')))
  expect(await read('L')).toBeNull()
  const rename = { ...merge('socks', sizes('S', 'XL')), previousHandle: 'sock' } as ProductChange
  await cluster.changeCatalog(replace('sock', sizes('S')), rename)
  expect(await read('XL')).toEqual({ quantity: 0, allowsOversell: false })
  await cluster.poll('all know', () => cluster.up.every(({ api }) => api.stock.isSoldOut(variant('XL').id)))
  await cluster.run(
    stock.update(['S', 'XL'].map((sku) => ({ variant: variant(sku).id, allowsOversell: true }))),
  )
  await cluster.changeCatalog(replace('socks', sizes('XS')))
  expect(await read('XS')).toEqual({ quantity: 0, allowsOversell: true })
})

test('a non-voter that is recovered as the primary keeps a variant sold out until it is restocked', async () => {
  const cluster = await stockedCluster(4, { eligible: 3 })
  const survivor = cluster.hosts[3]!
  await setLamps(cluster, 0)
  expect(await isEverywhere(cluster, true)).toBe(true)
  for (const host of cluster.up) host.kill()
  await recoverHost(cluster, survivor)
  survivor.start()
  await cluster.waitFor('the survivor is primary', () => cluster.primary === survivor)
  expect(await countLamps(cluster)).toBe(0)
  expect(survivor.api.stock.isSoldOut(lamp)).toBe(true)
  await setLamps(cluster, 5)
  expect(survivor.api.stock.isSoldOut(lamp)).toBe(false)
})

test('a recovered non-voter, which never had the quantities, promises no pickup until a store is counted', async () => {
  const cluster = await stockedCluster(4, { eligible: 3 })
  const survivor = cluster.hosts[3]!
  const listStores = () => survivor.stores.shop.availability.listStores(lamp)
  const stockHamburg = () =>
    cluster.primary!.api.stock.update([{ variant: lamp, store: 'hamburg', quantity: 2 }])
  await setLamps(cluster, 0)
  await cluster.run(cluster.primary!.api.stock.setStores([{ id: 'hamburg', name: 'Hamburg' }], 0))
  await cluster.run(stockHamburg())
  await cluster.waitFor('the non-voter knows of the store’s units', () => listStores().length > 0)
  for (const host of cluster.up) host.kill()
  await recoverHost(cluster, survivor)
  survivor.start()
  await cluster.waitFor('the survivor is primary', () => cluster.primary === survivor)
  const levels = await cluster.run(survivor.api.stock.getLevels([lamp], { store: 'hamburg' }))
  expect([levels[0]?.level?.quantity, listStores()]).toEqual([0, []])
  await cluster.run(stockHamburg())
  expect(listStores()).toEqual(['hamburg'])
})

test('all nodes know how many units are on backorder, even after a recovery, and selling such a variant does not count as selling out', async () => {
  const cluster = await stockedCluster(4, { eligible: 3 })
  const survivor = cluster.hosts[3]!
  const expectBackordered = (units: number) =>
    cluster.waitFor('all nodes agree', () =>
      cluster.up.every(({ api }) => api.stock.countBackordered(lamp, 12) === units),
    )
  await setLamps(cluster, 10, true)
  await expectBackordered(2)
  const customer = new Customer(cluster, 1)
  await customer.add('LAMP', 4)
  expect((await customer.place('a')).order.lines[0]).not.toHaveProperty('backordered')
  await expectBackordered(6)
  expect(cluster.primary!.stores.shop.availability.hasChangedSince(lamp, 0)).toBe(false)
  for (const host of cluster.up) host.kill()
  await recoverHost(cluster, survivor)
  survivor.start()
  await cluster.waitFor('the survivor is primary', () => cluster.primary === survivor)
  expect(await countLamps(cluster)).toBe(6)
  await setLamps(cluster, 6)
  await expectBackordered(0)
})

test('a node that is still joining reports a variant’s real stock, and not that it is untracked', async () => {
  const cluster = await stockedCluster(3)
  await setLamps(cluster, 7)
  const joining = cluster.addHost()
  joining.start()
  expect(await cluster.run(joining.api.stock.getLevels([lamp]))).toMatchObject([{ level: { quantity: 7 } }])
})

test('a node caches whether a variant is sold out, and reads it again only after a change', async () => {
  const cluster = await stockedCluster(1)
  const { api, stores } = cluster.hosts[0]!
  const read = () => [lamp, variantId('SHADE')].filter((id) => api.stock.isSoldOut(id))
  await setLamps(cluster, 0)
  read()
  const queries = vi.spyOn(stores.connections.shop, 'one')
  expect(read()).toEqual([lamp])
  expect(queries.mock.calls).toEqual([])
  await setLamps(cluster, 1)
  expect(read()).toEqual([])
})
