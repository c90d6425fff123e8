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
  let count = 0
  for (let left = bits; left !== 0; left &= left - 1) count += 1
  return count
}

/**
 * Returns the Damerau-Levenshtein distance (optimal string alignment) from `typed` to all of `known` (`whole`) and to its
 * closest prefix (`prefix`).
 */
export function editDistance(
  typed: string,
  known: string,
): { readonly whole: number; readonly prefix: number } {
  let before = new Uint8Array(known.length + 1)
  let row = Uint8Array.from({ length: known.length + 1 }, (_, at) => at)
  for (let i = 1; i <= typed.length; i += 1) {
    const next = new Uint8Array(known.length + 1)
    next[0] = i
    for (let j = 1; j <= known.length; j += 1) {
      const isSame = typed[i - 1] === known[j - 1]
      const replaced = row[j - 1]! + (isSame ? 0 : 1)
      let least = Math.min(replaced, row[j]! + 1, next[j - 1]! + 1)
      if (i > 1 && j > 1 && typed[i - 1] === known[j - 2] && typed[i - 2] === known[j - 1])
        least = Math.min(least, before[j - 2]! + 1)
      next[j] = least
    }
    before = row
    row = next
  }
  return { whole: row[known.length]!, prefix: Math.min(...row) }
}
