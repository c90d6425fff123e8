/** Imported products whose tax class has no rate. */

import { expect, test } from 'vitest'
import type { TaxRate } from '#node/shop/quotes/tax-rate.ts'
import { configure, taxRate } from '#test/fixtures/checkout.ts'
import { listWarnings, startImportingShop } from './importing-shop.ts'

const header = 'Type,SKU,Name,Published,Regular price,Tax status,Tax class'
const book = `${header}\nsimple,BOOK,Book,1,10,taxable,zero-rate\n`

const standard = taxRate('DE', '19')

async function startTaxedShop(taxRates = [standard]) {
  const shop = await startImportingShop()
  await configure(shop.app.node, { country: 'DE', region: null, shippingRates: [], taxRates })
  return shop
}

test('a new product is a draft that the import names, and importing the file again does not publish it', async () => {
  const { load, product } = await startTaxedShop()
  for (const query of ['?dryRun=true', '', ''])
    expect(listWarnings(await load(book, query))).toMatch(
      /"zero-rate", so its products are not put on sale.* book/,
    )
  expect(product('book').status).toBe('draft')
  const variants = [{ price: { amount: 5, currency: 'USD' }, taxClass: 'food' }]
  await load(JSON.stringify({ handle: 'tea', title: 'Tea', variants }), '', 'application/jsonl')
  expect(product('tea').status).toBe('draft')
})

test('a list of one’s own may title the column as the product form does', async () => {
  const { load, product } = await startTaxedShop([standard, taxRate('DE', '7', { taxClass: 'Reduced' })])
  await load('Title,SKU,Price,Tax class\nBook,BOOK,10,Reduced\n')
  expect(product('book')).toMatchObject({ variants: [{ taxClass: 'Reduced' }] })
})

test('an update takes no product off sale', async () => {
  const { load, product } = await startTaxedShop()
  await load(book.replace('zero-rate', ''))
  expect(listWarnings(await load(book))).toContain('The standard rate applies')
  expect(product('book')).toMatchObject({ status: 'active', variants: [{ taxClass: 'zero-rate' }] })
})

test.for<[string, TaxRate[], string]>([
  [
    'its class has a rate in another letter case',
    [standard, taxRate('DE', '0', { taxClass: 'Zero-Rate' })],
    book,
  ],
  ['it is not taxed', [standard], book.replace('taxable', 'none')],
  ['the shop charges no tax', [], book],
])('a new product is on sale if %s', async ([, rates, file]) => {
  const { load, product } = await startTaxedShop(rates)
  await load(file)
  expect(product('book').status).toBe('active')
})
