/** Tells a card's whole code from what else a column of codes may have: a mask, a remark or a total. */

import { parseCardCode } from '#features/gift-cards/codes.ts'
import { readCode } from '#http/core/values/codes.ts'

/** Matches a mask such as `6035-XXXX-XXXX-1234` or `ends with 1234`, and two lines, which may be two codes. */
const maskedText = /x{4}|(?:^|[ -])xxx(?:[ -]|$)|^(?:ends|ending|last|endet|endung) |[\t\n]/i
/** Matches a code without its separators that is filled up, such as `000000001234` or `99999999`. */
const fillerCode = /^(?:(.)\1*|0{8,}\d{4})$/
/** The fewest characters of a code. */
const codeLengthMin = 8

/** Returns a cell's text without what spreadsheet programs add to a code. */
function toText(cell: string): string {
  return readCode(cell) ?? ''
}

/** Returns a cell without its separators if a shopper could type it as a code, even if it is no whole code. */
export function toPlainCode(cell: string): string | undefined {
  return parseCardCode(toText(cell))?.plain
}

/** Returns what all codes from one program have in common: their length, their separators and their case. */
function getLayout(text: string): string {
  return `${text.replaceAll(/[a-z\d]/gi, '.')} ${/[a-z]/.test(text)} ${/[A-Z]/.test(text)}`
}

/** Returns whether a text has groups of equal length, like `abcd efgh jklm`. */
function isGrouped(text: string): boolean {
  const groups = text.split(/[\s\p{Pd}]+/u)
  return groups.length > 2 && groups.every(({ length }) => length === groups[0]!.length)
}

/** Returns whether a text is mostly words in lowercase, like `see order 1001`. */
function isPhrase(text: string): boolean {
  const parts = text.split(/\s+/)
  const withDigits = parts.filter((part) => /\d/.test(part)).join('')
  return (
    parts.length > 1 && withDigits.length < codeLengthMin && parts.some((part) => /^[A-Z]?[a-z]+$/.test(part))
  )
}

/** Returns whether a text has no digit and can be pronounced, like `UNAVAILABLE`. Few random codes do. */
function isWord(text: string): boolean {
  return !/\d|[^aeiouy\s-]{4}/i.test(text)
}

/**
 * Returns the whole code in each cell of a column, without its separators, or undefined if the cell has none. A
 * code that happens to look like words counts if another code of the file has its layout.
 */
export function findWholeCodes(cells: readonly string[]): (string | undefined)[] {
  const codes = cells.map((cell) => {
    const [text, plain] = [toText(cell), toPlainCode(cell)]
    if (plain === undefined || maskedText.test(text) || fillerCode.test(plain)) return undefined
    return { plain, layout: getLayout(text), isRemark: !isGrouped(text) && (isPhrase(text) || isWord(text)) }
  })
  const layouts = new Set(codes.flatMap((code) => (code?.isRemark === false ? code.layout : [])))
  return codes.map((code) => (code && layouts.has(code.layout) ? code.plain : undefined))
}
