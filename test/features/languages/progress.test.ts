/** The merchant translates one product, marks texts as staying the same, and sees how much is left. */

import { expect, test, vi } from 'vitest'
import { toEntryId } from '#features/languages/node/entry-ids.ts'
import { Progress } from '#features/languages/progress.ts'
import { asAdmin, fetchFrom, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { publishTheme } from '#test/http/shop/theme/client.ts'
import { TimeSlice } from '#util/timing.ts'
import { editLamp, preview, putLanguages, readTexts, startWithFrench, writeTexts } from './translator.ts'

const path = '/admin/languages/fr/texts'

async function listSources(app: TestNode, query: string): Promise<string[]> {
  return (await readTexts(app, query)).map(({ source }) => source)
}

async function start() {
  const { app } = await startWithFrench()
  await editLamp(app, { description: 'Handmade', tags: ['Oslo', 'Bergen', '2027'] })
  await fetchFrom(app, '/api/admin/products/shirt', { method: 'PATCH', headers: asAdmin, json: { tags: [] } })
  const variants = [{ options: { Wood: 'Light' }, price: { amount: 100, currency: 'USD' } }]
  const json = { title: 'Stool', description: 'Handmade', variants }
  await fetchFrom(app, '/api/admin/products/seat', { method: 'PUT', headers: asAdmin, json })
  return { app, client: await AdminClient.at(app) }
}

test.each(['product=seat', 'q=seat'])(
  '%s finds the texts that a product shares with others',
  async (query) => {
    const { app } = await start()
    expect((await listSources(app, query)).sort()).toEqual(['Handmade', 'Light', 'Stool', 'Wood'])
  },
)

test('a product’s page says how much of it is translated, and leads to its texts', async () => {
  const { app, client } = await start()
  await writeTexts(app, [{ source: 'Stool', translation: 'Tabouret' }])
  const { text } = await client.get('/admin/products/seat')
  expect(text).toContain(
    `href="${path}?product=seat">French</a><small class="subline">3 of 4 untranslated, 0 outdated.`,
  )
})

test('a product is not fully translated until the attributes of its vendor are', async () => {
  const { app, client } = await start()
  const json = { attributes: [{ name: 'Warnings', values: ['Hot'] }] }
  await fetchFrom(app, '/api/admin/vendors/Acme', { method: 'PUT', headers: asAdmin, json })
  const translateListed = async () =>
    await writeTexts(
      app,
      (await listSources(app, 'product=lamp')).map((source) => ({ source, translation: 'Traduit' })),
    )
  await translateListed()
  await editLamp(app, { vendor: 'Acme' })
  expect(await listSources(app, 'product=lamp&state=open')).toEqual(['Warnings', 'Hot'])
  expect((await client.get('/admin/products/lamp')).text).not.toContain('All texts are translated')
  await translateListed()
  expect((await client.get('/admin/products/lamp')).text).toContain('All texts are translated')
})

test('a custom menu has the translations of the automatic menu, and lists only its other labels', async () => {
  const { app } = await start()
  await putLanguages(app, ['fr', true])
  await fetchFrom(app, '/api/admin/collections/picks', {
    method: 'PUT',
    headers: asAdmin,
    json: { title: 'Picks' },
  })
  await writeTexts(app, [{ source: 'Picks', translation: 'Favoris' }])
  const hrefs = { Picks: '/collections/picks', 'All products': '/products', Deals: '/products?tag=deal' }
  await publishTheme(app, {
    menu: Object.entries(hrefs).map(([label, href]) => ({ label, href, links: [] })),
  })
  expect((await fetchFrom(app, '/api/shop?language=fr')).json['menu']).toMatchObject([
    { label: 'Favoris' },
    { label: 'Tous les produits' },
    { label: 'Deals' },
  ])
  expect(await listSources(app, 'state=open&q=theme/menu')).toEqual(['Deals'])
})

test('the list of languages says how much is left', async () => {
  const { app, client } = await start()
  const { length } = await readTexts(app, 'state=open')
  expect((await client.get('/admin/languages')).text).toContain(`${length} of `)
})

test('a text without a letter needs no translation', async () => {
  const { app } = await start()
  expect(await listSources(app, 'state=open&q=tags/')).toEqual(['Oslo', 'Bergen'])
})

test('a text that is marked as staying the same is done', async () => {
  const { app, client } = await start()
  const form = readFormFields((await client.get(`${path}?q=oslo`)).text, 'translations')
  await client.post(path, { ...form, [`same.${toEntryId('Oslo', 'tag')}`]: 'on' })
  expect(await listSources(app, 'state=open&q=tags/')).toEqual(['Bergen'])
})

test('staff mark all untranslated texts of a list as staying the same, and can undo that', async () => {
  const { app, client } = await start()
  await writeTexts(app, [{ source: 'Oslo', translation: 'Christiania' }])
  await client.post(`${path}/same?q=tags/`, {})
  expect(await listSources(app, 'state=open&q=tags/')).toEqual([])
  expect(await listSources(app, 'state=open')).toContain('Stool')
  await client.post(`${path}/same?q=tags/&state=translated`, {})
  expect(await listSources(app, 'state=open&q=tags/')).toEqual(['Bergen'])
})

test('the list notices a deletion although a new entry has taken its slot', async () => {
  const { app } = await start()
  await writeTexts(app, [{ source: 'Oslo', translation: 'Christiania' }])
  expect(await listSources(app, 'state=open&q=tags/')).toEqual(['Bergen'])
  await writeTexts(app, [{ source: 'Oslo', translation: '' }])
  await writeTexts(app, [{ source: 'Bergen', translation: 'Bjørgvin' }])
  expect(await listSources(app, 'state=open&q=tags/')).toEqual(['Oslo'])
})

test('after a product has changed, the list parses only that product again', async () => {
  const { app } = await start()
  await readTexts(app, 'kind=pages')
  await editLamp(app, { title: 'Gold Lamp' })
  const read = vi.spyOn(app.node.catalog, 'product')
  await readTexts(app, 'kind=pages')
  expect(read.mock.calls).toEqual([['lamp']])
})

test('the editor, the API and an import can yield before each text, whose product may be large', async () => {
  const { app, client } = await start()
  const { text } = await client.get(path)
  const file = `ID,Translation\n${toEntryId('Stool', 'product')},Tabouret\n`
  using steps = vi.spyOn(TimeSlice.prototype, 'step')
  using finds = vi.spyOn(Progress.prototype, 'find')
  for (const query of ['?kind=products', '?product=lamp']) await client.get(path + query)
  await client.post(path, readFormFields(text, 'translations'))
  await preview(app, client, file)
  await writeTexts(app, [{ source: 'Handmade', translation: 'Fait main' }])
  const stepCalls = new Set(steps.mock.invocationCallOrder)
  expect(finds.mock.calls.length).toBeGreaterThan(5)
  expect(finds.mock.invocationCallOrder.filter((call) => !stepCalls.has(call + 1))).toEqual([])
})

test('reading the shop’s texts can yield before each value of a vendor', async () => {
  const { app } = await start()
  const countSteps = async (): Promise<number> => {
    using steps = vi.spyOn(TimeSlice.prototype, 'step')
    await writeTexts(app, [])
    return steps.mock.calls.length
  }
  const values = Array.from({ length: 20 }, (_, at) => `Street ${at}`)
  const putVendor = (attributes: object[]) =>
    fetchFrom(app, '/api/admin/vendors/Acme', { method: 'PUT', headers: asAdmin, json: { attributes } })
  await putVendor([{ name: 'Address', values: values.slice(0, 1) }])
  const withOne = await countSteps()
  await putVendor([{ name: 'Address', values }])
  expect(await countSteps()).toBeGreaterThanOrEqual(withOne + 19)
})
