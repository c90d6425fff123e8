/** A variant with a release date is sold as a pre-order. */

import { describe, expect, test, vi } from 'vitest'
import type { AppContext } from '#http/core/context.ts'
import { toOrder } from '#http/ops/extensions/shop.ts'
import { allowBackorders, configure, putCode, setStock, shippingRate } from '#test/fixtures/checkout.ts'
import { asAdmin, fetchFrom, guest } from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { contact, mailingShop, order, readMails } from '#test/http/shop/mail/mailbox.ts'
import type { Sku } from '#util/ids.ts'

const remark = 'Pre-order: available from March 1, 2090'

async function start(sku: string) {
  const app = await mailingShop()
  const { handle } = app.node.catalog.variantsBySku(sku as Sku, 1)[0]!
  const call = (path: string, more: object = {}) =>
    fetchFrom(app, `/api/admin/${path}`, { headers: asAdmin, ...more })
  const release = async (releaseDate: string) => {
    const json = { variants: [{ sku, releaseDate }] }
    expect((await call(`products/${handle}`, { method: 'PATCH', json })).status).toBe(200)
  }
  await release('2090-03-01')
  return { app, call, release, get: async (path: string) => (await fetchFrom(app, path)).text }
}

test('pages, structured data and the feed state the release date instead of a delivery time', async () => {
  const { app, get } = await start('LAMP')
  await allowBackorders(app.node, 'LAMP', 0)
  const page = await get('/products/lamp')
  expect(page).toContain(remark)
  expect(page).toContain('PreOrder","availabilityStarts":"2090-03-01T00:00:00.000Z"')
  expect(page).not.toMatch(/On backorder|3–5/)
  expect(await get('/products')).toContain(remark)
  expect(await get('/feeds/google.xml')).toContain(
    '<g:availability>preorder</g:availability><g:availability_date>2090-03-01T00:00:00Z<',
  )
  const shopper = new Shopper(app)
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'a' })
  for (const path of ['/cart', '/checkout']) expect((await shopper.open(path)).text).toContain(remark)
  const { token } = await guest(app)
  const { json } = await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
  expect(json).toMatchObject({
    items: [{ releaseDate: '2090-03-01' }],
    shipping: { deliveryDays: null },
  })
})

test.for(['released', 'sold out'])('a variant that is %s is no pre-order', async (state) => {
  const { app, get, release } = await start('LAMP')
  await (state === 'released' ? release('2020-03-01') : setStock(app.node, 'LAMP', 0))
  for (const path of ['/products/lamp', '/products', '/feeds/google.xml'])
    expect(await get(path)).not.toMatch(/pre-?order/i)
})

test('a sold-out variant shows its release date, and its form says why it is no pre-order', async () => {
  const { app, get } = await start('LAMP')
  const readForm = async () => (await (await AdminClient.at(app)).get('/admin/products/lamp')).text
  expect(await readForm()).not.toContain('can’t pre-order')
  await setStock(app.node, 'LAMP', 0)
  expect(await get('/products/lamp')).toMatch(/Release date: \w+ \d+, 2090/)
  expect(await readForm()).toContain('can’t pre-order')
})

test('an order keeps the date that it was promised, through a postponement and an edit', async () => {
  const { app, call, release } = await start('SHIRT-S')
  const { id } = await order(app)
  await release('2090-06-01')
  const headers = { ...asAdmin, 'if-match': (await call(`orders/${id}`)).headers.get('etag') }
  const lines = [
    { sku: 'SHIRT-S', quantity: 2 },
    { sku: 'LAMP', quantity: 1 },
  ]
  const { json } = await call(`orders/${id}/lines`, { method: 'PUT', headers, json: { lines } })
  expect(json['lines']!.map(({ releaseDate }) => releaseDate)).toEqual(['2090-03-01', undefined])
  expect(json).toMatchObject({ shipping: { deliveryDays: null } })
  const [confirmation] = await readMails(app)
  expect(confirmation!.text).toContain('Pre-order, promised for March 1, 2090')
  expect(confirmation!.text).toContain('includes a pre-order, which is available from June 1, 2090')
  const clerk = await AdminClient.at(app)
  expect((await clerk.get(`/admin/orders/${id}`)).text).toMatch(
    /promised for March 1, 2090[^]*Not released before June 1, 2090/,
  )

  await release('2020-03-01')
  expect((await readMails(app))[0]!.text).not.toContain('available from')
  expect((await order(app)).lines[0]!.releaseDate).toBeUndefined()
})

test.for([
  { timeZone: 'Pacific/Auckland', start: '2026-01-01T11:00:00Z' },
  { timeZone: 'America/Los_Angeles', start: '2026-01-02T08:00:00Z' },
])('the day of a release begins at midnight in $timeZone, for pages and for orders', async (zone) => {
  const { app, get, release } = await start('SHIRT-S')
  await configure(app.node, { timeZone: zone.timeZone })
  await release('2026-01-02')
  const variant = app.node.catalog.variantsBySku('SHIRT-S' as Sku, 1)[0]!.id
  for (const [offsetMs, releaseDate] of [
    [-1, '2026-01-02'],
    [0, undefined],
  ] as const) {
    vi.spyOn(app.node.clusterTime, 'calendarMs').mockReturnValue(Date.parse(zone.start) + offsetMs)
    expect((await get('/products/shirt')).includes('Pre-order')).toBe(releaseDate !== undefined)
    expect((await order(app)).lines[0]!.releaseDate).toBe(releaseDate)
    const created = await app.node.staffOrders.create(
      { lines: [{ variant, quantity: 1 }], contact, paymentMethod: 'on-delivery' },
      `key${offsetMs}`,
      'Zoë',
    )
    expect(created.lines[0]!.releaseDate).toBe(releaseDate)
  }
})

test('the shop’s day also decides if only a promotion’s gift has a release date', async () => {
  const { app, release } = await start('LAMP')
  await configure(app.node, { timeZone: 'America/Los_Angeles' })
  await release('2026-01-02')
  const variant = app.node.catalog.variantsBySku('LAMP' as Sku, 1)[0]!.id
  await putCode(app.node, 'GIFT', { isAutomatic: true, value: { type: 'gift', variant } })
  vi.spyOn(app.node.clusterTime, 'calendarMs').mockReturnValue(Date.parse('2026-01-02T08:00:00Z'))
  const { lines } = await order(app)
  expect(lines.map(({ isGift }) => isGift)).toEqual([undefined, true])
  expect(lines[1]!.releaseDate).toBeUndefined()
})

test.for([
  ['in stock', undefined, false],
  ['released before it', '2090-02-28', false],
  ['released with it', '2090-03-01', true],
] as const)(
  'a gift that is not released is offered and given only if it delays nothing: goods that are %s',
  async ([, releaseDate, isGiven]) => {
    const { app, call, get } = await start('LAMP')
    const json = {
      variants: [
        { sku: 'SHIRT-S', releaseDate },
        { sku: 'SHIRT-M', releaseDate },
      ],
    }
    await call('products/shirt', { method: 'PATCH', json })
    const variant = app.node.catalog.variantsBySku('LAMP' as Sku, 1)[0]!.id
    await putCode(app.node, 'GIFT', {
      isAutomatic: true,
      title: 'A present',
      value: { type: 'gift', variant },
    })
    const { token } = await guest(app)
    const cart = await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'SHIRT-S', quantity: 1 } })
    expect({
      onPage: (await get('/products/shirt')).includes('A present'),
      inCart: cart.json['gifts']!.length > 0,
      inOrder: (await order(app)).lines.some(({ isGift }) => isGift),
    }).toEqual({ onPage: isGiven, inCart: isGiven, inOrder: isGiven })
  },
)

test('neither the list nor a scan ships a pre-order whose release has moved past the promised day', async () => {
  const { app, call, release } = await start('SHIRT-S')
  await release('2026-01-02')
  const { id, number } = await order(app, { paymentMethod: 'on-delivery' })
  await release('2090-06-01')
  vi.spyOn(app.node.clusterTime, 'calendarMs').mockReturnValue(Date.parse('2026-01-02T01:00:00Z'))
  const clerk = await AdminClient.at(app)
  const { text } = await clerk.post('/admin/orders/ship', { [`pick.${id}`]: 'on' })
  expect(text).toContain('Pre-order. To ship it anyway, open the order.')
  expect((await call(`orders/${id}`)).json['status']).toBe('placed')
  expect((await clerk.get(`/admin/orders/pack?order=${number}`)).text).toContain('data-codes="[]"')
})

test('until its release, a pre-order is picked and labeled only if staff select it', async () => {
  const { app, call, release } = await start('SHIRT-S')
  const { id, number } = await order(app, { paymentMethod: 'on-delivery' })
  expect((await call('shipments/pick-list')).json).toMatchObject({ items: [], leftOut: [id] })
  expect((await call('shipments/addresses')).text).not.toContain(number)
  expect((await call(`shipments/pick-list?orders=${id}`)).json['items']).toMatchObject([
    { releaseDate: '2090-03-01' },
  ])
  await release('2020-03-01')
  expect((await call('shipments/addresses')).text).toContain(number)
})

test('a paid download is neither completed nor handed to an extension before its release', async () => {
  const { app, call, release } = await start('SHIRT-S')
  const json = { variants: [{ sku: 'SHIRT-S', requiresShipping: false }] }
  await call('products/shirt', { method: 'PATCH', json })
  const { id } = await order(app)
  const paid = await app.node.orders.change(id, { to: 'paid', reference: 'paid' })
  const isPaid = () =>
    toOrder({ node: app.node, fills: new Map() } as unknown as AppContext, 'files', paid).isPaid
  expect({ status: paid.status, isPaid: isPaid() }).toEqual({ status: 'paid', isPaid: false })
  const clerk = await AdminClient.at(app)
  expect((await clerk.get(`/admin/orders/${id}`)).text).toContain('once it is paid and released')
  const { text } = await clerk.post('/admin/orders/ship', { [`pick.${id}`]: 'on' })
  expect(text).toContain('Pre-order. To ship it anyway, open the order.')
  expect((await readMails(app))[0]!.text).toContain('available from March 1, 2090')
  await release('2020-03-01')
  expect(isPaid()).toBe(true)
})

test('after its last parcel, an order that waits for a download is not packed or labeled again', async () => {
  const { app, call } = await start('LAMP')
  await call('products/lamp', {
    method: 'PATCH',
    json: { variants: [{ sku: 'LAMP', requiresShipping: false }] },
  })
  const variant = app.node.catalog.variantsBySku('LAMP' as Sku, 1)[0]!.id
  await putCode(app.node, 'GIFT', { isAutomatic: true, value: { type: 'gift', variant } })
  const { id, number } = await order(app)
  await app.node.orders.change(id, { to: 'paid', reference: 'paid' })
  const selected = `shipments/addresses?orders=${id}`
  expect((await call(selected)).text).toContain(number)
  expect((await call(`orders/${id}/shipments`, { json: { reference: 'a' } })).json['status']).toBe('paid')

  expect((await call(selected)).status).toBe(409)
  const clerk = await AdminClient.at(app)
  expect((await clerk.get(`/admin/orders/pack?order=${number}`)).text).toContain('Don’t pack this order.')
  expect((await clerk.get(`/admin/orders/${id}/slip`)).text).toContain('SHIRT-S')
  expect((await clerk.get(`/admin/orders/${id}`)).text).toContain('Complete without waiting')
  expect((await call(`orders/${id}/shipments`, { json: { reference: 'b', tracking: '1' } })).status).toBe(409)

  // Tracking that arrives later goes to the parcel, and hands nothing over.
  await call('shipments/tracking', { type: 'text/csv', body: `Order,Tracking number\n${number},2\n` })
  expect((await call(`orders/${id}`)).json).toMatchObject({ status: 'paid', shipments: [{ tracking: '2' }] })
  const json = { status: 'shipped', shipment: { tracking: '3' } }
  expect((await call(`orders/${id}`, { method: 'PATCH', json })).json).toMatchObject({
    status: 'paid',
    shipments: [{ tracking: '3' }],
  })

  const path = `/admin/orders/${id}`
  await clerk.post(path, readFormFields((await clerk.get(path)).text, 'shipped'))
  expect((await call(`orders/${id}`)).json['status']).toBe('shipped')
})

describe('after the last parcel of an order that waits for a download', () => {
  const delay = 'includes a pre-order, which is available from'

  /** Orders shirts with a pre-ordered download as their gift, to be paid on delivery, and ships the shirts. */
  async function shipGoods(shippingMethod = 'Post') {
    const { app, call, release } = await start('LAMP')
    const json = { variants: [{ sku: 'LAMP', requiresShipping: false }] }
    await call('products/lamp', { method: 'PATCH', json })
    const store = shippingRate('Store', 0, { pickup: { instructions: '5 River Street' } })
    await configure(app.node, { shippingRates: [shippingRate('Post', 500), store] })
    const variant = app.node.catalog.variantsBySku('LAMP' as Sku, 1)[0]!.id
    await putCode(app.node, 'GIFT', { isAutomatic: true, value: { type: 'gift', variant } })
    const { id } = await order(app, { shippingMethod, paymentMethod: 'on-delivery' })
    await app.node.orders.change(id, { to: 'shipped' })
    return { app, id, release, readLastMail: async () => (await readMails(app)).at(-1)!.text }
  }

  test('the shipment’s email and the customer’s page give the current release date', async () => {
    const { app, release, readLastMail } = await shipGoods()
    const mail = await readLastMail()
    expect(mail).toContain(`${delay} March 1, 2090`)
    await release('2090-06-01')
    const { text } = await new AdminClient(app).get(/\/orders\/\S+/.exec(mail)![0])
    expect(text).toContain(`${delay} June 1, 2090`)
    expect(text).toContain('promised for March 1, 2090')
  })

  test('the email about a pickup promises no further email', async () => {
    const { readLastMail } = await shipGoods('Store')
    const mail = await readLastMail()
    expect(mail).toContain('Your order is ready for pickup')
    expect(mail).toContain(delay)
    expect(mail).not.toContain('We’ll tell you')
  })

  test('the receipt of a payment announces no shipment', async () => {
    const { app, id, readLastMail } = await shipGoods()
    await app.node.orders.change(id, { to: 'paid', reference: 'cash' })
    const mail = await readLastMail()
    expect(mail).toContain('We’ve received your payment')
    expect(mail).not.toContain('when your order ships')
  })

  test('the admin does not offer to cancel the items that are left to ship', async () => {
    const { app, id } = await shipGoods()
    const { text } = await (await AdminClient.at(app)).get(`/admin/orders/${id}`)
    expect(text).toContain('Return or credit')
    expect(text).not.toContain('Cancel remaining items')
  })
})
