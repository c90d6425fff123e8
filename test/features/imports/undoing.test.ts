/** A preview asks before a file undoes what has happened in the shop since its last import. */

import { parse } from 'csv-parse/sync'
import { stringify } from 'csv-stringify/sync'
import { expect, test } from 'vitest'
import { restoreShop } from '#test/fixtures/restored-shop.ts'
import { asAdmin, fetchFrom } from '#test/fixtures/shop.ts'
import { listWarnings, startImportingShop } from './importing-shop.ts'

const file = `Handle,Title,Option1 Name,Option1 Value,Price,Quantity,Tags,Care (product.metafields.souk.care)
rug,Rug,,,80,1,"wool, wool",Brush
plate,Plate,Color,Red,20,5,,Rinse
plate,,,Blue,21,6,,
`

async function startImported() {
  const shop = await startImportingShop()
  await shop.load(file)
  const { stock } = shop.app.node
  const send = async (method: string, handle: string, json?: object) => {
    const path = `/api/admin/products/${handle}`
    const { status } = await fetchFrom(shop.app, path, { method, headers: asAdmin, ...(json && { json }) })
    expect(status).toBeLessThan(300)
  }
  const ids = (handle: string) => shop.product(handle).variants.map(({ id }) => id)
  const sell = (handle: string) => stock.update([{ variant: ids(handle)[0]!, delta: -1 }])
  const quantities = async (handle: string) =>
    (await stock.getLevels(ids(handle))).map(({ level }) => level?.quantity)
  const ask = async (text = file, query = '', type?: string) =>
    ((await shop.load(text, `?dryRun=true${query}`, type)).questions ?? []).map(
      ({ id, products }) => `${id}: ${products.map(({ handle }) => handle).join()}`,
    )
  return { ...shop, send, ids, sell, quantities, ask }
}

test('a file that undoes nothing, or has new values, gets no question', async () => {
  const { ask, sell, send } = await startImported()
  expect(await ask()).toEqual([])
  await sell('rug')
  await send('PATCH', 'plate', { title: 'Dish', vendor: 'Kiln' })
  expect(await ask(file.replace('80,1', '80,3').replace('Plate', 'Platter'))).toEqual([])
})

test('a quantity that would undo a sale is asked about, and applies unless the answer keeps the stock', async () => {
  const { load, confirm, sell, quantities, prices } = await startImported()
  await sell('rug')
  const { questions } = await load(file, '?dryRun=true')
  expect(questions).toMatchObject([{ id: 'stock', answer: null, products: [{ handle: 'rug', line: 2 }] }])
  const newer = file.replace('80,1', '90,1').replace('21,6', '21,9')
  const { preview } = await load(newer, '?dryRun=true&retain=true&answers=stock=keep')
  expect(listWarnings(await confirm(preview!))).toMatch(/^Stock .* left alone.* rug$/)
  expect([await quantities('rug'), prices('rug'), await quantities('plate')]).toEqual([[0], [9_000], [5, 9]])
  await load(newer, '?answers=stock=keep')
  expect(await quantities('rug')).toEqual([0])
  await load(newer)
  expect(await quantities('rug')).toEqual([1])
})

test('edits stay if the answer keeps them, while new values and the stock apply', async () => {
  const { load, ask, send, sell, ids, product, prices, quantities } = await startImported()
  const attributes = [{ name: 'Care', values: ['Dry'] }]
  const [red, blue] = ids('plate')
  const variants = [{ id: red, price: { amount: 2_500, currency: 'USD' } }, { id: blue }]
  await send('PATCH', 'plate', { title: 'Dish', attributes, variants })
  await sell('plate')
  const newer = file.replace('21,6', '22,6')
  expect(await ask(newer)).toEqual(['stock: plate', 'edits: plate'])
  await load(newer, '?answers=stock=overwrite,edits=keep')
  expect(product('plate')).toMatchObject({ title: 'Dish', attributes })
  expect([prices('plate'), await quantities('plate')]).toEqual([
    [2_500, 2_200],
    [5, 6],
  ])
  await load(newer, '?answers=edits=overwrite')
  expect([product('plate').title, prices('plate')]).toEqual(['Plate', [2_000, 2_200]])
})

test('deleted products and variants come back only if the answer says so', async () => {
  const { app, load, ask, send, ids, product, quantities } = await startImported()
  await send('DELETE', 'rug')
  await send('PATCH', 'plate', { variants: [{ id: ids('plate')[1] }] })
  expect(await ask()).toEqual(['edits: rug,plate'])
  const report = await load(file.replace('21,6', '21,7'), '?answers=edits=keep')
  expect(report).toMatchObject({ created: 0, rejected: [] })
  expect([...app.node.catalog.allProducts()].map(({ handle }) => handle)).toEqual(['plate'])
  expect([product('plate').options, await quantities('plate')]).toEqual([
    [{ name: 'Color', values: ['Blue'] }],
    [7],
  ])
})

test('a file that another file has followed is asked about', async () => {
  const { load, ask } = await startImported()
  await load('Handle,Price,Quantity\nrug,95,4\n')
  expect(await ask()).toEqual(['stock: rug', 'edits: rug'])
})

test('an edited export that is imported again is asked about, unless staff go back to it', async () => {
  const { load, ask, send, exported, product } = await startImported()
  const rows = parse<Record<string, string>>(await exported(), { columns: true, bom: true })
  const edited = stringify([{ ...rows.at(-1), Title: 'Carpet' }], { header: true })
  await send('PATCH', 'rug', { title: 'Runner' })
  expect(await ask(edited)).toEqual([])
  await load(edited)
  await send('PATCH', 'rug', { title: 'Mat' })
  expect([await ask(edited), await ask(edited, '&restore=true')]).toEqual([['edits: rug'], []])
  await load(edited, '?answers=edits=keep')
  expect(product('rug').title).toBe('Mat')
})

test('an export of another cluster with the same variants, as after a restore, is asked about', async () => {
  const { app, exported } = await startImported()
  const lines = (await fetchFrom(app, '/api/admin/export?format=jsonl', { headers: asAdmin })).text
  const restored = await startImportingShop()
  for (const line of lines.trim().split('\n')) {
    const { handle, ...fields } = JSON.parse(line) as { handle: string; variants: Record<string, unknown>[] }
    const variants = fields.variants.map(({ id, price, options }) => ({ id, price, options }))
    const json = { ...fields, variants, ...(handle === 'rug' && { status: 'archived' }) }
    await fetchFrom(restored.app, `/api/admin/products/${handle}`, { method: 'PUT', headers: asAdmin, json })
  }
  const edited = (await exported()).replace('80.00', '85.00')
  for (const [text, type] of [
    [edited, 'text/csv'],
    [lines, 'application/jsonl'],
  ] as const) {
    const { questions } = await restored.load(text, '?dryRun=true', type)
    expect(questions).toMatchObject([{ id: 'edits', products: [{ handle: 'rug' }] }])
  }
  await restored.load(edited, '?answers=edits=keep')
  expect([restored.product('rug').status, restored.prices('rug')]).toEqual(['archived', [8_500]])
})

test.each(['csv', 'jsonl'])(
  'after a restore, an earlier export as %s asks before it brings back what was deleted, renamed or replaced',
  async (format) => {
    const { app: lost } = await startImportingShop()
    const send = async (method: string, handle: string, json?: object) => {
      const options = { method, headers: asAdmin, ...(json && { json }) }
      expect((await fetchFrom(lost, `/api/admin/products/${handle}`, options)).status).toBeLessThan(300)
    }
    const sized = (Size: string) => [{ options: { Size }, price: { amount: 900, currency: 'USD' } }]
    for (const handle of ['cap', 'hat', 'mug', 'rug'])
      await send('PUT', handle, { title: handle, variants: sized('S') })
    const body = (await fetchFrom(lost, `/api/admin/export?format=${format}`, { headers: asAdmin })).text
    await send('DELETE', 'cap')
    await send('PATCH', 'hat', { handle: 'fedora' })
    await send('PUT', 'mug', { title: 'mug', variants: [...sized('S'), ...sized('L')] })
    await send('PUT', 'mug', { title: 'mug', variants: sized('L') })
    const app = await restoreShop(lost)
    const type = format === 'csv' ? 'text/csv' : 'application/jsonl'
    const load = async (query: string) =>
      (await fetchFrom(app, `/api/admin/import?${query}`, { body, type, headers: asAdmin })).json
    expect((await load('dryRun=true'))['questions']).toMatchObject([
      { id: 'edits', products: [{ handle: 'cap' }, { handle: 'hat' }, { handle: 'mug' }] },
    ])
    expect(await load('answers=edits=keep')).toMatchObject({ created: 0, updated: 0 })
    // JSON Lines name the variant of the hat by its id, which the fedora has.
    const created = format === 'csv' ? 2 : 1
    expect(await load('answers=edits=overwrite')).toMatchObject({ created, updated: 1 })
  },
)

test.each(['stock=yes', 'colour=keep', 'stock'])('the answer %s is refused', async (answers) => {
  const { load, prices } = await startImported()
  const report = await load(file.replace('80', '90'), `?answers=${answers}`)
  expect([report.detail, prices('rug')]).toEqual([expect.stringContaining('answer'), [8_000]])
})
