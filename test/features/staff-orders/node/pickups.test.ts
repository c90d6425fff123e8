/** An exchange that switches between an export and a pickup is taxed like an edit. */

import { describe, expect, test } from 'vitest'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { buyerContact, exportingSettings } from '#test/fixtures/invoices.ts'
import { LedgerShop, toLines, type Items } from '#test/fixtures/ledger-shop.ts'
import type { OrderId } from '#util/ids.ts'

const parcel = { ...exportingSettings.shippingRates[0]!, name: 'Parcel', price: 0, freeFrom: null }
const shippingRates = [parcel, { ...parcel, name: 'Pickup', pickup: { instructions: '' } }]
const taxRates = exportingSettings.taxRates.map((rate) =>
  rate.country === 'CH' ? { ...rate, deductsHomeTax: true } : rate,
)
const contact = { ...buyerContact, country: 'CH', postalCode: '8001' }
const units = [{ line: 0, quantity: 1 }]

/** Orders and pays a shirt in size S for a customer in Switzerland. */
function start(shippingMethod: string, discountCode?: string) {
  const shop = new LedgerShop({ shippingRates, taxRates })
  const id = shop.change(shop.create({ S: 1 }, { contact, shippingMethod, discountCode }), 'paid')
  const exchange = (order: OrderId, items: Items, method: string) =>
    shop.create(items, {
      shippingMethod: method,
      exchange: { order: shop.change(order, 'shipped'), lines: units },
    })
  const readTotals = (order: OrderId) => {
    const { total, taxes } = getCurrent(shop.get(order)).quote
    return { total, taxes: taxes.filter(({ net }) => net !== 0) }
  }
  return { shop, id, exchange, readTotals }
}

test('exchanging an exported shirt for one to pick up makes the shop’s tax due', () => {
  const { shop, id, exchange, readTotals } = start('Parcel')
  const other = exchange(id, { M: 1 }, 'Pickup')
  expect(readTotals(other)).toMatchObject({ total: 4_000, taxes: [{ rate: '19', tax: 639 }] })
  expect(shop.balance(other)).toBe(639)
})

describe.for([
  ['Parcel', 'Pickup'],
  ['Pickup', 'Parcel'],
] as const)('from %s to %s', ([from, to]) => {
  const wishes: Items[] = [{ S: 1 }, { M: 1 }, { XL: 1 }, { M: 2 }, { book: 1 }]
  test.for([undefined, 'QUARTER', 'TEN'])('an exchange costs what an edit does, with the code %s', (code) => {
    for (const items of wishes) {
      const [edited, exchanged] = [start(from, code), start(from, code)]
      edited.shop.edit(edited.id, items, { shippingMethod: to })
      const other = exchanged.exchange(exchanged.id, items, to)
      expect(exchanged.readTotals(other), JSON.stringify(items)).toEqual(edited.readTotals(edited.id))
    }
  })

  test.for([from, to])('going back to the first size by %s costs what a new order does', (last) => {
    const fresh = start(last)
    const { id, exchange, readTotals } = start(from)
    const again = exchange(exchange(id, { M: 1 }, to), { S: 1 }, last)
    expect(readTotals(again)).toEqual(fresh.readTotals(fresh.id))
    const edited = start(from)
    edited.shop.edit(edited.id, { M: 1 }, { shippingMethod: to })
    edited.shop.edit(edited.id, { S: 1 }, { shippingMethod: last })
    expect(edited.readTotals(edited.id)).toEqual(fresh.readTotals(fresh.id))
  })
})

test('a price that staff enter for such an exchange stays as it is', () => {
  const { shop, id, readTotals } = start('Parcel')
  const lines = toLines({ M: 1 }).map((line) => ({ ...line, unitPrice: 3_361 }))
  const exchange = { order: shop.change(id, 'shipped'), lines: units }
  expect(readTotals(shop.create({}, { lines, shippingMethod: 'Pickup', exchange })).total).toBe(3_361)
})
