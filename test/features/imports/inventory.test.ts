import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { listWarnings, startImportingShop } from './importing-shop.ts'

const read = (name: string): Buffer =>
  readFileSync(new URL(`../../cases/import/${name}.csv`, import.meta.url))
const start = 'Handle,Title,Option1 Name,Option1 Value,SKU,HS Code,COO'
const toFile = (titles: string, ...rows: string[]): string =>
  `${start},${titles}\n` +
  rows.map((row) => `cord-cap,Other title,Size,${row.replace(' ', ',,,,')}\n`).join('')

async function begin() {
  const shop = await startImportingShop()
  await shop.load(read('inventory.before'))
  const quantities = async () => {
    const ids = shop.product('cord-cap').variants.map(({ id }) => id)
    const levels = await shop.app.node.stock.getLevels(ids)
    return ids.map((id) => levels.find(({ variant }) => variant === id)?.level?.quantity ?? null)
  }
  return { ...shop, quantities }
}

test.each([
  ['the current form', read('inventory')],
  [
    'the older form',
    toFile(
      'Location,Incoming,Unavailable,Committed,Available,On hand',
      'S Shop,0,0,1,2,3',
      'M Shop,0,0,0,0,0',
      'L Shop,6,0,0,1,1',
      'S Depot,0,0,0,5,5',
    ),
  ],
  ['a column for each location', toFile('Shop,Depot', 'S 2,5', 'M not stocked,not stocked', 'L 1,0')],
  [
    'a new count',
    toFile(
      'Location,Committed (not editable),Available (not editable),On hand (current),On hand (new)',
      'S Shop,1,2,3,8',
      'M Shop,0,0,0,',
      'L Shop,0,1,1,',
    ),
  ],
])(
  'Shopify’s inventory export (%s) sets the stock of variants without a SKU, and leaves the catalog unchanged',
  async (_name, file) => {
    const { load, quantities, app } = await begin()
    expect((await load(file, '?dryRun=true')).stockUpdated).toBe(3)
    expect(await quantities()).toEqual([null, null, null])
    expect(await load(file)).toMatchObject({ stockUpdated: 3, rejected: [] })
    expect(await quantities()).toEqual([7, 0, 1])
    expect(app.node.catalog.version()).toBe(1)
  },
)

test('an inventory row with the option value "Sky Blue" matches the variant that Shopify’s product export calls "sky-blue"', async () => {
  const { load } = await startImportingShop()
  await load('Handle,Title,Option1 Name,Option1 Value,Variant Price\ncord-cap,Cap,Color,sky-blue,5\n')
  const report = await load(`${start},Shop\ncord-cap,Cap,Color,Sky Blue,,,,2\n`)
  expect(report).toMatchObject({ stockUpdated: 1, rejected: [] })
})

test('an inventory file never creates or deletes products or variants, and its unusable lines are reported', async () => {
  const { load, quantities } = await begin()
  const report = await load(
    `${toFile('Shop,Depot', 'S 2,many', 'XL 1,1', 'L 1,')}hat,Hat,Size,S,,,,1,1\n`,
    '?deleteVariants=true',
  )
  expect(await quantities()).toEqual([null, null, 1])
  expect(report.rejected).toEqual([
    { line: 5, reason: 'there is no such product; import the products first' },
  ])
  expect(listWarnings(report)).toMatch(
    /variants that their products lack[^]*"Depot" that are not a whole number/,
  )
  expect((await load(toFile('Location,Available', 'S Shop,1', 'S Shop,1'))).rejected).toMatchObject([
    { line: 3 },
  ])
})

test('Shopify’s inventory export sets the customs data, and an empty cell keeps what a variant has', async () => {
  const { load, product } = await begin()
  const toRows = (...cells: string[]) =>
    `${start},Available\n${cells.map((one, at) => `cord-cap,Cap,Size,${'SML'[at]},,${one},1\n`).join('')}`
  const report = await load(toRows('6505.00,pt', '650500,CN', '65050,Portugal'))
  expect(listWarnings(report)).toMatch(/HS Code.*6 digits.*COO.*country code/s)
  await load(toRows(',', ',VN', ','))
  expect(
    product('cord-cap').variants.map(({ customsCode, originCountry }) => [customsCode, originCountry]),
  ).toEqual([
    ['650500', 'PT'],
    ['650500', 'VN'],
    [undefined, undefined],
  ])
})
