/**
 * Escapes and parses CSV cells for spreadsheet programs. A leading apostrophe marks a cell as text, so that a
 * spreadsheet program neither runs it as a formula (CSV injection) nor rounds it as a number.
 */

/**
 * Matches text that needs a leading apostrophe: a formula, or digits that a spreadsheet program would change
 * (a leading zero, or 12 or more digits). Existing leading apostrophes are skipped, so `'=A1` is escaped as
 * `''=A1`, and unescaping is unambiguous.
 */
const unsafeText = /^'*(?:[=+\-@\t\r＝＋－＠]|0\d+$|\d{12,}$)/
/**
 * Matches a SKU or barcode that needs a leading apostrophe: one that looks like a formula, a number or a
 * date, or that itself begins with an apostrophe.
 */
const unsafeCode = /^(?:['=+\-@＝＋－＠]|[\d.][\d.,/:eE+ -]*$)/

/**
 * This pattern and the next match text that a spreadsheet program would read as a percentage, as money or as
 * a date, such as the discount code DEC-25.
 */
const formattedNumber = /^(?:[$€£(][\d.,]+\)?|[\d.,]+ ?[%€])$/
const monthAndNumber = new RegExp(
  String.raw`^(?=.*\d)\d{0,2}[ -]?` +
    '(?:jan(?:uary)?|feb(?:ruary)?|mar(?:ch)?|apr(?:il)?|may|june?|july?|aug(?:ust)?' +
    '|sept?|oct|nov|dec|(?:septem|octo|novem|decem)ber)' +
    String.raw`[ -]?\d{0,4}$`,
  'i',
)

/** Prefixes an apostrophe to text that a spreadsheet program would otherwise change. */
export function escapeText(text: string): string {
  return unsafeText.test(text) ? `'${text}` : text
}

/** Reverses `escapeText`. Other apostrophes, as in "'90s Jacket", are part of the text. */
export function unescapeText(cell: string): string {
  return cell.startsWith("'") && unsafeText.test(cell) ? cell.slice(1) : cell
}

/**
 * Prefixes an apostrophe to a SKU or barcode that a spreadsheet program would otherwise change, as Shopify's
 * export does.
 */
export function escapeCode(code: string): string {
  return unsafeCode.test(code) ? `'${code}` : code
}

/**
 * Escapes text that may be a code, such as a postal code or a tracking number. An integer of up to 11 digits
 * is left as it is, because spreadsheet programs don't change it.
 */
export function escapeCell(text: string): string {
  if (formattedNumber.test(text) || (text.length < 20 && monthAndNumber.test(text))) return `'${text}`
  return /^[\d.]/.test(text) && !/^[1-9]\d{0,10}$/.test(text) ? escapeCode(text) : escapeText(text)
}

/**
 * Returns the SKU or barcode in a cell, or null if a spreadsheet program has rounded it, as in 4.00638E+12.
 */
export function parseCode(cell: string): string | null {
  const text = cell.trim()
  if (text.startsWith("'")) return text.slice(1).trim()
  if (text.startsWith('="') && text.endsWith('"')) return text.slice(2, -1).trim()
  return /^\d(?:[.,]\d+)?E\+\d+$/i.test(text) ? null : text
}

const errorValue = /^(?:#[\p{L}¿¡/ ]{2,12}[?!]|#N\/[AD]|#NV|Err:5\d\d)$/u
const shortDate = new RegExp(
  String.raw`^(?:\d\d?(?:-|\. )` +
    '(?:jan|f[eé][bv]|m[aä]r|mrz|a[pbv]r|ma[iy]|jun|jul|jui|aug|ago|aoû|sep|o[ck]t|nov|d[eéi][cz])' +
    '(?:r|v|s|n|l|t)?\\.?|\\d\\d?月\\d\\d?日)$',
  'iu',
)

/**
 * Returns whether a cell looks like text that a spreadsheet program has mangled. For example, "- soft"
 * becomes #NAME?, and the size "3-4" becomes 4-Mar.
 */
export function looksConverted(cell: string | null | undefined): boolean {
  return typeof cell === 'string' && cell.length < 16 && (errorValue.test(cell) || shortDate.test(cell))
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

/** Parses a boolean in any language of `booleanWords`. Returns undefined for other text. */
export function parseBoolean(text: string): boolean | undefined {
  return booleans.get(text.toLowerCase())
}

/** Quotes text from a file for an error message, truncated to 60 characters. */
export function quote(text: string): string {
  return `"${text.length > 60 ? `${text.slice(0, 60).toWellFormed()}…` : text}"`
}
