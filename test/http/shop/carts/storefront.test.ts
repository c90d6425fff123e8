import { expect, test } from 'vitest'
import { asAdmin, fetchFrom, stockedShop } from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'
import type { Sku, VariantId } from '#util/ids.ts'

const formType = 'application/x-www-form-urlencoded'
const htmxHeaders = { 'hx-request': 'true' }

async function visit() {
  const { app } = await stockedShop()
  return { app, shopper: new Shopper(app) }
}

test('the first “Add to cart” creates a guest session, and the quantity can then be typed or changed with the plus and minus buttons', async () => {
  const { shopper } = await visit()
  await shopper.open('/products/lamp')
  await shopper.send('/cart/items', { quantity: '2' })
  expect(shopper.path).toBe('/cart')
  expect(shopper.cookie('souk_items')).toBe('2')
  expect(shopper.text).toContain('$259.98')
  await shopper.send('/cart/change', { quantity: '3' })
  expect(shopper.text).toContain('$389.97')
  await shopper.send('/cart/change', { step: '1' })
  expect(shopper.form('/cart/change')['quantity']).toBe('4')
  expect(shopper.cookie('souk_items')).toBe('4')
  await shopper.send('/cart/change', { remove: 'true' })
  expect(shopper.text).toContain('Your cart is empty.')
  expect(shopper.cookie('souk_items')).toBe('0')
})

test('without JavaScript, repeating “Add to cart” adds the item only once until the browser has loaded the cart page', async () => {
  const { app, shopper } = await visit()
  await shopper.open('/products/lamp')
  const form = shopper.form('/cart/items')
  expect(form['key']).toBeUndefined()
  const body = new URLSearchParams(form).toString()
  /** Submits the form, and keeps the cookies of the response, but does not follow it to the cart page. */
  const click = () => shopper.send('/cart/items', {}, { follows: false })
  const lose = () =>
    fetchFrom(app, '/cart/items', { body, type: formType, headers: { cookie: shopper.cookieHeader } })
  for (const expected of ['1', '2', '3']) {
    await shopper.open('/products/lamp')
    const statuses = [await lose(), await click(), await lose(), await click()].map(({ status }) => status)
    expect(statuses).toEqual([303, 303, 303, 303])
    await shopper.open('/cart')
    expect(shopper.cookie('souk_items')).toBe(expected)
  }
  // Other items and quantities are other additions, also before the cart page has loaded.
  await shopper.open('/products/lamp')
  await click()
  await shopper.send('/cart/items', { quantity: '2' }, { follows: false })
  await shopper.open('/products/shirt')
  await shopper.send('/cart/items')
  expect(shopper.cookie('souk_items')).toBe('7')
})

test('a cart change sent by a script returns an HTML fragment that confirms it, with an undo button after a removal', async () => {
  const { shopper } = await visit()
  const added = await shopper.post('/cart/items', { sku: 'LAMP', quantity: '2', key: 'a' }, htmxHeaders)
  expect(added.text).toMatch(/^<div class="added">[^]*2 × Brass Lamp[^]*\$259\.98[^]*href="\/cart"/)
  const changed = await shopper.post('/cart/change', { sku: 'LAMP', quantity: '3', key: 'b' }, htmxHeaders)
  expect(changed.text).toMatch(/role="status">\s*Brass Lamp: quantity updated to 3\. Total: \$389\.97\./)
  const gone = { sku: 'LAMP', quantity: '3', remove: 'true', title: '<b>Lamp', was: '3', key: 'c' }
  const removed = await shopper.post('/cart/change', gone, htmxHeaders)
  expect(removed.text).toContain('&lt;b&gt;Lamp was removed from your cart.')
  await shopper.send('/cart/change')
  expect(shopper.form('/cart/change')['quantity']).toBe('3')
})

test.each(['0', '', 'abc', '-1', '1.5', '1000'])(
  'the quantity %j is rejected with a readable message and changes nothing',
  async (quantity) => {
    const { shopper } = await visit()
    await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'a' })
    const refused = await shopper.post('/cart/items', { sku: 'LAMP', quantity, key: 'b' })
    expect(refused.status).toBe(400)
    expect(refused.text).toEqual(expect.stringContaining('a whole number up to 999'))
    expect(refused.text).not.toContain('pattern')
    expect(shopper.form('/cart/change')['quantity']).toBe('1')
  },
)

test('an addition that would exceed 999 stops there, and says so', async () => {
  const { shopper } = await visit()
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '2', key: 'a' })
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '999', key: 'b' })
  expect(shopper.text).toContain('You can order up to 999 of one item')
  expect(shopper.form('/cart/change')['quantity']).toBe('999')
  const { text } = await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'c' }, htmxHeaders)
  expect(text).toMatch(/class="error">You can order up to 999/)
  expect(shopper.cookie('souk_items')).toBe('999')
})

test.each(['/cart', '/login'])('%s deletes the item count of a session that has ended', async (path) => {
  const { app, shopper } = await visit()
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '2', key: 'a' })
  const [cookie = ''] = /\S*souk_items=2/.exec(shopper.cookieHeader) ?? []
  const { headers } = await fetchFrom(app, path, { headers: { cookie } })
  expect(headers.getSetCookie()).toContainEqual(expect.stringMatching(/souk_items=; Max-Age=0/))
})

test('an item whose additions through the API sum to more than the limit of 999 can be removed, and undo restores 999', async () => {
  const { shopper } = await visit()
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '999', key: 'a' })
  await shopper.open('/api/cart/items', { json: { sku: 'LAMP', quantity: 999 } })
  await shopper.open('/cart')
  expect(shopper.form('/cart/change')['quantity']).toBe('1998')
  const removed = await shopper.post(
    '/cart/change',
    { ...shopper.form('/cart/change'), remove: 'true' },
    htmxHeaders,
  )
  expect(removed.text).toContain('Your cart is empty.')
  await shopper.send('/cart/change')
  expect(shopper.form('/cart/change')['quantity']).toBe('999')
})

test('an item that is not for sale is rejected, in the full page and in the fragment', async () => {
  const { shopper } = await visit()
  const draft = { sku: 'SECRET', quantity: '1', key: 'a' }
  const refused = await shopper.post('/cart/items', draft)
  expect(refused.status).toBe(409)
  expect(refused.text).toEqual(expect.stringContaining('currently unavailable'))
  const part = await shopper.post('/cart/items', draft, htmxHeaders)
  expect(part.status).toBe(200)
  expect(part.text).toEqual(expect.stringMatching(/^<div class="added">[^]*currently unavailable/))
})

test('checkout is not offered until items that are no longer for sale are removed', async () => {
  const { app, shopper } = await visit()
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'a' })
  await fetchFrom(app, '/api/admin/products/lamp', { method: 'DELETE', headers: asAdmin })
  await shopper.open('/cart')
  expect(shopper.text).toContain('Remove unavailable items to check out.')
  expect(shopper.text).not.toContain('href="/checkout"')
})

test('after a guest’s cart is merged, the cart page lists the added items by title', async () => {
  const { app, shopper } = await visit()
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'a' })
  const { carts } = app.node
  const view = carts.view.bind(carts)
  const merged = [{ variant: 'lamp' as VariantId, sku: 'LAMP' as Sku, title: 'Brass Lamp', quantity: 2 }]
  carts.view = async (user) => ({ ...(await view(user)), merged })
  expect((await shopper.open('/cart')).text).toContain('2 × Brass Lamp')
  expect((await shopper.open('/api/cart')).json['merged']).toEqual(merged)
})
