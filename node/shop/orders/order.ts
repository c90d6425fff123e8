import { z } from 'zod'
import { lineMetadataSchema, orderDetailsSchema } from '#crdt/order-details.ts'
import { userEvent } from '#node/core/cluster/user-events.ts'
import { variantReferenceShape } from '#node/shop/catalog/variant.ts'
import { sellingCurrencySchema } from '#node/shop/currency/conversion.ts'
import { discountRefusalSchema } from '#node/shop/discounts/discount.ts'
import { creditSchema } from '#node/shop/quotes/credits.ts'
import { quoteSchema } from '#node/shop/quotes/quote.ts'
import { shortageSchema } from '#node/shop/stock/stock.ts'
import { orderIdSchema, requestLocaleSchema, tagSchema, text, userIdSchema } from '#util/id-schemas.ts'
import { metadataSchema } from '#util/metadata.ts'
import { currencySchema } from '#util/money.ts'
import { paymentMethodSchema } from './payment-methods.ts'
import { trackingSchema } from './shipments/tracking.ts'

export const orderStatusSchema = z.enum([
  'pending',
  'placed',
  'paid',
  'shipped',
  'cancelled',
  'refunded',
  'refused',
])
/** The status of an order. `pending` means that it is not committed yet. */
export type OrderStatus = z.infer<typeof orderStatusSchema>
/** The transitions that an order can take after it was placed. */
export const orderStepSchema = orderStatusSchema.extract(['paid', 'shipped', 'cancelled', 'refunded'])
/** A transition of a placed order, named by its target status. */
export type OrderStep = z.infer<typeof orderStepSchema>
/**
 * An order's payment state. `refund-due` means that the shop owes the shopper money. `repayment-due` means
 * that the shopper got back more than they paid for a canceled or refunded order, such as both a refund and a
 * chargeback.
 */
export const orderPaymentSchema = z.enum([
  'partially-paid',
  'paid',
  'refund-due',
  'partially-refunded',
  'refunded',
  'repayment-due',
  'written-off',
])
/** The payment state of an order. */
export type OrderPayment = z.infer<typeof orderPaymentSchema>
/** Longest payment or refund reference from a provider or bank. */
export const referenceLengthMax = 200
/** The reasons for refusing an order. Each is also an HTTP problem code. */
export const refusalReasonSchema = z.enum([
  'price-changed',
  'not-for-sale',
  'cart-changed',
  'empty-cart',
  'already-sold',
  'out-of-stock',
  'discount-invalid',
  'not-shippable',
  'total-changed',
  'unpaid-limit',
  'too-large',
  'conflict',
  'gift-card-changed',
])

/** A limit on one client's unpaid orders, and its value. */
export const unpaidLimitSchema = z.object({
  limit: z.enum(['units', 'scarce-variants', 'code-uses']),
  max: z.int(),
})
/** The limit on one client's unpaid orders that an order would exceed. */
export type UnpaidLimit = z.infer<typeof unpaidLimitSchema>

/**
 * The reasons why an order must not ship.
 * - `restored`: it is in review after a restore or recovery.
 * - `disputed`: a dispute of its payment is open or lost, or the purchase of a gift card that has paid for it is
 *   disputed or has lost its payment.
 * - `withdrawn`: a withdrawal is open.
 * - `credited`: all its items are credited, or all its money is to be refunded.
 * - `cancellation-requested`: the shopper wants to cancel it, and staff must decide.
 * - `overshipped`: a parcel has left with units that the order no longer had.
 * - `possible-duplicate`: a provider has reported a refund or chargeback that staff may have recorded too.
 * - `unverified-buyer`: it is tax-free for a VAT ID that was typed at the checkout, and staff have yet to
 *   check that the VAT ID is the buyer's own.
 */
export const holdSchema = z.enum([
  'restored',
  'disputed',
  'withdrawn',
  'credited',
  'cancellation-requested',
  'overshipped',
  'possible-duplicate',
  'unverified-buyer',
])
/**
 * The holds that staff can end directly. `restored` is ended by `order.release` instead, and `credited` is
 * derived from the ledger.
 */
export const releasableHoldSchema = holdSchema.exclude(['restored', 'credited'])
/** A reason why an order must not ship. */
export type Hold = z.infer<typeof holdSchema>

/** An order's items and their prices: the fields that an edit changes. */
export const itemsSchema = z.object({
  lines: z.array(
    z.object({
      ...variantReferenceShape,
      title: text(),
      quantity: z.int(),
      unitPrice: z.int(),
      /** Set to false for a line that needs no shipping, such as a download. */
      requiresShipping: z.literal(false).optional(),
      /** The units that were not in stock when the order took them. Absent if there were none. */
      backordered: z.int().optional(),
      /** Set for the one free unit that a promotion has added. */
      isGift: z.literal(true).optional(),
      /** For a gift: its price when it was ordered, in the shop's own currency. */
      catalogPrice: z.int().optional(),
      /** For a pre-order: the release date that was promised. */
      releaseDate: text().optional(),
    }),
  ),
  /**
   * Set to false if no line needs shipping. The order then becomes `shipped` automatically as soon as nothing
   * is due.
   */
  requiresShipping: z.literal(false).optional(),
  /**
   * The total with shipping, tax and discount. Credits don't change it, so display the total from
   * `getCurrent` instead.
   */
  total: z.int(),
  /**
   * Absent if the order has no discount, and the shop had no tax or shipping rates. Read it with
   * `getQuote`.
   */
  quote: quoteSchema.optional(),
})
/** The lines of an order, and what they cost. */
export type OrderItems = z.infer<typeof itemsSchema>

const orderReferenceSchema = z.object({ order: orderIdSchema, number: text() })

const unitsSchema = z.array(z.object({ line: z.int(), quantity: z.int() }))

/** The most gift cards that pay for one checkout. */
export const cardPaymentsMax = 5

/** The schema of a {@link CardShare}. */
export const cardShareSchema = z.object({
  id: orderIdSchema,
  /** The last characters of the card's code. New store credit has no code yet. */
  last4: text().optional(),
  amount: z.int(),
  /** Set if the refund issues this card, instead of paying money back. */
  isStoreCredit: z.literal(true).optional(),
  /** The closed card whose share this store credit is. */
  replaces: orderIdSchema.optional(),
  /** Set if the card was closed, so that nobody got this share of a refund. */
  isKept: z.literal(true).optional(),
  /** Set if the card was closed, and this share of a refund has lowered what the card's buyer owes. */
  paysDebt: z.literal(true).optional(),
})
/** What one gift card gives of a payment, or gets of a refund. */
export type CardShare = z.infer<typeof cardShareSchema>

const historyEntrySchema = z.object({
  /**
   * The kind of entry. Most are named after the status that they lead to. In addition:
   * - `credited` is a credit without a refund.
   * - `changed` is a correction of the contact, the tracking or the payment method, or a failed payment.
   * - A refund through a gateway is `refund-requested`, followed by `refunded` or `refund-failed`. It can
   *   still fail after `refunded`. A refund that staff withdraw or void gets `refund-failed` by `admin`.
   * - `reopened` undoes a cancellation.
   * - A shipment is `shipped` if it leaves nothing to ship, `overshipped` if none of its units should have
   *   shipped, and otherwise `partially-shipped`.
   * - `return-received` records that awaited units have arrived, and `return-waived` that they never will.
   */
  status: z.enum([
    ...orderStatusSchema.options,
    'credited',
    'changed',
    'refund-requested',
    'refund-failed',
    'reopened',
    'edited',
    'partially-shipped',
    'shipment-cancelled',
    'overshipped',
    'payment-voided',
    'written-off',
    'voided',
    'return-received',
    'return-waived',
  ]),
  at: text(),
  by: z.enum(['system', 'user', 'admin']),
  /** The name of the administrator or API key. */
  name: text().optional(),
  reference: text().optional(),
  /** The money that was paid, refunded, voided or written off. */
  amount: z.int().optional(),
  /** For `paid`, `refunded`, and a refund's void: the gift cards' shares of `amount`. */
  giftCards: z.array(cardShareSchema).optional(),
  /**
   * The amount that the entry takes off what the customer owes. A cancellation stores no credit, because it
   * always credits everything that remains.
   */
  credit: creditSchema.optional(),
  /**
   * Whether the units that the entry credits or receives went back into stock. If absent, only unshipped
   * units did.
   */
  restock: z.boolean().optional(),
  /**
   * Set if the credited units come back from a shipment. Otherwise those that have yet to ship are credited
   * first.
   */
  isReturn: z.literal(true).optional(),
  /** The credited units that the customer has yet to send back. They are not in stock until they arrive. */
  awaited: unitsSchema.optional(),
  /** For `return-received` and `return-waived`: the units that are no longer awaited. */
  returned: unitsSchema.optional(),
  /** With `returned`: the index of the entry that has those units as `awaited`. */
  returnOf: z.int().optional(),
  /** The units in a shipment. No other entry has them. */
  lines: unitsSchema.optional(),
  /**
   * The units in a shipment that should not have shipped, because they were credited or had shipped already.
   * On a `shipment-cancelled` entry, it is set if only those units came back.
   */
  overshipped: unitsSchema.optional(),
  /** The number of the shipment that the entry cancels, or whose tracking it has `changed`. */
  shipment: z.int().optional(),
  /**
   * For `voided`, and a refund's void: the index of the entry whose credit, write-off or `returned` units no
   * longer count.
   */
  voids: z.int().optional(),
  /**
   * Set on the cancellation of an exchange if the customer keeps the items that they were going to return.
   */
  voidsReturn: z.literal(true).optional(),
  /** For `changed`: how the order is to be paid from then on. */
  paymentMethod: paymentMethodSchema.optional(),
  /**
   * For `changed`: set if a delayed payment, such as a direct debit, has failed before it was booked.
   */
  isPaymentFailure: z.literal(true).optional(),
  /** For `changed`: the customer has collected all that was ready for pickup. */
  isCollected: z.literal(true).optional(),
  /** Set on a void that gives the order units to ship again, so that a `shipped` order becomes open again. */
  isUnshipping: z.literal(true).optional(),
  /** Set if the entry is the outcome of a `refund-requested` entry. */
  wasPending: z.literal(true).optional(),
  /**
   * With `wasPending`: the index of that `refund-requested` entry, if staff have requested the refund.
   * Entries from below feature level 3 lack it.
   */
  request: z.int().optional(),
  /**
   * Set on a `refunded` entry that is a chargeback, and on the `refund-failed` that reverses it. A chargeback
   * credits nothing, so the customer owes the money again.
   */
  isChargeback: z.literal(true).optional(),
  /** For `edited`: the order's items before the edit. */
  previous: itemsSchema.optional(),
  /**
   * For `edited`: set if the edit kept all stored lines and credits, and only added to them. Otherwise the
   * edit replaced the lines, and earlier credits no longer count. With `exchange`: set if the entry leaves an
   * open order without money, but must not end it while items remain.
   */
  keepsLines: z.literal(true).optional(),
  /**
   * Set on an offset between an order and its exchange, and identifies the other order. The entry's `amount`
   * only moves between the two orders, and is no real payment or refund.
   */
  exchange: orderReferenceSchema.optional(),
})
/** One change of an order, as it is stored. Outside the ledger, read it as a `HistoryEvent` instead. */
export type HistoryEntry = z.infer<typeof historyEntrySchema>

/** A stored order. Amounts are in minor units of `currency`. */
export const orderRecordSchema = z.object({
  id: orderIdSchema,
  /** The sequential order number; null if the order was never placed. */
  number: text().nullable(),
  user: userIdSchema,
  status: orderStatusSchema,
  bodyHash: text(),
  currency: currencySchema,
  /**
   * For a placed order in a further currency: the price rule and the book rate of its placement. An exchange
   * has those of its original order.
   */
  conversion: sellingCurrencySchema.optional(),
  ...itemsSchema.shape,
  /**
   * The language of the order's pages, e-mails and documents, such as `fr`. It never changes. It is absent
   * for the shop's own language, until the merchant changes that language (`former-locales.ts`).
   */
  locale: requestLocaleSchema,
  /** The translations with which the order was sold, from feature level 3 on. See `customer-texts.ts`. */
  customerTexts: z.record(text(), text()).optional(),
  /** Absent if the order is free, or the shop offered no method. */
  paymentMethod: paymentMethodSchema.optional(),
  /** The order expires if no payment has arrived by then. */
  payBy: text().optional(),
  /**
   * For an order that is paid on delivery: it expires at this time, unless staff have confirmed or shipped
   * it.
   */
  confirmBy: text().optional(),
  /**
   * When packing began: the unshipped units first appeared on a pick list, a packing slip or a carrier's
   * file.
   */
  packedAt: text().optional(),
  /**
   * Set while the provider processes a delayed payment, such as a direct debit. The order does not expire
   * meanwhile.
   */
  isPaymentProcessing: z.literal(true).optional(),
  /** Set if the delayed payment still needs the shopper to act, for example to pay a voucher in a store. */
  isShopperActionNeeded: z.literal(true).optional(),
  /**
   * The log index of the last correction of the e-mail address. Links to the order that were issued before it
   * no longer work.
   */
  emailChangeIndex: z.int().optional(),
  /** The log index at which staff last changed the recipient or the shipping address. */
  addressChangeIndex: z.int().optional(),
  /** Absent if there are none. */
  holds: z.array(holdSchema).optional(),
  /**
   * With the hold `withdrawn`: set if the open withdrawals name only some of the items, so that the order is
   * still to be paid.
   */
  isWithdrawalPartial: z.literal(true).optional(),
  /**
   * While the order is in review after a restore: the number of history entries whose events were published.
   */
  publishedRevision: z.int().optional(),
  /**
   * The documents that were not issued after a restore, because they may already have been issued in the data
   * that the restore lost. 0 is the invoice, and N the Nth credit note.
   */
  withheldDocuments: z.array(z.int()).optional(),
  /**
   * How many of the order's first documents no longer count, because the order was reopened or its invoice
   * was withdrawn. Their amounts sum to 0, and the next document is the current invoice.
   */
  voidedDocuments: z.int().optional(),
  /**
   * The order's revision when it was invoiced. The invoice already deducts the credits up to that revision,
   * so only later credits get credit notes.
   */
  invoicedRevision: z.int().optional(),
  catalogVersion: z.int(),
  createdAt: text(),
  placedAt: text().optional(),
  reason: refusalReasonSchema.optional(),
  /**
   * For `price-changed` and `not-for-sale`: the old and new unit price per variant (`new` is null if not for
   * sale).
   */
  changes: z.array(z.object({ ...variantReferenceShape, old: z.int(), new: z.int().nullable() })).optional(),
  /**
   * For `already-sold`: an order that bought some of the cart entries. `soldTags` has the order for each
   * entry.
   */
  soldTo: orderIdSchema.optional(),
  soldTags: z.record(text(), orderIdSchema).optional(),
  /** For `out-of-stock`. */
  shortages: z.array(shortageSchema).optional(),
  /** For `discount-invalid`. */
  discountRefusal: discountRefusalSchema.optional(),
  /** For `unpaid-limit`. */
  unpaidLimit: unpaidLimitSchema.optional(),
  /**
   * For `total-changed`: the total that the state machine computed. `total` is the one that the shopper saw.
   */
  newTotal: z.int().optional(),
  /**
   * Set if the order was refused after the shopper's request had ended, for example with status 202. The
   * shopper must then be notified.
   */
  isRefusedLate: z.literal(true).optional(),
  /**
   * Set if staff deleted the order as spam. It is then hidden from all lists, unless a payment arrives for
   * it.
   */
  isDeleted: z.literal(true).optional(),
  /**
   * Never stored. Set in the result of a read if the account did not place the order, and sees it only
   * because the order has the account's e-mail address.
   */
  isMatchedByEmail: z.literal(true).optional(),
  /** Never stored. For a pending order: what its gift cards will pay once it is placed. */
  pendingCards: z.array(cardShareSchema.pick({ last4: true, amount: true })).optional(),
  /** Set on an exchange: the original order, whose returned items this order replaces. */
  exchangeFor: orderReferenceSchema.optional(),
  /** Set while the order has an awaited return. It is derived from the history, and stored for an index. */
  awaitsReturn: z.literal(true).optional(),
  /**
   * Set while goods wait at the counter. A pickup that was made ready below feature level 4 lacks it, because
   * nobody could mark it as collected.
   */
  awaitsPickup: z.literal(true).optional(),
  /** Absent until a payment is recorded. */
  payment: orderPaymentSchema.optional(),
  /**
   * All changes of the order, oldest first. Read them with `listEvents`, and count them with `getRevision`.
   */
  history: z.array(historyEntrySchema),
  ...orderDetailsSchema.shape,
  /** Absent if no line has any. Read it with `withLineMetadata`. */
  lineMetadata: lineMetadataSchema.optional(),
  /**
   * Values that staff set for keys of the shopper's `metadata`, or for custom fields that an extension
   * declares. They are personal data, and are erased with `metadata`. `getStaffMetadata` merges all metadata.
   */
  editedMetadata: metadataSchema.optional(),
  /** The keys that staff added. */
  staffMetadata: metadataSchema.optional(),
  /** The tracking details, keyed by the number of the shipment. */
  tracking: z.record(text(), trackingSchema).optional(),
  /** Set if the customer was erased. The personal data is deleted when the order closes. */
  erasure: z.literal('pending').optional(),
})
/** An order with its lines, status history and personal data. */
export type OrderRecord = z.infer<typeof orderRecordSchema>
export type OrderLine = OrderRecord['lines'][number]

/** An order's latest status and the ids of the cart entries that it bought, as of log index `index`. */
export const orderUpdateSchema = z.object({
  index: z.int().min(0),
  user: userIdSchema,
  order: orderIdSchema,
  status: orderStatusSchema.exclude(['pending']),
  reason: text().nullable(),
  tags: z.array(tagSchema),
})
/** An order's latest status. Every node fetches these from the voters, to update its carts. */
export type OrderUpdate = z.infer<typeof orderUpdateSchema>

/** Emitted when one of the user's orders changes. */
export const orderEvent = userEvent<OrderRecord>('order')
