/** The filter of the catalog's export, and its workbook. */

import { readXlsx } from 'hucre'
import { expect, test } from 'vitest'
import { asAdmin, fetchFrom, stockedShop } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { exportWorkbook } from './importing-shop.ts'

test('the export of the product list has the products of its filter', async () => {
  const { app } = await stockedShop()
  const clerk = await AdminClient.at(app)
  const { text } = await clerk.get('/admin/products?status=active&from=100&sort=newest')
  const [, href = ''] = /href="([^"]*format=jsonl)"/.exec(text) ?? []
  const lines = (await clerk.get(href.replaceAll('&amp;', '&'))).text.trim().split('\n')
  expect(lines.map((line) => JSON.parse(line) as object)).toMatchObject([{ handle: 'lamp' }])
  expect((await clerk.get('/admin/export?format=jsonl&vendor=nobody')).text).toBe('')
})

test('a workbook has prices as numbers, and codes and formulas as plain text', async () => {
  const { app } = await stockedShop()
  const json = {
    title: '=1+1',
    vendor: 'Loom',
    variants: [{ sku: '00982', price: { amount: 1_250, currency: 'USD' } }],
  }
  await fetchFrom(app, '/api/admin/products/sum', { method: 'PUT', headers: asAdmin, json })
  const [titles, ...rows] = (await readXlsx(await exportWorkbook(app, '&vendor=Loom'))).sheets[0]!.rows
  expect(rows.map((row) => Object.fromEntries(row.map((cell, at) => [titles![at], cell])))).toMatchObject([
    { Title: '=1+1', 'Variant SKU': '00982', 'Variant Price': 12.5 },
  ])
})

test('a workbook is refused if a text does not fit into a cell, or if a part is asked for', async () => {
  const { app } = await stockedShop()
  const read = (query: string) =>
    fetchFrom(app, `/api/admin/export?format=xlsx${query}`, { headers: asAdmin })
  const json = { description: 'a'.repeat(32_768) }
  await fetchFrom(app, '/api/admin/products/lamp', { method: 'PATCH', headers: asAdmin, json })
  expect((await read('')).json).toMatchObject({ status: 409, detail: expect.stringContaining('lamp') })
  expect((await read('&status=draft')).status).toBe(200)
  expect((await read('&status=draft&part=1-of-2')).status).toBe(400)
})
