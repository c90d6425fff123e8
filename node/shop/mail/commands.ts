import { z } from 'zod'
import { command } from '#node/core/log/commands.ts'
import { succeeded, failed } from '#node/core/log/outcome.ts'
import type { CoreRows } from '#node/core/state/rows.ts'
import { createCheckpointSchema } from '#node/shop/events/delivery/delivery.ts'
import type { ProgressTable } from '#node/shop/events/delivery/progress-table.ts'
import type { AppendEvent } from '#node/shop/events/events-table.ts'
import type { RecordRows } from '#node/shop/records/records-table.ts'
import { text } from '#util/id-schemas.ts'
import {
  listExpiredMails,
  queuedCountsMax,
  queuedKind,
  queuedMailSchema,
  type queuedEventTypes,
} from './queued.ts'
import { mailReaders } from './readers.ts'
import { failedMailsMax } from './status.ts'

/** Saves the delivery progress of all email queues, so that the next primary can resume from it. */
export const saveMailProgress = command('mail.checkpoint', {
  level: 1,
  body: createCheckpointSchema(mailReaders.length, failedMailsMax),
  result: z.boolean(),
  // Mark the command as housekeeping, so that it does not make the latest backup count as outdated. The
  // command runs every second while an email is waiting, and a restore discards the saved progress anyway.
  isHousekeeping: () => true,
  apply: ({ mail }: { readonly mail: ProgressTable }, checkpoint) => succeeded(mail.put(checkpoint)),
})

const expiredPerCommandMax = 500

type Rows = RecordRows &
  Pick<CoreRows, 'calendarMs'> & { readonly appendMailEvent: AppendEvent<typeof queuedEventTypes> }

/**
 * Queues an email of an extension, unless an email with this `id` is already stored. `owner` is the
 * recipient's address, normalized by `toComparableEmail`.
 */
export const queueMail = command('mail.queue', {
  level: 1,
  body: z.object({ id: text().min(1).max(64), owner: text().min(1).max(1_000), mail: queuedMailSchema }),
  apply(rows: Rows, { id, owner, mail }, position) {
    const { records, appendMailEvent } = rows
    if (records.getHead(queuedKind, id) !== null) return succeeded(null)
    if (records.count(queuedKind) >= queuedCountsMax[mail.cause])
      return failed('conflict', 'extensions have queued too many emails in the last seven days')
    // Escape the slashes in the JSON, so that a stranger's text can't look like the URL of an image. Stored
    // records are scanned for such URLs, and a restore would report the made-up image as missing.
    const json = JSON.stringify({ ...mail, queuedAtMs: rows.calendarMs() }).replaceAll('/', String.raw`\/`)
    const place = records.set({ kind: queuedKind, id, json }, position.index)
    appendMailEvent('mail.queued', records.personal.assign(place, owner, position))
    return succeeded(null)
  },
})

/** Deletes the next expired emails, and returns whether there were any. */
export const expireMails = command('mail.expire', {
  level: 1,
  body: z.object({}),
  result: z.boolean(),
  apply(rows: Rows, _body, { index }) {
    const { records } = rows
    const ids = listExpiredMails(records, rows.calendarMs(), expiredPerCommandMax)
    for (const id of ids) records.delete(queuedKind, id, index)
    return succeeded(ids.length > 0)
  },
})
