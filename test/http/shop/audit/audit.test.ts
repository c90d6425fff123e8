import { hash } from 'node:crypto'
import { expect, test } from 'vitest'
import { featureParts } from '#server/features.ts'
import { asAdmin, fetchFrom, guest, type TestNode, type TestRequest } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { contact, mailingShop, order } from '#test/http/shop/mail/mailbox.ts'
import { createKey, hire, invite, skip, toEmail } from '#test/http/staff.ts'

function call(app: TestNode, path: string, request: TestRequest = {}) {
  return fetchFrom(app, `/api/admin/${path}`, { headers: asAdmin, ...request })
}

test('the audit log records which API key changed the bank details, and contains no secrets', async () => {
  const app = await mailingShop()
  const { json: key } = await call(app, 'keys/erp', { method: 'PUT', json: { role: 'operator' } })
  const asKey = { method: 'PUT', headers: { authorization: `Bearer ${String(key['key'])}` } }
  const { bankTransfer, onDelivery } = app.node.payments.settings().value
  const json = { onDelivery, bankTransfer: { ...bankTransfer, instructions: 'IBAN LT12' } }
  expect((await call(app, 'payment-methods', { ...asKey, json })).status).toBe(200)
  const { json: webhook } = await call(app, 'webhooks/erp', {
    ...asKey,
    json: { url: 'https://erp.example/s3cret' },
  })
  await call(app, 'products/lamp', {
    ...asKey,
    method: 'PATCH',
    json: { variants: [{ sku: 'LAMP', price: { amount: 5, currency: 'USD' } }] },
  })

  expect((await call(app, 'audit-log?q=lt12')).json['items']).toMatchObject([
    {
      actor: { kind: 'key', name: 'erp' },
      subject: 'payment-methods',
      changes: [
        { field: 'bankTransfer.instructions', before: bankTransfer.instructions, after: 'IBAN LT12' },
      ],
    },
  ])
  const { text } = await call(app, 'audit-log')
  for (const shown of ['"api-key.created"', '"role"', '"webhook.created"', '"url"', '"5 USD"'])
    expect(text).toContain(shown)
  for (const secret of ['s3cret', String(webhook['secret']), hash('sha256', String(key['key']), 'base64url')])
    expect(text).not.toContain(secret)
})

test('the audit log records the actions on an order, but none of the customer’s personal data', async () => {
  const app = await mailingShop()
  const { id } = await order(app)
  const clerk = await AdminClient.at(app)
  await call(app, `orders/${id}/contact`, { method: 'PUT', json: { ...contact, name: 'Ada King' } })
  await clerk.post(`/admin/orders/${id}/notes`, { text: 'Ada has called' })
  await call(app, `orders/${id}/cancel`, { method: 'POST' })
  await clerk.get(`/admin/orders/export?q=${contact.email}`)
  await call(app, 'erasures', { json: { email: contact.email } })
  const { json, text } = await call(app, 'audit-log?limit=6')
  expect(json['items']).toMatchObject([
    { action: 'customer.erased' },
    { action: 'customer.erased', subject: 'address' },
    { action: 'export.downloaded', subject: 'orders', actor: { name: 'Zoë' } },
    { action: 'order.cancelled', subject: 'S-000001' },
    { action: 'order.note-added' },
    { action: 'order.updated', changes: [{ field: 'contact.name', before: null, after: null }] },
  ])
  // The hexadecimal id of an order may spell the name by chance.
  expect(text.replace(/o[\da-f]{32}/g, '')).not.toMatch(/ada/i)
  expect((await clerk.get('/admin/audit-log?type=order')).text).toContain('note added')
})

test('the audit log records who added and removed a staff member, but not the password', async () => {
  const app = await mailingShop()
  const { id } = await hire(app, 'Pat', 'packer')
  await call(app, `staff/${id}`, { method: 'DELETE' })
  const { json, text } = await call(app, 'audit-log?type=staff')
  expect(json['items']).toMatchObject([
    { action: 'staff.deleted', subject: 'Pat', actor: { kind: 'admin-token' } },
    {
      action: 'staff.updated',
      actor: { id },
      changes: [
        { field: 'password', after: null },
        { field: 'invitation', after: null },
      ],
    },
    {
      action: 'staff.created',
      changes: [{ after: 'Pat' }, { after: toEmail('Pat') }, { after: 'packer' }, { field: 'invitation' }],
    },
  ])
  expect(text).not.toContain('scrypt')
  const page = await (await AdminClient.at(app)).get('/admin/audit-log?type=staff')
  expect(page.text).toMatch(/Invitation valid until<\/span><\/small>\s*<ins>[A-Z][a-z]+ \d/)
})

test('the audit log records who renewed an invitation, and who took over an API key', async () => {
  const app = await mailingShop()
  const { client } = await hire(app, 'Ada', 'owner')
  const { id } = await invite(app, 'Bo', 'owner')
  await createKey(app, 'till', 'reader', await createKey(app, 'erp'))
  skip(app, 1_000)
  await client.post(`/admin/staff/${id}/reset`, {})
  await client.post('/admin/keys/till/adopt', {})
  const readLast = async (type: string) => (await app.node.audit.list({ type, limit: 1 })).items
  expect([...(await readLast('staff')), ...(await readLast('api-key'))]).toMatchObject([
    { subject: 'Bo', actor: { name: 'Ada' }, changes: [{ field: 'invitation' }] },
    { subject: 'till', actor: { name: 'Ada' }, changes: [{ field: 'by', before: 'erp', after: 'Ada' }] },
  ])
})

test('the audit log records every export except that of the catalog', async () => {
  const app = await mailingShop()
  const clerk = await AdminClient.at(app)
  const paths = featureParts.routes
    .flatMap(({ method, path }) => (method === 'get' ? path : []))
    .filter((path) => /\/admin\/.+\/(export|addresses|documents)$/.test(path))
  for (const path of paths) {
    const url = path.includes('month-end') ? `${path}?month=2026-01` : path
    const { status } = await (path.startsWith('/api/')
      ? fetchFrom(app, url, { headers: asAdmin })
      : clerk.get(url))
    expect(status, path).toBe(200)
  }
  expect((await app.node.audit.list({ type: 'export', limit: 50 })).items).toHaveLength(paths.length)
})

test('the audit log contains neither the keys nor the values of a shopper’s metadata', async () => {
  const app = await mailingShop()
  const { token } = await guest(app)
  const item = { sku: 'LAMP', quantity: 1, metadata: { name: 'For Grace' } }
  await fetchFrom(app, '/api/cart/items', { token, json: item })
  const json = { hash: '*', contact, paymentMethod: 'on-delivery', metadata: { 'from Grace': 'yes' } }
  const placed = await fetchFrom(app, '/api/orders', { token, headers: { 'idempotency-key': 'k' }, json })
  const path = `orders/${String(placed.json['id'])}`
  await call(app, path, { method: 'PATCH', json: { metadata: { 'from Grace': 'no' } } })
  await call(app, path, { method: 'DELETE' })
  const { text } = await call(app, 'audit-log?type=order')
  expect(text).toMatch(/lineMetadata.*editedMetadata/)
  expect(text).not.toContain('Grace')
})

test('the audit log shows the end of a long text if the change is at its end', async () => {
  const app = await mailingShop()
  for (const iban of ['DE02', 'LT12']) {
    const { onDelivery } = app.node.payments.settings().value
    const bankTransfer = { enabled: true, instructions: `${'Thank you! '.repeat(30)}IBAN ${iban}` }
    await call(app, 'payment-methods', { method: 'PUT', json: { onDelivery, bankTransfer } })
  }
  expect((await call(app, 'audit-log?limit=1')).json['items']![0]!['changes']).toMatchObject([
    { before: expect.stringMatching(/^….*IBAN DE02$/), after: expect.stringMatching(/^….*IBAN LT12$/) },
  ])
})

test('the audit log records an import that changes only stock', async () => {
  const app = await mailingShop()
  const imported = await call(app, 'import', {
    type: 'text/csv',
    body: 'Handle,Variant SKU,Variant Inventory Qty\nlamp,LAMP,7\n',
  })
  expect(imported.status).toBe(200)
  expect((await call(app, 'stock?sku=LAMP')).json['items']).toMatchObject([{ quantity: 7 }])
  expect((await call(app, 'audit-log?type=stock')).json['items']).toMatchObject([
    { action: 'stock.imported', actor: { name: 'admin' }, changes: [{ field: 'variants', after: '1' }] },
  ])
})

test('the audit log page has readable labels for partial and canceled shipments', async () => {
  const app = await mailingShop()
  const { id } = await order(app, { paymentMethod: 'on-delivery' })
  await call(app, `orders/${id}/shipments`, { json: { reference: 'a', lines: [{ line: 0, quantity: 1 }] } })
  await call(app, `orders/${id}/shipments/1/cancel`, { method: 'POST' })
  const { text } = await (await AdminClient.at(app)).get('/admin/audit-log')
  expect(text).toMatch(/shipment canceled[^]*partially shipped/)
})

test('the audit log records which hold was overridden when staff ship an order that is on hold', async () => {
  const app = await mailingShop()
  const { id } = await order(app)
  const statement = { name: 'Ada', email: contact.email, order: 'S-000001' }
  await app.node.withdrawals.receive({
    id,
    statement,
    orderNumber: 'S-000001',
    account: null,
    periodDays: 14,
  })
  const { client } = await hire(app, 'Pat', 'packer')
  await client.post(`/admin/orders/${id}`, { status: 'shipped', key: 'k', ignoreHolds: 'true' })
  expect((await call(app, 'audit-log?type=order')).json['items']).toMatchObject([
    { action: 'order.shipped' },
    { action: 'order.hold-overridden', actor: { name: 'Pat' }, changes: [{ before: 'withdrawn' }] },
  ])
})

test('the audit log records every changed price of a product with many variants', async () => {
  const app = await mailingShop()
  for (const amount of [100, 1]) {
    const variants = Array.from({ length: 30 }, (_, size) => ({
      sku: `SOCK-${size}`,
      title: `${size}`,
      price: { amount, currency: 'USD' },
    }))
    await call(app, 'products/sock', { method: 'PUT', json: { title: 'Sock', variants } })
  }
  const [entry] = (await app.node.audit.list({ type: 'product', limit: 1 })).items
  expect(entry?.changes.filter(({ after }) => after === '1 USD')).toHaveLength(30)
})
