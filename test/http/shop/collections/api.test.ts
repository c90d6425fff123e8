/** Collections and the home page in the store API and the admin API. */

import { expect, test, vi } from 'vitest'
import { collectionRecords, collectionSchema } from '#node/shop/collections/collection.ts'
import { pageRecords } from '#node/shop/content/content-page.ts'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { asAdmin, createTestNode, fetchFrom, lamp, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { createPhoto, listHandles, put } from './client.ts'

const remove = { method: 'DELETE', headers: asAdmin }

test('a filter collection has the products that match any value of each condition, and updates on every node when products change', async () => {
  const { app, apps } = await stockedShop({ nodes: 2 })
  const cases: [filter: object, handles: string[]][] = [
    [{}, ['lamp', 'shirt']],
    [{ categories: ['textiles', 'lamps', 'unknown'] }, ['lamp', 'shirt']],
    [{ categories: ['unknown'] }, []],
    [{ categories: ['lamps'], tags: ['linen'] }, []],
    [{ vendors: ['Loom Street'] }, ['shirt']],
    [{ minPrice: 5_000, maxPrice: 5_200 }, ['shirt']],
    [{ minPrice: 5_201 }, ['lamp']],
    [{ tags: ['brass', 'summer'] }, ['shirt']],
  ]
  for (const [filter, handles] of cases) {
    await put(app, 'collections/some', { title: 'Some', filter })
    expect(await listHandles(app, 'some'), JSON.stringify(filter)).toEqual(handles)
  }
  await put(app, 'products/lamp', { ...lamp, tags: ['brass'] })
  await vi.waitFor(
    async () => expect(await listHandles(apps[1] as TestNode, 'some')).toEqual(['lamp', 'shirt']),
    15_000,
  )
})

test('a manual collection keeps its order across pages, and its filters, facets and searches cover only its products', async () => {
  const { app } = await stockedShop()
  await put(app, 'products/other', { ...lamp, title: 'Other Lamp' })
  await put(app, 'products/desk', { ...lamp, title: 'Desk Lamp' })
  await put(app, 'collections/picks', { title: 'Picks', products: ['shirt', 'secret', 'desk', 'lamp'] })
  const paged: unknown[] = []
  for (let cursor = ''; cursor !== '&cursor=null';) {
    const { json } = await fetchFrom(app, `/api/collections/picks/products?limit=1${cursor}`)
    paged.push(json['items']?.[0]?.['handle'])
    cursor = `&cursor=${String(json['next'])}`
  }
  expect(paged).toEqual(['shirt', 'desk', 'lamp'])
  expect(await listHandles(app, 'picks', '?sort=title')).toEqual(['lamp', 'desk', 'shirt'])
  expect(await listHandles(app, 'picks', '?category=lamps')).toEqual(['desk', 'lamp'])
  expect(await listHandles(app, 'picks', '?q=other')).toEqual([])
  const { json } = await fetchFrom(app, '/api/collections/picks/products?facets=true&category=textiles')
  expect(json['facets']?.['category']).toEqual([
    { name: 'lamps', count: 2 },
    { name: 'textiles', count: 1 },
  ])
  expect((await fetchFrom(app, '/api/products')).json['total']).toBe(4)
})

test('a collection can be edited after one of its products is deleted, and the product regains its position if it is recreated', async () => {
  const { app } = await stockedShop()
  const picks = { title: 'Picks', products: ['lamp', 'shirt'] }
  await put(app, 'collections/picks', picks)
  await fetchFrom(app, '/api/admin/products/lamp', remove)
  expect((await put(app, 'collections/picks', { ...picks, title: 'Ours' })).status).toBe(200)
  expect(await listHandles(app, 'picks')).toEqual(['shirt'])
  await put(app, 'products/lamp', lamp)
  expect(await listHandles(app, 'picks')).toEqual(['lamp', 'shirt'])
})

test('invalid input is rejected at its field, and changes nothing', async () => {
  const { app } = await stockedShop()
  const title = 'Some'
  const cases: [path: string, body: object, field: string][] = [
    ['collections/a%20b', { title }, 'handle'],
    ['collections/a', { title: ' ' }, 'title'],
    ['collections/a', { title, products: ['lamp', 'lmap'] }, 'products.1'],
    ['collections/a', { title, products: ['lamp', 'lamp'] }, 'products.1'],
    ['collections/a', { title, products: ['lamp'], filter: {} }, 'products'],
    ['collections/a', { title, filter: {}, sort: 'manual' }, 'sort'],
    ['collections/a', { title, filter: { minPrice: 2, maxPrice: 1 } }, 'filter.maxPrice'],
    ['collections/a', { title, image: { src: 'javascript:alert(1)' } }, 'image.src'],
    ['home', { collections: ['a'] }, 'collections.0'],
    ['home', { button: { label: 'Go', href: 'javascript:alert(1)' } }, 'button.href'],
  ]
  for (const [path, body, field] of cases) {
    const { status, json } = await put(app, path, body)
    expect(status).toBe(400)
    expect(json['errors']?.[0]?.['path']).toEqual(field)
  }
  expect((await fetchFrom(app, '/api/admin/collections', { headers: asAdmin })).json['items']).toEqual([])
})

test('If-Match protects each collection separately, and retrying a successful write with the old ETag succeeds', async () => {
  const { app } = await stockedShop()
  const etag = (await put(app, 'collections/a', { title: 'A' })).headers.get('etag') ?? ''
  await put(app, 'collections/b', { title: 'B' })
  const statuses = [
    await put(app, 'collections/a', { title: 'Mine' }, etag),
    await put(app, 'collections/a', { title: 'Mine' }, etag),
    await put(app, 'collections/a', { title: 'Stale' }, etag),
    await put(app, 'collections/c', { title: 'Missing' }, '*'),
    await put(app, 'home', { heading: 'Stale' }, etag),
    await fetchFrom(app, '/api/admin/collections/a', {
      ...remove,
      headers: { ...asAdmin, 'if-match': etag },
    }),
  ].map(({ status }) => status)
  expect(statuses).toEqual([200, 200, 412, 412, 412, 412])
  const read = await fetchFrom(app, '/api/admin/collections/b', { headers: asAdmin })
  await put(app, 'collections/b', { ...(read.json as object), position: 1 }, read.headers.get('etag') ?? '')
  expect((await fetchFrom(app, '/api/collections')).json['items']).toMatchObject([
    { title: 'B' },
    { title: 'Mine' },
  ])
})

test('deleting a collection takes it off the home page', async () => {
  const { app } = await stockedShop()
  for (const handle of ['a', 'b']) await put(app, `collections/${handle}`, { title: handle })
  await put(app, 'home', { collections: ['b', 'a'] })
  expect((await fetchFrom(app, '/api/admin/collections/b', remove)).status).toBe(204)
  expect((await fetchFrom(app, '/api/admin/collections/b', remove)).status).toBe(404)
  await put(app, 'collections/b', { title: 'Another' })
  expect((await fetchFrom(app, '/api/home')).json['collections']).toEqual(['a'])
})

test('a restored shop has the collections, the home page and their images', async () => {
  const { app } = await stockedShop()
  const upload = { headers: asAdmin, type: 'image/png', body: new Uint8Array(await createPhoto('red')) }
  const src = String((await fetchFrom(app, '/api/admin/images', upload)).json['src'])
  await put(app, 'collections/picks', { title: 'Picks', image: { src }, products: ['shirt', 'lamp'] })
  await put(app, 'home', { heading: 'Welcome back', collections: ['picks'] })
  const cluster = await restoredCluster(await takeBackup(app.host), { nodes: 1 })
  const restored = createTestNode(cluster.primary!)
  const stop = cluster.scheduler.runInRealTime(20)
  expect(await listHandles(restored, 'picks')).toEqual(['shirt', 'lamp'])
  expect((await fetchFrom(restored, '/')).text).toMatch(/Welcome back[^]*Picks/)
  expect((await fetchFrom(restored, '/collections/picks')).text).toContain(src)
  expect((await fetchFrom(restored, src)).status).toBe(200)
  await restored.app.close()
  await stop()
})

test('long lists of collections and content pages are streamed in several chunks', async () => {
  const { app } = await stockedShop()
  const text = '“"'.repeat(3_000)
  const names = Array.from({ length: 60 }, (_, at) => `n${at}`)
  const pages = names.map((name) => ({ name, title: name, text }))
  const collections = names.map((handle) =>
    collectionSchema.parse({ handle, title: handle, description: text, sort: 'manual' }),
  )
  await app.node.records.write((batch) => batch.replaceAll(collectionRecords, collections, null))
  const { revision } = await app.node.records.write((batch) => batch.replaceAll(pageRecords, pages, null))
  const expected = {
    pages: { pages, revision },
    collections: { items: collections.map((one, index) => ({ ...one, position: index + 1 })) },
  }
  for (const [path, body] of Object.entries(expected)) {
    const response = await app.app.fetch(
      new Request(`${app.url}/api/admin/${path}`, { headers: asAdmin }),
      {},
    )
    const chunks = await Array.fromAsync(response.body!)
    expect(chunks.length).toBeGreaterThan(10)
    expect(JSON.parse(Buffer.concat(chunks).toString())).toEqual(body)
    expect(response.headers.has('etag')).toBe(path === 'pages')
  }
})
