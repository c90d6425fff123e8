/** Orders at Stripe that could not go on: amounts that it refuses, and shoppers who leave its page. */

import { expect, test } from 'vitest'
import { putCode, setStock } from '#test/fixtures/checkout.ts'
import { asAdmin, fetchFrom, guest, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { Shopper, ada } from '#test/fixtures/shopper.ts'
import { StripeConnection } from '#test/fixtures/stripe/connection.ts'
import type { OrderId } from '#util/ids.ts'

async function openShop(): Promise<TestNode> {
  const { gateway } = new StripeConnection()
  await gateway.load()
  const { app } = await stockedShop({ stripe: gateway })
  await putCode(app.node, 'MOST', { value: { type: 'amount', amount: 12_969 } })
  await putCode(app.node, 'ONCE', { isOncePerCustomer: true })
  return app
}

async function enableTransfer(app: TestNode, enabled = true): Promise<void> {
  const json = { bankTransfer: { enabled, instructions: 'Transit 12345' } }
  await fetchFrom(app, '/api/admin/payment-methods', { method: 'PUT', headers: asAdmin, json })
}

async function applyCode(shopper: Shopper, code: string): Promise<string> {
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: crypto.randomUUID() })
  await shopper.open('/checkout')
  return (await shopper.send('/checkout', { ...ada, code, step: 'apply' })).text
}

async function leaveStripe(shopper: Shopper): Promise<OrderId> {
  await applyCode(shopper, 'ONCE')
  await shopper.send('/checkout')
  return /o\w{32}/.exec(shopper.path)![0] as OrderId
}

test('the checkout refuses a total of 30 cents, which is too small to pay online, and accepts it once bank transfer is enabled', async () => {
  const app = await openShop()
  const shopper = new Shopper(app)
  expect(await applyCode(shopper, 'MOST')).toContain('A total of $0.30 can’t be paid online')
  expect((await shopper.send('/checkout')).status).toBe(409)
  expect((await app.node.orders.list({ limit: 1 })).items).toEqual([])
  await enableTransfer(app)
  expect((await shopper.send('/checkout', { step: 'update' })).text).not.toContain('value="online"')
  expect((await shopper.send('/checkout')).text).toContain('Transit 12345')
  expect(shopper.text).not.toContain('Pay online instead')
})

test.each(['*', 'quoted'])(
  'the API refuses an order that no payment method can take (hash: %s), but accepts the retry of an existing order',
  async (kind) => {
    const app = await openShop()
    const { token } = await guest(app)
    await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
    const { json: quote } = await fetchFrom(app, '/api/cart/quote', { token, json: { discountCode: 'MOST' } })
    expect(quote).toMatchObject({ paymentMethods: [], isPayable: false })
    const json = { hash: kind === '*' ? kind : quote['hash'], discountCode: 'MOST' }
    const order = async () =>
      (await fetchFrom(app, '/api/orders', { token, headers: { 'idempotency-key': 'k' }, json })).json
    expect(await order()).toMatchObject({ status: 400, errors: [{ path: 'paymentMethod' }] })
    await enableTransfer(app)
    expect(await order()).toMatchObject({ number: 'S-000001', paymentMethod: 'bank-transfer' })
    await enableTransfer(app, false)
    await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
    expect(await order()).toMatchObject({ number: 'S-000001' })
  },
)

test('a promotion is skipped if it would leave a total that no payment method can take', async () => {
  const app = await openShop()
  await putCode(app.node, 'TENTH', { isAutomatic: true, subtotalMin: 1 })
  await putCode(app.node, 'NEARLY-ALL', { isAutomatic: true, value: { type: 'amount', amount: 12_969 } })
  const { token } = await guest(app)
  const quote = async () => {
    await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
    return (await fetchFrom(app, '/api/cart/quote', { token, json: {} })).json
  }
  const order = async (hash: unknown) => {
    const headers = { 'idempotency-key': crypto.randomUUID() }
    return (await fetchFrom(app, '/api/orders', { token, headers, json: { hash } })).json
  }
  const { hash } = await quote()
  // Without a total, the log would choose the lowest.
  expect(await order('*')).toMatchObject({ status: 400, errors: [{ path: 'paymentMethod' }] })
  expect(await order(hash)).toMatchObject({ total: { amount: 11_699 }, paymentMethod: 'online' })
  await enableTransfer(app)
  expect(await order((await quote())['hash'])).toMatchObject({ total: { amount: 30 } })
})

test('with a wrong Stripe key, the checkout says that online payment is unavailable, not that the amount is refused', async () => {
  const stripe = new StripeConnection()
  await stripe.gateway.load()
  stripe.useKey('sk_test_wrong')
  const { app } = await stockedShop({ stripe: stripe.gateway })
  await expect.poll(() => app.node.gateways.listOffered(), { timeout: 10_000 }).toEqual([])
  expect(await applyCode(new Shopper(app), '')).toContain('Online payment is unavailable right now, and')
})

test('the cart and the checkout remind the shopper of an unpaid order, and canceling it there frees its discount code and stock', async () => {
  const app = await openShop()
  await setStock(app.node, 'LAMP', 1)
  const shopper = new Shopper(app)
  const id = await leaveStripe(shopper)
  const offer = new RegExp(`S-000001[^]*href="/orders/${id}/pay"[^]*formaction="/orders/${id}/cancel`)
  expect((await shopper.open('/cart')).text).toMatch(offer)
  expect(await applyCode(shopper, 'ONCE')).toMatch(offer)
  expect(shopper.text).toContain('It reserves items')
  await shopper.post(`/orders/${id}/cancel?from=checkout`, {})
  expect(shopper.text).toMatch(/Your order has been canceled[^]*href="\/checkout"/)
  expect((await shopper.open('/checkout')).text).not.toContain('S-000001')
  await shopper.send('/checkout', { ...ada, code: 'ONCE', step: 'apply' })
  expect((await shopper.send('/checkout')).text).toContain('S-000002')
})

test('the reminder’s cancel button does not cancel an order that has been paid since', async () => {
  const app = await openShop()
  const shopper = new Shopper(app)
  const id = await leaveStripe(shopper)
  await app.node.orders.change(id, { to: 'paid', reference: 'a' })
  await shopper.post(`/orders/${id}/cancel?from=cart`, {})
  expect((await app.node.orders.get(id)).order.status).toBe('paid')
  expect((await shopper.open('/cart')).text).not.toContain('S-000001')
})

test('a visitor who only types the same email address at checkout is not shown the unpaid order', async () => {
  const app = await openShop()
  const id = await leaveStripe(new Shopper(app))
  const other = new Shopper(app)
  const pages = [await applyCode(other, 'ONCE'), (await other.send('/checkout')).text]
  pages.push((await other.open('/cart')).text)
  expect(other.text).toContain('S-000002')
  for (const text of pages) expect(text).not.toMatch(new RegExp(`S-000001|${id}`))
})
