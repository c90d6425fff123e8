import type { OrderId, Sku, VariantId, Tag, UserId } from '#util/ids.ts'
import type { OrderAmount } from '#util/money.ts'
import type { LineKey } from './lines.ts'
import type { LineMetadata, OrderDetails } from './order-details.ts'

/** A shopper's change. `set` with quantity 0 removes. Quantities are integers up to `quantityMax`. */
export type CartEdit =
  | (LineKey & { readonly kind: 'add'; readonly quantity: number })
  | (LineKey & { readonly kind: 'set'; readonly quantity: number })
  | (LineKey & { readonly kind: 'remove' })
  | { readonly kind: 'clear' }

/** The hashes of an Idempotency-Key and of the edit that it was sent with. Created by `requestKey`. */
export type RequestKey = { readonly keyHash: string; readonly operationHash: string }

/** The total quantity of one variant with the same metadata in a cart. */
export type CartLine = LineKey & { readonly quantity: number }

/** A priced line of an order intent. `unitPrice` is in minor units of the intent's currency. */
export type IntentLine = {
  readonly variant: VariantId
  readonly sku: Sku | null
  readonly title: string
  readonly quantity: number
  readonly unitPrice: OrderAmount
}

/** What an order depends on besides its lines. */
export type OrderTerms = {
  /** The total that the shopper saw, in minor units. Without it, any total is accepted. */
  readonly total?: number | undefined
  readonly shippingMethod?: string | undefined
  readonly discountCode?: string | undefined
  /** The name of the payment method. It is a plain string here, and `orderIntentSchema` validates it. */
  readonly paymentMethod?: string | undefined
  /** Set if the shopper pays on invoice. `paymentMethod` is then `bank-transfer`. */
  readonly isOnInvoice?: true | undefined
  /**
   * Identifies the client's network, so that the number of unpaid orders per network can be limited. If it is
   * absent, those limits do not apply.
   */
  readonly client?: string | undefined
  /** The language of the checkout, unless it is the shop's own. */
  readonly locale?: string | undefined
  /**
   * The log index of the latest change in product availability, as known to the node that received the
   * checkout request.
   */
  readonly availabilityIndex: number
  /**
   * The JSON of what extensions have added to the quote. It is a plain string here, and `orderIntentSchema`
   * validates it.
   */
  readonly offer?: string | undefined
  /**
   * Set if the order arrived while the shop was on hold, so that no other copy of the shop can have acted on
   * it.
   */
  readonly isFromHold?: true | undefined
  /**
   * The variant of each gift that the shopper saw. An order that would lack one is refused.
   */
  readonly gifts?: readonly VariantId[] | undefined
  /** The gift cards that pay, in sequence. */
  readonly giftCards?: readonly CardPayment[] | undefined
}

/** The hash of a gift card's code, and the amount that the shopper saw the card pay, in minor units. */
export type CardPayment = { readonly hash: string; readonly amount: number }

/**
 * A snapshot of the cart at checkout, to be proposed to the log. `tags` and `dots` identify the cart entries
 * to buy.
 */
export type OrderIntent = Readonly<OrderDetails> & {
  readonly id: OrderId
  readonly user: UserId
  readonly bodyHash: string
  /** Hash of the cart that the shopper agreed to. */
  readonly cartHash: string
  readonly currency: string
  readonly lines: readonly IntentLine[]
  readonly lineMetadata?: LineMetadata | undefined
  readonly tags: readonly Tag[]
  readonly dots: readonly string[]
  readonly catalogVersion: number
  /**
   * Whether the cart matched what the shopper saw. Unless `agreed`, nothing is reserved and the order is
   * refused.
   */
  readonly verdict: 'agreed' | 'cart-changed' | 'empty-cart'
  readonly createdAtMs: number
  readonly terms: OrderTerms
}

/**
 * The committed result of an order. `tags` identify the cart entries that it bought. These can differ from
 * the entries in this replica's intent: two home servers can create different intents for one order id, and
 * the first one applied wins. An order that is canceled after it was placed stays `placed` here, because its
 * entries stay sold.
 */
export type OrderOutcome =
  | { readonly status: 'placed'; readonly tags: readonly Tag[] }
  | {
      readonly status: 'refused'
      readonly reason: string
      readonly soldTags?: Readonly<Record<Tag, OrderId>>
    }
  | { readonly status: 'cancelled' }

/** What a cart shows: `lines` sorted by variant id, and separately the lines reserved by pending orders. */
export type CartContents = {
  readonly lines: readonly CartLine[]
  readonly ordering: readonly { readonly order: OrderId; readonly lines: readonly CartLine[] }[]
}

/** The cart lines to order, with the ids of all their cart entries, even superseded or duplicate entries. */
export type Checkout = {
  readonly lines: readonly CartLine[]
  readonly tags: readonly Tag[]
  readonly dots: readonly string[]
}

/**
 * The result of a merge. If `changed`, the document must be persisted. If `documentIdChanged`, the peer's
 * document has replaced the local one, which must be persisted in full. `additions` are the newly visible
 * lines. `need-full` means that the peer's delta does not apply to this document, so the peer must send its
 * full state.
 */
export type MergeResult =
  | {
      readonly kind: 'merged'
      readonly changed: boolean
      readonly documentIdChanged: boolean
      readonly additions: readonly CartLine[]
    }
  | { readonly kind: 'need-full' }

/**
 * The largest encoded cart accepted from disk or a peer. It fits 1,000 entries and an order for all of them.
 */
export const cartDocumentSizeBytesMax = 1_048_576
/**
 * The encoded size at which a cart rejects further additions. It is well below `cartDocumentSizeBytesMax`, so
 * that several full replicas can still be merged.
 */
export const cartEditSizeBytesMax = 262_144
/** The number of unremoved, unsold entries at which a cart rejects further additions. */
export const cartEntriesMax = 1_000
/**
 * The maximum size of the metadata of all lines of a cart, as JSON. One line with the longest allowed ASCII
 * keys and values fits.
 */
export const cartMetadataSizeBytesMax = 32_768
/** Largest quantity of one edit. */
export const quantityMax = 999
/** Size below which a document is not compacted. */
export const compactionSizeBytesMin = 8_192
/** A cart is compacted when it has grown to this multiple of its size after the previous compaction. */
export const compactionGrowthFactor = 3
/**
 * How many hours compaction keeps a removed entry's idempotency key, so that a late retry does not add the
 * entry again.
 */
export const requestKeyHours = 24
/**
 * How many of the cart's earlier content hashes a compacted document stores. A replica whose hash is among
 * them has nothing new, so merging it is skipped. Any other replica is merged operation by operation.
 */
export const compactedHashesMax = 24
/**
 * How many idempotency keys of removed cart entries survive a compaction, so that late retries are ignored.
 * The goal is to retain the newest 200. The limit has a margin because the age of a key is only roughly
 * known: about 50 keys are removed between two compactions, in an unknown order.
 */
export const retainedKeysMax = 320
