/** What members and guests are shown. */

import { expect, test } from 'vitest'
import { putCode } from '#test/fixtures/checkout.ts'
import { zloty } from '#test/fixtures/currencies.ts'
import { configure } from '#test/fixtures/invoices.ts'
import { setLanguages } from '#test/fixtures/languages.ts'
import { asAdmin, fetchFrom, guest, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'
import { ada, addClub } from './club.ts'

async function logIn(app: TestNode, credentials = ada): Promise<Shopper> {
  const shopper = new Shopper(app)
  await shopper.open('/login')
  await shopper.send('/login', credentials)
  return shopper
}

const readCard = async (shopper: Shopper, query = '') =>
  (await shopper.open(`/member-prices?products=lamp${query}`)).json['products']!['lamp']?.['card']

test('no shared response differs between a member and a guest, or changes with a group’s promotions', async () => {
  const { app } = await stockedShop()
  await configure(app)
  const paths = [
    '/',
    '/products',
    '/products?q=lamp',
    '/products?sort=price',
    '/products/lamp',
    '/products/shirt',
    '/api/products',
    '/api/products/lamp',
    '/sitemap.xml',
    '/feeds/google.xml',
  ]
  const readAll = async (shopper: Shopper) => {
    const read = []
    for (const path of paths) {
      const { status, text, headers } = await shopper.open(path)
      read.push({ path, status, text, etag: headers.get('etag'), cookies: headers.getSetCookie() })
    }
    return read
  }
  const before = await readAll(new Shopper(app))
  expect(before.filter(({ status }) => status !== 200)).toEqual([])
  await addClub(app)
  await putCode(app.node, 'SHIP', { isAutomatic: true, group: 'club', value: { type: 'free-shipping' } })
  const member = await logIn(app)
  expect(await readCard(member)).toEqual(['$129.99', '$110.49'])
  expect(await readAll(member)).toEqual(before)
  expect(await readAll(new Shopper(app))).toEqual(before)
  // A page that is first rendered for a member is stored for everybody.
  const fresh = '/products/lamp?quantity=2'
  const { text } = await member.open(fresh)
  expect(text).not.toMatch(/110\.49|Members only/)
  expect((await new Shopper(app).open(fresh)).text).toBe(text)
})

test('only a member’s browser gets the cookie that makes it ask, and loses it with the membership', async () => {
  const { app } = await stockedShop()
  await addClub(app)
  const bob = { ...ada, email: 'bob@example.org' }
  await fetchFrom(app, '/api/accounts', { json: bob })
  await app.node.groups.addMembers('club', [bob.email])
  const [member, unverified] = [await logIn(app), await logIn(app, bob)]
  expect([member, unverified].map((one) => one.cookie('souk_member') !== undefined)).toEqual([true, false])
  expect([await readCard(unverified), await readCard(new Shopper(app))]).toEqual([undefined, undefined])
  expect((await member.open('/member-prices?products=lamp')).headers.get('cache-control')).toBe('no-store')
  await app.node.groups.removeMembers('club', [ada.email])
  expect([await readCard(member), member.cookie('souk_member')]).toEqual([undefined, undefined])
  await app.node.groups.addMembers('club', [ada.email])
  await member.open('/cart')
  expect(member.cookie('souk_member')).toBeDefined()
})

test('"Your price" follows the best percentage without a minimum, a sale, added tax and the currency', async () => {
  const { app } = await stockedShop()
  await addClub(app)
  const member = await logIn(app)
  const promote = (code: string, percent: string, more = {}) =>
    putCode(app.node, code, {
      isAutomatic: true,
      group: 'club',
      value: { type: 'percent', percent },
      ...more,
    })
  await promote('BULK', '50', { quantityMin: 2 })
  expect(await readCard(member)).toEqual(['$129.99', '$110.49'])
  await promote('MORE', '20')
  expect(await readCard(member)).toEqual(['$129.99', '$103.99'])
  await app.node.currency.put(zloty)
  expect(String(await readCard(member, '&currency=PLN'))).toMatch(/571\.99.*457\.59/)
  await configure(app, { pricesIncludeTax: false })
  expect(await readCard(member, '&currency=USD')).toEqual(['$154.69', '$123.75'])
  const [price, compareAtPrice] = [9_999, 12_999].map((amount) => ({ amount, currency: 'USD' }))
  const json = { variants: [{ sku: 'LAMP', price, compareAtPrice }] }
  await fetchFrom(app, '/api/admin/products/lamp', { method: 'PATCH', headers: asAdmin, json })
  expect(await readCard(member)).toBeUndefined()
})

test('"Your price" has the language and the currency of its page, follows the rate, and is what the cart charges', async () => {
  const { app } = await stockedShop()
  await addClub(app)
  await setLanguages(app, { pl: true })
  await app.node.currency.put(zloty)
  const member = await logIn(app)
  const read = async (prefix: string, currency: string) => {
    const { text } = await member.open(`${prefix}/products/lamp?currency=${currency}`)
    const { json } = await member.open(
      `${prefix}/member-prices?products=lamp&opened=lamp&currency=${currency}`,
    )
    const [[shown, own]] = Object.values(json['products']!['lamp']!['variants']!) as unknown as [
      [string, string],
    ]
    // The script adds a price only to a page that shows the public price in the same words.
    expect(text).toContain(shown)
    return `${String(json['label'])} ${own}`.replaceAll(/\s/g, ' ')
  }
  expect([
    await read('', 'USD'),
    await read('/pl', 'USD'),
    await read('', 'PLN'),
    await read('/pl', 'PLN'),
  ]).toEqual(['Your price $110.49', 'Twoja cena 110,49 USD', 'Your price PLN 486.19', 'Twoja cena 486,19 zł'])
  await app.node.currency.put({ code: 'PLN', rate: '4.5' })
  expect(await read('/pl', 'PLN')).toBe('Twoja cena 497,24 zł')
  await member.post('/pl/cart/items?currency=PLN', { sku: 'LAMP', quantity: '1' })
  expect((await member.open('/pl/cart?currency=PLN')).text).toMatch(/497,24\szł/)
})

test('the API gives a member their prices and their cart’s total, and reveals no draft', async () => {
  const { app } = await stockedShop()
  const token = await addClub(app)
  const path = '/api/member-prices?products=lamp,secret,unknown'
  expect((await fetchFrom(app, path, { token })).json['items']).toMatchObject([{ price: { amount: 11_049 } }])
  expect((await fetchFrom(app, path, await guest(app))).json['items']).toEqual([])
  const { json: cart } = await fetchFrom(app, '/api/cart/items', {
    token,
    json: { sku: 'LAMP', quantity: 1 },
  })
  expect(cart['total']).toMatchObject({ amount: 11_049 })
  const headers = { 'idempotency-key': 'k' }
  const { json: order } = await fetchFrom(app, '/api/orders', {
    token,
    headers,
    json: { hash: cart['hash'] },
  })
  expect(order).toMatchObject({ group: 'club', total: { amount: 11_049 } })
  const report = await fetchFrom(app, '/api/admin/orders?discount=CLUB', { headers: asAdmin })
  expect(report.json['items']).toMatchObject([{ id: order['id'] }])
})
