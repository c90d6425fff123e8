/** A German shop with a bulky paddle and a gas cartridge. Its prices include tax, which shipping bears too. */

import { randomUUID } from 'node:crypto'
import { expect } from 'vitest'
import type { ShippingClass } from '#node/shop/quotes/shipping-classes.ts'
import { configure, shippingRate, taxRate } from '#test/fixtures/checkout.ts'
import { zloty } from '#test/fixtures/currencies.ts'
import { asAdmin, fetchFrom, guest } from '#test/fixtures/shop.ts'
import { put, settings, start, warsaw } from '#test/http/shop/currency/german-shop.ts'

export const berlin = { ...warsaw, postalCode: '10115', city: 'Berlin', country: 'DE' }
export const zurich = { ...warsaw, postalCode: '8001', city: 'Zürich', country: 'CH' }

const atHome = { countries: ['DE'] }
export const rates = [
  shippingRate('Standard', 690, { ...atHome, freeFrom: 10_000, deliveryDays: { min: 3, max: 5 } }),
  shippingRate('Express', 1_490, { ...atHome, deliveryDays: { min: 1, max: 1 } }),
  shippingRate('Abroad', 1_290, { countries: ['PL'] }),
  shippingRate('Abroad', 2_490, { countries: ['CH'] }),
  shippingRate('Pickup', 0, { countries: ['*'], pickup: { instructions: 'At the shop' } }),
]
const goods = { shipping: 'goods' } as const
const exemption = { reason: 'export', note: '' } as const
const taxRates = [
  taxRate('DE', '19', goods),
  taxRate('DE', '7', { ...goods, taxClass: 'reduced' }),
  taxRate('PL', '23', goods),
  taxRate('CH', '0', { exemption, deductsHomeTax: true }),
]

/** Returns a route to one country. */
export const route = (method: string, surcharge: number, country = 'DE') => ({
  method,
  countries: [country],
  surcharge,
})
export const bulky = {
  id: 'bulky',
  name: 'Bulky',
  routes: [route('Standard', 2_900), route('Abroad', 3_900, 'PL')],
}
export const gas = { id: 'gas', name: 'Gas', routes: [route('Standard', 400)] }

/** Starts the shop. A paddle costs 120.00, gas 8.00, a mug 12.00, a book 20.00 and a jacket 150.00. */
export async function openPaddleShop() {
  const app = await start([zloty])
  const { shippingClasses } = app.node
  const setRates = (shippingRates = rates) => configure(app.node, { ...settings, shippingRates, taxRates })
  const setClasses = (classes: ShippingClass[], reservedMethods: string[] = []) =>
    shippingClasses.write({ classes, reservedMethods }, shippingClasses.read().revision)
  await setRates()
  await setClasses([bulky, gas])
  await put(app, 'paddle', 12_000, { shippingClass: 'bulky' })
  await put(app, 'gas', 800, { shippingClass: 'gas' })
  await put(app, 'book', 2_000, { taxClass: 'reduced' })
  const send = async (path: string, skus: string[], json: object) => {
    const { token } = await guest(app)
    for (const sku of skus) await fetchFrom(app, '/api/cart/items', { token, json: { sku, quantity: 1 } })
    const headers = { 'idempotency-key': randomUUID() }
    return (await fetchFrom(app, path, { token, headers, json: { contact: berlin, ...json } })).json
  }
  const admin = (method: string, path: string, json?: object, etag = '*') =>
    fetchFrom(app, `/api/admin${path}`, {
      method,
      json,
      headers: {
        ...asAdmin,
        ...(method === 'POST'
          ? { 'idempotency-key': randomUUID() }
          : method === 'GET'
            ? {}
            : { 'if-match': etag }),
      },
    })
  return {
    app,
    setRates,
    setClasses,
    admin,
    quote: (skus: string[], more: object = {}) => send('/api/cart/quote', skus, more),
    /** Returns the order, or the problem. */
    order: (skus: string[], more: object = {}, currency = 'EUR') =>
      send(`/api/orders?currency=${currency}`, skus, { hash: '*', ...more }),
    /** Returns the text of a shopper's page, without the cards of related products. */
    read: async (path: string) => {
      const { status, text } = await fetchFrom(app, path)
      expect(status).toBe(200)
      return toText(text).split('You may also like')[0]!
    },
  }
}

/** Returns a page's text without its markup. */
export const toText = (markup: string): string => markup.replaceAll(/<[^>]+>/g, ' ').replaceAll(/\s+/g, ' ')
/** Matches an order's or a quote's total, and its tax. */
export const costs = (amount: number, tax?: number) => ({
  total: { amount },
  ...(tax !== undefined && { tax: { amount: tax } }),
})
