import { expect, test } from 'vitest'
import { getAmountToCollect, getUncollectable } from '#node/shop/orders/shipments/cash-on-delivery.ts'
import { LedgerShop } from '#test/fixtures/ledger-shop.ts'
import { replace, variant } from '#test/fixtures/stores.ts'

const ship = (line: number) => ({ to: 'shipped' as const, lines: [{ line, quantity: 1 }] })

/** Orders a mug and a shirt for 56.80 on delivery, and ships the mug. */
function shipMug(paymentMethod: 'on-delivery' | 'bank-transfer' = 'on-delivery') {
  const shop = new LedgerShop()
  const id = shop.change(shop.create({ mug: 1, S: 1 }, { paymentMethod }), ship(0))
  return { shop, id, collects: (shipment?: number) => getAmountToCollect(shop.get(id), shipment) }
}

test.for([
  ['the first parcel is in transit', [], 10_000],
  ['the cash of the first parcel is recorded', [{ to: 'paid', amount: 5_680 }], 10_000],
  ['a part of that cash is recorded', [{ to: 'paid', amount: 2_000 }], 10_000],
  ['the customer has paid for the added item directly', [{ to: 'paid', amount: 10_000 }], 0],
  ['everything is paid', [{ to: 'paid', amount: 15_680 }], 0],
  ['the first shipment is canceled', [{ to: 'shipment-cancelled', shipmentNumber: 1 }], 15_680],
  ['a credit has lowered the total', [{ to: 'credited', amount: 1_000 }], 9_000],
  ['the cash was recorded and charged back', [{ to: 'paid', amount: 5_680 }, { to: 'charged-back' }], 15_680],
  [
    'the cash was recorded by mistake',
    [
      { to: 'paid', amount: 5_680, reference: 'cash' },
      { to: 'payment-voided', reference: 'cash' },
    ],
    10_000,
  ],
] as const)(
  'after an edit has added an item, the next parcel collects the rest if %s',
  ([, changes, rest]) => {
    const { shop, id, collects } = shipMug()
    shop.edit(id, { mug: 1, S: 1, vase: 1 })
    shop.change(id, ...changes)
    expect(collects()).toBe(rest)
    shop.change(id, 'shipped')
    expect([collects(2), collects()]).toEqual([rest, 0])
  },
)

test.for([
  [['first'], 0],
  [['second'], 0],
  [['first', 'second'], 5_680],
  [['second', 'first'], 5_680],
] as const)(
  'if a parcel’s cash is recorded twice and staff void %j, the next parcel collects an added item in full',
  ([voided, outstanding]) => {
    const { shop, id, collects } = shipMug()
    for (const reference of ['first', 'second']) shop.change(id, { to: 'paid', amount: 5_680, reference })
    for (const reference of voided) shop.change(id, { to: 'payment-voided', reference })
    shop.edit(id, { mug: 1, S: 1, vase: 1 })
    expect([collects(1), collects()]).toEqual([outstanding, 10_000])
  },
)

test.for([
  ['the cash follows a voided payment that was too low', 5_000, 5_680, [0, 10_000]],
  ['the cash follows a voided payment that was too high', 6_580, 5_680, [0, 10_000]],
  ['the cash follows a voided payment of the same amount', 5_680, 5_680, [0, 10_000]],
  ['another amount follows a voided payment', 5_680, 4_000, [5_680, 6_000]],
] as const)('two parcels collect what is left if %s', ([, mistake, amount, expected]) => {
  const { shop, id, collects } = shipMug()
  shop.edit(id, { mug: 1, S: 1, vase: 1 })
  shop.change(id, 'shipped', { to: 'paid', amount: mistake, reference: 'mistake' }, { to: 'paid', amount })
  shop.change(id, { to: 'payment-voided', reference: 'mistake' })
  expect([collects(1), collects(2)]).toEqual(expected)
})

test('the cash of the second parcel can be recorded before that of the first', () => {
  const { shop, id, collects } = shipMug()
  shop.edit(id, { mug: 1, S: 1, vase: 1 })
  shop.change(id, 'shipped')
  expect([collects(1), collects(2)]).toEqual([5_680, 10_000])
  shop.change(id, { to: 'paid', amount: 10_000 })
  expect([collects(1), collects(2)]).toEqual([5_680, 0])
})

test('what a parcel collects beyond a lowered total counts toward a later increase', () => {
  const { shop, id, collects } = shipMug()
  shop.edit(id, { mug: 2 })
  expect(collects()).toBe(0)
  shop.edit(id, { mug: 2, S: 1 })
  expect(collects()).toBe(1_190)
})

test('the next parcel collects everything if the order switched to payment on delivery after a shipment', () => {
  const { shop, id, collects } = shipMug('bank-transfer')
  expect(collects()).toBe(0)
  shop.run({ kind: 'order.set-payment-method', order: id, paymentMethod: 'on-delivery' })
  expect([collects(1), collects()]).toEqual([0, 5_680])
})

test('an exchange paid on delivery collects only the difference, while the first parcel is unpaid', () => {
  const { shop, id, collects } = shipMug()
  shop.change(id, 'shipped')
  const returned = { order: id, lines: [{ line: 1, quantity: 1 }] }
  const exchange = shop.create({ XL: 1 }, { exchange: returned, paymentMethod: 'on-delivery' })
  expect([collects(1), collects(), getAmountToCollect(shop.get(exchange))]).toEqual([5_680, 0, 500])
})

test('an edit is refused if it leaves more to pay, but no parcel to collect it', () => {
  const { shop, id } = shipMug()
  const download = { ...variant('pattern', 9_000), requiresShipping: false as const }
  shop.run({ kind: 'catalog.write', changes: [replace('pattern', { variants: [download] })], by: 'test' })
  expect(() => shop.edit(id, { mug: 1, pattern: 1 })).toThrow('no parcel would be left')
  shop.edit(id, { mug: 1 })
  expect(shop.get(id).status).toBe('shipped')
})

test('money that becomes due after the last parcel is uncollectable', () => {
  const shop = new LedgerShop()
  const id = shop.create({ mug: 1 }, { paymentMethod: 'on-delivery' })
  shop.change(id, { to: 'credited', amount: 300 }, 'shipped')
  expect(getUncollectable(shop.get(id))).toBe(0)
  shop.change(id, { to: 'voided', entry: 2 })
  expect(getUncollectable(shop.get(id))).toBe(300)
})
