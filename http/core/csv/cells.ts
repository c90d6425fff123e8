/**
 * Escapes and parses CSV cells for spreadsheet programs. A leading apostrophe marks a cell as text, so that a
 * spreadsheet program neither runs it as a formula (CSV injection) nor rounds it as a number.
 */

import { truncate } from '#util/unicode.ts'
import { isErrorValue, looksLikeValue } from './values-in-text.ts'

/** Matches an integer that every spreadsheet program keeps as it is. Longer ones turn into 4.00638E+12. */
const plainInteger = /^(?:0|[1-9]\d{0,10})$/

/**
 * Prefixes an apostrophe to text that a spreadsheet program would run or change. Every export escapes its
 * texts with this function. `'=A1` is escaped as `''=A1`, so that unescaping is unambiguous.
 */
export function escapeText(text: string): string {
  return !plainInteger.test(text) && looksLikeValue(text.replace(/^'+/, '')) ? `'${text}` : text
}

/** Reverses `escapeText`. Other apostrophes, as in "'90s Jacket", are part of the text. */
export function unescapeText(cell: string): string {
  return cell.startsWith("'") && looksLikeValue(cell.replace(/^'+/, '')) ? cell.slice(1) : cell
}

/** Excel cuts a longer cell to this many characters. */
export const excelCellLengthMax = 32_767

/** Removes what browsers and spreadsheet programs change in a text: its line breaks and outer white space. */
export function normalizeCell(text: string): string {
  return text.replaceAll(/\r\n?/g, '\n').trim()
}

const errorValue = /^#[\p{L}¿¡/ ]{2,12}[?!]$/u
const shortDate = new RegExp(
  String.raw`^(?:\d\d?(?:-|\. )` +
    '(?:jan|f[eé][bv]|m[aä]r|mrz|a[pbv]r|ma[iy]|jun|jul|jui|aug|ago|aoû|sep|o[ck]t|nov|d[eéi][cz])' +
    '(?:r|v|s|n|l|t)?\\.?|\\d\\d?月\\d\\d?日)$',
  'iu',
)

/** Returns whether a cell has the error of a formula, such as #N/A from a lookup that found nothing. */
export function isFormulaError(cell: string): boolean {
  return isErrorValue(cell) || errorValue.test(cell)
}

/**
 * Returns whether a cell looks like text that a spreadsheet program has mangled. For example, "- soft"
 * becomes #NAME?, and the size "3-4" becomes 4-Mar.
 */
export function looksConverted(cell: string | null | undefined): boolean {
  return typeof cell === 'string' && cell.length < 16 && (isFormulaError(cell) || shortDate.test(cell))
}

/** TRUE and FALSE in the languages of spreadsheet programs, and what people type instead. */
const booleanWords = [
  'true wahr vrai verdadero vero verdadeiro waar sant sand sann tosi prawda pravda igaz adevărat doğru ' +
    'истина істина αληθες αληθές 1 yes y ja oui si sí sim',
  'false falsch faux falso onwaar falskt falsk usann epätosi fałsz nepravda hamis fals yanliş yanlış ' +
    'ложь хибність ψευδες ψευδές 0 no n nein non não nee',
]
const booleans = new Map(
  booleanWords.flatMap((words, index) => words.split(' ').map((word) => [word, index === 0] as const)),
)

/**
 * Parses a boolean in any language of `booleanWords`, or a number such as 1.0. Other text gives undefined.
 */
export function parseBoolean(text: string): boolean | undefined {
  return booleans.get(text.toLowerCase().replace(/^([01])[.,]0+$/, '$1'))
}

/** Quotes text from a file for an error message, truncated to 60 characters. */
export function quote(text: string): string {
  return `"${text.length > 60 ? `${truncate(text, 60)}…` : text}"`
}
