/** The cart, the checkout and the order pages of a shop with rates, codes and stock, without JavaScript. */

import { describe, expect, test, vi } from 'vitest'
import { withEntry } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { configure, putCode, setStock, shippingRate } from '#test/fixtures/checkout.ts'
import { asAdmin, fetchFrom, stockedShop } from '#test/fixtures/shop.ts'
import { Shopper, ada } from '#test/fixtures/shopper.ts'
import { SoukError } from '#util/errors.ts'

/** Returns a shopper at the checkout with shirts for 49.00 each, and the address filled in. */
async function atCheckout(quantity = 1) {
  const { app } = await stockedShop()
  await configure(app.node, { payWithinHours: 24 })
  await putCode(app.node, 'TEN', { usesMax: 1 })
  const shopper = new Shopper(app)
  await shopper.post('/cart/items', { sku: 'SHIRT-S', quantity: String(quantity), key: 'a' })
  await shopper.open('/checkout')
  await shopper.send('/checkout', { ...ada, step: 'update' })
  return {
    app,
    shopper,
    send: async (fields = {}) => (await shopper.send('/checkout', fields)).status,
    /** Returns the page's text without its markup. */
    read: () => shopper.text.replaceAll(/<[^>]+>/g, ' ').replaceAll(/\s+/g, ' '),
    countries: () => /name="country"[^]*?<\/select>/.exec(shopper.text)?.[0].match(/(?<=value=")\w+/g),
    orders: () => app.host.stores.shop.orders.page({ limit: 9 }).items,
  }
}

test('the cart page shows the estimated total, the amount missing for free shipping, and sold-out items', async () => {
  const { app, shopper, read } = await atCheckout()
  await shopper.open('/cart')
  expect(read()).toContain('Add $51.00 more for free shipping.')
  expect(read()).toContain('Subtotal $49.00 Shipping (Standard) $5.00 Tax (10%) $4.90 Estimated total $58.90')
  await setStock(app.node, 'SHIRT-S', 0)
  await shopper.open('/cart')
  expect(read()).toContain('Sold out')
  expect(shopper.text).not.toContain('href="/checkout"')
})

describe('the checkout’s total', () => {
  test('is updated for the address and the shipping method, and the order is placed at that total', async () => {
    const { shopper, send, read, orders } = await atCheckout()
    expect(read()).toContain('Standard Delivery in 3–5 days $5.00 Express Delivery in 1 day $15.00')
    await send({ country: 'DE', step: 'update' })
    expect(read()).toContain('Shipping (International) $20.00 Total $69.00')
    expect(shopper.form('/checkout')).not.toHaveProperty('region')
    await send({ ...ada, fieldsCountry: 'US', shippingMethod: 'Express', step: 'update' })
    expect(read()).toContain('Total $68.90')
    expect(orders()).toEqual([])
    await send({ step: 'enter' })
    expect(read()).toContain('has not been placed yet')
    expect(orders()).toEqual([])
    await send()
    expect(read()).toMatch(/get in touch .*Total \$68\.90.* Shipping method Express · Delivery in 1 day/)
    await shopper.open('/orders')
    expect(read()).toMatch(/Placed \$68\.90 Waiting for your payment .* Express · Delivery in 1 day/)
  })

  test('is shown again for review, and no order is submitted, if it has changed when the shopper orders', async () => {
    const { app, shopper, send, read, orders } = await atCheckout()
    expect(await send({ region: 'OR', postalCode: '97201' })).toBe(409)
    expect(orders()).toEqual([])
    expect(read()).toContain('Your total is now $54.00')
    expect(await send({ country: 'DE', postalCode: '10115' })).toBe(409)
    expect(orders()).toEqual([])
    expect(read()).toContain('Check your address and shipping method')
    await configure(app.node, { shippingRates: [] })
    expect(await send()).toBe(409)
    expect(orders()).toEqual([])
    expect(shopper.form('/checkout')).toMatchObject({ name: ada.name, email: ada.email })
    await send()
    expect(orders()).toMatchObject([{ status: 'placed', total: 4_900 }])
  })
})

test('the checkout offers only countries with a shipping rate, unless the cart needs no shipping', async () => {
  const { app, shopper, send, read, countries, orders } = await atCheckout(5)
  expect(countries()).toEqual(['DE', 'US'])
  expect(await send({ country: 'FR' })).toBe(422)
  expect(await send({ country: 'DE' })).toBe(409)
  expect(orders()).toEqual([])
  expect(read()).toContain('No shipping method is available for this cart and this address in Germany')
  const variants = [{ sku: 'PDF', requiresShipping: false, price: { amount: 900, currency: 'USD' } }]
  await fetchFrom(app, '/api/admin/products/pdf', {
    method: 'PUT',
    headers: asAdmin,
    json: { title: 'Pattern', variants },
  })
  await shopper.post('/cart/change', { sku: 'SHIRT-S', quantity: '0', key: 'b' })
  await shopper.post('/cart/items', { sku: 'PDF', quantity: '1', key: 'c' })
  await shopper.open('/checkout')
  expect(countries()?.includes('JP')).toBe(true)
  expect(read()).not.toContain('Shipping method')
})

describe('a discount code', () => {
  test('has no field in a shop without codes', async () => {
    const { app, shopper, read } = await atCheckout()
    expect(read()).toContain('Discount code')
    await app.node.discounts.delete('TEN')
    await shopper.open('/checkout')
    expect(read()).not.toContain('Discount code')
  })

  test('stays applied when the shopper tries an invalid one, and can be replaced or removed', async () => {
    const { app, send, read } = await atCheckout()
    await putCode(app.node, 'BIG', { subtotalMin: 5_000 })
    await putCode(app.node, 'SHIP', { value: { type: 'free-shipping' } })
    await send({ code: 'ten', step: 'apply' })
    expect(read()).toContain('Discount (TEN) −$4.90')
    expect(await send({ code: 'big', step: 'apply' })).toBe(422)
    expect(read()).toMatch(/requires a subtotal of at least \$50\.00.*Discount \(TEN\)/)
    await send({ code: 'ship', step: 'apply' })
    expect(read()).toContain('Discount (SHIP) Free shipping Shipping (Standard) Free')
    await send({ step: 'remove' })
    expect(read()).not.toContain('Discount (')
    expect(read()).toContain('Total $58.90')
  })

  test('that was typed but not applied is applied first, and the order waits until the shopper has seen the new total', async () => {
    const { send, read, orders } = await atCheckout()
    await send({ code: 'TEN' })
    expect(read()).toContain('Total $53.51')
    expect(orders()).toEqual([])
    await send({ code: 'WRONG', step: 'enter' })
    await send({ step: 'enter' })
    expect(read()).toContain('This code doesn’t exist')
    expect(orders()).toEqual([])
    await send()
    expect(orders()).toMatchObject([{ total: 5_351 }])
  })

  test('that has expired since it was applied stops the order, and shows the total without it', async () => {
    const { app, send, read, orders } = await atCheckout()
    await send({ code: 'TEN', step: 'apply' })
    await putCode(app.node, 'TEN', { isEnabled: false })
    expect(await send()).toBe(409)
    expect(orders()).toEqual([])
    expect(read()).toMatch(/This code has expired.*Total \$58\.90/)
  })
})

describe('resubmitting the checkout form', () => {
  async function atLastUnit() {
    const checkout = await atCheckout()
    await setStock(checkout.app.node, 'SHIRT-S', 1)
    await checkout.send({ code: 'TEN', shippingMethod: 'Express', step: 'apply' })
    return checkout
  }

  test('shows the existing order, even if that order took the last unit and the code’s last use, and the cart was filled again', async () => {
    const { shopper, orders } = await atLastUnit()
    const form = shopper.form('/checkout')
    await shopper.post('/checkout', form)
    const { path } = shopper
    await shopper.post('/checkout', form)
    expect(shopper.path).toBe(path)
    await shopper.post('/cart/items', { sku: 'SHIRT-S', quantity: '1', key: 'b' })
    await shopper.post('/checkout', form)
    expect(shopper.path).toEqual(path)
    expect(orders().length).toBe(1)
  })

  test('after an unknown outcome sends the same shipping method and discount code, and so places no second order', async () => {
    const { app, send, read, orders } = await atLastUnit()
    const place = app.node.orders.place.bind(app.node.orders)
    vi.spyOn(app.node.orders, 'place').mockImplementationOnce(async (user, request) => {
      await place(user, request)
      throw new SoukError('outcome-unknown', 'no answer in time')
    })
    expect(await send()).toBe(504)
    expect(await send()).toBe(200)
    expect(orders().length).toBe(1)
    expect(read()).toContain('Thank you')
  })

  test('with changed values after a refusal says that the order has not been placed', async () => {
    const { app, shopper, send, read } = await atCheckout(2)
    await setStock(app.node, 'SHIRT-S', 1)
    const form = shopper.form('/checkout')
    await send()
    await shopper.post('/checkout', { ...form, note: 'Please' })
    expect(read()).toContain('Your order has not been placed yet.')
  })
})

test('after `out-of-stock` the page says what is left, and one click adjusts the cart', async () => {
  const { app, shopper, send, read, orders } = await atCheckout(3)
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'b' })
  await shopper.open('/checkout')
  await send({ ...ada, step: 'update' })
  await setStock(app.node, 'SHIRT-S', 2)
  await setStock(app.node, 'LAMP', 0)
  expect(await send()).toBe(409)
  expect(read()).toMatch(/Brass Lamp: sold out Linen Shirt.*: only 2 left/)
  await send({ adjust: /name="adjust" value="([^"]+)"/.exec(shopper.text)?.[1]?.replaceAll('&quot;', '"') })
  expect(shopper.cookie('souk_items')).toBe('2')
  expect(orders()).toEqual([])
  await send()
  expect(orders()).toMatchObject([{ status: 'placed', lines: [{ quantity: 2 }], contact: ada }])
})

test('the order page explains why an order was refused after the checkout had responded, or why it expired', async () => {
  const { app, shopper, send, read, orders } = await atCheckout(3)
  await setStock(app.node, 'SHIRT-S', 2)
  await send()
  await shopper.open(`/orders/${orders()[0]?.id}?new=true`)
  expect(read()).toMatch(/Not placed .* because an item sold out.*Linen Shirt.*: only 2 left View cart/)
  await setStock(app.node, 'SHIRT-S', 3)
  await shopper.open('/checkout')
  await send({ ...ada, step: 'update' })
  await send()
  const order = orders()[0] as OrderRecord
  vi.spyOn(app.node.orders, 'get').mockResolvedValue({
    order: withEntry(order, { kind: 'expired', by: 'system', at: order.createdAt }),
    stale: false,
  })
  await shopper.open(`/orders/${order.id}`)
  expect(read()).toContain('Expired This order was canceled because we couldn’t confirm it in time.')
  expect(read()).not.toContain('Please pay by')
})

describe('a shipping method that is not available at the typed address', () => {
  const notice = 'We selected Standard instead'

  async function loseExpress() {
    const checkout = await atCheckout()
    const except = [{ country: 'US', region: null, postalCodes: '10002' }]
    const shippingRates = [
      shippingRate('Standard', 500),
      shippingRate('Express', 1_500, { except }),
      shippingRate('Courier', 2_500),
    ]
    await configure(checkout.app.node, { shippingRates })
    await checkout.send({ step: 'update', shippingMethod: 'Express', postalCode: '10002' })
    expect(checkout.read()).toContain(notice)
    return checkout
  }

  test('keeps its notice through updates and errors, and the order gets the method that was shown', async () => {
    const { send, read, orders } = await loseExpress()
    await send({ step: 'update', city: 'Manhattan' })
    expect(read()).toContain(notice)
    expect(await send({ name: '' })).toBe(422)
    expect(read()).toContain(notice)
    await send({ name: 'Ada' })
    expect(orders()).toMatchObject([{ quote: { shippingMethod: { name: 'Standard' } } }])
  })

  test('loses its notice when the shopper chooses another method', async () => {
    const { send, read } = await loseExpress()
    await send({ step: 'update', shippingMethod: 'Courier' })
    expect(read()).not.toContain('We selected')
  })

  test('is selected again when the shopper corrects the address', async () => {
    const { send, read, shopper } = await loseExpress()
    await send({ step: 'update', postalCode: '10001' })
    expect(read()).not.toContain('We selected')
    expect(shopper.form('/checkout')).toMatchObject({ shippingMethod: 'Express' })
  })
})
