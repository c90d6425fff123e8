/** The admin at a host of its own (--admin-url), and the headers and cookies of both hosts. */

import { expect, onTestFinished, test } from 'vitest'
import { toRouterPath } from '#http/core/routes/options.ts'
import { listenLocally } from '#test/fixtures/listen.ts'
import { adminToken, asAdmin, fetchFrom, guest, stockedShop } from '#test/fixtures/shop.ts'
import { putSnippets } from '#test/fixtures/snippets.ts'
import { WebClient } from '#test/fixtures/web-client.ts'
import { invite, staffPath } from '#test/http/staff.ts'

const publicUrl = 'https://shop.example'
const adminUrl = 'https://admin.shop.example'
const form = { 'content-type': 'application/x-www-form-urlencoded' }
const tracker = { purpose: 'necessary', html: '<script>track()</script>' }

async function start() {
  const { app } = await stockedShop({ http: { publicUrl, adminUrl } })
  const { port } = await listenLocally(app.app)
  const client = new WebClient({ name: 'n1', host: '127.0.0.1', port })
  onTestFinished(() => client.close())
  const send = (url: string, headers = {}, body?: string) => {
    const { host, pathname, search } = new URL(url)
    const post = body === undefined ? {} : { method: 'POST', body }
    return client.request(pathname + search, { ...post, headers: { host, ...form, ...headers } })
  }
  const logIn = (base: string, headers = {}) => send(`${base}/admin/login`, headers, `token=${adminToken}`)
  const cookie = (await logIn(adminUrl)).headers['set-cookie']![0]!.split(';')[0]!
  const routes = app.app.routes.map(({ spec, recorder }) => ({
    method: recorder.method,
    path: toRouterPath(spec.path).replaceAll(/:\w+(\{.*?\})?/g, 'a'),
  }))
  return { app, client, send, logIn, cookie, routes }
}

test('with --admin-url, the storefront’s host name redirects every admin page, but still serves the admin API', async () => {
  const { app, send, logIn, cookie, routes } = await start()
  for (const { method, path } of routes.filter((route) => route.path.startsWith('/admin'))) {
    const { headers } = await fetchFrom(app, `${publicUrl}${path}?a=1`, { method, headers: { cookie } })
    expect(headers.get('location')).toBe(adminUrl + (method === 'GET' ? `${path}?a=1` : '/admin'))
  }
  expect((await send(`${publicUrl}/cluster`)).headers.location).toBe(`${adminUrl}/cluster`)
  expect((await send(`${adminUrl}/admin/products`, { cookie })).text).toContain(`href="${publicUrl}/"`)
  for (const base of [publicUrl, adminUrl])
    expect((await send(`${base}/api/admin/products`, asAdmin)).status).toBe(200)
  // A node's own address stays open, but not another name of the balancer.
  expect((await logIn('http://localhost')).headers.location).toBe('/admin')
  const forwarded = await logIn('https://www.shop.example', { 'x-forwarded-for': '192.0.2.1' })
  expect(forwarded.headers['set-cookie']).toBeUndefined()
})

test('the admin’s host name redirects storefront pages, even cached ones, so the merchant’s scripts never run there', async () => {
  const { app, send } = await start()
  await putSnippets(app, [tracker])
  for (const path of ['/products/lamp', '/?q=a', '/snippets/confirmation', '/cart', '/unknown']) {
    await send(publicUrl + path)
    expect((await send(adminUrl + path)).headers.location).toBe(publicUrl + path)
  }
  expect((await send(`${publicUrl}/`)).text).toContain('track()')
  expect((await send(`${adminUrl}/`)).headers.location).toBe('/admin')
  expect((await send(`${adminUrl}/assets/souk.svg`)).status).toBe(200)
})

test('the admin rejects a form posted from the storefront’s host name as cross-origin', async () => {
  const { logIn } = await start()
  expect((await logIn(adminUrl, { origin: publicUrl })).status).toBe(403)
  expect((await logIn(adminUrl, { 'sec-fetch-site': 'same-site' })).status).toBe(403)
  expect((await logIn(adminUrl, { origin: adminUrl })).status).toBe(303)
})

test('over HTTPS, cookies without the prefix __Host- are ignored', async () => {
  const { app, send, cookie } = await start()
  const open = async (given: string) => (await send(`${adminUrl}/admin/products`, { cookie: given })).status
  expect(await open(`souk_admin=planted; ${cookie}`)).toBe(200)
  expect(await open(cookie.replace('__Host-', ''))).toBe(303)
  const { token } = await guest(app)
  expect((await send(`${publicUrl}/api/cart`, { cookie: `souk_session=${token}` })).status).toBe(401)
  const { headers } = await send(`${publicUrl}/cart`, { cookie: `__Host-souk_session=${token}` })
  expect(headers['set-cookie']).toHaveLength(2)
  for (const line of headers['set-cookie']!) expect(line).toMatch(/^__Host-souk_.*; Path=\/;.* Secure/)
})

test('a staff invitation links to the admin’s host name', async () => {
  const { app } = await start()
  const json = { name: 'Ada', email: 'ada@example.org', role: 'owner' }
  const { text } = await fetchFrom(app, staffPath, { headers: asAdmin, json })
  expect(text).toContain(`${adminUrl}/admin/new-password?token=`)
  const { token } = await invite(app, 'Pat', 'packer')
  const path = `/admin/new-password?token=${token}`
  expect((await fetchFrom(app, publicUrl + path)).headers.get('location')).toBe(adminUrl + path)
})

test('a merchant’s script snippet causes a security warning unless the admin has its own host name', async () => {
  const readWarnings = async (http: object): Promise<string> => {
    const { app } = await stockedShop({ http })
    await putSnippets(app, [tracker])
    return (await fetchFrom(app, '/api/admin/snippets', { headers: asAdmin })).text
  }
  expect(await readWarnings({ publicUrl })).toContain('--admin-url')
  expect(await readWarnings({ publicUrl, adminUrl })).not.toContain('--admin-url')
})

test('every response has nosniff, frame-ancestors and HSTS', async () => {
  const { client, send, routes } = await start()
  // The second request for a shared route is served from the cache.
  const paths = ['/products/lamp', '/api/products', '/assets/souk.svg', '/drawings/a.svg', '/unknown']
  const others = [...paths, ...paths].map((path) => ({ method: 'GET', path }))
  for (const { method, path } of [...routes, ...others]) {
    const host = path.startsWith('/admin') ? 'admin.shop.example' : 'shop.example'
    const response = await client.open(path, { method, headers: { host } })
    if (response.headers['content-type'] === 'text/event-stream') response.destroy()
    else response.resume()
    expect({ path, ...response.headers }).toMatchObject({
      path,
      'x-content-type-options': 'nosniff',
      'content-security-policy': expect.stringMatching(/^[^,]*frame-ancestors '(none|self)'[^,]*$/),
      'strict-transport-security': `max-age=31536000${host === 'shop.example' ? '' : '; includeSubDomains'}`,
    })
  }
  expect((await send(publicUrl, { cookie: `a=${'b'.repeat(17_000)}` })).headers).toMatchObject({
    'x-content-type-options': 'nosniff',
    'content-security-policy': "frame-ancestors 'none'",
  })
})
