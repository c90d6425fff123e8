/** Shipping by region, pickups, the order of methods, and the limits of a free-shipping code. */

import { expect, test } from 'vitest'
import { configure, shippingRate } from '#test/fixtures/checkout.ts'
import { fetchFrom, guest, stockedShop } from '#test/fixtures/shop.ts'
import { Shopper, ada } from '#test/fixtures/shopper.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { contact, startPricedShop } from '#test/http/priced-shop.ts'
import { createClient, listErrors, openAdmin } from './clients.ts'

const path = '/admin/shipping'

test('a shipping rate’s places can be typed as names, postal codes or ranges, and saving the form again leaves them unchanged', async () => {
  const { fill, settings, ratePaths } = await openAdmin()
  await fill(`${path}/new`, { name: 'Islands', price: '15', only: '27498, 25980-25999\n18565' })
  const abroad = {
    name: 'World',
    price: '59',
    'country.*': 'on',
    except: 'Russia\nUS: Alaska\nGB: iv\nes: 35*',
  }
  await fill(`${path}/new`, abroad)
  const { shippingRates } = settings()
  expect(shippingRates).toMatchObject([
    { only: [{ country: 'DE', postalCodes: '27498' }, { postalCodes: '25980...25999' }, {}] },
    {
      except: [
        { country: 'RU' },
        { region: 'AK' },
        { postalCodes: 'IV' },
        { country: 'ES', postalCodes: '35' },
      ],
    },
  ])
  for (const rate of await ratePaths(path)) await fill(rate, {})
  expect(settings().shippingRates).toEqual(shippingRates)
})

test.for([
  [{ only: 'Atlantis' }, 'only'],
  [{ only: '25999...25980' }, 'only'],
  [{ only: '1067' }, 'only'],
  [{ except: '1067...1099' }, 'except'],
  [{ only: 'US: Alaska' }, 'only'],
  [{ except: '2A498' }, 'except'],
  [{ except: '27498 25980' }, 'except'],
  [{ only: '274980' }, 'only'],
  [{ 'country.GB': 'on', except: 'GB: IV1 IV2' }, 'except'],
  [{ 'country.LV': 'on', except: 'LV: 10' }, 'except'],
  [{ isPickup: 'on' }, 'instructions'],
] as const)(
  'a shipping rate with the invalid input %j gets an error at that field',
  async ([typed, name]) => {
    const { fill, settings } = await openAdmin()
    const response = await fill(`${path}/new`, { name: 'Post', price: '5', ...typed })
    expect(listErrors(response)).toEqual([name])
    expect(settings().shippingRates).toEqual([])
  },
)

test('a new delivery method is listed before the pickup, and the merchant can move any method up', async () => {
  const { clerk, fill, settings } = await openAdmin()
  const listNames = () =>
    settings()
      .shippingRates.map(({ name }) => name)
      .join()
  await fill(`${path}/new`, { name: 'Pickup', price: '0', isPickup: 'on', instructions: 'Markt 1' })
  for (const name of ['Express', 'Standard'])
    await fill(`${path}/new`, { name, price: '5', 'country.DE': 'on' })
  expect(listNames()).toBe('Express,Standard,Pickup')
  for (let click = 0; click < 2; click += 1)
    await clerk.post(`${path}/order`, { name: 'Standard', before: 'Express' })
  expect(listNames()).toBe('Standard,Express,Pickup')
})

test('adding or deleting a rate of a method keeps the order of the methods', async () => {
  const { app, clerk, fill, settings, ratePaths } = await openAdmin()
  const shippingRates = ['Pickup', 'Standard', 'Express'].map((name) =>
    shippingRate(name, 0, {
      countries: ['DE'],
      ...(name === 'Pickup' && { pickup: { instructions: 'Markt 1' } }),
    }),
  )
  await app.node.quotes.update((stored) => ({ ...stored, shippingRates }))
  for (const name of ['Standard', 'Express'])
    await fill(`${path}/new`, { name, price: '9', 'country.AT': 'on' })
  await clerk.post(`${(await ratePaths(path))[1]}/delete`, {})
  expect(
    settings()
      .shippingRates.map(({ name }) => name)
      .join(),
  ).toBe('Pickup,Standard,Express,Express')
})

test('a free-shipping code stores the shipping methods and the highest price that it pays for', async () => {
  const { app, fill } = await openAdmin()
  await fill(`${path}/new`, { name: 'Express', price: '15' })
  await fill('/admin/discounts/new', {
    code: 'FAST',
    type: 'free-shipping',
    'method.Express': 'on',
    priceMax: '20',
  })
  await fill('/admin/discounts/FAST', {})
  expect((await app.node.discounts.get('FAST'))?.value).toEqual({
    type: 'free-shipping',
    methods: ['Express'],
    priceMax: 2_000,
  })
})

test('a free-shipping code can name only existing shipping methods, and the discount list marks one that was removed', async () => {
  const { app, clerk, fill, ratePaths } = await openAdmin()
  await fill(`${path}/new`, { name: 'Express', price: '15' })
  const put = (name: string) =>
    createClient(app, 'discounts')('PUT', '/FAST', { value: { type: 'free-shipping', methods: [name] } })
  expect((await put('Expres')).json['errors']).toMatchObject([{ path: 'value.methods.0' }])
  await put('Express')
  await fill((await ratePaths(path))[0]!, { name: 'Courier' })
  expect((await clerk.get('/admin/discounts')).text).toContain('Express (renamed or deleted)')
})

test('the state is required if a shipping rate depends on it, even where the country’s postal rules make it optional', async () => {
  const { app } = await stockedShop()
  const except = [{ country: 'MY', region: '12', postalCodes: null }]
  await configure(app.node, { shippingRates: [shippingRate('Post', 500, { countries: ['MY'], except })] })
  const address = { ...ada, country: 'MY', city: 'Kota Kinabalu', region: '', postalCode: '88000' }
  const shopper = new Shopper(app)
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'a' })
  expect((await shopper.open('/checkout')).text).not.toMatch(/State\s*(?:<\w+[^>]*>)?\(optional/)
  expect(listErrors(await shopper.send('/checkout', address))).toEqual(['region'])
  const { token } = await guest(app)
  await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
  const json = { hash: '*', contact: { ...address, region: undefined } }
  const response = await fetchFrom(app, '/api/orders', { token, headers: { 'idempotency-key': 'k' }, json })
  expect(response.json['errors']).toMatchObject([{ path: 'contact.region' }])
})

test('staff must confirm a corrected address that the order’s shipping method excludes or prices differently', async () => {
  const { app, id, send } = await startPricedShop()
  const places = (postalCodes: string) => [{ country: 'US', region: null, postalCodes }]
  const shippingRates = [
    shippingRate('Ground', 600, { except: places('10010') }),
    shippingRate('Ground', 1_500, { only: places('10020') }),
  ]
  await app.node.quotes.update((settings) => ({ ...settings, shippingRates }))
  const correct = (postalCode: string, query = '') =>
    send(`/contact${query}`, { ...contact, postalCode }, 'PUT')
  expect((await correct('10030')).status).toBe(200)
  expect((await correct('10020')).json).toMatchObject({
    status: 409,
    detail: expect.stringContaining('another price'),
  })
  expect((await correct('10020', '?ignoreShippingRates=true')).status).toBe(200)
  const clerk = await AdminClient.at(app)
  const page = `/admin/orders/${id}/address`
  const form = { ...readFormFields((await clerk.get(page)).text, '[^"]*correction'), postalCode: '10010' }
  const refused = await clerk.post(page, form)
  expect(listErrors(refused)).toEqual(['ignoreShippingRates'])
  expect(refused.text).toContain('is not offered')
  expect((await clerk.post(page, { ...form, ignoreShippingRates: 'on' })).status).toBe(303)
})
