/** The quality of the search on the judged set. */

import { expect, test } from 'vitest'
import { measureQuality } from '../../../cases/search/judged-shop.ts'
import { loadRetailShop } from '../../../cases/search/retail.ts'
import { smallShops } from '../../../cases/search/small-shops.ts'
import { createSoukEngine } from '../../../cases/search/souk-engine.ts'
import { memoryStores } from '../../../fixtures/stores.ts'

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

test(
  'precision and reciprocal rank on a real catalog stay above their floors',
  { tags: 'scale' },
  async () => {
    const shop = loadRetailShop()
    expect(shop.queries.filter(({ relevant }) => relevant.length === 0)).toEqual([])
    const { count, precisionAt5, meanReciprocalRank } = await measureQuality(createSoukEngine(open), [shop])
    expect(count).toBeGreaterThanOrEqual(150)
    expect(precisionAt5).toBeGreaterThanOrEqual(0.96)
    expect(meanReciprocalRank).toBeGreaterThanOrEqual(0.985)
  },
)
