import { z } from 'zod'
import { text } from '#util/id-schemas.ts'

/**
 * The valid names of a reader. A reader is one consumer of the event feed: a webhook, or a kind of email.
 */
export const readerNamePattern = /^[a-z0-9][a-z0-9-]{0,39}$/
/**
 * The most events per reader that are in flight or about to be sent. These events are listed in each
 * checkpoint (the saved delivery progress), which must fit in a log entry.
 */
export const activeEventsMax = 200
/** The most changes to a reader's deferred queue in one checkpoint. */
export const deferredChangesMax = 400
/** Delivery attempts that a node retains in memory per reader. */
export const recentDeliveriesMax = 30

/**
 * A run is one period of delivery to a reader, which starts after the event number `after`. Giving the reader
 * a run with a new `id` discards its saved progress.
 */
export const runSchema = z.object({ id: text().max(40), after: z.int().min(0) })
/** One period of delivery to a reader. See `runSchema`. */
export type Run = z.infer<typeof runSchema>

const time = z.int().min(0)

const eventNumber = z.int().min(1)

/**
 * Returns the schema of a checkpoint, which saves the delivery progress of all readers of one channel
 * (webhooks or email). It lists up to `droppedEventsMax` dropped events per reader.
 */
export function createCheckpointSchema(readersMax: number, droppedEventsMax: number) {
  const progress = z.object({
    name: text().regex(readerNamePattern),
    /** The id of the reader's run when this progress was saved. Progress with another id is ignored. */
    run: text().max(40),
    /**
     * The feed cursor. All events up to it were delivered or dropped, except the active and the deferred
     * ones.
     */
    cursor: z.int().min(0),
    /** Active events, as the event number and the cluster time of its first failure (0 if none). */
    active: z.array(z.tuple([eventNumber, time])).max(activeEventsMax),
    deferredCount: z.int().min(0),
    /** The cluster time of the first failure since the last success, or 0. */
    failingSinceMs: time,
    /**
     * Failures before this cluster time don't count toward the time after which an event is dropped. It is 0
     * while the reader is turned off.
     */
    windowStartMs: time,
    /** Recently dropped events, newest last. */
    dropped: z.array(z.object({ event: eventNumber, atMs: time })).max(droppedEventsMax),
  })
  const reader = z.object({
    progress,
    /** The events that were deferred since the last checkpoint: number, `sinceMs` and `dueMs`. */
    deferred: z.array(z.tuple([eventNumber, time, time.nullable()])).max(deferredChangesMax),
    /** The events that have left the deferred queue since then. */
    removed: z.array(eventNumber).max(deferredChangesMax),
  })
  return z.object({
    /**
     * The number of checkpoints that were saved before this one. The checkpoint is refused if the stored
     * count differs, because it lists only the changes since the previous checkpoint.
     */
    revision: z.int().min(0),
    /** The random id of the dispatcher that proposes this checkpoint. */
    writer: text().max(40),
    readers: z.array(reader).max(readersMax),
  })
}
/** A channel's checkpoint. It is committed to the log, so that the next primary resumes from it. */
export type Checkpoint = z.infer<ReturnType<typeof createCheckpointSchema>>
/** One reader's part of a checkpoint. */
export type ReaderCheckpoint = Checkpoint['readers'][number]
/** A reader's position in the feed and the state of its queue. */
export type Progress = ReaderCheckpoint['progress']

/** The receiver's response to a delivery attempt. */
export const responseSchema = z.object({
  /** The HTTP or SMTP status, or null if there was no response. */
  status: z.int().nullable(),
  /** The start of the response, or the error if there was no response. */
  answer: text().max(1_000),
})
/** The receiver's response to a delivery attempt. */
export type ReceiverResponse = z.infer<typeof responseSchema>

/** One delivery attempt and its response. */
export const deliverySchema = responseSchema.extend({
  at: text().max(40),
  /** The event number, or null for a test. */
  event: z.int().nullable(),
  type: text().max(60),
  /** The order id, account id or product handle. */
  subject: text(),
  /** The name of the node that made the attempt. */
  node: text().max(100),
  durationMs: z.number(),
})
/** One delivery attempt and its response. */
export type Delivery = z.infer<typeof deliverySchema>

/** A reader's delivery state, for display. */
export const readerStateSchema = z.object({
  /** The number of queued events that are not delivered yet. */
  waiting: z.int().min(0),
  /** How many of them are in the deferred queue. */
  deferred: z.int().min(0),
  /** True if the feed has later events that are not queued yet. */
  hasMore: z.boolean(),
  /** The time of the oldest queued event or, if it is being sent again, of that request. */
  oldestAt: text().max(40).nullable(),
  /** The time of the first failure since the last successful delivery. */
  failingSince: text().max(40).nullable(),
  /** The most recent events that were dropped. */
  givenUp: z.array(z.object({ event: z.int(), at: text().max(40) })),
})
/** A reader's delivery state, for display. */
export type ReaderState = z.infer<typeof readerStateSchema>
