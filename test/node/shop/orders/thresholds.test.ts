/** Orders on both sides of each threshold of their price, through the state machine. */

import { expect, test } from 'vitest'
import type { DiscountFields } from '#node/shop/discounts/discount.ts'
import { initialCheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { toPostalLine } from '#node/shop/quotes/postal-rates.ts'
import type { ShippingRate } from '#node/shop/quotes/shipping.ts'
import { shippingRate, taxRate } from '#test/fixtures/checkout.ts'
import { createStateMachine, intentLine, replace, variant } from '#test/fixtures/stores.ts'

const price = 1_000
const weightGrams = 500
const shipping = 300
/** When the order of `place` is applied: as the fifth entry, at one per second. */
const placedAtMs = Date.UTC(2026, 0, 1) + 5_000

/** Orders one lamp. `outcome` is the total, or the reason for the refusal. */
function place(rate: Partial<ShippingRate>, discount: Partial<DiscountFields> = {}, wallClockLeadMs = 0) {
  const voter = createStateMachine()
  voter.wallClockLeadMs = wallClockLeadMs
  voter.change(replace('lamp', { variants: [{ ...variant('lamp', price), weightGrams }] }))
  const limits = { weightGramsOver: null, weightGramsMax: null, subtotalMin: null, subtotalBelow: null }
  const standard = {
    name: 'Standard',
    countries: ['DE'],
    price: shipping,
    freeFrom: null,
    deliveryDays: null,
  }
  const shippingRates = [{ ...standard, ...limits, ...rate }]
  voter.run({ kind: 'checkout.configure', settings: { ...initialCheckoutSettings, shippingRates } })
  const conditions = {
    subtotalMin: null,
    startsAt: null,
    endsAt: null,
    usesMax: null,
    isOncePerCustomer: false,
  }
  const code = { code: 'ONE', isEnabled: true, value: { type: 'amount', amount: 1 } } as const
  const fields = { ...code, ...conditions, ...discount }
  voter.run({ kind: 'discount.put', fields })
  const { order } = voter.place({
    lines: [intentLine('lamp', 1, price)],
    contact: { name: 'Ada', country: 'DE' },
    terms: { availabilityIndex: 0, ...(Object.keys(discount).length > 0 && { discountCode: code.code }) },
  })
  return { voter, fields, order: order!, outcome: order!.reason ?? order!.total }
}

test.for([
  { rate: { freeFrom: price }, outcome: price },
  { rate: { freeFrom: price + 1 }, outcome: price + shipping },
  { rate: { subtotalMin: price }, outcome: price + shipping },
  { rate: { subtotalMin: price + 1 }, outcome: 'not-shippable' },
  { rate: { subtotalBelow: price + 1 }, outcome: price + shipping },
  { rate: { subtotalBelow: price }, outcome: 'not-shippable' },
  { rate: { weightGramsMax: weightGrams }, outcome: price + shipping },
  { rate: { weightGramsMax: weightGrams - 1 }, outcome: 'not-shippable' },
  { rate: { weightGramsOver: weightGrams - 1 }, outcome: price + shipping },
  { rate: { weightGramsOver: weightGrams }, outcome: 'not-shippable' },
])(
  'at the exact boundary of a shipping rate with $rate, the order’s total or refusal is $outcome',
  ({ rate, outcome }) => {
    expect(place(rate).outcome).toBe(outcome)
  },
)

const at = (offsetMs: number): string => new Date(placedAtMs + offsetMs).toISOString()

test.for([
  { discount: { subtotalMin: price }, isValid: true },
  { discount: { subtotalMin: price + 1 }, isValid: false },
  { discount: { startsAt: at(0) }, isValid: true },
  { discount: { startsAt: at(1) }, isValid: false },
  { discount: { endsAt: at(1) }, isValid: true },
  { discount: { endsAt: at(0) }, isValid: false },
])(
  'at the exact boundary, whether a discount code with $discount is valid: $isValid',
  ({ discount, isValid }) => {
    expect(place({}, discount).outcome).toBe(isValid ? price + shipping - 1 : 'discount-invalid')
  },
)

// Quotes go by the calendar, which may differ from the wall clocks for minutes after a restart.
test.for([-30_000, 30_000])(
  'a discount’s dates are checked against the shop’s calendar, even if the wall clock is %i ms ahead',
  (leadMs) => {
    const { voter, order, outcome } = place({}, { startsAt: at(0), endsAt: at(10_000) }, leadMs)
    expect(outcome).toBe(price + shipping - 1)
    const lines = [{ variant: order.lines[0]!.variant, quantity: 1 }]
    for (const discountCode of [null, 'ONE']) {
      const draft = { lines, discountCode, edit: { order: order.id } }
      expect(voter.run({ kind: 'order.edit', hash: `${voter.index}`, draft }).result.ok).toBe(true)
    }
  },
)

test.for([
  { unitPrice: price, result: { ok: true } },
  { unitPrice: price - 1, result: { message: expect.stringContaining('below the minimum') } },
])(
  'an edit to the price $unitPrice keeps or restores the order’s code, but can add another code only if its minimum is reached',
  ({ unitPrice, result }) => {
    const { voter, fields, order } = place({}, { subtotalMin: price })
    const lines = [{ variant: order.lines[0]!.variant, quantity: 1, unitPrice }]
    const edit = (discountCode: string | null) => {
      const draft = { lines, discountCode, edit: { order: order.id } }
      return voter.run({ kind: 'order.edit', hash: `${voter.index}`, draft }).result
    }
    expect(edit('ONE').ok).toBe(true)
    expect(edit(null).ok).toBe(true)
    expect(edit('ONE').ok).toBe(true)
    voter.run({ kind: 'discount.put', fields: { ...fields, code: 'TWO' } })
    expect(edit('TWO')).toMatchObject(result)
  },
)

const goods = { shipping: 'goods' } as const
const exported = { exemption: { reason: 'export', note: '' } } as const
const provincial = [
  { name: 'GST', rate: '5' },
  { name: 'RST', rate: '7', skipsShipping: true },
]
const taxRates = [
  taxRate('DE', '19', goods),
  taxRate('DE', '7', { taxClass: 'Reduced' }),
  taxRate('DE', '0', { postalPrefix: '27498' }),
  taxRate('FR', '20', { shipping: 'taxed' }),
  taxRate('FR', '5.5', { taxClass: 'Reduced' }),
  taxRate('ES', '21'),
  taxRate('ES', '0', { postalPrefix: '35' }),
  taxRate('CH', '0', { ...exported, deductsHomeTax: true }),
  taxRate('GB', '20'),
  taxRate('GB', '0', { postalPrefix: 'PA2' }),
  taxRate('CA', '12', { shipping: 'taxed', parts: provincial }),
  taxRate('US', '6.25', { region: 'IL' }),
  taxRate('US', '9', { region: 'IL', city: 'Chicago' }),
  taxRate('US', '10.25', { region: 'IL', postalPrefix: '60601' }),
  taxRate('*', '0', exported),
]
const imported = ['60601', '62701'].map((postalPrefix) => taxRate('US', '8', { postalPrefix }))
const illinois = { country: 'US', region: 'IL' }

test.for([
  { to: { country: 'DE' }, rates: '19 7', shipped: '19 7' },
  { to: { country: 'DE', postalCode: '27498' }, rates: '0 0', shipped: '0' },
  { to: { country: 'FR' }, rates: '20 5.5', shipped: '20' },
  { to: { country: 'FR' }, euVat: 'home', rates: '19 7', shipped: '19 7' },
  { to: { country: 'MC', postalCode: '98000' }, rates: '20 5.5', shipped: '20' },
  { to: { country: 'AT' }, rates: '19 7', shipped: '19 7' },
  { to: { country: 'ES', postalCode: '28001' }, rates: '21 21', shipped: '0' },
  { to: { country: 'ES', postalCode: '35001' }, euVat: 'home', rates: '0 0', shipped: '0' },
  { to: { country: 'CH' }, rates: '0 0', shipped: '0' },
  { to: { country: 'GB', postalCode: 'PA2 0AB' }, rates: '0 0', shipped: '0' },
  { to: { country: 'GB', postalCode: 'PA20 0AB' }, rates: '20 20', shipped: '0' },
  { to: { country: 'CA' }, rates: '12 12', shipped: '5' },
  { to: illinois, rates: '6.25 6.25', shipped: '0' },
  { to: { ...illinois, city: 'CHICAGO' }, rates: '9 9', shipped: '0' },
  { to: { ...illinois, city: 'Chicago', postalCode: '60601' }, rates: '10.25 10.25', shipped: '0' },
  { to: { ...illinois, postalCode: '62701-1234' }, rates: '8 8', shipped: '0' },
  { to: { country: 'JP' }, rates: '0 0', shipped: '0' },
] as const)(
  'a lamp and a book that ship to $to have the tax rates $rates',
  ({ to, rates, shipped, ...more }) => {
    const voter = createStateMachine()
    voter.change(
      replace('lamp', {
        variants: [variant('lamp', 1_199), { ...variant('book', 1_071), taxClass: 'Reduced' }],
      }),
    )
    voter.run({
      kind: 'checkout.configure',
      settings: {
        ...initialCheckoutSettings,
        country: 'DE',
        pricesIncludeTax: true,
        euVat: 'destination',
        shippingRates: [shippingRate('Post', 495, { countries: ['*'] })],
        taxRates,
        postalRates: { count: imported.length, countries: ['US'], hash: 'hash' },
        ...more,
      },
      postalRates: imported.map(toPostalLine).join('\n'),
    })
    const lines = [intentLine('lamp', 3, 1_199), intentLine('book', 1, 1_071)]
    const { quote } = voter.place({ lines, contact: { name: 'Ada', ...to } }).order!
    const list = (parts: readonly { rate: string }[]): string => parts.map(({ rate }) => rate).join(' ')
    expect({ rates: list(quote!.lines), shipped: list(quote!.shipping) }).toEqual({ rates, shipped })
  },
)
