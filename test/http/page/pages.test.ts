import { describe, expect, test, vi } from 'vitest'
import { adminToken, asAdmin, ask, guest, startShop, stockedShop } from '../../worlds/shop.ts'

const form = 'application/x-www-form-urlencoded'
const browser = { accept: 'text/html' }
/** On a busy machine. */
const patience = { timeout: 15_000 }

async function shop() {
  const made = await stockedShop()
  const { door } = made
  const { token } = await guest(door)
  const cookie = `souk_session=${token}`
  const post = async (path: string, body: string, headers: { [name: string]: string } = {}) =>
    await ask(door, path, { body, type: form, headers: { ...browser, cookie, ...headers } })
  const get = async (path: string) => await ask(door, path, { headers: { ...browser, cookie } })
  return { ...made, door, token, cookie, post, get }
}

function cookieOf(headers: Headers): string {
  return (headers.get('set-cookie') ?? '').split(';')[0] ?? ''
}

describe('storefront', () => {
  test('browsing: products, categories, search; no inline script', async () => {
    const { get } = await shop()
    const { text, headers } = await get('/')
    expect(text).toContain('Linen Shirt')
    expect(text).toContain('from $49.00')
    expect(text).not.toContain('Not Yet')
    expect(text).toContain('/drawings/Brass%20Lamp.svg')
    expect(text).not.toContain('n1')
    expect(headers.get('content-security-policy')).toContain("script-src 'self'")
    expect(headers.get('x-content-type-options')).toBe('nosniff')
    expect(text).not.toMatch(/<script(?! src)|<style| style=| on\w+=/)
    const lamps = (await get('/?q=lamp&sort=')).text
    expect([lamps.includes('Brass Lamp'), lamps.includes('Linen Shirt')]).toEqual([true, false])
    expect((await get('/?q=%3Cscript%3E')).text).not.toContain('<script>')
    expect((await get('/?limit=1')).text).toContain('class="next"')
  })

  test('narrowing down: counts, a range of prices, and the way back', async () => {
    const { get } = await shop()
    const all = (await get('/')).text
    expect(all).toMatch(/href="\/\?category=[^"]+"[^>]*>\s*<span>[^<]+<\/span><small>1<\/small>/)
    expect(all).toMatch(/href="\/\?minPrice=\d+&amp;maxPrice=\d+"/)
    const narrowed = await get('/?from=48.5&to=60&q=linen')
    expect(narrowed.text).toContain('Linen Shirt')
    expect(narrowed.text).toContain('$48.50 – $60.00 ×')
    expect(narrowed.text).toMatch(/name="from"[^>]*value="48.50"/)
    expect(narrowed.text).toContain('href="/?q=linen"')
    expect((await get('/?to=1')).text).toContain('Nothing fits all of your choices')
    expect((await get('/?from=1e3')).status).toBe(400)
    expect((await get('/?tag=%3Cscript%3E')).text).not.toContain('<script>')
  })

  test('no link, form or script leads to another server', async () => {
    const { door } = await startShop({ nodes: 3 })
    const { text, headers } = await ask(door, '/', { headers: browser })
    expect(text).not.toMatch(/(href|action|src|data-\w+)="https?:/)
    expect(headers.get('content-security-policy')).toContain("form-action 'self';")
  })

  test('a product, its description made harmless', async () => {
    const { get } = await shop()
    const { text } = await get('/products/shirt')
    expect(text).toContain('<p>Cool in summer.</p>')
    expect(text).not.toContain('alert(1)')
    expect(text).toMatch(/name="option1" value="M"/)
    const missing = await get('/products/secret')
    expect([missing.status, missing.headers.get('content-type')]).toEqual([404, 'text/html; charset=utf-8'])
    expect((await get('/nothing')).text).toContain('We can’t find this page')
  })

  test('forms are taken from our own pages only', async () => {
    const { post, door } = await shop()
    const foreign = { 'sec-fetch-site': 'cross-site', origin: 'http://evil.test' }
    for (const path of ['/cart/items', '/checkout', '/log-on', '/log-off', '/admin/log-on', '/admin/import'])
      expect((await post(path, 'sku=LAMP&quantity=1&key=c', foreign)).status).toBe(403)
    expect((await ask(door, '/cart/items', { json: {}, headers: browser })).status).toBe(415)
  })

  test('register, log off, log on; the cart comes along; only our own addresses afterwards', async () => {
    const { post, door } = await shop()
    await post('/cart/items', 'sku=LAMP&quantity=1&key=a')
    const made = await post(
      '/register',
      'email=ada%40example.org&password=correct+horse&name=Ada&next=/cart&key=k',
    )
    expect([made.status, made.headers.get('location')]).toEqual([303, '/cart'])
    const cookie = cookieOf(made.headers)
    expect((await ask(door, '/cart', { headers: { ...browser, cookie } })).text).toContain('Brass Lamp')
    expect((await post('/register', 'email=ada%40example.org&password=correct+horse&key=z')).status).toBe(409)
    expect((await post('/register', 'email=x&password=y')).status).toBe(400)
    expect(
      (await ask(door, '/log-off', { body: '', type: form, headers: { cookie } })).headers.get('set-cookie'),
    ).toContain('Max-Age=0')
    expect((await ask(door, '/api/session', { headers: { cookie } })).status).toBe(401)
    const wrong = await post('/log-on', 'email=ada%40example.org&password=nope&next=//evil.test')
    expect([wrong.status, wrong.text.includes('value="/"')]).toEqual([401, true])
    const on = await post('/log-on', 'email=ada%40example.org&password=correct+horse&next=//evil.test')
    expect([on.status, on.headers.get('location')]).toEqual([303, '/'])
  })

  test('the account page changes the password, logs off everywhere, erases; guests are asked to log on', async () => {
    const { door, get } = await shop()
    expect((await get('/account')).headers.get('location')).toBe('/log-on?next=/account')
    const post = async (path: string, body: string, cookie: string) =>
      await ask(door, path, { body, type: form, headers: { ...browser, cookie } })
    const made = await post('/register', 'email=ada%40example.org&password=correct+horse&key=k', '')
    const cookie = cookieOf(made.headers)
    const shown = await ask(door, '/account', { headers: { ...browser, cookie } })
    expect(shown.text).toMatch(
      /ada@example.org[\s\S]*Change password[\s\S]*Log off everywhere[\s\S]*Delete my account/,
    )
    const wrong = await post('/account/password', 'current=nope&password=battery+staple', cookie)
    expect([wrong.status, wrong.text]).toEqual([403, expect.stringContaining('current password is wrong')])
    const changed = await post('/account/password', 'current=correct+horse&password=battery+staple', cookie)
    expect([changed.status, changed.headers.get('location')]).toEqual([303, '/account?changed=password'])
    const again = await post('/account/password', 'current=correct+horse&password=battery+staple', cookie)
    expect(again.headers.get('location')).toBe('/log-on?next=/account&ended=true')
    expect((await get('/log-on?ended=true')).text).toContain('log on with the new one')
    const fresh = cookieOf(changed.headers)
    const page = await ask(door, '/account?changed=password', { headers: { ...browser, cookie: fresh } })
    expect(page.text).toContain('The password is changed.')
    expect((await post('/account/log-off', '', fresh)).headers.get('location')).toBe('/')
    const gone = await ask(door, '/account', { headers: { ...browser, cookie: fresh } })
    expect(gone.headers.get('location')).toBe('/log-on?next=/account')
    const on = await post('/log-on', 'email=ada%40example.org&password=battery+staple&next=/account', '')
    const last = cookieOf(on.headers)
    expect((await post('/account/delete', 'password=nope', last)).status).toBe(403)
    expect((await post('/account/delete', 'password=battery+staple', last)).headers.get('location')).toBe('/')
    expect((await post('/log-on', 'email=ada%40example.org&password=battery+staple', '')).status).toBe(401)
  })

  test('files come with a tag and a long life; drawings are made for names', async () => {
    const { get, door } = await shop()
    for (const name of [
      'htmx.js',
      'shop.css',
      'office.css',
      'shop.js',
      'worker.js',
      'cluster.js',
      'cluster.css',
      'souk.svg',
    ]) {
      const { status, headers } = await get(`/assets/${name}`)
      expect([name, status, headers.get('cache-control')]).toEqual([name, 200, 'public, max-age=86400'])
      const seen = { 'if-none-match': headers.get('etag') ?? '' }
      expect((await ask(door, `/assets/${name}`, { headers: seen })).status).toBe(304)
    }
    const drawing = await get('/drawings/%3Cscript%3E%26.svg')
    expect(drawing.headers.get('content-type')).toBe('image/svg+xml')
    expect(drawing.text).not.toContain('<script')
  })
})

describe('back office and console', () => {
  async function office() {
    const made = await shop()
    const entered = await made.post('/admin/log-on', `token=${adminToken}`)
    expect(entered.headers.get('set-cookie')).toMatch(/Path=\/admin; HttpOnly; SameSite=Strict/)
    const cookie = cookieOf(entered.headers)
    const look = async (path: string) => await ask(made.door, path, { headers: { ...browser, cookie } })
    return { ...made, cookie, look }
  }

  test('asks for the token, and the API never takes the cookie', async () => {
    const { get, post, cookie, door } = await office()
    for (const path of ['/admin', '/admin/orders', '/admin/export'])
      expect((await get(path)).headers.get('location')).toMatch(/^\/admin\/log-on/)
    expect((await post('/admin/log-on', 'token=wrong')).status).toBe(401)
    expect((await ask(door, '/api/admin/products', { headers: { cookie } })).status).toBe(401)
  })

  test('lists, imports, exports', async () => {
    const { look, door, cookie } = await office()
    expect((await look('/admin/products')).text).toContain('Not Yet')
    const drafts = (await look('/admin/products?status=draft&q=')).text
    expect([drafts.includes('Not Yet'), drafts.includes('Linen Shirt')]).toEqual([true, false])
    const data = new FormData()
    data.set('key', 'k')
    data.set('file', new File(['Handle,Title,Variant Price\nnew,New,1\nbad,Bad,free\n'], 'x.csv'))
    const upload = { method: 'POST', body: data, headers: { cookie } }
    const response = await door.door.fetch(new Request(`${door.url}/admin/import`, upload))
    expect(response.status).toBe(303)
    const job = response.headers.get('location') ?? ''
    await vi.waitFor(async () => expect((await look(job)).text).toContain('data-state="done"'), patience)
    expect((await look(job)).text).toContain('is not a price')
    expect((await look('/admin/imports/unknown')).status).toBe(404)
    expect((await look('/admin/export?format=csv')).text).toContain('new,New')
    const broken = {
      method: 'POST',
      body: 'x',
      headers: { cookie, 'content-type': 'multipart/form-data; boundary=y' },
    }
    expect((await door.door.fetch(new Request(`${door.url}/admin/import`, broken))).status).toBe(400)
  })

  test('ships orders', async () => {
    const { look, door, cookie, post, token } = await office()
    await post('/cart/items', 'sku=LAMP&quantity=1&key=a')
    await ask(door, '/api/orders', { token, json: { hash: '*' }, headers: { 'idempotency-key': 'k' } })
    expect((await look('/admin/orders?status=placed')).text).toContain('Ship')
    const [order] = door.replica.orders.listLocal({ limit: 1 }).items
    const ship = { body: 'status=shipped', type: form, headers: { ...browser, cookie } }
    expect((await ask(door, `/admin/orders/${order?.id}`, ship)).status).toBe(303)
    expect((await ask(door, `/admin/orders/${order?.id}`, ship)).status).toBe(409)
    expect((await look('/admin/orders?status=shipped')).text).toContain('S-000001')
    const out = await ask(door, '/admin/log-off', { body: '', type: form, headers: { cookie } })
    expect(out.headers.get('set-cookie')).toContain('Max-Age=0')
  })
})

test('the API needs no page: JSON where nothing else is asked for', async () => {
  const { door } = await shop()
  const missing = await ask(door, '/api/nothing', { headers: { ...browser, ...asAdmin } })
  expect(missing.headers.get('content-type')).toBe('application/problem+json')
})
