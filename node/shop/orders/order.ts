import { z } from 'zod'
import { lineMetadataSchema, orderDetailsSchema } from '#crdt/order-details.ts'
import { userEvent } from '#node/core/cluster/user-events.ts'
import { variantReferenceShape } from '#node/shop/catalog/variant.ts'
import { sellingCurrencySchema } from '#node/shop/currency/conversion.ts'
import { discountRefusalSchema } from '#node/shop/discounts/discount.ts'
import { groupIdSchema } from '#node/shop/groups/group.ts'
import { shortageSchema } from '#node/shop/stock/stock.ts'
import {
  compiledApart,
  orderIdSchema,
  requestLocaleSchema,
  tagSchema,
  text,
  userIdSchema,
  variantIdSchema,
} from '#util/id-schemas.ts'
import { metadataSchema } from '#util/metadata.ts'
import { currencySchema } from '#util/money.ts'
import { entrySchema } from './ledger/entry.ts'
import { oldEntrySchema } from './ledger/old-shape/schema.ts'
import { cardShareSchema, itemsSchema, orderReferenceSchema, orderStatusSchema } from './parts.ts'
import { paymentMethodSchema } from './payment-methods.ts'
import { trackingSchema } from './shipments/tracking.ts'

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
  'credit-limit',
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
 * - `inconsistent`: it does not add up, because of an entry that had to be recorded, or of an earlier release.
 * - `ended-early`: below feature level 4, an exchange has ended the order before its free items shipped.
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
  'inconsistent',
  'ended-early',
])
/**
 * The holds that staff can end directly. `restored` is ended by `order.release` instead, and `credited` is
 * derived from the ledger.
 */
export const releasableHoldSchema = holdSchema.exclude(['restored', 'credited'])
/** A reason why an order must not ship. */
export type Hold = z.infer<typeof holdSchema>

/** The most gift cards that pay for one checkout. */
export const cardPaymentsMax = 5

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
   * The language of the order's pages, emails and documents, such as `fr`. It never changes. It is absent
   * for the shop's own language, until the merchant changes that language (`former-locales.ts`).
   */
  locale: requestLocaleSchema,
  /** The translations with which the order was sold, from feature level 3 on. See `customer-texts.ts`. */
  customerTexts: z.record(text(), text()).optional(),
  /**
   * The customer group of which the customer was a member, or that staff chose. It never changes, and an
   * exchange has that of its original order.
   */
  group: groupIdSchema.optional(),
  /** Absent if the order is free, or the shop offered no method. */
  paymentMethod: paymentMethodSchema.optional(),
  /** Set if the order ships before it is paid. Its method is `bank-transfer`, and it never expires. */
  isOnInvoice: z.literal(true).optional(),
  /**
   * Never stored. Set in the result of a read if the order is on invoice and has its invoice. That is due `days`
   * calendar days after the instant `from`.
   */
  invoiceDue: z.object({ from: text(), days: z.int(), timeZone: text() }).optional(),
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
   * The log index of the last correction of the email address. Links to the order that were issued before it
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
  /** For `not-shippable`: the variants that their shipping classes keep from the method or the address. */
  unshippable: z.array(variantIdSchema).optional(),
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
   * because the order has the account's email address.
   */
  isMatchedByEmail: z.literal(true).optional(),
  /** Never stored. For a pending order: what its gift cards will pay once it is placed. */
  pendingCards: z.array(cardShareSchema.pick({ last4: true, amount: true })).optional(),
  /** Set on an exchange: the original order, whose returned items this order replaces. */
  exchangeFor: orderReferenceSchema.optional(),
  /** Set while the order has an awaited return. It is derived from the history, and stored for an index. */
  awaitsReturn: z.literal(true).optional(),
  /** Set while goods wait at the counter. It is derived from the history, and stored for an index. */
  awaitsPickup: z.literal(true).optional(),
  /** Absent until a payment is recorded. */
  payment: orderPaymentSchema.optional(),
  /**
   * All changes of the order, oldest first. Read them with `listEvents`, and count them with `getRevision`. They
   * have the old shape if the order has got no entry at feature level 5.
   */
  history: z.union([z.array(entrySchema), z.array(compiledApart(oldEntrySchema))]),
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
