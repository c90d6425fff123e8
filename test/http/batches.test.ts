/** One record that fails stops no export, feed, print or index, and is named. */

import { randomUUID } from 'node:crypto'
import * as fc from 'fast-check'
import { strFromU8, unzipSync } from 'fflate'
import { expect, test } from 'vitest'
import { I18n } from '#http/core/ui/i18n/messages.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { batchLengthMin } from '#node/shop/orders/search/order-index.ts'
import { featureParts } from '#server/features.ts'
import { failOn, longText } from '#test/fixtures/failed-items.ts'
import { buyerContact, buyLamps, configure } from '#test/fixtures/invoices.ts'
import { asAdmin, fetchFrom, guest, lamp, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { cases } from '#test/harness/settings.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { stubPdfs } from '#test/http/shop/invoices/documents.ts'
import { readMails } from '#test/http/shop/mail/mailbox.ts'
import type { OrderId } from '#util/ids.ts'
import { formatMessage } from '#util/message.ts'

const get = async (app: TestNode, path: string) => {
  const response = await app.app.fetch(new Request(app.url + path, { headers: asAdmin }), {})
  expect({ path, status: response.status }).toEqual({ path, status: 200 })
  return Buffer.from(await response.bytes())
}
const getText = async (app: TestNode, path: string) => String(await get(app, path))
const readTrouble = ({ node }: TestNode) =>
  node.failedItems.listTroubles('n1').map(({ sentence }) => formatMessage(sentence))[0]

/** Starts a shop with three paid orders. */
async function setUp() {
  const { app, cluster } = await stockedShop()
  cluster.mayLog = /an item has failed/
  await configure(app)
  const orders = await Array.fromAsync({ length: 3 }, () => buyLamps(app))
  return { app, cluster, orders }
}

/** Makes a field of the second record throw, in every page or list that `owner[name]` returns. */
function breakSecond(owner: object, name: string, field: string): void {
  const methods = owner as Record<
    string,
    (...parameters: unknown[]) => Promise<object[] | { items: object[] }>
  >
  const read = methods[name]!.bind(owner)
  methods[name] = async (...parameters) => {
    const result = await read(...parameters)
    Object.defineProperty((Array.isArray(result) ? result : result.items)[1] ?? {}, field, {
      enumerable: true,
      get: () => {
        throw new TypeError('an injected failure')
      },
    })
    return result
  }
}

test.for([
  ['orders/export', 'orders', 'list', 'contact', 'S'],
  ['orders/export?format=jsonl', 'orders', 'list', 'contact', 'S'],
  ['shipments/addresses', 'orders', 'pack', 'contact', 'S'],
  ['invoices/export', 'invoices', 'list', 'buyer', 'INV'],
  ['invoices/export?format=jsonl', 'invoices', 'list', 'buyer', 'INV'],
] as const)(
  '%s names a record that fails, and has the others',
  async ([path, service, method, field, prefix]) => {
    const { app } = await setUp()
    breakSecond(app.node[service], method, field)
    const lines = (await getText(app, `/api/admin/${path}`)).trim().split('\n')
    const error = `ERROR: Souk could not export ${prefix}-000002`
    expect(lines.at(-2)).toBe(JSON.stringify(path.endsWith('jsonl') ? { error } : error))
    expect([lines.at(-3), lines.at(-1)].join()).toMatch(/(-000001.*-000003)|(-000003.*-000001)/)
    expect(readTrouble(app)).toContain(`: ${prefix}-000002`)
  },
)

test('the list in a month’s archive names a document that fails', async () => {
  const { app } = await setUp()
  stubPdfs()
  breakSecond(app.node.invoices, 'list', 'buyer')
  const files = Object.entries(unzipSync(await get(app, '/api/admin/month-end/documents')))
  const [, list] = files.find(([name]) => name.startsWith('documents-'))!
  expect(strFromU8(list)).toMatch(/INV-000001.*\n"ERROR: Souk could not export INV-000002"\nINV-000003/)
})

test('the product feed leaves out and reports a product that fails, and has it again once it works', async () => {
  const { app } = await setUp()
  using spy = failOn(URL, 'parse', (url: string) => url.includes('shirt.jpg'))
  const feed = await getText(app, '/feeds/google.xml')
  expect(feed).toMatch(/Brass Lamp[^]*<\/rss>/)
  expect(feed).not.toContain('Linen Shirt')
  expect(readTrouble(app)).toContain('/feeds: shirt')
  spy.mockRestore()
  expect(await getText(app, '/feeds/google.xml')).toContain('Linen Shirt')
  expect(readTrouble(app)).toBeUndefined()
})

test.for(['loaded', 'serialized'])(
  'the event feed has an event that can’t be %s, with empty data',
  async (step) => {
    const { app } = await setUp()
    const read = async () =>
      JSON.parse(await getText(app, '/api/admin/events?types=order.paid')).items as { id: string }[]
    const before = await read()
    const bad = Number(before[1]!.id)
    using _spy =
      step === 'loaded'
        ? failOn(app.host.parts.shop.events, 'listBatch', (number: number) => number === bad)
        : failOn(featureParts.events, 'serialize', ({ number }: { number: number }) => number === bad)
    expect(await read()).toMatchObject([before[0], { id: String(bad), type: 'order.paid' }, before[2]])
    expect((await read())[1]).toHaveProperty('data', {})
    expect(readTrouble(app)).toContain(`event ${bad}`)
  },
)

test.for([
  ['slip', 'S'],
  ['invoice', 'INV'],
] as const)('printing several pages of the kind %s names a page that fails', async ([sheet, prefix]) => {
  const { app, orders } = await setUp()
  const clerk = await AdminClient.at(app)
  let count = 0
  const marker = sheet === 'slip' ? 'sheet.slip' : 'sheet.buyer'
  using _t = failOn(I18n.prototype, 't', (name: string) => name === marker && (count += 1) === 2)
  const picks = Object.fromEntries(orders.map(({ id }) => [`pick.${id}`, 'on']))
  const { text } = await clerk.post('/admin/orders/print', { ...picks, sheet })
  expect(text).toContain(`could not create the page for ${prefix}-000002`)
  for (const other of ['000001', '000003']) expect(text).toContain(`${prefix}-${other}`)
})

test('the list of emails leaves out and reports an email that fails', async () => {
  const { app } = await setUp()
  const isBad = (name: string, values?: { number?: string }) =>
    name.startsWith('mail.') && values?.number === 'S-000002'
  using _t = failOn(I18n.prototype, 't', isBad)
  const subjects = (await app.node.mail.previews.list()).items.map(({ mail }) => mail.subject).join()
  expect(subjects).toMatch(/S-000003.*S-000001/)
  expect(readTrouble(app)).toContain('email preview: event')
})

test('a product whose text can’t be indexed is reported, and other products are found', async () => {
  const { app } = await setUp()
  await getText(app, '/api/products?q=lamp')
  const { dictionary } = app.host.stores.shop.textIndex
  using _intern = failOn(dictionary, 'intern', (term: string) => term === 'zebra')
  for (const title of ['zebra', 'okapi']) {
    const json = { title, variants: [{ ...lamp.variants[0], sku: title }] }
    await fetchFrom(app, `/api/admin/products/${title}`, { method: 'PUT', headers: asAdmin, json })
  }
  expect(await getText(app, '/api/products?q=okapi')).toContain('"handle":"okapi"')
  expect(readTrouble(app)).toContain('search: zebra')
})

test('an order whose search entry can’t be computed is found by its words, and stops no indexing', async () => {
  const { app, orders } = await setUp()
  const { connections, shop } = app.host.stores
  connections.shop.run(
    `UPDATE order_contacts SET contact = json_set(contact, '$.email', 1, '$.name', 'Zebra')
      WHERE log_index = (SELECT log_index FROM orders WHERE id = ?)`,
    orders[0]!.id,
  )
  shop.transaction(({ orders: table }) => table.index.addBatch())
  const found = connections.shop.column("SELECT contact LIKE '%zebra%' FROM order_texts ORDER BY log_index")
  expect(found).toEqual([1, 0, 0])
})

test(
  'no batch fails on orders and products whose fields are filled with generated text',
  { timeout: 300_000 },
  async () => {
    const { app } = await stockedShop()
    await configure(app)
    stubPdfs()
    const texts = await fc.sample(longText, { numRuns: cases(200, batchLengthMin) })
    const ids: OrderId[] = []
    for (const [index, text] of texts.entries()) {
      const sku = `SKU-${index}`
      const variants = [{ ...lamp.variants[0], sku, options: { [text(50)]: text(200) } }]
      const names = { title: text(200), description: text(5_000), vendor: text(100), category: text(100) }
      // The API refuses a tag with a comma.
      const tags = [text(50).replaceAll(',', ';')]
      const put = { method: 'PUT', headers: asAdmin, json: { ...names, tags, variants } }
      const product = await fetchFrom(app, `/api/admin/products/item-${index}`, put)
      expect(product).toMatchObject({ status: 200 })
      const { token, user } = await guest(app)
      const metadata = { key: text(500) }
      expect(
        await fetchFrom(app, '/api/cart/items', { token, json: { sku, quantity: 1, metadata } }),
      ).toMatchObject({ status: 200 })
      const place = { name: text(200), address: text(1_000), city: text(200), region: text(200) }
      const contact = { ...buyerContact, ...place, company: text(200), phone: text(40) }
      // Place the order below the HTTP API, whose checks of an address would refuse some of these texts.
      const request = { key: randomUUID(), hash: '*', contact, note: text(2_000), metadata }
      const { order }: { order: OrderRecord } = await app.node.orders.place(user as never, request)
      expect(order).toMatchObject({ status: 'placed' })
      await app.node.orders.change(order.id, { to: 'paid', reference: text(100) })
      ids.push(order.id)
    }
    const exports = ['orders/export', 'invoices/export', 'export'].flatMap((path) => [
      path,
      `${path}?format=jsonl`,
    ])
    const others = [
      'shipments/addresses',
      'shipments/pick-list',
      'month-end/documents',
      'events',
      'orders?q=x',
      'audit-log?q=x',
    ]
    for (const path of [...exports, ...others]) await get(app, `/api/admin/${path}`)
    for (const path of ['/feeds/google.xml', '/sitemap.xml', '/api/products?q=x']) await get(app, path)
    const clerk = await AdminClient.at(app)
    const picks = Object.fromEntries(ids.slice(0, 50).map((id) => [`pick.${id}`, 'on']))
    for (const sheet of ['slip', 'invoice'])
      expect((await clerk.post('/admin/orders/print', { ...picks, sheet })).text).toContain('S-000002')
    expect((await readMails(app)).length).toBeGreaterThan(0)
    await expect.poll(() => app.host.stores.shop.orders.index.isDue()).toBe(false)
    expect(readTrouble(app)).toBeUndefined()
  },
)
