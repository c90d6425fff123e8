import { hash } from 'node:crypto'
import { expect, test } from 'vitest'
import { writeSnippets } from '#features/snippets/actions.ts'
import { toTokenStaff } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { remoteImageHeaders, securityHeaders } from '#http/core/routes/page.ts'
import { OrderLinks } from '#http/shop/orders/order-links.ts'
import { withGateway } from '#test/fixtures/paypal/connection.ts'
import { asAdmin, fetchFrom, followLink, signer, stockedShop } from '#test/fixtures/shop.ts'
import { ada, Shopper } from '#test/fixtures/shopper.ts'
import { putSnippets } from '#test/fixtures/snippets.ts'
import { AdminClient, placeGuestOrder, readFormFields } from '#test/http/admin-client.ts'
import type { OrderId } from '#util/ids.ts'

const origin = 'https://tracker.example'
const tracker = {
  html: `<script src="${origin}/t.js"></script><script>\r\ntrack()</script>`,
  origins: [origin],
}
const page = { headers: { accept: 'text/html' } }

test('snippets run and are allowed by the content security policy only on public pages, and never in the cart, account or admin', async () => {
  const { app } = await stockedShop()
  const { id, token } = await placeGuestOrder(app, 'Ada')
  await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
  const reviews = { placement: 'product', html: '<p>Reviews</p>', origins: ['https://reviews.example'] }
  await putSnippets(app, [
    tracker,
    reviews,
    { html: '<p>', origins: ['https://off.example'], isEnabled: false },
  ])
  const readScripts = async (path: string) =>
    /script-src ([^;]+)/.exec((await fetchFrom(app, path)).headers.get('content-security-policy')!)?.[1]
  const inline = `'sha256-${hash('sha256', '\ntrack()', 'base64')}'`
  expect(await readScripts('/')).toBe(`'self' ${origin} ${inline}`)
  expect(await readScripts('/products/lamp')).toBe(`'self' ${origin} https://reviews.example ${inline}`)

  const clerk = await AdminClient.at(app)
  const paths = ['/cart', '/checkout', '/login', '/register', '/forgot', '/account', '/withdraw', '/orders']
  for (const path of [...paths, `/orders/${id}?new=true`, '/admin', '/admin/products/lamp', '/cluster']) {
    const { headers, text } = await fetchFrom(app, path, { token, headers: clerk.headers() })
    const strict = /^\/(admin|cluster)/.test(path) ? remoteImageHeaders : securityHeaders
    expect(headers.get('content-security-policy'), path).toEqual(strict['Content-Security-Policy'])
    expect(text).not.toContain(`${origin}/t.js`)
    expect(headers.get('cross-origin-opener-policy')).toBe('same-origin')
    expect(headers.get('referrer-policy'), path).toBe('origin')
  }
})

test('the purchase event is sent only when the shopper who ordered returns from a successful payment', async () => {
  const { app } = await stockedShop(withGateway())
  await putSnippets(app, [tracker])
  const { id, token } = await placeGuestOrder(app, 'Ada')
  const links = new OrderLinks(signer, '', () => app.node.clusterTime.nowMs())
  const { paidUrl, unpaidUrl } = links.returnUrls({ id: id as OrderId })
  const mailed = links.url({ id: id as OrderId })
  const readData = async (path: string, session = {}) =>
    /id="snippet-data">([^<]*)/.exec((await followLink(app, path, session)).text)?.[1]
  // The provider may still refuse the payment, so the page only prepares the frame.
  expect(JSON.parse((await readData(paidUrl, { token }))!)).not.toHaveProperty('order')
  expect(await readData(unpaidUrl, { token })).toBeUndefined()
  await app.node.orders.change(id as OrderId, { to: 'paid', reference: 'a' })
  const data = await readData(paidUrl, { token })
  expect(JSON.parse(data!)).toMatchObject({ order: { number: 'S-000001', total: 259.98 } })
  expect(data).not.toMatch(new RegExp(`${id}|token|Ada|Bazaar`))
  const others = [readData(unpaidUrl, { token }), readData(mailed, { token }), readData(paidUrl)]
  expect(await Promise.all(others)).toEqual([undefined, undefined, undefined])
  const { headers } = await fetchFrom(app, '/snippets/confirmation')
  expect(headers.get('content-security-policy')).toMatch(/; sandbox (?!.*allow-(same-origin|top))/)
})

test('the purchase event is sent when the shopper switches from an online payment to a transfer', async () => {
  const { app } = await stockedShop(withGateway())
  await putSnippets(app, [tracker])
  const json = { bankTransfer: { enabled: true, instructions: 'Loom Bank' } }
  await fetchFrom(app, '/api/admin/payment-methods', { method: 'PUT', headers: asAdmin, json })
  const shopper = new Shopper(app)
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1' })
  await shopper.open('/checkout')
  await shopper.send('/checkout', ada)
  await shopper.post(shopper.path.replace(/pay\b.*/, 'payment-method'), { paymentMethod: 'bank-transfer' })
  expect(shopper.text).toMatch(/Thank you, Ada[^]*Loom Bank[^]*"name":"purchase"/)
})

test('pages have no snippet code or consent banner if snippets are disabled', async () => {
  const { app } = await stockedShop()
  const read = async (path: string) => {
    const { headers, text } = await fetchFrom(app, path, page)
    return { headers: [...headers], text }
  }
  const readAll = () => Promise.all(['/', '/products/lamp', '/cart'].map(read))
  const before = await readAll()
  expect(JSON.stringify(before)).not.toMatch(/snippet|consent/)
  await putSnippets(app, [tracker])
  expect((await read('/')).text).toContain('consent-banner')
  await putSnippets(app, [{ ...tracker, isEnabled: false }])
  expect(await readAll()).toEqual(before)
})

test('necessary snippets and site verification tags need no consent banner', async () => {
  const { app } = await stockedShop()
  await putSnippets(app, [{ ...tracker, purpose: 'necessary' }])
  expect((await fetchFrom(app, '/', page)).text).not.toContain('consent')
  await putSnippets(app, [{ html: '<meta name=google-site-verification content="a&quot;b">' }])
  const { text } = await fetchFrom(app, '/', page)
  expect(text).toMatch(/<meta name="google-site-verification" content="a&quot;b" \/>[^]*<\/head>/)
  expect(text).not.toMatch(/snippet|consent/)
})

test('snippets with a wildcard, malformed origin or excessive size are rejected, and nothing is stored', async () => {
  const { app } = await stockedShop()
  const wrong = [
    ..."* https: https://*.a.example https://a.example:* 'unsafe-inline' data: a.example".split(' '),
    ...['; script-src *', ', x', ' *', '\n', '/path', '@b.example', ':99999'].map(
      (end) => `https://a.example${end}`,
    ),
    'http://a.example',
  ]
  for (const one of wrong) {
    const { json } = await putSnippets(app, [{ ...tracker, origins: [one] }])
    expect([one, json['errors']]).toMatchObject([one, [{ path: 'snippets.0.origins.0' }]])
  }
  const scripts = Array.from({ length: 60 }, (_, index) => `<script>${index}</script>`).join('')
  const long = { html: 'a'.repeat(20_000) }
  for (const snippets of [[{ html: scripts }], [long, long, long], [tracker, { ...tracker, name: '0' }]])
    expect((await putSnippets(app, snippets)).status).toBe(400)
  const { json } = await fetchFrom(app, '/api/admin/snippets', { headers: asAdmin })
  expect(json).toEqual({ snippets: [], warnings: [], revision: 0 })
})

test('`writeSnippets` itself rejects a staff member who is not an owner', async () => {
  const staff = { ...toTokenStaff(null), role: 'manager' } as const
  await expect(writeSnippets({ shop: {} as AppContext, staff }, { snippets: [] }, 0)).rejects.toMatchObject({
    code: 'forbidden',
  })
})

test.each([
  [
    '<script>var u="//stats.example/"; // see.also\n</script><a href="https://b.example">',
    /yet: https:\/\/stats.example$/,
  ],
  [
    '<link rel=stylesheet href="https://a.example/x.css"><iframe src="//b.example">',
    /a.example, https:\/\/b.example$/,
  ],
  ['<a onClick="go()" href=" javascript:go()">Go</a>', /run: onclick, javascript:/],
  ['<meta http-equiv=refresh content=0><script>document.write(1)</script>', /effect: <meta>, document.write/],
  ['<noscript><img src="https://a.example/pixel"></noscript>', /noscript part is left out/],
  ['<p>{{ order.total }}</p>', /no value in this position: {{ order.total }}/],
  ['gtag("js")', /put it in a script element/],
])('saving the snippet %s returns a warning about the part that won’t work', async (html, message) => {
  const { app } = await stockedShop({ http: { hasAdminPort: true } })
  const { json } = await putSnippets(app, [{ html }])
  expect(json['warnings']).toEqual([{ name: '0', message: expect.stringMatching(message) }])
})

test('an owner adds, edits and deletes a snippet, and the audit log has each change', async () => {
  const { app } = await stockedShop()
  const clerk = await AdminClient.at(app)
  const fields = { name: 'new', placement: 'head', purpose: 'analytics', html: tracker.html, isEnabled: 'on' }
  const refused = await clerk.post('/admin/snippets/new', { ...fields, origins: 'https://*.a.example' })
  expect(refused.status).toBe(400)
  expect(refused.text).toEqual(expect.stringContaining('is not an origin'))
  await clerk.post('/admin/snippets/new', fields)
  const list = (await clerk.get('/admin/snippets')).text
  expect(list).toContain(`not allowed yet: ${origin}`)
  expect(list).toContain('should link to your privacy policy')

  const [path] = /\/admin\/snippets\/\w{12}/.exec(list)!
  const read = async () => readFormFields((await clerk.get(path)).text, 'settings-form')
  const typed = { ...(await read()), purpose: 'analytics', origins: 'https://Tracker.example/' }
  expect((await clerk.post(path, typed)).status).toBe(303)
  expect((await clerk.post(path, { ...typed, html: '<p>' })).status).toBe(412)
  expect((await clerk.get('/admin/snippets')).text).not.toContain('not allowed yet')
  await clerk.post(`${path}/delete`, await read())
  expect((await clerk.get(path)).status).toBe(404)
  const { json } = await fetchFrom(app, '/api/admin/audit-log', { headers: asAdmin })
  expect(json['items']!.filter((entry) => String(entry['action']).startsWith('snippet.'))).toHaveLength(3)
  expect(JSON.stringify(json)).toContain(`${origin}/t.js`)
})

test('every admin route rejects a script’s request that lacks the page token, even after all snippets were deleted', async () => {
  const { app } = await stockedShop()
  await putSnippets(app, [tracker])
  await putSnippets(app, [])
  const clerk = await AdminClient.at(app)
  const send = (path: string, method: string, mode: string) =>
    fetchFrom(app, path, {
      method,
      headers: { ...clerk.headers(), 'sec-fetch-site': 'same-origin', 'sec-fetch-mode': mode },
    })
  const routes = app.app.routes
    .map(({ spec }) => spec)
    .filter(({ path, permission }) => permission && path.startsWith('/admin'))
  expect(routes.length).toBeGreaterThan(100)
  for (const { method, path } of [...routes, { method: 'post', path: '/admin/logout' }]) {
    const url = `${path.replaceAll(/:\w+(\{.*?\})?/g, 'a.css')}?page-token=guess`
    const { status, text } = await send(url, method.toUpperCase(), method === 'get' ? 'no-cors' : 'navigate')
    expect(status, path).toBe(403)
    expect(text).not.toContain('page-token')
  }
  const [, action] = /action="(\/admin\/logout[^"]+)"/.exec((await send('/admin', 'GET', 'navigate')).text)!
  expect((await send(action!, 'POST', 'navigate')).status).toBe(303)
})
