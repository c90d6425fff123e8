/** The admin API for checkout settings and discount codes. */

import { describe, expect, test } from 'vitest'
import { asAdmin, fetchFrom, guest, startShop, stockedShop, type TestNode } from '../../../fixtures/shop.ts'

const usd = (amount: number) => ({ amount, currency: 'USD' })
const standard = { name: 'Standard', countries: ['US'], price: usd(500) }
const newYork = { country: 'US', region: 'NY', rate: '8.875' }

function createClient(app: TestNode, base: string) {
  return async (method: string, path = '', json?: unknown, headers: object = {}) =>
    await fetchFrom(app, `/api/admin/${base}${path}`, { method, json, headers: { ...asAdmin, ...headers } })
}

async function readEvents(app: TestNode, types: string): Promise<unknown[]> {
  const { json } = await fetchFrom(app, `/api/admin/events?types=${types}`, { headers: asAdmin })
  return json['items']!.map(({ type, data }) => [type, data])
}

describe('the checkout settings', () => {
  test('get defaults and one spelling, can be sent back, and reach the feed', async () => {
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
    expect([again.json, again.headers.get('etag')]).toEqual([saved.json, saved.headers.get('etag')])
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
      expect([settings, status, json['errors']?.map((error) => error['path'])]).toEqual([
        settings,
        400,
        [path],
      ])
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

describe('a discount code', () => {
  const value = { type: 'percent', percent: 10 }

  test('is created, listed, replaced and deleted, with ETags and events', async () => {
    const { app } = await startShop()
    const send = createClient(app, 'discounts')
    const created = await send('POST', '', { code: '10% off', value, endsAt: '2999-01-01T00:00:00+01:00' })
    expect([created.status, created.headers.get('location')]).toEqual([201, '/api/admin/discounts/10%25OFF'])
    expect(created.json).toMatchObject({
      code: '10%OFF',
      value: { percent: '10' },
      endsAt: '2998-12-31T23:00:00.000Z',
      uses: 0,
      status: 'active',
    })
    expect((await send('POST', '', { code: '10%Off', value })).json).toMatchObject({
      status: 409,
      errors: [{ path: 'code' }],
    })
    const seen = { 'if-match': created.headers.get('etag') }
    const replaced = await send('PUT', '/10%25off', { ...(created.json as object), enabled: false }, seen)
    expect([replaced.json['status'], (await send('GET', '/10%25OFF')).json]).toEqual([
      'disabled',
      replaced.json,
    ])
    expect((await send('PUT', '/10%25OFF', { value }, seen)).status).toBe(412)
    expect((await send('DELETE', '/10%25OFF', undefined, seen)).status).toBe(412)
    for (const tag of ['*', '"0"', '"7"'])
      expect((await send('PUT', '/FIVE', { value }, { 'if-match': tag })).status).toBe(412)
    const five = await send('PUT', '/FIVE', { value: { type: 'amount', amount: usd(500) } })
    expect((await send('GET', '?limit=1')).json).toEqual({ items: [replaced.json], next: '10%OFF' })
    expect((await send('GET', '?cursor=10%25OFF')).json).toEqual({ items: [five.json], next: null })
    expect([(await send('DELETE', '/10%25OFF')).status, (await send('DELETE', '/10%25OFF')).status]).toEqual([
      204, 404,
    ])
    const gone = { discount: { code: '10%OFF', now: null } }
    expect(await readEvents(app, 'discount')).toEqual([
      ['discount.created', gone],
      ['discount.updated', gone],
      ['discount.created', { discount: { code: 'FIVE', now: five.json } }],
      ['discount.deleted', gone],
    ])
  })

  test('that is invalid gets an error at the field', async () => {
    const send = createClient((await startShop()).app, 'discounts')
    const cases: [object, string][] = [
      ...[' ', '..', 'A/B', 'A'.repeat(41)].map((code): [object, string] => [{ code }, 'code']),
      ...[0, 101, -5].map((percent): [object, string] => [{ value: { ...value, percent } }, 'value.percent']),
      [{ value: { type: 'amount', amount: usd(0) } }, 'value.amount'],
      [{ value: { type: 'amount', amount: { amount: 5, currency: 'EUR' } } }, 'value.amount.currency'],
      [{ value: { type: 'free-shipping', percent: 5 } }, 'value.percent'],
      [{ usesMax: 0 }, 'usesMax'],
      [{ startsAt: '2027-02-30T00:00:00Z' }, 'startsAt'],
      [{ startsAt: '2027-01-02T00:00:00Z', endsAt: '2027-01-01T00:00:00Z' }, 'endsAt'],
    ]
    for (const [fields, path] of cases) {
      const { status, json } = await send('POST', '', { code: 'TEN', value, ...fields })
      expect([fields, status, json['errors']?.[0]?.['path']]).toEqual([fields, 400, path])
    }
    expect((await send('GET')).json['items']).toEqual([])
  })
})
