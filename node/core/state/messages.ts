import { z } from 'zod'
import { rpc } from '#node/core/network/messages.ts'
import { digestSchema, memberIdSchema, text } from '#util/id-schemas.ts'

const index = z.int().min(0)

/** Returns a voter's digest of the row range that starts after the primary key `after`. */
export const scrubRangeRpc = rpc('scrub-range', {
  request: z.object({
    /** The number of migrations that `shop.db` has had. Rows of different schemas can't be compared. */
    format: index,
    /**
     * The unit of `position` in the response, which says how current the rows are: log index or catalog
     * version.
     */
    scope: z.enum(['log', 'catalog']),
    table: text().max(100),
    after: z
      .array(z.union([text().max(2_000), z.number()]))
      .max(16)
      .nullable(),
  }),
  response: z.object({ sample: z.object({ position: index, digest: digestSchema }).nullable() }),
})

/**
 * Asks the primary whether its rows were recently verified. They count as verified if a comparison with the
 * other voters' rows began within the last `withinMs` and found no corruption.
 */
export const scrubVerifyRpc = rpc('scrub-verify', {
  request: z.object({ withinMs: index }),
  response: z.object({ isVerified: z.boolean() }),
})

/** Opens a catalog snapshot at the receiver, to be downloaded with `snapshot-read`. */
export const snapshotOpenRpc = rpc('snapshot-open', {
  request: z.object({}),
  response: z.object({
    snapshot: text(),
    sizeBytes: index,
    version: index,
    digest: digestSchema,
    membersVersion: index,
  }),
})

/** Returns a byte range of an open snapshot, in base64. */
export const snapshotReadRpc = rpc('snapshot-read', {
  request: z.object({
    snapshot: text().max(64),
    offset: index,
    sizeBytesMax: z
      .int()
      .min(1)
      .max(1024 * 1024),
  }),
  response: z.object({ bytes: text().max(6 * 1024 * 1024) }),
})

/**
 * Raft's InstallSnapshot: tells a voter or learner to download a full snapshot. Responds after installing it.
 */
export const snapshotInstallRpc = rpc('snapshot-install', {
  request: z.object({
    snapshot: text().max(64),
    index,
    term: index,
    config: z.object({ voters: z.array(memberIdSchema), learners: z.array(memberIdSchema) }),
    catalogVersion: index,
    sizeBytes: index,
    /**
     * How long the sender took to create the snapshot. The receiver pauses its catalog updates longer if it
     * was slow.
     */
    creationMs: index,
  }),
  response: z.object({ installed: z.boolean() }),
})

/** The RPCs of this module. */
export const stateRpcs = [scrubRangeRpc, scrubVerifyRpc, snapshotOpenRpc, snapshotReadRpc, snapshotInstallRpc]
