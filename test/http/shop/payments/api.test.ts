/** An order that awaits an online payment, and the API with which integrations record payments. */

import { describe, expect, test, vi } from 'vitest'
import { paymentLinkLifetimeMs, OrderLinks } from '#http/shop/orders/order-links.ts'
import { Keyring } from '#server/secrets/keyring.ts'
import { withGateway } from '#test/fixtures/paypal/connection.ts'
import {
  asAdmin,
  fetchFrom,
  guest,
  stockedShop,
  type TestRequest,
  type TestNode,
} from '#test/fixtures/shop.ts'
import { Shopper, ada } from '#test/fixtures/shopper.ts'
import { AdminClient, placeGuestOrder } from '#test/http/admin-client.ts'
import type { OrderId } from '#util/ids.ts'

async function atPayment() {
  const { app } = await stockedShop(withGateway())
  const shopper = new Shopper(app)
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'a' })
  await shopper.open('/checkout')
  expect(shopper.text).toMatch(/Order with obligation to pay[^]*You’ll pay on the next page/)
  await shopper.send('/checkout', ada)
  const id = /\/orders\/(\w+)/.exec(shopper.path)?.[1] ?? ''
  return { app, shopper, id }
}

const patch = async (app: TestNode, id: string, json: object, more: TestRequest['headers'] = {}) =>
  await fetchFrom(app, `/api/admin/orders/${id}`, { method: 'PATCH', headers: { ...asAdmin, ...more }, json })

describe('a shopper', () => {
  test('sees a payment link wherever the order is shown, until it is paid', async () => {
    const { app, shopper, id } = await atPayment()
    const other = new Shopper(app)
    const pages = async (): Promise<string[]> => [
      (await shopper.open(`/orders/${id}?new=true`)).text,
      (await shopper.open(`/orders/${id}`)).text,
      (await shopper.open('/orders')).text,
      (await other.post('/find-order', { number: 'S-000001', email: ada.email })).text,
    ]
    for (const text of await pages()) expect(text).toContain('/pay?token=')
    expect((await shopper.open(`/orders/${id}?new=true`)).text).toContain('once we receive your payment')
    await patch(app, id, { status: 'paid', reference: 'pi_1' })
    await vi.waitFor(async () => expect((await pages()).join()).not.toContain('/pay?token='), 10_000)
    expect((await shopper.open(`/orders/${id}?new=true&paying=3`)).text).toContain('received your payment')
    await shopper.open(`/orders/${id}/pay`)
    expect(shopper.path).toBe(`/orders/${id}?new=true`)
  })

  test('who returns before the payment is confirmed sees it as awaited, and the page polls for a limited time', async () => {
    const { shopper, id } = await atPayment()
    const back = await shopper.open(`/orders/${id}?new=true&paying=1`)
    expect(back.text).toMatch(
      /waiting for your payment to be confirmed[^]*Payment didn’t go through\? <a[^>]*>Pay now/,
    )
    expect(back.text).toContain(`hx-get="/orders/${id}?new=true&amp;paying=2"`)
    expect((await shopper.open(`/orders/${id}?paying=150`)).text).not.toContain('hx-get="/orders/')
  })

  test('who cancels a paid order sees that a refund is due, and so does the staff', async () => {
    const { app, shopper, id } = await atPayment()
    await patch(app, id, { status: 'paid', reference: 'pi_1' })
    await shopper.open(`/orders/${id}`)
    expect(shopper.text).toContain('You will receive a refund.')
    await shopper.send(`/orders/${id}/cancel`)
    expect(shopper.text).toContain('You will receive a refund for this order')
    const clerk = await AdminClient.at(app)
    await vi.waitFor(
      async () => expect((await clerk.get('/admin')).text).toMatch(/1 order<\/a>\s+needs\s+a\s+refund/),
      10_000,
    )
    expect((await clerk.get('/admin')).text).not.toContain('The cluster is healthy')
    const list = await clerk.get('/admin/orders?status=&payment=refund-due')
    expect(list.text).toMatch(/S-000001[^]*Refund due<\/span>/)
    const refund = { status: 'refunded', reference: 're_1', revision: '4', key: 'k' }
    await clerk.post(`/admin/orders/${id}`, refund)
    expect((await clerk.get(`/admin/orders/${id}`)).text).toMatch(
      /The payment was refunded[^]*Refunded\s+by Zoë[^]*re_1/,
    )
  })
})

describe('an integration', () => {
  test('gets a payment URL only while money is due', async () => {
    const { app } = await stockedShop(withGateway())
    const { json: session } = await fetchFrom(app, '/api/guests', { method: 'POST' })
    const token = String(session['token'])
    await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
    const order = await fetchFrom(app, '/api/orders', {
      token,
      headers: { 'idempotency-key': 'k' },
      json: { hash: '*' },
    })
    expect(order.json['paymentUrl']).toContain(`/orders/${String(order.json['id'])}/pay?token=`)
    await patch(app, String(order.json['id']), { status: 'cancelled' })
    const own = await fetchFrom(app, `/api/orders/${String(order.json['id'])}`, { token })
    expect(own.status).toBe(200)
    expect(own.json).not.toHaveProperty('paymentUrl')
  })

  test('records a payment idempotently by reference, and If-Match detects concurrent changes', async () => {
    const { app, id } = await atPayment()
    expect((await patch(app, id, { status: 'paid' })).json).toMatchObject({
      type: '/problems/invalid-request',
      errors: [{ path: 'reference' }],
    })
    const path = `/api/admin/orders/${id}`
    const etag = (await fetchFrom(app, path, { headers: asAdmin })).headers.get('etag') ?? ''
    const pay = { status: 'paid', reference: 'pi_1' }
    const paid = await patch(app, id, pay, { 'if-match': etag, 'souk-admin': 'till' })
    expect(paid.json).toMatchObject({
      status: 'paid',
      payment: 'paid',
      history: [{}, {}, { status: 'paid', by: 'admin', name: 'till', reference: 'pi_1' }],
    })
    expect((await patch(app, id, pay, { 'if-match': etag })).json).toEqual(paid.json)
    const late = await patch(app, id, { status: 'shipped' }, { 'if-match': etag })
    expect(late.status).toBe(412)
    expect(late.json['type']).toBe('/problems/precondition-failed')
    const next = paid.headers.get('etag') ?? ''
    expect((await patch(app, id, { status: 'shipped' }, { 'if-match': next })).status).toBe(200)
  })

  test('that records a payment for a canceled order gets a response that a refund is due', async () => {
    const { app, id } = await atPayment()
    await patch(app, id, { status: 'cancelled' })
    const late = await patch(app, id, { status: 'paid', reference: 'pi_1' })
    expect([late.status, late.json]).toMatchObject([200, { status: 'cancelled', payment: 'refund-due' }])
    const back = await patch(app, id, { status: 'refunded', reference: 're_1' })
    expect(back.json).toMatchObject({ status: 'refunded', payment: 'refunded' })
  })

  test('records staff names and payment references that the shopper cannot see', async () => {
    const { app, id, shopper } = await atPayment()
    await patch(app, id, { status: 'paid', reference: 'secret-1' }, { 'souk-admin': 'Zoe' })
    const cookie = { cookie: shopper.cookieHeader }
    for (const path of [`/api/orders/${id}`, '/api/orders']) {
      const { text, status } = await fetchFrom(app, path, { headers: cookie })
      expect(status).toBe(200)
      expect(text.includes('secret-1') || text.includes('Zoe')).toBe(false)
    }
  })
})

describe('an unpaid online order in a shop that has lost its provider', () => {
  /** The shop had `--payment-url` in 1.0.0-rc.3, or a gateway. Either way the order stores only `online`. */
  async function withoutProvider() {
    const { app } = await stockedShop(withGateway())
    const { id, token } = await placeGuestOrder(app, 'Ada')
    vi.spyOn(app.node.gateways, 'list').mockReturnValue([])
    vi.spyOn(app.node.gateways, 'listOffered').mockReturnValue([])
    return { app, id, token }
  }

  test('still awaits its payment, and offers no payment link', async () => {
    const { app, id, token } = await withoutProvider()
    const { json } = await fetchFrom(app, '/api/admin/orders?open=awaiting-payment', { headers: asAdmin })
    expect(json['items']).toMatchObject([{ id, paymentMethod: 'online' }])
    const { status, text } = await fetchFrom(app, `/orders/${id}`, { token })
    expect(status).toBe(200)
    expect(text).not.toContain('/pay?')
  })

  test('can be paid, canceled and refunded through the API', async () => {
    const { app, id } = await withoutProvider()
    const change = async (json: object) => (await patch(app, id, json)).json['payment']
    expect(await change({ status: 'paid', reference: 'pay_1' })).toBe('paid')
    expect(await change({ status: 'cancelled' })).toBe('refund-due')
    expect(await change({ status: 'refunded', reference: 'refund_1' })).toBe('refunded')
  })
})

describe('the token of a payment link', () => {
  const key = (id: string): string => `${id}:${Buffer.alloc(32, id).toString('base64')}`
  const order = { id: `o${'1'.repeat(32)}` as OrderId }
  const at = (keyring: Keyring, nowMs: number) => new OrderLinks(keyring, 'https://shop.example', () => nowMs)
  const referenceBy = (keyring: Keyring): string => at(keyring, 0).sign('payment', order)

  test('survives a secret rotation, and expires after 30 days', () => {
    const [old, both, fresh] = [key('a'), `${key('a')}\n${key('b')}`, key('b')].map(
      (text) => new Keyring(text),
    )
    if (!old || !both || !fresh) throw new Error('three keyrings')
    expect(at(both, 1).verify(referenceBy(old))?.id).toBe(order.id)
    expect(at(fresh, paymentLinkLifetimeMs - 1).verify(referenceBy(both))?.id).toBe(order.id)
    expect(at(fresh, 1).verify(referenceBy(old))).toBeNull()
    expect(at(both, paymentLinkLifetimeMs).verify(referenceBy(both))).toBeNull()
  })

  test('is rejected if tampered with, and is not a session token', async () => {
    const { app, id, shopper } = await atPayment()
    const reference = /pay\?token=([\w.-]+)/.exec((await shopper.open(`/orders/${id}`)).text)![1]!
    const open = (token: string) => new Shopper(app).open(`/orders/${id}?token=${token}`)
    expect((await open(reference)).status).toBe(200)
    for (const wrong of ['x', `${reference}x`, reference.replace('p1.', 's1.'), reference.slice(3)])
      expect((await open(wrong)).status).toBe(404)
    expect((await fetchFrom(app, '/api/session', { token: reference })).status).toBe(401)
    expect((await fetchFrom(app, '/api/session', { token: reference.replace('p1.', 's1.') })).status).toBe(
      401,
    )
  })
})

test('a free order needs no payment and is ready to ship', async () => {
  const { app } = await stockedShop(withGateway())
  const variants = [{ sku: 'LAMP', price: { amount: 0, currency: 'USD' } }]
  const free = { method: 'PUT', headers: asAdmin, json: { title: 'Gift', variants } }
  await fetchFrom(app, '/api/admin/products/lamp', free)
  const shopper = new Shopper(app)
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'a' })
  await shopper.open('/checkout')
  await shopper.send('/checkout', ada)
  expect(shopper.path.endsWith('?new=true')).toBe(true)
  expect(shopper.text).not.toContain('/pay?token=')
  const clerk = await AdminClient.at(app)
  const list = await clerk.get(String((await clerk.get('/admin/orders')).headers.get('location')))
  expect(list.text).toMatch(/aria-current="page"><span>To ship[^]*S-000001[^]*To ship<\/span>/)
  expect((await clerk.get('/admin/orders?open=unpaid')).text).not.toContain('S-000001')
  const today = (await clerk.get('/admin')).text
  expect(today).toMatch(/>1<\/strong> order to ship[^]*oldest first[^]*S-000001/)
  expect(today).not.toContain('awaiting payment')
  for (const [open, count] of Object.entries({ any: 1, paid: 1, unpaid: 0 })) {
    const found = await fetchFrom(app, `/api/admin/orders?open=${open}`, { headers: asAdmin })
    expect(found.json['items']).toHaveLength(count)
  }
})

test('the admin UI ships paid orders and lists unpaid orders separately', async () => {
  const { app, id } = await atPayment()
  const clerk = await AdminClient.at(app)
  const first = await clerk.get('/admin/orders')
  expect(first.headers.get('location')).toBe('/admin/orders?status=&open=to-ship&sort=oldest')
  expect((await clerk.get('/admin')).text).toMatch(/Nothing to ship[^]*>1<\/strong> awaiting payment/)
  expect((await clerk.get('/admin/orders?open=unpaid')).text).toMatch(/S-000001[^]*Awaiting payment/)
  expect((await clerk.get('/admin/orders?open=paid')).text).not.toContain('S-000001')
  const early = await clerk.post('/admin/orders/ship', { [`pick.${id}`]: 'on', key: 'k' })
  expect(early.status).toBe(409)
  expect(early.text).toContain('Not paid yet')
  await clerk.post(`/admin/orders/${id}`, { status: 'paid', reference: 'bank 7', revision: '2', key: 'p' })
  expect((await clerk.get('/admin/orders?open=paid')).text).toContain('S-000001')
  expect((await clerk.get('/admin/orders?open=unpaid')).text).not.toContain('S-000001')
  const csv = await clerk.get('/admin/orders/export?status=paid&format=csv')
  expect(csv.text).toMatch(/Payment reference[^]*,paid,2[^,]*Z,bank 7,/)
  await clerk.post(`/admin/orders/${id}/invoice`, {})
  expect((await clerk.get(`/admin/orders/${id}/invoice`)).text).toContain('Paid on')
  const shipped = await clerk.post('/admin/orders/ship', { [`pick.${id}`]: 'on', key: 'k2' })
  expect(shipped.status).toBe(303)
})

test.each([
  ['127.0.0.1', 'localhost'],
  ['localhost', '127.0.0.1'],
])('a shopper who returns to %s without the order’s session is redirected to %s', async (host, otherHost) => {
  const { app } = await stockedShop(withGateway(`http://${host}:8080`))
  const path = `:8080/orders/o${'0'.repeat(32)}?new=true&paying=1`
  const otherGuest = { cookie: `souk_session=${(await guest(app)).token}` }
  for (const headers of [{}, otherGuest]) {
    const returned = await fetchFrom(app, `http://${host}${path}`, { headers })
    expect(returned.status).toBe(303)
    expect(returned.headers.get('location')).toEqual(`http://${otherHost}${path}`)
    expect(
      (await fetchFrom(app, `http://${otherHost}${path}`, { headers })).headers.get('location'),
    ).toBeNull()
  }
})
