/** What the report of an import says about the values that are not kept. */

import { expect, test } from 'vitest'
import { startImportingShop } from './importing-shop.ts'

test('the report names the one product with a rare value, and marks columns that are the same for all', async () => {
  const { load } = await startImportingShop()
  const { ignoredDetails } = await load(
    'Name,Regular price,Is differential taxed?,Is food?,Delivery time,Minimum age\n' +
      'A,1,0,0,2 days,\nB,1,1,0,2 days,\nC,1,0,,2 days,18\n',
  )
  expect(ignoredDetails).toMatchObject([
    {
      column: 'Is differential taxed?',
      isUniform: false,
      values: [
        { value: '1', count: 1, products: [{ handle: 'b', line: 3 }] },
        { value: '0', count: 2 },
      ],
    },
    { column: 'Is food?', isUniform: true },
    { column: 'Delivery time', isUniform: true, values: [{ value: '2 days', count: 3 }] },
    { column: 'Minimum age', isUniform: false, values: [{ value: '18', products: [{ handle: 'c' }] }] },
  ])
})

test('a product counts once for a value that several of its rows have', async () => {
  const { load } = await startImportingShop()
  const report = await load('Handle,Title,Price,SKU,Service\na,A,1,1,manual\na,,1,2,manual\na,,,,\n')
  expect(report.ignoredDetails).toMatchObject([{ isUniform: true, values: [{ count: 1 }] }])
})

test('the report lists ten shortened values of a column, and counts the others together', async () => {
  const { load } = await startImportingShop()
  const rows = Array.from({ length: 30 }, (_, at) => `p${at},P,1,${at}${'x'.repeat(100)}\n`)
  const { values } = (await load(`Handle,Title,Price,Note\n${rows.join('')}`)).ignoredDetails![0]!
  expect(values.map(({ value }) => value?.length)).toEqual([...Array(10).fill(60), undefined])
  expect(values[10]).toMatchObject({ count: 20, products: [{}, {}, {}] })
})

test('the report quotes no value of a file of customers', async () => {
  const { load } = await startImportingShop()
  const report = await load('Email,First Name,Last Name,Birthday\nada@example.org,Ada,L,1815-12-10\n')
  expect(report.ignoredColumns).toEqual(['Birthday'])
  expect(JSON.stringify(report)).not.toContain('1815')
})
