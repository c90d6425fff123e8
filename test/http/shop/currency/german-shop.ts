/** A shop in euros that also sells in further currencies. */

import { expect } from 'vitest'
import { configure, shippingRate, taxRate } from '#test/fixtures/checkout.ts'
import { forints, francs, zloty } from '#test/fixtures/currencies.ts'
import { setLanguages } from '#test/fixtures/languages.ts'
import { asAdmin, fetchFrom, startShop, type TestNode } from '#test/fixtures/shop.ts'

export const eur = (amount: number) => ({ amount, currency: 'EUR' })
/** Valid values for the checkout form. */
export const warsaw = {
  email: 'ola@example.org',
  name: 'Ola',
  address: 'Złota 1',
  postalCode: '00-001',
  city: 'Warszawa',
  country: 'PL',
}
/** The shipping and the tax of a German shop that also sells to Poland. */
export const settings = {
  country: 'DE',
  region: null,
  pricesIncludeTax: true,
  euVat: 'destination' as const,
  shippingRates: [
    shippingRate('Standard', 690, { countries: ['DE'], freeFrom: 10_000 }),
    shippingRate('Standard', 1_290, { countries: ['PL'] }),
  ],
  taxRates: [taxRate('DE', '19'), taxRate('DE', '7', { taxClass: 'reduced' }), taxRate('PL', '23')],
}

/** Creates or replaces a product with one variant. */
export async function put(app: TestNode, handle: string, amount: number, more = {}): Promise<void> {
  const json = { title: handle, variants: [{ sku: handle, price: eur(amount), ...more }] }
  const { status, text } = await fetchFrom(app, `/api/admin/products/${handle}`, {
    method: 'PUT',
    headers: asAdmin,
    json,
  })
  expect(status, text).toBeLessThan(300)
}

/** Starts a German shop with a sock of €10, a mug of €12 and a jacket of €150. Its Polish pages are in złoty. */
export async function start(
  currencies: readonly (typeof zloty)[] = [zloty, francs, forints],
): Promise<TestNode> {
  const { app } = await startShop({ nodeConfig: { currency: 'EUR' } })
  await configure(app.node, settings)
  await setLanguages(app, { pl: true })
  for (const one of currencies)
    await app.node.currency.put({ ...one, languages: one === zloty ? ['pl'] : [] })
  for (const [handle, amount] of Object.entries({ sock: 1_000, mug: 1_200, jacket: 15_000 }))
    await put(app, handle, amount)
  return app
}
