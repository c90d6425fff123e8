/** The form of a judged set, and the measures of a search engine's quality on it. */

import type { Product } from '#node/shop/catalog/product.ts'
import { variantDefaults } from '#node/shop/catalog/variant.ts'

/** What a search sees of a product. Each of `values`, `skus` and `barcodes` has one item per variant. */
export type SampleProduct = {
  readonly title: string
  readonly description?: string
  readonly category?: string
  readonly tags?: readonly string[]
  readonly values?: readonly string[]
  readonly skus?: readonly string[]
  readonly barcodes?: readonly string[]
}

/** A catalog, and queries with the positions of the products that a shopper wants. */
export type JudgedShop = {
  readonly locale: string
  readonly products: readonly SampleProduct[]
  readonly queries: readonly { readonly q: string; readonly relevant: readonly number[] }[]
}

/** Indexes a shop, and returns a function that finds the positions of products, best first. */
export type Engine = (shop: JudgedShop) => Promise<(q: string) => readonly number[]>

/** The number of results that count for the reciprocal rank: one page of the storefront. */
export const resultsMax = 24

/** Builds the product at a position of a shop. Its handle is `pPOSITION`. */
export function toProduct(sample: SampleProduct, position: number): Product {
  const { title, description = '', category = '', tags = [], values = [], skus = [], barcodes = [] } = sample
  const variants = Array.from({ length: Math.max(1, values.length, skus.length) }, (_, number) => ({
    id: `v${position}_${number}`,
    sku: skus[number] ?? `v${position}_${number}`,
    title: '',
    options: values[number] === undefined ? {} : { Choice: values[number] },
    price: { amount: 500 * (1 + (position % 97) + number), currency: 'USD' },
    ...variantDefaults,
    barcode: barcodes[number] ?? null,
  }))
  const options = values.length === 0 ? [] : [{ name: 'Choice', values }]
  const texts = { title, description, category, tags, vendor: '', seoTitle: '', seoDescription: '' }
  const stamps = { handle: `p${position}`, catalogVersion: 1, updatedAt: '2026-01-01T00:00:00.000Z' }
  return { ...texts, ...stamps, options, variants, images: [], status: 'active' } as unknown as Product
}

/** Returns the positions of the products on a page. */
export function toPositions({ items }: { readonly items: readonly string[] }): number[] {
  return items.map((text) => Number((JSON.parse(text) as Product).handle.slice(1)))
}

/**
 * Returns the mean precision at 5 and the mean reciprocal rank. If a query has fewer than five relevant
 * products, its precision is relative to their number, so that a perfect engine reaches 1.
 */
export async function measureQuality(engine: Engine, shops: readonly JudgedShop[]) {
  let count = 0
  let precisions = 0
  let reciprocalRanks = 0
  for (const shop of shops) {
    const search = await engine(shop)
    for (const { q, relevant } of shop.queries) {
      const found = search(q).slice(0, resultsMax)
      const isRelevant = found.map((position) => relevant.includes(position))
      count += 1
      precisions += isRelevant.slice(0, 5).filter(Boolean).length / Math.min(5, relevant.length)
      reciprocalRanks += isRelevant.includes(true) ? 1 / (isRelevant.indexOf(true) + 1) : 0
    }
  }
  return { count, precisionAt5: precisions / count, meanReciprocalRank: reciprocalRanks / count }
}
