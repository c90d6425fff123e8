/** Reads what a file of subscribers says about a person, apart from the address and the status. */

import { z } from 'zod'
import {
  consentSchema,
  subscriberIdSchema,
  type ImportedDetails,
} from '#features/subscribers/node/subscriber.ts'
import type { TableChoice } from '#http/core/csv/choices.ts'
import { DateReader } from '#http/core/csv/dates.ts'
import type { Column, Header, Row } from '#http/core/csv/table.ts'
import { toInstant } from '#http/core/values/dates.ts'
import { nested, withValues, type Message } from '#util/message.ts'
import type { RowNotes } from './list.ts'

/** Returns the reader of the times in a file of subscribers. A time without an offset is in UTC. */
export function createTimeReader(choice: TableChoice) {
  const dates = new DateReader(choice)
  const timeColumns: Column[] = []
  let firstAmbiguity: Message | undefined
  return {
    /** Returns the function that reads a column's time. That function warns of a cell that is no clear time. */
    open(column: Column): (row: Row, notes: RowNotes) => string | undefined {
      if (column !== undefined) timeColumns.push(column)
      return (row, { warn }) => {
        const date = dates.read(row, column)
        if (date !== null && 'ambiguity' in date) {
          // Give all such lines one warning, with the first date as its example.
          const reason = nested((firstAmbiguity ??= date.ambiguity))
          warn('unreadable-value', withValues('Times of consent were not kept: {reason}.', { reason }))
        } else if (date?.day.startsWith('2')) return toInstant(date, 'UTC')
        else if (row.isFilled(column))
          warn('unreadable-value', 'Times of consent were not kept. They must look like 2026-05-01 10:00:00.')
        return undefined
      }
    },

    /**
     * Returns the `observe` of a list's reader, which also learns from `others`. A file without times has none.
     */
    toObserver(others: readonly Column[]): ((row: Row) => void) | undefined {
      const columns = [...timeColumns, ...others]
      return timeColumns.length === 0 ? undefined : (row) => dates.observe(row, columns)
    },
  }
}

/** A language tag such as `fr`, `pt-BR` or `pt_BR`, in its canonical form. */
const localeSchema = z
  .string()
  .regex(/^[a-z]{2,3}(?:[-_][a-z]{4})?(?:[-_](?:[a-z]{2}|\d{3}))?$/i)
  .transform((tag) => new Intl.Locale(tag.replaceAll('_', '-')).baseName)

/** An unsubscribe URL, as the subscriber's id and the secret in it. */
const linkSchema = z
  .string()
  .transform((url) => /\?token=(\w+)\.([\da-f]{32})$/.exec(url) ?? [])
  .transform(([, id, unsubscribeSecret]): unknown => ({ id, unsubscribeSecret }))
  .pipe(z.object({ id: subscriberIdSchema, unsubscribeSecret: z.string() }))

/**
 * Returns the function that reads a row's details, or undefined if the file has no column for any. The
 * language is read from any file. The other columns are read only from Souk's own export, because other
 * programs mean something else by titles such as `Source`.
 */
export function openDetails(header: Header, ownLocale: string, times: ReturnType<typeof createTimeReader>) {
  const isOwnExport = header.has('Wording') && header.has('Requested At')
  const language = header.keepFirst('Language', 'Locale')
  const titles = ['Source', 'Wording', 'Requested At', 'Unsubscribed At', 'Unsubscribe URL']
  const [source, wording, requestedAt, unsubscribedAt, url] = isOwnExport
    ? titles.map((title) => header.keepFirst(title))
    : []
  const readRequestedAt = times.open(requestedAt)
  const readUnsubscribedAt = times.open(unsubscribedAt)
  return (row: Row, notes: RowNotes): ImportedDetails | undefined => {
    if (!isOwnExport && language === undefined) return undefined
    const read = <Value>(column: Column, schema: z.ZodType<Value>): Value | undefined => {
      if (!row.isFilled(column)) return undefined
      const { success, data } = schema.safeParse(row.text(column))
      if (!success)
        notes.warn(
          'unreadable-value',
          withValues('Invalid values in column {number} were not kept.', { number: column! + 1 }),
        )
      return data
    }
    const locale = read(language, localeSchema)
    return {
      locale: locale === ownLocale ? undefined : locale,
      source: read(source, consentSchema.shape.source),
      wording: read(wording, consentSchema.shape.wording),
      requestedAt: readRequestedAt(row, notes),
      unsubscribedAt: readUnsubscribedAt(row, notes),
      link: read(url, linkSchema),
    }
  }
}
