/** Files whose columns staff choose, and files to which a column was added. */

import { expect, test } from 'vitest'
import { startImportingShop } from './importing-shop.ts'

test('the `columns` parameter maps unrecognized columns for files of products, prices and customers', async () => {
  const { app, load, product, prices } = await startImportingShop()
  const products = 'Nazwa;Kod;Cena;Price\nKubek;K-1;11,90;1\n'
  expect(await load(products, '?columns=title=Nazwa,sku=2,price=cena')).toMatchObject({
    created: 1,
    ignoredColumns: ['Price'],
  })
  expect(product('kubek').variants).toMatchObject([{ sku: 'K-1', price: { amount: 1_190 } }])
  await load('Kod;Title;Cena\nK-1;Other;12\n', '?columns=sku=Kod,price=Cena,title=')
  expect(prices('kubek')).toEqual([1_200])
  expect(product('kubek').title).toBe('Kubek')
  const customers = 'Adres e-mail,Ulica,Miasto,Kod,Kraj\nada@example.org,Weg 1,Köln,51147,Deutschland\n'
  const report = await load(customers, '?columns=email=1,street=2,city=3,postalCode=4,country=5')
  expect(report).toMatchObject({ kind: 'customers', created: 1 })
  expect(report).not.toHaveProperty('warnings')
  expect((await load(customers, '?kind=customers')).detail).toContain('choose the column of the email')
  expect(app.node.catalog.version()).toBe(2)
})

test.each([
  ['Type,SKU,Name,Regular price,Parent,Attribute 1 name,Attribute 1 value(s),Handle', ''],
  ['Type,SKU,Name,Regular price,Parent,Attribute 1 name,Attribute 1 value(s),Title', ''],
  [
    'a,b,c,d,e,f,g,h',
    '?kind=woocommerce&columns=type=1,sku=2,title=3,price=4,parent=5,option1Name=6,option1Value=7',
  ],
])('a file with the header %s is imported as a WooCommerce export', async (header, query) => {
  const { load, prices } = await startImportingShop()
  const rows = [
    'variable,T,Tee,,,Size,"S, M",',
    'variation,T-S,Tee,10,T,Size,S,',
    'variation,T-M,Tee,11,T,Size,M,',
  ]
  expect(await load([header, ...rows].join('\n'), query)).toMatchObject({ created: 1, rejected: [] })
  expect(prices('tee')).toEqual([1_000, 1_100])
})
