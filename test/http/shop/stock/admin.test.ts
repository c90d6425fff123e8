/** The admin pages for stock. */

import { expect, test } from 'vitest'
import { asAdmin, fetchFrom, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient, placeGuestOrder, readFormFields } from '#test/http/admin-client.ts'

const path = '/admin/stock'
const readFields = ({ text }: { text: string }) => readFormFields(text, 'stock-form')

async function listQuantities(app: TestNode): Promise<unknown[]> {
  const { json } = await fetchFrom(app, '/api/admin/stock', { headers: asAdmin })
  return json['items']!.map((item) => item['quantity'])
}

test('the stock form saves only edited rows, and never overwrites a sale that was made after it was rendered', async () => {
  const { app } = await stockedShop()
  const clerk = await AdminClient.at(app)
  const first = { ...readFields(await clerk.get(path)), 'quantity.0': '1,000', 'quantity.1': '0' }
  for (let count = 0; count < 2; count += 1)
    expect((await clerk.post(path, first)).headers.get('location')).toBe(`${path}?saved=2`)
  const seen = readFields(await clerk.get(path))
  await placeGuestOrder(app, 'Ada')
  expect((await clerk.post(path, { ...seen, 'oversell.0': 'on', 'quantity.2': '3' })).status).toBe(303)
  const conflict = await clerk.post(path, { ...seen, 'quantity.0': '20', 'quantity.3': '4' })
  expect(conflict.status).toBe(412)
  expect(await listQuantities(app)).toEqual([998, 0, 3, null])
  expect(conflict.text).toMatch(/id="error-0"\s*>The quantity changed from 1000 to 998/)
  const { 'tracked.1': _tracked, ...again } = readFields(conflict)
  expect((await clerk.post(path, again)).status).toBe(303)
  expect(await listQuantities(app)).toEqual([20, null, 3, 4])
})

test('a newly typed sign adds or takes off units, once, and keeps a sale that was made meanwhile', async () => {
  const { app } = await stockedShop()
  const clerk = await AdminClient.at(app)
  const start = { 'quantity.0': '17', 'quantity.1': '17', 'quantity.2': '+3' }
  await clerk.post(path, { ...readFields(await clerk.get(path)), ...start })
  const edited = { ...readFields(await clerk.get(path)), 'quantity.0': '+5', 'quantity.1': '−2' }
  await placeGuestOrder(app, 'Ada')
  for (let count = 0; count < 2; count += 1) expect((await clerk.post(path, edited)).status).toBe(303)
  expect(await listQuantities(app)).toEqual([20, 15, 3, null])
})

test('the minus of an oversold variant is no change, and the form asks what an edit of its digits means', async () => {
  const { app } = await stockedShop()
  const clerk = await AdminClient.at(app)
  const save = async (edit: object) => clerk.post(path, { ...readFields(await clerk.get(path)), ...edit })
  await save({ 'quantity.0': '4' })
  await save({ 'quantity.0': '=-2' })
  await save({ 'oversell.0': 'on' })
  expect((await save({ 'quantity.0': '-3' })).text).toContain(
    'Enter =-3 to set the stock to that number, or =-5',
  )
  expect((await listQuantities(app))[0]).toBe(-2)
  await save({ 'quantity.0': '+5' })
  expect((await listQuantities(app))[0]).toBe(3)
})

test('an invalid quantity saves nothing, and keeps what was typed', async () => {
  const { app } = await stockedShop()
  const clerk = await AdminClient.at(app)
  const fields = readFields(await clerk.get(path))
  for (const edit of [
    { 'quantity.1': '1.5' },
    { 'quantity.1': '1e3' },
    { 'tracked.1': 'on' },
    { 'oversell.1': 'on' },
  ]) {
    const typed = { 'quantity.0': '5', ...edit }
    const response = await clerk.post(path, { ...fields, ...typed })
    expect(response.status).toBe(400)
    expect(response.text.match(/id="error-\d"/g)).toEqual(['id="error-1"'])
    expect(readFields(response)).toMatchObject(typed)
  }
  expect(await listQuantities(app)).toEqual([null, null, null, null])
})

test('the dashboard names sold-out variants that are for sale, and a product shows its stock', async () => {
  const { app } = await stockedShop()
  const clerk = await AdminClient.at(app)
  await clerk.post(path, {
    ...readFields(await clerk.get(path)),
    'quantity.1': '0',
    'quantity.2': '17',
    'quantity.3': '0',
  })
  const { text } = await clerk.get('/admin')
  expect(text.match(/stock\?handle=\w+">[^<]+/g)).toEqual(['stock?handle=shirt">Linen Shirt – S'])
  expect((await clerk.get('/admin/products/shirt')).text).toMatch(
    /id="variants"[^]*Sold out[^]*value="17"[^]*stock\?handle=shirt/,
  )
})
