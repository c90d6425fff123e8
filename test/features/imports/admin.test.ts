/** Imports in the admin UI: preview first, then confirm without a second upload. */

import { expect, test, vi } from 'vitest'
import { previewFilesMax } from '#features/imports/preview-files.ts'
import { asAdmin, fetchFrom, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'

const file =
  'Handle,Title,Variant SKU,Variant Price\nlamp,Brass Lamp,LAMP,116.99\ncup,Cup,CUP,5\nbad,Bad,BAD,free\n'

/** Generous, for busy machines. */
const pollOptions = { timeout: 10_000 }

async function preview(clerk: AdminClient, app: TestNode, text = file, more = {}): Promise<string> {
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

test('the preview and the result list the values that are not imported, and variants are deleted only if staff ask for that', async () => {
  const { app } = await stockedShop()
  const clerk = await AdminClient.at(app)
  const prices = 'Handle,Variant SKU,Variant Price,Minimum age\nshirt,SHIRT-S,€5,2\n'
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
