/** Random shipping rates, tax rates and discounts. */

import type { DiscountFields } from '#node/shop/discounts/discount.ts'
import { initialCheckoutSettings, type CheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import type { ShippingRate } from '#node/shop/quotes/shipping.ts'
import type { TaxRate } from '#node/shop/quotes/tax-rate.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'

/** Where shoppers live. The shop is in the first country, and does not always ship to the last. */
export const countries = ['DE', 'AT', 'FR']

function drawShippingRate(random: SeededRandom, name: string, served: string[]): ShippingRate {
  return {
    name,
    countries: served,
    price: 300 + random.below(700),
    freeFrom: random.pick([null, 8_000]),
    weightGramsOver: null,
    weightGramsMax: null,
    subtotalMin: null,
    subtotalBelow: null,
    deliveryDays: null,
  }
}

/** The one store of a shop. */
export const store = { id: 'hamburg', name: 'Hamburg' }
/** The methods that a shopper may name. `Store` takes its goods from the store. */
export const methods = ['Standard', 'Express', 'Store']

function drawTaxRate(random: SeededRandom, country: string): TaxRate {
  const rate = random.pick(['19', '20', '7.7', '8.875'])
  const shipping = random.pick(['taxed', 'untaxed', 'goods'] as const)
  return { country, region: null, postalPrefix: null, taxClass: null, rate, shipping }
}

/** Returns settings under which nearly every total differs from that under the previous ones. */
export function drawCheckoutSettings(random: SeededRandom, hasStore = false): CheckoutSettings {
  const pickup = { instructions: 'Ring.', store: store.id }
  return {
    ...initialCheckoutSettings,
    country: 'DE',
    timeZone: random.pick(['Europe/Berlin', 'UTC']),
    pricesIncludeTax: random.chance(0.5),
    seller: { name: `Seller ${random.below(1_000_000)}`, address: 'Main Street 1', taxId: 'DE1', note: '' },
    payWithinHours: 1,
    shippingRates: [
      drawShippingRate(random, 'Standard', random.chance(0.5) ? countries : countries.slice(0, -1)),
      drawShippingRate(random, 'Express', countries.slice(0, 2)),
      ...(hasStore ? [{ ...drawShippingRate(random, 'Store', countries), pickup }] : []),
    ],
    taxRates: [
      ...countries.map((country) => drawTaxRate(random, country)),
      { ...drawTaxRate(random, 'DE'), taxClass: 'reduced', rate: '7' },
    ],
  }
}

/** Returns what a code takes off. Sometimes that is all the goods. */
export function drawDiscountValue(random: SeededRandom): DiscountFields['value'] {
  return random.pick<DiscountFields['value']>([
    { type: 'percent', percent: '12.5' },
    { type: 'percent', percent: '33' },
    { type: 'amount', amount: 777 },
    { type: 'amount', amount: 5_000 },
    { type: 'free-shipping' },
  ])
}
