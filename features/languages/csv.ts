/** Writes and reads the CSV file that a translator fills in. */

import { Readable } from 'node:stream'
import type { Staff } from '#http/core/auth/roles.ts'
import { escapeCell, looksConverted } from '#http/core/csv/cells.ts'
import { readCsv } from '#http/core/csv/records.ts'
import { type Columns, formatHeader, formatRows } from '#http/core/csv/report.ts'
import { checkRow, unreadable } from '#http/core/csv/table.ts'
import type { Message } from '#util/message.ts'
import { type Change, checkPermission, checkTranslation } from './actions.ts'
import { type Filter, filterTexts, type Progress, type Text } from './progress.ts'

/** Excel cuts a longer cell to this many characters. */
const excelCellLengthMax = 32_767

/** The reason why a translation is refused if the shop no longer has the text that was translated. */
export const originalChanged = 'the original has been changed or deleted since'

const columns: Columns<Text> = {
  ID: ({ id }) => id,
  Place: ({ place }) => place,
  Original: ({ source }) => source,
  Translation: ({ translation }) => translation,
  'Earlier original': ({ earlier }) => earlier?.source,
  'Earlier or built-in translation': ({ earlier, builtIn }) => earlier?.translation ?? builtIn,
}

/** Yields the lines of a file with the texts that a filter selects. */
export async function* formatTexts(progress: Progress, filter: Filter): AsyncGenerator<string> {
  yield formatHeader(columns, 'point')
  for await (const { id, isSelected } of filterTexts(progress, filter)) {
    const text = isSelected && progress.find(id)
    if (text) yield formatRows(columns, [text], 'point')
  }
}

/** Removes what browsers and spreadsheet programs change in a text: its line breaks and outer white space. */
export function normalize(text: string): string {
  return text.replaceAll(/\r\n?/g, '\n').trim()
}

/** Returns a cell's text, without the apostrophe that the export has added to protect it. */
function readCell(cell = ''): string {
  return normalize(escapeCell(cell.slice(1)) === cell ? cell.slice(1) : cell)
}

/**
 * Reads a translator's file. It returns the translations that differ from the dictionary, and the rows that
 * can't be imported. A row with an empty translation is skipped.
 *
 * @throws `invalid-request` if the file can't be read at all
 */
export async function readTranslations(progress: Progress, staff: Staff, bytes: Buffer) {
  const file = await readCsv(() => Readable.from([bytes]))
  const [idColumn, sourceColumn, column] = ['ID', 'Original', 'Translation'].map((title) =>
    file.header.keep(title),
  )
  if (idColumn === undefined || column === undefined)
    throw unreadable('it needs the columns ID and Translation, as in the export')
  const changes = new Map<string, Change & { before: string }>()
  const problems: { line: number; reason: Message }[] = []
  for await (const row of file.rows) {
    const cell = row.cell(column)
    const translation = readCell(cell)
    const id = readCell(row.cell(idColumn))
    const text = progress.find(id)
    const check = (): Message | null => {
      if (translation === '' || translation === normalize(text?.translation ?? '')) return null
      if (text === null || text.state === 'unused') return originalChanged
      // For a built-in message, also compare the file's original with the current original. The id of a
      // message is its key, so the id does not show that the message was reworded after the export.
      const source = text.builtIn && readCell(row.cell(sourceColumn))
      if (source && source !== normalize(text.source)) return originalChanged
      if (changes.has(id)) return 'an earlier line translates the same text'
      if (looksConverted(cell) || cell?.length === excelCellLengthMax)
        return 'a spreadsheet program seems to have converted or cut the translation'
      const change = { ...text, translation, before: text.translation }
      const reason = checkPermission(staff, change) ?? checkTranslation(change)
      if (reason === null) changes.set(id, change)
      return reason
    }
    const reason = checkRow(file, row) ?? check()
    if (reason !== null) problems.push({ line: row.line, reason })
  }
  return { changes: [...changes.values()], problems }
}
