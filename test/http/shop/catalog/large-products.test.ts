/** A request does not read a large product again for each line of a cart or an order, or for each link. */

import { setTimeout } from 'node:timers/promises'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { Dictionary } from '#features/languages/dictionary.ts'
import { returnsSetting } from '#features/returns/schemas.ts'
import { Connection } from '#node/core/sqlite/connection.ts'
import { ProductTable } from '#node/shop/catalog/products-table.ts'
import { application } from '#server/modules.ts'
import { callAdmin, contact, euros, startCardShop } from '#test/features/gift-cards/card-shop.ts'
import { setLanguages, translate } from '#test/fixtures/languages.ts'
import { asAdmin, fetchFrom, guest, type TestResponse } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { pageLengthMax } from '#util/batches.ts'
import type { Handle, OrderId } from '#util/ids.ts'
import { TimeSlice } from '#util/timing.ts'

const handle = 'rug' as Handle
const lineCount = 25
const variants = Array.from({ length: 300 }, (_, index) => ({
  id: `rug-${100 + index}`,
  price: euros(1_000),
  options: { Size: `${100 + index} cm` },
}))

/** Starts a shop with French, and with a rug in 300 sizes. `countReads` counts how often its JSON is read. */
async function start() {
  const { app } = await startCardShop()
  await callAdmin(app, 'products/rug', { title: 'Rug', variants }, 'PUT')
  await setLanguages(app, { fr: true })
  await translate(app, 'fr', { Rug: 'Tapis' })
  const countReads = async (work: () => Promise<unknown>): Promise<number> => {
    using reads = vi.spyOn(ProductTable.prototype, 'text')
    await work()
    return reads.mock.calls.filter(([read]) => read === handle).length
  }
  return { app, countReads }
}

describe('an order of many variants of a large product', () => {
  async function fillCart() {
    const { app, countReads } = await start()
    const { token } = await guest(app)
    for (const { id } of variants.filter((_, index) => index % 12 === 0))
      await fetchFrom(app, '/api/cart/items', { token, json: { variant: id, quantity: 1 } })
    const place = async () => {
      const request = { token, headers: { 'idempotency-key': 'k' }, json: { hash: '*', contact } }
      const { json } = await fetchFrom(app, '/api/orders?language=fr', request)
      const id = String(json['id']) as OrderId
      return await app.node.orders.change(id, { to: 'paid', reference: 'paid' })
    }
    return { app, token, countReads, place }
  }

  test('reads the product at most once on each node for the cart, the checkout and the packing', async () => {
    const { app, token, countReads, place } = await fillCart()
    const clerk = await AdminClient.at(app)
    const reads = await countReads(async () => {
      expect((await fetchFrom(app, '/fr/cart', { token })).text).toContain('Tapis')
      const { id, number } = await place()
      for (const path of [`/admin/orders/${id}/edit`, `/admin/orders/pack?order=${number}`])
        expect((await clerk.get(path)).text).toContain('388 cm')
    })
    expect(reads).toBeLessThanOrEqual(3)
  })

  test('offers each line its share of the closest variants for an exchange, and accepts no other', async () => {
    const { app, token, place } = await fillCart()
    await app.node.settings.write(returnsSetting, { days: 30, address: 'Loom' }, 0)
    const { id } = await place()
    await app.node.orders.change(id, { to: 'shipped' })
    const path = `/api/orders/${id}/returns`
    const { offered } = JSON.parse((await fetchFrom(app, path, { token })).text) as {
      offered: { exchangeFor: string[] }[]
    }
    expect(offered.map(({ exchangeFor }) => exchangeFor.length)).toEqual(Array(lineCount).fill(100))
    const listEnds = (line: number) => [0, -1].map((at) => offered[line]!.exchangeFor.at(at))
    expect(listEnds(0)).toEqual(['rug-101', 'rug-200'])
    expect(listEnds(10)).toEqual(['rug-170', 'rug-270'])
    expect(listEnds(24)).toEqual(['rug-299', 'rug-399'])
    const ask = async (exchangeFor: string) => {
      const json = { items: [{ line: 0, quantity: 1, reason: 'too-small', exchangeFor }] }
      return (await fetchFrom(app, path, { token, json, headers: { 'idempotency-key': exchangeFor } })).status
    }
    expect(await ask('rug-201')).toBe(400)
    expect(await ask('rug-200')).toBe(201)
  })
})

test('lines that alternate among large products read each once, and parse none', async () => {
  const { app } = await start()
  await app.node.settings.write(returnsSetting, { days: 30, address: 'Loom' }, 0)
  const names = ['a', 'b', 'c']
  for (const name of names) {
    const own = variants.map((one, index) => ({
      ...one,
      id: `${name}-${index}`,
      sku: `${100 + index}${name}`,
    }))
    await callAdmin(app, `products/${name}`, { title: 'Rug', variants: own }, 'PUT')
  }
  const { token } = await guest(app)
  for (let index = 0; index < 12; index += 1)
    await fetchFrom(app, '/api/cart/items', {
      token,
      json: { variant: `${names[index % 3]}-${index}`, quantity: 1 },
    })
  const clerk = await AdminClient.at(app)
  /** Empties the caches by changing another product, and returns how often SQLite then searches a product. */
  const countSearches = async (work: () => Promise<unknown>): Promise<number> => {
    await callAdmin(app, 'products/rug', { seoTitle: String(app.node.catalog.version()) }, 'PATCH')
    using wholeReads = vi.spyOn(ProductTable.prototype, 'text')
    using values = vi.spyOn(Connection.prototype, 'oneValue')
    using siblings = vi.spyOn(app.node.catalog.lines, 'listSiblings')
    await work()
    expect(wholeReads.mock.calls.filter(([read]) => names.includes(read))).toEqual([])
    const lists = new Set(siblings.mock.results.map(({ value }) => value as unknown))
    return values.mock.calls.filter(([sql]) => sql.includes('jsonb_each')).length + lists.size
  }
  const visit = (path: string, text: string) =>
    countSearches(async () => expect((await fetchFrom(app, path, { token })).text).toContain(text))
  expect(await visit('/fr/cart', 'Tapis – 111 cm')).toBe(3)
  expect(await visit('/fr/checkout', 'Tapis – 111 cm')).toBe(3)
  let id!: OrderId
  const place = async () => {
    const request = { token, headers: { 'idempotency-key': 'k' }, json: { hash: '*', contact } }
    id = String((await fetchFrom(app, '/api/orders?language=fr', request)).json['id']) as OrderId
  }
  expect(await countSearches(place)).toBe(3)
  const { number } = await app.node.orders.change(id, { to: 'paid', reference: 'paid' })
  expect(await visit(`/fr/orders/${id}`, 'Tapis – 111 cm')).toBe(3)
  expect(await countSearches(() => clerk.get(`/admin/orders/${id}`))).toBe(3)
  // Packing also needs the codes of each product's other variants.
  const pack = async () =>
    expect((await clerk.get(`/admin/orders/pack?order=${number}`)).text).toContain('Scan each item.')
  expect(await countSearches(pack)).toBe(6)
  expect(
    await countSearches(() => callAdmin(app, 'shipments/addresses?customs=true', undefined, 'GET')),
  ).toBe(3)
  await app.node.orders.change(id, { to: 'shipped' })
  // The form needs the lines, the ids of the other variants, and the titles of those that it offers.
  expect(await visit(`/fr/orders/${id}/return`, 'Échange contre 150 cm')).toBe(9)
})

test('lines of many distinct products can yield to the event loop before each product', async () => {
  const { app } = await start()
  await app.node.settings.write(returnsSetting, { days: 30, address: 'Loom' }, 0)
  const { token } = await guest(app)
  for (let index = 0; index < 12; index += 1) {
    const own = ['S', 'M'].map((Size) => ({ id: `${Size}-${index}`, price: euros(100), options: { Size } }))
    await callAdmin(app, `products/mat-${index}`, { title: 'Mat', variants: own }, 'PUT')
    await fetchFrom(app, '/api/cart/items', { token, json: { variant: `S-${index}`, quantity: 1 } })
  }
  const clerk = await AdminClient.at(app)
  /** Empties the caches, and expects that SQLite then searches one product in each step of a time slice. */
  const expectSlices = async (work: () => Promise<TestResponse>): Promise<TestResponse> => {
    await callAdmin(app, 'products/rug', { seoTitle: String(app.node.catalog.version()) }, 'PATCH')
    using steps = vi.spyOn(TimeSlice.prototype, 'step')
    using values = vi.spyOn(Connection.prototype, 'oneValue')
    using lists = vi.spyOn(Connection.prototype, 'all')
    const response = await work()
    expect(response.status).toBeLessThan(300)
    const searches = [values, lists].flatMap(({ mock }) =>
      mock.invocationCallOrder.filter((_, at) => mock.calls[at]![0].includes('jsonb_each')),
    )
    const lastSteps = searches.map((search) => steps.mock.invocationCallOrder.findLast((one) => one < search))
    expect(searches.length).toBeGreaterThanOrEqual(12)
    expect(new Set(lastSteps).size).toBe(searches.length)
    return response
  }
  const visit = (path: string, more = {}) => expectSlices(() => fetchFrom(app, path, { token, ...more }))
  await visit('/api/cart/items', { json: { variant: 'S-0', quantity: 1 } })
  for (const path of ['/api/cart', '/fr/cart', '/fr/checkout']) await visit(path)
  const request = { headers: { 'idempotency-key': 'k' }, json: { hash: '*', contact } }
  const id = String((await visit('/api/orders?language=fr', request)).json['id']) as OrderId
  const { number } = await app.node.orders.change(id, { to: 'paid', reference: 'paid' })
  for (const path of ['?open=to-ship', `/${id}`, `/${id}/edit`, `/pack?order=${number}`])
    await expectSlices(() => clerk.get(`/admin/orders${path}`))
  await expectSlices(() => callAdmin(app, 'shipments/addresses?customs=true', undefined, 'GET'))
  const lines = Array.from({ length: 12 }, (_, index) => ({ variant: `S-${index}`, quantity: 1 }))
  const byStaff = { headers: { ...asAdmin, 'idempotency-key': 'staff' }, json: { lines, contact } }
  for (const query of ['?dryRun=true', ''])
    await expectSlices(() => fetchFrom(app, `/api/admin/orders${query}`, byStaff))
  await app.node.orders.change(id, { to: 'shipped' })
  for (const path of [`/fr/orders/${id}`, `/fr/orders/${id}/return`, `/api/orders/${id}/returns`])
    await visit(path)
})

test.for(['succeeds', 'fails'])(
  'an order is placed after its preloading %s on the primary',
  async (outcome) => {
    const { app } = await start()
    const { token } = await guest(app)
    await fetchFrom(app, '/api/cart/items', { token, json: { variant: 'rug-100', quantity: 1 } })
    const loading = Promise.withResolvers<void>()
    const placeOrder = application.commands.byKind.get('order.place')!
    using prepare = vi.spyOn(placeOrder, 'prepare').mockReturnValue(loading.promise)
    using apply = vi.spyOn(placeOrder, 'apply')
    const request = { token, headers: { 'idempotency-key': 'k' }, json: { hash: '*', contact } }
    const placing = fetchFrom(app, '/api/orders', request)
    await expect.poll(() => prepare.mock.calls.length).toBe(1)
    await callAdmin(app, 'products/mat', { title: 'Mat', variants: [{ price: euros(100) }] }, 'PUT')
    expect(apply).not.toHaveBeenCalled()
    if (outcome === 'fails') loading.reject(new Error('unreadable'))
    else loading.resolve()
    const id = String((await placing).json['id'])
    const readStatus = async () => (await fetchFrom(app, `/api/orders/${id}`, { token })).json['status']
    await expect.poll(readStatus).toBe('placed')
    expect(apply).toHaveBeenCalledOnce()
  },
)

test('the sitemap links to a language without translating its theme', async () => {
  const { app } = await start()
  await callAdmin(app, 'theme/draft', { home: [{ type: 'text', heading: 'Woven' }] }, 'PATCH')
  await callAdmin(app, 'theme/publish', undefined, 'POST')
  await translate(app, 'fr', { Woven: 'Tissé' })
  using lookups = vi.spyOn(Dictionary.prototype, 'find')
  expect((await fetchFrom(app, '/sitemap.xml')).text).toContain('/fr/sitemap.xml')
  expect(lookups.mock.calls.flat()).not.toContain('Woven')
  expect((await fetchFrom(app, '/fr/')).text).toContain('Tissé')
})

test('a large product that was read is current after a dry run, a change and a deletion', async () => {
  const { app } = await start()
  const readStatus = () => app.node.catalog.product(handle)?.status
  const body = { handles: [handle], change: { kind: 'status', status: 'draft' } }
  expect((await callAdmin(app, 'products/bulk?dryRun=true', body)).json['updated']).toBe(1)
  expect(readStatus()).toBe('active')
  await callAdmin(app, 'products/bulk', body)
  expect(readStatus()).toBe('draft')
  await callAdmin(app, 'products/rug', undefined, 'DELETE')
  expect(readStatus()).toBeUndefined()
})

test('a menu checks its links to products without reading them, and follows their status', async () => {
  const { app } = await start()
  await callAdmin(app, 'theme/draft', { menu: [{ label: 'Our rug', href: '/products/rug' }] }, 'PATCH')
  await callAdmin(app, 'theme/publish', undefined, 'POST')
  const readPage = async () => (await fetchFrom(app, '/products/mug')).text
  using reads = vi.spyOn(ProductTable.prototype, 'read')
  expect((await fetchFrom(app, '/cart')).text).toContain('Our rug')
  expect(reads).not.toHaveBeenCalledWith(handle)
  expect(await readPage()).toContain('Our rug')
  await callAdmin(app, 'products/rug', { status: 'draft' }, 'PATCH')
  expect(await readPage()).not.toContain('Our rug')
})

describe('several products of 600 kB', () => {
  const handles = ['a', 'b', 'c']

  async function startWithProducts() {
    const { app } = await startCardShop()
    const values = Array.from({ length: 20 }, (_, index) => String(index).padEnd(2_000, 'x'))
    const attributes = Array.from({ length: 15 }, (_, index) => ({ name: `Note ${index}`, values }))
    for (const name of handles)
      await callAdmin(
        app,
        `products/${name}`,
        { title: name, attributes, variants: [{ price: euros(100) }] },
        'PUT',
      )
    return app
  }

  test('get a log entry each in a bulk edit, however small the change is', async () => {
    const app = await startWithProducts()
    const before = app.node.catalog.version()
    const { json } = await callAdmin(app, 'products/bulk', {
      handles,
      change: { kind: 'status', status: 'draft' },
    })
    expect(json['updated']).toBe(3)
    expect(app.node.catalog.version() - before).toBe(3)
  })

  test('are loaded by the search before a bulk edit sends the next', async () => {
    const app = await startWithProducts()
    const changes = vi.spyOn(app.node.catalog, 'change')
    const sentCounts: number[] = []
    vi.spyOn(app.node.search, 'preparingLists').mockImplementation(async () => {
      await setTimeout(10)
      sentCounts.push(changes.mock.calls.length)
    })
    await callAdmin(app, 'products/bulk', { handles, change: { kind: 'status', status: 'draft' } })
    expect(sentCounts.slice(-2)).toEqual([1, 2])
  })

  test.each([
    { type: 'products', products: handles },
    { type: 'collection', collection: null, limit: 3 },
  ])('end the sections of a page at the length of a list’s page: $type', async (section) => {
    const app = await startWithProducts()
    await callAdmin(app, 'theme/draft', { home: Array(20).fill(section) }, 'PATCH')
    await callAdmin(app, 'theme/publish', undefined, 'POST')
    const { text } = await fetchFrom(app, '/')
    expect(text.match(/class="product-card"/g)).toHaveLength(Math.floor(pageLengthMax / 600_000))
  })

  test('are all in the lists of a language, which loads them in separate steps', async () => {
    const app = await startWithProducts()
    await setLanguages(app, { fr: true })
    await translate(app, 'fr', { a: 'un' })
    const { text } = await fetchFrom(app, '/fr/products')
    for (const name of handles) expect(text).toContain(`/fr/products/${name}"`)
  })
})

describe('the admin lets the event loop turn', () => {
  const handles = ['a', 'b', 'c']

  async function startWithProducts() {
    const { app } = await startCardShop()
    for (const name of handles)
      await callAdmin(app, `products/${name}`, { title: name, variants: [{ price: euros(100) }] }, 'PUT')
    return { app, clerk: await AdminClient.at(app) }
  }

  /** `note` records the current turn of the event loop. `count` counts the turns from the first to the last. */
  function watchTurns() {
    const noted = new Set<number>()
    let turn = 0
    let timer = setImmediate(function advance() {
      turn += 1
      timer = setImmediate(advance)
    })
    onTestFinished(() => clearImmediate(timer))
    return { note: () => void noted.add(turn), count: () => Math.max(...noted) - Math.min(...noted) + 1 }
  }

  /** Calls `listener` before each call of a method. */
  function listen<Name extends string>(
    object: Record<Name, unknown>,
    name: Name,
    listener: () => void,
  ): void {
    const method = object[name] as (...values: unknown[]) => unknown
    object[name] = (...values: unknown[]) => {
      listener()
      return method.apply(object, values)
    }
  }

  test('between the products of a collection', async () => {
    const { app, clerk } = await startWithProducts()
    await callAdmin(app, 'collections/all-three', { title: 'Three', products: handles }, 'PUT')
    const turns = watchTurns()
    listen(app.node.catalog, 'product', turns.note)
    expect((await clerk.get('/admin/collections/all-three/products')).text).toContain('Position of c')
    expect(turns.count()).toBe(3)
  })

  test('between slow products that a bulk edit skips', async () => {
    const { app } = await startWithProducts()
    const { clock } = app.host.parts
    const readMs = clock.monotonicMs.bind(clock)
    let spentMs = 0
    vi.spyOn(clock, 'monotonicMs').mockImplementation(() => readMs() + spentMs)
    const defers = vi.spyOn(clock, 'defer')
    const deferCounts = new Set<number>()
    listen(app.node.catalog, 'product', () => {
      deferCounts.add(defers.mock.calls.length)
      spentMs += 20
    })
    const body = { handles, change: { kind: 'price-add', amount: -200 } }
    expect((await callAdmin(app, 'products/bulk?dryRun=true', body)).json['rejected']).toHaveLength(3)
    expect(deferCounts.size).toBe(3)
  })

  test('between the commit of a product and the response of the API', async () => {
    const { app } = await startWithProducts()
    const turns = watchTurns()
    const { catalog } = app.node
    const change = catalog.change.bind(catalog)
    vi.spyOn(catalog, 'change').mockImplementation((...values) => change(...values).finally(turns.note))
    listen(catalog, 'productAt', turns.note)
    await callAdmin(app, 'products/a', { title: 'Another' }, 'PATCH')
    expect(turns.count()).toBe(2)
  })

  test('between checking a bulk edit and rendering its form again', async () => {
    const { app, clerk } = await startWithProducts()
    const turns = watchTurns()
    listen(app.node.catalog, 'currency', turns.note)
    const form = { action: 'price-add', value: 'x' }
    expect((await clerk.post('/admin/bulk', form)).text).toContain('class="bulk-inputs"')
    expect(turns.count()).toBeGreaterThan(1)
  })

  test('between loading a product, reading its form, validating it and rendering its preview', async () => {
    const { app, clerk } = await startWithProducts()
    const form = { baseVersion: String(app.node.catalog.version()), title: 'Another' }
    const turns = watchTurns()
    listen(app.node.catalog, 'product', turns.note)
    listen(app.node.search, 'related', turns.note)
    expect((await clerk.post('/admin/products/a/preview', form)).text).toContain('Another')
    expect(turns.count()).toBeGreaterThanOrEqual(4)
  })
})
