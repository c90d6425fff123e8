import { expect, test } from 'vitest'
import { toOldShape } from '#node/shop/orders/ledger/old-shape/encoder.ts'
import { addCourse, asAdmin, fetchFrom, guest, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { contact, mailingShop, order } from '#test/http/shop/mail/mailbox.ts'
import { orderTotalMax, priceAmountMax } from '#util/money.ts'

const unitsMax = orderTotalMax / priceAmountMax
const usd = (amount: number) => ({ amount, currency: 'USD' })

function call(app: TestNode, path: string, json: object, method = 'POST') {
  const headers = { ...asAdmin, ...(method === 'PUT' ? { 'if-match': '"2"' } : { 'idempotency-key': 'k' }) }
  return fetchFrom(app, `/api/admin/${path}`, { method, headers, json })
}

// The first subtotal is within the limit, and its total with tax is not.
test.for([unitsMax, unitsMax + 1])(
  'an order of %i units at the highest price is refused, because its total is too large',
  async (quantity) => {
    const app = await mailingShop()
    await addCourse(app, priceAmountMax)
    const { token } = await guest(app)
    await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'COURSE', quantity } })
    const json = { hash: '*', contact, paymentMethod: 'bank-transfer' }
    const refused = await fetchFrom(app, '/api/orders', { token, headers: { 'idempotency-key': 'k' }, json })
    expect(refused.status).toBe(413)
    expect(refused.text).toContain(`at most ${orderTotalMax} minor units`)
  },
)

test.for([
  { lineCount: 1, quantity: unitsMax },
  { lineCount: 20, quantity: 1_000_000 },
])(
  'staff can’t create or edit an order to have $lineCount × $quantity units at the highest price',
  async (size) => {
    const app = await mailingShop()
    const { id } = await order(app)
    const line = { sku: 'LAMP', quantity: size.quantity, unitPrice: usd(priceAmountMax) }
    const lines = Array.from({ length: size.lineCount }, () => line)
    for (const refused of [
      await call(app, 'orders', { lines, contact }),
      await call(app, `orders/${id}/lines`, { lines }, 'PUT'),
    ]) {
      expect(refused.text).toContain(`at most ${orderTotalMax} minor units`)
      expect(refused.status).toBe(409)
    }
  },
)

test('a payment is refused if the order’s payments would exceed twice the highest order total', async () => {
  const app = await mailingShop()
  const { id } = await order(app)
  await app.node.orders.change(id, { to: 'paid', reference: 'a', amount: 2 * orderTotalMax })
  await expect(app.node.orders.change(id, { to: 'paid', reference: 'b', amount: 1 })).rejects.toMatchObject({
    code: 'conflict',
    data: { max: 0 },
  })
})

test('admin pages and exports still work with the huge order totals that release 1.0.0-rc.1 accepted', async () => {
  const app = await mailingShop()
  const { node, host } = app
  const { id } = await order(app)
  const other = await order(app)
  for (const one of [id, other.id]) {
    host.stores.shop.transaction(({ orders }) => {
      const { quote: _quote, ...small } = toOldShape(orders.get(one)!)
      const line = { ...small.lines[0]!, quantity: 1_000_000, unitPrice: priceAmountMax }
      orders.rewrite({ ...small, lines: Array.from({ length: 9 }, () => line), total: 9e15 }, null)
    })
    await node.orders.issueInvoice(one, 'Loom')
  }
  const clerk = await AdminClient.at(app)
  const pages = [
    '',
    '/month-end',
    '/month-end/export',
    '/customers',
    `/customers/${id}`,
    `/orders/${id}`,
    '/invoices',
  ]
  const endpoints = [
    'month-end',
    'month-end/export',
    'customers',
    'orders/export',
    'invoices/export',
    'events',
  ]
  const expectAllOpen = async () => {
    const failed = []
    for (const path of pages)
      if ((await clerk.get(`/admin${path}`)).status !== 200) failed.push(`/admin${path}`)
    for (const path of endpoints)
      if ((await fetchFrom(app, `/api/admin/${path}`, { headers: asAdmin })).status !== 200) failed.push(path)
    expect(failed).toEqual([])
  }
  await expectAllOpen()
  const { json } = await fetchFrom(app, '/api/admin/month-end', { headers: asAdmin })
  expect(json).toMatchObject({ total: { gross: usd(18e15) }, balances: { unpaid: { amount: usd(18e15) } } })

  // A thousand such orders also overflow the integers of SQLite.
  const { shop } = host.stores.connections
  shop.run('UPDATE invoice_totals SET net = 5e18')
  shop.run(`INSERT INTO invoice_totals
    SELECT period, time_zone, 'reissues', destination_country, tax_country, rate,
    exemption, scope, name, documents, net, tax, shipping_net, shipping_gross FROM invoice_totals`)
  for (const hour of ['2020-01-01T00', '2020-01-01T01'])
    shop.run('INSERT INTO order_hours VALUES (?, 1, 0, 5e18, 0)', hour)
  shop.run('UPDATE order_balances SET balance = 5e18')
  await expectAllOpen()
})
