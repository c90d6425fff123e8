import { z } from 'zod'
import { fields } from '#node/core/cluster/fields.ts'
import { heartbeatSchema } from '#node/core/cluster/messages.ts'
import { rpc } from '#node/core/network/messages.ts'
import { generationIdSchema } from '#util/generations.ts'
import { clusterIdSchema, text, userIdSchema } from '#util/id-schemas.ts'

const index = z.int().min(0)
const base64 = text().max(6 * 1024 * 1024)
const hash = text().max(64)

/** One replica of a cart, as stored on disk. Replicas of a user's cart may differ after a partition. */
export const cartCopySchema = z.object({
  user: userIdSchema,
  hash,
  isUnfinished: z.boolean(),
  state: base64,
  /** Updates made since `state` was written, oldest first. */
  edits: z.array(base64),
})
/** One replica of a cart, as stored on disk. */
export type CartCopy = z.infer<typeof cartCopySchema>

/** Counts that describe a snapshot of `shop.db`. */
export const shopContentsSchema = z.object({
  orders: index,
  newestOrder: text().nullable(),
  accounts: index,
})

/** Makes a voter open a snapshot that includes log entry `index`. `snapshot-read` then fetches it. */
export const backupOpenRpc = rpc('backup-open', {
  request: z.object({ index }),
  response: z.object({
    snapshot: text(),
    sizeBytes: index,
    index,
    catalogVersion: index,
    contents: shopContentsSchema,
  }),
})

/** Returns a page of a member's carts, ordered by user id, in the range (`after`, `until`]. */
export const backupCartsRpc = rpc('backup-carts', {
  request: z.object({
    after: userIdSchema.nullable(),
    until: userIdSchema.nullable(),
    /** Replicas that the caller already has. */
    known: z.array(z.object({ user: userIdSchema, hash })),
  }),
  response: z.object({
    carts: z.array(cartCopySchema),
    /** The page is complete up to this user. Null: complete up to `until`. */
    through: userIdSchema.nullable(),
  }),
})

/** The most names that a member reports in the `abandoned` field of its heartbeat. */
export const abandonedMax = 3

/**
 * Heartbeat field with the hash that identifies a member's backup directory, or null if the member can't read
 * the directory.
 */
export const directoryHeartbeat = fields(heartbeatSchema, { backupDirectory: hash.nullish() })

const bucketReportSchema = z.object({
  /** A hash of the bucket's URL. Members with different buckets ignore each other. */
  location: hash,
  shippedIndex: index,
  /** The newest state that can be restored. */
  copied: z.object({ index, atMs: index }).nullable(),
  cartsChangedAtMs: index,
  lagMs: index,
  isSlow: z.boolean(),
  /**
   * False if the next voter should take over writing. A failed deletion sets `error`, but leaves this true.
   */
  canWrite: z.boolean(),
  error: text().max(300).nullable(),
  failingMs: index,
  /**
   * The names of other logs in the bucket, such as a replaced cluster's or a cloned host's, that have changes
   * which this shop lacks.
   */
  abandoned: z.array(clusterIdSchema.or(generationIdSchema)).max(abandonedMax),
})
/** What a member knows about its bucket. */
export type BucketReport = z.infer<typeof bucketReportSchema>

/** The report of a member with `--backup-to`. */
export const bucketHeartbeat = fields(heartbeatSchema, { bucket: bucketReportSchema.optional() })

const damageSchema = z.object({
  reason: text().max(300),
  /** The key of the damaged object, or null if something is missing. */
  name: text().max(300).nullable(),
  foundAtMs: index,
  /** When the damage was repaired, so that the newest state became restorable again. Null until then. */
  repairedAtMs: index.nullable(),
})
/**
 * Damage that a member has found in `--backup-to`. Its times are calendar times (cluster time plus downtime).
 */
export type Damage = z.infer<typeof damageSchema>

/** The latest damage that a member knows of. */
export const damageHeartbeat = fields(heartbeatSchema, { backupDamage: damageSchema.optional() })
