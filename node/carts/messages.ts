import { z } from 'zod'
import { homeRecordSchema, toHome } from '../homes/messages.ts'
import {
  handleSchema,
  memberIdSchema,
  nodeNameSchema,
  orderIdSchema,
  skuSchema,
  text,
  userIdSchema,
} from '../kit/id-schemas.ts'
import { batches } from '../kit/batches.ts'
import { currencySchema } from '../kit/money.ts'
import { frameSizeBytesMax } from '../network/frames.ts'
import type { RequestTypes } from '../network/messages.ts'
import { quantityMax } from './cart.ts'
import type { CartChange, CartView } from './cart.ts'

/** Most carts in one message: bounds the work of one turn. */
export const cartsPerMessageMax = 100
/** Bytes of carts in one message: half a frame, so that its envelope and the last cart surely fit. */
const cartsSizeBytesMax = frameSizeBytesMax / 2
/** More than any server set has. */
const holdersMax = 32

const index = z.int().min(0)
const base64 = text().max(6 * 1024 * 1024)
const hash = text().max(64)
/** The greatest Idempotency-Key that a client may send. */
const keyLengthMax = 200
export const keySchema = text().min(1).max(keyLengthMax)
const quantity = z.int().min(1).max(quantityMax)

const cartChangeSchema: z.ZodType<CartChange> = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('add'), sku: skuSchema, quantity }),
  z.object({ kind: z.literal('set'), sku: skuSchema, quantity: z.int().min(0).max(quantityMax) }),
  z.object({ kind: z.literal('remove'), sku: skuSchema }),
  z.object({ kind: z.literal('clear') }),
])

const amount = z.number()
const addressSchema = z.object({ node: nodeNameSchema, url: text() })
const linesSchema = z.array(z.object({ sku: skuSchema, quantity: z.int() }))

export const cartViewSchema = z.object({
  user: userIdSchema,
  items: z.array(
    z.object({
      sku: skuSchema,
      // Empty when no product has the SKU any more.
      handle: z.union([handleSchema, z.literal('')]),
      title: text(),
      image: text().nullable(),
      quantity: z.int(),
      unitPrice: amount,
      lineTotal: amount,
      forSale: z.boolean(),
      previousPrice: amount.optional(),
    }),
  ),
  total: amount,
  currency: currencySchema,
  hash: text(),
  complete: z.boolean(),
  ordering: z.array(z.object({ order: orderIdSchema, items: linesSchema })),
  merged: linesSchema,
  home: addressSchema,
  epoch: z.int(),
  catalogVersion: z.int(),
}) as unknown as z.ZodType<CartView>

/**
 * - `visit`: the shopper looks at it.
 * - `look`: somebody else looks at it, and the shopper counts as idle as before.
 * - `follow`: as `look`, and for a while the home sends `cart-news` of each change.
 */
const viewPurposeSchema = z.enum(['visit', 'look', 'follow'])
export type ViewPurpose = z.infer<typeof viewPurposeSchema>

/** A cart on its way. */
const cartItemSchema = z.object({
  user: userIdSchema,
  record: homeRecordSchema.nullable(),
  /** Content hash of the whole document at the sender. */
  hash,
  /** The document, or an edit; null only asks whether the receiver has this content. */
  bytes: base64.nullable(),
  /** The content that the edit continues; null with a whole document. */
  before: hash.nullable(),
  /** Members known to have this content, first the one that sends its own. */
  holders: z.array(memberIdSchema).max(holdersMax),
})
export type CartItem = z.infer<typeof cartItemSchema>

/** Splits carts into those of one message each. */
export function cartBatches(items: Iterable<CartItem>): Iterable<CartItem[]> {
  const bounds = { countMax: cartsPerMessageMax, sizeBytesMax: cartsSizeBytesMax }
  return batches(items, bounds, ({ bytes }) => bytes?.length ?? 0)
}

const cartAckSchema = z.object({
  user: userIdSchema,
  member: memberIdSchema,
  /** The receiver lacks something, and needs the whole document. */
  needFull: z.boolean(),
})
export type CartAck = z.infer<typeof cartAckSchema>

const itemsSchema = z.object({
  items: z.array(cartItemSchema).max(cartsPerMessageMax),
  membersVersion: index,
})
const acksSchema = z.object({ acks: z.array(cartAckSchema) })

export const cartRequests = {
  'cart-view': {
    asked: z.object({ ...toHome, purpose: viewPurposeSchema }),
    answer: z.object({ cart: cartViewSchema }),
  },
  'cart-change': {
    asked: z.object({ ...toHome, change: cartChangeSchema, key: keySchema.optional() }),
    answer: z.object({ cart: cartViewSchema, acks: z.int(), wanted: z.int() }),
  },
  /** From a home to a node that follows a cart; null: another member is home now. */
  'cart-news': {
    asked: z.object({ user: userIdSchema, cart: cartViewSchema.nullable() }),
    answer: z.object({}),
  },
  /** To a member of the users' server sets. It acknowledges only those that it takes. */
  'cart-push': {
    asked: itemsSchema,
    answer: acksSchema.extend({
      /** Higher records than those that came with the carts. */
      records: z.array(z.object({ user: userIdSchema, record: homeRecordSchema })),
      membersVersion: index,
    }),
  },
  'cart-pull': {
    asked: z.object({ user: userIdSchema, membersVersion: index }),
    answer: z.object({
      record: homeRecordSchema.nullable(),
      bytes: base64.nullable(),
      hash: hash.nullable(),
      /** Releases before 0.4 don't say it. */
      membersVersion: index.default(0),
    }),
  },
  /** To the primary, periodically: for all other members of the users' server sets. */
  'cart-sync': { asked: itemsSchema, answer: acksSchema },
  /** Cart of a guest to be merged into an account's cart at log-on; the guest's home answers. */
  'guest-merge': {
    asked: z.object({
      guest: userIdSchema,
      account: userIdSchema,
      /** From a member that has more than the guest's home; earlier releases ask that home all the same. */
      copy: base64.optional(),
    }),
    answer: z.object({ bytes: base64.nullable() }),
  },
} as const

declare module '../network/messages.ts' {
  interface PeerRequests extends RequestTypes<typeof cartRequests> {}
}
