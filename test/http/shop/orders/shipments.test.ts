/** Partial shipments, the pick list, the carrier's files and bulk payments, through the API and the admin. */

import { parse } from 'csv-parse/sync'
import { expect, test } from 'vitest'
import { asAdmin, fetchFrom, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { contact, mailingShop, order, readMails } from '#test/http/shop/mail/mailbox.ts'

const one = [{ line: 0, quantity: 1 }]
const onDelivery = { paymentMethod: 'on-delivery' } as const

function call(app: TestNode, path: string, more: object = {}) {
  return fetchFrom(app, `/api/admin/${path}`, { headers: asAdmin, ...more })
}

async function listMails(app: TestNode, subject: RegExp) {
  return (await readMails(app)).filter((mail) => subject.test(mail.subject))
}

test('each shipment has its own email and packing slip, and only the first asks for payment on delivery', async () => {
  const app = await mailingShop()
  const { id } = await order(app, onDelivery)
  const first = { reference: 'a', lines: one, carrier: 'UPS', tracking: '1Z1' }
  await call(app, `orders/${id}/shipments`, { json: first })
  expect((await call(app, `orders/${id}/shipments`, { json: first })).json).toMatchObject({
    status: 'placed',
    lines: [{ shipped: 1, unshipped: 1 }],
    shipment: { tracking: '1Z1' },
    shipments: [{ number: 1, lines: one, isCancelled: false, url: expect.stringContaining('1Z1') }],
  })
  const { headers } = await call(app, `orders/${id}/shipments`, { json: { reference: 'b', tracking: '1Z2' } })
  const late = {
    json: { reference: 'c', tracking: '1Z3' },
    headers: { ...asAdmin, 'if-match': headers.get('etag') },
  }
  expect((await call(app, `orders/${id}/shipments`, late)).status).toBe(409)
  expect(
    (await listMails(app, /on the way/)).map(({ text }) => [
      /1Z\d/.exec(text)?.[0],
      text.includes('Still to come'),
      text.includes('$'),
    ]),
  ).toEqual([
    ['1Z1', true, true],
    ['1Z2', false, false],
  ])
  const clerk = await AdminClient.at(app)
  const { text } = await clerk.get(`/admin/orders/${id}/slip`)
  expect(text.split('class="sheet"').slice(1)).toEqual([
    expect.stringContaining('$'),
    expect.not.stringContaining('$'),
  ])
  await call(app, `orders/${id}/shipments/1/tracking`, { method: 'PUT', json: { tracking: '1Z4' } })
  const { json } = await call(app, `orders/${id}/shipments/2/cancel`, { method: 'POST' })
  expect(json).toMatchObject({
    status: 'placed',
    shipment: { tracking: '1Z4' },
    shipments: [{}, { isCancelled: true }],
  })
  expect((await call(app, `orders/${id}/shipments/3/cancel`, { method: 'POST' })).status).toBe(409)
})

test('a double click on the order page creates one partial shipment, and the remaining items can be canceled', async () => {
  const app = await mailingShop()
  const { id } = await order(app, onDelivery)
  const clerk = await AdminClient.at(app)
  const path = `/admin/orders/${id}`
  const fields = readFormFields((await clerk.get(path)).text, 'shipped')
  for (const units of ['3', '0', '-1'])
    expect((await clerk.post(path, { ...fields, 'ship-0': units })).status).toBe(400)
  for (let time = 0; time < 2; time += 1)
    expect((await clerk.post(path, { ...fields, 'ship-0': '1', tracking: 'A, B' })).status).toBe(303)
  expect((await call(app, `orders/${id}`)).json['shipments']).toMatchObject([
    { lines: one, additionalTracking: ['B'] },
  ])
  const { text } = await clerk.get(path)
  expect(text).toContain('Partially shipped')
  expect(text).toContain('Cancel remaining items')
  expect(text).not.toContain('Cancel order')
  expect(
    readFormFields((await clerk.get(`${path}/refund?unshipped=true`)).text, 'refund')['quantity-0'],
  ).toBe('1')
})

test('the pick list and the carrier’s address file list the unshipped items of the orders that are ready to ship', async () => {
  const app = await mailingShop()
  const address = {
    ...contact,
    name: '=cmd()',
    address: '12a Main Street Apt 4\nRear',
    phone: '+1 518 555 0100',
  }
  const [first, , unpaid] = [
    await order(app, { ...onDelivery, contact: address }),
    await order(app, { ...onDelivery, contact: { ...contact, address: 'Route 66' } }),
    await order(app),
  ]
  const rows = parse((await call(app, 'shipments/addresses')).text, { bom: true, columns: true })
  expect(rows).toMatchObject([
    {
      Reference: 'S-000001',
      Name: "'=cmd()",
      Street: 'Main Street',
      'House number': '12a',
      'House number addition': 'Apt 4',
      Warning: 'Enter the weight',
      'Address 2': 'Rear',
      Phone: '001 518 555 0100',
      'Cash on delivery': (first.total / 100).toFixed(2),
    },
    {
      Reference: 'S-000002',
      Street: 'Route 66',
      'House number': '',
      Warning: 'Check the house number. Enter the weight',
    },
  ])
  const { text } = await (await AdminClient.at(app)).get('/admin/orders/carrier')
  expect(text).toMatch(/no clear house number[^]*S-000002/)
  expect(text).not.toContain('S-000001')
  await app.node.orders.change(first.id, { to: 'shipped', lines: one })
  expect((await call(app, 'shipments/pick-list')).json).toMatchObject({
    orders: 2,
    items: [{ quantity: 3, orders: { 'S-000001': 1, 'S-000002': 2 } }],
  })
  const selection = `?orders=${first.id},${unpaid.id}`
  expect((await call(app, `shipments/pick-list${selection}`)).json).toMatchObject({
    orders: 1,
    leftOut: [unpaid.id],
  })
  expect((await call(app, `shipments/addresses${selection}`)).status).toBe(409)
})

test('importing a file of tracking numbers reports an outcome for each row, and importing it again ships nothing twice', async () => {
  const app = await mailingShop()
  const { id } = await order(app, onDelivery)
  await order(app, onDelivery)
  await order(app)
  const lines = [
    'Empfänger;Sendungs-Nr.;Referenz',
    'Jörg;0034;S000001',
    'Jörg;0035;s-1',
    'A;3,40434E+17;2',
    'A;77;2',
    'B;88;S-000003',
    'C;99;S-9',
    'D;;',
  ]
  const upload = async (query: string, text = lines.join('\r\n')) => {
    const { json } = await call(app, `shipments/tracking?carrier=DHL${query}`, {
      type: 'text/csv',
      body: Buffer.from(text, 'latin1'),
    })
    return (
      (json['rows'] as unknown as { outcome: string }[] | undefined)?.map(({ outcome }) => outcome) ??
      json['status']
    )
  }
  const others = ['rounded', 'other-row', 'not-ready', 'unknown-order', 'unknown-order']
  for (const query of ['&dryRun', '']) expect(await upload(query)).toEqual(['shipped', 'shipped', ...others])
  expect(await upload('')).toEqual(['unchanged', 'unchanged', ...others])
  expect(await listMails(app, /on the way/)).toMatchObject([{ text: expect.stringMatching(/0034\s+0035/) }])
  expect(await upload('', 'Order,Tracking\n1,0036')).toEqual(['added'])
  await app.node.orders.change(id, { to: 'shipment-cancelled', shipmentNumber: 1 })
  expect(await upload('')).toEqual(['unchanged', 'unchanged', ...others])
  expect(await upload('&dryRun', 'Order,Name,Tracking\n1,A "B" C,="0034"\n2,D,#N/A')).toEqual([
    'unchanged',
    'no-tracking',
  ])
  expect(await upload('', 'Name,Tracking\nAda,1')).toBe(400)
})

test('confirming an import of tracking numbers skips orders that have changed since the preview', async () => {
  const app = await mailingShop()
  const [, changed] = [await order(app, onDelivery), await order(app, onDelivery)]
  const clerk = await AdminClient.at(app)
  const file =
    'Content-Disposition: form-data; name="file"; filename="a.csv"\r\n\r\nOrder,Tracking\n1,A1\n2,B2'
  const upload = {
    headers: clerk.headers(),
    type: 'multipart/form-data; boundary=x',
    body: `--x\r\n${file}\r\n--x--\r\n`,
  }
  const fields = readFormFields(
    (await fetchFrom(app, '/admin/orders/carrier', upload)).text,
    'tracking-import',
  )
  await app.node.orders.change(changed.id, { to: 'credited', lines: one })
  const { text } = await clerk.post('/admin/orders/carrier/confirm', fields)
  expect(text).toMatch(/1 order updated[^]*changed since the preview/)
  expect((await clerk.post('/admin/orders/carrier/confirm', fields)).text).toContain('0 orders updated')
})

test('bulk “Mark as paid” records each payment once, and skips an order whose amount due has changed since the confirmation page', async () => {
  const app = await mailingShop()
  const orders = [await order(app), await order(app)] as const
  const clerk = await AdminClient.at(app)
  const { text } = await clerk.post(
    '/admin/orders/paid',
    Object.fromEntries(orders.map(({ id }) => [`pick.${id}`, 'on'])),
  )
  expect(text).toMatch(/>\$225\.60<\/output\s*>/)
  await app.node.orders.change(orders[1].id, { to: 'paid', reference: 'part', amount: 100 })
  for (let time = 0; time < 2; time += 1)
    expect((await clerk.post('/admin/orders/paid', readFormFields(text, 'selectable'))).text).toContain(
      '1 of 2 orders marked as paid',
    )
  const paid = await Promise.all(orders.map(async ({ id }) => (await call(app, `orders/${id}`)).json['paid']))
  expect(paid).toMatchObject([{ amount: orders[0].total }, { amount: 100 }])
})

test('a search without results in the current tab of the order list redirects to a search of all orders', async () => {
  const app = await mailingShop()
  await order(app, onDelivery)
  await order(app)
  const clerk = await AdminClient.at(app)
  const { headers } = await clerk.get('/admin/orders?status=&open=to-ship&q=S-000002')
  expect(headers.get('location')).toBe('/admin/orders?status=&q=S-000002')
})

test('“Next order” and “Previous order” follow the list’s filter, even from an order that has left the list', async () => {
  const app = await mailingShop()
  const [first, , third] = [await order(app, onDelivery), await order(app), await order(app, onDelivery)]
  const clerk = await AdminClient.at(app)
  const follow = async (path: string) => (await clerk.get(path)).headers.get('location')
  await app.node.orders.change(first.id, { to: 'shipped' })
  expect(await follow(`/admin/orders/${first.id}/neighbor?direction=next`)).toBe(`/admin/orders/${third.id}`)
  expect(await follow(`/admin/orders/${third.id}/neighbor?direction=previous`)).toContain('open=to-ship')
})

test('a read-only role sees no order forms, and gets 403 for every change through the routes that handle several kinds of change', async () => {
  const app = await mailingShop()
  const { id } = await order(app, onDelivery)
  const token = String(
    (await call(app, 'keys/books', { method: 'PUT', json: { role: 'reader' } })).json['key'],
  )
  const reader = new AdminClient(app)
  await reader.post('/admin/login', { token })
  expect((await reader.get(`/admin/orders/${id}`)).text).not.toContain('name="status"')
  const metadata = { method: 'PATCH', token, json: { metadata: { erp: '1' } } }
  expect((await fetchFrom(app, `/api/admin/orders/${id}`, metadata)).status).toBe(403)
  for (const status of ['paid', 'shipped', 'cancelled', 'refunded']) {
    const json = { status, reference: 'r' }
    expect((await fetchFrom(app, `/api/admin/orders/${id}`, { method: 'PATCH', token, json })).status).toBe(
      403,
    )
    expect((await reader.post(`/admin/orders/${id}`, { ...json, key: 'k' })).status).toBe(403)
  }
  expect((await reader.post('/admin/orders/print', { [`pick.${id}`]: 'on', sheet: 'invoice' })).status).toBe(
    403,
  )
})

test('the carrier’s address file does not prefix values such as `12e` with an apostrophe, because the carrier would print it', async () => {
  const app = await mailingShop()
  await order(app, {
    ...onDelivery,
    contact: { ...contact, address: '12e Main Street\n4E', phone: '518.555.0100' },
  })
  for (const [mark, delimiter] of Object.entries({ point: ',', comma: ';' })) {
    const { text } = await call(app, `shipments/addresses?decimalMark=${mark}`)
    expect(parse(text, { bom: true, columns: true, delimiter })).toMatchObject([
      { 'House number': '12e', 'Address 2': '4E', Phone: '518.555.0100' },
    ])
  }
})
