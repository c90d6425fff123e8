/** Imports in the admin UI: preview first, then confirm without a second upload. */

import { describe, expect, test, vi } from 'vitest'
import { previewFilesMax } from '#features/imports/preview-files.ts'
import { writeCatalog } from '#node/shop/catalog/commands.ts'
import { imageCopyAuthor } from '#node/shop/catalog/product.ts'
import { asAdmin, fetchFrom, guest, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { merge } from '#test/fixtures/stores.ts'
import { createWorkbook } from '#test/fixtures/workbook.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'

const file =
  'Handle,Title,Variant SKU,Variant Price\nlamp,Brass Lamp,LAMP,116.99\ncup,Cup,CUP,5\nbad,Bad,BAD,free\n'

/** Generous, for busy machines. */
const pollOptions = { timeout: 10_000 }

async function preview(
  clerk: AdminClient,
  app: TestNode,
  text: string | Uint8Array<ArrayBuffer> = file,
  more = {},
): Promise<string> {
  const data = new FormData()
  for (const [name, value] of Object.entries({ key: 'k', dryRun: 'true', ...more })) data.set(name, value)
  data.set('file', new File([text], 'x.csv'))
  const upload = { method: 'POST', body: data, headers: clerk.headers() }
  const response = await app.app.fetch(new Request(`${app.url}/admin/import`, upload))
  const address = response.headers.get('location') ?? ''
  await vi.waitFor(
    async () => expect((await clerk.get(address)).text).toMatch(/data-state="(done|failed)"/),
    pollOptions,
  )
  return address
}

test('the import preview shows price changes and errors, and confirming it on any node imports the file exactly once', async () => {
  const { apps } = await stockedShop({ nodes: 2 })
  const [one, other] = apps as [TestNode, TestNode]
  const clerk = await AdminClient.at(one)
  const address = await preview(clerk, one)
  const { text } = await clerk.get(address, other)
  for (const seen of ['$129.99 → $116.99', 'Line 4', 'is not a price', 'Import 2 products', '1 line skipped'])
    expect(text).toContain(seen)
  expect(one.node.catalog.version()).toBe(3)
  const imported = (await clerk.post(address, {}, other)).headers.get('location') ?? ''
  expect(imported).toMatch(/^\/admin\/imports\//)
  await vi.waitFor(
    async () => expect((await clerk.get(imported, other)).text).toContain('data-state="done"'),
    pollOptions,
  )
  const cup = await fetchFrom(one, '/api/admin/products/cup', { headers: asAdmin })
  expect(cup.json['title']).toBe('Cup')
  expect((await clerk.post(address, {}, one)).headers.get('location')).toBe(imported)
  expect((await clerk.get(address)).text).toContain(`<a href="${imported}">imported</a>`)
})

test('staff choose a workbook’s sheet and then its decimal mark at any node, without uploading it again', async () => {
  const [app, other] = (await stockedShop({ nodes: 2 })).apps as [TestNode, TestNode]
  const clerk = await AdminClient.at(app)
  const workbook = createWorkbook({
    Notes: [['Ask Anna']],
    Prices: [
      ['SKU', 'Price'],
      ['LAMP', '1.200'],
    ],
  })
  const choose = async (address: string, form: { [name: string]: string }, expected: string) => {
    const next = (await clerk.post(address, form, other)).headers.get('location') ?? ''
    await expect.poll(async () => (await clerk.get(next)).text, pollOptions).toContain(expected)
    return next
  }
  const first = await preview(clerk, app, new Uint8Array(workbook))
  const question = (await clerk.get(first)).text
  expect(question).toMatch(/<h1>Choose a sheet<[^]*<option value="Prices"/)
  expect(question).not.toContain('Preview failed')
  const second = await choose(first, { sheet: 'Prices' }, 'can mean 1.2 or 1200')
  await choose(
    second,
    { kind: 'products', sheet: 'Prices', decimalMark: 'comma', encoding: '' },
    '→ $1,200.00',
  )
})

describe('a confirmed import', () => {
  async function setUp() {
    const { app } = await stockedShop()
    const clerk = await AdminClient.at(app)
    const admin = (path: string, options = {}) =>
      fetchFrom(app, `/api/admin/${path}`, { headers: asAdmin, ...options })
    const load = (body: string) => admin('import', { body, type: 'text/csv' })
    const confirm = async (address: string): Promise<string> => {
      const imported = (await clerk.post(address, {})).headers.get('location') ?? ''
      await expect.poll(async () => (await clerk.get(imported)).text).toMatch(/data-state="(done|failed)"/)
      return (await clerk.get(imported)).text
    }
    const count = async (sku: string) => (await admin(`stock/${sku}`)).json['quantity']
    return { app, clerk, admin, load, confirm, count }
  }

  test('skips and names the products that were changed, created or deleted since its preview', async () => {
    const { app, clerk, admin, load, confirm } = await setUp()
    await load('Handle,Title,Variant Price\nmug,Mug,4\nsocks,Socks,9\nhat,Hat,9\n')
    const address = await preview(
      clerk,
      app,
      'Handle,Title,Variant Price\nmug,Mug,5\nsocks,Socks,9\nhat,Hat,8\ncup,Cup,3.50\n',
    )
    expect((await clerk.get(address)).text).toMatch(/Cup[^]*<strong>Price<\/strong>: \$3\.50/)
    await load('Handle,Title,Variant Price\nsocks,Wool socks,12\ncup,Tea cup,6\n')
    await admin('products/hat', { method: 'DELETE' })
    const result = await confirm(address)
    expect(result).toContain('0 products created · 1 updated · 0 unchanged · 3 lines skipped')
    for (const handle of ['socks', 'hat', 'cup'])
      expect(result).toContain(`product ${handle} has changed since the preview`)
    expect((await admin('products/mug')).json).toMatchObject({ variants: [{ price: { amount: 500 } }] })
    expect((await admin('products/socks')).json['title']).toBe('Wool socks')
    expect((await admin('products/cup')).json['title']).toBe('Tea cup')
    expect((await admin('products/hat')).status).toBe(404)
  })

  test('keeps and names the stock of a variant that was sold since its preview, and sets the others', async () => {
    const { app, clerk, admin, load, confirm, count } = await setUp()
    await load('SKU,Quantity\nLAMP,1\nSHIRT-S,3\nSHIRT-M,3\n')
    const address = await preview(
      clerk,
      app,
      'SKU,Quantity,Inventory policy\nLAMP,1,deny\nSHIRT-S,8,deny\nSHIRT-M,8,deny\n',
    )
    const { token } = await guest(app)
    for (const sku of ['LAMP', 'SHIRT-M'])
      await fetchFrom(app, '/api/cart/items', { token, json: { sku, quantity: 1 } })
    await fetchFrom(app, '/api/orders', { token, headers: { 'idempotency-key': 'k' }, json: { hash: '*' } })
    await admin('stock/SHIRT-S', { method: 'PATCH', json: { allowsOversell: true } })
    const result = await confirm(address)
    expect(result).toMatch(/Line 2[^]*stock of LAMP has changed[^]*Line 4[^]*stock of SHIRT-M has changed/)
    expect({ lamp: await count('LAMP'), medium: await count('SHIRT-M') }).toEqual({ lamp: 0, medium: 2 })
    expect((await admin('stock/SHIRT-S')).json).toMatchObject({ quantity: 8, allowsOversell: true })
  })

  test('changes a product whose images were only copied since its preview', async () => {
    const { app, clerk, admin, confirm } = await setUp()
    const address = await preview(clerk, app, 'SKU,Price\nLAMP,5\n')
    const changes = [merge('lamp', { images: [{ src: '/pictures/copy', alt: '' }] })]
    await app.host.parts.log.submit(writeCatalog, { changes, by: imageCopyAuthor })
    expect(await confirm(address)).toContain('1 updated')
    expect((await admin('products/lamp')).json).toMatchObject({
      images: [{ src: '/pictures/copy' }],
      variants: [{ price: { amount: 500 } }],
    })
  })

  test('skips a redirect that was changed since its preview', async () => {
    const { app, clerk, load, confirm } = await setUp()
    const header = 'Redirect from,Redirect to\n'
    const address = await preview(clerk, app, `${header}/a,/products/lamp\n/b,/products/lamp\n`)
    await load(`${header}/b,/products/shirt\n`)
    expect(await confirm(address)).toMatch(/1 redirect created[^]*Line 3[^]*since the preview/)
    expect((await fetchFrom(app, '/b')).headers.get('location')).toBe('/products/shirt')
  })
})

test('the preview and the result list the values that are not imported, and variants are deleted only if staff ask for that', async () => {
  const { app } = await stockedShop()
  const clerk = await AdminClient.at(app)
  const prices = 'Handle,Variant SKU,Variant Price,Minimum age\nshirt,SHIRT-S,$5,2\n'
  expect((await clerk.get(await preview(clerk, app, prices))).text).toContain(
    '1 variant not in the file kept',
  )
  const address = await preview(clerk, app, prices, { deleteVariants: 'true' })
  const losses =
    /were read as USD[^]*1 product: [^]*shirt[^]*<td>Minimum age<\/td><td><div>\s*2\s*<small>1 product/
  expect((await clerk.get(address)).text).toMatch(losses)
  expect((await clerk.get(address)).text).toContain('1 variant to delete')
  const imported = (await clerk.post(address, {})).headers.get('location') ?? ''
  await vi.waitFor(
    async () => expect((await clerk.get(imported)).text).toContain('1 variant deleted'),
    pollOptions,
  )
  expect((await clerk.get(imported)).text).toMatch(losses)
})

test('confirming a preview whose file was evicted asks staff to upload it again, and changes nothing', async () => {
  const { app } = await stockedShop()
  const clerk = await AdminClient.at(app)
  const first = await preview(clerk, app)
  for (let count = 0; count < previewFilesMax; count += 1) await preview(clerk, app)
  const response = await clerk.post(first, {})
  expect(response.status).toBe(404)
  expect(response.text).toContain('Upload the file again')
  expect(response.text).toContain('type="file"')
  expect(app.node.catalog.version()).toBe(3)
  const broken = await preview(clerk, app, 'Handle\n"never closed')
  expect((await clerk.get(broken)).text).toMatch(/Preview failed[^]*role="alert"[^>]*>\s*The [^<]*\.\s*</)
  expect((await clerk.get('/admin')).text).not.toContain('Needs attention')
})

test('staff can map the columns of an unrecognized file by hand, through any node, and then import it', async () => {
  const { apps } = await stockedShop({ nodes: 2 })
  const [one, other] = apps as [TestNode, TestNode]
  const clerk = await AdminClient.at(one)
  const follow = async (address: string, fields: { [name: string]: string }) => {
    const next = (await clerk.post(address, fields, other)).headers.get('location') ?? ''
    await expect.poll(async () => (await clerk.get(next)).text, pollOptions).toContain('data-state="done"')
    return next
  }
  const failed = await preview(clerk, one, 'Kod,Cena,Rabat\nLAMP,100,90\n')
  expect((await clerk.post(failed, {})).status).toBe(404)
  const form = {
    ...readFormFields((await clerk.get(failed)).text, 'columns-form needs-write'),
    'column.sku': '1',
  }
  const first = await follow(failed, { ...form, 'column.price': '3' })
  // The Back button leads to the earlier page.
  const second = await follow(failed, { ...form, 'column.price': '2' })
  expect((await clerk.post(first, {})).status).toBe(404)
  expect((await clerk.get(second)).text).toContain('$129.99 → $100.00')
  expect(one.node.catalog.version()).toBe(3)
  await follow(second, {})
  const { json } = await fetchFrom(one, '/api/admin/products/lamp', { headers: asAdmin })
  expect(json['variants']).toMatchObject([{ price: { amount: 10_000 } }])
})

test('staff choose the language of a multilingual export through any node, and the import keeps the choice', async () => {
  const { apps } = await stockedShop({ nodes: 2 })
  const [one, other] = apps as [TestNode, TestNode]
  const clerk = await AdminClient.at(one)
  const follow = async (address: string, fields: { [name: string]: string }) => {
    const next = (await clerk.post(address, fields, other)).headers.get('location') ?? ''
    await expect.poll(async () => (await clerk.get(next)).text, pollOptions).toContain('data-state="done"')
    return next
  }
  const failed = await preview(clerk, one, 'SKU,Name,Regular price,Language\nV,Vase,5,fr\nV,Glasvase,5,de\n')
  const { text } = await clerk.get(failed)
  expect(text).toContain('languages to import: fr, de')
  const form = readFormFields(text, 'columns-form needs-write')
  expect(form).toHaveProperty('language', '')
  await follow(await follow(failed, { ...form, language: 'de' }), {})
  const { json } = await fetchFrom(one, '/api/admin/products/glasvase', { headers: asAdmin })
  expect(json['title']).toBe('Glasvase')
  expect((await fetchFrom(one, '/api/admin/products/vase', { headers: asAdmin })).status).toBe(404)
})

test('an upload without a file shows the import form again with an error', async () => {
  const { app } = await stockedShop()
  const clerk = await AdminClient.at(app)
  const data = new FormData()
  data.set('key', 'k')
  const upload = { method: 'POST', body: data, headers: clerk.headers() }
  const response = await app.app.fetch(new Request(`${app.url}/admin/import`, upload))
  expect(response.status).toBe(400)
  expect(await response.text()).toMatch(/role="alert"[^]*class="[^"]*import-form/)
})

test('the preview shows no change of the main stock before staff have said which stock a location is', async () => {
  const { app } = await stockedShop()
  await app.node.stock.setStores([{ id: 'hamburg', name: 'Hamburg' }], 0)
  const clerk = await AdminClient.at(app)
  const { text } = await clerk.get(
    await preview(clerk, app, 'Handle,SKU,Location,Available\nlamp,LAMP,Hamburg,4\n'),
  )
  expect(text).toContain('Which stock is the location Hamburg?')
  expect(text).not.toContain('Stock of LAMP')
})
