/**
 * Orders on both sides of each threshold of their price. They go through the state machine, because the
 * replay test sees only what does.
 */

import { expect, test } from 'vitest'
import type { DiscountFields } from '../../../../node/shop/discounts/discount.ts'
import { initialCheckoutSettings } from '../../../../node/shop/quotes/checkout-settings.ts'
import type { ShippingRate } from '../../../../node/shop/quotes/shipping.ts'
import { createStateMachine, intentLine, replace, variant } from '../../../fixtures/stores.ts'

const [price, weightGrams, shipping] = [1_000, 500, 300]
/** When the order of `place` is applied: as the fifth entry, at one per second. */
const placedAtMs = Date.UTC(2026, 0, 1) + 5_000

/** Orders one lamp. `outcome` is the total, or the reason for the refusal. */
function place(rate: Partial<ShippingRate>, discount: Partial<DiscountFields> = {}) {
  const voter = createStateMachine()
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
  voter.run({ kind: 'discount.put', fields: { ...code, ...conditions, ...discount } })
  const { order } = voter.place({
    lines: [intentLine('lamp', 1, price)],
    contact: { name: 'Ada', country: 'DE' },
    terms: { availabilityIndex: 0, ...(Object.keys(discount).length > 0 && { discountCode: code.code }) },
  })
  return { voter, order: order!, outcome: order!.reason ?? order!.total }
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
])('a shipping rate with $rate gives $outcome', ({ rate, outcome }) => {
  expect(place(rate).outcome).toBe(outcome)
})

const at = (offsetMs: number): string => new Date(placedAtMs + offsetMs).toISOString()

test.for([
  { discount: { subtotalMin: price }, isValid: true },
  { discount: { subtotalMin: price + 1 }, isValid: false },
  { discount: { startsAt: at(0) }, isValid: true },
  { discount: { startsAt: at(1) }, isValid: false },
  { discount: { endsAt: at(1) }, isValid: true },
  { discount: { endsAt: at(0) }, isValid: false },
])('whether a code with $discount is valid: $isValid', ({ discount, isValid }) => {
  expect(place({}, discount).outcome).toBe(isValid ? price + shipping - 1 : 'discount-invalid')
})

test.for([
  { unitPrice: price, result: { ok: true } },
  { unitPrice: price - 1, result: { message: expect.stringContaining('below the minimum') } },
])(
  'an edit to $unitPrice keeps a code, but adds it only if it reaches the minimum',
  ({ unitPrice, result }) => {
    const { voter, order } = place({}, { subtotalMin: price })
    const lines = [{ variant: order.lines[0]!.variant, quantity: 1, unitPrice }]
    const edit = (discountCode: string | null) => {
      const draft = { lines, discountCode, edit: { order: order.id } }
      return voter.run({ kind: 'order.edit', hash: `${voter.index}`, draft }).result
    }
    expect(edit('ONE').ok).toBe(true)
    expect(edit(null).ok).toBe(true)
    expect(edit('ONE')).toMatchObject(result)
  },
)
