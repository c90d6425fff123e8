import { ensureLength } from '#node/shop/search/arrays.ts'
import { restoredTextsPerStep, type Part, type TakePart } from '#node/shop/search/cache/parts.ts'
import { listSpellings } from '#node/shop/search/text/characters.ts'
import { comparedLengthMax, toLetterMask } from '#node/shop/search/text/edit-distance.ts'
import type { Language } from '#node/shop/search/text/languages.ts'
import { Signatures, hashText } from './signatures.ts'

/**
 * Matches the words that get stemming and spelling correction: those made only of letters. In a word with
 * digits, a small difference means a different model or size.
 */
export const alphabetic = new RegExp(String.raw`^[\p{L}\p{M}]{3,${comparedLengthMax}}$`, 'u')

/** How many of a term's first letters are included in `startMasks`. */
export const startLength = 5
/** The number of slots in `#recent`. */
const recentSlots = 1 << 16

/** Hashes a stem. The result is never 0, which stands for a term without a stem. */
const hashStem = (stem: string): number => hashText(stem) | 1

/**
 * The terms of all products, by integer id. A term is deleted with its last posting, so search results never
 * depend on products that no longer exist.
 */
export class TermDictionary {
  readonly language: Language
  readonly #ids = new Map<string, number>()
  /**
   * Maps each accent-free spelling to the ids of the accented terms that have it. For example, both "kuhl"
   * and "kuehl" lead to "kühl".
   */
  readonly #accented = new Map<string, number[]>()
  readonly #freeIds: number[] = []
  readonly #signatures = new Signatures(128)
  /**
   * A small direct-mapped cache from a term's hash to its id. A lookup in the large `#ids` map misses the
   * CPU's cache several times, and would double the indexing time.
   */
  #recent = new Int32Array(0)
  #stemHashes = new Int32Array(0)
  #postingCounts = new Int32Array(0)
  /**
   * By term id: the term as the products spell it ("kühl"), without accents ("kuhl"), and with accents
   * spelled out ("kuehl"). Usually all three are the same string. They are empty for an unused id.
   */
  readonly terms: string[] = []
  readonly folded: string[] = []
  readonly expanded: string[] = []
  /**
   * By term id: bit masks of the letters in the term, and in its first `startLength` letters. Spelling
   * correction uses them to skip terms quickly. They are 0 for terms that are not alphabetic.
   */
  letterMasks = new Int32Array(0)
  startMasks = new Int32Array(0)
  /**
   * By term id, how many active products contain the term: in any field (`activeCounts`), and in a field
   * other than the description (`labelCounts`).
   */
  activeCounts = new Int32Array(0)
  labelCounts = new Int32Array(0)

  constructor(language: Language) {
    this.language = language
  }

  get size(): number {
    return this.#ids.size
  }

  *save(): Iterable<Part> {
    for (const column of [this.#stemHashes, this.#postingCounts, this.letterMasks, this.startMasks])
      yield column.slice()
    for (const column of [this.activeCounts, this.labelCounts, this.terms]) yield column.slice()
    yield this.#signatures.save()
  }

  /** Fills an empty dictionary, and yields after each step. */
  *restore(take: TakePart): Generator<void, void> {
    this.#stemHashes = take()
    this.#postingCounts = take()
    this.letterMasks = take()
    this.startMasks = take()
    this.activeCounts = take()
    this.labelCounts = take()
    const terms = take<string[]>()
    this.#signatures.restore(take)
    for (let id = 0; id < terms.length; id += 1) {
      if (terms[id] === '') this.#free(id)
      else this.#name(id, terms[id]!)
      if ((id + 1) % restoredTextsPerStep === 0) yield
    }
  }

  find(term: string): number | undefined {
    return this.#ids.get(term)
  }

  /**
   * Returns the id of a term, and adds the term if it is new. The caller must then call `count` for the
   * product that contains it.
   */
  intern(term: string): number {
    if (this.#recent.length === 0) this.#recent = new Int32Array(recentSlots)
    const slot = (hashText(term) >>> 8) % recentSlots
    if (this.terms[this.#recent[slot]!] === term) return this.#recent[slot]!
    // The term is copied, because a substring would keep its whole product text in memory.
    return (this.#recent[slot] = this.#ids.get(term) ?? this.#add(term.split('').join('')))
  }

  /**
   * Updates a term's counts when a product that contains it is added (1) or removed (-1). `isLabel` means
   * that the term occurs outside the description. The term is deleted once no product contains it.
   */
  count(id: number, change: 1 | -1, isActive: boolean, isLabel: boolean): void {
    if (isActive) this.activeCounts[id]! += change
    if (isActive && isLabel) this.labelCounts[id]! += change
    this.#postingCounts[id]! += change
    if (this.#postingCounts[id] === 0) this.#delete(id)
  }

  /** Returns the ids of the terms that equal `spelling`, either as they are or when typed without accents. */
  findBySpelling(spelling: string): number[] {
    const id = this.#ids.get(spelling)
    return [...(id === undefined ? [] : [id]), ...(this.#accented.get(spelling) ?? [])]
  }

  findByStem(stem: string): number[] {
    const hash = hashStem(stem)
    const hashes = this.#stemHashes
    const ids = [] as number[]
    for (let id = hashes.indexOf(hash); id >= 0; id = hashes.indexOf(hash, id + 1))
      if (this.language.stem?.(this.terms[id]!) === stem) ids.push(id)
    return ids
  }

  /** Returns the ids of the terms whose accent-free spelling starts with `prefix`. */
  findByPrefix(prefix: string): number[] {
    const { folded, expanded } = this
    return this.#signatures
      .findCandidates(` ${prefix}`)
      .filter((id) => folded[id]!.startsWith(prefix) || expanded[id]!.startsWith(prefix))
  }

  /**
   * Returns the ids of the terms whose accent-free spelling may contain `substring`. The result can include
   * false positives.
   */
  findCandidates(substring: string): number[] {
    return this.#signatures.findCandidates(substring)
  }

  #add(term: string): number {
    const id = this.#freeIds.pop() ?? this.terms.length
    this.#stemHashes = ensureLength(this.#stemHashes, id + 1)
    this.#postingCounts = ensureLength(this.#postingCounts, id + 1)
    this.letterMasks = ensureLength(this.letterMasks, id + 1)
    this.startMasks = ensureLength(this.startMasks, id + 1)
    this.activeCounts = ensureLength(this.activeCounts, id + 1)
    this.labelCounts = ensureLength(this.labelCounts, id + 1)
    const spellings = this.#name(id, term)
    const folded = this.folded[id]!
    this.#signatures.add(id, ` ${spellings.join(' ')}`)
    if (alphabetic.test(folded)) {
      this.letterMasks[id] = toLetterMask(folded)
      this.startMasks[id] = toLetterMask(folded.slice(0, startLength))
      if (this.language.stem !== null) this.#stemHashes[id] = hashStem(this.language.stem(term))
    }
    return id
  }

  /** Registers a term under its text and its accent-free spellings, and returns those spellings. */
  #name(id: number, term: string): string[] {
    const spellings = listSpellings(term).map((spelling) => (spelling === term ? term : spelling))
    const [folded = term, expanded = folded] = spellings
    this.#ids.set(term, id)
    this.terms[id] = term
    this.folded[id] = folded
    this.expanded[id] = expanded
    for (const spelling of spellings)
      if (spelling !== term) this.#accented.set(spelling, [id].concat(this.#accented.get(spelling) ?? []))
    return spellings
  }

  #free(id: number): void {
    this.terms[id] = this.folded[id] = this.expanded[id] = ''
    this.#freeIds.push(id)
  }

  #delete(id: number): void {
    for (const spelling of [this.folded[id]!, this.expanded[id]!]) {
      const others = this.#accented.get(spelling)?.filter((other) => other !== id) ?? []
      if (others.length === 0) this.#accented.delete(spelling)
      else this.#accented.set(spelling, others)
    }
    this.#ids.delete(this.terms[id]!)
    this.#stemHashes[id] = this.letterMasks[id] = this.startMasks[id] = 0
    this.#signatures.delete(id)
    this.#free(id)
  }
}
