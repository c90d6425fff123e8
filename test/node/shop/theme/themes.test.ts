import { expect, test } from 'vitest'
import { collectionSchema } from '#node/shop/collections/collection.ts'
import { pageRecords } from '#node/shop/content/content-page.ts'
import { createSection } from '#node/shop/theme/schema/sections.ts'
import { brandSetting, themeSetting } from '#node/shop/theme/settings.ts'
import { startCluster } from '#test/fixtures/simulated-cluster.ts'

const editor = { mayChange: () => true, allowPaymentTexts: () => {}, listTextErrors: () => [] }

test('publishing a theme takes one log entry, and so does deleting a collection or page together with the theme’s sections for it', async () => {
  const cluster = await startCluster({ nodes: 1 })
  const { api, stores } = cluster.hosts[0]!
  const { themes, collections, content, records, settings } = api
  const countEntries = async (change: () => Promise<unknown>): Promise<number> => {
    const before = stores.shop.applied().index
    await cluster.run(change())
    return stores.shop.applied().index - before
  }
  await cluster.run(
    collections.put('sale', () => collectionSchema.parse({ handle: 'sale', title: 'S', sort: 'manual' })),
  )
  await cluster.run(content.putPage({ name: 'about', title: 'About', text: '' }, {}))
  const showSale = (heading: string) => {
    const sections = [createSection({ type: 'collection', collection: 'sale', heading })]
    return themes.editDraft(editor, () => ({
      accent: '#112233',
      home: sections,
      pages: [{ name: 'about', sections }],
    }))
  }
  await cluster.run(showSale('Published'))
  expect(await countEntries(() => themes.publishDraft(editor, null))).toBe(1)
  expect(settings.read(brandSetting).value).toEqual({ accent: '#112233' })
  expect(themes.readDraft().changes).toEqual({})
  await cluster.run(showSale('Draft'))
  expect(await countEntries(() => collections.delete('sale'))).toBe(1)
  expect(await countEntries(() => records.write((batch) => batch.delete(pageRecords, 'about')))).toBe(1)
  expect(settings.read(themeSetting).value).toEqual({ home: [], pages: [] })
  expect(themes.readDraft().theme).toMatchObject({ home: [], pages: [] })
})
