/** The conditions of tax-free sales to companies in other member states. The shop is in Germany. */

import { expect, test } from 'vitest'
import { initialCheckoutSettings, type CheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { getReason, type EuSale } from '#node/shop/quotes/exemption.ts'
import type { Destination } from '#node/shop/quotes/places.ts'
import { quote } from '#node/shop/quotes/quote.ts'
import { shippingRate, taxRate } from '#test/fixtures/checkout.ts'

const goods = {
  unitPrice: 11_900,
  quantity: 1,
  weightGrams: null,
  requiresShipping: true,
  taxable: true,
  taxClass: null,
}
const service = { ...goods, requiresShipping: false }
const exported = { exemption: { reason: 'export', note: '' } } as const
const taxRates = [
  taxRate('DE', '19'),
  taxRate('FR', '20'),
  taxRate('ES', '0', { postalPrefix: '35', ...exported }),
  taxRate('*', '0', exported),
]
const french = { country: 'FR', vatId: 'FR40303265045' }
const belfast = { country: 'GB', postalCode: 'BT1 1AA', vatId: 'XI123456782' }

function price(
  euSale: EuSale,
  destination: Destination,
  changes: Partial<CheckoutSettings> = {},
  line = goods,
) {
  const settings = { ...initialCheckoutSettings, country: 'DE', taxRates, ...changes }
  const offer = { exemption: { reason: 'other', note: '', euSale } } as const
  const { exemption, total } = quote([line], { destination, offer }, { settings, postalRates: '' }).quote
  return { reason: exemption && getReason(exemption), total }
}

test.for<[string, Destination, string | undefined, string | undefined]>([
  ['a French company', french, 'intra-community', 'reverse-charge'],
  ['a Greek company', { country: 'GR', vatId: 'EL094259216' }, 'intra-community', 'reverse-charge'],
  ['a company in Monaco', { ...french, country: 'MC' }, 'intra-community', 'reverse-charge'],
  ['a French company in Austria', { ...french, country: 'AT' }, 'intra-community', 'reverse-charge'],
  ['a company in Northern Ireland', belfast, 'intra-community', 'export'],
  ['a Northern Irish company in London', { ...belfast, postalCode: 'B1 1AA' }, 'export', 'export'],
  ['a French company in Switzerland', { ...french, country: 'CH' }, 'export', 'export'],
  [
    'a company on the Canary Islands',
    { country: 'ES', postalCode: '35001', vatId: 'ESB1' },
    'export',
    'export',
  ],
  ['a French company in Germany', { ...french, country: 'DE' }, undefined, undefined],
  ['a German company in France', { ...french, vatId: 'DE811569869' }, undefined, undefined],
  ['a Swiss company in France', { ...french, vatId: 'CHE116281710' }, undefined, undefined],
  ['a French buyer without a VAT ID', { country: 'FR' }, undefined, undefined],
  ['a French company without an address', { vatId: french.vatId }, undefined, undefined],
])('goods and services for %s get the reason that the law gives', ([, destination, ...reasons]) => {
  expect([
    price('intra-community', destination).reason,
    price('reverse-charge', destination, {}, service).reason,
  ]).toEqual(reasons)
})

test('the reason for goods does not exempt a service, and the reason for services does not exempt goods', () => {
  const taxed = { reason: undefined, total: 14_280 }
  expect([price('intra-community', french, {}, service), price('reverse-charge', french)]).toEqual([
    taxed,
    taxed,
  ])
})

test('a pickup at the shop is taxed', () => {
  const shippingRates = [shippingRate('Collect', 0, { countries: ['FR'], pickup: { instructions: '' } })]
  expect(price('intra-community', french, { shippingRates })).toEqual({ reason: undefined, total: 14_161 })
})

test('if prices include tax, the shop’s own tax is deducted, and not that of the buyer’s country', () => {
  expect(price('intra-community', french, { pricesIncludeTax: true }).total).toBe(10_000)
})

test('a small business, and a shop outside the EU, keep their own reason for charging no tax', () => {
  const small = [taxRate('*', '0', { exemption: { reason: 'small-business', note: '' } })]
  expect(price('intra-community', french, { taxRates: small }).reason).toBe('small-business')
  expect(price('intra-community', { ...french, country: 'AT' }, { country: 'CH' }).reason).toBe('export')
})

test('a Greek shop taxes a Greek VAT ID, whose prefix is not the code of its country', () => {
  const buyer = { ...french, vatId: 'EL094259216' }
  expect(price('intra-community', buyer, { country: 'GR' }).reason).toBeUndefined()
})
