/** Shipping by region and postal code, pickup, the order of methods, and free-shipping codes. */

import { expect, test } from 'vitest'
import type { Place } from '#node/shop/quotes/places.ts'
import type { QuoteChoices } from '#node/shop/quotes/quote.ts'
import type { ShippingRate } from '#node/shop/quotes/shipping.ts'
import { shippingRate, taxRate } from '#test/fixtures/checkout.ts'
import { code, line, price } from './pricing.ts'

const place = (country: string, more: Partial<Place> = {}): Place => ({
  country,
  region: null,
  postalCodes: null,
  ...more,
})
const pickup = shippingRate('Pickup', 0, { pickup: { instructions: '1 Main St' } })

function list(shippingRates: ShippingRate[], choices: QuoteChoices, weightGrams = 0): string {
  const { shippingOptions } = price({ shippingRates }, [line(1_190, { weightGrams })], choices)
  return shippingOptions.map((option) => `${option.name} ${option.price}`).join(', ')
}

const rates = [
  shippingRate('Standard', 500, { except: [place('US', { region: 'PR' })] }),
  shippingRate('Express', 1_500, { except: ['AK', 'PR'].map((region) => place('US', { region })) }),
  shippingRate('Standard', 2_000, { only: [place('US', { region: 'AK' })], weightGramsMax: 2_000 }),
  shippingRate('Courier', 300, { only: [place('US', { postalCodes: '10001...10014' })] }),
  shippingRate('Standard', 900, { countries: ['GB'], except: [place('GB', { postalCodes: 'E' })] }),
  shippingRate('Standard', 1_900, { countries: ['GB'], only: [place('GB', { postalCodes: 'PA20...PA38' })] }),
  shippingRate('World', 5_900, { countries: ['*'], except: [place('RU')] }),
  shippingRate('Bike', 100, { countries: ['DE'], only: [place('DE', { postalCodes: '101' })] }),
]

test.for([
  [{ country: 'US', region: 'NY', postalCode: '10014-1234' }, 'Standard 500, Express 1500, Courier 300'],
  [{ country: 'US', region: 'NY', postalCode: '10015' }, 'Standard 500, Express 1500'],
  [{ country: 'US', region: 'AK' }, 'Standard 2000'],
  [{ country: 'US', region: 'PR' }, ''],
  [{ country: 'GB', postalCode: 'PA20 9AB' }, 'Standard 1900'],
  [{ country: 'GB', postalCode: 'PA2 0AB' }, 'Standard 900'],
  [{ country: 'GB', postalCode: 'EH1 1AA' }, 'Standard 900'],
  [{ country: 'GB', postalCode: 'E1W 1AA' }, ''],
  [{ country: 'DE', postalCode: '10115' }, 'Bike 100'],
  [{ country: 'DE', postalCode: '80331' }, 'World 5900'],
  [{ country: 'RU' }, ''],
] as const)('the destination %j gets these shipping options: %s', ([destination, expected]) => {
  expect(list(rates, { destination })).toBe(expected)
})

test('a parcel that is too heavy for its region’s shipping rate does not fall back to the country’s rate', () => {
  expect(list(rates, { destination: { country: 'US', region: 'AK' } }, 2_001)).toBe('')
})

test.for([pickup, shippingRate('Pickup', 0)])(
  'a quote defaults to the first shipping method, even if a later one is free',
  (free) => {
    const shippingRates = [shippingRate('Standard', 490, { freeFrom: 5_000 }), free]
    expect(price({ shippingRates }, [line(1_190)])).toMatchObject({
      quote: { total: 1_680 },
      missingForFreeShipping: 3_810,
    })
  },
)

test('a pickup is taxed at the shop’s location', () => {
  const taxRates = [
    taxRate('US', '4', { region: 'NY' }),
    taxRate('US', '8.875', { region: 'NY', postalPrefix: '100' }),
  ]
  const settings = {
    region: 'NY',
    postalCode: '10001',
    taxRates,
    shippingRates: [shippingRate('Post', 0), pickup],
  }
  const destination = { country: 'US', region: 'OR', postalCode: '97201' }
  const totals = ['Post', 'Pickup'].map(
    (shippingMethod) => price(settings, [line(10_000)], { destination, shippingMethod }).quote.total,
  )
  expect(totals).toEqual([10_000, 10_888])
})

test.for([
  [{}, 'US', 'Express 2490, Standard 0, Pickup 0'],
  [{}, 'AU', 'Standard 5900'],
  [{ methods: ['Express'] as string[] }, 'US', 'Express 0, Standard 490, Pickup 0'],
  [{ methods: ['Standard'] as string[] }, 'AU', 'Standard 0'],
  [{ priceMax: 2_490 }, 'US', 'Express 0, Standard 0, Pickup 0'],
  [{ priceMax: 2_490 }, 'AU', 'Standard 5900'],
] as const)(
  'a free-shipping code with the limits %j gives an order to %s these options: %s',
  ([limits, country, expected]) => {
    const methods = [
      shippingRate('Express', 2_490),
      shippingRate('Standard', 490),
      pickup,
      shippingRate('Standard', 5_900, { countries: ['*'] }),
    ]
    expect(
      list(methods, { destination: { country }, discount: code({ type: 'free-shipping', ...limits }) }),
    ).toBe(expected)
  },
)
