/** What somebody sees who knows only an order's number and email address. */

import { expect, test, vi } from 'vitest'
import { toPublicOrder } from '#http/shop/orders/public-order.ts'
import { listEntries } from '#node/shop/orders/ledger/history.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { buyer, buyerContact, buyLamps, configure } from '#test/fixtures/invoices.ts'
import { withGateway } from '#test/fixtures/paypal/connection.ts'
import { asAdmin, fetchFrom, stockedShop } from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'

const { email } = buyerContact
const secrets = /secret[-\w]*|Mustermann|Heidestraße|\b51147\b/g

async function setUp() {
  const { app } = await stockedShop(withGateway())
  await configure(app)
  const { id, number } = await buyLamps(app, { isPaid: false })
  await app.node.orders.change(id, { to: 'shipped' })
  const { order } = await app.node.orders.get(id)
  const visitor = new Shopper(app)
  const lookUp = (fields = {}) => visitor.post('/find-order', { number, email, ...fields })
  const token = /pay\?token=([\w.-]+)/.exec((await lookUp()).text)![1]!
  return { app, order, visitor, lookUp, token }
}

test('the lookup points to no email for a return if the shop sends none', async () => {
  const { lookUp } = await setUp()
  expect((await lookUp()).text).toContain(
    'such as a return, open this order in the browser in which you ordered',
  )
})

/** Fills every field that is not for others, and one that a later release may add. */
function addSecrets(order: OrderRecord): OrderRecord {
  const later = { later: 'secret-later' }
  const discountCode = { id: 1, code: 'secret-code', value: { type: 'free-shipping' } } as const
  const items = {
    lines: order.lines.map((line) => ({ ...line, ...later })),
    total: order.total,
    quote: { ...order.quote!, ...later, discountCode },
  }
  const byStaff = { by: 'admin', name: 'secret-staff', reference: 'secret-reference' } as const
  const tracking = {
    carrier: 'DHL',
    tracking: 'JJD0001',
    url: 'https://carrier.example/?zip=51147',
    additionalTracking: ['https://carrier.example/secret-box'],
  }
  return {
    ...order,
    ...items,
    ...later,
    bodyHash: 'secret-hash',
    note: 'secret-note',
    metadata: { gift: 'secret-message' },
    editedMetadata: { gift: 'secret-edit' },
    staffMetadata: { risk: 'secret-risk' },
    lineMetadata: [{ Engraving: 'secret-engraving' }],
    holds: ['disputed'],
    tracking: { 1: tracking },
    history: [...listEntries(order), { kind: 'edited', at: order.createdAt, previous: items } as const].map(
      (entry) => ({ ...entry, ...later, ...byStaff }),
    ),
  }
}

test('the public view of an order contains only the allowlisted fields, also in nested objects', async () => {
  const view = toPublicOrder(addSecrets((await setUp()).order))
  expect(JSON.stringify(view).match(secrets)).toBeNull()
  expect(view.holds).toEqual([])
})

test('the order lookup, and every page that its payment link opens, reveal none of the order’s private data', async () => {
  const { app, order: stored, visitor, lookUp, token } = await setUp()
  const order = addSecrets(stored)
  vi.spyOn(app.node.orders, 'get').mockResolvedValue({ order, stale: false })
  vi.spyOn(app.node.orders, 'list').mockResolvedValue({ items: [order], next: null, stale: false })
  const open = (path: string) => visitor.open(`/orders/${order.id}${path}token=${token}`)
  const responses = {
    lookup: await lookUp(),
    wrongProof: await lookUp({ invoice: 'INV-000001', proof: '1' }),
    order: await open('?'),
    confirmation: await open('?new=true&paying=1&'),
    pay: await open('/pay?'),
    withdrawal: await visitor.open(`/withdraw?order=${order.number}`),
  }
  for (const [name, { text }] of Object.entries(responses)) {
    expect(text, name).toContain(order.number)
    expect.soft(text.match(secrets), name).toBeNull()
  }
  expect(responses.lookup.text).toContain('JJD0001')
  expect((await open('/invoices/INV-000001/pdf?')).text).not.toContain('%PDF')
})

test('after its customer is erased, an order cannot be looked up, even while it is open', async () => {
  const { app, lookUp } = await setUp()
  const { number } = await buyLamps(app, { isPaid: false })
  await fetchFrom(app, '/api/admin/erasures', { headers: asAdmin, json: { email } })
  expect((await lookUp({ number })).status).toBe(404)
})

test('after a lookup, opening an invoice requires a part of the billing address if the order has no shipping address', async () => {
  const { app, order, lookUp } = await setUp()
  const isOpened = async (contact: OrderRecord['contact'], proof: string): Promise<boolean> => {
    const page = { items: [{ ...order, contact }], next: null, stale: false }
    vi.spyOn(app.node.orders, 'list').mockResolvedValue(page)
    return (await lookUp({ invoice: 'INV-000001', proof })).text.includes(buyer.address)
  }
  expect(await isOpened({ email, billingAddress: buyer }, buyer.postalCode)).toBe(true)
  expect(await isOpened({ email, billingAddress: buyer }, '')).toBe(false)
  expect(await isOpened({ email }, '')).toBe(false)
})
