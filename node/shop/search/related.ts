import type { Product } from '#node/shop/catalog/product.ts'
import type { ListColumn } from './arrays.ts'
import { statusCode, type ProductColumns } from './columns.ts'
import { selectNames } from './filters.ts'

/** Identifies the product whose related products are wanted. */
export type RelatedQuery = Pick<Product, 'handle' | 'category' | 'vendor'>

/** How many related products a product has at most. */
const relatedMax = 4
/**
 * How many products are compared with a product: of its category, of its vendor, and of the rest of the
 * catalog. The limits keep a product's page cheap in a large shop.
 */
const candidatesMax = { category: 1_000, vendor: 50, other: 50 }
/** How many words of a title are compared. */
const wordsMax = 6

/** Returns a function that counts how many values of the row `own` another row has too. */
function createSharedCounter(column: ListColumn, own: number): (id: number) => number {
  const { starts, ends, values } = column
  const wanted = new Set(column.get(own))
  return (id) => {
    let count = 0
    if (wanted.size > 0) for (let at = starts[id]!; at < ends[id]!; at += 1) count += +wanted.has(values[at]!)
    return count
  }
}

/** Counts the `words` that begin a word of a title. So "boot" matches "boots", but "red" not "hammered". */
function countWords(title: string, words: readonly string[]): number {
  let count = 0
  for (const word of words) {
    let at = title.indexOf(word)
    while (at > 0 && title[at - 1] !== ' ') at = title.indexOf(word, at + 1)
    if (at >= 0) count += 1
  }
  return count
}

/**
 * Returns the handles of the available products that share the most with a product. The category counts
 * twice. The vendor, each tag, each value of an attribute and each word of the title count once.
 *
 * On a tie, the products that follow in handle order (wrapping around) win, so that equal products are
 * recommended about equally often. The columns are read as they are, so they may lag behind the database.
 */
export function findRelated(columns: ProductColumns, { handle, category, vendor }: RelatedQuery): string[] {
  if (!columns.isConsistent) return []
  const { status, soldOut, variants, orders, title, category: categoryCodes, vendor: vendorCodes } = columns
  const { ids } = orders.handle
  const active = statusCode('active')
  const [own = -1] = columns.findIds([handle])
  const start = ids.indexOf(own)
  const inCategory = selectNames(columns.categories, [category])
  const ofVendor = selectNames(columns.vendors, vendor === '' ? [] : [vendor])
  const countTags = createSharedCounter(columns.tags, own)
  const countAttributes = createSharedCounter(variants.attributes, own)
  const words = title[own]?.match(/\p{L}{3,}/gu)?.slice(-wordsMax) ?? []
  const left = Int32Array.of(candidatesMax.other, candidatesMax.vendor, candidatesMax.category)
  const best: { readonly id: number; readonly score: number }[] = []
  for (let step = 1, at = start + 1; step < ids.length; step += 1, at += 1) {
    const id = ids[at < ids.length ? at : at - ids.length]!
    let score = 2 * inCategory[categoryCodes[id]!]! + ofVendor[vendorCodes[id]!]!
    const group = Math.min(score, 2)
    if (left[group] === 0 || status[id] !== active || soldOut.isSoldOut(variants, id)) continue
    left[group]! -= 1
    score += countTags(id) + countAttributes(id) + countWords(title[id]!, words)
    if (score <= (best[relatedMax - 1]?.score ?? 0)) continue
    best.splice(best.findLastIndex((one) => one.score >= score) + 1, 0, { id, score })
    best.splice(relatedMax)
  }
  return best.map(({ id }) => columns.getHandle(id))
}
