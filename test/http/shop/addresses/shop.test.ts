/** Addresses in the checkout, the address book and the API. */

import { describe, expect, test } from 'vitest'
import { isVatIdSuspect } from '#http/shop/addresses/vat-id.ts'
import { initialCheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { brandSetting } from '#node/shop/theme/settings.ts'
import { fetchFrom, stockedShop, type TestResponse } from '#test/fixtures/shop.ts'
import { Shopper, ada } from '#test/fixtures/shopper.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { parseUserId } from '#util/ids.ts'

const account = { email: ada.email, password: 'correct horse' }
const london = { country: 'GB', city: 'London', postalCode: 'sw1a1aa' }

/** Starts a shop with an account that has a lamp in its cart. */
async function setUp() {
  const { app } = await stockedShop()
  const { json } = await fetchFrom(app, '/api/accounts', { json: account })
  const token = String(json['token'])
  const addLamp = () => fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
  await addLamp()
  const order = (contact: object, key = 'k') =>
    fetchFrom(app, '/api/orders', {
      token,
      json: { hash: '*', contact },
      headers: { 'idempotency-key': key },
    })
  const logIn = async (): Promise<Shopper> => {
    const shopper = new Shopper(app)
    await shopper.post('/login', account)
    return shopper
  }
  const orders = () => app.host.stores.shop.orders.page({ limit: 9 }).items
  return { app, token, user: parseUserId(json['user']?.['id']), addLamp, order, logIn, orders }
}

function listPaths({ json }: TestResponse): unknown[] {
  return (json['errors'] ?? []).map((error) => error['path'])
}

test.each([
  ['NY', '10001-1234', false],
  ['NY', '06390', false],
  ['OR', '10097', true],
  ['TN', '42223', true],
])(
  'an order to the state %s with the ZIP code %s is placed, and staff are warned of a mismatch: %s',
  async (region, postalCode, isWarned) => {
    const { app, order } = await setUp()
    const { status, json } = await order({ ...ada, region, postalCode })
    const { text } = await (await AdminClient.at(app)).get(`/admin/orders/${String(json['id'])}`)
    expect(status).toBe(201)
    expect(text.includes('ZIP code is unusual')).toEqual(isWarned)
  },
)

describe('the API', () => {
  test('refuses an invalid address with an error for each field, and normalizes a valid one', async () => {
    const { order, orders } = await setUp()
    const refused = await order({ ...ada, region: undefined, postalCode: 'banana' })
    expect(refused.status).toBe(400)
    expect(listPaths(refused)).toEqual(['contact.region', 'contact.postalCode'])
    expect(listPaths(await order({ ...ada, country: 'UK' }))).toEqual(['contact.country'])
    expect(listPaths(await order({ address: '1 Lane', country: 'AE' }))).toEqual(['contact.region'])
    expect(orders()).toEqual([])
    const contact = { ...ada, region: 'new york', phone: '\u202a+1 555 0100\u202c' }
    const placed = await order(contact)
    const again = await order(contact)
    expect(placed.json['contact']).toEqual({ ...ada, phone: '+1 555 0100' })
    expect(again.status).toBe(201)
    expect(again.json['id']).toEqual(placed.json['id'])
  })

  test('accepts a contact without a country, or with its address in free text', async () => {
    const { addLamp, order } = await setUp()
    const whole = { address: '1 Lane, Albany, NY 12207', email: 'none', phone: 'n/a' }
    for (const [index, contact] of [
      whole,
      { ...whole, country: 'US' },
      { city: 'X', region: 'Y' },
    ].entries()) {
      await addLamp()
      expect((await order(contact, `k${index}`)).json['contact']).toEqual(contact)
    }
  })

  test('refuses an address in free text if the tax depends on the region', async () => {
    const { app, order } = await setUp()
    const rate = {
      country: 'US',
      region: 'NY',
      postalPrefix: null,
      taxClass: null,
      rate: '4',
      shipping: 'untaxed',
    } as const
    const settings = { ...initialCheckoutSettings, country: 'US', taxRates: [rate] }
    await app.node.quotes.configure(settings, 0)
    expect(listPaths(await order({ address: '1 Lane, Albany, NY 12207', country: 'US' }))).toContain(
      'contact.region',
    )
  })

  test('returns the existing order for a retry, even if new tax rates have made its address invalid', async () => {
    const { app, order, orders } = await setUp()
    const contact = { name: 'Max', address: '1 Lane, Albany', email: 'max@möbel.example' }
    const placed = await order(contact)
    const rate = { name: 'VAT', country: 'DE', region: null, postalPrefix: null, taxClass: null } as const
    const taxRates = [{ ...rate, rate: '19', shipping: 'untaxed' } as const]
    await app.node.quotes.configure({ ...initialCheckoutSettings, country: 'DE', taxRates }, 0)
    const retried = await order(contact)
    expect(retried.status).toBe(201)
    expect(retried.json['id']).toEqual(placed.json['id'])
    expect((await order({ ...contact, name: 'Eve' })).json['type']).toBe('/problems/key-reused')
    expect(orders()).toHaveLength(1)
  })

  test('validates saved addresses by their country’s rules too', async () => {
    const { app, token } = await setUp()
    const put = (json: object) =>
      fetchFrom(app, '/api/account/addresses/home', { method: 'PUT', token, json })
    expect(listPaths(await put({ ...london, address: '1 Lane', postalCode: '10001' }))).toEqual([
      'postalCode',
    ])
    const saved = await put({ ...london, address: '1 Lane', region: 'IL' })
    expect(saved.json).toEqual({ ...london, id: 'home', address: '1 Lane', postalCode: 'SW1A 1AA' })
  })
})

test('the checkout drops the US state when the shopper changes the country to the United Kingdom', async () => {
  const { logIn, orders } = await setUp()
  const shopper = await logIn()
  await shopper.open('/checkout')
  await shopper.send('/checkout', { ...ada, region: 'IL', ...london })
  expect(orders()[0]?.contact).toEqual({ ...ada, ...london, region: undefined, postalCode: 'SW1A 1AA' })
})

test('the checkout asks to complete a saved address that has no state', async () => {
  const { app, user, logIn, orders } = await setUp()
  const { email: _email, region, ...old } = ada
  await app.node.addresses.save(user, { ...old, id: 'old' })
  const shopper = await logIn()
  await shopper.open('/checkout')
  const refused = await shopper.send('/checkout')
  expect(refused.status).toBe(422)
  expect(refused.text).toEqual(expect.stringContaining('Select a state.'))
  await shopper.send('/checkout', { region })
  expect(orders().map(({ contact }) => contact)).toEqual([ada])
})

test('changing the country in the address book shows that country’s fields, without saving the address', async () => {
  const { app, user, logIn } = await setUp()
  const shopper = await logIn()
  await shopper.open('/account/addresses/new')
  const [, path = ''] = /action="(\/account\/addresses\/[\w-]+)"/.exec(shopper.text) ?? []
  const updated = await shopper.send(path, { ...ada, country: 'AE', step: 'update' })
  expect(updated.status).toBe(200)
  expect(updated.text).toEqual(expect.not.stringContaining('aria-invalid'))
  expect(shopper.form(path)).toMatchObject({ country: 'AE', name: ada.name, region: '' })
  expect(shopper.form(path)).not.toHaveProperty('postalCode')
  expect(await app.node.addresses.list(user)).toEqual([])
  await shopper.send(path, { region: 'DU' })
  expect(shopper.text).toMatch(/Dubai<br \/>\s*United Arab Emirates/)
})

test('a packing slip names the country unless it is the shop’s own', async () => {
  const { app, order } = await setUp()
  const { json } = await order(ada)
  const clerk = await AdminClient.at(app)
  const namesCountry = async () =>
    (await clerk.get(`/admin/orders/${String(json['id'])}/slip`)).text.includes('United States')
  expect(await namesCountry()).toBe(true)
  await app.node.settings.write(brandSetting, { locale: 'en-US' }, 0)
  expect(await namesCountry()).toBe(false)
  await app.node.quotes.configure({ ...initialCheckoutSettings, country: 'CA' }, 0)
  expect(await namesCountry()).toBe(true)
})

describe('a value that the reference data does not list', () => {
  const doubted = { ...ada, region: 'Jefferson', postalCode: '123456' }

  test('needs no confirmation if it is one of Paraguay’s new postal codes or Sardinia’s new provinces', async () => {
    const { addLamp, order } = await setUp()
    const { region: _region, ...rest } = ada
    expect((await order({ ...rest, country: 'PY', postalCode: '001015' })).status).toBe(201)
    await addLamp()
    expect((await order({ ...rest, country: 'IT', region: 'OT', postalCode: '07026' }, 'k2')).status).toBe(
      201,
    )
  })

  test('is accepted by the API as a region or postal code with `isConfirmed`, and staff are warned', async () => {
    const { app, order } = await setUp()
    const { email: _email, ...billingAddress } = doubted
    const refused = await order({ ...doubted, isConfirmed: true, billingAddress })
    expect(listPaths(refused)).toEqual(['contact.billingAddress.region', 'contact.billingAddress.postalCode'])
    expect(refused.text).toContain('isConfirmed')
    expect(listPaths(await order({ ...ada, postalCode: '-', isConfirmed: true }))).toEqual([
      'contact.postalCode',
    ])
    const { json } = await order({
      ...doubted,
      isConfirmed: true,
      billingAddress: { ...billingAddress, isConfirmed: true },
    })
    expect(json['contact']).toEqual({ ...doubted, billingAddress })
    const clerk = await AdminClient.at(app)
    const path = `/admin/orders/${String(json['id'])}`
    expect((await clerk.get(path)).text).toContain('does not know this region or postal code')
    const form = readFormFields((await clerk.get(`${path}/address`)).text, 'box correction')
    expect((await clerk.post(`${path}/address`, { ...form, name: 'Eve' })).status).toBe(303)
  })

  test('is accepted at checkout once the shopper confirms it, and needs no confirmation for the next order', async () => {
    const { logIn, addLamp, orders } = await setUp()
    const shopper = await logIn()
    await shopper.open('/checkout')
    const refused = await shopper.send('/checkout', { ...doubted, region: '+', save: 'true' })
    expect(refused.text).toMatch(/id="otherRegion-error"[^]*“123456” is correct/)
    const confirmation = { otherRegion: 'Jefferson', confirmed: 'US 123456' }
    expect((await shopper.send('/checkout', { ...confirmation, postalCode: '1234' })).status).toBe(422)
    await shopper.send('/checkout', { ...confirmation, postalCode: '123456' })
    await addLamp()
    await shopper.open('/checkout')
    await shopper.send('/checkout')
    expect(orders().map(({ contact }) => contact)).toEqual([doubted, doubted])
  })

  test.each(['BE1000000021', 'CY60000000S', 'IE7654086TO'])(
    'is not flagged as a typing error if it is a VAT ID from a new number range, such as %s',
    async (vatId) => {
      expect(await isVatIdSuspect(vatId)).toBe(false)
    },
  )

  test.each(['BE0403019262', 'BE04030192611', 'DE13669597', 'ATU1358562'])(
    'is flagged as a typing error if it is a VAT ID with a wrong length or check digit, such as %s',
    async (vatId) => {
      expect(await isVatIdSuspect(vatId)).toBe(true)
    },
  )
})
