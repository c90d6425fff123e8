/** The withdrawal function and the legal pages, as shoppers, staff and integrations use them. */

import { expect, test, vi } from 'vitest'
import { mailSetting } from '#node/shop/mail/mail.ts'
import { buyerContact, buyLamps, configure, invoicingSettings, setBrand } from '#test/fixtures/invoices.ts'
import { asAdmin, fetchFrom, startShop, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { ada, Shopper } from '#test/fixtures/shopper.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { SoukError } from '#util/errors.ts'

const statement = { name: 'Erika <b>', order: 'Bestellung s-1 vom 3. Mai', email: buyerContact.email }
const confirmed = { ...statement, key: 'k', step: 'confirm' }

const listAll = async (app: TestNode) =>
  (await fetchFrom(app, '/api/admin/withdrawals', { headers: asAdmin })).json['items']!

/** Returns the address and the body of the email that a page drafts. */
function readDraft(page: string): [to: string, body: string | null] {
  const url = new URL(/href="(mailto:[^"]*\?[^"]*)"/.exec(page)![1]!.replaceAll('&amp;', '&'))
  return [url.pathname, url.searchParams.get('body')]
}

const typedNumbers = [
  ['123', 'S-000123'],
  ['Order no. 123', 'S-000123'],
  ['Bestellnummer: 000123 vom 3. Mai', 'S-000123'],
  ['Bestellnr. 123', 'S-000123'],
  ['my order s000123, the lamp', 'S-000123'],
  ['size S 2 from order S-000123', 'S-000123'],
  ['it’s 2 lamps', null],
  ['Bestellung 3.5.2026', null],
  ['the lamp of May 3', null],
] as const

test('the order number is extracted from the text that a consumer typed', async () => {
  const { app } = await startShop()
  for (const [typed, number] of typedNumbers) {
    const { text } = await new AdminClient(app).get(`/withdraw?order=${encodeURIComponent(typed)}`)
    const input = /<input[^>]*name="order"[^>]*>/.exec(text)![0]
    expect({ typed, number: /value="([^"]+)"/.exec(input)?.[1] ?? null }).toEqual({ typed, number })
  }
})

test('if the cluster has no primary, the withdrawal page offers a prefilled email to the merchant instead', async () => {
  const { app, apps } = await startShop({ nodes: 3 })
  await app.node.settings.write(mailSetting, { senderAddress: null, merchantAddress: 'shop@example.org' }, 0)
  for (const { host } of apps.slice(1)) host.kill()
  const page = await new AdminClient(app).post('/withdraw', { ...confirmed, items: 'a&cc=b\nc' })
  expect(page.status).toBeGreaterThan(500)
  expect(readDraft(page.text)).toEqual([
    'shop@example.org',
    expect.stringMatching(/I hereby withdraw[^]*Name: Erika <b>\r\n[^]*Items: a&cc=b\r\nc/),
  ])
})

test('a visitor withdraws in two steps without logging in, and the receipt shows their text with the date and time', async () => {
  const { app } = await stockedShop()
  await configure(app)
  await setBrand(app, { locale: 'de' })
  await buyLamps(app)
  const visitor = new AdminClient(app)
  expect((await visitor.get('/nothing')).text).toMatch(/href="\/withdraw"[^>]*>Vertrag widerrufen/)
  const wrong = await visitor.post('/withdraw', { ...statement, email: 'erika' })
  expect(wrong.status).toBe(400)
  expect(/Erika &lt;b&gt;[^]*id="email-error"/.test(wrong.text)).toBe(true)
  expect((await visitor.post('/withdraw', statement)).text).toContain('Widerruf bestätigen')
  expect(await listAll(app)).toEqual([])
  const receipt = await visitor.post('/withdraw', confirmed)
  expect(receipt.text).toMatch(/Januar 2026 um \d\d:\d\d:\d\d MEZ[^]*Basar GmbH[^]*Erika &lt;b&gt;/)
  // A browser that has missed the response also lacks its cookie.
  expect((await new AdminClient(app).post('/withdraw', confirmed)).text).toBe(receipt.text)
  expect((await visitor.post('/withdraw', { ...confirmed, step: 'download' })).text).toContain(
    'Name: Erika <b>',
  )
  expect(await listAll(app)).toMatchObject([{ statement, order: { number: 'S-000001' }, status: 'open' }])
})

test('the response to a withdrawal is the same whether or not the order exists', async () => {
  const { app } = await stockedShop()
  const observe = async (key: string) => {
    const visitor = new AdminClient(app)
    const responses = [
      await visitor.get('/withdraw?order=S-000001'),
      await visitor.post('/withdraw', { ...confirmed, key }),
      await fetchFrom(app, '/api/withdrawals', { json: statement }),
    ]
    return responses.map(({ status, text }) => [
      status,
      text.replace(/link=[\w-]{22}|o[\da-f]{32}|\d+/g, '#'),
    ])
  }
  const before = await observe('1')
  await buyLamps(app)
  expect(await observe('2')).toEqual(before)
  expect((await listAll(app)).map((item) => item['receipt'])).toEqual(['full', 'full', 'short', 'short'])
})

test.each([
  ['no-primary', 'can’t record your withdrawal'],
  ['conflict', 'can’t record your withdrawal'],
  ['outcome-unknown', 'may not have reached us'],
] as const)(
  'if a withdrawal fails with %s, the page keeps the typed text and the idempotency key, and suggests an email or a letter',
  async (code, text) => {
    const { app } = await startShop()
    await configure(app)
    vi.spyOn(app.node.withdrawals, 'receive').mockRejectedValue(new SoukError(code, 'failed'))
    const page = await new AdminClient(app).post('/withdraw', confirmed)
    expect(page.status).toBeGreaterThan(400)
    for (const part of [text, 'by email or letter', 'Marktstraße 1', 'name="key" value="k"', statement.order])
      expect(page.text).toContain(part)
  },
)

test('staff see an unmatched withdrawal, assign its order and resolve it', async () => {
  const { app } = await stockedShop()
  const { id: order } = await buyLamps(app)
  const { json } = await fetchFrom(app, '/api/withdrawals', {
    json: { ...statement, email: 'other@example.org' },
  })
  const path = `/admin/withdrawals/${json['id']}`
  const clerk = await AdminClient.at(app)
  expect((await clerk.get('/admin')).text).toContain('1 withdrawal</a> is open')
  expect((await clerk.get('/admin/withdrawals')).text).toContain('Unmatched')
  expect(readDraft((await clerk.get(path)).text)).toEqual([
    'other@example.org',
    expect.stringMatching(/Received: .*UTC[^]*Name: Erika <b>/),
  ])
  const wrong = await clerk.post(path, { orderNumber: '99' })
  expect(wrong.status).toBe(400)
  expect(/value="99"[^]*orderNumber-error/.test(wrong.text)).toBe(true)
  await clerk.post(path, { orderNumber: '1' })
  expect((await clerk.get(`/admin/orders/${order}`)).text).toContain(`href="${path}"`)
  await clerk.post('/admin/withdrawals', { status: 'resolved', [`pick.${json['id']}`]: 'on' })
  expect((await clerk.get('/admin')).text).not.toContain('1 withdrawal')
  expect((await clerk.get('/admin/withdrawals?status=resolved')).text).toContain(path)
  const reopened = await fetchFrom(app, `/api${path}`, {
    method: 'PATCH',
    headers: asAdmin,
    json: { status: 'open' },
  })
  expect(reopened.json).toMatchObject({ status: 'open', order: { id: order } })
  expect((await clerk.get('/admin/withdrawals/export')).text.trim()).toBe(reopened.text)
  const feed = await fetchFrom(app, '/api/admin/events?types=withdrawal', { headers: asAdmin })
  expect(feed.json['items']).toMatchObject(
    ['received', 'updated', 'updated', 'updated'].map((type) => ({
      type: `withdrawal.${type}`,
      data: { withdrawal: reopened.json },
    })),
  )
})

test('the shopper’s order page links to a prefilled withdrawal form, and shows the withdrawal once it is submitted', async () => {
  const { app } = await stockedShop()
  const shopper = new Shopper(app)
  await shopper.open('/products/lamp')
  await shopper.send('/cart/items')
  await shopper.open('/checkout')
  expect((await shopper.send('/checkout', ada)).text).toContain('href="/withdraw?order=S-000001"')
  const orderPath = shopper.path.split('?')[0]!
  await shopper.open('/withdraw?order=S-000001')
  await shopper.send('/withdraw')
  expect((await shopper.send('/withdraw', { step: 'confirm' })).text).toContain(ada.email)
  expect((await shopper.open(orderPath)).text).toContain('We received your withdrawal on')
})

test('deleting an account erases the withdrawals that it submitted and that matched no order', async () => {
  const { app } = await startShop()
  const password = 'a long password'
  const { json } = await fetchFrom(app, '/api/accounts', { json: { email: 'erika@example.org', password } })
  const token = String(json['token'])
  await fetchFrom(app, '/api/withdrawals', { token, json: statement })
  await fetchFrom(app, '/api/account', { method: 'DELETE', token, json: { password } })
  expect(await listAll(app)).toMatchObject([{ statement: null }])
})

test.each([
  ['US', ['US'], 'auto', false],
  ['US', ['US'], 'on', true],
  ['US', ['US', 'NO'], 'auto', true],
  ['US', ['*'], 'auto', false],
  ['US', ['*'], 'on', true],
  ['DE', ['CH'], 'auto', true],
  ['DE', ['DE'], 'off', false],
])(
  'whether a shop in %s that ships to %s, with withdrawalFunction set to %s, links to the withdrawal form: %s',
  async (country, countries, withdrawalFunction, isLinked) => {
    const { app } = await startShop()
    await configure(app, { country, shippingRates: [{ ...invoicingSettings.shippingRates[0]!, countries }] })
    const json = { pages: {}, withdrawalFunction, withdrawalDays: 14, revision: 0 }
    await fetchFrom(app, '/api/admin/legal', { method: 'PUT', headers: asAdmin, json })
    expect((await fetchFrom(app, '/cart')).text.includes('href="/withdraw"')).toBe(isLinked)
  },
)

test('staff can write a legal page from the legal settings, and the checkout links to it between the total and the order button', async () => {
  const { app } = await stockedShop()
  const clerk = await AdminClient.at(app)
  expect((await clerk.get('/admin/pages?legal=privacy')).text).toContain('value="Privacy policy"')
  await clerk.post('/admin/pages', {
    title: 'Privacy policy',
    text: 'word '.repeat(8_000),
    legal: 'privacy',
    revision: '0',
  })
  const { json } = await fetchFrom(app, '/api/admin/legal', { headers: asAdmin })
  expect(json['missing']).toEqual(['imprint', 'terms', 'withdrawal', 'shipping', 'guarantee'])
  expect((await fetchFrom(app, '/api/legal')).json['pages']).toMatchObject([
    { kind: 'privacy', path: '/pages/privacy-policy' },
  ])
  const shopper = new Shopper(app)
  await shopper.open('/products/lamp')
  await shopper.send('/cart/items')
  expect((await shopper.open('/checkout')).text).toMatch(
    new RegExp(
      'id="totals"[^]*href="/pages/privacy-policy" target="_blank"[^]*' +
        'id="order">Order with obligation to pay',
    ),
  )
  await setBrand(app, { texts: { 'checkout.order': 'Commande avec obligation de paiement' } })
  expect((await shopper.open('/checkout')).text).toContain('id="order">Commande')
  const form = { withdrawalFunction: 'on', withdrawalDays: '30', revision: String(json['revision']) }
  const wrong = await clerk.post('/admin/legal', { ...form, terms: 'gone' })
  expect(wrong.status).toBe(400)
  expect(/terms-error[^]*value="30"/.test(wrong.text)).toBe(true)
  expect((await clerk.post('/admin/legal', { ...form, revision: '0' })).status).toBe(412)
  expect((await clerk.post('/admin/legal', form)).status).toBe(303)
})

test('the checkout shows the guarantee notice before the order summary if the merchant has enabled it', async () => {
  const { app } = await stockedShop()
  const clerk = await AdminClient.at(app)
  await clerk.post('/admin/pages', { title: 'Rights', text: 'Two years', legal: 'guarantee', revision: '0' })
  const shopper = new Shopper(app)
  await shopper.open('/products/lamp')
  await shopper.send('/cart/items')
  expect((await shopper.open('/checkout')).text).not.toContain('Two years')
  const form = readFormFields((await clerk.get('/admin/legal')).text, 'settings-form')
  await clerk.post('/admin/legal', { ...form, showsGuaranteeAtCheckout: 'on' })
  expect((await shopper.open('/checkout')).text).toMatch(/Two years[^]*id="summary"/)
})
