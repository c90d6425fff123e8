/**
 * Finds products by their codes: SKUs and barcodes. They stay out of the term dictionary, because each is
 * unique.
 */

import type { Variant } from '#node/shop/catalog/variant.ts'
import type { Part, TakePart } from '#node/shop/search/cache/parts.ts'
import { fold, normalize } from '#node/shop/search/text/characters.ts'
import { Signatures, hashText } from './signatures.ts'

/** How a text matches a code: all of it, whole parts between its separators, or any other substring. */
export type CodeMatch = 'full' | 'parts' | 'substring'

/**
 * How many characters of a product's codes are searched. They fit a long SKU and a barcode for each of 2,048
 * variants.
 */
const codesLengthMax = 128 * 1024
/**
 * The most products that are tested for a partial match of a code. A fragment that occurs in more products
 * than this identifies nothing anyway.
 */
const candidatesMax = 10_000
/**
 * A search text with at least this many digits is treated as an identifier rather than a size such as "1.5L".
 * A decimal point in it may then be just a separator.
 */
const identifierDigitsMin = 5
/**
 * Matches the leading zeros of a barcode (eight or more digits). They are removed, because people often don't
 * type them.
 */
const leadingZeros = /^0+(?=\d{7,}$)/

/**
 * Normalizes a SKU or barcode for matching: lowercase and without accents. A separator becomes "." if it
 * could be part of a number (as in "1,5"), and "-" otherwise.
 */
function toCode(text: string): string {
  const folded = fold(normalize(text))
  if (/^[a-z1-9][a-z\d]*(-[a-z\d]+)*$/.test(folded)) return folded
  return folded
    .replaceAll(/(?<=\d)[.,/](?=\d)|([^\p{L}\p{N}\p{M}]+)/gu, (_, other) => (other === undefined ? '.' : '-'))
    .replaceAll(/^-|-$/g, '')
    .replace(leadingZeros, '')
}

/**
 * Joins the normalized SKUs and barcodes of the variants into one string for `CodePattern.test`. Each code
 * has a space before and after it.
 */
export function joinCodes(variants: readonly Variant[]): string {
  const texts = new Set(variants.flatMap(({ sku, barcode }) => [sku ?? '', barcode ?? '']))
  texts.delete('')
  return texts.size === 0 ? '' : ['', ...[...texts].map(toCode), ''].join(' ').slice(0, codesLengthMax)
}

const removeSeparators = (code: string): string => code.replaceAll(/[-.]/g, '')

/**
 * Returns a hash of a SKU or barcode as four characters. The hash is added to the product's Bloom filter of
 * character pairs. That tells apart codes that consist of the same pairs, such as 10001 and 100001.
 */
function toFingerprint(characters: string): string {
  const hash = hashText(characters)
  return String.fromCharCode(hash & 0xff, (hash >> 8) & 0xff, (hash >> 16) & 0xff, hash >>> 24)
}

/**
 * Matches a search text against SKUs and barcodes. Separators are optional, so "AB12" finds "AB-12", but
 * "15L" and "1.5L" stay different.
 */
export class CodePattern {
  /** The text without separators. */
  readonly characters: string
  readonly #patterns: { readonly [M in CodeMatch]: RegExp }

  constructor(typed: string) {
    const code = toCode(typed)
    this.characters = removeSeparators(code)
    const isIdentifier = code.replaceAll(/\D/g, '').length >= identifierDigitsMin
    const source = code.replaceAll(/([^-.])([-.]?)(?=(.))/gu, (_, character: string, sign, next: string) => {
      const isInNumber = !isIdentifier && sign !== '-' && /^\d\d$/.test(character + next)
      return character + (isInNumber ? (sign === '.' ? '[-.]' : '') : '[-.]?')
    })
    const edge = isIdentifier ? '[-. ]' : '[- ]'
    this.#patterns = {
      full: new RegExp(` ${source} `),
      parts: new RegExp(`${edge}${source}${edge}`),
      substring: new RegExp(source),
    }
  }

  /** Returns whether the text matches one of the `codes` in the given way. */
  test(codes: string, match: CodeMatch): boolean {
    return this.#patterns[match].test(codes)
  }
}

/** The codes of all products, by row id. */
export class CodeIndex {
  #codes: string[] = []
  readonly #signatures = new Signatures(256)

  save(): Part[] {
    return [this.#codes.slice(), this.#signatures.save()]
  }

  restore(take: TakePart): void {
    this.#codes = take()
    this.#signatures.restore(take)
  }

  /** Adds the codes of a product. The product must not be in the index already. */
  add(id: number, variants: readonly Variant[]): void {
    const codes = joinCodes(variants)
    while (this.#codes.length < id) this.#codes.push('')
    this.#codes[id] = codes
    const joined = removeSeparators(codes)
    this.#signatures.add(id, joined)
    this.#signatures.add(id, codes.replaceAll(/[-.]/g, ' '))
    for (const code of joined.split(' ')) if (code !== '') this.#signatures.add(id, toFingerprint(code))
  }

  delete(id: number): void {
    if ((this.#codes[id] ?? '') === '') return
    this.#codes[id] = ''
    this.#signatures.delete(id)
  }

  /**
   * Returns the products that have a matching code. If there are too many to test, the first in `order` are
   * tested.
   */
  find(pattern: CodePattern, match: CodeMatch, order: Int32Array): number[] {
    const { characters } = pattern
    const wanted = { full: toFingerprint(characters), parts: ` ${characters} `, substring: characters }[match]
    const all = this.#signatures.findCandidates(wanted)
    const candidates = match !== 'full' && all.length > candidatesMax ? selectFirst(all, order) : all
    const codes = this.#codes
    return candidates.filter((id) => pattern.test(codes[id]!, match))
  }
}

/**
 * Returns the first `candidatesMax` of `ids` according to `order`. Row ids differ between nodes, but `order`
 * does not, so all nodes choose the same products.
 */
function selectFirst(ids: readonly number[], order: Int32Array): number[] {
  const isCandidate = new Uint8Array(ids.reduce((max, id) => Math.max(max, id)) + 1)
  for (let at = 0; at < ids.length; at += 1) isCandidate[ids[at]!] = 1
  const first: number[] = []
  for (let at = 0; at < order.length && first.length < candidatesMax; at += 1)
    if (isCandidate[order[at]!] === 1) first.push(order[at]!)
  return first
}
