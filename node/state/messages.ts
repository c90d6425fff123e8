/** Requests between members about the rows that the log produces. */
import { z } from 'zod'
import { digestSchema, memberIdSchema, text } from '../kit/id-schemas.ts'
import type { RequestTypes } from '../network/messages.ts'

const index = z.int().min(0)

/** The digest of a voter's rows when it had applied the log through `index`. */
export const stateMarkSchema = z.object({ index: z.int().min(1), digest: digestSchema })
export type StateMark = z.infer<typeof stateMarkSchema>

export const stateRequests = {
  /** Asks a voter for its mark at a check, and tells it the mark of the voter that asks. */
  'state-digest': {
    asked: z.object({ mark: stateMarkSchema }),
    /** Null: that check is not applied here yet, or forgotten, or these rows are known to be wrong. */
    answer: z.object({ digest: digestSchema.nullable() }),
  },
  /** Asks a voter for the digest of the range of rows that begins after the primary key `after` (scrubber/ranges.ts). */
  'scrub-range': {
    asked: z.object({
      /** The format version of `shop.db`. Rows of different formats can't be compared. */
      format: index,
      /** Whether the position is a log index or a catalog version. */
      scope: z.enum(['log', 'catalog']),
      table: text().max(100),
      after: z
        .array(z.union([text().max(2_000), z.number()]))
        .max(8)
        .nullable(),
    }),
    answer: z.object({ sample: z.object({ position: index, digest: digestSchema }).nullable() }),
  },
  /** Asks the primary whether a scrubber pass that began within `withinMs` found its rows intact. */
  'scrub-verify': { asked: z.object({ withinMs: index }), answer: z.object({ isVerified: z.boolean() }) },
  /** Opens a catalog-and-members snapshot at the sender, to be read in chunks. */
  'snapshot-open': {
    asked: z.object({}),
    answer: z.object({
      snapshot: text(),
      sizeBytes: index,
      version: index,
      digest: digestSchema,
      membersVersion: index,
    }),
  },
  'snapshot-read': {
    asked: z.object({
      snapshot: text().max(64),
      offset: index,
      sizeBytesMax: z
        .int()
        .min(1)
        .max(1024 * 1024),
    }),
    answer: z.object({ bytes: text().max(6 * 1024 * 1024) }),
  },
  /** The primary tells a voter or learner to take a full snapshot (it then reads chunks); answered when installed. */
  'snapshot-take': {
    asked: z.object({
      snapshot: text().max(64),
      index,
      term: index,
      config: z.object({ voters: z.array(memberIdSchema), learners: z.array(memberIdSchema) }),
      catalogVersion: index,
      sizeBytes: index,
      /** How long the primary took to make this snapshot, and so about how long the next one takes. */
      makingMs: index.optional(),
    }),
    answer: z.object({ installed: z.boolean() }),
  },
} as const

declare module '../network/messages.ts' {
  interface PeerRequests extends RequestTypes<typeof stateRequests> {}
}
