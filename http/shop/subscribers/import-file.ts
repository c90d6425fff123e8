/** Reads a CSV file of subscribers, by what staff say that it is. */

import { Readable } from 'node:stream'
import { z } from 'zod'
import type { ImportedAddress } from '../../../node/shop/subscribers/subscriber.ts'
import { toComparableEmail } from '../../../node/util/email.ts'
import { withValues } from '../../../node/util/message.ts'
import { chooseColumns, type ColumnFields } from '../../core/csv/columns.ts'
import { readCsv, type CsvFile } from '../../core/csv/records.ts'
import { checkRow, Header, unreadable, type Row } from '../../core/csv/table.ts'
import { emailField } from '../../core/routes/request-schemas.ts'
import { msg } from '../../core/ui/i18n/admin.ts'
import {
  combineEffects,
  findStatusColumns,
  hintsAtLeaving,
  StatusColumn,
  statusColumnsMax,
  type Effect,
} from './status-columns.ts'

/** The size limit of an import. */
export const importSizeBytesMax = 10 * 1024 * 1024

/** The fields for which staff can choose a column, besides the status. */
export const subscriberFields = {
  email: { label: msg('Email'), titles: ['Email', 'Email Address', 'E-Mail-Adresse'] },
  confirmedAt: {
    label: msg('Confirmed'),
    titles: ['Confirmed At', 'CONFIRM_TIME', 'Email Marketing Consent Timestamp'],
  },
} satisfies ColumnFields

/** Who is in a file: people who agreed, people who left, or both, told apart by status columns. */
export const fileKinds = ['agreed', 'left', 'by-column'] as const

/** What staff say about a file. */
export type ImportChoices = {
  readonly kind: (typeof fileKinds)[number]
  /** The 0-based positions of the status columns. By default, those with known titles. */
  readonly statusColumns?: readonly number[]
  /** By the `id` of a value. Any other value has its suggested effect. */
  readonly effects?: ReadonlyMap<string, Effect>
}

/** What the import of a file would do. */
export type ImportPlan = {
  /** Each address once. One that the file has in both states has left. */
  readonly addresses: readonly ImportedAddress[]
  readonly statusColumns: readonly StatusColumn[]
  /** The positions of other columns, which hint that somebody has left in a line that subscribes. */
  readonly suspectColumns: readonly number[]
  /** The lines that are malformed, or have no valid address. */
  readonly invalidLines: readonly number[]
  /** The lines that neither subscribe nor unsubscribe. */
  readonly skippedLines: readonly number[]
  /** The lines that are read without their time of consent, which is unreadable. */
  readonly undatedLines: readonly number[]
}

const timeSchema = z.iso.datetime({ offset: true, local: true }).startsWith('2')

/** Reads a time such as `2026-05-01 10:00:00`. Without an offset, it is in UTC. */
function readTime(text = ''): string | null {
  const time = timeSchema.safeParse(text.replace(' ', 'T')).data
  return time === undefined ? null : new Date(/T.*[-+Z]/.test(time) ? time : `${time}Z`).toISOString()
}

async function* prepend(first: Row, rows: AsyncIterable<Row>): AsyncGenerator<Row> {
  yield first
  yield* rows
}

/**
 * Reads the header of a file, with the `columns` that staff have chosen. If the first line has an address,
 * the file has no titles, and that line is a row too.
 * @throws `invalid-request`
 */
export async function openAddresses(bytes: Buffer, columns = ''): Promise<CsvFile> {
  const file = await readCsv(() => Readable.from([bytes]))
  const { header, rows } = file
  const position = header.titles.findIndex((cell) => cell.includes('@') && emailField.safeParse(cell).success)
  if (position === -1) return { ...file, header: chooseColumns(header, subscriberFields, columns) }
  const numbered = new Header(
    header.titles.map(() => ''),
    header.line,
  )
  return {
    ...file,
    header: chooseColumns(numbered, subscriberFields, `email=${position + 1},${columns}`),
    rows: prepend(header.toRow(), rows),
  }
}

/**
 * Returns what happens to a line whose status columns have `effect`.
 * @throws `invalid-request` if they contradict the kind of the file, as when staff have picked the wrong one
 */
function decideLine(kind: ImportChoices['kind'], effect: Effect, line: number): Effect {
  if (kind === 'by-column') return effect
  if (kind === 'agreed' && (effect === 'subscribe' || effect === 'none')) return 'subscribe'
  if (kind === 'left' && effect !== 'subscribe' && effect !== 'undecided') return 'unsubscribe'
  throw unreadable(
    withValues('the status in line {line} does not match your choice; choose “It depends on a column”', {
      line,
    }),
  )
}

/**
 * Reads the rows of a file, and returns what their import would do. It changes nothing.
 * @throws `invalid-request` if the file is malformed, has no column of addresses, or contradicts its kind
 */
export async function planImport(file: CsvFile, choices: ImportChoices): Promise<ImportPlan> {
  const { header, rows } = file
  const { kind, statusColumns: positions = findStatusColumns(header), effects = new Map() } = choices
  const emailColumn = header.find(...subscriberFields.email.titles)
  const confirmedColumn = header.find(...subscriberFields.confirmedAt.titles)
  if (emailColumn === undefined) throw unreadable('choose the column of the email address')
  if (positions.length > statusColumnsMax)
    throw unreadable(withValues('choose at most {count} status columns', { count: statusColumnsMax }))
  const statusColumns = positions.map((position) => new StatusColumn(header, position, effects))
  const addresses = new Map<string, ImportedAddress>()
  const suspects = new Set<number>()
  const invalidLines: number[] = []
  const skippedLines: number[] = []
  const undatedLines: number[] = []
  for await (const row of rows) {
    // Every line counts, so that the ids of the values do not depend on the column of the address.
    const status = combineEffects(statusColumns.map((column) => column.count(row)))
    const email = emailField.safeParse(row.text(emailColumn)).data
    if (email === undefined || checkRow(file, row) !== null) {
      invalidLines.push(row.line)
      continue
    }
    const effect = decideLine(kind, status, row.line)
    const isSubscribed = effect === 'subscribe'
    if (!isSubscribed && effect !== 'unsubscribe') {
      skippedLines.push(row.line)
      continue
    }
    const confirmedAt = readTime(row.text(confirmedColumn))
    if (confirmedAt === null && row.isFilled(confirmedColumn)) undatedLines.push(row.line)
    const key = toComparableEmail(email)
    if (!isSubscribed || !addresses.has(key)) addresses.set(key, { email, isSubscribed, confirmedAt })
    for (const [position, cell] of row.cells.entries())
      if (isSubscribed && !positions.includes(position) && hintsAtLeaving(header.describe(position), cell))
        suspects.add(position)
  }
  return {
    addresses: [...addresses.values()],
    statusColumns,
    suspectColumns: [...suspects],
    invalidLines,
    skippedLines,
    undatedLines,
  }
}
