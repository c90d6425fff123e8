/** The admin API for checkout settings. */

import { describe, expect, test } from 'vitest'
import { fetchFrom, guest, startShop, stockedShop } from '#test/fixtures/shop.ts'
import { createClient, readEvents } from './clients.ts'

const usd = (amount: number) => ({ amount, currency: 'USD' })
const standard = { name: 'Standard', countries: ['US'], price: usd(500) }
const newYork = { country: 'US', region: 'NY', rate: '8.875' }

describe('the checkout settings', () => {
  test('are normalized and filled with defaults, can be sent back unchanged, and appear in the event feed', async () => {
    const { app } = await startShop()
    const send = createClient(app, 'checkout-settings')
    const saved = await send(
      'PUT',
      '',
      {
        country: 'us',
        region: 'new york',
        timeZone: 'america/new_york',
        shippingRates: [{ ...standard, countries: ['us', 'US'] }],
        taxRates: [
          { country: 'US', region: 'US-NY', postalPrefix: '100*', taxClass: 'Standard', rate: '08.50' },
          { country: 'DE', rate: 19 },
        ],
      },
      { 'if-match': '"0"' },
    )
    expect(saved.json).toMatchObject({
      country: 'US',
      region: 'NY',
      timeZone: 'America/New_York',
      seller: null,
      shippingRates: [{ countries: ['US'], price: { ...usd(500), digits: 2 }, freeFrom: null }],
      taxRates: [
        { region: 'NY', postalPrefix: '100', taxClass: null, rate: '8.5', shipping: 'goods' },
        { rate: '19' },
      ],
    })
    const again = await send('PUT', '', (await send('GET')).json)
    expect(again.json).toEqual(saved.json)
    expect(again.headers.get('etag')).toEqual(saved.headers.get('etag'))
    expect((await send('PUT', '', {}, { 'if-match': '"0"' })).status).toBe(412)
    expect(await readEvents(app, 'checkout-settings')).toEqual([
      ['checkout-settings.updated', { checkoutSettings: saved.json }],
    ])
  })

  test('that are invalid get an error at the field, and change nothing', async () => {
    const send = createClient((await startShop()).app, 'checkout-settings')
    const shipping = (rate: object, ...more: object[]) => ({
      shippingRates: [rate, ...more].map((one) => ({ ...standard, ...one })),
    })
    const tax = (rate: object, ...more: object[]) => ({
      taxRates: [rate, ...more].map((one) => ({ ...newYork, ...one })),
    })
    const cases: [object, string][] = [
      [{ country: 'XX' }, 'country'],
      [{ country: null, ...shipping({}) }, 'country'],
      [{ region: 'Bavaria' }, 'region'],
      [{ timeZone: 'Mars/Olympus' }, 'timeZone'],
      [{ timeZone: '+01:00' }, 'timeZone'],
      [{ payWithinHours: 0 }, 'payWithinHours'],
      [{ seller: { name: ' ' } }, 'seller.name'],
      [{ seller: { name: 'A', vatId: '123456789' } }, 'seller.vatId'],
      [{ seller: { name: 'A', email: 'a' } }, 'seller.email'],
      [shipping({ price: usd(-1) }), 'shippingRates.0.price.amount'],
      [shipping({ freeFrom: { amount: 1, currency: 'EUR' } }), 'shippingRates.0.freeFrom.currency'],
      [shipping({ countries: [] }), 'shippingRates.0.countries'],
      [shipping({ countries: ['US', 'UK'] }), 'shippingRates.0.countries.1'],
      [shipping({ weightGramsOver: 5, weightGramsMax: 5 }), 'shippingRates.0.weightGramsMax'],
      [shipping({ subtotalMin: usd(5), subtotalBelow: usd(5) }), 'shippingRates.0.subtotalBelow'],
      [shipping({ deliveryDays: { min: 3, max: 2 } }), 'shippingRates.0.deliveryDays.max'],
      [shipping({}, { name: 'standard ' }), 'shippingRates.1.countries'],
      [shipping({ weightGramsMax: 2_000 }, { weightGramsOver: 1_999 }), 'shippingRates.1.countries'],
      [shipping({ countries: ['*'] }, { countries: ['CA', '*'] }), 'shippingRates.1.countries'],
      ...['190', '-1', '19%', '1.23456', ''].map((rate): [object, string] => [
        tax({ rate }),
        'taxRates.0.rate',
      ]),
      [tax({ region: 'XX' }), 'taxRates.0.region'],
      [tax({ country: 'DE', region: 'Bayern' }), 'taxRates.0.region'],
      [tax({ postalPrefix: '100-105' }), 'taxRates.0.postalPrefix'],
      [tax({ postalPrefix: 'NY' }), 'taxRates.0.postalPrefix'],
      [tax({}, { region: 'New York', rate: '4' }), 'taxRates.1.country'],
      [tax({ onShipping: true }), 'taxRates.0.onShipping'],
    ]
    for (const [settings, path] of cases) {
      const { status, json } = await send('PUT', '', { country: 'US', ...settings })
      expect(status, JSON.stringify(settings)).toBe(400)
      expect(
        json['errors']?.map((error) => error['path']),
        JSON.stringify(settings),
      ).toEqual([path])
    }
    expect((await send('GET')).headers.get('etag')).toBe('"0"')
  })

  test('with a rate for all other countries, price only the countries that no rate names', async () => {
    const { app } = await stockedShop()
    const shippingRates = [standard, { name: 'World', countries: ['*'], price: usd(100) }]
    await createClient(app, 'checkout-settings')('PUT', '', { country: 'US', shippingRates })
    const { token, user } = await guest(app)
    await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
    const cart = await app.node.carts.view(user as never)
    const list = (country: string) =>
      app.node.quotes.estimate(cart, { destination: { country } }).shippingOptions
    expect([list('US'), list('JP')]).toMatchObject([[{ name: 'Standard' }], [{ name: 'World' }]])
  })
})
