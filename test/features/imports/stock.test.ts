/** Stock in imports and exports. */

import { readFileSync } from 'node:fs'
import { parse } from 'csv-parse/sync'
import { stringify } from 'csv-stringify/sync'
import { describe, expect, test } from 'vitest'
import { asAdmin, fetchFrom, guest, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { parseSku } from '#util/ids.ts'
import { listWarnings, startImportingShop } from './importing-shop.ts'

const trays = readFileSync(new URL('../../cases/import/sold-out.csv', import.meta.url), 'utf8')
const trayStock = 'TRAY-OIL 0, TRAY-BLK 1, TRAY-WHT 0+, TRAY-RAW null'
const lines = (...all: string[]): string => `${all.join('\n')}\n`

/** Returns each SKU with its quantity, which is followed by + if it may be oversold. */
async function readStock(app: TestNode): Promise<string> {
  const { json } = await fetchFrom(app, '/api/admin/stock', { headers: asAdmin })
  return json['items']!.map(
    (item) => `${String(item['sku'])} ${String(item['quantity'])}${item['allowsOversell'] ? '+' : ''}`,
  ).join(', ')
}

async function buy(app: TestNode, sku: string): Promise<number> {
  const { token } = await guest(app)
  await fetchFrom(app, '/api/cart/items', { token, json: { sku, quantity: 1 } })
  return (
    await fetchFrom(app, '/api/orders', { token, headers: { 'idempotency-key': 'k' }, json: { hash: '*' } })
  ).status
}

test('imported stock limits sales, and retrying the import with the same idempotency key does not restore sold units', async () => {
  const { app, load } = await startImportingShop()
  const send = () =>
    fetchFrom(app, '/api/admin/import', {
      body: trays,
      type: 'text/csv',
      headers: { ...asAdmin, 'idempotency-key': 'k' },
    })
  expect((await send()).json).toEqual({
    created: 1,
    updated: 0,
    unchanged: 0,
    rejected: [],
    stockUpdated: 3,
    catalogVersion: 1,
  })
  const statuses = []
  for (const finish of ['OIL', 'BLK', 'BLK', 'WHT', 'RAW']) statuses.push(await buy(app, `TRAY-${finish}`))
  expect(statuses).toEqual([409, 201, 409, 201, 201])
  await send()
  expect(await load(trays, '?dryRun=true')).toMatchObject({
    updated: 1,
    stockUpdated: 2,
    diff: [
      {
        fields: [
          { field: 'variants.TRAY-BLK.stock', before: '0', after: '1' },
          { before: '-1, with overselling' },
        ],
      },
    ],
  })
  expect(await readStock(app)).toBe('TRAY-OIL 0, TRAY-BLK 0, TRAY-WHT -1+, TRAY-RAW null')
  expect(await load(trays)).toMatchObject({ updated: 1, stockUpdated: 2, catalogVersion: 1 })
})

test.for([
  ['csv', 'text/csv'],
  ['jsonl', 'application/jsonl'],
])('importing a %s export reproduces the stock levels', async ([format, type]) => {
  const { app, load } = await startImportingShop()
  await load(trays.replace(',0,continue', ',-2,continue'))
  const before = await readStock(app)
  const { text } = await fetchFrom(app, `/api/admin/export?format=${format}`, { headers: asAdmin })
  expect(await load(text, '', type)).toMatchObject({ unchanged: 1, rejected: [] })
  const empty = await startImportingShop()
  expect(listWarnings(await empty.load(text, '', type))).toBe('')
  expect(await readStock(empty.app)).toBe(before)
})

describe('importing Souk’s own export', () => {
  /** Starts a shop that has sold a black and a white tray, and has counted the raw ones, since its export. */
  async function exportAndSell(format = 'csv') {
    const shop = await startImportingShop()
    await shop.load(trays)
    const { text } = await fetchFrom(shop.app, `/api/admin/export?format=${format}`, { headers: asAdmin })
    for (const sku of ['TRAY-BLK', 'TRAY-WHT']) expect(await buy(shop.app, sku)).toBe(201)
    await shop.load(lines('SKU,Quantity', 'TRAY-RAW,9'))
    return { ...shop, text }
  }
  const current = 'TRAY-OIL 0, TRAY-BLK 0, TRAY-WHT -1+, TRAY-RAW 9'
  type Cells = { [column: string]: string }
  const readRows = (text: string) => parse<Cells>(text, { columns: true, bom: true })
  const edit = (text: string, edits: { [sku: string]: Cells }): string =>
    stringify(
      readRows(text).map((row) => ({ ...row, ...edits[row['Variant SKU']!] })),
      { header: true },
    )
  const quantity = 'Variant Inventory Qty'

  describe('a second time', () => {
    /** Imports an export in which a tracked and an untracked variant were counted, and sells one of each. */
    async function countAndSell() {
      const shop = await startImportingShop()
      await shop.load(trays)
      const file = edit(await shop.exported(), {
        'TRAY-BLK': { [quantity]: '5' },
        'TRAY-RAW': { [quantity]: '3' },
      })
      await shop.load(file)
      for (const sku of ['TRAY-BLK', 'TRAY-RAW']) expect(await buy(shop.app, sku)).toBe(201)
      return { ...shop, file }
    }

    test('does not set an edited quantity again, and the preview says so', async () => {
      const { app, load, file } = await countAndSell()
      const repriced = edit(file, { 'TRAY-BLK': { 'Variant Price': '99.00' } })
      const preview = await load(repriced, '?dryRun=true')
      expect(preview.stockUpdated).toBeUndefined()
      expect(listWarnings(preview)).toContain('has already set these quantities')
      expect(await load(repriced)).toMatchObject({ updated: 1, rejected: [] })
      expect(await readStock(app)).toBe('TRAY-OIL 0, TRAY-BLK 4, TRAY-WHT 0+, TRAY-RAW 2')
    })

    test('sets a quantity that was edited again', async () => {
      const { app, load, file } = await countAndSell()
      await load(edit(file, { 'TRAY-BLK': { [quantity]: '7' } }))
      expect(await readStock(app)).toBe('TRAY-OIL 0, TRAY-BLK 7, TRAY-WHT 0+, TRAY-RAW 2')
    })

    test('differs from entering the same quantity in a new export, even if the stock is as it was', async () => {
      const { app, load, exported, file } = await countAndSell()
      await load(lines('SKU,Quantity', 'TRAY-BLK,1'))
      await load(edit(await exported(), { 'TRAY-BLK': { [quantity]: '5' } }))
      expect(await readStock(app)).toContain('TRAY-BLK 5')
      await buy(app, 'TRAY-BLK')
      await load(file)
      expect(await readStock(app)).toContain('TRAY-BLK 4')
    })

    test('does not restock a product that was added to the file', async () => {
      const { app, load, exported } = await countAndSell()
      const [first] = readRows(await exported())
      const added = {
        ...first,
        Handle: 'bowl',
        'Variant SKU': 'BOWL',
        [quantity]: '2',
        'Stock At Export': '',
      }
      const file = stringify([added], { header: true })
      await load(file)
      expect(await buy(app, 'BOWL')).toBe(201)
      await load(file)
      expect(await readStock(app)).toContain('BOWL 1')
    })
  })

  test('changes an edited price, and puts no sold unit back', async () => {
    const { app, load, prices, text } = await exportAndSell()
    const report = await load(edit(text, { 'TRAY-BLK': { 'Variant Price': '77' } }))
    expect(report).toMatchObject({ updated: 1, rejected: [] })
    expect(report.ignoredColumns).toBeUndefined()
    expect(prices(app.node.catalog.variantsBySku(parseSku('TRAY-BLK'), 1)[0]!.handle)[1]).toBe(7_700)
    expect(await readStock(app)).toBe(current)
  })

  test('applies each edited quantity, policy and tracker, and nothing else', async () => {
    const { app, load, text } = await exportAndSell()
    const edits = {
      'TRAY-OIL': { 'Variant Inventory Tracker': '' },
      'TRAY-BLK': { 'Variant Inventory Policy': 'continue' },
      'TRAY-WHT': { [quantity]: '12' },
      'TRAY-RAW': { [quantity]: '3' },
    }
    expect(await load(edit(text, edits))).toMatchObject({ stockUpdated: 4 })
    expect(await readStock(app)).toBe('TRAY-OIL null, TRAY-BLK 0+, TRAY-WHT 12+, TRAY-RAW 3')
  })

  test('applies only the edits if staff have deleted most columns', async () => {
    const { app, load, text } = await exportAndSell()
    const rows = readRows(edit(text, { 'TRAY-OIL': { [quantity]: '4' } }))
    await load(stringify(rows, { header: true, columns: ['Variant SKU', quantity, 'Stock At Export'] }))
    expect(await readStock(app)).toBe(current.replace('OIL 0', 'OIL 4'))
  })

  test('gives a copied row’s quantity to its new variant', async () => {
    const { app, load, text } = await exportAndSell()
    const rows = readRows(text)
    const copy = { ...rows[1], 'Variant SKU': 'TRAY-RED', 'Option1 Value': 'Red' }
    await load(stringify([...rows, copy], { header: true }))
    expect(await readStock(app)).toBe(`${current}, TRAY-RED 1`)
  })

  test('rejects a product whose column Stock At Export was edited', async () => {
    const { app, load, text } = await exportAndSell()
    const { rejected } = await load(edit(text, { 'TRAY-BLK': { 'Stock At Export': '5' } }))
    expect(rejected).toEqual([{ line: 3, reason: expect.stringContaining('Stock At Export was edited') }])
    expect(await readStock(app)).toBe(current)
  })

  test('as JSON Lines applies only the edits, with or without ids, and after the product was deleted', async () => {
    const { app, load, text } = await exportAndSell('jsonl')
    const loadLines = (file: string) => load(file, '', 'application/jsonl')
    for (const file of [text, text.replaceAll(/"id":"var_\w+",/g, '')])
      expect(await loadLines(file)).toMatchObject({ unchanged: 1, rejected: [] })
    const { handle } = JSON.parse(text) as { handle: string }
    await fetchFrom(app, `/api/admin/products/${handle}`, { method: 'DELETE', headers: asAdmin })
    expect(await loadLines(text.replace('"quantity":0', '"quantity":4'))).toMatchObject({ created: 1 })
    expect(await readStock(app)).toBe(current.replace('OIL 0', 'OIL 4'))
  })
})

test('a file without stock adds a tracked variant to a tracked product, as its preview says', async () => {
  const { app, load } = await startImportingShop()
  const header = 'Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price'
  await load(lines(`${header},Quantity`, 'sock,Sock,Size,S,S,5,3'))
  const file = lines(header, 'sock,Sock,Size,M,M,5')
  const { diff } = await load(file, '?dryRun=true')
  expect(diff?.[0]?.fields).toContainEqual({ field: 'variants.M.stock', before: null, after: '0' })
  await load(file)
  expect(await readStock(app)).toBe('S 3, M 0')
})

test('missing columns, empty cells and invalid values leave the stock unchanged', async () => {
  const { app, load } = await startImportingShop()
  await load(trays)
  const header = 'SKU,Inventory tracker,Inventory quantity,Continue selling when out of stock'
  for (const [file, warning] of [
    [lines('SKU,Price', 'TRAY-BLK,5'), /^$/],
    [lines(header, 'TRAY-BLK,,,', 'TRAY-WHT,,,'), /^$/],
    [lines(header, 'TRAY-BLK,shopify,,DENY', 'TRAY-RAW,shopify,,CONTINUE'), /have no quantity/],
    [
      lines(header, 'TRAY-BLK,shopify,1.5,maybe', 'TRAY-OIL,,many,'),
      /not a whole number[^]*not deny, continue/,
    ],
    [lines(header, 'TRAY-RAW,,4,deny'), /without an inventory tracker/],
  ] as const) {
    expect(listWarnings(await load(file))).toMatch(warning)
    expect(await readStock(app)).toBe(trayStock)
  }
  await load(lines(header, 'TRAY-RAW,shopify,"1,200.0",TRUE', 'TRAY-OIL,,0,deny'))
  expect(await readStock(app)).toBe('TRAY-OIL null, TRAY-BLK 1, TRAY-WHT 0+, TRAY-RAW 1200+')
})

test('a list of SKUs and quantities in any order changes only the stock, and not the order of variants', async () => {
  const { app, load } = await startImportingShop()
  await load(trays)
  const report = await load(lines('sku;qty', 'TRAY-WHT;3', 'TRAY-RAW;4', 'TRAY-BLK;2', 'TRAY-OIL;1'))
  expect(report).toMatchObject({ stockUpdated: 4, catalogVersion: 1 })
  expect(await readStock(app)).toBe('TRAY-OIL 1, TRAY-BLK 2, TRAY-WHT 3+, TRAY-RAW 4')
})

test.for(['Quantity', 'Stock', 'Price'])(
  'a list with the columns SKU and %s is rejected where a SKU occurs twice',
  async (column) => {
    const { app, load } = await startImportingShop()
    await load(lines('Handle,Title,Variant SKU,Variant Price', 'jar,Jar,JAR,9'))
    const { rejected } = await load(lines(`SKU,${column}`, 'JAR,2', 'JAR,5'))
    expect(rejected).toEqual([{ line: 3, reason: 'the SKU "JAR" is also in line 2' }])
    expect(await readStock(app)).toBe('JAR null')
  },
)

test('WooCommerce’s stock is imported, except for a quantity that several variations share', async () => {
  const { app, load } = await startImportingShop()
  const header =
    'Type,SKU,Name,Parent,Regular price,In stock?,Stock,Backorders allowed?,' +
    'Attribute 1 name,Attribute 1 value(s)'
  const variable = (name: string, stock: string, ...own: string[]) => [
    `variable,${name},${name},,,${stock},Size,"0, 1"`,
    ...own.map((cells, at) => `variation,${name}${at},${name},${name},5,${cells},Size,${at}`),
  ]
  const report = await load(
    lines(
      header,
      'simple,A,A,,5,1,4,0,,',
      "simple,B,B,,5,backorder,'-1,notify,,",
      'simple,C,C,,5,0,,0,,',
      'simple,D,D,,5,1,,0,,',
      ...variable('E', '1,8,0', '1,parent,0', '1,parent,0'),
      ...variable('F', '1,8,0', '1,parent,0', '1,2,1'),
      ...variable('G', '0,0,0', '0,parent,0', '0,,0'),
    ),
  )
  expect(await readStock(app)).toBe('A 4, B -1+, C 0, D null, E0 null, E1 null, F0 8, F1 2+, G0 0, G1 0')
  expect(listWarnings(report)).toMatch(/^[^\n]*several variants share was not kept[^\n]* e$/)
  await load(lines(header, 'simple,A,A,,5,1,,0,,', 'simple,C,C,,5,1,,0,,'))
  expect(await readStock(app)).toMatch(/^A 4, B -1\+, C null/)
})

test('without a quorum of voters, an export omits the stock and is marked as stale', async () => {
  const { app, cluster } = await stockedShop({ nodes: 3 })
  cluster.isolate(app.host)
  const { headers, text } = await fetchFrom(app, '/api/admin/export?format=jsonl', { headers: asAdmin })
  expect(headers.get('souk-stale')).toBe('true')
  expect(text).toContain('LAMP')
  expect(text).not.toContain('"stock"')
})
