/** Cleans numbers and codes that people type or paste. */

import { normalizeUnicode } from '#util/unicode.ts'

const digit = /\p{Nd}/u

/**
 * Returns the ASCII form of a decimal digit. Unicode encodes the digits of each script in a row, from zero to
 * nine.
 */
function toAsciiDigit(character: string): string {
  const codePoint = character.codePointAt(0) ?? 0
  let first = codePoint
  while (digit.test(String.fromCodePoint(first - 1))) first--
  return String((codePoint - first) % 10)
}

/**
 * Returns trimmed text with ASCII digits, hyphens and spaces in place of their variants. Removes invisible
 * characters, such as the direction marks that address books put around a telephone number.
 */
export function toPlainText(typed: string): string {
  return normalizeUnicode(typed.replace(/\p{Default_Ignorable_Code_Point}/gu, ''), 'NFKC')
    .replace(/(?![0-9])\p{Nd}/gu, toAsciiDigit)
    .replace(/[\p{Pd}−]|(?<=\d)ー/gu, '-')
    .replace(/\s+/g, ' ')
    .trim()
}
