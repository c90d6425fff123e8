/** Returns the maximum edit distance tolerated for a word of this length. */
export function editDistanceMax(length: number): number {
  return length < 3 ? 0 : length < 6 ? 1 : 2
}

/** Returns a 32-bit mask of the letters in a word. A single typo changes at most two bits of the mask. */
export function toLetterMask(word: string): number {
  let letters = 0
  for (let at = 0; at < word.length; at += 1) letters |= 1 << (word.charCodeAt(at) & 31)
  return letters
}

/** Returns the number of set bits. */
export function countBits(bits: number): number {
  const pairs = (bits - ((bits >>> 1) & 0x55555555)) | 0
  const nibbles = (pairs & 0x33333333) + ((pairs >>> 2) & 0x33333333)
  return Math.imul((nibbles + (nibbles >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24
}

/** Returns the indexes of the `masks` that lack at most `edits` of the `letters`. `edits` is 1 or 2. */
export function selectByLetters(masks: Int32Array, letters: number, edits: number): number[] {
  const indexes: number[] = []
  for (let index = 0; index < masks.length; index += 1) {
    let lacking = letters & ~masks[index]!
    // Clear the lowest set bit once per allowed edit. If no bit remains, the term lacks at most `edits`
    // letters.
    lacking &= (lacking - 1) | 0
    if (edits > 1) lacking &= (lacking - 1) | 0
    if (lacking === 0 && masks[index] !== 0) indexes.push(index)
  }
  return indexes
}

/** The longest word that `editDistance` accepts. */
export const comparedLengthMax = 40
/** Three rows of the distance matrix. They are reused, because a correction compares thousands of words. */
const rows = [0, 1, 2].map(() => new Uint8Array(comparedLengthMax + 1))

/**
 * Returns the Damerau-Levenshtein distance (optimal string alignment) from `typed` to all of `known`
 * (`whole`) and to its closest prefix (`prefix`). Returns null if both exceed `editsMax`.
 */
export function editDistance(
  typed: string,
  known: string,
  editsMax: number,
): { readonly whole: number; readonly prefix: number } | null {
  const width = Math.min(known.length, typed.length + editsMax)
  for (let j = 0; j <= width; j += 1) rows[0]![j] = j
  let prefix = 0
  for (let i = 1; i <= typed.length; i += 1) {
    const next = rows[i % 3]!
    const row = rows[(i + 2) % 3]!
    const before = rows[(i + 1) % 3]!
    const letter = typed.charCodeAt(i - 1)
    next[0] = prefix = i
    for (let j = 1; j <= width; j += 1) {
      const other = known.charCodeAt(j - 1)
      let least = Math.min(row[j - 1]! + (letter === other ? 0 : 1), row[j]! + 1, next[j - 1]! + 1)
      if (i > 1 && j > 1 && letter === known.charCodeAt(j - 2) && typed.charCodeAt(i - 2) === other)
        least = Math.min(least, before[j - 2]! + 1)
      next[j] = least
      prefix = Math.min(prefix, least)
    }
    if (prefix > editsMax) return null
  }
  return { whole: width < known.length ? Infinity : rows[typed.length % 3]![width]!, prefix }
}
