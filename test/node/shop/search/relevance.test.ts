/** The quality of the search on the judged set. */

import { expect, test } from 'vitest'
import { measureQuality } from '#test/cases/search/judged-shop.ts'
import { loadRetailShop } from '#test/cases/search/retail.ts'
import { smallShops } from '#test/cases/search/small-shops.ts'
import { createSoukEngine } from '#test/cases/search/souk-engine.ts'
import { memoryStores } from '#test/fixtures/stores.ts'

const open = () => memoryStores().shop

test.for(smallShops)(
  'each query finds exactly its products in a shop with the locale $locale',
  async (shop) => {
    const search = await createSoukEngine(open, false)(shop)
    const toLine = (q: string, positions: readonly number[]): string =>
      `${q}: ${positions.map((position) => shop.products[position]?.title).join(' | ')}`
    expect(shop.queries.map(({ q }) => toLine(q, search(q)))).toEqual(
      shop.queries.map(({ q, relevant }) => toLine(q, relevant)),
    )
  },
)

test.each([
  ['en', 'tie/ties fly/flies bus/buses tooth/teeth cactus/cacti'],
  ['de', 'tee/tees öse/ösen kürbis/kürbisse ei/eier album/alben'],
  ['es', 'sofá/sofás uva/uvas compás/compases robot/robots cuaderno/cuadernos lápiz/lápices'],
  ['fr', 'vélo/vélos tissu/tissus vitrail/vitraux bocal/bocaux bijou/bijoux'],
  ['it', 'divano/divani tastiera/tastiere chiave/chiavi ago/aghi esca/esche ascia/asce uovo/uova'],
  ['nl', 'oorbel/oorbellen laars/laarzen druif/druiven viool/violen cadeau/cadeaus doos/dozen'],
  ['en', 'tv/tvs goose/geese quiz/quizzes'],
  ['de', 'öl/öle bh/bhs aroma/aromen pizza/pizzen textil/textilien kaktus/kakteen freundin/freundinnen'],
  ['es', 'té/tés jersey/jerséis'],
  ['nl', 'kaars/kaarsen slee/sleeën koe/koeien lam/lammeren'],
  ['pl', 'but/buty kubek/kubki koszula/koszule kurtka/kurtki krzesło/krzesła stół/stoły czarny/czarne'],
  ['sv', 'sko/skor tröja/tröjor bok/böcker cykel/cyklar äpple/äpplen mugg/muggar'],
  ['pt', 'ovo/ovos funil/funis réptil/répteis pão/pães chapéu/chapéus'],
])(
  'in the language %s, a search for the singular or the plural of a word finds both, and nothing else',
  async (locale, text) => {
    const pairs = text.split(' ').map((pair) => pair.split('/'))
    for (const side of [0, 1]) {
      const products = pairs.map((pair) => ({ title: pair[side]! }))
      const search = await createSoukEngine(open, false)({ locale, products, queries: [] })
      for (const [position, pair] of pairs.entries())
        expect(search(pair[1 - side]!), pair.join('/')).toEqual([position])
    }
  },
)

test('a search for a plural finds the compound words that end in its singular', async () => {
  const products = ['Rubberboot', 'Regenlaars', 'Opbergdoos', 'Koekenpan'].map((title) => ({ title }))
  products.push({ title: 'Remschijven' }, { title: 'Schijnwerper' })
  const search = await createSoukEngine(open, false)({ locale: 'nl', products, queries: [] })
  expect(['boten', 'laarzen', 'dozen', 'pannen'].map((q) => search(q))).toEqual([[0], [1], [2], [3]])
  expect(search('schijf')).toEqual([4])
})

test('the precision and reciprocal rank of searches in a real catalog stay above their minimums', async () => {
  const shop = loadRetailShop()
  expect(shop.queries.filter(({ relevant }) => relevant.length === 0)).toEqual([])
  const { count, precisionAt5, meanReciprocalRank } = await measureQuality(createSoukEngine(open), [shop])
  expect(count).toBeGreaterThanOrEqual(150)
  expect(precisionAt5).toBeGreaterThanOrEqual(0.96)
  expect(meanReciprocalRank).toBeGreaterThanOrEqual(0.985)
})
