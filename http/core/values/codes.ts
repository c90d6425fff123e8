/** Reads codes, which look like numbers to spreadsheet programs and scripts, and are changed by them. */

import type { Refusal } from './numbers.ts'

/** Matches a code that is marked as text: `'0123`, or `="0123"`. */
const markedText = /^'(.*)$|^="(.*)"$/s

/** Removes the decimals that scripts append to a code of digits, as in the order number `1001.0`. */
export function dropZeroDecimals(code: string): string {
  return code.replace(/^(\d+)[.,]0{1,2}$/, '$1')
}

/**
 * Returns a code that may have any form, such as a SKU, or null if a spreadsheet program has rounded it, as
 * in 4.00638E+12. It removes any leading apostrophe, because other programs put one before every code.
 */
export function readFreeCode(cell: string): string | null {
  const text = cell.trim()
  const [, afterApostrophe, inFormula] = markedText.exec(text) ?? []
  return (afterApostrophe ?? inFormula)?.trim() ?? (/^\d(?:[.,]\d+)?E\+\d+$/i.test(text) ? null : text)
}

/** Like `readFreeCode`, for a code that never has decimals, such as a barcode or a postal code. */
export function readCode(cell: string): string | null {
  const code = readFreeCode(cell)
  return code && (markedText.test(cell.trim()) ? code : dropZeroDecimals(code))
}

/** Like `readCode`, and removes the thousands separators that a number format has put into a barcode. */
export function readBarcode(cell: string): string | null {
  const [, grouped] = /^([1-9]\d{0,2}([.,’\s])(?:\d{3}\2){1,3}\d{3})(?:[.,]0{1,2})?$/.exec(cell.trim()) ?? []
  return grouped?.replaceAll(/\D/g, '') ?? readCode(cell)
}

/** The last heading of each of the Harmonized System's chapters 01 to 09. Chapter 09 ends with 0910. */
const lastHeadings = [6, 10, 9, 10, 11, 4, 14, 14, 10]

/** Returns whether nine digits may be a code of ten that has lost its zero, like coffee's 0901210000. */
export function mayLackZero(code: string): boolean {
  const [, chapter, heading] = /^([1-9])(?!00)(\d\d)\d{6}$/.exec(code) ?? []
  return chapter !== undefined && Number(heading) <= lastHeadings[Number(chapter) - 1]!
}

/**
 * Reads a customs code, and returns it without dots and spaces. The caller checks its length.
 * @param isText Whether no program can have taken the code for a number, as in a form.
 */
export function readCustomsCode(cell: string, isText: boolean): string | Refusal {
  // `6505.00` is a heading with its subheading, and not a number with decimals.
  const code = /^\d{4}\.\d\d$/.test(cell.trim()) ? cell.trim() : readCode(cell)
  if (code === null) return { refused: 'malformed' }
  const digits = code.replaceAll(/[.\s]/g, '')
  if (isText || markedText.test(cell.trim())) return digits
  // As a number, 0901.210015 loses its first digit, and 6109.100010 its last.
  if (digits.length === 9 && /^\d+\.\d+$/.test(code)) return { refused: 'malformed' }
  return mayLackZero(code) ? { refused: 'ambiguous', small: `0${code}`, large: code } : digits
}

const standardClass = new RegExp(
  '^(?:(?:standard|default|normal|regular)(?:[ _-]?(?:tax|vat))?(?:[ _-]?(?:rates?|rated|class))?|' +
    '(?:standard|normal|regel)-?(?:steuer)?satz|taux (?:normal|standard)|(?:tarifa )?estándar|tipo general|' +
    'aliquota (?:ordinaria|standard)|standaard(?: ?tarief)?)$',
  'i',
)

/**
 * Reads the name of a tax class. Returns null for the standard class, which people also call "Standard rate".
 * @param known The classes that the shop's rates have. Each of them keeps its name.
 */
export function readTaxClass(name: string, known: readonly string[]): string | null {
  const isKnown = (): boolean => known.some((one) => one.toLowerCase() === name.toLowerCase())
  return name === '' || (standardClass.test(name) && !isKnown()) ? null : name
}
