/**
 * Reduces the export of a multilingual WooCommerce shop to one language, before any product is read.
 *
 * Polylang and WPML store a copy of each product for each language, and keep the stock of the copies equal.
 * Importing all copies would put each unit on sale several times. Other plugins, such as qTranslate, store
 * all languages in one text: `[:en]Vase[:de]Glasvase[:]`.
 */

import { importProductsMax } from '#features/imports/limits.ts'
import type { Warnings } from '#features/imports/warnings.ts'
import { quote } from '#http/core/csv/cells.ts'
import { Row, unreadable, type Header } from '#http/core/csv/table.ts'
import { withValues, type Message } from '#util/message.ts'
import { readKey } from './names.ts'
import type { WooColumns } from './woocommerce-columns.ts'

/**
 * Matches a text in one language, and captures the language and the text. The text begins with a mark such as
 * `[:de]`, `{:de}` or `<!--:de-->`, and ends with a closing mark such as `[:]`, or before the next language.
 * Older releases of qTranslate write no closing mark, so a text also ends before the next item of a list, as
 * in `[:en]Red[:de]Rot, [:en]Blue[:de]Blau`.
 */
const markedText =
  /(?:[[{]|<!--):([a-z]{2}(?:-\w{2,4})?)(?:[\]}]|-->)([^]*?)(?:\[:\]|\{:\}|<!--:-->|$|(?=(?:, | > )?(?:[[{]|<!--):[a-z]{2}(?:-\w{2,4})?(?:[\]}]|-->)))/g
/** The most languages of a file that are told apart. */
const languagesMax = 100
/** The most rows of a file. Their SKUs, IDs and translation groups are held in memory. */
const rowsMax = 5 * importProductsMax

/**
 * Yields the rows in the `chosen` language and the rows without a language, each with its texts in that
 * language only. This is the only place that separates the rows by language.
 * @throws `invalid-request` after the last row, if staff must choose a language, or if two yielded rows are
 * copies of one product
 */
export async function* selectLanguage(
  rows: AsyncIterable<Row>,
  header: Header,
  columns: WooColumns,
  chosen: string | undefined,
  warnings: Warnings,
): AsyncGenerator<Row> {
  const found = new Set<string>()
  /** The language of each product, by the references with which its variations can name it. */
  const parentLanguages = new Map<string, string>()
  // The lines of the yielded rows, and of the others, by the keys that the copies of a row have in common.
  const selectedLines = new Map<string, number>()
  const otherLines = new Map<string, number>()
  let repetition: Message | undefined
  // If staff have chosen no language, use the first one until the end of the file shows if there are others.
  let selected = chosen
  let count = 0
  const warn = (message: Message, line: number): void =>
    warnings.add('unsupported', message, { handle: '', line })
  const addLanguage = (language: string): void => {
    selected ||= language
    if (language && found.size < languagesMax) found.add(language)
  }
  const selectText = (cell: string, line: number): string => {
    const languages = Array.from(cell.matchAll(markedText), ([, language]) => language!)
    languages.forEach(addLanguage)
    // Keep an untranslated text in its first language. An empty attribute would stand for any value.
    const kept = languages.find((language) => language === selected) ?? languages[0]
    if (kept === undefined) return cell
    if (kept !== selected)
      warn('Texts that were not translated into the chosen language were kept in another.', line)
    return cell.replace(markedText, (_, language: string, text: string) => (language === kept ? text : ''))
  }
  for await (const row of rows) {
    if ((count += 1) > rowsMax)
      throw unreadable(withValues('an import can have at most {count} lines', { count: rowsMax }))
    const { line, cells } = row
    const parent = readKey(row, columns.parent)
    const sku = readKey(row, columns.sku)
    const group = parent ? '' : readKey(row, columns.translationGroup)
    // The parentheses tell the group 42 from the SKU 42. A variation may repeat the SKU of its parent.
    const keys = [group && `(${group})`, sku].filter((key) => key && key !== parent)
    const language = readKey(row, columns.language).toLowerCase() || (parent && parentLanguages.get(parent))
    if (language) addLanguage(language)
    if (language && !parent)
      parentLanguages.set(`id:${readKey(row, columns.id)}`, language).set(sku, language)
    if (language && language !== selected) {
      warn('Lines in other languages were left out.', line)
      if (keys[0]) otherLines.getOrInsert(keys[0], line)
      continue
    }
    for (const key of keys) {
      const first = selectedLines.getOrInsert(key, line)
      if (first !== line)
        repetition ??= withValues(
          'lines {first} and {line} have the same SKU or translation group {key}, so the same goods would be on sale twice. If they are translations, choose the column of the language, or export only one language. Otherwise give each its own SKU',
          { first, line, key: quote(key) },
        )
    }
    yield new Row(
      line,
      cells.map((cell, at) => (header.isKept(at) ? selectText(cell, line) : cell)),
    )
  }
  if (chosen ? found.size > 0 && !found.has(chosen) : found.size > 1)
    throw unreadable(
      withValues('choose which of its languages to import: {languages}', { languages: [...found] }),
    )
  // A file without names is a price list. It creates no product, and a repeated SKU only rejects its lines.
  if (repetition && columns.name !== undefined) throw unreadable(repetition)
  for (const [key, line] of otherLines)
    if (!selectedLines.has(key))
      warn('Products that the file lacks in the chosen language were left out.', line)
}
