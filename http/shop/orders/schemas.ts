import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import { contactSchema, orderDetailsSchema } from '#crdt/order-details.ts'
import { pathId } from '#http/core/routes/input.ts'
import { moneyResponse, optionalMoneyResponse, moneyBody } from '#http/core/routes/money.ts'
import { exportQuery, pageQuery, requestObject, changeHeaders } from '#http/core/routes/request-schemas.ts'
import {
  timeField,
  createListSchema,
  metadataResponse,
  responseObject,
} from '#http/core/routes/response-schemas.ts'
import { addressShape } from '#http/shop/addresses/schemas.ts'
import { cardCodeField, type CardPayment } from '#http/shop/carts/gift-cards.ts'
import { newMetadataField } from '#http/shop/carts/metadata.ts'
import { unitFields, variantFields } from '#http/shop/catalog/response-schemas.ts'
import { choiceFields, taxesResponse, totalsFields } from '#http/shop/quotes/schemas.ts'
import { shownCartLengthMax } from '#node/shop/carts/cart.ts'
import { bankAccountSchema } from '#node/shop/currency/bank-account.ts'
import { giftsSchema } from '#node/shop/discounts/discount.ts'
import { transitionBody } from '#node/shop/orders/changes/order-change.ts'
import {
  orderPaymentSchema,
  holdSchema,
  refusalReasonSchema,
  referenceLengthMax,
  cardPaymentsMax,
} from '#node/shop/orders/order.ts'
import { orderStatusSchema } from '#node/shop/orders/parts.ts'
import { paymentMethodSchema } from '#node/shop/orders/payment-methods.ts'
import { trackingLengthMax, trackingNumbersMax } from '#node/shop/orders/shipments/tracking.ts'
import { parseOrderId, type OrderId } from '#util/ids.ts'
import { fitsTracking, parseLink } from './carriers.ts'
import { orderFilterQuery } from './filters.ts'

/** The query of a shopper's order list. */
export const ordersQuery = pageQuery.extend({ status: orderStatusSchema.optional() })

/** The gift cards' shares of a payment or a refund. */
export const cardSharesResponse = z
  .array(
    z.object({
      id: z.string(),
      last4: z.string().optional(),
      amount: moneyResponse,
      isStoreCredit: z.literal(true).optional(),
      replaces: z.string().optional().describe('The closed card whose share this store credit is'),
      paysDebt: z
        .literal(true)
        .optional()
        .describe('The card is closed, so this share has lowered what its buyer owes'),
      isKept: z
        .literal(true)
        .optional()
        .describe('The card was closed, so nobody got this share of a refund'),
    }),
  )
  .optional()
const isGiftField = z.literal(true).optional().describe('A promotion has added the line for free')

const contactBody = requestObject('Contact', {
  ...contactSchema.shape,
  ...addressShape,
  company: contactSchema.shape.company.describe('The buyer’s company, for the invoice'),
  vatId: contactSchema.shape.vatId.describe(
    'The buyer’s VAT ID, for the invoice. It does not change the tax',
  ),
  billingAddress: z
    .strictObject(addressShape)
    .omit({ phone: true })
    .optional()
    .describe('The buyer, if that is not the recipient. It decides the tax only if nothing is shipped'),
})

/** The body that places an order. */
export const orderBody = requestObject('NewOrder', {
  hash: z
    .string()
    .min(1)
    .max(shownCartLengthMax)
    .describe('The `hash` of the cart or quote that the shopper agreed to, or `*` for any'),
  ...orderDetailsSchema.shape,
  metadata: newMetadataField.describe('For integrations. It is erased with the contact'),
  contact: contactBody
    .optional()
    .describe('The recipient. The built-in checkout requires name, email and address'),
  ...choiceFields,
  paymentMethod: paymentMethodSchema
    .optional()
    .describe('Default: the first of the quote’s `paymentMethods`'),
  isOnInvoice: z
    .boolean()
    .optional()
    .describe('Pay by bank transfer after the invoice. Only if the quote’s `onInvoice.isOffered`'),
  giftCards: z
    .array(z.strictObject({ code: cardCodeField, amount: moneyBody }))
    .max(cardPaymentsMax)
    .optional()
    .describe('The gift cards that pay, each with its `amount` from the quote'),
  gifts: giftsSchema
    .optional()
    .describe(
      'The `variant` of each gift that the shopper saw. An order without one is refused as `cart-changed`. ' +
        'Default: the gifts of the `hash`',
    ),
})

/** A request to place an order, in which hashes stand for the codes of gift cards. */
export type OrderBody = Omit<z.output<typeof orderBody>, 'giftCards'> & {
  readonly giftCards?: CardPayment[] | undefined
}

/** The reference of a payment, refund or other change. */
export const referenceBody = z.string().trim().min(1).max(referenceLengthMax)

const trackingText = z.string().trim().min(1).max(trackingLengthMax)
const trackingNumber = trackingText.refine(fitsTracking, 'a tracking number has at most 100 characters')
/** The carrier and tracking number of a shipment. */
export const shipmentFields = requestObject('Shipment', {
  carrier: z.string().trim().min(1).max(100).optional(),
  tracking: trackingNumber.optional().describe('A number, or a link'),
  url: trackingText
    .refine((text) => parseLink(text) !== null, 'must be a link that begins with https://')
    .optional()
    .describe('The page that tracks the parcel. A known carrier needs none'),
  additionalTracking: z
    .array(trackingNumber)
    .max(trackingNumbersMax - 1)
    .optional()
    .describe('The numbers of further boxes'),
})

const trackingResponse = z.object({
  carrier: z.string().optional(),
  tracking: z.string().optional(),
  additionalTracking: z.array(z.string()).optional(),
  url: z.string().optional().describe('The link that was given, or else that of a known carrier'),
})
const unitsResponse = z.array(
  z.object({ line: z.int().describe('An index into the order’s `lines`'), quantity: z.int() }),
)

/** The format of an export of orders or invoices. */
export const reportQuery = exportQuery.extend({
  decimalMark: z
    .enum(['point', 'comma'])
    .default('point')
    .describe('For CSV. With `comma`, semicolons separate the cells'),
})

/** The query of the order export. */
export const orderExportQuery = orderFilterQuery.extend({
  ...reportQuery.shape,
  items: z
    .enum(['ordered', 'current'])
    .default('ordered')
    .describe('For CSV: the items as they were placed or last edited, or what later credits have left'),
})

/** The response schema of a credit. */
export const creditResponse = responseObject('Credit', {
  lines: z.array(
    z.object({
      line: z.int().describe('An index into `lines`'),
      quantity: z.int().describe('0 for a price reduction'),
      amount: moneyResponse,
    }),
  ),
  shipping: optionalMoneyResponse,
  fee: moneyResponse.optional().describe('The restocking fee that was deducted'),
  unassigned: taxesResponse
    .optional()
    .describe(
      'The part of `taxes` that names nothing. ' +
        'It is negative where `lines` or `shipping` take over an earlier amount',
    ),
  taxes: taxesResponse,
  total: moneyResponse,
})

/** The response fields of lines with their prices, and their total. */
export const itemsFields = {
  lines: z.array(z.object({ ...unitFields, unitPrice: moneyResponse })),
  total: moneyResponse,
}
/** The response schema of an order's totals as they are now. */
export const currentTotalsResponse = z.object({
  ...totalsFields,
  adjustment: moneyResponse.describe('Restocking fees, less the credits that name nothing'),
})
const currentResponse = currentTotalsResponse.extend({
  lines: z.array(
    itemsFields.lines.element.extend({
      line: z.int().describe('An index into the order’s `lines`'),
      lineTotal: moneyResponse.describe('Before the discount'),
      discount: moneyResponse.describe('Its share of the code, and its price reductions'),
      isGift: isGiftField,
    }),
  ),
})
const orderReferenceField = z.object({ order: z.string(), number: z.string() }).optional()

const overshippedField = unitsResponse
  .optional()
  .describe('Further units in the shipment, which were credited or had shipped already')

/** The request field that records a parcel which has already left, whatever the state of its order. */
export const hasLeftField = z
  .boolean()
  .optional()
  .describe(
    'The parcel has left, so record it whatever the order’s state. ' +
      'A canceled order is reopened. Units that are not to ship become `overshipped`',
  )

/** The response schema of an order. */
export const orderResponse = responseObject('Order', {
  id: z.string(),
  number: z.string().nullable(),
  user: z.string(),
  status: orderStatusSchema,
  reason: refusalReasonSchema.optional(),
  ...orderDetailsSchema.shape,
  metadata: metadataResponse.describe('Shoppers see only what they sent'),
  erasure: z
    .literal('pending')
    .optional()
    .describe('Personal data is erased when the order closes. Staff only'),
  shipment: trackingResponse
    .optional()
    .describe('The tracking of the latest of `shipments` that has any and is not canceled'),
  shipments: z
    .array(
      z.object({
        number: z.int(),
        at: timeField,
        lines: unitsResponse,
        overshipped: overshippedField,
        isCancelled: z.boolean(),
        collectedAt: timeField.optional().describe('For a pickup: when the customer collected it'),
        amountToCollect: moneyResponse.optional().describe('Its cash on delivery, until that is recorded'),
        ...trackingResponse.shape,
      }),
    )
    .optional()
    .describe('Oldest first. Absent if there are none'),
  lines: z.array(
    z.object({
      ...variantFields,
      title: z.string(),
      customerTitle: z
        .string()
        .optional()
        .describe(
          'Only for staff: the title that the customer reads, if the order has a `locale` and stores it',
        ),
      metadata: metadataResponse,
      quantity: z.int(),
      unitPrice: moneyResponse,
      lineTotal: moneyResponse.describe('Before the discount'),
      discount: moneyResponse.describe('Its share of the order’s discount'),
      taxRate: z.string().describe('A percentage'),
      tax: moneyResponse.describe('Its share of the tax at that rate'),
      returned: z.int().describe('Units that were returned or canceled'),
      shipped: z.int().describe('Units in shipments that are not canceled'),
      unshipped: z.int().describe('Units that are left to ship'),
      requiresShipping: z.literal(false).optional().describe('The line goes into no parcel'),
      backordered: z
        .int()
        .optional()
        .describe('Units that were not in stock when ordered, and ship later. Absent if there were none'),
      isGift: isGiftField,
      releaseDate: z.iso.date().optional().describe('For a pre-order: the day that was promised'),
    }),
  ),
  requiresShipping: z
    .literal(false)
    .optional()
    .describe('No line goes into a parcel. The order becomes `shipped` by itself once nothing is due'),
  ...totalsFields,
  current: currentResponse.describe(
    'What edits, returns and other credits have left. Show this: `lines` and `total` are all that was ' +
      'ever charged. A canceled order has the items that were canceled',
  ),
  paid: moneyResponse.describe('Without voided payments, and with the offset of an exchange; see `history`'),
  refunded: moneyResponse.describe('With chargebacks, and with the offsets of its exchanges'),
  refunding: moneyResponse
    .optional()
    .describe('Refunds that are pending at a gateway. They are still in `balance`; do not send them again'),
  credited: moneyResponse.describe('What cancellation, returns and goodwill have taken off the total'),
  exemptionProof: z.string().optional().describe('How the buyer of a tax-free order was checked. For staff'),
  writtenOff: moneyResponse.optional().describe('What the shop has given up. Absent if nothing'),
  balance: moneyResponse.describe(
    'total − credited − paid + refunded − writtenOff. Below 0, a refund is due',
  ),
  paymentMethod: paymentMethodSchema
    .optional()
    .describe(
      'The chosen method. Absent if the order is free, or the shop offered none. `history` has the payments',
    ),
  isOnInvoice: z
    .literal(true)
    .optional()
    .describe('The order ships before it is paid, and never expires. Don’t wait for `order.paid`'),
  dueDate: z.iso
    .date()
    .optional()
    .describe('For an unpaid order on invoice: the due date of its invoice, once it has one'),
  amountToCollect: moneyResponse
    .optional()
    .describe('What is due on delivery, and in no shipment yet. The next parcel must collect it'),
  payBy: timeField.optional().describe('The order is canceled if no payment has arrived by then'),
  confirmBy: timeField
    .optional()
    .describe(
      'An order that is paid on delivery is canceled then, unless staff have confirmed or shipped it',
    ),
  packedAt: timeField
    .optional()
    .describe(
      'When it was first on a pick list, a packing slip or a carrier’s file. ' +
        'Its shopper can then only ask to cancel it',
    ),
  isCancellationRequested: z
    .literal(true)
    .optional()
    .describe('The shopper has asked to cancel it, and staff have yet to decide'),
  isPaymentProcessing: z
    .literal(true)
    .optional()
    .describe('A delayed payment, such as a direct debit, is under way. The order does not expire meanwhile'),
  isShopperActionNeeded: z
    .literal(true)
    .optional()
    .describe(
      'That payment waits for the shopper, as with a voucher. `paymentUrl` leads to its instructions',
    ),
  holds: z
    .array(holdSchema)
    .optional()
    .describe('Why the order must not ship. Absent if there is no reason. Staff only'),
  locale: z
    .string()
    .optional()
    .describe('The language of the order’s pages, emails and documents. Absent for the shop’s own'),
  exchangeFor: orderReferenceField.describe('The order whose returned items this one replaces'),
  group: z.string().optional().describe('The id of the customer group that the order was priced for'),
  awaitedReturns: z
    .array(
      z.object({
        entry: z.int().describe('The index of its credit in `history`'),
        lines: unitsResponse,
        exchange: orderReferenceField,
      }),
    )
    .optional()
    .describe('Credited units that the customer has yet to send back. Absent if there are none'),
  awaitsPickup: z.literal(true).optional().describe('Goods are ready for pickup, and were not collected'),
  isMatchedByEmail: z
    .literal(true)
    .optional()
    .describe(
      'The account has not placed the order, which only names its email. Never fill in a form from it',
    ),
  catalogVersion: z.int(),
  createdAt: timeField,
  placedAt: timeField.optional(),
  payment: orderPaymentSchema
    .optional()
    .describe(
      'Absent while nothing is paid. On `refund-due`, refund the negative `balance`, and report that',
    ),
  paymentUrl: z
    .string()
    .optional()
    .describe('The payment link, valid for 30 days. Only on a single order that awaits an online payment'),
  paymentInstructions: z
    .object({
      amount: moneyResponse,
      reference: z.string(),
      text: z.string(),
      account: bankAccountSchema.optional().describe('Where a transfer goes. Without it, `text` says so'),
      qrCode: z
        .string()
        .optional()
        .describe('For euros: the text of the EPC QR code. Encode it at the level M'),
    })
    .optional()
    .describe(
      'Show these to the shopper. Only on a single order that is to be paid by transfer or on delivery',
    ),
  history: z.array(
    z.object({
      status: z.string(),
      at: timeField,
      by: z.enum(['system', 'user', 'admin']),
      name: z.string().optional().describe('Who made the change. Staff only'),
      reference: z.string().optional().describe('The payment or refund id. Staff only'),
      amount: moneyResponse
        .optional()
        .describe(
          'For `paid`, `refunded`, `refund-requested`, `refund-failed`, `payment-voided` and `written-off`',
        ),
      giftCards: cardSharesResponse.describe(
        'For `paid`, `refunded` and `refund-failed`: the parts of `amount` that are gift cards, and not money',
      ),
      receivedOn: z.iso
        .date()
        .optional()
        .describe('For `paid`: the day on which it arrived, if staff entered one'),
      isChargeback: z.literal(true).optional().describe('A bank took the money back, or has reversed that'),
      credit: creditResponse.optional(),
      voids: z.int().optional().describe('The index of the entry whose credit or write-off no longer counts'),
      exchange: orderReferenceField.describe(
        'The other order of an exchange. `amount` is offset between the two, and no money moved',
      ),
      previous: z
        .object(itemsFields)
        .optional()
        .describe(
          'For `edited`: the order until then. Without `keepsLines`, the edit has replaced these lines',
        ),
      keepsLines: z
        .literal(true)
        .optional()
        .describe(
          'For `edited`: the lines and earlier credits stay. It added what came, and `credit` has what went. With `exchange`: the free items that remain are still to ship',
        ),
      voidsReturn: z.literal(true).optional().describe('The customer of a canceled exchange keeps the items'),
      paymentMethod: paymentMethodSchema.optional().describe('For `changed`: the new method'),
      isPaymentFailure: z
        .literal(true)
        .optional()
        .describe('For `changed`: a delayed payment, such as a direct debit, has failed'),
      isCollected: z.literal(true).optional().describe('For `changed`: the customer has collected a pickup'),
      restock: z.boolean().optional().describe('If the change named it. Staff only'),
      store: z.string().optional().describe('The store that has got the restocked units. Staff only'),
      isReturn: z
        .literal(true)
        .optional()
        .describe('The credited units came back while others had yet to ship'),
      awaited: unitsResponse.optional().describe('The credited units that had yet to come back'),
      returned: unitsResponse.optional().describe('For `return-received` and `return-waived`: the units'),
      returnRequest: z
        .object({
          id: z.string().describe('The id of the withdrawal'),
          action: z.enum(['requested', 'cancelled', 'declined', 'closed', 'reopened']),
          lines: unitsResponse.describe('Its unsettled units'),
        })
        .optional()
        .describe('For `changed`: what has happened to a customer’s request for a return'),
      settles: z
        .array(z.object({ id: z.string(), lines: unitsResponse }))
        .optional()
        .describe('The return requests that a refund, a credit or an exchange has settled, with the units'),
      returnOf: z.int().optional().describe('The index of the entry that awaited those units'),
      lines: unitsResponse.optional().describe('The units in a shipment'),
      overshipped: overshippedField,
      shipment: z
        .int()
        .optional()
        .describe('The number of the shipment that was canceled, or whose tracking was changed'),
    }),
  ),
})

/** The field that marks a read which no quorum has confirmed. */
export const staleField = z
  .literal(true)
  .optional()
  .describe('No quorum confirmed this read, so it may be outdated')
/** The response schema of an order read, which may be marked as stale. */
export const orderReadResponse = orderResponse.extend({ stale: staleField }).openapi('OrderFound')
/** The response schema of a page of orders. */
export const orderListResponse = createListSchema(orderResponse, { stale: staleField })

/** The field with which a refund, a credit or an exchange names a return request. */
export const settlesField = transitionBody.shape.settles.describe(
  'The id of the open return request that these units settle first. By default, the oldest that asks for them',
)

/** What the endpoints that change an order have in common. */
export const orderChangeSpec = {
  headers: changeHeaders.omit({ 'Idempotency-Key': true }).extend({
    'If-Match': z.string().optional().describe('The `ETag` of the order that you read'),
  }),
  response: orderResponse,
  problems: ['not-found', 'conflict', 'precondition-failed', 'no-primary', 'outcome-unknown'],
} as const

/**
 * Returns the order id in the path.
 * @throws `not-found` if it is malformed.
 */
export function pathOrder(context: Context): OrderId {
  return pathId(context, 'id', parseOrderId, 'order')
}
