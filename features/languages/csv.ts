/** Writes and reads the file that a translator fills in. */

import type { Staff } from '#http/core/auth/roles.ts'
import {
  excelCellLengthMax,
  looksConverted,
  normalizeCell,
  parseBoolean,
  unescapeText,
} from '#http/core/csv/cells.ts'
import type { ColumnFields } from '#http/core/csv/columns.ts'
import type { Table } from '#http/core/csv/open.ts'
import { type Columns, formatHeader, formatRows } from '#http/core/csv/report.ts'
import { type FileChoice, openFields } from '#http/core/csv/small-table.ts'
import { checkRow, unreadable } from '#http/core/csv/table.ts'
import type { ExportPart } from '#http/core/routes/responses.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { listLostPlaceholders } from '#http/core/ui/i18n/check.ts'
import { type Message, withValues } from '#util/message.ts'
import { type Change, checkPermission, checkTranslation } from './actions.ts'
import { hasLetter } from './indexes.ts'
import { hashText, isMessageContext } from './node/entry-ids.ts'
import { type Filter, filterTexts, type Progress } from './progress.ts'
import type { Text } from './texts.ts'

/** The size limit of a translator's file. */
export const fileSizeBytesMax = 32 * 1024 * 1024

/** The reason why a translation is refused if the shop no longer has the text that was translated. */
export const originalChanged = 'the original has been changed or deleted since'

/**
 * Returns the hash with which a form or a file remembers the translation that it showed. Only translations
 * that were edited are saved, so two people can translate different texts at the same time.
 */
export function toFingerprint(translation: string): string {
  return hashText(normalizeCell(translation)).slice(0, 8)
}

/** Yields the lines of a file with the texts that a filter selects. */
export async function* formatTexts(progress: Progress, filter: Filter): AsyncGenerator<ExportPart> {
  const columns: Columns<Text> = {
    // The id of a row also says what the row was made from, so that each row can be checked on its own.
    ID: ({ id, translation }) => `${id}/${progress.locale}/${toFingerprint(translation)}`,
    Place: ({ place }) => place,
    Original: ({ source }) => source,
    Translation: ({ translation }) => translation,
    'Earlier original': ({ earlier }) => earlier?.source,
    'Earlier or built-in translation': ({ earlier, builtIn }) => earlier?.translation ?? builtIn,
  }
  yield formatHeader(columns, 'point')
  for await (const text of filterTexts(progress, filter))
    yield { id: text.id, format: () => formatRows(columns, [text], 'point') }
}

/** Returns a cell's text, without the apostrophe that the export has added to protect it. */
function readCell(cell = ''): string {
  return normalizeCell(unescapeText(cell))
}

/**
 * Returns whether a cell holds the original `source`, apart from what a spreadsheet program does to a cell.
 * It may change quotation marks, spaces and letter case, cut a long text, and convert a text that looks like
 * a number, a date, a formula or a boolean.
 */
function isOriginal(cell: string, source: string): boolean {
  const toLetters = (text: string): string => text.replaceAll(/[^\p{L}\p{N}]/gu, '').toLowerCase()
  if (toLetters(cell) === toLetters(source) || looksConverted(cell)) return true
  if (source.length > excelCellLengthMax) return toLetters(source).startsWith(toLetters(cell))
  if (/^(true|false)$/i.test(source)) return typeof parseBoolean(cell) === 'boolean'
  return [cell, source].every((text) => /\d/.test(text) && !hasLetter(text.replace(/\dE|[AP]M$/i, '')))
}

/** Returns what a translation lacks of its original's links, images and placeholders, or null. */
function checkCompleteness({ source, translation, isHtml, context }: Text): Message | null {
  const count = (text: string): number => text.match(/<(?:a\s[^<>]*href|img\s)/gi)?.length ?? 0
  if (isHtml && count(translation) < count(source))
    return 'the translation lacks a link or an image of the original'
  const isMessage = context === 'extension' || isMessageContext(context)
  const placeholders = isMessage ? listLostPlaceholders(source, translation) : []
  return placeholders.length === 0
    ? null
    : withValues('the translation lacks {placeholders}', { placeholders })
}

/** The fields for which staff can choose a column. */
export const translationFields = {
  id: { label: msg('ID'), titles: ['ID'] },
  original: { label: msg('Original'), titles: ['Original'] },
  translation: { label: msg('Translation'), titles: ['Translation'] },
} satisfies ColumnFields
/** The columns that the export has only for the translator to read. They are not reported as ignored. */
const hintTitles = ['Place', 'Earlier original', 'Earlier or built-in translation']

/**
 * Reads the header of a translator's file, with the columns that staff have chosen.
 * @throws `invalid-request`, `too-large`
 */
export function openTranslations(bytes: Buffer, choice: FileChoice): Promise<Table> {
  return openFields(bytes, translationFields, { ...choice, titles: hintTitles })
}

/**
 * Reads a translator's file. It returns the translations that the translator has changed, the rows that
 * can't be imported, and the ignored columns. A row with an empty translation is skipped.
 *
 * A file may name neither its language nor the translations that it was made from. Its rows can then only add
 * translations, and apply to every context of their original.
 *
 * @throws `invalid-request` if the file can't be read at all
 */
export async function readTranslations(progress: Progress, staff: Staff, file: Table) {
  const [idColumn, sourceColumn, column] = Object.values(translationFields).map(({ titles }) =>
    file.header.keep(titles),
  )
  for (const title of hintTitles) file.header.keepFirst(title)
  if (idColumn === undefined || column === undefined)
    throw unreadable('it needs the columns ID and Translation, as in the export')
  const changes = new Map<string, Change & { before: string }>()
  const problems: { line: number; reason: Message }[] = []
  for await (const row of file.rows) {
    const cell = row.cell(column)
    const translation = readCell(cell)
    const source = readCell(row.cell(sourceColumn))
    const [id = '', locale = progress.locale, exported = toFingerprint('')] = readCell(
      row.cell(idColumn),
    ).split('/')
    const check = async (): Promise<Message | null> => {
      if (translation === '') return null
      if (locale !== progress.locale) return withValues('the row is for the language {locale}', { locale })
      if (toFingerprint(translation) === exported) return null
      const text = await progress.find(id)
      if (text === null || text.state === 'unused') return originalChanged
      // The id of a built-in message is its key, so the id does not show that the message was reworded.
      if (source && !isOriginal(source, text.source))
        return text.builtIn ? originalChanged : 'the original does not belong to this ID'
      if (translation === normalizeCell(text.translation)) return null
      if (toFingerprint(text.translation) !== exported)
        return 'somebody has changed the translation since this file was exported'
      if (changes.has(text.id)) return 'an earlier line translates the same text'
      if (looksConverted(cell) || cell?.length === excelCellLengthMax)
        return 'a spreadsheet program seems to have converted or cut the translation'
      const change = { ...text, translation, before: text.translation }
      const reason = checkPermission(staff, change) ?? checkTranslation(change) ?? checkCompleteness(change)
      if (reason === null) changes.set(text.id, change)
      return reason
    }
    const reason = checkRow(file, row) ?? (await check())
    if (reason !== null) problems.push({ line: row.line, reason })
  }
  return { changes: [...changes.values()], problems, ignored: file.header.listIgnored() }
}
