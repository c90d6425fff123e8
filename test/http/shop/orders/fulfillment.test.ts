/** Items that need no parcel, and items on backorder. */

import { describe, expect, test, vi } from 'vitest'
import { allowBackorders, configure, setStock, shippingRate, taxRate } from '#test/fixtures/checkout.ts'
import { configure as issueInvoices } from '#test/fixtures/invoices.ts'
import { addCourse, asAdmin, fetchFrom, guest, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { Shopper, ada } from '#test/fixtures/shopper.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { contact, mailingShop, readMails } from '#test/http/shop/mail/mailbox.ts'
import { dayMs } from '#util/durations.ts'
import type { OrderId, Sku, UserId } from '#util/ids.ts'

async function order(app: TestNode, ...skus: string[]): Promise<OrderId> {
  const { token, user } = await guest(app)
  for (const sku of skus) await fetchFrom(app, '/api/cart/items', { token, json: { sku, quantity: 1 } })
  return (await app.node.orders.place(user as UserId, { key: 'k', hash: '*', contact })).order.id
}

const read = async (app: TestNode, path: string) =>
  (await fetchFrom(app, `/api/admin/${path}`, { headers: asAdmin })).json
const pay = (app: TestNode, id: OrderId) => app.node.orders.change(id, { to: 'paid', reference: 'a' })

describe('an order that needs no shipping', () => {
  test('is never listed as to ship, even in a shop without shipping rates and payment methods, and is completed by its payment', async () => {
    const { app } = await stockedShop()
    await addCourse(app)
    await setStock(app.node, 'COURSE', 1)
    const id = await order(app, 'COURSE')
    expect((await read(app, 'orders?open=to-ship'))['items']).toEqual([])
    expect((await read(app, 'orders?open=awaiting-payment'))['items']).toMatchObject([
      { id, requiresShipping: false },
    ])
    expect(await pay(app, id)).toMatchObject({ status: 'shipped', payment: 'paid' })
    expect((await app.node.orders.change(id, { to: 'shipped' })).history).toHaveLength(4)
    const clerk = await AdminClient.at(app)
    const { text } = await clerk.get(`/admin/orders/${id}`)
    expect(text).toContain('Completed')
    expect(/Packing slip|Tracking number/.test(text)).toBe(false)
    const refund = {
      to: 'refunded',
      reference: 'b',
      lines: [{ line: 0, quantity: 1 }],
      restock: true,
    } as const
    expect((await app.node.orders.change(id, { ...refund, lines: [...refund.lines] })).status).toBe(
      'refunded',
    )
    expect(app.node.stock.isSoldOut(app.node.catalog.variantsBySku('COURSE' as Sku, 1)[0]!.id)).toBe(false)
  })

  test('shows a billing address, never mentions shipping, and carries out a pending erasure once it is paid', async () => {
    const app = await mailingShop()
    await addCourse(app)
    const shopper = new Shopper(app)
    await shopper.post('/cart/items', { sku: 'COURSE', quantity: '1', key: 'a' })
    const pages = [(await shopper.open('/checkout')).text]
    await shopper.send('/checkout', { ...ada, step: 'update' })
    pages.push((await shopper.send('/checkout')).text)
    for (const text of pages) expect(text).toContain('Billing address')
    await pay(app, /o\w{32}/.exec(shopper.path)![0] as OrderId)
    const mails = await readMails(app)
    expect(mails).toHaveLength(2)
    pages.push(
      (await shopper.open(shopper.path.replace('?new=true', ''))).text,
      ...mails.map(({ text }) => text),
    )
    for (const text of pages) expect(text).not.toMatch(/Shipping address|[Ss]hipped[ .<]|ships|Delivery in/)
    const id = await order(app, 'COURSE')
    await fetchFrom(app, '/api/admin/erasures', { headers: asAdmin, json: { email: contact.email } })
    expect((await app.node.orders.get(id)).order.erasure).toBe('pending')
    await pay(app, id)
    expect((await app.node.orders.get(id)).order.contact).toBeUndefined()
  })

  test('is completed at once, without an invoice, if it is free', async () => {
    const { app } = await stockedShop()
    await issueInvoices(app)
    await addCourse(app, 0)
    const id = await order(app, 'COURSE')
    expect((await app.node.orders.get(id)).order.status).toBe('shipped')
    expect(app.host.stores.shop.invoices.listNumbers(id)).toEqual([])
  })

  test('has an invoice that does not mention a shipment', async () => {
    const { app } = await stockedShop()
    await issueInvoices(app)
    await addCourse(app)
    await pay(app, await order(app, 'COURSE'))
    const { text } = await (await AdminClient.at(app)).get('/admin/invoices/INV-000001')
    expect(text).toContain('Paid on')
    expect(text).not.toContain('before shipment')
  })

  test('stays open if it is free but takes tracked stock, so that it counts toward the limits on unpaid orders', async () => {
    const { app } = await stockedShop()
    await addCourse(app, 0)
    await setStock(app.node, 'COURSE', 9)
    const { token } = await guest(app)
    await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'COURSE', quantity: 1 } })
    const headers = { 'idempotency-key': 'k' }
    const { json } = await fetchFrom(app, '/api/orders', { token, headers, json: { hash: '*', contact } })
    expect((await read(app, `orders/${String(json['id'])}`))['status']).toBe('placed')
  })

  test('can be mixed with goods: the parcel lists only the goods, and refunding the goods completes the order', async () => {
    const app = await mailingShop()
    await addCourse(app)
    const sent = await order(app, 'COURSE', 'LAMP')
    const emptied = await order(app, 'COURSE', 'LAMP')
    for (const id of [sent, emptied]) expect((await pay(app, id)).status).toBe('paid')
    await app.node.orders.change(sent, { to: 'shipped' })
    const slip = await (await AdminClient.at(app)).get(`/admin/orders/${sent}/slip`)
    for (const { text } of [slip, (await readMails(app)).at(-1)!])
      expect(text.match(/Brass Lamp|Course/g)).toEqual(['Brass Lamp'])
    await app.node.orders.change(emptied, {
      to: 'refunded',
      reference: 'b',
      lines: [{ line: 1, quantity: 1 }],
    })
    expect((await read(app, 'orders?open=any'))['items']).toEqual([])
    expect((await readMails(app)).filter(({ subject }) => subject.includes('on the way'))).toHaveLength(1)
  })
})

describe('a backorder', () => {
  test('is shown in product lists, the product page, the API and the product feed, with a shipping date that advances daily', async () => {
    const { app } = await stockedShop()
    const get = async (path: string) => await fetchFrom(app, path)
    const now = vi
      .spyOn(app.host.parts.clusterTime, 'calendarMs')
      .mockReturnValue(Date.parse('2027-01-01T08:00Z'))
    await allowBackorders(app.node, 'LAMP', 1)
    const before = await get('/api/products/lamp')
    for (const _ of [1, 2]) expect((await get('/products/lamp')).text).not.toMatch(/backorder/i)
    await allowBackorders(app.node, 'LAMP', 0)
    for (const _ of [1, 2])
      expect((await get('/products/lamp')).text).toMatch(/ships later[^<]*Jan\w* 31, 2027/)
    expect((await get('/products/lamp')).text).toContain('schema.org/BackOrder')
    await allowBackorders(app.node, 'SHIRT-S', 0)
    expect((await get('/products')).text.match(/Brass Lamp|ships later|Linen Shirt/g)?.slice(-3)).toEqual([
      'Brass Lamp',
      'ships later',
      'Linen Shirt',
    ])
    const { json, headers } = await get('/api/products/lamp')
    expect(json['variants']).toMatchObject([{ available: true, backordered: true }])
    expect(headers.get('etag')).not.toBe(before.headers.get('etag'))
    expect((await get('/feeds/google.xml')).text).toContain(
      'backorder</g:availability><g:availability_date>2027-01-31T12:00:00Z<',
    )
    now.mockReturnValue(Date.parse('2027-01-01T08:00Z') + dayMs)
    expect((await get('/products/lamp')).text).toMatch(/Feb\w* 1, 2027/)
    now.mockRestore()
  })

  test.each([
    [0, 'all', 8],
    [7, 'part', 1],
  ])(
    'with %i in stock is shown in the cart, the checkout, the email and the admin, and hides the delivery time',
    async (inStock, extent, units) => {
      const app = await mailingShop()
      await allowBackorders(app.node, 'SHIRT-S', inStock)
      const shopper = new Shopper(app)
      const pages = [
        await shopper.post('/cart/items', { sku: 'SHIRT-S', quantity: '8', key: 'a' }),
        await shopper.open('/checkout'),
      ]
      expect((await shopper.open('/api/cart')).json).toMatchObject({
        items: [{ backorder: extent }],
        shipping: { deliveryDays: null },
      })
      await shopper.open('/checkout')
      await shopper.send('/checkout', { ...ada, step: 'update' })
      pages.push(await shopper.send('/checkout'))
      for (const { text } of [...pages, ...(await readMails(app))]) {
        expect(text).toContain('ships later')
        expect(text).not.toContain('Delivery in')
      }
      const [mail] = await readMails(app)
      for (const body of [mail!.text, mail!.html])
        expect(body).toMatch(new RegExp(`ships later[^]*${units} on backorder`))
      const id = /o\w{32}/.exec(shopper.path)![0]
      expect(await read(app, `orders/${id}`)).toMatchObject({
        lines: [{ backordered: units }],
        shipping: { deliveryDays: null },
      })
      expect((await (await AdminClient.at(app)).get(`/admin/orders/${id}`)).text).toContain(
        `${units} on backorder`,
      )
    },
  )
})

test('the emails about a pickup order never mention shipping, and say where to pick it up', async () => {
  const app = await mailingShop()
  const pickup = { instructions: 'Market Street 1, from 9 to 5' }
  await configure(app.node, { shippingRates: [shippingRate('Store', 0, { countries: ['*'], pickup })] })
  const id = await order(app, 'LAMP')
  await pay(app, id)
  const page = await (await AdminClient.at(app)).get(`/admin/orders/${id}`)
  expect(page.text).toContain('Ready for pickup')
  expect(page.text).not.toContain('Tracking number')
  await app.node.orders.change(id, { to: 'shipped' })
  const mails = await readMails(app)
  for (const { text } of mails) expect(text).not.toMatch(/Shipping address|shipped|ships|on the way/)
  expect(mails.at(-1)!.text).toMatch(/You can now pick up[^]*Market Street 1/)
})

test('an order abroad whose prices have the domestic tax deducted keeps each line’s `requiresShipping` and `backordered`', async () => {
  const { app } = await stockedShop()
  await addCourse(app, 1_190)
  await allowBackorders(app.node, 'LAMP', 0)
  const taxRates = [taxRate('DE', '19'), taxRate('*', '0', { deductsHomeTax: true })]
  const home = { country: 'DE', region: null, pricesIncludeTax: true }
  await configure(app.node, { ...home, shippingRates: [], taxRates })
  const { token, user } = await guest(app)
  for (const sku of ['COURSE', 'LAMP'])
    await fetchFrom(app, '/api/cart/items', { token, json: { sku, quantity: 1 } })
  const request = { key: 'k', hash: '*', contact: { country: 'CH' } }
  const { lines } = (await app.node.orders.place(user as UserId, request)).order
  expect(Object.fromEntries(lines.map((line) => [line.sku, line]))).toMatchObject({
    COURSE: { unitPrice: 1_000, requiresShipping: false },
    LAMP: { backordered: 1 },
  })
})
