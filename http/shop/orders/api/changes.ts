/** The admin endpoints for an order's payments, refunds, credits, cancellation and contact. */

import { z } from '@hono/zod-openapi'
import type { AppRequest } from '#http/core/context.ts'
import { administrator, JsonResult, type AdminRequest } from '#http/core/routes/endpoint.ts'
import { pathId } from '#http/core/routes/input.ts'
import { priceBody, moneyResponse, createMoneyCodec, encode } from '#http/core/routes/money.ts'
import { flagSchema, requestObject } from '#http/core/routes/request-schemas.ts'
import { responseObject } from '#http/core/routes/response-schemas.ts'
import { readIfMatch } from '#http/core/routes/versions.ts'
import { invalidAddress, readContactFields } from '#http/shop/addresses/api-input.ts'
import { loadPathOrder } from '#http/shop/orders/actions.ts'
import { previewCardRefund } from '#http/shop/orders/payment/gift-cards.ts'
import { isReceivedOn } from '#http/shop/orders/payment/received-on.ts'
import { returnStoreField } from '#http/shop/orders/return-store.ts'
import {
  cardSharesResponse,
  pathOrder,
  orderBody,
  creditResponse,
  orderResponse,
  orderChangeSpec,
  referenceBody,
  settlesField,
} from '#http/shop/orders/schemas.ts'
import {
  orderHeaders,
  parseRevision,
  respondWithCurrent,
  respondWithOrder,
} from '#http/shop/orders/serializers.ts'
import { orderLinesMax } from '#node/shop/carts/cart.ts'
import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { keepClosedShares } from '#node/shop/orders/ledger/gift-cards.ts'
import { getExpectedLedger, getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { namesGoods, planTransition, toErrorData } from '#node/shop/orders/ledger/state-machine.ts'
import { releasableHoldSchema } from '#node/shop/orders/order.ts'
import { planGatewayRefund } from '#node/shop/payments/rounding.ts'
import type { Currency } from '#util/currencies.ts'
import { conflict, isSoukError } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'

// An amount of at least one minor unit. Unlike a product's price it has no upper limit, because an order's
// total can exceed the highest allowed price.
const amountField = createMoneyCodec(priceBody.extend({ amount: z.int().min(1) }))
const restockField = z
  .boolean()
  .optional()
  .describe('Whether the units go back into stock. By default those do that have not shipped')
const lineField = z
  .strictObject({
    line: z.int().min(0).describe('An index into the order’s `lines`, from 0'),
    quantity: z.int().min(1).optional().describe('The units that come back'),
    amount: amountField
      .optional()
      .describe('A price reduction on the units that the customer keeps. It includes tax only if prices do'),
  })
  .refine(({ quantity, amount }) => (quantity ?? amount) !== undefined, {
    path: ['quantity'],
    error: 'send a quantity or an amount',
  })
const goodsFields = {
  lines: z
    .array(lineField)
    .max(orderLinesMax)
    .optional()
    .describe('The units or amounts to take off the order’s lines'),
  shipping: z.boolean().optional().describe('Whether to take all that is left of the shipping off the order'),
  shippingAmount: amountField
    .optional()
    .describe('A part of the shipping instead. It includes tax only if prices do'),
  fee: amountField
    .optional()
    .describe(
      'A restocking fee for a shipped order: the part of `lines` and `shipping` that the shop keeps. ' +
        'It includes tax only if prices do',
    ),
  alreadyCredited: z
    .boolean()
    .optional()
    .describe(
      'Earlier amounts that named nothing, such as a refund in a provider’s dashboard, ' +
        'were for `lines` and the shipping. Only the rest of their value is credited',
    ),
  restock: restockField,
  store: returnStoreField,
  settles: settlesField,
  awaitsReturn: z
    .boolean()
    .optional()
    .describe('The shipped units among `lines` have yet to come back. See `awaitedReturns`'),
  isUncollected: z
    .literal(true)
    .optional()
    .describe(
      'For a partly collected pickup: `lines` are still at the counter. Otherwise collected units come first',
    ),
  isReturn: z
    .boolean()
    .optional()
    .describe(
      'For a partially shipped order: `lines` come back from a shipment. ' +
        'Otherwise the units that have yet to ship are taken off first',
    ),
}

const paymentBody = requestObject('NewPayment', {
  reference: referenceBody.describe(
    'The id of the payment at the provider or bank. It makes retries idempotent',
  ),
  amount: amountField.describe('What arrived, even if it is less or more than is due'),
  receivedOn: z.iso
    .date()
    .optional()
    .describe('The day on which it arrived, at most today. The month-end still goes by the day of recording'),
})
const refundFields = {
  reference: referenceBody.describe(
    'The id of the refund at the provider or bank, or your own id for a refund at a gateway. ' +
      'It makes retries idempotent',
  ),
  manual: z
    .boolean()
    .optional()
    .describe(
      'Only record money that you have sent back yourself, although the order was paid through a gateway',
    ),
  isStoreCredit: z
    .boolean()
    .optional()
    .describe('With the customer’s consent: email a new gift card, instead of paying money back'),
  keepsClosedShares: z
    .boolean()
    .optional()
    .describe(
      'Keep what closed gift cards have paid, as for a stolen card. By default, it becomes store credit',
    ),
  ...goodsFields,
  amount: amountField
    .optional()
    .describe(
      'All the money that went back, with tax. Default: what is due after `lines` and `shipping`. ' +
        'What exceeds that is credited as goodwill',
    ),
}
const refundBody = requestObject('NewRefund', refundFields)
const previewBody = requestObject('RefundToPreview', { ...refundFields, reference: referenceBody.optional() })
const creditBody = requestObject('NewCredit', {
  reference: referenceBody.describe('Your id for this credit. It makes retries idempotent'),
  ...goodsFields,
  amount: amountField.optional().describe('Money to take off besides `lines` and `shipping`, with tax'),
})

const chargebackBody = requestObject('NewChargeback', {
  reference: referenceBody.describe(
    'The id of the chargeback or returned debit. It makes retries idempotent',
  ),
  amount: amountField.describe('What the bank took back, without its fees'),
})
const voidBody = requestObject('Void', {
  reference: referenceBody.describe('The reference that it was recorded with'),
})
const reopenBody = requestObject('Reopening', {
  ignoreLimits: z.boolean().optional().describe('Proceed although its stock is sold, or its code is used up'),
})
const cancelBody = requestObject('Cancellation', {
  restock: restockField,
  voidsReturn: z
    .boolean()
    .optional()
    .describe('For an exchange: the customer keeps the items that it replaces. Otherwise they stay credited'),
  ...reopenBody.shape,
})
const refundVoidBody = requestObject('RefundVoid', {
  ...voidBody.shape,
  ...reopenBody.shape,
  keepsCredit: z.boolean().optional().describe('The customer is still owed the money, so its credit stays'),
})
const entryVoidBody = requestObject('EntryVoid', {
  ...reopenBody.shape,
  entry: z.int().min(0).describe('An index into the order’s `history`, from 0'),
})

const previewResponse = responseObject('RefundPreview', {
  amount: moneyResponse.describe('All that goes back'),
  giftCards: cardSharesResponse.describe(
    'The parts of `amount` that return to gift cards. Send only the rest yourself',
  ),
  credit: z.union([creditResponse, z.null()]).describe('What the refund takes off the order'),
  refundable: moneyResponse.describe('What was paid and not yet refunded'),
})

/**
 * Converts the body of a payment, refund or credit request to an order change.
 * @throws `invalid-request` if the body has no amount, lines or shipping
 */
function toChange(
  to: OrderChange['to'],
  { manual: _manual, isStoreCredit, keepsClosedShares, lines, ...body }: z.output<typeof previewBody>,
): OrderChange {
  const change = {
    to,
    ...(isStoreCredit && { isStoreCredit }),
    ...(keepsClosedShares && { keepsClosedShares }),
    ...omitUndefined({ ...body, lines: lines?.map((line) => ({ ...line, quantity: line.quantity ?? 0 })) }),
  }
  if (body.amount === undefined && !namesGoods(change))
    throw invalidField('amount', 'send at least one of amount, lines, shipping and shippingAmount')
  if (body.shipping && body.shippingAmount !== undefined)
    throw invalidField('shippingAmount', 'send either shipping or shippingAmount, not both')
  return change
}

/** Returns who makes a change, and the revision that the request's `If-Match` expects. */
export function readAuthorship({ shop, context, staff }: AdminRequest): Pick<OrderChange, 'by' | 'revision'> {
  return { by: staff.name, ...omitUndefined({ revision: parseRevision(shop, readIfMatch(context)) }) }
}

/**
 * Applies a change to the order in the path, with the request's author and If-Match, and responds with the
 * order.
 */
export async function commit(request: AdminRequest, change: OrderChange): Promise<Response> {
  const { shop, context } = request
  const order = await shop.node.orders.change(pathOrder(context), { ...change, ...readAuthorship(request) })
  return respondWithOrder(request, order)
}

/** Returns the handler that commits a change of the kind `to`, with the fields of the request's body. */
export function commitBody(to: OrderChange['to']) {
  return (request: AdminRequest<z.ZodType<Omit<OrderChange, 'to'>>>) =>
    commit(request, { to, ...request.body })
}

/** Returns the currency of the order in the path, which is that of all amounts in requests about it. */
export async function findOrderCurrency(request: AppRequest): Promise<Currency> {
  return request.shop.node.currency.resolve((await loadPathOrder(request)).currency)
}

const bookkeeper = administrator('payments:write')
const amountSpec = { ...orderChangeSpec, findCurrency: findOrderCurrency }
const markSpec = {
  response: orderChangeSpec.response,
  problems: ['not-found', 'no-primary', 'outcome-unknown'],
} as const

/**
 * The admin endpoints that record payments, refunds, credits and corrections of an order. They only do
 * bookkeeping, except for a refund through a payment gateway, which really sends money.
 */
export const orderChangeRoutes = [
  bookkeeper.post('/api/admin/orders/{id}/payments', {
    ...amountSpec,
    summary: 'Record a payment of any amount',
    body: paymentBody,
    handler: (request) => {
      const { receivedOn } = request.body
      if (receivedOn !== undefined && !isReceivedOn(request.shop, receivedOn))
        throw invalidField('receivedOn', 'must be a day since 2000, and not after today')
      return commit(request, toChange('paid', request.body))
    },
  }),
  bookkeeper.post('/api/admin/orders/{id}/payments/void', {
    ...orderChangeSpec,
    summary: 'Void a payment that staff recorded by mistake. An invoice that counts it is issued anew',
    body: voidBody,
    handler: commitBody('payment-voided'),
  }),
  bookkeeper.post('/api/admin/orders/{id}/chargebacks', {
    ...amountSpec,
    summary: 'Record a chargeback or a returned debit. It credits nothing, so the money is owed again',
    body: chargebackBody,
    handler: commitBody('charged-back'),
  }),
  bookkeeper.post('/api/admin/orders/{id}/refunds/void', {
    ...orderChangeSpec,
    summary: 'Void a refund or a chargeback that staff recorded by mistake, with the refund’s credit',
    body: refundVoidBody,
    handler: commitBody('refund-voided'),
  }),
  bookkeeper.post('/api/admin/orders/{id}/history/void', {
    ...orderChangeSpec,
    summary:
      'Void a credit, a write-off, or a received or waived return. An invoice is issued anew without the credit',
    body: entryVoidBody,
    handler: commitBody('voided'),
  }),
  bookkeeper.post('/api/admin/orders/{id}/write-off', {
    ...orderChangeSpec,
    summary: 'Give up what is owed for an order that is no longer open. Its documents stay',
    handler: (request) => commit(request, { to: 'written-off' }),
  }),
  bookkeeper.post('/api/admin/orders/{id}/refunds', {
    ...amountSpec,
    summary:
      'Refund lines, shipping or an amount. A payment through a gateway is refunded there (202); ' +
      'any other refund is recorded, which for an exchange needs `manual`',
    body: refundBody,
    response: orderResponse,
    otherResponses: { 202: orderResponse },
    handler: async (request) => {
      const { shop, context, body } = request
      const change = { ...toChange('refunded', body), ...readAuthorship(request) }
      const isManual = body.manual === true
      const order = await shop.node.refunds.create(pathOrder(context), change, isManual)
      return respondWithOrder(request, order, !isManual && getLedger(order).refunding > 0 ? 202 : 200)
    },
  }),
  administrator('finances:read').post('/api/admin/orders/{id}/refunds/preview', {
    summary: 'Compute a refund without recording it. Send the ETag as If-Match of the refund',
    body: previewBody,
    findCurrency: findOrderCurrency,
    response: previewResponse,
    problems: ['not-found', 'conflict', 'no-primary'],
    handler: async ({ shop, context, body }) => {
      const change = toChange('refunded', { ...body, reference: '' })
      const order = await loadPathOrder({ shop, context })
      const currency = shop.node.currency.resolve(order.currency)
      const plan =
        body.manual || body.isStoreCredit
          ? planTransition(change, order)
          : planGatewayRefund(change, order, currency)
      if ('problem' in plan) throw conflict(plan.problem, toErrorData(plan, order.status))
      const { paid, refunded } = getExpectedLedger(order)
      const amounts = { amount: plan.amount ?? 0, credit: plan.credit ?? null, refundable: paid - refunded }
      const planned = await previewCardRefund(shop, order, amounts.amount)
      const shares = body.keepsClosedShares ? keepClosedShares(order, planned) : planned
      const preview = encode(
        previewResponse,
        { ...amounts, ...(shares.length > 0 && { giftCards: shares }) },
        currency,
      )
      return new JsonResult(preview, orderHeaders(shop, order))
    },
  }),
  bookkeeper.post('/api/admin/orders/{id}/credits', {
    ...amountSpec,
    summary: 'Lower what is owed without a refund, as for the return of an unpaid order',
    body: creditBody,
    handler: (request) => commit(request, toChange('credited', request.body)),
  }),
  administrator('orders:write').post('/api/admin/orders/{id}/cancel', {
    ...orderChangeSpec,
    summary: 'Cancel an order of which nothing has shipped. Canceling it again changes nothing',
    body: cancelBody,
    isBodyOptional: true,
    handler: async (request) => {
      try {
        return await commit(request, { to: 'cancelled', ...request.body })
      } catch (error) {
        if (!isSoukError(error) || error.data['status'] !== 'cancelled') throw error
        return await respondWithCurrent(request)
      }
    },
  }),
  administrator('orders:write').post('/api/admin/orders/{id}/reopen', {
    ...orderChangeSpec,
    summary: 'Undo a cancellation or an expiry. The payments count again, and a refund must be paid again',
    body: reopenBody,
    isBodyOptional: true,
    handler: commitBody('reopened'),
  }),
  administrator('orders:write').post('/api/admin/orders/{id}/confirm', {
    ...markSpec,
    summary: 'Confirm an order that is paid on delivery, so that it does not expire at `confirmBy`',
    problems: [...markSpec.problems, 'conflict'],
    handler: async (request) => {
      await request.shop.node.orders.confirm(pathOrder(request.context))
      return await respondWithCurrent(request)
    },
  }),
  administrator('orders:write').delete('/api/admin/orders/{id}/holds/{hold}', {
    ...markSpec,
    summary: `End a hold: ${releasableHoldSchema.options.join(', ')}. Ending it again changes nothing`,
    handler: async (request) => {
      const { shop, context } = request
      const hold = pathId(context, 'hold', (raw) => releasableHoldSchema.parse(raw), 'hold')
      await shop.node.orders.releaseHold(pathOrder(context), hold)
      return await respondWithCurrent(request)
    },
  }),
  administrator('orders:write').put('/api/admin/orders/{id}/contact', {
    ...orderChangeSpec,
    summary: 'Replace the recipient and address of an order. An address with another tax is refused',
    query: z.object({
      ignoreShippingRates: flagSchema
        .optional()
        .describe('Accepts an address to which the shipping method does not go, or costs another price'),
    }),
    body: orderBody.shape.contact.unwrap(),
    handler: async (request) => {
      const { address: contact, errors } = readContactFields(request.shop, request.body)
      if (errors.length > 0) throw invalidAddress(errors)
      const correction = { contact, ...request.query, ...readAuthorship(request) }
      const order = await request.shop.node.orders.correctContact(pathOrder(request.context), correction)
      return respondWithOrder(request, order)
    },
  }),
]
