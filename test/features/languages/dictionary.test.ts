import { expect, test, vi } from 'vitest'
import { Dictionary, toEntryId } from '#features/languages/dictionary.ts'
import { isFreed } from '#test/fixtures/garbage.ts'
import { translate } from '#test/fixtures/languages.ts'
import { startShop } from '#test/fixtures/shop.ts'

test('a dictionary caches the translation of a short text, but not that of a long text', async () => {
  const { app } = await startShop()
  const long = 'Red '.repeat(100)
  await translate(app, 'fr', { Red: 'Rouge', [long]: 'Rouges' })
  const dictionary = new Dictionary(app.node.records, 'fr')
  const read = vi.spyOn(app.node.records, 'find')
  const found = ['Red', 'Red', long, long].map((text) => dictionary.find(text))
  expect(found).toEqual(['Rouge', 'Rouge', 'Rouges', 'Rouges'])
  expect(read.mock.calls.map(([, id]) => id)).toEqual(['Red', long, long].map((text) => toEntryId(text)))
})

test('a node does not keep the records of a dictionary that it has read', async () => {
  const { app } = await startShop()
  const texts = Array.from({ length: 200 }, (_, number) => `Text ${number}`)
  await translate(app, 'fr', Object.fromEntries(texts.map((text) => [text, `Un ${text}`])))
  const dictionary = new Dictionary(app.node.records, 'fr')
  const first = new WeakRef(app.node.records.find(dictionary.kind, toEntryId('Text 0'))!.value)
  for (const text of texts) dictionary.find(text)
  expect(await isFreed(first)).toBe(true)
  expect(dictionary.find('Text 0')).toBe('Un Text 0')
})
