import { expect, test } from 'vitest'
import { fetchFrom, guest, stockedShop } from '#test/fixtures/shop.ts'
import { Shopper, ada } from '#test/fixtures/shopper.ts'

const account = { email: 'ada@example.org', password: 'correct horse', name: 'Ada Lovelace' }

async function visit() {
  const { app } = await stockedShop()
  return { app, shopper: new Shopper(app) }
}

test('a guest who registers keeps the order, saves its address, and picks it next time', async () => {
  const { app, shopper } = await visit()
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'a' })
  await shopper.open('/checkout')
  await shopper.send('/checkout', ada)
  await shopper.open('/register?next=/orders')
  expect(shopper.form('/register')).toMatchObject({ name: ada.name, email: ada.email })
  await shopper.send('/register', { password: account.password })
  expect(shopper.path).toBe('/orders')
  expect(shopper.text).toEqual(expect.stringContaining('S-000001'))
  const [order] = app.host.stores.shop.orders.page({ limit: 1 }).items
  await shopper.open(`/orders/${order?.id}`)
  const link = /\/account\/addresses\/new\?order=\w+/.exec(shopper.text)?.[0] ?? ''
  await shopper.open(link)
  const [, form = ''] = /action="(\/account\/addresses\/[\w-]+)"/.exec(shopper.text) ?? []
  await shopper.send(form)
  expect(shopper.path).toBe('/account')
  expect(shopper.text).toEqual(expect.stringContaining('12 St James’s Square'))
  expect((await shopper.open(`/orders/${order?.id}`)).text).not.toContain('/account/addresses/new')
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'b' })
  await shopper.open('/checkout')
  expect(`/account/addresses/${shopper.form('/checkout')['to']}`).toBe(form)
  await shopper.send('/checkout')
  expect(app.host.stores.shop.orders.page({ limit: 1 }).items[0]?.contact).toEqual(ada)
})

test('an address can be saved at checkout, edited and deleted', async () => {
  const { shopper } = await visit()
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'a' })
  await shopper.open('/register?next=/checkout')
  await shopper.send('/register', account)
  // The page must not be cached for the browser's next user.
  expect(shopper.path).toBe('/checkout')
  expect(shopper.page?.headers.get('cache-control')).toBe('no-store')
  await shopper.send('/checkout', { ...ada, save: 'true' })
  await shopper.open('/account')
  const [, path = ''] = /href="(\/account\/addresses\/(?!new)[\w-]+)"/.exec(shopper.text) ?? []
  await shopper.open(path)
  const refused = await shopper.send(path, { city: '' })
  expect(refused.status).toBe(422)
  expect(refused.text).toEqual(expect.stringContaining('Enter a city.'))
  await shopper.send(path, { city: 'Boston' })
  expect(shopper.text).toContain('Boston, NY 10001')
  await shopper.send(`${path}/delete`)
  expect(shopper.text).not.toContain('Boston')
  expect((await shopper.open(path)).status).toBe(404)
})

test('the address API is for accounts only and stores up to 20 addresses by id', async () => {
  const { app } = await visit()
  const { json } = await fetchFrom(app, '/api/accounts', { json: account })
  const token = String(json['token'])
  const { email: _email, ...address } = ada
  const put = async (id: string, by = token) =>
    await fetchFrom(app, `/api/account/addresses/${id}`, { method: 'PUT', token: by, json: address })
  expect((await put('home')).json).toEqual({ ...address, id: 'home' })
  for (let count = 1; count < 20; count += 1) expect((await put(`a${count}`)).status).toBe(200)
  expect((await put('home')).status).toBe(200)
  expect((await put('more')).status).toBe(409)
  expect((await put('no id!')).status).toBe(404)
  const list = async (by: string) =>
    (await fetchFrom(app, '/api/account/addresses', { token: by })).json['items']
  expect(await list(token)).toHaveLength(20)
  expect((await fetchFrom(app, '/api/account/addresses/home', { method: 'DELETE', token })).status).toBe(204)
  expect(await list(token)).toHaveLength(19)
  const otherGuest = await guest(app)
  expect((await put('home', otherGuest.token)).status).toBe(404)
  expect(await list(otherGuest.token)).toEqual([])
})
