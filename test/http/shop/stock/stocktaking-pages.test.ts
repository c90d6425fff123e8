/** The admin's pages for counts, deliveries, moves and stores, in a browser without scripts. */

import { expect, test } from 'vitest'
import { fetchFrom, startShop, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { callAdmin, fillStockroom, jacketBarcode, order, readQuantity } from './stockroom.ts'

async function start(hasStore = false) {
  const { app } = await startShop()
  await fillStockroom(app, hasStore)
  const clerk = await AdminClient.at(app)
  const confirm = async (kind: string, preview: string, more = {}) =>
    (
      await clerk.post(`/admin/stock/${kind}/confirm`, {
        ...readFormFields(preview, 'confirm-task'),
        ...more,
      })
    ).text
  return {
    app,
    clerk,
    confirm,
    upload: (kind: string, text: string, more = {}) => upload(app, clerk, kind, text, more),
  }
}

async function upload(
  app: TestNode,
  clerk: AdminClient,
  kind: string,
  text: string,
  more: Record<string, string>,
) {
  const form = new FormData()
  for (const [name, value] of Object.entries(more)) form.set(name, value)
  form.set('file', new File([text], 'stock.csv'))
  const encoded = new Response(form)
  const request = {
    headers: clerk.headers(),
    type: encoded.headers.get('content-type')!,
    body: new Uint8Array(await encoded.arrayBuffer()),
  }
  return (await fetchFrom(app, `/admin/stock/${kind}/file`, request)).text
}

/** Enters a count into the jacket's row of a sheet. */
const fillIn = (sheet: string, count: number) => sheet.replace(/(JACKET,[^,]*,)/, `$1${count}`)

test('a sheet applies after a new order, but not after a shipment, and only once', async () => {
  const { app, clerk, confirm, upload } = await start()
  const sheet = fillIn((await clerk.get('/admin/stock/export')).text, 9)
  const ship = await order(app, 'JACKET', 1)
  await confirm('count', await upload('count', sheet))
  expect([await readQuantity(app, 'JACKET'), await readQuantity(app, 'CAP')]).toEqual([8, 5])

  // On hand is 10 again, as the sheet has it.
  await callAdmin(app, 'PATCH', 'stock/JACKET', { delta: 1 })
  expect(await confirm('count', await upload('count', sheet))).toContain('Applied before: 1')
  expect(await readQuantity(app, 'JACKET')).toBe(9)

  const later = fillIn((await clerk.get('/admin/stock/export')).text, 7)
  await ship()
  expect(await confirm('count', await upload('count', later))).toContain('Count it again')
  expect(await readQuantity(app, 'JACKET')).toBe(9)
})

test('any other count is compared with its preview, and names the orders that it leaves short', async () => {
  const { app, confirm, upload } = await start()
  const [ship] = [await order(app, 'CAP', 1), await order(app, 'JACKET', 3)]
  const preview = await upload('count', `EAN;Menge\n${jacketBarcode};1\njacket;1\n01234565;4\n`)
  expect(preview).toContain('S-000002')
  await ship()
  await confirm('count', preview)
  expect([await readQuantity(app, 'JACKET'), await readQuantity(app, 'CAP')]).toEqual([-1, 4])
  const { json } = await callAdmin(app, 'GET', 'stock/CAP/history')
  expect(json['items']?.[0]?.['reason']).toBe('order')
})

test('what was not counted becomes 0 only on request', async () => {
  const { app, clerk, confirm } = await start()
  const preview = async () =>
    (await clerk.post('/admin/stock/count', { codes: `JACKET\n${jacketBarcode}\n` })).text
  await confirm('count', await preview())
  expect([await readQuantity(app, 'JACKET'), await readQuantity(app, 'CAP')]).toEqual([2, 5])
  await confirm('count', await preview(), { isComplete: 'true' })
  expect([await readQuantity(app, 'JACKET'), await readQuantity(app, 'CAP')]).toEqual([2, 0])
})

test.for([
  ['JACKET,,', 'The quantity is empty'],
  ['JACKET,,+2', 'is no whole number'],
  ['JACKET,,2 boxes\nJACKET,,3', 'the other lines of Jacket are skipped too'],
  ['JACKET,012345000065,3\nNOTHING,,1', 'fit several variants'],
  [',4.00638E+12,3', 'has rounded the code'],
  ['MUG,,3', 'is not tracked'],
] as const)('the rows %j change nothing, and are named', async ([rows, reason]) => {
  const { app, confirm, upload } = await start()
  const preview = await upload('count', `SKU,Barcode,Quantity\n${rows}\n`)
  expect(preview).toContain(reason)
  if (preview.includes('Save the count')) await confirm('count', preview)
  expect(await readQuantity(app, 'JACKET')).toBe(10)
})

test('a sheet counts only its own stock, and only in its column Counted', async () => {
  const { clerk, upload } = await start(true)
  const sheet = (await clerk.get('/admin/stock/export?store=hamburg')).text
  expect(await upload('count', fillIn(sheet, 1))).toContain('exported from another stock')
  expect(await upload('count', sheet.replace(',2,was', ',1,was'), { store: 'hamburg' })).toContain(
    'in the column Counted',
  )
  expect(await upload('count', fillIn(sheet, 1), { store: 'hamburg' })).toContain('1 variant changes')
})

test('a delivery is added once, names the untracked item, and shows in the history', async () => {
  const { app, clerk, confirm, upload } = await start()
  const file = `Barcode,SKU,Qty\n${jacketBarcode},,24\n,MUG,6\n`
  const preview = await upload('receive', file, { reference: 'LS-7' })
  expect(preview).toContain('is not tracked')
  await Promise.all([confirm('receive', preview), confirm('receive', preview)])
  expect([await readQuantity(app, 'JACKET'), await readQuantity(app, 'MUG')]).toEqual([34, null])
  expect(await upload('receive', file, { reference: 'LS-7' })).toContain('already booked')
  expect(await upload('receive', file.replace('24', '2'), { reference: 'LS-7' })).toContain('for other goods')
  expect((await clerk.get(`/admin/stock/variant?code=${jacketBarcode}`)).text).toMatch(
    /Delivery LS-7[^]*\+24/,
  )
})

test('the first store leads to a move, which takes no ordered units', async () => {
  const { app, clerk, confirm, upload } = await start()
  for (const path of ['', '/count', '/receive', '/variant?code=CAP'])
    expect((await clerk.get(`/admin/stock${path}`)).text).not.toMatch(/Main stock|stock\/move/)
  const added = await clerk.post('/admin/stores', { name: 'Köln Süd', moves: 'true' })
  const store = app.node.stock.listStores()[0]!.id
  expect(added.headers.get('location')).toBe(`/admin/stock/move?store=${store}`)
  await order(app, 'JACKET', 3)
  expect(await upload('move', 'SKU,Qty\nJACKET,8\n', { store })).toContain('Only 7 × Jacket can be moved')
  await confirm('move', await upload('move', 'SKU,Qty\nJACKET,7\n', { store }))
  expect([await readQuantity(app, 'JACKET'), await readQuantity(app, 'JACKET', store)]).toEqual([0, 7])
  expect((await clerk.post('/admin/stores', { id: store, delete: 'true' })).text).toContain('still has units')
})

test('the stock page of a store changes only that store', async () => {
  const { app, clerk } = await start(true)
  const path = '/admin/stock?sku=JACKET&store=hamburg'
  const fields = readFormFields((await clerk.get(path)).text, 'stock-form')
  expect((await clerk.post(path, { ...fields, 'quantity.0': '+3' })).status).toBe(303)
  expect([await readQuantity(app, 'JACKET'), await readQuantity(app, 'JACKET', 'hamburg')]).toEqual([10, 5])
})

test('a file that names stores changes only the chosen stock, by its own rows', async () => {
  const { app, confirm, upload } = await start(true)
  const read = async () => [await readQuantity(app, 'JACKET'), await readQuantity(app, 'JACKET', 'hamburg')]
  const file = 'SKU,Location,Qty\nJACKET,Store hamburg,4\nJACKET,Aisle 1,6\nJACKET,Aisle 2,1\n'
  const preview = await upload('count', file)
  expect(preview).toContain('is another stock')
  await confirm('count', preview)
  expect(await read()).toEqual([7, 2])
  await confirm('receive', await upload('receive', file, { store: 'hamburg', reference: 'LS-1' }))
  expect(await read()).toEqual([7, 6])
  await confirm(
    'count',
    await upload('count', 'SKU,Location,Qty\nJACKET,A1,1\nJACKET,A2,2\n', { store: 'hamburg' }),
  )
  expect(await read()).toEqual([7, 3])
  expect(await upload('count', 'Handle,SKU,Location,On hand (new)\njacket,JACKET,HH,4\n')).toContain(
    'which stock each location is',
  )
})
