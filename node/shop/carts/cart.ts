import { z } from 'zod'
import { userEvent } from '#node/core/cluster/user-events.ts'
import { variantReferenceShape } from '#node/shop/catalog/variant.ts'
import {
  handleSchema,
  nodeNameSchema,
  orderIdSchema,
  skuSchema,
  text,
  userIdSchema,
  variantIdSchema,
} from '#util/id-schemas.ts'
import { metadataSchema } from '#util/metadata.ts'
import { currencySchema } from '#util/money.ts'

/** Largest quantity of one cart change. */
export const quantityMax = 999
/** Most lines in one order. */
export const orderLinesMax = 500
/** The most gift cards that one order buys. */
export const boughtCardsMax = 100
/** Room in a cart's `hash` for 25 gifts, in base64, whose ids have 255 characters of three bytes each. */
const shownGiftsLengthMax = 25_600
/**
 * Maximum length of the cart `hash` that clients see. Dots separate its parts: 64 hex digits, in base64 up to
 * five bytes for each line's price, the total, and the gifts.
 */
export const shownCartLengthMax =
  64 + 1 + Math.ceil((orderLinesMax * 5 * 4) / 3) + 1 + 16 + 1 + shownGiftsLengthMax

const lineShape = { ...variantReferenceShape, title: text(), quantity: z.int() }
const linesSchema = z.array(z.object(lineShape))

/** A priced shopping cart. Amounts are in minor units of `currency`. */
export const cartViewSchema = z.object({
  user: userIdSchema,
  items: z.array(
    z.object({
      ...lineShape,
      metadata: metadataSchema.optional(),
      /**
       * How many units of the same variant are in earlier lines of the cart. Those lines get the variant's
       * stock first. Absent if there are none.
       */
      unitsBefore: z.int().optional(),
      /** Empty if the variant no longer exists. `unitPrice` is then zero. */
      handle: z.union([handleSchema, z.literal('')]),
      image: text().nullable(),
      unitPrice: z.number(),
      lineTotal: z.number(),
      forSale: z.boolean(),
      /**
       * Set if an order was refused because this line's price had changed: the old unit price, which the
       * shopper had agreed to.
       */
      previousPrice: z.number().optional(),
      /**
       * Set instead if that order was in a further currency: the unit price that the shopper had agreed to.
       * `convertCart` turns it into `previousPrice`.
       */
      agreedPrice: z.object({ amount: z.number(), currency: currencySchema }).optional(),
    }),
  ),
  total: z.number(),
  currency: currencySchema,
  hash: text(),
  /**
   * False if the cart may be missing acknowledged changes, or may show items that were already ordered. That
   * happens while a new home server has not reached a quorum. Also false while the home server's catalog is
   * behind its own log, so that the items' prices and `forSale` may be outdated.
   */
  complete: z.boolean(),
  ordering: z.array(z.object({ order: orderIdSchema, items: linesSchema })),
  /**
   * True if the cart has no record of any order. The caller can then skip asking the voters for the user's
   * orders.
   */
  neverOrdered: z.boolean(),
  /** Items that a merge from another replica added and that the shopper has not seen yet. */
  merged: linesSchema,
  /** The home server that served the cart. `epoch` is the version number of the user's home assignment. */
  home: z.object({ node: nodeNameSchema, url: text() }),
  epoch: z.int(),
  catalogVersion: z.int(),
})
/** A priced shopping cart, as the API returns it. */
export type CartView = z.infer<typeof cartViewSchema>
/** A cart line with its product data and current price. */
export type CartItemView = CartView['items'][number]

/** A quantity of a variant that is being ordered, or that a merge added. */
export type CartLineView = CartView['merged'][number]

/**
 * The result of a cart change. `acks` counts durable replicas, including this one; `wanted` is `--cart-acks`.
 */
export type CartChangeResult = { cart: CartView; acks: number; wanted: number }

const metadata = metadataSchema.optional()
const byId = { variant: variantIdSchema, metadata }
/** `item` is the id of a line or a variant, or a SKU, as in the URL of a cart item. */
const byItem = { item: text().min(1).max(255) }
const add = { kind: z.literal('add'), quantity: z.int().min(1).max(quantityMax) }
const set = { kind: z.literal('set'), quantity: z.int().min(0).max(quantityMax) }
const remove = { kind: z.literal('remove') }

/** A cart change. The home server resolves a `sku` or an `item` with its cart and catalog. */
export const cartChangeSchema = z.union([
  z.object({ ...add, ...byId }),
  z.object({ ...add, sku: skuSchema, metadata }),
  z.object({ ...set, ...byId }),
  z.object({ ...set, ...byItem }),
  z.object({ ...remove, ...byId }),
  z.object({ ...remove, ...byItem }),
  z.object({ kind: z.literal('clear') }),
])
/** A shopper's change to a cart. `set` with quantity 0 removes the line. */
export type CartChange = z.infer<typeof cartChangeSchema>

/** Emitted when a subscribed cart changes. */
export const cartEvent = userEvent<CartView>('cart')
