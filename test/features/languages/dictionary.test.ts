import { describe, expect, test, vi } from 'vitest'
import { Dictionary } from '#features/languages/dictionary.ts'
import { DictionaryTable } from '#features/languages/node/dictionary-table.ts'
import { setLanguages, translate } from '#test/fixtures/languages.ts'
import { asAdmin, fetchFrom, startShop } from '#test/fixtures/shop.ts'
import { writeTexts } from './translator.ts'

test('a dictionary caches the translation of a short text, but not that of a long text', async () => {
  const { app } = await startShop()
  const long = 'Red '.repeat(100)
  await translate(app, 'fr', { Red: 'Rouge', [long]: 'Rouges' })
  const dictionary = new Dictionary(app.node, 'fr')
  const read = vi.spyOn(dictionary.table, 'find')
  const found = ['Red', 'Red', long, long].map((text) => dictionary.find(text, 'tag'))
  expect(found).toEqual(['Rouge', 'Rouge', 'Rouges', 'Rouges'])
  expect(read.mock.calls.map(([, source]) => source)).toEqual(['Red', long, long])
})

describe('an option with many values', () => {
  const context = 'option:size'
  const others = Array.from({ length: 100 }, (_, at) => `Size ${at}`)
  const values = ['Own', 'General', 'Deleted', 'Extra  small', 'Reworded', '__proto__', ...others]

  async function start() {
    const { app } = await startShop()
    const put = (sizes: string[]) => {
      const variants = sizes.map((Size) => ({ price: { amount: 100, currency: 'USD' }, options: { Size } }))
      const json = { title: 'Rug', status: 'active', variants }
      return fetchFrom(app, '/api/admin/products/rug', { method: 'PUT', headers: asAdmin, json })
    }
    await setLanguages(app, { fr: true })
    await put(values.with(3, 'Extra small').with(4, 'Original'))
    await translate(app, 'fr', { Own: 'Autre', General: 'Général', Deleted: 'Supprimé' })
    await translate(app, 'fr', { Own: 'Propre', 'Extra small': 'Très petit', Original: 'Ancien' }, context)
    await writeTexts(app, [{ source: 'Deleted', context, translation: '' }])
    await put(values)
    return app
  }

  test('has the same translations when it is preloaded, and follows later changes', async () => {
    const app = await start()
    const dictionary = new Dictionary(app.node, 'fr')
    const findFirst = () => values.slice(0, 6).map((value) => dictionary.find(value, context))
    dictionary.preload({ name: 'Size', values })
    expect(findFirst()).toEqual(['Propre', 'Général', null, 'Très petit', null, null])
    await translate(app, 'fr', { Own: 'Nouveau' }, context)
    expect(findFirst()).toEqual(['Nouveau', 'Général', null, 'Très petit', null, null])
  })

  test.for(['/fr/products/rug', '/api/products/rug?language=fr'])(
    'needs no query for each value at %s',
    async (path) => {
      const app = await start()
      using read = vi.spyOn(DictionaryTable.prototype, 'find')
      const { text } = await fetchFrom(app, path)
      expect(text).toContain('Très petit')
      expect(text).toContain('__proto__')
      expect(read.mock.calls.filter(([, source]) => source === 'Size 99')).toEqual([])
    },
  )
})
