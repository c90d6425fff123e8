import { describe, expect, test } from 'vitest'
import { asAdmin, fetchFrom, stockedShop } from '#test/fixtures/shop.ts'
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

describe('a product with several pages of variants', () => {
  async function setUp() {
    const { app, clerk } = await start()
    const price = { amount: 100, currency: 'USD' }
    const variants = Array.from({ length: 130 }, (_, size) => ({ options: { Size: `s${size}` }, price }))
    const href = '/admin/products/rod'
    await fetchFrom(app, `/api${href}`, { method: 'PUT', headers: asAdmin, json: { title: 'Rod', variants } })
    let page = await clerk.get(href)
    const submit = async (change: { [name: string]: string }) =>
      (page = await clerk.post(href, { ...readFormFields(page.text, 'product-edit'), ...change }))
    const list = async () => {
      const ids = app.node.catalog.product('rod' as Handle)!.variants.map(({ id }) => id)
      return (await app.node.stock.getLevels(ids)).map(({ level }) => level?.quantity ?? null)
    }
    return { submit, list }
  }

  test('saves the quantities that staff have typed on all pages', async () => {
    const { submit, list } = await setUp()
    const fill = (quantity: string) =>
      Object.fromEntries(Array.from({ length: 30 }, (_, at) => [`stock_quantity.${at}`, quantity]))
    for (const page of [1, 2, 3, 4]) await submit({ ...fill(String(page)), step: `page.${page + 1}` })
    expect((await submit({ 'stock_quantity.9': '4' })).status).toBe(303)
    expect(await list()).toEqual([
      ...[1, 2, 3, 4].flatMap((n) => Array(30).fill(n)),
      ...Array(9).fill(null),
      4,
    ])
  })

  test('turns to the page of an invalid quantity', async () => {
    const { submit } = await setUp()
    await submit({ 'stock_quantity.3': 'many', step: 'page.2' })
    const { status, text } = await submit({})
    expect([status, text]).toEqual([400, expect.stringContaining('Enter a whole number')])
  })

  test('ignores the quantity of a variant that is removed', async () => {
    const { submit, list } = await setUp()
    await submit({ 'stock_quantity.0': 'many', step: 'remove.0.0' })
    expect(
      (await submit({ 'stock_quantity.0': '1', 'remove.0': 'yes', 'stock_quantity.1': '2' })).status,
    ).toBe(303)
    expect((await list()).slice(0, 2)).toEqual([2, null])
  })
})

describe('a variant that the product form creates', () => {
  async function setUp() {
    const { app, clerk, submit } = await start()
    const list = async (handle: string) => {
      const ids = app.node.catalog.product(handle as Handle)?.variants.map(({ id }) => id) ?? []
      return (await app.node.stock.getLevels(ids)).map(({ level }) => level?.quantity ?? null)
    }
    const create = async (fields: { [name: string]: string }, query = '') => {
      const form = readFormFields((await clerk.get(`/admin/new${query}`)).text, 'product-edit')
      expect(form['stock.0']).toBeDefined()
      return await clerk.post('/admin/new', { ...form, title: 'Chest', 'price.0': '5', ...fields })
    }
    return { app, clerk, submit, list, create }
  }

  test('gets the quantity that staff enter for a new product', async () => {
    const { list, create } = await setUp()
    expect((await create({ 'stock.0': '1.5' })).text).toContain('Enter a whole number')
    expect(await list('chest')).toEqual([])
    expect((await create({ 'stock.0': '3' })).status).toBe(303)
    expect(await list('chest')).toEqual([3])
    await create({ handle: 'course' })
    expect(await list('course')).toEqual([null])
  })

  test('is tracked if it is another size of a tracked product', async () => {
    const { submit, list } = await setUp()
    await submit({ 'option.0': 'Size', 'values.0': 'S, M, L', step: 'update' })
    expect((await submit({ 'stock.2': '4' })).status).toBe(303)
    expect(await list('lamp')).toEqual([8, 0, 4])
  })

  test('is tracked if it is the copy of a tracked variant', async () => {
    const { list, create } = await setUp()
    await create({}, '?from=lamp')
    expect(await list('chest')).toEqual([0])
  })

  test('has its old quantity if staff restore a deleted product', async () => {
    const { app, clerk, list } = await setUp()
    const version = String(app.node.catalog.product('lamp' as Handle)!.catalogVersion)
    await clerk.post(`${path}/delete`, { key: 'delete', version })
    expect(await list('lamp')).toEqual([])
    await clerk.post(`${path}/back`, { key: 'restore', to: version })
    expect(await list('lamp')).toEqual([8])
  })
})
