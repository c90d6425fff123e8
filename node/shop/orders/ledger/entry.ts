/** The kinds of entries in an order's history. An entry has the fields of its kind, and its effects. */

import { z } from 'zod'
import { cardShareSchema, itemsSchema, orderReferenceSchema, unitsSchema } from '#node/shop/orders/parts.ts'
import { paymentMethodSchema } from '#node/shop/orders/payment-methods.ts'
import { creditSchema } from '#node/shop/quotes/credits.ts'
import { compiledApart, text } from '#util/id-schemas.ts'
import { effectsSchema } from './effects.ts'

const flag = z.literal(true).optional()
/** The index of an earlier entry. */
const link = z.int()
/** Money in minor units. */
const amount = z.int()
/** The gift cards' shares of `amount`. */
const giftCards = z.array(cardShareSchema).optional()
/** What the change has said about the stock. If it is absent, only unshipped units were restocked. */
const restock = z.boolean().optional()
/**
 * The store that has got the returned units. Absent for the main stock. Until the entry is decided, null
 * names the main stock, and none means the order's stock.
 */
const store = text().nullable().optional()
/** The number of a shipment. An order counts its parcels and pickups from 1. */
const shipment = z.int()
/** The request of a pending refund that has this outcome. It is null if an old entry does not tell which. */
const request = link.nullable()

/** The id of a customer's request for a return, and some of its units. */
const claimSchema = z.object({ id: text(), lines: unitsSchema })
/** Units of an order that a return request has claimed. */
export type Claim = z.infer<typeof claimSchema>

const crediting = {
  /** What the entry takes off the order. */
  credit: creditSchema.optional(),
  restock,
  store,
  /** Set if the credited units come back from a shipment. Otherwise those that have yet to ship come first. */
  isReturn: flag,
  /** Set if the credited units come off the counter of a pickup. */
  isUncollected: flag,
  /** The credited units that the customer has yet to send back. */
  awaited: unitsSchema.optional(),
  /** The return requests that the entry settles. Below feature level 5, only the request stored that. */
  settles: z.array(claimSchema).optional(),
}
const voiding = {
  /** The entry whose credit, write-off or `returned` units no longer count. */
  voids: link,
  /** Set if the order has units for a parcel again. */
  isUnshipping: flag,
}

function define<const Kind extends string, Shape extends z.ZodRawShape>(
  kinds: readonly Kind[],
  shape: Shape,
) {
  const schema = z.object({
    kind: z.enum(kinds),
    at: text(),
    by: z.enum(['system', 'user', 'admin']),
    /** The name of the administrator, the API key or the payment provider. */
    name: text().optional(),
    /** Makes the change idempotent. For money, it is the id of the transaction. */
    reference: text().optional(),
    ...shape,
    /** Absent if the entry has none. */
    effects: compiledApart(effectsSchema).optional(),
  })
  return compiledApart(schema)
}

/** The schema of a {@link HistoryEntry}. */
export const entrySchema = z.discriminatedUnion('kind', [
  define(['pending', 'placed', 'refused', 'expired', 'reopened', 'contact-changed'], {}),
  // With `voidsReturn`, the customer of a canceled exchange keeps the items that it was to replace.
  define(['cancelled'], { restock, voidsReturn: flag }),
  // Staff edit an order, and a change of a related order reprices it. `previous` has the items until then. An edit
  // adds to the lines, and its `credit` has what goes. With `replacesLines`, it begins anew, without any credits.
  define(['edited', 'repriced'], { previous: itemsSchema, credit: crediting.credit, replacesLines: flag }),
  // `previousMethod` is absent if the order had none, and below feature level 5.
  define(['method-changed'], {
    paymentMethod: paymentMethodSchema,
    previousMethod: paymentMethodSchema.optional(),
  }),

  // `receivedOn` is the day (`YYYY-MM-DD`) on which the money arrived, if staff have entered it. No sum goes by it.
  define(['paid'], { amount, giftCards, receivedOn: text().optional() }),
  // A delayed payment, such as a direct debit, has failed before it was booked.
  define(['payment-failed'], {}),
  define(['charged-back', 'written-off'], { amount }),
  define(['credited'], { ...crediting, credit: creditSchema }),
  // A refund through a gateway is first requested, and the request has its credit. That credit stays if the refund
  // fails at the gateway, or staff withdraw it.
  define(['refund-requested'], { amount, ...crediting }),
  define(['refunded'], { amount, ...crediting, giftCards, request: request.optional() }),
  define(['refund-failed', 'refund-withdrawn'], { amount, request }),
  // A gateway reports that money has come back: a refund has failed late, or a dispute was won. `reverses` is
  // absent if staff, and not the gateway, have recorded the chargeback.
  define(['refund-reversed', 'chargeback-reversed'], { amount, reverses: link.optional() }),
  // Staff have recorded a transfer by mistake. The void of a refund may also void a credit.
  define(['payment-voided', 'chargeback-voided'], { amount, reverses: link }),
  define(['refund-voided'], { amount, reverses: link, giftCards, ...voiding, voids: link.optional() }),
  // Items are returned for the order `exchange`. `amount` is the offset that this order gives at once.
  define(['exchanged'], {
    ...crediting,
    credit: creditSchema,
    exchange: orderReferenceSchema,
    amount: amount.optional(),
  }),
  // Money moves between an order and its exchange. `amount` is negative on the order that gives it.
  define(['offset'], { amount, exchange: orderReferenceSchema }),

  // A parcel leaves, or goods are put on the counter. `shipped` and `ready` leave nothing to deliver. Units that
  // should not have left are `overshipped`, and the entry of that name has no others.
  define(['shipped', 'partially-shipped', 'ready', 'partially-ready', 'overshipped'], {
    shipment,
    lines: unitsSchema,
    overshipped: unitsSchema.optional(),
  }),
  // `collected` hands over all that is on the counter. `completed` makes an order `shipped` without a parcel.
  define(['collected', 'completed'], {}),
  define(['shipment-cancelled', 'tracking-changed'], { shipment }),
  define(['overshipment-restocked'], { shipment, overshipped: unitsSchema }),
  // The customer asks to return units, or cancels that request. Staff decline, close or reopen it. `claim` has the
  // units that are unsettled. They stay with the customer, so these entries have no effects.
  define(['return-requested', 'return-cancelled', 'return-declined', 'return-closed', 'return-reopened'], {
    claim: claimSchema,
  }),
  // Units that the entry `returnOf` has `awaited` have arrived, or never will.
  define(['return-received', 'return-waived'], { returnOf: link, returned: unitsSchema, restock, store }),
  // `return-voided` voids an entry `exchanged`. `return-awaited` voids the arrival or waiver of a return.
  define(['credit-voided', 'return-voided', 'write-off-voided', 'return-awaited'], voiding),
])

/** Splits a type with several kinds into one type for each. */
type ByKind<Entry> = Entry extends { kind: infer Kind }
  ? Kind extends string
    ? { [Field in keyof Entry]: Field extends 'kind' ? Kind : Entry[Field] }
    : never
  : never

/** One change of an order, as it is stored. Outside the ledger, read it as a `HistoryEvent`. */
export type HistoryEntry = ByKind<z.infer<typeof entrySchema>>
/** The kinds of entries. Most that staff can request are named after that request's `to`. */
export type EntryKind = HistoryEntry['kind']
/** The entries of some kinds. */
export type EntryOf<Kind extends EntryKind> = Extract<HistoryEntry, { kind: Kind }>

type FieldOf<Entry> = Entry extends unknown ? keyof Entry : never
type ValueOf<Entry, Field> = Entry extends unknown
  ? Field extends keyof Entry
    ? Entry[Field]
    : never
  : never
/** The fields of all kinds, for code that handles any entry alike. */
export type EntryFields = { [Field in FieldOf<HistoryEntry>]?: ValueOf<HistoryEntry, Field> | undefined }
