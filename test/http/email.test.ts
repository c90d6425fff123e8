/** Email addresses of real people, wherever the shop takes one. */

import { expect, test } from 'vitest'
import { emailField } from '#http/core/routes/request-schemas.ts'
import { formatEmail, toMailtoUrl } from '#http/core/ui/email.ts'
import { asAdmin, fetchFrom, guest, stockedShop } from '#test/fixtures/shop.ts'
import { Shopper, ada } from '#test/fixtures/shopper.ts'
import { normalizeEmail } from '#util/email.ts'
import { parseUserId } from '#util/ids.ts'

const typed = 'max@möbel.example'
const stored = 'max@xn--mbel-5qa.example'

test.each([
  'a=b@example.org',
  "!#$%&'*+/=?^_`{|}~-@example.org",
  '"ada lovelace"@example.org',
  'Ada@Example.ORG',
  'jörg@example.de',
  'a..b.@docomo.ne.jp',
  'a@example.xn--p1ai',
])('the email address %s is stored unchanged', (email) => {
  expect(emailField.parse(email)).toBe(email)
})

test.each([
  [typed, stored],
  ['max@MO\u0308BEL.example', stored],
  ['info@straße.de', 'info@xn--strae-oqa.de'],
  ['用户@例子。广告', '用户@xn--fsqu00a.xn--4rr70v'],
  ['\u200e ada@example.org\u200b\u00a0', 'ada@example.org'],
  ['ａｄａ＠ｅｘａｍｐｌｅ．ｏｒｇ', 'ada@example.org'],
  ['o’brien@example.ie', "o'brien@example.ie"],
])('the email address %s is stored as %s', (email, expected) => {
  expect(emailField.parse(email)).toEqual(expected)
  expect(emailField.parse(formatEmail(expected))).toEqual(expected)
})

test.each([
  '',
  'ada@',
  '@example.org',
  'ada@example',
  'ada@example,org',
  'ada@example..org',
  'ada..l@example.org',
  'ada l@example.org',
  'ada@b@example.org',
  'ada@möbel.example/path',
  'ada@1.2.3.4',
  'ada\r\nbcc:eve@example.org',
  'unassigned\u{40000}@example.org',
  `${'a'.repeat(238)}@möbel.example`,
])('the invalid email address %j is refused', (email) => {
  expect(emailField.safeParse(email).success).toBe(false)
})

test('an email address can’t add headers to a mailto link', () => {
  expect(toMailtoUrl('a?bcc=eve@example.org')).toBe('mailto:a%3Fbcc%3Deve@example.org')
})

test('an account is found under every spelling of its address', async () => {
  const { app } = await stockedShop()
  const send = async (path: string, email: string) =>
    await fetchFrom(app, path, { json: { email, password: 'correct horse' } })
  const { json } = await send('/api/accounts', 'JÖRG@Möbel.example')
  const email = String(json['user']?.['email'])
  expect(email).toBe('jörg@xn--mbel-5qa.example')
  expect(normalizeEmail(email)).toEqual(email)
  expect((await send('/api/accounts', email)).json['type']).toBe('/problems/email-taken')
  for (const spelling of [email, 'jo\u0308rg@möbel.example\u200b']) {
    const shopper = new Shopper(app)
    await shopper.post('/login', { email: spelling, password: 'correct horse', next: '/account' })
    expect(shopper.path).toBe('/account')
    expect(shopper.text).toEqual(expect.stringContaining('jörg@möbel.example'))
  }
  await new Shopper(app).post('/forgot', { email: 'jörg@möbel.example', key: 'k' })
  expect((await fetchFrom(app, '/api/admin/events', { headers: asAdmin })).text).toContain(
    'account.password-forgotten',
  )
  expect((await app.node.erasures.preview('jörg@möbel.example')).account).toBe(json['user']?.['id'])
})

test('order lookup, search and erasure find an email address by both the Unicode and the Punycode form of its domain', async () => {
  const { app } = await stockedShop()
  const shopper = new Shopper(app)
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'a' })
  await shopper.open('/checkout')
  await shopper.send('/checkout', { ...ada, email: typed })
  expect(shopper.text).toContain(typed)
  // Only the HTTP layer normalizes an address.
  const { token, user } = await guest(app)
  await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
  await app.node.orders.place(parseUserId(user), { key: 'k', hash: '*', contact: { email: typed } })
  for (const q of [typed, 'möbel']) {
    const { items } = await app.node.orders.list({ q, limit: 9 })
    expect(items.map(({ contact }) => contact?.email)).toEqual([typed, stored])
  }
  for (const email of [typed, stored]) {
    for (const number of ['S-000001', 'S-000002'])
      expect((await new Shopper(app).post('/find-order', { number, email })).status).toBe(200)
    expect((await app.node.erasures.preview(email)).openOrders).toBe(2)
  }
})
