/**
 * Reads the codes on goods. The admin's script includes this file, so it is JavaScript, and imports nothing.
 *
 * The lengths of GS1's fields are those of the GS1 Barcode Syntax Engine (github.com/gs1/gs1-syntax-engine), and
 * the forms of UPC-E those of JsBarcode (github.com/lindell/JsBarcode).
 */

/** The character with which a scanner ends a GS1 field of variable length. */
export const groupSeparator = '\u001D'

/** Matches a GS1 field: one of a predefined length, or else any that ends with a separator. */
const gs1Field = new RegExp(
  String.raw`00\d{18}|0[1-3]\d{14}|04\d{16}|1[1-9]\d{6}|20\d\d|3[1-6]\d{8}|41\d{14}|` +
    String.raw`\d\d[^${groupSeparator}]+(?=${groupSeparator})|${groupSeparator}`,
  'gy',
)
const gs1Link = /^https?:\/\/[^?#\s]+?\/(?:01|gtin)\/(\d{8}|\d{12,14})(?:[/?#]|$)/i
/** A book's or a magazine's EAN-13, followed by the small barcode of its price or issue. */
const eanWithAddOn = /^(97[7-9]\d{10})(?:\d\d|\d{5})$/

/** Each form of a UPC-E's six digits, with the ten digits of the UPC-A that it stands for. */
const upcForms = /** @type {const} */ ([
  [/^(?<maker>\d\d)(?<item>\d{3})(?<last>[0-2])$/, '$<maker>$<last>0000$<item>'],
  [/^(?<maker>\d\d[3-9])(?<item>\d\d)3$/, '$<maker>00000$<item>'],
  [/^(?<maker>\d{3}[1-9])(?<item>\d)4$/, '$<maker>00000$<item>'],
  [/^(?<maker>\d{4}[1-9])(?<item>[5-9])$/, '$<maker>0000$<item>'],
])

/** @param {string} digits */
function computeCheckDigit(digits) {
  const weighted = Array.from(digits, (digit, at) => Number(digit) * ((digits.length - at) % 2 === 1 ? 3 : 1))
  return (10 - (weighted.reduce((sum, value) => sum + value, 0) % 10)) % 10
}

/**
 * Returns whether a text is digits, of which the last is GS1's check digit for the others.
 * @param {string} code
 */
export function hasCheckDigit(code) {
  return /^\d+$/.test(code) && computeCheckDigit(code.slice(0, -1)) === Number(code.slice(-1))
}

/**
 * Removes the prefix by which some scanners name the kind of barcode, such as `]C1` (ISO/IEC 15424).
 * @param {string} code
 */
export function dropSymbology(code) {
  return code.replace(/^\][A-Za-z]\d/, '')
}

/**
 * Returns the UPC-A for which a UPC-E stands. Eight digits can be a valid EAN-8 too. They count as that unless they
 * begin with 0, which no EAN-8 of public trade does.
 * @param {string} code
 */
function expandUpc(code) {
  if (!/^[01]\d{7}$/.test(code) || (code.startsWith('1') && hasCheckDigit(code))) return undefined
  const middle = code.slice(1, -1)
  const form = upcForms.find(([pattern]) => pattern.test(middle))
  const long = form && code.slice(0, 1) + middle.replace(form[0], form[1]) + code.slice(-1)
  return long !== undefined && hasCheckDigit(long) ? long : undefined
}

/** @param {string} code */
function convertIsbn10(code) {
  if (!/^\d{9}[\dX]$/.test(code)) return undefined
  const weighted = Array.from(code, (digit, at) => (digit === 'X' ? 10 : Number(digit)) * (10 - at))
  if (weighted.reduce((sum, value) => sum + value, 0) % 11 !== 0) return undefined
  const digits = `978${code.slice(0, -1)}`
  return `${digits}${computeCheckDigit(digits)}`
}

/**
 * Returns the GTIN in a code that has further data, such as a batch or a date.
 * @param {string} code
 */
function findEmbeddedGtin(code) {
  const fields = code.length < 16 ? [] : (code.match(gs1Field) ?? [])
  const gtin =
    gs1Link.exec(code)?.[1] ??
    /^(?:\(\d{2,4}\)[^(]*)*?\(01\) ?(\d{14})(?!\d)/.exec(code)?.[1] ??
    eanWithAddOn.exec(code)?.[1] ??
    fields.find((field) => /^01\d{14}$/.test(field))?.slice(2)
  return gtin !== undefined && hasCheckDigit(gtin) ? gtin : undefined
}

/**
 * Returns the article number in a barcode, without spaces and hyphens, and in uppercase. That is the GTIN of a GS1
 * element string or Digital Link, the UPC-A of a UPC-E, and the EAN-13 of an ISBN-10.
 * @param {string} barcode
 */
export function readArticleNumber(barcode) {
  const text = dropSymbology(barcode.trim())
  const code =
    findEmbeddedGtin(text) ?? text.replaceAll(/^ISBN(?:-1[03](?=[: ]))?:?|[\s\p{Pd}]/giu, '').toUpperCase()
  return convertIsbn10(code) ?? expandUpc(code) ?? code
}

/**
 * Returns the form in which barcodes are compared. A code of digits loses its leading zeros, because one scanner
 * reads a UPC with 12 digits, another with 13, and a spreadsheet program leaves 11.
 * @param {string} barcode
 */
export function normalizeBarcode(barcode) {
  const dropZeros = (/** @type {string} */ code) => code.replace(/^0+(?=\d{6,}$)/, '')
  const code = dropZeros(readArticleNumber(barcode))
  return dropZeros((/^\d{6,8}$/.test(code) ? expandUpc(code.padStart(8, '0')) : undefined) ?? code)
}
