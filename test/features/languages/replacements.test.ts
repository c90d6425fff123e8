import { expect, test } from 'vitest'
import { listProductTexts } from '#features/languages/node/product-texts.ts'
import { compareTexts, findReplaced } from '#features/languages/node/replacements.ts'
import type { Original } from '#features/languages/node/texts.ts'
import type { Product } from '#node/shop/catalog/product.ts'

function toTexts(fields: Partial<Product>): Original[] {
  const lists = { tags: [], images: [], options: [], attributes: [], variants: [] }
  return listProductTexts({ handle: 'mug', title: 'Mug', ...lists, ...fields } as Product)
}

/** Returns the replaced wordings by the new wordings. */
function pair(before: Original[], after: Original[]) {
  const { added, removed } = compareTexts(before, after)
  const replaced = findReplaced(added, removed)
  return Object.fromEntries([...replaced].map(([text, old]) => [text.source, old.source]))
}

const warn = (...values: string[]) => toTexts({ attributes: [{ name: 'Warnings', values }] })
const sizes = (...values: string[]) => toTexts({ options: [{ name: 'Size', values }] })

test('a value replaces the value that had its position', () => {
  expect(pair(warn('Hot', 'Sharp'), warn('Very hot', 'Very sharp', 'Heavy'))).toEqual({
    'Very hot': 'Hot',
    'Very sharp': 'Sharp',
  })
})

test('an attribute’s value that was reworded and moved replaces its old wording', () => {
  expect(pair(warn('Hot', 'Sharp'), warn('Sharp', 'Very hot'))).toEqual({ 'Very hot': 'Hot' })
})

test('a new size does not replace a size that was removed elsewhere in the list', () => {
  expect(pair(sizes('S', 'M', 'L'), sizes('M', 'L', 'XL'))).toEqual({})
})

test('renaming all values of a product takes linear work', () => {
  const countReads = (length: number): number => {
    let reads = 0
    const list = (word: string): Original[] =>
      toTexts({
        options: ['a', 'b', 'c', 'd', 'e'].map((name) => ({
          name,
          values: Array.from({ length }, (_, at) => `${word} ${name}${at}`),
        })),
      }).map((text) => new Proxy(text, { get: (...read) => ((reads += 1), Reflect.get(...read) as unknown) }))
    expect(Object.keys(pair(list('Old'), list('New')))).toHaveLength(5 * length)
    return reads
  }
  expect(countReads(200)).toBeLessThanOrEqual(4 * countReads(50))
})

test('only the first 1,000 of a product’s changed texts are paired', () => {
  const list = (word: string) => warn(...Array.from({ length: 1_500 }, (_, at) => `${word} ${at}`))
  const pairs = Object.entries(pair(list('Old'), list('New')))
  expect(pairs).toEqual(Array.from({ length: 1_000 }, (_, at) => [`New ${at}`, `Old ${at}`]))
})
