/** The admin endpoints that create, edit and exchange orders. */

import { z } from '@hono/zod-openapi'
import type { AppContext } from '#http/core/context.ts'
import { administrator, JsonResult, type AdminRequest } from '#http/core/routes/endpoint.ts'
import { computeCommandId, idempotencyKey } from '#http/core/routes/input.ts'
import {
  createMoneyCodec,
  moneyBody,
  moneyResponse,
  priceBody,
  serializeMoney,
} from '#http/core/routes/money.ts'
import { changeHeaders, dryRunQuery, requestObject } from '#http/core/routes/request-schemas.ts'
import { responseObject } from '#http/core/routes/response-schemas.ts'
import { readIfMatch } from '#http/core/routes/versions.ts'
import { invalidAddress } from '#http/shop/addresses/api-input.ts'
import { toSelector } from '#http/shop/carts/actions.ts'
import { listDeclaredKeys } from '#http/shop/carts/fields.ts'
import { newMetadataField } from '#http/shop/carts/metadata.ts'
import { skuField, variantField } from '#http/shop/catalog/schemas.ts'
import { loadOrder } from '#http/shop/orders/actions.ts'
import { findOrderCurrency } from '#http/shop/orders/api/changes.ts'
import { readContact } from '#http/shop/orders/order-contact.ts'
import { requireTransfer, toMethodChoice } from '#http/shop/orders/payment/on-invoice.ts'
import { returnStoreField } from '#http/shop/orders/return-store.ts'
import {
  currentTotalsResponse,
  itemsFields,
  orderBody,
  orderChangeSpec,
  orderResponse,
  pathOrder,
  settlesField,
} from '#http/shop/orders/schemas.ts'
import {
  orderHeaders,
  parseRevision,
  serializeCurrentTotals,
  serializeItems,
  serializeOrder,
  withHowToPay,
} from '#http/shop/orders/serializers.ts'
import { buyerExemptionSchema, toOrderExemption } from '#http/shop/quotes/buyer-exemption.ts'
import { choiceFields, shippingOptionResponse, totalsFields } from '#http/shop/quotes/schemas.ts'
import { serializeShippingOption, serializeTotals } from '#http/shop/quotes/serializers.ts'
import { findBySku } from '#http/shop/stock/naming.ts'
import { orderLinesMax } from '#node/shop/carts/cart.ts'
import { groupIdSchema } from '#node/shop/groups/group.ts'
import { toErrorData } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { paymentMethodSchema } from '#node/shop/orders/payment-methods.ts'
import { conflict } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import type { OrderId } from '#util/ids.ts'
import { currencySchema } from '#util/money.ts'
import {
  changePaymentMethod,
  readCurrency,
  readLocale,
  withPaymentMethod,
  requireDraftFields,
} from './actions.ts'
import { lineQuantityMax, type Draft } from './node/draft.ts'
import { staffOrdersOf } from './service.ts'

const lineFields = {
  variant: variantField.optional(),
  sku: skuField.optional().describe('Instead of `variant`'),
  quantity: z.int().min(1).max(lineQuantityMax),
  metadata: newMetadataField.describe('Default: that of the line that it continues'),
  unitPrice: moneyBody
    .optional()
    .describe(
      'It includes tax only if prices do. Default: that of the line that it continues, ' +
        'plus the difference for another variant of its product. Otherwise the catalog’s',
    ),
}
const draftFields = {
  lines: z.array(z.strictObject(lineFields)).max(orderLinesMax),
  shippingMethod: choiceFields.shippingMethod.describe(
    'The `name` of a shipping option, or any name together with `shippingPrice`. ' +
      'Default: that of the edited or exchanged order, or else the first',
  ),
  shippingPrice: moneyBody
    .optional()
    .describe(
      'Default: the method’s rate. ' +
        'An edit keeps the price of an unchanged method, and an exchange ships free',
    ),
  discountCode: choiceFields.discountCode,
  total: createMoneyCodec(priceBody.extend({ amount: z.int().min(0) }))
    .optional()
    .describe('Precondition: the `total` or `current.total` that a dry run has shown'),
}
const lineIndex = z.int().min(0).describe('An index into the order’s `lines`, from 0')
const continuingLines = z
  .array(z.strictObject({ ...lineFields, line: lineIndex.optional() }))
  .max(orderLinesMax)

const isOnInvoiceField = z
  .boolean()
  .optional()
  .describe(
    'The order ships at once, and is paid by bank transfer after its invoice. No credit limit applies',
  )

const createBody = requestObject('NewStaffOrder', {
  ...draftFields,
  ...orderBody.pick({ contact: true, note: true, paymentMethod: true }).shape,
  isOnInvoice: isOnInvoiceField,
  metadata: newMetadataField.describe('Only staff see it'),
  locale: z.string().optional().describe('The customer’s language, such as `fr`. Default: the shop’s own'),
  currency: currencySchema.optional().describe('Of the order and its amounts. Default: the shop’s own'),
  group: groupIdSchema
    .optional()
    .describe(
      'The id of the customer group whose percentages apply to the lines without `unitPrice`. Default: none, even for a member',
    ),
  taxExemption: buyerExemptionSchema.optional().describe('Charges no tax. Check the buyer’s VAT ID yourself'),
})
const editBody = requestObject('OrderEdit', {
  ...draftFields,
  lines: continuingLines.describe(
    'All items of the order from now on, with those that have shipped. ' +
      'Each continues `line`, also with another variant. Default: one with its variant or product',
  ),
  discountCode: choiceFields.discountCode.nullable().describe('Default: the order’s code. Null removes it'),
  ignorePacking: z
    .boolean()
    .optional()
    .describe('Edit the order although it has `packedAt`, because its parcel has not left'),
})
const exchangeBody = requestObject('NewExchange', {
  returns: z
    .array(z.strictObject({ line: lineIndex, quantity: z.int().min(1) }))
    .max(orderLinesMax)
    .describe('The units that come back'),
  restock: z
    .boolean()
    .optional()
    .describe(
      '`true` if they have arrived, and go into stock now. `false` if they never go into stock. ' +
        'By default, the order awaits their return',
    ),
  store: returnStoreField,
  settles: settlesField,
  ...draftFields,
  lines: continuingLines.describe('The new items. Each continues the returned `line`, as in an edit'),
  paymentMethod: orderBody.shape.paymentMethod,
  isOnInvoice: isOnInvoiceField.describe(
    'By default as the original order, unless `paymentMethod` names another',
  ),
})

const previewResponse = responseObject('OrderPreview', {
  ...itemsFields,
  ...totalsFields,
  current: currentTotalsResponse.describe('What `lines` cost, without all that the order no longer has'),
  shippingOptions: z.array(shippingOptionResponse),
  unroutedVariants: z
    .array(z.string())
    .optional()
    .describe(
      'The variants whose shipping class has no route with this method. The order is accepted anyway',
    ),
  credited: moneyResponse.describe('The value of the returned items, or all credits of the edited order'),
  balance: moneyResponse.describe('What the customer then owes in all. Below 0, a refund is due'),
})

const draftSpec = {
  query: dryRunQuery,
  findCurrency: findOrderCurrency,
  problems: [...orderChangeSpec.problems, 'total-changed', 'key-reused'],
} as const
const createResponses = { response: previewResponse, otherResponses: { 201: orderResponse } }

type Lines = z.output<typeof editBody>['lines']

/**
 * Converts the lines of a request to draft lines, and resolves each SKU to a variant id. A SKU is first
 * looked up in the order's existing lines (`agreed`), because their products may have been deleted from the
 * catalog.
 * @throws `not-found`, `conflict` for an ambiguous SKU, `invalid-request`
 */
function toLines(shop: AppContext, lines: Lines, agreed: OrderRecord['lines'] = []): Draft['lines'] {
  return lines.map(({ variant, sku, ...line }, index) => {
    const named = toSelector({ variant, sku })
    if (!('sku' in named)) return { ...line, variant: named.variant }
    const [own, other] = new Set(agreed.filter((one) => one.sku === named.sku).map((one) => one.variant))
    const isKnown = own !== undefined && other === undefined
    return { ...line, variant: isKnown ? own : findBySku(shop, named.sku, `lines.${index}.sku`).id }
  })
}

function readBase({ shop, context }: AdminRequest) {
  return { order: pathOrder(context), revision: parseRevision(shop, readIfMatch(context)) }
}

/**
 * Responds to a dry run with the prices of a draft.
 * @throws `conflict` if saving the draft would be refused
 */
async function preview(shop: AppContext, draft: Draft): Promise<JsonResult> {
  const { lines, quote, current, shippingOptions, credited, balance, rejection, conversion, unrouted } =
    await staffOrdersOf(shop).preview(draft)
  if (rejection !== null) throw conflict(rejection.problem, toErrorData(omitUndefined(rejection), 'pending'))
  const currency = conversion ?? shop.node.currency.own()
  return new JsonResult(
    {
      ...serializeItems({ lines, total: quote.total }, currency),
      ...serializeTotals(quote, currency),
      current: serializeCurrentTotals(current, currency),
      shippingOptions: shippingOptions.map((option) => serializeShippingOption(option, currency)),
      unroutedVariants: unrouted && [...new Set(unrouted.map((line) => lines[line]!.variant))],
      credited: serializeMoney(credited, currency),
      balance: serializeMoney(balance, currency),
    },
    {},
  )
}

async function respond(shop: AppContext, id: OrderId, status: number): Promise<JsonResult> {
  const order = await loadOrder(shop, id)
  const body = withHowToPay(shop, order, serializeOrder(order, shop.node.catalog.currency()))
  return new JsonResult(body, { ...orderHeaders(shop, order), Location: `/api/orders/${id}` }, status)
}

async function create(
  { shop, context, staff }: AdminRequest,
  draft: Draft,
  isDryRun = false,
): Promise<JsonResult> {
  requireDraftFields(shop, draft)
  if (isDryRun) return await preview(shop, draft)
  const key = idempotencyKey(context)
  if (key === undefined) throw invalidField('Idempotency-Key', 'missing', 'an order needs an Idempotency-Key')
  const personalKeys = listDeclaredKeys(shop, draft.metadata)
  const complete = { ...(await withPaymentMethod(shop, draft)), ...omitUndefined({ personalKeys }) }
  const { id } = await staffOrdersOf(shop).create(complete, key, staff.name, draft)
  return await respond(shop, id, 201)
}

/**
 * Returns `isOnInvoice` for a request about an existing order. A program that does not know the field must not take
 * an order or its exchange off the invoice, and so out of its customer's debt.
 */
async function keepsInvoice(
  shop: AppContext,
  id: OrderId,
  body: { paymentMethod?: string | undefined; isOnInvoice?: boolean | undefined },
): Promise<true | undefined> {
  requireTransfer(body)
  if (body.isOnInvoice !== undefined) return body.isOnInvoice || undefined
  return (body.paymentMethod ?? 'bank-transfer') === 'bank-transfer'
    ? (await loadOrder(shop, id)).isOnInvoice
    : undefined
}

/** The endpoints that create, edit and exchange orders. */
export const staffOrderRoutes = [
  administrator('orders:write').post('/api/admin/orders', {
    ...draftSpec,
    summary:
      'Create an order with your own prices, once per Idempotency-Key. Its confirmation says how to pay',
    headers: changeHeaders,
    body: createBody,
    findCurrency: ({ shop }, json) => readCurrency(shop, (json as { currency?: unknown } | null)?.currency),
    ...createResponses,
    handler: (request) => {
      const { shop, query } = request
      const { taxExemption, ...body } = request.body
      const exemption = taxExemption && toOrderExemption(taxExemption)
      const read = body.contact && readContact(shop, body.contact)
      if (read !== undefined && read.errors.length > 0) throw invalidAddress(read.errors)
      return create(
        request,
        {
          ...body,
          lines: toLines(shop, body.lines),
          contact: read?.address,
          exemption,
          isOnInvoice: body.isOnInvoice || undefined,
          locale: readLocale(shop, body.locale),
        },
        query.dryRun,
      )
    },
  }),
  administrator('orders:write').put('/api/admin/orders/{id}/lines', {
    ...draftSpec,
    summary: 'Change the items of an order that have not shipped, and its documents. It requires If-Match',
    headers: orderChangeSpec.headers,
    body: editBody,
    response: z.union([orderResponse, previewResponse]),
    handler: async (request) => {
      const { shop, body, query, staff } = request
      const { order, revision } = readBase(request)
      const { lines: agreed } = await loadOrder(shop, order)
      const draft = { ...body, lines: toLines(shop, body.lines, agreed) }
      requireDraftFields(shop, draft)
      if (query.dryRun === true) return await preview(shop, { ...draft, edit: { order } })
      if (revision === undefined)
        throw invalidField('If-Match', 'missing', 'an edit needs the ETag of the order')
      await staffOrdersOf(shop).edit(
        await withPaymentMethod(shop, { ...draft, edit: { order, revision } }),
        staff.name,
      )
      return await respond(shop, order, 200)
    },
  }),
  administrator('orders:write').post('/api/admin/orders/{id}/exchanges', {
    ...draftSpec,
    summary: 'Credit returned items, and create the order that replaces them, once per Idempotency-Key',
    headers: orderChangeSpec.headers.extend(changeHeaders.shape),
    body: exchangeBody,
    ...createResponses,
    handler: async (request) => {
      const { returns, restock, store, settles, lines, ...body } = request.body
      const exchange = { ...readBase(request), lines: returns, restock, store, settles }
      const isOnInvoice = await keepsInvoice(request.shop, exchange.order, body)
      const draft = { ...body, isOnInvoice, lines: toLines(request.shop, lines), exchange }
      return await create(request, draft, request.query.dryRun)
    },
  }),
  administrator('orders:write').put('/api/admin/orders/{id}/payment-method', {
    summary: 'Change how an unpaid order will be paid, and email that to the customer',
    headers: orderChangeSpec.headers,
    problems: orderChangeSpec.problems,
    body: requestObject('PaymentMethodChange', {
      paymentMethod: z.enum(paymentMethodSchema.options),
      isOnInvoice: isOnInvoiceField.describe(
        'With `bank-transfer`. By default, an order on invoice stays so',
      ),
    }),
    response: orderResponse,
    handler: async (request) => {
      const base = readBase(request)
      const { shop, body, staff } = request
      const isOnInvoice = await keepsInvoice(shop, base.order, body)
      await changePaymentMethod(shop, base, toMethodChoice({ isOnInvoice }, body.paymentMethod), staff.name)
      return await respond(shop, base.order, 200)
    },
  }),
  administrator('orders:write').post('/api/admin/orders/{id}/payment-requests', {
    summary: 'Email the customer how to pay what is due',
    headers: changeHeaders,
    response: 'Queued',
    handler: async ({ shop, context }) => {
      const id = pathOrder(context)
      const key = idempotencyKey(context)
      await staffOrdersOf(shop).requestPayment(
        id,
        key === undefined ? key : computeCommandId('pay', [id, key]),
      )
    },
  }),
]
