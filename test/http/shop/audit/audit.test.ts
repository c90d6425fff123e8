import { hash } from 'node:crypto'
import { expect, test } from 'vitest'
import { featureParts } from '../../../../http/shop/features.ts'
import { asAdmin, fetchFrom, type TestNode, type TestRequest } from '../../../fixtures/shop.ts'
import { AdminClient } from '../../admin-client.ts'
import { hire } from '../../staff.ts'
import { contact, mailingShop, order } from '../mail/mailbox.ts'

function call(app: TestNode, path: string, request: TestRequest = {}) {
  return fetchFrom(app, `/api/admin/${path}`, { headers: asAdmin, ...request })
}

test('it has the key that changed the bank details, and no secret', async () => {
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
  for (const shown of ['"erp.role"', '"erp.url"', '"5 USD"']) expect(text).toContain(shown)
  for (const secret of ['s3cret', String(webhook['secret']), hash('sha256', String(key['key']), 'base64url')])
    expect(text).not.toContain(secret)
})

test('it has what was done to an order, and nothing that an erasure would have to remove', async () => {
  const app = await mailingShop()
  const { id } = await order(app)
  const clerk = await AdminClient.at(app)
  await call(app, `orders/${id}/contact`, { method: 'PUT', json: { ...contact, name: 'Ada King' } })
  await clerk.post(`/admin/orders/${id}/notes`, { text: 'Ada has called' })
  await call(app, `orders/${id}/cancel`, { method: 'POST' })
  await clerk.get(`/admin/orders/export?q=${contact.email}`)
  await call(app, 'erasures', { json: { email: contact.email } })
  const { json, text } = await call(app, 'audit-log?limit=5')
  expect(json['items']).toMatchObject([
    { action: 'customer.erased' },
    { action: 'export.downloaded', subject: 'orders', actor: { name: 'Zoë' } },
    { action: 'order.cancelled', subject: 'S-000001' },
    { action: 'order.note-added' },
    { action: 'order.updated', changes: [{ field: 'contact.name', before: null, after: null }] },
  ])
  expect(text).not.toMatch(/ada/i)
  expect((await clerk.get('/admin/audit-log?type=order')).text).toContain('note added')
})

test('it has who hired and removed a person, without the password', async () => {
  const app = await mailingShop()
  const { id } = await hire(app, 'Pat', 'packer')
  await call(app, `staff/${id}`, { method: 'DELETE' })
  const { json, text } = await call(app, 'audit-log?type=staff')
  expect(json['items']).toMatchObject([
    { action: 'staff.deleted', subject: 'Pat', actor: { kind: 'admin-token' } },
    { action: 'staff.updated', actor: { id }, changes: [{ field: 'password', after: null }] },
    { action: 'staff.created', changes: [{ after: 'Pat' }, { after: 'packer' }] },
  ])
  expect(text).not.toContain('scrypt')
})

test('each export but the catalog’s is recorded', async () => {
  const app = await mailingShop()
  const clerk = await AdminClient.at(app)
  const paths = featureParts.routes
    .flatMap(({ method, path }) => (method === 'get' ? path : []))
    .filter((path) => /\/admin\/.+\/(export|addresses)$/.test(path))
  for (const path of paths) {
    const url = path.includes('month-end') ? `${path}?month=2026-01` : path
    const { status } = await (path.startsWith('/api/')
      ? fetchFrom(app, url, { headers: asAdmin })
      : clerk.get(url))
    expect([path, status]).toEqual([path, 200])
  }
  expect((await app.node.audit.list({ type: 'export', limit: 50 })).items).toHaveLength(paths.length)
})
