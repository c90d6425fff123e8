/** Finds the codes of a file that count up, so that whoever has one can guess the others. */

import { setImmediate } from 'node:timers/promises'
import { parseCardCode } from '#features/gift-cards/codes.ts'

/** How many adjacent characters a guesser is assumed to vary. Three digits take 1,000 guesses. */
const variedLength = 3

/**
 * Returns how many of `count` codes must differ only in the varied characters to be no coincidence: 2 of up to
 * 7 codes, and 6 of 10,000. Random codes of only eight digits get there in fewer than one file of 100.
 */
function getFamilySizeMin(count: number): number {
  return 2 + Math.floor(Math.log2(count) / 3)
}

/** Returns whether codes that differ only in the characters from `start` on are a series. */
function isSeries(family: readonly string[], start: number, sizeMin: number): boolean {
  const byLetters = Map.groupBy(family, (code) =>
    code.slice(start, start + variedLength).replaceAll(/\d/g, '0'),
  )
  if (byLetters.values().some(({ length }) => length >= sizeMin)) return true
  // Letters rarely count, and often tell kinds of cards apart. So they need more evidence, above all in long codes.
  return family.length >= sizeMin + (parseCardCode(family[0]!)!.isWeak ? 1 : 8)
}

/**
 * Returns the codes that belong to a series, such as `CARD0001` and `CARD0107`. The series may have gaps, any
 * order, a suffix or a check digit.
 * @param codes without separators, and in upper case
 */
export async function findCountingCodes(codes: ReadonlySet<string>): Promise<Set<string>> {
  const found = new Set<string>()
  for (const [length, alike] of Map.groupBy(codes, (code) => code.length)) {
    const sizeMin = getFamilySizeMin(alike.length)
    for (let start = 0; start + variedLength <= length; start += 1) {
      const families = Map.groupBy(alike, (code) => code.slice(0, start) + code.slice(start + variedLength))
      for (const family of families.values())
        if (family.length >= sizeMin && isSeries(family, start, sizeMin))
          for (const code of family) found.add(code)
      await setImmediate()
    }
  }
  return found
}
