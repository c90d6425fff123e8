import { describe, expect, test, vi } from 'vitest'
import { adminToken, asAdmin, fetchFrom, guest, startShop, stockedShop } from '#test/fixtures/shop.ts'

const form = 'application/x-www-form-urlencoded'
const browser = { accept: 'text/html' }
/** Long enough for a busy machine. */
const polling = { timeout: 15_000 }

async function shop() {
  const made = await stockedShop()
  const { app } = made
  const { token } = await guest(app)
  const cookie = `souk_session=${token}`
  const post = async (path: string, body: string, headers: { [name: string]: string } = {}) =>
    await fetchFrom(app, path, { body, type: form, headers: { ...browser, cookie, ...headers } })
  const get = async (path: string) => await fetchFrom(app, path, { headers: { ...browser, cookie } })
  return { ...made, app, token, cookie, post, get }
}

function readCookie(headers: Headers): string {
  return (headers.get('set-cookie') ?? '').split(';')[0] ?? ''
}

describe('storefront', () => {
  test('the storefront lists and searches published products, without any inline script', async () => {
    const { get } = await shop()
    const { text, headers } = await get('/')
    expect(text).toContain('Linen Shirt')
    expect(text).toContain('from $49.00')
    expect(text).not.toContain('Not Yet')
    expect(text).toContain('/drawings/placeholder.svg')
    expect(text).not.toContain('n1')
    expect(headers.get('content-security-policy')).toContain("script-src 'self'")
    expect(text).not.toMatch(/<script(?! src| type="application\/ld\+json")|<style| style=| on\w+=/)
    const lamps = (await get('/?q=lamp&sort=')).text
    expect(lamps).toContain('Brass Lamp')
    expect(lamps).not.toContain('Linen Shirt')
    expect((await get('/?q=%3Cscript%3E')).text).not.toContain('<script>')
    expect((await get('/?limit=1')).text).toContain('class="next"')
  })

  test('the product list shows facet counts, and filters by a price range that can be cleared', async () => {
    const { get } = await shop()
    const all = (await get('/products')).text
    expect(all).toMatch(/href="\/products\?category=[^"]+"[^>]*>\s*<span>[^<]+<\/span><small>1<\/small>/)
    expect(all).toMatch(/href="\/products\?minPrice=\d+&amp;maxPrice=\d+"/)
    const narrowed = await get('/?from=48.5&to=60&q=linen')
    expect(narrowed.text).toContain('Linen Shirt')
    expect(narrowed.text).toContain('$48.50 – $60.00 ×')
    expect(narrowed.text).toMatch(/name="from"[^>]*value="48.50"/)
    expect(narrowed.text).toContain('href="/products?q=linen"')
    expect((await get('/?to=1')).text).toContain('No products match your filters')
    expect((await get('/?from=1e3')).text).toContain('The price filter was not applied')
    expect((await get('/?tag=%3Cscript%3E')).text).not.toContain('<script>')
  })

  test('no link, form or script leads to another server', async () => {
    const { app } = await startShop({ nodes: 3 })
    const { text, headers } = await fetchFrom(app, '/', { headers: browser })
    expect(text).not.toMatch(/(href|action|src|data-\w+)="https?:/)
    expect(headers.get('content-security-policy')).toContain("form-action 'self';")
  })

  test('a product page sanitizes the description', async () => {
    const { get } = await shop()
    const { text } = await get('/products/shirt')
    expect(text).toContain('<p>Cool in summer.</p>')
    expect(text).not.toContain('alert(1)')
    expect(text).toMatch(/name="option1" value="M"/)
    const missing = await get('/products/secret')
    expect(missing.status).toBe(404)
    expect(missing.headers.get('content-type')).toBe('text/html; charset=utf-8')
    expect((await get('/nothing')).text).toContain('Page not found')
  })

  test('cross-site forms are rejected (CSRF)', async () => {
    const { post, app } = await shop()
    const foreign = { 'sec-fetch-site': 'cross-site', origin: 'http://evil.test' }
    for (const path of ['/cart/items', '/checkout', '/login', '/logout', '/admin/login', '/admin/import'])
      expect((await post(path, 'sku=LAMP&quantity=1&key=c', foreign)).status).toBe(403)
    expect((await fetchFrom(app, '/cart/items', { json: {}, headers: browser })).status).toBe(415)
  })

  test('the storefront’s forms register, log out and log in a shopper, keeping the cart and never redirecting to another site', async () => {
    const { post, app } = await shop()
    await post('/cart/items', 'sku=LAMP&quantity=1&key=a')
    const made = await post(
      '/register',
      'email=ada%40example.org&password=correct+horse&name=Ada&next=/cart&key=k',
    )
    expect(made.status).toBe(303)
    expect(made.headers.get('location')).toBe('/cart')
    const cookie = readCookie(made.headers)
    expect((await fetchFrom(app, '/cart', { headers: { ...browser, cookie } })).text).toContain('Brass Lamp')
    expect((await post('/register', 'email=ada%40example.org&password=correct+horse&key=z')).status).toBe(409)
    expect((await post('/register', 'email=x&password=y')).status).toBe(400)
    expect(
      (await fetchFrom(app, '/logout', { body: '', type: form, headers: { cookie } })).headers.get(
        'set-cookie',
      ),
    ).toContain('Max-Age=0')
    expect((await fetchFrom(app, '/api/session', { headers: { cookie } })).status).toBe(401)
    const wrong = await post('/login', 'email=ada%40example.org&password=nope&next=//evil.test')
    expect(wrong.status).toBe(401)
    expect(wrong.text).toContain('value="/"')
    const on = await post('/login', 'email=ada%40example.org&password=correct+horse&next=//evil.test')
    expect(on.status).toBe(303)
    expect(on.headers.get('location')).toBe('/')
  })

  test('the account page needs a login, and offers password change, global logout and erasure', async () => {
    const { app, get } = await shop()
    expect((await get('/account')).headers.get('location')).toBe('/login?next=/account')
    const post = async (path: string, body: string, cookie: string) =>
      await fetchFrom(app, path, { body, type: form, headers: { ...browser, cookie } })
    const made = await post('/register', 'email=ada%40example.org&password=correct+horse&key=k', '')
    const cookie = readCookie(made.headers)
    const shown = await fetchFrom(app, '/account', { headers: { ...browser, cookie } })
    expect(shown.text).toMatch(/ada@example.org[^]*href="\/account\/security"/)
    const open = async (path: string) =>
      (await fetchFrom(app, path, { headers: { ...browser, cookie } })).text
    expect(await open('/account/security')).toMatch(
      /Change password[^]*Log out everywhere[^]*href="\/account\/delete"/,
    )
    expect(await open('/account/delete')).toContain('Delete my account')
    const wrong = await post('/account/password', 'current=nope&password=battery+staple', cookie)
    expect(wrong.status).toBe(403)
    expect(wrong.text).toEqual(expect.stringContaining('current password is incorrect'))
    const changed = await post('/account/password', 'current=correct+horse&password=battery+staple', cookie)
    expect(changed.status).toBe(303)
    expect(changed.headers.get('location')).toBe('/account?changed=password')
    const again = await post('/account/password', 'current=correct+horse&password=battery+staple', cookie)
    expect(again.headers.get('location')).toBe('/login?next=/account&ended=true')
    expect((await get('/login?ended=true')).text).toContain('log in with the new one')
    const fresh = readCookie(changed.headers)
    const page = await fetchFrom(app, '/account?changed=password', { headers: { ...browser, cookie: fresh } })
    expect(page.text).toContain('Your password has been changed.')
    expect((await post('/account/logout', '', fresh)).headers.get('location')).toBe('/')
    const gone = await fetchFrom(app, '/account', { headers: { ...browser, cookie: fresh } })
    expect(gone.headers.get('location')).toBe('/login?next=/account')
    const on = await post('/login', 'email=ada%40example.org&password=battery+staple&next=/account', '')
    const last = readCookie(on.headers)
    expect((await post('/account/delete', 'password=nope', last)).status).toBe(403)
    expect((await post('/account/delete', 'password=battery+staple', last)).headers.get('location')).toBe('/')
    expect((await post('/login', 'email=ada%40example.org&password=battery+staple', '')).status).toBe(401)
  })

  test('assets have an ETag and a long cache lifetime', async () => {
    const { get, app } = await shop()
    for (const name of ['shop.css', 'admin.css', 'shop.js', 'worker.js', 'cluster.js', 'souk.svg']) {
      const { status, headers } = await get(`/assets/${name}`)
      expect(status, name).toBe(200)
      expect(headers.get('cache-control'), name).toBe('public, max-age=86400')
      const seen = { 'if-none-match': headers.get('etag') ?? '' }
      expect((await fetchFrom(app, `/assets/${name}`, { headers: seen })).status).toBe(304)
    }
  })

  test('a placeholder image is generated for any name, without markup from that name', async () => {
    const { get } = await shop()
    const drawing = await get('/drawings/%3Cscript%3E%26.svg')
    expect(drawing.headers.get('content-type')).toBe('image/svg+xml')
    expect(drawing.text).not.toContain('<script')
  })
})

describe('admin and console', () => {
  async function adminSession() {
    const made = await shop()
    const entered = await made.post('/admin/login', `token=${adminToken}`)
    expect(entered.headers.get('set-cookie')).toMatch(/Path=\/admin; HttpOnly; SameSite=Strict/)
    const cookie = readCookie(entered.headers)
    const look = async (path: string) => await fetchFrom(made.app, path, { headers: { ...browser, cookie } })
    return { ...made, cookie, look }
  }

  test('the admin requires a login, and the admin API never accepts its cookie', async () => {
    const { get, post, cookie, app } = await adminSession()
    for (const path of ['/admin', '/admin/orders', '/admin/export'])
      expect((await get(path)).headers.get('location')).toMatch(/^\/admin\/login/)
    expect((await post('/admin/login', 'token=wrong')).status).toBe(401)
    expect((await fetchFrom(app, '/api/admin/products', { headers: { cookie } })).status).toBe(401)
  })

  test('the admin lists, imports and exports products', async () => {
    const { look, app, cookie } = await adminSession()
    expect((await look('/admin/products')).text).toContain('Not Yet')
    const drafts = (await look('/admin/products?status=draft&q=')).text
    expect(drafts).toContain('Not Yet')
    expect(drafts).not.toContain('Linen Shirt')
    const data = new FormData()
    data.set('key', 'k')
    data.set('file', new File(['Handle,Title,Variant Price\nnew,New,1\nbad,Bad,free\n'], 'x.csv'))
    const upload = { method: 'POST', body: data, headers: { cookie } }
    const response = await app.app.fetch(new Request(`${app.url}/admin/import`, upload))
    expect(response.status).toBe(303)
    const job = response.headers.get('location') ?? ''
    await vi.waitFor(async () => expect((await look(job)).text).toContain('data-state="done"'), polling)
    expect((await look(job)).text).toContain('is not a price')
    expect((await look('/admin/imports/unknown')).status).toBe(404)
    expect((await look('/admin/export?format=csv')).text).toContain('new,New')
    const broken = {
      method: 'POST',
      body: 'x',
      headers: { cookie, 'content-type': 'multipart/form-data; boundary=y' },
    }
    expect((await app.app.fetch(new Request(`${app.url}/admin/import`, broken))).status).toBe(400)
  })

  test('the admin ships an order, and refuses to ship it twice', async () => {
    const { look, app, cookie, post, token } = await adminSession()
    await post('/cart/items', 'sku=LAMP&quantity=1&key=a')
    await fetchFrom(app, '/api/orders', { token, json: { hash: '*' }, headers: { 'idempotency-key': 'k' } })
    expect((await look('/admin/orders?status=placed')).text).toContain('Ship')
    const [order] = app.host.stores.shop.orders.page({ limit: 1 }).items
    const ship = { body: 'status=shipped', type: form, headers: { ...browser, cookie } }
    expect((await fetchFrom(app, `/admin/orders/${order?.id}`, ship)).status).toBe(303)
    expect((await fetchFrom(app, `/admin/orders/${order?.id}`, ship)).status).toBe(409)
    expect((await look('/admin/orders?status=shipped')).text).toContain('S-000001')
    const out = await fetchFrom(app, '/admin/logout', { body: '', type: form, headers: { cookie } })
    expect(out.headers.get('set-cookie')).toContain('Max-Age=0')
  })
})

test('errors are JSON unless the client accepts HTML', async () => {
  const { app } = await shop()
  const missing = await fetchFrom(app, '/api/nothing', { headers: { ...browser, ...asAdmin } })
  expect(missing.headers.get('content-type')).toBe('application/problem+json')
})

test.each([
  ['GET', '/log-on?next=%2Fcart', '/login?next=%2Fcart'],
  ['POST', '/log-on', '/login'],
  ['POST', '/log-off', '/logout'],
  ['POST', '/account/log-off', '/account/logout'],
  ['GET', '/admin/log-on?next=%2Fadmin%2Forders', '/admin/login?next=%2Fadmin%2Forders'],
  ['POST', '/admin/log-on', '/admin/login'],
  ['POST', '/admin/log-off', '/admin/logout'],
])('%s %s redirects permanently to %s', async (method, path, target) => {
  const { app } = await shop()
  const { status, headers } = await fetchFrom(app, path, { method })
  expect(status).toBe(308)
  expect(headers.get('location')).toEqual(target)
})
