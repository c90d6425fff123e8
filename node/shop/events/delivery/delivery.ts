import { z } from 'zod'
import { text } from '../../../util/id-schemas.ts'

/** The valid names of a reader. */
export const readerNamePattern = /^[a-z0-9][a-z0-9-]{0,39}$/
/** The most undelivered events queued per reader, so that the queues fit in a log entry. Others wait in the feed. */
export const pendingEventsMax = 500
/** Delivery attempts that a node retains in memory per reader. */
export const recentDeliveriesMax = 30

/** A reader's run: delivery starts after event number `after`. A new `id` voids the saved progress. */
export const runSchema = z.object({ id: text().max(40), after: z.int().min(0) })
/** A reader's run. */
export type Run = z.infer<typeof runSchema>

const time = z.int().min(0)

/** Returns the schema of a reader's checkpoint that remembers up to `droppedEventsMax` dropped events. */
export function createProgressSchema(droppedEventsMax: number) {
  return z.object({
    name: text().regex(readerNamePattern),
    /** The id of the reader's run when this progress was saved. Progress with another id is ignored. */
    run: text().max(40),
    /** The feed cursor. All events up to it were delivered or dropped, except those in `pending`. */
    cursor: z.int().min(0),
    /** Pending events, as the event number and the cluster time of its first failure (0 if none). */
    pending: z.array(z.tuple([z.int().min(1), time])).max(pendingEventsMax),
    /** The cluster time of the first failure since the last success, or 0. */
    failingSinceMs: time,
    /** Recently dropped events, newest last. */
    dropped: z.array(z.object({ event: z.int().min(1), atMs: time })).max(droppedEventsMax),
  })
}
/** A reader's checkpoint. It is committed to the log, so that the next primary resumes from it. */
export type Progress = z.infer<ReturnType<typeof createProgressSchema>>

/** One delivery attempt and its response. */
export const deliverySchema = z.object({
  at: text().max(40),
  /** The event number, or null for a test. */
  event: z.int().nullable(),
  type: text().max(60),
  /** The order id, account id or product handle. */
  subject: text(),
  /** The HTTP or SMTP status, or null if there was no response. */
  status: z.int().nullable(),
  durationMs: z.number(),
  /** The start of the response, or the error if there was no response. */
  answer: text().max(1_000),
})
/** One delivery attempt and its response. */
export type Delivery = z.infer<typeof deliverySchema>

/** A reader's delivery state, for display. */
export const readerStateSchema = z.object({
  /** The number of queued events that are not delivered yet. */
  waiting: z.int().min(0),
  /** True if the feed has later events that are not queued yet. */
  hasMore: z.boolean(),
  /** The time of the oldest queued event. */
  oldestAt: text().max(40).nullable(),
  /** The time of the first failure since the last successful delivery. */
  failingSince: text().max(40).nullable(),
  /** The most recent events that were dropped. */
  givenUp: z.array(z.object({ event: z.int(), at: text().max(40) })),
})
/** A reader's delivery state, for display. */
export type ReaderState = z.infer<typeof readerStateSchema>
