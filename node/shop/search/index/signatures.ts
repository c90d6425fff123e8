import { ensureLength } from '#node/shop/search/arrays.ts'
import type { Part, TakePart } from '#node/shop/search/cache/parts.ts'

/** Returns the FNV-1a hash of a text. */
export function hashText(text: string): number {
  let hash = 0x811c9dc5 | 0
  for (let at = 0; at < text.length; at += 1) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193)
  return hash
}

/**
 * The size of a block in 32-bit words, each of which covers 32 texts. For each signature bit, a search reads
 * this many adjacent words.
 */
const blockWords = 32

/**
 * A Bloom filter of the character pairs in each of many texts (a bit-sliced signature file). It rules out
 * most texts that lack a substring, 32 at a time and without reading them.
 */
export class Signatures {
  /** The number of bits in a signature, a power of two. */
  readonly #size: number
  /** For each block of texts and each bit of a signature, which of the texts have that bit. */
  #slices = new Int32Array(0)

  constructor(size: 128 | 256) {
    this.#size = size
  }

  save(): Part {
    return this.#slices.slice()
  }

  restore(take: TakePart): void {
    this.#slices = take()
  }

  add(id: number, text: string): void {
    const first = this.#locate(id)
    const slices = (this.#slices = ensureLength(this.#slices, first + this.#size * blockWords))
    for (let at = 1; at < text.length; at += 1) slices[first + this.#toOffset(text, at)]! |= 1 << id
  }

  delete(id: number): void {
    const slices = this.#slices
    const first = this.#locate(id)
    for (let bit = 0; bit < this.#size; bit += 1) slices[first + bit * blockWords]! &= ~(1 << id)
  }

  /**
   * Returns the ids of all texts that contain `substring`, plus some false positives. `substring` must have
   * at least two characters.
   */
  findCandidates(substring: string): number[] {
    const slices = this.#slices
    const blockLength = this.#size * blockWords
    const offsets = Int32Array.from({ length: substring.length - 1 }, (_, at) =>
      this.#toOffset(substring, at + 1),
    )
    const ids: number[] = []
    for (let block = 0, first = 0; block + blockLength <= slices.length; block += blockLength)
      for (let word = block; word < block + blockWords; word += 1, first += 32) {
        let found = slices[word + offsets[0]!]!
        for (let at = 1; at < offsets.length && found !== 0; at += 1) found &= slices[word + offsets[at]!]!
        while (found !== 0) {
          const bit = 31 - Math.clz32(found)
          ids.push(first + bit)
          found ^= 1 << bit
        }
      }
    return ids
  }

  /**
   * Returns the index in `#slices` of the 32-bit word that holds the first signature bit of the text `id`.
   */
  #locate(id: number): number {
    const word = id >> 5
    return (word - (word % blockWords)) * this.#size + (word % blockWords)
  }

  /** Hashes the pair of characters that ends at `at` to a bit, and returns that bit's offset in a block. */
  #toOffset(text: string, at: number): number {
    const hash = Math.imul(text.charCodeAt(at - 1) * 1_021 + text.charCodeAt(at), 0x9e3779b1)
    return ((hash >>> 24) & (this.#size - 1)) * blockWords
  }
}
