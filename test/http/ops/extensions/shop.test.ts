/** The shop's API, mail and tokens, as an extension uses them. */

import { expect, test, vi } from 'vitest'
import type { Role, Souk, WritableShop } from '#node/extension.ts'
import { mailRunSetting } from '#node/shop/mail/mail.ts'
import { installExport } from '#test/fixtures/extensions.ts'
import { adminToken, fetchFrom, type ShopOptions } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { contact, mailingShop, order } from '#test/http/shop/mail/mailbox.ts'
import { skip } from '#test/http/staff.ts'
import { hourMs } from '#util/durations.ts'
import { callAdmin } from './buyer.ts'

const mail = { key: 'a', to: contact.email, subject: 'Hello', text: 'Hello' }

/** Returns the shops that the extension `test` gets for an event and for a visitor, and that of `other`. */
async function start(more: (souk: Souk) => void = () => {}, http: ShopOptions['http'] = {}) {
  const shops: WritableShop[] = []
  const create = (name: string, role?: Role) => {
    const setup = (souk: Souk): void => {
      souk.on('shop.opened', (shop) => shops.push(shop))
      souk.route('GET', `/${name}`, (shop) => ({ json: shops.push(shop) }))
      if (name === 'test') more(souk)
    }
    return installExport({ apiVersion: 1, name, role, setup })
  }
  const app = await mailingShop({
    extensions: [[await create('test', 'accountant'), await create('other')]],
    http,
  })
  const { events } = await app.node.feed.read({ after: null, types: ['shop.opened'], limit: 1 })
  await app.app.handleEvent('test', events[0]!, new AbortController().signal)
  for (const path of ['/test', '/other']) await fetchFrom(app, path)
  return { app, ofEvent: shops[0]!, ofVisitor: shops[1]!, ofOther: shops[2]! }
}

test('shop.order omits the email address of an erased customer, and fails if no quorum confirmed the read', async () => {
  const { app, ofEvent: shop } = await start()
  const placed = await order(app)
  await callAdmin(app, 'POST', 'erasures', { email: contact.email })
  expect(await shop.order(placed.id)).toMatchObject({ email: null, createdAt: placed.createdAt })
  vi.spyOn(app.node.orders, 'get').mockResolvedValue({ order: placed, stale: true })
  await expect(shop.order(placed.id)).rejects.toMatchObject({ code: 'no-primary' })
})

test('shop.api is limited to the extension’s declared role, and the extension’s changes appear in the audit log', async () => {
  const addNote = (souk: Souk): void => {
    const notes = souk.defineRecords({
      name: 'notes',
      idField: 'id',
      countMax: 1,
      fields: { id: { type: 'handle', label: 'Id' } },
    })
    souk.on('shop.opened', (shop) => shop.write((batch) => batch.put(notes, { id: 'a' })))
  }
  const { app, ofVisitor: shop, ofOther } = await start(addNote, { adminUrl: 'https://admin.example' })
  const { id } = await order(app)
  expect(await shop.order(id)).toMatchObject({
    isPaid: false,
    email: contact.email,
    lines: [{ product: 'shirt' }],
  })
  const paid = await shop.api('PATCH', `/api/admin/orders/${id}`, {
    body: { status: 'paid', reference: 'a' },
  })
  expect(paid).toMatchObject({ status: 200, body: { status: 'paid' }, etag: expect.any(String) })
  expect((await shop.api('GET', `/api/orders/${id}`)).body).toMatchObject({ id })
  expect(await shop.order(id)).toMatchObject({ isPaid: true })
  const { items } = await app.node.audit.list({ limit: 50 })
  expect(items.filter(({ actor }) => actor.kind === 'extension' && actor.name === 'test')).toMatchObject([
    { action: 'order.paid' },
    { action: 'test:notes.created' },
  ])
  await callAdmin(app, 'PATCH', `orders/${id}`, { status: 'cancelled' })
  expect(await shop.order(id)).toMatchObject({ isPaid: false })
  expect(await shop.order('nonsense')).toBeNull()

  const headers = { authorization: `Bearer ${adminToken}` }
  await expect(shop.api('GET', '/api/admin/keys', { headers })).rejects.toMatchObject({
    status: 403,
    code: 'forbidden',
  })
  for (const path of [
    '/api/orders/../admin/customers',
    '/api/orders/%2e%2e/admin/customers',
    '/api/orders/..\\admin',
    '//a.example/api/products',
    '/admin',
  ])
    await expect(shop.api('GET', path)).rejects.toThrow('must begin with /api/')
  await expect(shop.api('GET', '/api/admin/orders/export')).rejects.toThrow('only JSON')
  await expect(ofOther.api('GET', '/api/products')).rejects.toThrow('needs a `role`')
})

test('shop.mail treats an email as part of a purchase only if it goes to the buyer of a paid order and no visitor triggered it', async () => {
  const budgets = { extensionWrites: { address: { perSecond: 0.001, burst: 5 } } }
  const { app, ofEvent, ofVisitor } = await start(undefined, { budgets })
  const queue = vi.spyOn(app.node.mail, 'queue')
  const { id } = await order(app)
  const send = async (shop: WritableShop, more: object = {}) =>
    (await shop.mail({ ...mail, order: id, ...more })) && queue.mock.lastCall![1].cause
  const whileOff = await send(ofEvent)
  await app.node.settings.update(mailRunSetting, () => ({ id: 'run', after: 0 }))
  const unpaid = await send(ofEvent)
  await callAdmin(app, 'PATCH', `orders/${id}`, { status: 'paid', reference: 'a' })
  expect({
    whileOff,
    unpaid,
    paid: await send(ofEvent),
    stranger: await send(ofEvent, { to: 'eve@example.org' }),
    twoAddresses: await send(ofEvent, { to: 'a@example.org, b@example.org' }),
    byVisitor: await send(ofVisitor),
  }).toEqual({
    whileOff: false,
    unpaid: 'shop',
    paid: 'purchase',
    stranger: 'shop',
    twoAddresses: false,
    byVisitor: 'visitor',
  })
  await expect(send(ofVisitor)).rejects.toMatchObject({ code: 'too-many-requests' })
  await expect(ofVisitor.api('POST', '/api/admin/orders')).rejects.toMatchObject({
    code: 'too-many-requests',
  })
  await expect(send(ofEvent, { links: [{ label: 'A', href: 'javascript:1' }] })).rejects.toThrow('href')
  expect((await (await AdminClient.at(app)).get('/admin/mail')).text).toContain('Hello')
  vi.spyOn(app.node, 'isCopy').mockReturnValue(true)
  expect(await send(ofEvent)).toBe(false)
})

test('a token from shop.sign is valid only for its own extension and purpose, and only until it expires', async () => {
  const { app, ofEvent, ofOther } = await start((souk) =>
    souk.route('GET', '/files', (shop, { query }) => {
      const filename = shop.verify('file', query['token'])
      return filename === null ? null : { download: new Blob(['<script>']), filename }
    }),
  )
  const open = (token: string) => fetchFrom(app, `/files?token=${token}`)
  const token = ofEvent.sign('file', 'Grüße "1"\n.html', hourMs)
  const { text, headers } = await open(token)
  expect({ text, ...Object.fromEntries(headers) }).toMatchObject({
    text: '<script>',
    'cache-control': 'no-store',
    'content-type': 'application/octet-stream',
    'content-disposition':
      'attachment; filename="Gr__e _1__.html"; ' + `filename*=UTF-8''Gr%C3%BC%C3%9Fe%20%221%22%0A.html`,
  })
  for (const wrong of [
    '',
    `${token}a`,
    ofEvent.sign('other', 'a', hourMs),
    ofOther.sign('file', 'a', hourMs),
  ])
    expect((await open(wrong)).status).toBe(404)
  skip(app, hourMs + 1)
  expect((await open(token)).status).toBe(404)
})

test('an extension’s sensitive admin route or form asks staff to log in again if their login is not recent', async () => {
  const { app } = await start((souk) => {
    for (const isSensitive of [true, false])
      souk.adminRoute('POST', `/${isSensitive}`, { permission: 'system', isSensitive }, () => ({
        json: null,
      }))
    const access = {
      read: 'system',
      write: 'system',
      isSensitive: true,
      menu: { section: 'store', label: 'A' },
    } as const
    souk.adminForm('/form', { ...access, fields: {}, load: () => null, save: async () => {} })
  })
  const clerk = await AdminClient.at(app)
  const post = async (path: string) => (await clerk.post(`/admin/ext/test/${path}`, {})).status
  expect(await post('true')).toBe(200)
  skip(app, hourMs / 2)
  expect({ route: await post('true'), form: await post('form'), plain: await post('false') }).toEqual({
    route: 401,
    form: 401,
    plain: 200,
  })
})
