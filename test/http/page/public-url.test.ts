/** The address of the shop (--public-url) is not that of the node that answers. */
import { expect, test } from 'vitest'
import { ask, guest, stockedShop } from '../../worlds/shop.ts'
import type { Door } from '../../worlds/shop.ts'

async function doorOf(publicUrl: string | null): Promise<Door> {
  const { door } = await stockedShop({ http: { publicUrl } })
  return door
}

test('links that leave the site begin with the address of the shop', async () => {
  const door = await doorOf('https://shop.example')
  const product = await ask(door, '/products/lamp', { headers: { accept: 'text/html' } })
  expect(product.text).toContain('<link rel="canonical" href="https://shop.example/products/lamp" />')
  const { json } = await ask(door, '/openapi.json')
  expect(json['servers']).toEqual([{ url: 'https://shop.example' }, { url: '/' }])
})

test('a shop without one has links within the site only', async () => {
  const door = await doorOf(null)
  const product = await ask(door, '/products/lamp', { headers: { accept: 'text/html' } })
  expect(product.status).toBe(200)
  expect(product.text).not.toContain('canonical')
  expect((await ask(door, '/openapi.json')).json['servers']).toEqual([{ url: '/' }])
})

test('a form of the shop’s page is taken, also when a proxy has put another name into Host', async () => {
  const door = await doorOf('https://shop.example')
  const { token } = await guest(door)
  const add = async (origin: string): Promise<number> => {
    const headers = { cookie: `souk_session=${token}`, origin }
    return (await ask(door, '/api/cart/items', { json: { sku: 'LAMP', quantity: 1 }, headers })).status
  }
  expect(await add('https://shop.example')).toBe(200)
  expect(await add('https://shop.example.evil.test')).toBe(403)
  expect(await add('https://other.example')).toBe(403)
})

test('cookies are Secure when the shop is reached by HTTPS, whatever the node itself speaks', async () => {
  const cookieAt = async (publicUrl: string | null): Promise<string | null> =>
    (await ask(await doorOf(publicUrl), '/api/guests', { method: 'POST' })).headers.get('set-cookie')
  expect(await cookieAt('https://shop.example')).toContain('; Secure')
  expect(await cookieAt('http://127.0.0.1:8080')).not.toContain('Secure')
  expect(await cookieAt(null)).not.toContain('Secure')
})
