/** An import asks what its quantities mean, and which stock each location is. */

import { expect, test } from 'vitest'
import { asAdmin, fetchFrom, startShop } from '#test/fixtures/shop.ts'
import { callAdmin, fillStockroom, order, readQuantity } from '#test/http/shop/stock/stockroom.ts'

async function start(hasStore = false) {
  const { app } = await startShop()
  await fillStockroom(app, hasStore)
  const send = async (body: string, query = '') =>
    (await fetchFrom(app, `/api/admin/import${query}`, { headers: asAdmin, type: 'text/csv', body })).json
  const listQuestions = async (body: string, query = '') =>
    (await send(body, `?dryRun=true${query}`))['questions']?.map((question) => question['id']) ?? []
  return { app, send, listQuestions }
}

const inventory = (rows: string, title = 'Available') => `Handle,SKU,Location,${title}\n${rows}\n`

test('a quantity is asked about only if a listed variant has committed units', async () => {
  const { app, listQuestions } = await start()
  await order(app, 'JACKET', 3)
  expect(await listQuestions('SKU,Quantity\nCAP,9\n')).toEqual([])
  expect(await listQuestions('SKU,Quantity\nJACKET,9\n')).toEqual(['quantity'])
  expect(await listQuestions('SKU,On hand\nJACKET,9\n', '&columns=stock=2')).toEqual([])
})

test.for([
  ['SKU,Quantity\nJACKET,9\n', '', 9],
  ['SKU,Quantity\nJACKET,9\n', '?answers=quantity=available', 9],
  ['SKU,Quantity\nJACKET,9\n', '?answers=quantity=on-hand', 6],
  ['SKU,On hand\nJACKET,9\n', '?columns=stock=2', 6],
  [inventory('jacket,JACKET,Depot,9'), '', 9],
  [inventory('jacket,JACKET,Depot,9', 'On hand'), '', 6],
  [inventory('jacket,JACKET,Depot,9'), '?answers=locations=some', 7],
] as const)('with 3 committed, %j with %j leaves %i', async ([file, query, quantity]) => {
  const { app, send } = await start()
  await order(app, 'JACKET', 3)
  expect(await send(file, query)).toMatchObject({ rejected: [] })
  expect(await readQuantity(app, 'JACKET')).toBe(quantity)
})

test('a shop without stores is asked whether the file has all locations', async () => {
  const { listQuestions } = await start()
  expect(await listQuestions(inventory('jacket,JACKET,Hamburg,4'))).toEqual(['locations'])
})

test('a store’s rows set that store, and leave the other stocks alone', async () => {
  const { app, send, listQuestions } = await start(true)
  const file = inventory('jacket,JACKET,Hamburg,4\nmug,MUG,Hamburg,1\njacket,JACKET,"Bremen, Mitte",50')
  expect(await listQuestions(file)).toEqual(['location.hamburg', 'location.bremen-mitte'])
  const answers = 'answers=location.hamburg=store.hamburg,location.bremen-mitte=skip'
  const report = { updated: 1, stockUpdated: 1, warnings: [{ code: 'unsupported' }] }
  const diff = [{ fields: [{ before: 'Hamburg: 2', after: 'Hamburg: 4' }] }]
  expect(await send(file, `?dryRun=true&${answers}`)).toMatchObject({ ...report, diff })
  expect(await send(file, `?${answers}`)).toMatchObject(report)
  expect([await readQuantity(app, 'JACKET', 'hamburg'), await readQuantity(app, 'JACKET')]).toEqual([4, 10])
  expect(await readQuantity(app, 'MUG')).toBeNull()
})

test('a store’s file that comes again asks before it undoes a sale', async () => {
  const { app, send, listQuestions } = await start(true)
  const [file, answers] = [inventory('jacket,JACKET,Hamburg,4'), 'answers=location.hamburg=store.hamburg']
  await send(file, `?${answers}`)
  expect(await listQuestions(file, `&${answers}`)).toEqual(['location.hamburg'])
  await callAdmin(app, 'POST', 'stock', { changes: [{ sku: 'JACKET', store: 'hamburg', delta: -1 }] })
  expect(await listQuestions(file, `&${answers}`)).toEqual(['location.hamburg', 'stock'])
  await send(file, `?${answers},stock=keep`)
  expect(await readQuantity(app, 'JACKET', 'hamburg')).toBe(3)
})

test('a count sheet is no list of products', async () => {
  const { send } = await start()
  const { detail } = await send('SKU,Quantity,On Hand At Export\nJACKET,9,was 10\n')
  expect(detail).toContain('a count sheet')
})
