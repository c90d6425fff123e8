/** Tests the text of the product: the core names no concept of the shop other than the catalog. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { repositoryFiles, root } from './sources.ts'

const read = (path: string): string => readFileSync(join(root, path), 'utf8')

/** "Catalog" is not among these, because the core tracks the catalog's version (`catalog-hooks.ts`). */
const shopWords = new RegExp(
  String.raw`\b(orders|(an|one|per|each) order|carts?|products?|currenc(y|ies)|` +
    String.raw`accounts?|images?|webhooks?|shoppers?)\b`,
  'i',
)
/** In code, a bare `order` is the shop's too. In prose it is usually a sequence, as in "in log order". */
const orderInCode = /\border\b/i
const comments = /\/\*\*[^]*?\*\/|(?<!:)\/\/.*$/gm

/** Returns the lines that name a concept of the shop, also inside a camelCase or snake_case name. */
function findShopWords(path: string, source: string): string[] {
  const text = source.replaceAll(/(?<=[a-z])(?=[A-Z])|_/g, ' ')
  const code = path.endsWith('.ts')
    ? text.replaceAll(comments, (comment) => comment.replaceAll(/./g, ''))
    : ''
  const codeLines = code.replaceAll(/ORDER BY|in order/g, '').split('\n')
  return text.split('\n').flatMap((line, index) => {
    const [word] = shopWords.exec(line) ?? orderInCode.exec(codeLines[index] ?? '') ?? []
    return word === undefined ? [] : [`${path}:${index + 1} names "${word}"`]
  })
}

test('the core names no order, cart, product, currency, account, image or webhook', () => {
  const files = repositoryFiles().filter((path) => path.startsWith('node/core/'))
  expect(files).toContain('node/core/module.ts')
  expect(files.flatMap((path) => findShopWords(path, read(path))).join('\n')).toBe('')
})

test.each([
  ['const ordersIndex = 1', 1],
  ['function placeOrder() {}', 1],
  ["metrics.add('cart_merges_total')", 1],
  ['// Waits for an order.', 1],
  ['// Applies the entries in log order.', 0],
  ["const sql = 'SELECT id FROM members ORDER BY id'", 0],
  ['const productionLimits = {}', 0],
])('%s names the shop %i times', (source, count) => {
  expect(findShopWords('a.ts', source)).toHaveLength(count)
})

/**
 * Matches a version of Souk before 1.0. A number such as 0.5 counts only after a word that announces a
 * version.
 */
const earlyRelease = /(?<![\d.])0\.\d+\.0(?![\d.]\d)|\b(releases?|Souk) v?0\.\d/i

test('no file of the product names a release before 1.0', () => {
  const files = repositoryFiles().filter((path) =>
    /^(node|crdt|http|cli|scripts|deploy)\/(?!.*\.(png|webp)$)/.test(path),
  )
  expect(files).toContain('node/core/sqlite/format.ts')
  expect(files.filter((path) => earlyRelease.test(read(path)))).toEqual([])
  const samples = ['since 0.10.0.', 'Release 0.9 lacks it', '10.0.0.1', '0.0.0.0', 'a share of 0.5']
  expect(samples.filter((text) => earlyRelease.test(text))).toEqual(samples.slice(0, 2))
})

/** Matches an expected array that begins with two booleans, of which a reader must count the positions. */
const booleanTuple = /\.to(Equal|StrictEqual|MatchObject)\([\s[]+(true|false),\s+(true|false)\b/

test('tests assert named values, not tuples of booleans', () => {
  const files = repositoryFiles().filter((path) => /^test\/.*\.ts$/.test(path))
  expect(files.filter((path) => booleanTuple.test(read(path)))).toEqual([])
  expect(`.toEqual(${JSON.stringify([true, false], null, 2)})`).toMatch(booleanTuple)
})
