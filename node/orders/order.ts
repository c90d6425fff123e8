import { z } from 'zod'
import type { OrderIntent } from '../../crdt/cart.ts'
import { addressLengthMax, addressSchema } from '../accounts/account.ts'
import { orderLinesMax } from '../carts/cart.ts'
import type { CartView } from '../carts/cart.ts'
import { orderIdSchema, skuSchema, tagSchema, text, userIdSchema, withoutAbsent } from '../kit/id-schemas.ts'
import type { LogIndex, OrderId, Tag, UserId } from '../kit/ids.ts'
import { currencySchema, priceAmountMax } from '../kit/money.ts'

export const contactSchema = addressSchema.extend({ email: text().max(254).optional() })
export type Contact = z.infer<typeof contactSchema>
/** Programs from this level on know more of a contact than name, e-mail and address. */
export const contactLevel = 7

/** As programs of 0.2 know it, with the whole address in one text. */
export function inOneText(contact: Contact): Contact {
  const { name, email, address, postalCode, city, region, country, phone } = contact
  const place = [postalCode, city].filter((text) => text !== undefined).join(' ')
  const lines = [address, place, region, country, phone].filter((text) => text !== undefined && text !== '')
  const text = lines.join('\n').slice(0, addressLengthMax).toWellFormed()
  return withoutAbsent({ name, email, address: text === '' ? address : text })
}
export const noteLengthMax = 2_000

/** How a parcel travels. The carrier is one of those that http/ knows, or any other name. */
export const shipmentSchema = z.object({
  carrier: text().max(100).optional(),
  tracking: text().max(100).optional(),
})
export type Shipment = z.infer<typeof shipmentSchema>

/** A cart frozen for ordering. Travels in the outbox, in the cart document and in `order.place`. */
export const orderIntentSchema: z.ZodType<OrderIntent> = z.object({
  id: orderIdSchema,
  user: userIdSchema,
  /** Hash of the request body: the same key with another body is refused. */
  bodyHash: text().max(64),
  /** Hash of the cart the shopper agreed to, as home computed it when it froze the cart. */
  cartHash: text().max(64),
  currency: currencySchema,
  lines: z
    .array(
      z.object({
        sku: skuSchema,
        quantity: z.int().min(1).max(1_000_000),
        unitPrice: z.int().min(0).max(priceAmountMax),
        title: text().max(1_100).optional(),
      }),
    )
    .max(orderLinesMax),
  tags: z.array(tagSchema).max(5_000),
  dots: z.array(text().max(200)).max(5_000),
  contact: contactSchema.optional(),
  note: text().max(noteLengthMax).optional(),
  catalogVersion: z.int().min(0),
  /** The home's judgement. The log refuses an intent that is not `agreed`, with this reason. */
  verdict: z.enum(['agreed', 'cart-changed', 'empty-cart']),
  createdAtMs: z.number().min(0),
})

/** `paid` and `refunded` are unknown to programs of 0.3. */
export const orderStatusSchema = z.enum([
  'pending',
  'placed',
  'paid',
  'shipped',
  'cancelled',
  'refunded',
  'refused',
])
export type OrderStatus = z.infer<typeof orderStatusSchema>
/** The steps that an order may take after it was placed. */
export const orderStepSchema = orderStatusSchema.extract(['paid', 'shipped', 'cancelled', 'refunded'])
export type OrderStep = z.infer<typeof orderStepSchema>
/** `refund-due`: the shop has money that it must give back. */
export const orderPaymentSchema = z.enum(['paid', 'refund-due', 'refunded'])
export type OrderPayment = z.infer<typeof orderPaymentSchema>
/** Programs from this level on know payments. */
export const paymentLevel = 8
/** The feature level of `order.refuse`. */
export const refusalLevel = 9
/** Of a payment or a refund, as a provider or a bank calls it. */
export const referenceLengthMax = 200
/** Of a person or a key. */
export const staffNameLengthMax = 60
/** Why an order was refused; also the NAME of the problem that answers it. */
export const refusalReasonSchema = z.enum([
  'price-changed',
  'not-for-sale',
  'cart-changed',
  'empty-cart',
  'already-sold',
])
export type RefusalReason = z.infer<typeof refusalReasonSchema>

/** Orders that are neither shipped nor cancelled: all, or those that `isUnpaid` is true of, or the others. */
export const openOrdersSchema = z.enum(['any', 'unpaid', 'paid'])
export type OpenOrders = z.infer<typeof openOrdersSchema>

/** An order as the log decided it. Amounts are in minor units of `currency`. */
export const orderRecordSchema = z.object({
  id: orderIdSchema,
  /** Readable, consecutive; null unless it was placed once. */
  number: text().nullable(),
  user: userIdSchema,
  status: orderStatusSchema,
  bodyHash: text(),
  currency: currencySchema,
  lines: z.array(z.object({ sku: skuSchema, title: text(), quantity: z.int(), unitPrice: z.int() })),
  total: z.int(),
  catalogVersion: z.int(),
  createdAt: text(),
  placedAt: text().optional(),
  reason: refusalReasonSchema.optional(),
  /** price-changed, not-for-sale: old and new unit price per SKU (`new` null when not for sale). */
  changes: z.array(z.object({ sku: text(), old: z.int(), new: z.int().nullable() })).optional(),
  /** already-sold: an order that took entries of this one, and for each such entry the order that took it. */
  soldTo: orderIdSchema.optional(),
  soldTags: z.record(text(), orderIdSchema).optional(),
  /** Absent while nothing was paid. */
  payment: orderPaymentSchema.optional(),
  /** The order's steps, each as the status that it leads to. Their number is the order's revision. */
  history: z.array(
    z.object({
      status: orderStatusSchema,
      at: text(),
      by: z.enum(['system', 'user', 'admin']),
      /** Of the administrator or the key. */
      name: text().optional(),
      reference: text().optional(),
    }),
  ),
  contact: contactSchema.optional(),
  note: text().optional(),
  shipment: shipmentSchema.optional(),
  /** The person was erased. The order loses its personal data when it is closed. */
  erasure: z.literal('pending').optional(),
})
export type OrderRecord = z.infer<typeof orderRecordSchema>

/** A change that an administrator or a program asks for. */
export type OrderChange = {
  to: OrderStep
  /** The name of the person or the key; `admin` without one. */
  by?: string
  /** Of the payment or refund, which must have one. A repeated change with the same reference is one. */
  reference?: string
  /** Only while the order has this revision. */
  revision?: number
  /** With `shipped`. To change that of a shipped order, a revision is needed. */
  shipment?: Shipment
}

/** Somebody still has to pay it. A shop may ship first, and an order may cost nothing. */
export function isUnpaid({
  status,
  payment,
  total,
}: Pick<OrderRecord, 'status' | 'payment' | 'total'>): boolean {
  return payment === undefined && total > 0 && (status === 'placed' || status === 'shipped')
}

/** Whether the shop owes neither goods nor money for the order, and so needs its contact no more. */
export function isClosed({
  status,
  payment,
}: {
  status: OrderStatus
  payment?: OrderPayment | null | undefined
}): boolean {
  return status !== 'placed' && status !== 'paid' && payment !== 'refund-due'
}

export type OrderRequest = {
  key: string
  /** Hash of the cart answer that the shopper agreed to, or `*`. */
  hash: string
  contact?: Contact
  note?: string
}

/**
 * Refusals are answers too: the caller turns `order.reason` into a 409 problem with `changes`, `cart` or `order`. The
 * status is `pending` when there was no decision within --order-wait.
 */
export type OrderAnswer = { order: OrderRecord; cart?: CartView }

/** `stale`: no majority of the voters could confirm it. This is the newest copy within reach. */
export type OrderFound = { order: OrderRecord; stale: boolean }
export type OrderPage = { items: OrderRecord[]; next: string | null; stale: boolean }

/** All that are given must hold. */
type OrderFilter = {
  user?: UserId
  status?: OrderStatus
  payment?: OrderPayment
  open?: OpenOrders
  /** The readable number, exactly. */
  number?: string
  /** Part of the number, a title or SKU, the contact or the note; upper and lower case are the same. */
  q?: string
  /** When the shopper ordered (`createdAt`), RFC 3339 UTC with milliseconds: from this moment on, before that one. */
  from?: string
  to?: string
  /** The oldest first. */
  oldest?: true
}
/** Newest decision first; with `from` or `to`, newest `createdAt` first. A page may be short of its limit and still have a `next`. */
export type OrderPageQuery = OrderFilter & { limit: number; cursor?: string }

/** Orders by the hour in which the shopper ordered, like `2026-12-24T08` in UTC. Cancelled and refunded ones don't count. */
const orderHourSchema = z.object({ hour: text(), placed: z.int(), refused: z.int(), total: z.int() })
export const orderSummarySchema = z.object({
  /** Open orders that are unpaid; at most `countedMax`. Programs of 0.3 call them so, and know no others. */
  toShip: z.int(),
  /** The same of those with nothing to pay, and of those whose money must go back. */
  paid: z.int().default(0),
  refundDue: z.int().default(0),
  hours: z.array(orderHourSchema),
  /** The best sellers of the newest orders, and the number of those orders. */
  best: z.array(z.object({ sku: skuSchema, title: text(), quantity: z.int(), total: z.int() })),
  lookedAt: z.int(),
})
export type OrderSummary = z.infer<typeof orderSummarySchema>
/** Orders that wait are counted up to this number. */
export const countedMax = 10_000

export type SoldNotice = {
  index: LogIndex
  user: UserId
  order: OrderId
  status: Exclude<OrderStatus, 'pending'>
  reason: string | null
  tags: Tag[]
}

/** The personal data of an order. It lies beside the order, never in results or digests, and goes with the account. */
const personalFields = ['contact', 'note', 'shipment', 'erasure'] as const
export type PersonalData = Pick<OrderRecord, (typeof personalFields)[number]>

export function personalOf(data: PersonalData): PersonalData {
  const personal: { [field: string]: unknown } = {}
  for (const field of personalFields) if (data[field] !== undefined) personal[field] = data[field]
  return personal
}

export function withoutPersonal(order: OrderRecord): OrderRecord {
  const core: { [field: string]: unknown } = {}
  for (const [field, value] of Object.entries(order))
    if (!(personalFields as readonly string[]).includes(field)) core[field] = value
  return core as OrderRecord
}
