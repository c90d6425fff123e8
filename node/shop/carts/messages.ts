import { z } from 'zod'
import { fields } from '#node/core/cluster/fields.ts'
import { heartbeatSchema } from '#node/core/cluster/messages.ts'
import { homeAssignmentSchema, homeRequestFields } from '#node/core/homes/messages.ts'
import { frameSizeBytesMax } from '#node/core/network/frames.ts'
import { rpc } from '#node/core/network/messages.ts'
import { batches } from '#util/batches.ts'
import { memberIdSchema, text, userIdSchema } from '#util/id-schemas.ts'
import { cartChangeSchema, cartViewSchema } from './cart.ts'

/** Most carts in one message, which bounds the work per event loop tick. */
export const cartsPerMessageMax = 100
/**
 * Most bytes of carts in one message: half a network frame, which leaves space for the other fields and for a
 * last cart that crosses the limit.
 */
const cartsSizeBytesMax = frameSizeBytesMax / 2
/**
 * Most carts in one `cart-copy`. The limit is higher than for other messages, because neither side has to
 * load the CRDT documents.
 */
export const cartsPerCopyMax = 400
/** Most members that a message can list as holding a cart, which is more than any server set has. */
const holdersMax = 32

/** Most deltas in one stored cart row. In practice, a row reaches its size limit before it has this many. */
const editsMax = 1_000

const index = z.int().min(0)
const base64 = text().max(6 * 1024 * 1024)
const hash = text().max(64)
const incarnationIdSchema = text().max(64)
export const keySchema = text().min(1).max(200)

/**
 * Why a cart is read:
 *
 * - `visit`: a read by the shopper, which counts as activity.
 * - `inspect`: a read by someone else, such as staff, which does not.
 * - `subscribe`: like `inspect`, and the reader gets each `cart-update` for a limited time.
 */
const viewPurposeSchema = z.enum(['visit', 'inspect', 'subscribe'])
/** Why a cart is read. */
export type ViewPurpose = z.infer<typeof viewPurposeSchema>

const cartTransferSchema = z.object({
  user: userIdSchema,
  assignment: homeAssignmentSchema.nullable(),
  /** Content hash of the sender's whole document. */
  hash,
  /**
   * The full state or a delta. If it is null, the item is a probe: it only asks whether the receiver has the
   * content `hash`.
   */
  bytes: base64.nullable(),
  /** The content hash that a delta applies to; null otherwise. */
  before: hash.nullable(),
  /** Members known to have this content. The first is the member that created this item. */
  holders: z.array(memberIdSchema).max(holdersMax),
  /**
   * The sender's sequence number for this edit. It is set only if the sender will later announce in its
   * heartbeat that all replicas have the edit (see `CartWatermark`).
   */
  sequence: index.optional(),
})
/** One cart in a replication message: a full state, a delta, or only its hash. */
export type CartTransfer = z.infer<typeof cartTransferSchema>

/** Splits items into batches that each fit one message. */
export function cartBatches(items: Iterable<CartTransfer>): Iterable<CartTransfer[]> {
  const limits = { countMax: cartsPerMessageMax, sizeBytesMax: cartsSizeBytesMax }
  return batches(items, limits, ({ bytes }) => bytes?.length ?? 0)
}

const cartAckSchema = z.object({
  user: userIdSchema,
  member: memberIdSchema,
  /** True if the receiver needs the full state. */
  needFull: z.boolean(),
})
/** A member's acknowledgment that it has stored a cart that a peer replicated to it. */
export type CartAck = z.infer<typeof cartAckSchema>

/** Reads a cart at its home server. */
export const cartViewRpc = rpc('cart-view', {
  request: z.object({ ...homeRequestFields, purpose: viewPurposeSchema }),
  response: z.object({ cart: cartViewSchema }),
})

/** Changes a cart at its home server. */
export const cartChangeRpc = rpc('cart-change', {
  request: z.object({ ...homeRequestFields, change: cartChangeSchema, key: keySchema.optional() }),
  response: z.object({ cart: cartViewSchema, acks: z.int(), wanted: z.int() }),
})

/** An update from the home server to a subscriber. A null cart means that the home server has changed. */
export const cartUpdateRpc = rpc('cart-update', {
  request: z.object({ user: userIdSchema, cart: cartViewSchema.nullable() }),
  response: z.object({}),
})

/** Replicates carts to a member of their server sets. Rejected items get no ack. */
export const cartPushRpc = rpc('cart-push', {
  request: z.object({
    items: z.array(cartTransferSchema).max(cartsPerMessageMax),
    membersVersion: index,
    incarnation: incarnationIdSchema,
  }),
  response: z.object({
    acks: z.array(cartAckSchema),
    /** Home assignments that are newer than those in the request. */
    assignments: z.array(z.object({ user: userIdSchema, assignment: homeAssignmentSchema })),
    membersVersion: index,
  }),
  // Accept pushes from removed members, which may hold the only copy of acknowledged changes. This is no
  // security risk, because a removed member could rejoin and push the same data.
  openTo: 'removed-members',
})

const cartCopySchema = cartTransferSchema
  .pick({ user: true, assignment: true, hash: true, holders: true })
  .extend({
    /** The cart as the sender stores it. Without it, the item only asks whether the receiver has `hash`. */
    row: z
      .object({
        state: base64,
        edits: z.array(base64).max(editsMax),
        isUnfinished: z.boolean(),
        isMerged: z.boolean(),
      })
      .optional(),
  })
/** One cart of a bulk transfer: its stored row, or only its hash. */
export type CartCopy = z.infer<typeof cartCopySchema>

const copyResultSchema = z.enum(['stored', 'absent', 'differs', 'refused'])
/**
 * The receiver's result for one cart of a `cart-copy`:
 *
 * - `stored`: the receiver has this content durably, and the same home assignment.
 * - `absent`: it has no replica, and wants the row.
 * - `differs`: it has a different content or assignment, is using the cart, or found the row damaged. The
 *   sender must fall back to `cart-push`.
 * - `refused`: the receiver must not store the cart.
 */
export type CopyResult = z.infer<typeof copyResultSchema>

const copyReceiptSchema = z.object({ incarnation: incarnationIdSchema, after: index, through: index })
/** The rows that a `cart-copy` has inserted: the receiver's sequence numbers in (`after`, `through`]. */
export type CopyReceipt = z.infer<typeof copyReceiptSchema>

/**
 * Copies stored rows in bulk to a member that has no replica of them. It never changes an existing replica.
 * `results` are in the order of `carts`.
 *
 * The response has a `receipt` if other members may still lack some of the rows. The receiver then forwards
 * the rows to those members, unless the sender first reports with `carts-copied` that they have them.
 */
export const cartCopyRpc = rpc('cart-copy', {
  request: z.object({ carts: z.array(cartCopySchema).max(cartsPerCopyMax), membersVersion: index }),
  response: z.object({
    results: z.array(copyResultSchema).max(cartsPerCopyMax),
    receipt: copyReceiptSchema.optional(),
    membersVersion: index,
  }),
  openTo: 'removed-members',
})

/**
 * Tells the receiver of a `cart-copy` that it need not forward the rows named in `receipts`, because every
 * member of the carts' server sets now has them. `placement` is the version of the member list from which the
 * sender computed those sets.
 */
export const cartsCopiedRpc = rpc('carts-copied', {
  request: z.object({ receipts: z.array(copyReceiptSchema).max(cartsPerCopyMax), placement: index }),
  response: z.object({}),
  openTo: 'removed-members',
})

/**
 * Returns a member's replica of a cart. The request carries the caller's home `assignment`, so a previous
 * home server that receives it stops serving the cart.
 */
export const cartPullRpc = rpc('cart-pull', {
  request: z.object({
    user: userIdSchema,
    membersVersion: index,
    assignment: homeAssignmentSchema.nullable(),
  }),
  response: z.object({
    assignment: homeAssignmentSchema.nullable(),
    bytes: base64.nullable(),
    hash: hash.nullable(),
    /** The version of the responder's member list. */
    membersVersion: index,
  }),
})

const envelopeSchema = z.object({ content: text().max(frameSizeBytesMax), digest: hash })
/** A message as JSON text, with its SHA-256 digest. */
export type Envelope = z.infer<typeof envelopeSchema>

/**
 * Relays a `cart-push` through the primary to the member `to`, and relays the response back. Anti-entropy
 * uses it. The primary passes the envelope on without parsing it.
 */
export const cartRelayRpc = rpc('cart-relay', {
  request: z.object({ to: memberIdSchema, membersVersion: index, envelope: envelopeSchema }),
  response: envelopeSchema,
})

/** Asks the account's home server to merge a guest's cart, or the guest's home server to return it. */
export const guestMergeRpc = rpc('guest-merge', {
  request: z.object({
    guest: userIdSchema,
    account: userIdSchema,
    /**
     * The sender's replica of the guest's cart. Without it, the receiver fetches the cart from its home
     * server.
     */
    copy: base64.optional(),
  }),
  response: z.object({
    bytes: base64.nullable(),
    /**
     * Whether `--cart-acks` replicas of the account's cart now contain `copy`. Absent if the request had no
     * `copy`.
     */
    isReplicated: z.boolean().optional(),
  }),
})

/** Tells a replica which guest carts are fully merged and need no more work (see `MergeMark`). */
export const guestsMergedRpc = rpc('guests-merged', {
  request: z.object({ marks: z.array(z.object({ user: userIdSchema, hash })).max(cartsPerMessageMax) }),
  response: z.object({}),
})

const cartWatermarkSchema = z.object({ incarnation: incarnationIdSchema, after: index, through: index })
/**
 * A home server's statement that its edits with sequence numbers in (`after`, `through`] have reached every
 * member of their carts' server sets. `incarnation` identifies the run of the process that numbered them.
 */
export type CartWatermark = z.infer<typeof cartWatermarkSchema>

/**
 * Heartbeat fields: how many carts a member stores, how many it has yet to replicate (`BacklogCounts`), and
 * its watermark.
 */
export const cartsHeartbeat = fields(heartbeatSchema, {
  carts: z.int().min(0),
  undeliveredCarts: z.int().min(0),
  underReplicatedCarts: z.int().min(0),
  oldestUndeliveredMs: z.int().min(0),
  oldestUnderReplicatedMs: z.int().min(0),
  cartWatermark: cartWatermarkSchema,
})
