/** Importing Souk's export into the shop that wrote it applies only what was edited in the file. */

import { parse } from 'csv-parse/sync'
import { stringify } from 'csv-stringify/sync'
import { describe, expect, test } from 'vitest'
import { asAdmin, fetchFrom } from '#test/fixtures/shop.ts'
import { listWarnings, startImportingShop } from './importing-shop.ts'

type Cells = { [column: string]: string }

const material = 'Material (product.metafields.souk.material)'
const care = 'Care (product.metafields.souk.care)'
const catalog = `Handle,Title,Option1 Name,Option1 Value,Price,Quantity,Image Src,${material},${care}
bowl,Bowl,,,12.50,4,https://example.com/bowl.jpg,Clay,
plate,Plate,Color,Red,20,5,https://example.com/red.jpg,Glass,Rinse
plate,,,Blue,21,6,https://example.com/blue.jpg,,
`
const usd = (amount: number) => ({ amount, currency: 'USD' })

/** Starts a shop, and exports it. The export's rows are the bowl, the red plate and the blue plate. */
async function startExported() {
  const shop = await startImportingShop()
  await shop.load(catalog, '?copyImages=false')
  const rows = parse<Cells>(await shop.exported(), { columns: true, bom: true })
  const send = async (method: string, handle: string, json?: object) => {
    const path = `/api/admin/products/${handle}`
    const { status } = await fetchFrom(shop.app, path, { method, headers: asAdmin, ...(json && { json }) })
    expect(status).toBeLessThan(300)
  }
  const loadRows = (all: Cells[], query = '') =>
    shop.load(stringify(all, { header: true }), `?copyImages=false${query}`)
  const listPlates = () =>
    shop.product('plate').variants.map(({ title, price }) => `${title} ${price.amount}`)
  const [red, blue] = shop.product('plate').variants.map(({ id }) => ({ id }))
  return { ...shop, rows: rows as [Cells, Cells, Cells], send, loadRows, listPlates, red, blue }
}

test('an edited price applies, a product that was archived since stays so, and the report says that', async () => {
  const { rows, send, loadRows, product, listPlates } = await startExported()
  await send('PATCH', 'bowl', { status: 'archived' })
  rows[1]['Variant Price'] = '25'
  const report = await loadRows(rows)
  expect(report).toMatchObject({ updated: 1, unchanged: 1, rejected: [] })
  expect(listWarnings(report)).toMatch(/^"Status" has changed in the shop since the export.* bowl$/)
  expect([product('bowl').status, ...listPlates()]).toEqual(['archived', 'Red 2500', 'Blue 2100'])
})

test('sorting the rows changes no product, and the report says that', async () => {
  const { rows, loadRows, listPlates } = await startExported()
  const report = await loadRows(rows.toReversed())
  expect(report).toMatchObject({ updated: 0, unchanged: 2 })
  expect(listWarnings(report)).toContain('The variants keep their order')
  expect(listPlates()).toEqual(['Red 2000', 'Blue 2100'])
})

test('newer texts, prices, images and attributes stay beside edits of the same product', async () => {
  const { rows, send, loadRows, product, listPlates, red, blue } = await startExported()
  const attributes = [{ name: 'Material', values: ['Steel'] }]
  const variants = [blue, { ...red, price: usd(3_000) }]
  await send('PATCH', 'plate', { title: 'Dish', images: [], attributes, variants })
  await send('PATCH', 'bowl', { attributes: [{ name: 'Care', values: ['Wipe'] }] })
  Object.assign(rows[1], { Vendor: 'Kiln', [care]: 'Dry', 'Variant Price': '20,0' })
  rows[2]['Variant Price'] = '22,5'
  await loadRows(rows)
  expect(product('plate')).toMatchObject({
    title: 'Dish',
    vendor: 'Kiln',
    images: [],
    attributes: [...attributes, { name: 'Care', values: ['Dry'] }],
  })
  expect(listPlates()).toEqual(['Blue 2250', 'Red 3000'])
  expect(product('bowl').attributes).toEqual([{ name: 'Care', values: ['Wipe'] }])
})

test('a cell that was edited or emptied applies even if the shop has changed it too', async () => {
  const { rows, send, loadRows, product } = await startExported()
  await send('PATCH', 'bowl', { title: 'Basin', attributes: [{ name: 'Material', values: ['Tin'] }] })
  await loadRows([{ ...rows[0], Title: 'Dish', [material]: '' }])
  expect(product('bowl')).toMatchObject({ title: 'Dish', attributes: [] })
})

test('some rows of a product bring back none of its removed images', async () => {
  const { rows, send, loadRows, product } = await startExported()
  await send('PATCH', 'plate', { images: [] })
  for (const row of rows.slice(1)) expect(await loadRows([row])).toMatchObject({ unchanged: 1 })
  expect(product('plate').images).toEqual([])
})

describe('a variant without a SKU', () => {
  test('that was renamed in the shop is not created again', async () => {
    const { rows, send, loadRows, listPlates, red, blue } = await startExported()
    await send('PATCH', 'plate', { variants: [{ ...red, title: 'Ruby', options: { Color: 'Ruby' } }, blue] })
    rows[1]['Variant Price'] = '25'
    expect((await loadRows(rows)).stockUpdated).toBeUndefined()
    expect(listPlates()).toEqual(['Ruby 2500', 'Blue 2100'])
  })

  test('is renamed by the file', async () => {
    const { rows, loadRows, listPlates } = await startExported()
    rows[1]['Option1 Value'] = 'Ruby'
    expect((await loadRows(rows)).stockUpdated).toBeUndefined()
    expect(listPlates()).toEqual(['Ruby 2000', 'Blue 2100'])
  })

  test('is added at the place of a copied row, while the others keep their order', async () => {
    const { rows, loadRows, listPlates } = await startExported()
    const report = await loadRows([{ ...rows[2], 'Option1 Value': 'Green' }, rows[2], rows[1]])
    expect(report.stockUpdated).toBe(1)
    expect(listPlates()).toEqual(['Green 2100', 'Red 2000', 'Blue 2100'])
  })
})

test('what was deleted or got another handle comes back only if it was edited', async () => {
  const { rows, send, loadRows, product, listPlates, red } = await startExported()
  await send('PATCH', 'bowl', { handle: 'basin' })
  await send('PATCH', 'plate', { variants: [red] })
  const report = await loadRows(rows)
  expect(report).toMatchObject({ created: 0, updated: 0, unchanged: 2 })
  expect(listWarnings(report)).toMatch(/another handle.* bowl\n[^]*Variants were deleted.* plate/)
  await send('DELETE', 'basin')
  for (const row of [rows[0], rows[2]]) row['Variant Price'] = '9'
  await loadRows(rows)
  expect(product('bowl')).toMatchObject({ title: 'Bowl', attributes: [{ name: 'Material' }] })
  expect(listPlates()).toEqual(['Red 2000', 'Blue 900'])
})

test('every cell applies to a copy under another handle, and in another shop', async () => {
  const [{ rows, loadRows, product }, other] = [await startExported(), await startExported()]
  await loadRows([{ ...rows[0], Handle: 'cup' }])
  expect(product('cup')).toMatchObject({ title: 'Bowl', variants: [{ price: usd(1_250) }] })
  await other.send('PATCH', 'bowl', { title: 'Basin' })
  await other.loadRows(rows)
  expect(other.product('bowl').title).toBe('Bowl')
})

test('going back restores the values and the deleted products, but not the stock', async () => {
  const { rows, send, load, loadRows, listPlates, red, blue } = await startExported()
  await send('DELETE', 'bowl')
  await load('Handle,Option1 Value,Quantity\nplate,Red,1\n')
  await send('PATCH', 'plate', { variants: [{ ...red, options: { Color: 'Ruby' }, price: usd(1) }, blue] })
  expect(await loadRows(rows, '&restore=true')).toMatchObject({ created: 1, updated: 1, stockUpdated: 1 })
  expect(listPlates()).toEqual(['Red 2000', 'Blue 2100'])
})

test('an export of 1.0.0, which has no note of its values, applies every cell', async () => {
  const { rows, send, loadRows, product } = await startExported()
  await send('PATCH', 'bowl', { title: 'Basin' })
  await loadRows(rows.map(({ 'Values At Export': _note, ...cells }) => cells))
  expect(product('bowl').title).toBe('Bowl')
})

test('a note that was changed rejects its product', async () => {
  const { rows, loadRows } = await startExported()
  rows[0]['Values At Export'] += 'b'
  expect((await loadRows(rows)).rejected).toEqual([
    { line: 2, reason: expect.stringContaining('Values At Export was edited') },
  ])
})

test('JSON Lines applies only the edits too, with or without ids', async () => {
  const { app, send, load, product, listPlates, red, blue } = await startExported()
  const { text } = await fetchFrom(app, '/api/admin/export?format=jsonl', { headers: asAdmin })
  await send('PATCH', 'bowl', { status: 'archived', images: [] })
  await send('PATCH', 'plate', { variants: [{ ...red, title: 'Ruby', options: { Color: 'Ruby' } }, blue] })
  const edited = text.replace('"amount":2000', '"amount":2500')
  for (const file of [edited, edited.replaceAll(/"id":"var_\w+",/g, '')]) {
    const report = await load(file, '?copyImages=false', 'application/jsonl')
    expect(listWarnings(report)).toMatch(/"status" has changed.* bowl/)
    expect([report.rejected, report.stockUpdated]).toEqual([[], undefined])
    expect(product('bowl')).toMatchObject({ status: 'archived', images: [] })
    expect(listPlates()).toEqual(['Ruby 2500', 'Blue 2100'])
  }
})
