/**
 * Separates the export of a multilingual WooCommerce shop into its main language and the translations, before
 * any product is read.
 *
 * Polylang and WPML store a copy of each product for each language, and keep the stock of the copies equal.
 * Importing all copies would put each unit on sale several times. Other plugins, such as qTranslate, store
 * all languages in one text: `[:en]Vase[:de]Glasvase[:]`.
 */

import { Spool } from '#features/imports/spool.ts'
import type { Warnings } from '#features/imports/warnings.ts'
import { quote } from '#http/core/csv/cells.ts'
import { importProductsMax } from '#http/core/csv/limits.ts'
import { Row, unreadable, type Header, type RowArguments } from '#http/core/csv/table.ts'
import { withValues, type Message } from '#util/message.ts'
import type { FileRow, FormatContext } from './format.ts'
import { matchLanguage, readKey } from './names.ts'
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
const languagesMax = 30
/** The most rows of a file. Their SKUs, IDs and translation groups are held in memory. */
const rowsMax = 5 * importProductsMax

/**
 * Returns the keys that the copies of a row in other languages have too: its translation group and its SKU.
 * The parentheses tell the group 42 from the SKU 42.
 */
export function listCopyKeys(columns: WooColumns, row: Row): string[] {
  const group = readKey(row, columns.translationGroup)
  return [group && `(${group})`, readKey(row, columns.sku)].filter((text) => text !== '')
}

function listMarks(cell: string): string[] {
  return Array.from(cell.matchAll(markedText), ([, language]) => language!.toLowerCase())
}

/**
 * Returns a row in which each multilingual cell is reduced to one language. That is the first language of
 * `wanted` that the cell has, or else the cell's first language. An untranslated text is not emptied, because
 * an empty attribute would stand for any value.
 */
function selectTexts(
  { line, cells, values }: Row,
  header: Header,
  wanted: readonly string[],
  onMissing?: () => void,
) {
  const select = (cell: string): string => {
    const marks = listMarks(cell)
    const kept = wanted.find((language) => marks.includes(language)) ?? marks[0]
    if (kept === undefined) return cell
    if (kept !== wanted[0]) onMissing?.()
    return cell.replace(markedText, (_, mark: string, text: string) =>
      mark.toLowerCase() === kept ? text : '',
    )
  }
  return new Row(
    line,
    cells.map((cell, at) => (header.isKept(at) ? select(cell) : cell)),
    values,
  )
}

/**
 * Copies the rows to `spool`, and finds out which languages the file has.
 * @throws `invalid-request` if the file has too many rows
 */
async function findLanguages(rows: AsyncIterable<Row>, header: Header, columns: WooColumns, spool: Spool) {
  const found = new Set<string>()
  /** The languages that are marked within cells. */
  const marked = new Set<string>()
  /** The language of each product, by the references with which its variations can name it. */
  const parentLanguages = new Map<string, string>()
  let count = 0
  for await (const row of rows) {
    if ((count += 1) > rowsMax)
      throw unreadable(withValues('an import can have at most {count} lines', { count: rowsMax }))
    const language = readKey(row, columns.language).toLowerCase()
    if (language && found.size < languagesMax) found.add(language)
    for (const mark of row.cells.flatMap((cell, at) => (header.isKept(at) ? listMarks(cell) : [])))
      if (marked.size < languagesMax) marked.add(mark)
    const parent = readKey(row, columns.parent)
    if (language && !parent)
      parentLanguages.set(`id:${readKey(row, columns.id)}`, language).set(readKey(row, columns.sku), language)
    // A variation without a language has that of its parent. The copies of a parent may share their SKU, so
    // take the nearest copy above the variation.
    await spool.appendLine(
      JSON.stringify([row.toArguments(), language || (parent && parentLanguages.get(parent))]),
    )
  }
  return { languages: [...found.union(marked)], marked }
}

/**
 * Yields the rows in the main language and the rows without a language, each with its texts in that language
 * only. It also yields their translations, which are rows with a `language`.
 *
 * The main language is the one that staff have chosen, or else the shop's own, or else the file's only one.
 * @throws `invalid-request` if staff must choose a language, or if two rows to import are copies of one
 * product
 */
export async function* selectLanguage(
  rows: AsyncIterable<Row>,
  header: Header,
  columns: WooColumns,
  { language: chosen, locale }: FormatContext,
  warnings: Warnings,
): AsyncGenerator<FileRow> {
  await using spool = await Spool.open()
  const { languages, marked } = await findLanguages(rows, header, columns, spool)
  const main = chosen || (languages.length > 1 ? matchLanguage(languages, locale) : languages[0]) || ''
  if (languages.length > 0 && !languages.includes(main))
    throw unreadable(withValues('choose which of its languages to import: {languages}', { languages }))
  marked.delete(main)
  // These maps lead from a key of `listCopyKeys` to a row's line, for the rows in the main language and for
  // the other rows.
  const mainLines = new Map<string, number>()
  const otherLines = new Map<string, number>()
  const warn = (message: Message, line: number): void =>
    warnings.add('unsupported', message, { handle: '', line })
  for await (const text of spool.lines()) {
    const [stored, language] = JSON.parse(text) as [RowArguments, string | null]
    const row = new Row(...stored)
    const { line } = row
    const parent = readKey(row, columns.parent)
    // A variation may repeat the translation group or the SKU of its parent.
    const keys = parent
      ? [readKey(row, columns.sku)].filter((sku) => sku && sku !== parent)
      : listCopyKeys(columns, row)
    if (language && language !== main) {
      if (keys[0] ?? !parent) otherLines.getOrInsert(keys[0] ?? `line ${line}`, line)
      if (languages.includes(language)) yield Object.assign(row, { language })
      continue
    }
    for (const key of keys) {
      // WooCommerce ignores the letter case of SKUs, so `GLAS-1` and `glas-1` are the same goods.
      const first = mainLines.getOrInsert(key.toLowerCase(), line)
      // A file without names is a price list. It creates no product, and a repeated SKU only rejects its
      // lines.
      if (first !== line && columns.name !== undefined)
        throw unreadable(
          withValues(
            'lines {first} and {line} have the same SKU or translation group {key}, so the same goods would be on sale twice. If they are translations, choose the column of the language, or export only one language. Otherwise give each its own SKU',
            { first, line, key: quote(key) },
          ),
        )
    }
    yield selectTexts(row, header, [main], () =>
      warn('Texts that were not translated into the chosen language were kept in another.', line),
    )
    for (const mark of marked) yield Object.assign(selectTexts(row, header, [mark, main]), { language: mark })
  }
  for (const [key, line] of otherLines)
    if (!mainLines.has(key.toLowerCase()))
      warn('Products that the file lacks in the chosen language were left out.', line)
}
