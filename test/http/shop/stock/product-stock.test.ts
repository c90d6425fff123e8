import { expect, test } from 'vitest'
import { stockedShop } from '#test/fixtures/shop.ts'
import { AdminClient, placeGuestOrder, readFormFields } from '#test/http/admin-client.ts'
import type { Handle } from '#util/ids.ts'

const path = '/admin/products/lamp'

async function start() {
  const { app } = await stockedShop()
  const variant = app.node.catalog.product('lamp' as Handle)!.variants[0]!.id
  await app.node.stock.update([{ variant, quantity: 8 }])
  const countLamps = async () => (await app.node.stock.getLevels([variant]))[0]?.level?.quantity
  const clerk = await AdminClient.at(app)
  let page = await clerk.get(path)
  const submit = async (change: { [name: string]: string }) =>
    (page = await clerk.post(path, { ...readFormFields(page.text, 'product-edit'), ...change }))
  const read = async () => [app.node.catalog.product('lamp' as Handle)?.title, await countLamps()]
  return { app, clerk, submit, read }
}

test('the product form keeps a typed quantity when it is redisplayed and then saves it, and the product list shows it', async () => {
  const { clerk, submit, read } = await start()
  expect((await submit({ 'stock_quantity.0': '20', step: 'update' })).status).toBe(200)
  expect(await read()).toEqual(['Brass Lamp', 8])
  expect((await submit({})).status).toBe(303)
  expect(await read()).toEqual(['Brass Lamp', 20])
  expect((await clerk.get('/admin/products')).text).toContain('20 in stock')
})

test('an invalid quantity saves nothing', async () => {
  const { submit, read } = await start()
  const { status, text } = await submit({ title: 'Lantern', 'stock_quantity.0': 'many' })
  expect(status).toBe(400)
  expect(text).toContain('Enter a whole number')
  expect(await read()).toEqual(['Brass Lamp', 8])
})

test('saving the product form with an unedited quantity does not undo a sale that was made meanwhile', async () => {
  const { app, submit, read } = await start()
  await placeGuestOrder(app, 'Bo')
  expect((await submit({ title: 'Lantern' })).status).toBe(303)
  expect(await read()).toEqual(['Lantern', 6])
})

test('an edited quantity overwrites a sale only after staff have seen it', async () => {
  const { app, submit, read } = await start()
  await placeGuestOrder(app, 'Bo')
  const { status, text } = await submit({ title: 'Lantern', 'stock_quantity.0': '20' })
  expect(status).toBe(412)
  expect(await read()).toEqual(['Lantern', 6])
  expect(text).toMatch(/saved, but not its stock[^]*changed from 8 to 6/)
  expect((await submit({})).status).toBe(303)
  expect(await read()).toEqual(['Lantern', 20])
})
