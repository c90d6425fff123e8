/** What a feature or a route forgets fails to compile, or stops the node at its start. */

import { expect, test, vi } from 'vitest'
import { type Feature, combineFeatures } from '#http/core/feature.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { anybody, shopper, tagged } from '#http/core/routes/endpoint.ts'
import { visitors } from '#http/core/routes/page.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { defineSlot } from '#http/core/slots.ts'
import { appendTo, definedAssets } from '#http/core/ui/assets/sources.ts'
import { defineAdminSlot } from '#http/core/ui/html-slots.ts'
import { features } from '#server/features.ts'
import { fetchFrom, startShop } from '#test/fixtures/shop.ts'

const empty = (): Response => new Response()
const page = adminPage('settings:read').get('/admin/example', empty)
const item = { section: 'settings', href: '/admin/example', label: 'Example' } as const
const add = (parts: Partial<Feature>) => combineFeatures([...features, { routes: [], ...parts }])

test.each<[string, Partial<Feature>]>([
  ['/admin/example has a menu item', { routes: [page] }],
  ['a feature has the page /admin/example', { menu: [item] }],
  ['the menu item /admin/example is declared only once', { routes: [page], menu: [item, item] }],
  [
    'the route get /admin/orders/* is declared only once',
    { routes: [{ ...page, path: '/admin/orders/:other' }] },
  ],
  ['the staff route /example is below /admin', { routes: [{ ...page, path: '/example' }] }],
  ['missing.css exists', { assets: [appendTo('shop.css', import.meta.resolve('./missing.css'))] }],
])('an invalid feature fails at startup with the assertion “%s”', (message, parts) => {
  expect(() => add(parts)).toThrow(message)
})

test('every asset from defineAsset is listed by a feature', () => {
  const { assets } = combineFeatures(features)
  expect(definedAssets.filter((asset) => !assets.includes(asset))).toEqual([])
})

test('startup fails if a feature needs another feature that is not in the list', () => {
  expect(() => add({ needs: [{ routes: [] }] })).toThrow('the list has every feature that another one needs')
})

test('the parts that features add to a slot are sorted by position, and then by the order of the features', () => {
  const slot = defineSlot<{ readonly name: string }>()
  const fills = [
    slot.fill({ name: 'first without' }),
    slot.fill({ name: 'high', position: 20 }),
    slot.fill({ name: 'second without' }),
    slot.fill({ name: 'low', position: 10 }),
  ]
  const listed = slot.list(add({ fills })).map(({ name }) => name)
  expect(listed).toEqual(['low', 'high', 'first without', 'second without'])
  expect(slot.list(add({}))).toEqual([])
})

test('an admin slot runs only the parts whose permission the staff member has', async () => {
  const slot = defineAdminSlot<string>()
  const forFinances = vi.fn<() => string>(() => 'for finances')
  const fills = [
    slot.fill({ permission: 'finances:read', render: forFinances }),
    slot.fill({ permission: 'orders:read', render: async (_visit, number) => `order ${number}` }),
  ]
  const visit = { shop: add({ fills }), staff: { name: 'Pat', role: 'packer' } } as unknown as AdminVisit
  expect(await slot.render(visit, 'S-1')).toEqual(['order S-1'])
  expect(forFinances).not.toHaveBeenCalled()
})

test('a menu item requires the same permission as its page, and comes last if it has no position', () => {
  expect(add({ routes: [page], menu: [item] }).menu.at(-1)).toEqual({ ...item, permission: 'settings:read' })
})

test('a public route must declare a rate limit cost, and a public endpoint also an OpenAPI tag', () => {
  const spec = { summary: 'Example', response: 'Done', handler: empty }
  const routes: Feature['routes'] = [
    // @ts-expect-error It has no options.
    visitors.get('/a', empty),
    // @ts-expect-error It has no cost.
    ...tagged('cart', [shopper.get('/api/b', spec)]),
    // @ts-expect-error It has no tag.
    anybody.get('/api/c', { ...spec, cost: costs.local }),
  ]
  // Node.js runs the sources without checking their types.
  expect(() => add({ routes: routes.slice(0, 1) })).toThrow('/a has a cost')
  expect(() => add({ routes: routes.slice(1, 2) })).toThrow('/api/b has a cost')
})

test('a successful response has its route’s Cache-Control header, and an error has no-store', async () => {
  const { app } = await startShop()
  const read = async (path: string) => (await fetchFrom(app, path)).headers.get('cache-control')
  const paths = ['/sitemap.xml', '/sitemap.xml?page=0', '/api/home', '/cart']
  expect(await Promise.all(paths.map(read))).toEqual([
    'public, max-age=3600',
    'no-store',
    'no-cache',
    'no-store',
  ])
})
