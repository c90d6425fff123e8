/** A German shop charges British VAT up to £135. Its prices include tax, and shipping costs €12.00. */

import { randomUUID } from 'node:crypto'
import { expect, test } from 'vitest'
import { configure, putCode, shippingRate, taxRate } from '#test/fixtures/checkout.ts'
import { asAdmin, fetchFrom, guest } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { eur, put, settings, start } from '#test/http/shop/currency/german-shop.ts'
import type { OrderId } from '#util/ids.ts'

const pounds = { code: 'GBP', rate: '0.9', step: 1, less: 0, bookRate: '0.9' }
const london = {
  name: 'Ada',
  email: 'ada@example.org',
  address: '1 Mall',
  city: 'London',
  country: 'GB',
  postalCode: 'SW1A 1AA',
}
const gbp = (amount: number) => ({ amount, currency: 'GBP', digits: 2 })

/** A coat costs €180.00, which is £135.00 without British VAT. A cape costs two cents more. */
async function openShop(homeRate = '19') {
  const app = await start([pounds])
  const shippingRates = [shippingRate('Post', 1_200, { countries: ['*'] })]
  const taxRates = [taxRate('DE', homeRate), taxRate('GB', '20', { shipping: 'goods' })]
  await configure(app.node, { ...settings, shippingRates, taxRates })
  await put(app, 'coat', 18_000)
  await put(app, 'cape', 18_002)
  await put(app, 'course', 1_200, { requiresShipping: false })
  const save = (limits: object[]) =>
    fetchFrom(app, '/api/admin/tax-limits', {
      method: 'PUT',
      headers: { ...asAdmin, 'if-match': '*' },
      json: { limits },
    })
  const place = async (skus: string[], more: object = {}, currency = 'EUR') => {
    const { token } = await guest(app)
    for (const sku of skus) await fetchFrom(app, '/api/cart/items', { token, json: { sku, quantity: 1 } })
    const request = {
      token,
      headers: { 'idempotency-key': randomUUID() },
      json: { hash: '*', contact: london, ...more },
    }
    const { status, text, json } = await fetchFrom(app, `/api/orders?currency=${currency}`, request)
    expect(status, text).toBe(201)
    return await read(String(json['id']))
  }
  const read = async (id: string) => {
    const { quote, total } = (await app.node.orders.get(id as OrderId)).order
    return {
      id,
      total,
      rates: quote!.lines
        .map(({ rate }) => rate)
        .sort()
        .join(' '),
      reason: quote!.exemption?.reason,
    }
  }
  return { app, save, place, read }
}

test('a parcel above the limit is an export, by its value after discounts and without shipping and tax', async () => {
  const { app, place } = await openShop()
  await putCode(app.node, 'TEN')
  expect(await place(['coat'], {}, 'GBP')).toMatchObject({ rates: '20', total: 17_280 })
  expect(await place(['cape'], {}, 'GBP')).toMatchObject({ rates: '0', reason: 'export' })
  expect(await place(['coat'])).toMatchObject({ rates: '20', total: 19_200 })
  // 180.02 / 1.19 + 12.00
  expect(await place(['cape'])).toMatchObject({ rates: '0', total: 16_328 })
  expect(await place(['coat', 'sock'])).toMatchObject({ rates: '0 0' })
  expect(await place(['cape'], { discountCode: 'TEN' })).toMatchObject({ rates: '20' })
  expect(await place(['coat', 'course'])).toMatchObject({ rates: '20 20' })
  expect(await place(['cape', 'course'])).toMatchObject({ rates: '0 20' })
  expect(await place(['cape'], { contact: { ...london, postalCode: 'BT1 1AA' } })).toMatchObject({
    rates: '20',
  })
})

test('a parcel stays taxed if deducting the shop’s own tax would bring it within the limit', async () => {
  const { place } = await openShop('27')
  expect(await place(['cape'])).toMatchObject({ rates: '20' })
  expect(await place(['cape', 'jacket'])).toMatchObject({ rates: '0 0' })
})

test.for([
  ['cape', '0 0'],
  ['coat', '20 20'],
] as const)('an edit keeps an order of a %s on its side of the limit', async ([sku, rates]) => {
  const { app, place, read } = await openShop()
  const { id } = await place([sku])
  const path = `/api/admin/orders/${id}`
  const headers = {
    ...asAdmin,
    'if-match': (await fetchFrom(app, path, { headers: asAdmin })).headers.get('etag')!,
  }
  const json = {
    lines: [
      { sku, quantity: 1, line: 0 },
      { sku: 'sock', quantity: 1 },
    ],
  }
  expect((await fetchFrom(app, `${path}/lines`, { method: 'PUT', headers, json })).status).toBe(200)
  expect(await read(id)).toMatchObject({ rates })
})

test('a limit needs a country, only once, and one of the shop’s currencies, which then can’t be deleted', async () => {
  const { app, save } = await openShop()
  const limit = { country: 'GB', valueMax: eur(1) }
  const wrong = [
    limit,
    limit,
    { country: 'QQ', valueMax: { ...gbp(1), digits: 0 } },
    { country: 'NO', valueMax: { amount: 1, currency: 'NOK' } },
  ]
  expect((await save(wrong)).json['errors']).toMatchObject(
    ['1.country', '2.country', '2.valueMax.digits', '3.valueMax.currency'].map((path) => ({
      path: `limits.${path}`,
    })),
  )
  await save([{ country: 'GB', valueMax: gbp(13_000) }])
  await expect(app.node.currency.delete('GBP')).rejects.toThrow('a tax limit is in this currency')
  await save([])
  await app.node.currency.delete('GBP')
})

test('staff enter a limit in the country’s currency, and remove it with an empty field', async () => {
  const { app, save } = await openShop()
  await save([])
  const clerk = await AdminClient.at(app)
  const path = '/admin/tax/GB/limit'
  const enter = async (amount: string) => {
    const { text } = await clerk.get(path)
    expect(text).toContain('Highest taxed value (GBP)')
    const revision = /name="revision" value="(\d+)"/.exec(text)![1]!
    await clerk.post(path, { revision, amount })
    return (await clerk.get('/admin/tax/GB')).text
  }
  expect(await enter('135')).toContain('up to £135.00')
  const { json } = await fetchFrom(app, '/api/admin/tax-limits', { headers: asAdmin })
  expect(json['limits']).toEqual([{ country: 'GB', valueMax: gbp(13_500) }])
  expect(await enter('')).toContain('any value')
  expect((await clerk.get('/admin/tax/DE')).text).not.toContain('any value')
})

test('the British limit needs no setting, and null turns it off', async () => {
  const { save, place } = await openShop()
  expect(await place(['cape'])).toMatchObject({ reason: 'export' })
  expect((await save([{ country: 'GB', valueMax: null }])).json['limits']).toEqual([
    { country: 'GB', valueMax: null },
  ])
  expect(await place(['cape'])).toMatchObject({ rates: '20' })
})

test('a shop without pounds is asked for the limit until it answers, also as it adds the rate', async () => {
  const { app, place } = await openShop()
  await app.node.currency.delete('GBP')
  const clerk = await AdminClient.at(app)
  const question = /above £135\.00, customs collect the tax.* in EUR\?/
  for (const path of ['/admin', '/admin/tax', '/admin/tax/GB'])
    expect((await clerk.get(path)).text).toMatch(question)
  await app.node.quotes.update((all) => ({
    ...all,
    taxRates: all.taxRates.filter(({ country }) => country !== 'GB'),
  }))
  expect((await clerk.get('/admin')).text).not.toMatch(question)
  const { text } = await clerk.get('/admin/tax/GB/new')
  expect(text).toMatch(question)
  const saved = await clerk.post('/admin/tax/GB/new', { rate: '20', shipping: 'goods', limit: '150' })
  expect(saved.status, /class="error[^]{200}/.exec(saved.text)?.[0]).toBe(303)
  expect((await clerk.get('/admin')).text).not.toMatch(question)
  expect([await place(['coat']), await place(['cape'])]).toMatchObject([{ rates: '20' }, { rates: '0' }])
})
