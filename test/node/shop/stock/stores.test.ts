// @module-tag quick

/** An order takes all its goods from one stock, and they go back where they belong. */

import { describe, expect, test } from 'vitest'
import { listEvents } from '#node/shop/orders/ledger/events.ts'
import { getStore } from '#node/shop/quotes/shipping.ts'
import { configure, shippingRate } from '#test/fixtures/checkout.ts'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import { StockShop } from '#test/fixtures/stock-shop.ts'
import { replace, variant, variantId } from '#test/fixtures/stores.ts'
import { Customer } from '#test/node/shop/orders/customer.ts'
import { isSoukError } from '#util/errors.ts'

const today = { shippingMethod: 'Hamburg today' }
const oneUnit = [{ line: 0, quantity: 1 }]
const vase = variantId('vase')

/** Returns a shop with ten vases in the main stock, and two in Hamburg. */
function openShop(): StockShop {
  const shop = new StockShop()
  shop.setStores('Hamburg')
  shop.offerPickups('Hamburg')
  shop.count('vase', 2, 0, { store: 'hamburg' })
  return shop
}

/** Returns a variant's quantities in Hamburg and in the main stock. */
const quantities = (shop: StockShop, name = 'vase') => [shop.units(name, 'hamburg')[0], shop.units(name)[0]]

describe('an order', () => {
  test('for a store’s pickup takes that store’s units, and never more than it has', () => {
    const shop = openShop()
    shop.run({ kind: 'stock.update', changes: [{ variant: vase, quantity: 1, allowsOversell: true }] })
    expect(shop.checkOut({ vase: 3 }, today)).toMatchObject({
      reason: 'out-of-stock',
      shortages: [{ available: 2 }],
    })
    expect(shop.checkOut({ vase: 1, mug: 1 }, today)).toMatchObject({
      shortages: [{ variant: 'mug', available: 0 }],
    })
    const order = shop.checkOut({ vase: 2 }, today)
    expect(order).toMatchObject({ status: 'placed', total: 20_000 })
    expect(order.lines[0]).not.toHaveProperty('backordered')
    expect([shop.units('vase', 'hamburg'), shop.units('vase')]).toEqual([
      [0, 2],
      [1, 0],
    ])
  })

  test('that names no method never gets a store’s pickup, although that is the first rate', () => {
    const shop = openShop()
    expect([getStore(shop.checkOut({ vase: 1 })), getStore(shop.get(shop.create({ vase: 1 })))]).toEqual([
      undefined,
      undefined,
    ])
    shop.run({ kind: 'stock.update', changes: [{ variant: vase, quantity: 0 }] })
    expect(shop.checkOut({ vase: 1 }).reason).toBe('out-of-stock')
    expect(shop.checkOut({ vase: 1 }, { shippingMethod: 'Later' }).reason).toBe('out-of-stock')
    // The main stock's fence is not the store's.
    expect(shop.checkOut({ vase: 1 }, { ...today, availabilityIndex: 0 }).status).toBe('placed')
  })

  test('from a store may have untracked items, and takes a download from the main stock', () => {
    const shop = openShop()
    shop.voter.change(replace('ticket', { variants: [{ ...variant('ticket'), requiresShipping: false }] }))
    const changes = [
      { variant: variantId('mug'), isTracked: false },
      { variant: variantId('ticket'), quantity: 5 },
    ]
    shop.run({ kind: 'stock.update', changes })
    const { id } = shop.checkOut({ vase: 1, mug: 9, ticket: 2 }, today)
    expect([shop.units('ticket'), shop.units('ticket', 'hamburg')]).toEqual([
      [3, 2],
      [0, 0],
    ])
    shop.change(id, 'cancelled')
    expect([quantities(shop), quantities(shop, 'ticket')]).toEqual([
      [2, 10],
      [0, 5],
    ])
  })

  test('gets a gift only if its own stock has one', () => {
    const shop = openShop()
    shop.putDiscount('MUG', { value: { type: 'gift', variant: variantId('mug') }, isAutomatic: true })
    const countLines = (terms = {}): number => shop.checkOut({ vase: 1 }, terms).lines.length
    expect([countLines(today), countLines()]).toEqual([1, 2])
    shop.receive('M-1', { mug: 9 }, { store: 'hamburg', source: {} })
    expect([countLines(today), countLines(), quantities(shop, 'mug')]).toEqual([2, 1, [8, 0]])
  })

  test('counts toward the limit on scarce variants by its own stock', () => {
    const shop = openShop()
    const { checkoutSettings } = shop.voter.shop.pricing
    shop.configure({ ...checkoutSettings, unpaidScarceVariantsMax: 1 })
    shop.count('mug', 1, 0, { store: 'hamburg' })
    const terms = { client: 'client', paymentMethod: 'bank-transfer' }
    expect(shop.checkOut({ vase: 2, mug: 1 }, terms).status).toBe('placed')
    expect(shop.checkOut({ vase: 2, mug: 1 }, { ...terms, ...today }).reason).toBe('unpaid-limit')
  })

  test('keeps its store if the rate gets another one', () => {
    const shop = openShop()
    const order = shop.create({ vase: 1 }, today)
    shop.putDiscount('SHIP', { value: { type: 'free-shipping' } })
    shop.configure({
      shippingRates: [shippingRate('Hamburg today', 0, { countries: ['DE'], pickup: { instructions: '' } })],
    })
    shop.edit(order, { vase: 2 }, { discountCode: 'SHIP' })
    expect(quantities(shop)).toEqual([0, 10])
  })
})

describe('an edit', () => {
  test('to a method of another stock moves the units, which a cancellation then returns there', () => {
    const shop = openShop()
    const { id } = shop.checkOut({ vase: 1 }, today)
    shop.edit(id, { vase: 1 }, { shippingMethod: 'DHL' })
    expect([shop.units('vase', 'hamburg'), shop.units('vase')]).toEqual([
      [2, 0],
      [9, 1],
    ])
    shop.change(id, 'cancelled')
    expect(quantities(shop)).toEqual([2, 10])
  })

  test('moves only the unshipped units, and is refused if the other stock lacks them', () => {
    const shop = openShop()
    const order = shop.change(shop.create({ vase: 4 }), 'paid', { to: 'shipped', lines: oneUnit })
    expect(() => shop.edit(order, { vase: 4 }, today)).toThrow('needs 3 × ')
    shop.edit(order, { vase: 3 }, today)
    expect([shop.units('vase', 'hamburg'), shop.units('vase')]).toEqual([
      [0, 2],
      [9, 0],
    ])
  })

  test('to a main stock that oversells puts the moved units on backorder', () => {
    const shop = openShop()
    shop.run({ kind: 'stock.update', changes: [{ variant: vase, quantity: 1, allowsOversell: true }] })
    const order = shop.create({ vase: 2 }, today)
    shop.edit(order, { vase: 2 }, { shippingMethod: 'DHL' })
    expect(shop.get(order).lines).toMatchObject([{ quantity: 2, backordered: 1 }])
  })
})

test('an exchange and a reopening take from the order’s store, and are refused if it lacks the units', () => {
  const shop = openShop()
  const cancelled = shop.change(shop.create({ vase: 2 }, today), 'cancelled')
  const collected = shop.change(shop.create({ vase: 1 }, today), 'paid', 'shipped')
  shop.run({ kind: 'order.collect', order: collected })
  expect(() => shop.change(cancelled, 'reopened')).toThrow('fewer are in stock')
  expect(() => shop.exchange(collected, { mug: 1 })).toThrow('the stock is 0')
  shop.create({ vase: 1 }, { exchange: { order: collected, lines: oneUnit, restock: true, store: null } })
  expect(quantities(shop)).toEqual([0, 11])
})

describe('returned units', () => {
  test('go to the stock that staff name, and a void takes them from there', () => {
    const shop = openShop()
    const order = shop.change(shop.create({ vase: 1 }), 'paid', 'shipped')
    const refund = {
      to: 'refunded',
      lines: oneUnit,
      restock: true,
      store: 'hamburg',
      reference: 'R',
    } as const
    shop.change(order, refund, refund)
    expect(listEvents(shop.get(order)).at(-1)).toMatchObject({ amount: 10_000, store: 'hamburg' })
    expect(quantities(shop)).toEqual([3, 9])
    expect(() => shop.change(order, { ...refund, store: null })).toThrow('already recorded')
    shop.change(order, { to: 'refund-voided', reference: 'R' })
    expect(quantities(shop)).toEqual([2, 9])
  })

  test('of one credit may arrive in different stocks, and voiding the credit takes each from its own', () => {
    const shop = openShop()
    const order = shop.change(shop.create({ vase: 2 }), 'paid', 'shipped')
    shop.change(order, { to: 'credited', lines: [{ line: 0, quantity: 2 }], awaitsReturn: true })
    const entry = listEvents(shop.get(order)).at(-1)!.index
    const arrival = { to: 'return-received', lines: oneUnit, restock: true } as const
    shop.change(order, { ...arrival, store: 'hamburg' }, arrival)
    expect(quantities(shop)).toEqual([3, 9])
    shop.change(order, { to: 'voided', entry })
    expect(quantities(shop)).toEqual([2, 8])
  })

  test('go to the order’s store by default, and no other units can go elsewhere', () => {
    const shop = openShop()
    const order = shop.change(shop.create({ vase: 2 }, today), 'paid')
    const credit = { to: 'credited', lines: oneUnit, restock: true } as const
    expect(() => shop.change(order, { ...credit, store: null })).toThrow('only items that come back')
    shop.change(order, 'shipped')
    expect(() => shop.change(order, { ...credit, store: 'bonn' })).toThrow('no store has the id bonn')
    shop.change(order, credit)
    expect(quantities(shop)).toEqual([1, 10])
  })
})

test('a store can be deleted only without a rate or an open order, and its reopened order takes the main stock', () => {
  const shop = openShop()
  const order = shop.create({ vase: 2 }, today)
  expect(() => shop.setStores()).toThrow('still has open orders')
  shop.change(order, 'cancelled')
  shop.count('vase', 0, 2, { store: 'hamburg' })
  expect(() => shop.setStores()).toThrow('still has a pickup rate')
  shop.offerPickups()
  shop.setStores()
  expect(() => shop.offerPickups('Hamburg')).toThrow('no store has the id hamburg')
  shop.change(order, 'reopened')
  expect([shop.units('vase'), shop.units('vase', 'hamburg')]).toEqual([
    [8, 2],
    [0, 0],
  ])
})

describe('a cluster', () => {
  const lamp = variantId('LAMP')
  const pickup = { shippingMethod: 'Hamburg today' }

  /** Starts three voters and two non-voters, with ten lamps in the main stock, and two in Hamburg. */
  async function startCluster() {
    const cluster = await stockedCluster(5, { eligible: 3, nodeConfig: { orderWaitMs: 15_000 } })
    const { api } = cluster.primary!
    const rate = shippingRate('Hamburg today', 0, {
      countries: ['*'],
      pickup: { instructions: '', store: 'hamburg' },
    })
    await cluster.run(api.stock.setStores([{ id: 'hamburg', name: 'Hamburg' }], 0))
    await cluster.run(
      configure(api, {
        country: 'DE',
        shippingRates: [shippingRate('Standard', 690, { countries: ['*'] }), rate],
      }),
    )
    await cluster.run(api.stock.update([{ variant: lamp, quantity: 10 }]))
    await cluster.run(api.stock.update([{ variant: lamp, store: 'hamburg', quantity: 2 }]))
    await cluster.waitFor('all know', () =>
      cluster.hosts.every((host) => host.api.stock.listStocking(lamp).length > 0),
    )
    const readQuantities = async () => {
      const { stock } = cluster.up.at(-1)!.api
      const levels = await cluster.run(
        Promise.all([stock.getLevels([lamp], { store: 'hamburg' }), stock.getLevels([lamp])]),
      )
      return levels.map(([one]) => one!.level!.quantity)
    }
    return { cluster, readQuantities }
  }

  test('sells a store’s two units to two of 16 shoppers as the primary dies', async () => {
    const { cluster, readQuantities } = await startCluster()
    const primary = cluster.primary!
    const others = cluster.hosts.filter((host) => host !== primary)
    const users = Array.from({ length: 16 }, () => cluster.guest())
    for (const user of users) await cluster.add(user, others[0]!)
    const orders = users.map((user, at) =>
      others[at % 4]!.api.orders.place(user, { key: 'k', hash: '*', ...pickup }).then(
        ({ order }) => order.reason ?? order.status,
        (error: unknown) => (isSoukError(error) ? error.code : 'bug'),
      ),
    )
    await cluster.waitFor(
      'the first unit is sold',
      () => primary.stores.shop.stock.get(lamp, 'hamburg')!.quantity < 2,
    )
    primary.kill()
    expect((await cluster.run(Promise.all(orders))).toSorted()).toEqual([
      ...Array(14).fill('out-of-stock'),
      'placed',
      'placed',
    ])
    expect(await readQuantities()).toEqual([0, 10])
  })

  test('receives a delivery once if the primary dies, and it is sent again', async () => {
    const { cluster, readQuantities } = await startCluster()
    const primary = cluster.primary!
    const { stock } = cluster.hosts.find((host) => host !== primary)!.api
    const rows = [
      { variant: lamp, quantity: 24 },
      { variant: variantId('SHADE'), quantity: 1 },
    ]
    const delivery = { reference: 'LS-7', rows, today: '2027-01-09' }
    const first = stock.receive(delivery).catch(() => null)
    await cluster.waitFor('it is stored', () => primary.stores.shop.stock.get(lamp)!.quantity > 10)
    primary.kill()
    await cluster.run(first)
    expect((await cluster.run(stock.receive(delivery))).rows).toMatchObject([
      { outcome: 'repeated' },
      { outcome: 'untracked' },
    ])
    expect(await readQuantities()).toEqual([2, 34])
  })

  test('offers the same methods at a non-voter, and lets a store sell what the main stock has sold out of', async () => {
    const { cluster } = await startCluster()
    const { api } = cluster.hosts.find(({ stores }) => stores.shop.replicationMode() !== 'log')!
    const customer = new Customer(cluster, 5)
    const listMethods = async (): Promise<string[]> => {
      const cart = await cluster.run(api.carts.view(customer.user))
      return (await cluster.run(api.quotes.quote(cart, {}))).shippingOptions.map(({ name }) => name)
    }
    // The shade is not tracked, which a non-voter can't tell.
    for (const sku of ['SHADE', 'LAMP', 'LAMP']) await customer.add(sku)
    expect(await listMethods()).toEqual(['Standard', 'Hamburg today'])
    await cluster.run(api.stock.update([{ variant: lamp, quantity: 0 }]))
    await cluster.waitFor('all know', () => cluster.hosts.every((host) => host.api.stock.isSoldOut(lamp)))
    expect(await listMethods()).toEqual(['Hamburg today'])
    await expect(customer.place('a')).rejects.toMatchObject({ code: 'out-of-stock' })
    expect((await customer.place('b', pickup)).order.status).toBe('placed')
  })
})
