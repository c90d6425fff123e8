/** The shop's public URL (--public-url) differs from the URL of the node that responds. */

import { expect, test } from 'vitest'
import { fetchFrom, guest, stockedShop, type TestNode } from '#test/fixtures/shop.ts'

async function startNode(publicUrl: string | null): Promise<TestNode> {
  const { app } = await stockedShop({ http: { publicUrl } })
  return app
}

test('absolute links use the public URL', async () => {
  const app = await startNode('https://shop.example')
  const product = await fetchFrom(app, '/products/lamp', { headers: { accept: 'text/html' } })
  expect(product.text).toContain('<link rel="canonical" href="https://shop.example/products/lamp" />')
  const { json } = await fetchFrom(app, '/openapi.json')
  expect(json['servers']).toEqual([{ url: 'https://shop.example' }, { url: '/' }])
})

test('without a public URL, all links are relative', async () => {
  const app = await startNode(null)
  const product = await fetchFrom(app, '/products/lamp', { headers: { accept: 'text/html' } })
  expect(product.status).toBe(200)
  expect(product.text).not.toContain('canonical')
  expect((await fetchFrom(app, '/openapi.json')).json['servers']).toEqual([{ url: '/' }])
})

test('a form from the public URL passes the CSRF check, even if a proxy rewrote Host', async () => {
  const app = await startNode('https://shop.example')
  const { token } = await guest(app)
  const add = async (origin: string): Promise<number> => {
    const headers = { cookie: `__Host-souk_session=${token}`, origin }
    return (await fetchFrom(app, '/api/cart/items', { json: { sku: 'LAMP', quantity: 1 }, headers })).status
  }
  expect(await add('https://shop.example')).toBe(200)
  expect(await add('https://shop.example.evil.test')).toBe(403)
  expect(await add('https://other.example')).toBe(403)
})

test('cookies are Secure if the public URL is HTTPS, although the node speaks HTTP', async () => {
  const cookieAt = async (publicUrl: string | null): Promise<string | null> =>
    (await fetchFrom(await startNode(publicUrl), '/api/guests', { method: 'POST' })).headers.get('set-cookie')
  expect(await cookieAt('https://shop.example')).toContain('; Secure')
  expect(await cookieAt('http://127.0.0.1:8080')).not.toContain('Secure')
  expect(await cookieAt(null)).not.toContain('Secure')
})
