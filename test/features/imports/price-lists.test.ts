/** Files that name variants by SKU alone, and products that have no price. */

import { describe, expect, test } from 'vitest'
import { listWarnings, startImportingShop, withoutNotes } from './importing-shop.ts'

const catalog = `ID,Type,SKU,Name,Regular price,Weight (g),Parent,Attribute 1 name,Attribute 1 value(s)
1,variable,JAR,Jar,,300,,Size,"S, M"
2,variation,JAR-S,Jar - S,1,,JAR,Size,S
3,variation,007,Jar - M,2,,JAR,Size,M
`

test.each([
  "Variant SKU,Variant Price\n'007,9\n",
  'SKU;Price\n007;9,00\n',
  'SKU,Regular price\n007,9\n',
  'Type,SKU,Name,Regular price,Weight (g),Parent\nvariation,007,Jar - M,9,,JAR\n',
  'Type,SKU,Name,Regular price\nvariable,JAR,Jar,\nvariation,007,Jar - M,9\n',
  'Type,SKU,Name,Regular price,Parent\nvariable,JAR,Jar,,\nvariation,007,Jar - M,9,JAR\n',
])('importing the price list %j changes one variant’s price and nothing else', async (file) => {
  const { load, exported } = await startImportingShop()
  await load(catalog)
  const before = withoutNotes(await exported())
  expect(await load(file)).toMatchObject({ created: 0, updated: 1, rejected: [], variantsKept: 1 })
  expect(withoutNotes(await exported())).toBe(before.replace(',2.00,', ',9.00,'))
})

test('a price list’s line is rejected if no variant or several variants have its SKU', async () => {
  const { load } = await startImportingShop()
  await load(catalog)
  await load('Handle,Title,SKU,Price\nlid,Lid,TWICE,3\ncork,Cork,TWICE,4\n')
  const { rejected, updated } = await load('SKU,Price\nTWICE,9\nNONE,9\nJAR-S,9\n')
  expect(updated).toBe(1)
  expect(await load('Item,SKU,Hinta\nJar,JAR-S,1\n')).toMatchObject({ status: 400 })
  expect(rejected).toEqual([
    { line: 2, reason: expect.stringContaining('several variants') },
    { line: 3, reason: 'no variant has the SKU "NONE"' },
  ])
})

test('a WooCommerce product without a price is a draft until it has one', async () => {
  const { load, product, prices } = await startImportingShop()
  const file = (price: string): string => `Name,Published,Regular price\nVase,1,${price}\n`
  expect(listWarnings(await load(file('')))).toMatch(/without a price.* vase/)
  expect(await load(file(''))).toMatchObject({ unchanged: 1 })
  expect(product('vase').status).toBe('draft')
  expect(prices('vase')).toEqual([0])
  await load(file('5'))
  await load(file(''))
  expect(product('vase').status).toBe('active')
  expect(prices('vase')).toEqual([500])
})

describe('a WooCommerce file with names', () => {
  async function start() {
    const shop = await startImportingShop()
    await shop.load(catalog)
    await shop.load('Handle,Title,SKU,Price\nscarf-grey,Wool scarf,SC-1,20\nmug,Mug,MUG,4\n')
    return shop
  }

  test('updates the product that has a row’s SKU and name, whatever its handle is', async () => {
    const { load, product, prices } = await start()
    const report = await load('SKU,Name,Regular price,Description\nsc-1,Wool scarf,25,Warm\n')
    expect(report).toMatchObject({ created: 0, updated: 1, rejected: [] })
    expect(product('scarf-grey')).toMatchObject({ description: 'Warm', variants: [{ sku: 'SC-1' }] })
    expect(prices('scarf-grey')).toEqual([2_500])
  })

  test.each(['Schal', 'Mug'])('changes only the variant if its product is not called %s', async (name) => {
    const { load, exported } = await start()
    const before = withoutNotes(await exported())
    const report = await load(`SKU,Name,Regular price,Description\nSC-1,${name},25,Warm\n`)
    expect(report).toMatchObject({ updated: 1, rejected: [], ignoredColumns: ['Name', 'Description'] })
    expect(withoutNotes(await exported())).toBe(before.replace(',20.00,', ',25.00,'))
  })

  test('changes several variants of a product, although the rows name no parent', async () => {
    const { load, prices } = await start()
    const report = await load('SKU,Name,Regular price\n007,Jar,8\nJAR-S,Jar - S,7\n')
    expect(report).toMatchObject({ created: 0, updated: 1, rejected: [] })
    expect(prices('jar')).toEqual([700, 800])
  })

  test('rejects a product if one row has its name, and another only the SKU of its variant', async () => {
    const { load, prices } = await start()
    const { rejected } = await load('SKU,Name,Regular price\nNEW,Mug,8\nMUG,Cup,7\n')
    expect(rejected).toEqual([{ line: 2, reason: expect.stringContaining('by its SKU') }])
    expect(prices('mug')).toEqual([400])
  })
})
