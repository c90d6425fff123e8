/** The endpoints, forms and emails of orders that staff create, edit and exchange. */

import { parse } from 'csv-parse/sync'
import { expect, test } from 'vitest'
import { toOrder } from '#http/ops/extensions/shop.ts'
import { configure } from '#test/fixtures/checkout.ts'
import { asAdmin, fetchFrom, followLink, type TestNode, type TestRequest } from '#test/fixtures/shop.ts'
import { ada } from '#test/fixtures/shopper.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { contact, mailingShop, readMails } from '#test/http/shop/mail/mailbox.ts'
import type { OrderId, Sku } from '#util/ids.ts'

const usd = (amount: number) => ({ amount, currency: 'USD' })

function call(app: TestNode, path: string, json: object, headers = {}, more: TestRequest = {}) {
  return fetchFrom(app, `/api/admin/orders${path}`, { json, headers: { ...asAdmin, ...headers }, ...more })
}

test('an edit can refer to an order’s line by SKU even after its product was deleted', async () => {
  const app = await mailingShop()
  const body = { lines: [{ sku: 'LAMP', quantity: 2, unitPrice: usd(4_000) }], contact }
  const { json } = await call(app, '', body, { 'Idempotency-Key': 'a' })
  const deletion = { method: 'DELETE', headers: { ...asAdmin, 'If-Match': '*' } }
  expect((await fetchFrom(app, '/api/admin/products/lamp', deletion)).status).toBeLessThan(300)
  const lines = [{ sku: 'LAMP', quantity: 1 }]
  const edited = await call(app, `/${String(json['id'])}/lines?dryRun`, { lines }, {}, { method: 'PUT' })
  expect(edited.json).toMatchObject({ total: usd(4_900) })
})

test('the API creates, edits and exchanges an order, and the customer gets one email for each step', async () => {
  const app = await mailingShop()
  await configure(app.node)
  const body = { lines: [{ sku: 'LAMP', quantity: 1, unitPrice: usd(4_000) }], contact }
  const { json: preview } = await call(app, '?dryRun', body)
  expect([preview['total'], (await call(app, '', body)).status]).toMatchObject([usd(4_900), 400])
  const created = await call(app, '', { ...body, total: preview['total'] }, { 'Idempotency-Key': 'a' })
  expect([created.status, created.json]).toMatchObject([201, { paymentInstructions: { amount: usd(4_900) } }])
  const id = String(created.json['id']) as OrderId
  const lines = { lines: [{ sku: 'LAMP', quantity: 2 }] }
  expect((await call(app, `/${id}/lines`, lines, {}, { method: 'PUT' })).status).toBe(400)
  const edited = await call(
    app,
    `/${id}/lines`,
    lines,
    { 'If-Match': created.headers.get('etag') },
    { method: 'PUT' },
  )
  expect(edited.json).toMatchObject({
    total: usd(9_300),
    history: { 2: { previous: { total: usd(4_900) } } },
  })
  for (const _ of [1, 2])
    await fetchFrom(app, `/api/admin/orders/${id}/payment-requests`, {
      method: 'POST',
      headers: { ...asAdmin, 'Idempotency-Key': 'b' },
    })
  const requests = await readMails(app)
  expect(requests.map(({ subject }) => subject).slice(2)).toEqual(['Payment for order S-000001'])
  for (const { text } of requests) expect(text).toContain('Please pay $93.00 by bank')
  await app.node.orders.change(id, { to: 'paid', reference: 'a' })
  await app.node.orders.change(id, { to: 'shipped' })
  const even = { returns: [{ line: 0, quantity: 1 }], lines: [{ sku: 'LAMP', quantity: 1 }] }
  expect((await call(app, `/${id}/exchanges?dryRun`, even)).json['balance']).toMatchObject(usd(0))
  const exchange = { ...even, lines: [{ sku: 'LAMP', quantity: 1, unitPrice: usd(12_999) }] }
  const { json } = await call(app, `/${id}/exchanges`, exchange, { 'Idempotency-Key': 'c' })
  expect(json).toMatchObject({
    exchangeFor: { order: id },
    paid: usd(4_400),
    balance: usd(9_899),
    contact: { email: contact.email },
  })

  const { text: csv } = await fetchFrom(app, '/api/admin/orders/export?format=csv', { headers: asAdmin })
  expect(parse(csv, { columns: true, bom: true })).toMatchObject([
    { Paid: '0.00', 'Paid at': '', 'Exchange for': 'S-000001', 'Exchange offset': '44.00' },
    { Paid: '93.00', Refunded: '0.00', 'Refunded at': '', 'Exchange offset': '-44.00' },
  ])

  const mails = await readMails(app)
  expect(mails.map(({ subject }) => subject)).toEqual([
    'Order S-000001 confirmed',
    'Order S-000001 was changed',
    expect.stringContaining('Payment received'),
    expect.stringContaining('S-000001'),
    'Order S-000002 confirmed',
  ])
  const amounts = mails.map(({ text }) => /Please pay (\S+) by bank/.exec(text)?.[1])
  expect(amounts).toEqual([undefined, undefined, undefined, undefined, '$98.99'])
  expect(mails[0]?.text.includes('Ada Lovelace')).toBe(true)
  expect(await readMails(app, 'merchant')).toEqual([])

  // The $44 that paid for the exchange must not be shown to the customer as a refund.
  await call(
    app,
    `/${id}/refunds`,
    { lines: [{ line: 0, quantity: 1 }], reference: 'r' },
    { 'Idempotency-Key': 'd' },
  )
  const refund = (await readMails(app)).at(-1)!.text
  expect(refund).toContain('$44.00')
  expect(refund).not.toContain('$88.00')
  const { pathname, search } = new URL(/http\S+\?token=\S+/.exec(refund)![0])
  const page = (await followLink(app, pathname + search)).text.replace(/(<[^>]+>|\s)+/g, ' ')
  expect(page).toMatch(
    /Order S-000002 replaces 1 × .* Paid \$93.00 Used for an exchange \$44.00 Refunded \$44.00/,
  )
})

test('the order form saves only with a delivery address and the current total, and a double submission saves once', async () => {
  const app = await mailingShop()
  await configure(app.node)
  const clerk = await AdminClient.at(app)
  const path = '/admin/orders/new'
  const empty = readFormFields((await clerk.get(path)).text, 'draft')
  const add = /name="add"\s+value="([^"]+)"/.exec((await clerk.post(path, { ...empty, q: 'lamp' })).text)![1]!
  const form = {
    ...readFormFields((await clerk.post(path, { ...empty, add })).text, 'draft'),
    'price-0': '40',
  }
  expect((await clerk.post(path, { ...form, name: 'Ada', confirm: '4900' })).status).toBe(400)
  const stale = await clerk.post(path, { ...form, ...ada, confirm: '5890' })
  expect(stale.status).toBe(409)
  expect(stale.text).toContain('The total has changed')
  const sent = await Promise.all([1, 2].map(() => clerk.post(path, { ...form, ...ada, confirm: '4900' })))
  const { items } = await app.node.orders.list({ limit: 5 })
  expect(sent.map(({ headers }) => headers.get('location'))).toEqual(
    [1, 2].map(() => `/admin/orders/${items[0]?.id}`),
  )
  expect(items).toHaveLength(1)

  const editPath = `/admin/orders/${items[0]?.id}/edit`
  const edit = {
    ...readFormFields((await clerk.get(editPath)).text, 'draft'),
    'quantity-0': '2',
    confirm: '9300',
  }
  for (const _ of [1, 2]) expect((await clerk.post(editPath, edit)).status).toBe(303)
  const late = await clerk.post(editPath, { ...edit, 'quantity-0': '3' })
  expect(late.status).toBe(409)
  expect(readFormFields(late.text, 'draft')['quantity-0']).toBe('2')
})

test('an erased guest’s parcel can’t be exchanged, because the new order would have no address', async () => {
  const app = await mailingShop()
  const lines = [{ sku: 'LAMP', quantity: 1 }]
  const id = String(
    (await call(app, '', { lines, contact }, { 'Idempotency-Key': 'a' })).json['id'],
  ) as OrderId
  await app.node.orders.change(id, { to: 'shipped' })
  await app.node.orders.change(id, { to: 'paid', reference: 'paid' })
  await app.node.erasures.erase(contact.email)
  const exchange = { returns: [{ line: 0, quantity: 1 }], lines }
  const { status } = await call(app, `/${id}/exchanges`, exchange, { 'Idempotency-Key': 'b' })
  const page = await (await AdminClient.at(app)).get(`/admin/orders/${id}/exchange`)
  expect(status).toBe(409)
  expect(page.status).toBe(409)
})

test('the order form finds a customer by search, and the exchange form preselects the order’s only item for return', async () => {
  const app = await mailingShop()
  const body = { lines: [{ sku: 'LAMP', quantity: 1 }], contact }
  const id = String((await call(app, '', body, { 'Idempotency-Key': 'a' })).json['id']) as OrderId
  const clerk = await AdminClient.at(app)
  const path = '/admin/orders/new'
  const form = { ...readFormFields((await clerk.get(path)).text, 'draft'), company: 'Other', note: 'Soon' }
  const found = await clerk.post(path, { ...form, customerQuery: 'lovelace' })
  const customer = /name="customer"\s+value="([^"]+)"/.exec(found.text)![1]!
  const chosen = readFormFields((await clerk.post(path, { ...form, customer })).text, 'draft')
  expect(chosen).toMatchObject({ email: contact.email, name: contact.name, company: '', note: 'Soon' })

  await app.node.orders.change(id, { to: 'shipped' })
  const { text } = await clerk.get(`/admin/orders/${id}/exchange`)
  expect(readFormFields(text, 'draft')['returned-0']).toBe('1')
  expect(text).toContain('class="thumb"')
})

test('staff can use the admin’s forms to change an item’s size and custom text, change the payment method, and undo an exchange', async () => {
  const app = await mailingShop()
  const { orders, catalog } = app.node
  const body = { lines: [{ sku: 'SHIRT-S', quantity: 1, metadata: { Print: 'ADA 7' } }], contact }
  const id = String((await call(app, '', body, { 'Idempotency-Key': 'a' })).json['id']) as OrderId
  const read = async () => (await orders.get(id)).order
  await orders.pack([await read()])
  const clerk = await AdminClient.at(app)
  const path = `/admin/orders/${id}`
  const shown = readFormFields((await clerk.get(`${path}/edit`)).text, 'draft')
  expect(shown['text0_0-0']).toBe('ADA 7')
  const small = catalog.variantsBySku('SHIRT-S' as Sku, 1)[0]!.id
  const added = await clerk.post(`${path}/edit`, { ...shown, 'variant-0': small, add: small })
  expect(readFormFields(added.text, 'draft')).toMatchObject({ 'quantity-0': '1', 'quantity-1': '1' })
  const variant = catalog.variantsBySku('SHIRT-M' as Sku, 1)[0]!.id
  const form = { ...shown, 'variant-0': variant, 'text0_0-0': 'ADA 8', ignorePacking: 'true' }
  const confirm = /name="confirm" value="(\d+)"/.exec((await clerk.post(`${path}/edit`, form)).text)![1]!
  await clerk.post(`${path}/edit`, { ...form, confirm })
  const total = Number(confirm)
  const withoutExtensions = { node: app.node, fills: new Map() } as never
  expect(toOrder(withoutExtensions, 'test', await read())).toMatchObject({
    lines: [{ sku: 'SHIRT-M' }],
    total,
    balance: total,
  })
  expect((await clerk.get('/admin/orders?sort=newest')).text).toContain(`$${(total / 100).toFixed(2)}`)

  const { revision = '' } = readFormFields((await clerk.get(path)).text, 'cancelled')
  await clerk.post(`${path}/payment-method`, { revision, paymentMethod: 'on-delivery' })
  expect((await readMails(app)).at(-1)!.text).toMatch(/when you receive[^]*ADA 8/)
  const setMethod = (paymentMethod: string) =>
    call(app, `/${id}/payment-method`, { paymentMethod }, {}, { method: 'PUT' })
  expect((await setMethod('online')).status).toBe(409)
  expect((await setMethod('bank-transfer')).json['current']).toMatchObject({
    lines: [{ line: 1 }],
    total: usd(total),
  })

  await orders.change(id, { to: 'paid', reference: 'a' })
  const { user } = await orders.change(id, { to: 'shipped' })
  const exchange = { returns: [{ line: 1, quantity: 1 }], lines: [{ sku: 'SHIRT-M', quantity: 1 }] }
  const second = String(
    (await call(app, `/${id}/exchanges`, exchange, { 'Idempotency-Key': 'b' })).json['id'],
  )
  expect((await orders.cancel(user, second as OrderId)).holds).toEqual(['cancellation-requested'])
  const cancellation = readFormFields((await clerk.get(`/admin/orders/${second}`)).text, 'cancelled')
  expect(cancellation).toHaveProperty('voidsReturn')
  await clerk.post(`/admin/orders/${second}`, { ...cancellation, voidsReturn: 'true' })
  expect(toOrder(withoutExtensions, 'test', await read())).toMatchObject({
    lines: [{ sku: 'SHIRT-M' }],
    total,
    balance: 0,
  })
  expect((await readMails(app)).map(({ text }) => text).join()).not.toContain('a refund')

  const { json: third } = await call(app, `/${id}/exchanges`, exchange, { 'Idempotency-Key': 'c' })
  await call(app, `/${String(third['id'])}/cancel`, {})
  const { length } = await readMails(app)
  await call(app, `/${String(third['id'])}/reopen`, {})
  const reopening = (await readMails(app)).slice(length).map(({ text }) => text)
  expect(reopening).toEqual([expect.stringMatching(/reopened[^]*From returned items/)])
  expect(reopening[0]).not.toContain('Please pay')
})

test('the emails about a credit, an exchange and its later changes tell the customer what is due or refunded, and why', async () => {
  const app = await mailingShop()
  const { catalog, orders, staffOrders } = app.node
  const variant = catalog.variantsBySku('LAMP' as Sku, 1)[0]!.id
  const lamps = (unitPrice: number, quantity = 1) => [{ variant, quantity, unitPrice }]
  const readLast = async () => (await readMails(app)).at(-1)!.text.replaceAll(/\s+/g, ' ')
  const draft = { lines: lamps(4_000, 2), contact, paymentMethod: 'bank-transfer' } as const
  const { id } = await staffOrders.create(draft, 'a', 'Zoë')
  const lines = [{ line: 0, quantity: 1 }]
  await orders.change(id, { to: 'credited', lines })
  expect(await readLast()).toContain('Please pay $49.00')
  await orders.change(id, { to: 'paid', reference: 'a' })
  const entry = (await orders.change(id, { to: 'shipped' })).history.length
  const exchange = await staffOrders.create(
    { lines: lamps(4_000), exchange: { order: id, lines } },
    'b',
    'Zoë',
  )
  expect(await readLast()).toContain('credited you $44.00. Please send those items back')
  const edit = { order: exchange.id, revision: exchange.history.length }
  await staffOrders.edit({ lines: lamps(3_000), edit }, 'Zoë')
  expect(await readLast()).toContain('a refund of $11.00 for order S-000001')
  // A request that staff have declined can be made again.
  for (const _ of [1, 2]) {
    await orders.cancel(exchange.user, exchange.id)
    expect((await orders.get(exchange.id)).order.holds).toEqual(['cancellation-requested'])
    await orders.releaseHold(exchange.id, 'cancellation-requested')
  }
  await orders.change(id, { to: 'voided', entry })
  expect(await readLast()).toMatch(/\$33.00 is due.* the return for order S-000001 no longer pays/)
})
