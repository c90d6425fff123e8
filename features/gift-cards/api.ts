/** The endpoints of gift cards, for tills, for staff and for shoppers. */

import { z } from '@hono/zod-openapi'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { administrator, anybody, type AdminRequest } from '#http/core/routes/endpoint.ts'
import { idempotencyKey, check } from '#http/core/routes/input.ts'
import { createMoneyCodec, encode, moneyResponse, priceBody, inCurrency } from '#http/core/routes/money.ts'
import { lookupProblems } from '#http/core/routes/problems.ts'
import { emailField, flagSchema, keyHeader, requestObject } from '#http/core/routes/request-schemas.ts'
import { createListSchema, responseObject } from '#http/core/routes/response-schemas.ts'
import { mapPage } from '#http/core/routes/responses.ts'
import { settingEndpoints } from '#http/core/routes/setting-endpoints.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { cardCodeField } from '#http/shop/carts/gift-cards.ts'
import { readAuthorship } from '#http/shop/orders/api/changes.ts'
import { orderChangeSpec, pathOrder, referenceBody } from '#http/shop/orders/schemas.ts'
import { respondWithOrder } from '#http/shop/orders/serializers.ts'
import { giftCardSetting } from '#node/shop/catalog/gift-cards.ts'
import { requireFound } from '#util/errors.ts'
import { orderIdSchema } from '#util/id-schemas.ts'
import { priceAmountMax } from '#util/money.ts'
import {
  issueCard,
  pathCard,
  payWithCard,
  replaceCardCode,
  requireCard,
  cardsQuery,
  type CardWithCode,
} from './actions.ts'
import { findByCode } from './guesses.ts'
import { giftCardSchema, movementSchema, type GiftCard } from './node/gift-card.ts'
import { giftCardsOf } from './service.ts'

const path = '/api/admin/gift-cards'
const sharedFields = {
  currency: z.string(),
  order: z.string().optional(),
  amount: moneyResponse,
  balance: moneyResponse,
}
const cardResponse = responseObject('GiftCard', {
  ...giftCardSchema.pick({
    issuedAt: true,
    status: true,
    origin: true,
    last4: true,
    recipient: true,
    sendAt: true,
  }).shape,
  ...sharedFields,
  id: z.string(),
})
const cardWithCodeResponse = cardResponse.extend({
  code: z
    .string()
    .optional()
    .describe('Absent if you have chosen the code, and for a retry once it was used or replaced'),
})
const movementResponse = responseObject('GiftCardMovement', {
  ...movementSchema.shape,
  ...sharedFields,
  card: z.string(),
})
const balanceResponse = cardResponse.pick({ last4: true, status: true, currency: true, balance: true })

const codeBody = requestObject('GiftCardCode', { code: cardCodeField })
const positivePrice = priceBody.extend({ amount: priceBody.shape.amount.min(1) })
const positiveMoney = createMoneyCodec(positivePrice)
const movementFields = {
  reference: referenceBody.describe('Your own id, such as a receipt’s number. It makes retries idempotent'),
  amount: positiveMoney,
  note: movementSchema.shape.note,
}

function toJson<Schema extends z.ZodType<{ readonly currency: string }>>(
  { node }: AppContext,
  schema: Schema,
  value: z.output<Schema>,
) {
  return encode(schema, value, node.currency.resolve(value.currency))
}
const serializeCard = (shop: AppContext, card: GiftCard) => toJson(shop, cardResponse, card)

function serializeWithCode(shop: AppContext, { card, code }: CardWithCode) {
  return { ...serializeCard(shop, card), code: code ?? undefined }
}

/** Returns the handler that adds the body's amount to a card, or takes it off if `sign` is -1. */
function move(reason: 'spent' | 'returned' | 'corrected', sign = 1) {
  return async ({ shop, context, staff, body }: AdminRequest<z.ZodObject<typeof movementFields>>) => {
    const movement = await giftCardsOf(shop).move({
      ...body,
      id: pathCard(context),
      reason,
      amount: sign * body.amount,
      by: staff.name,
    })
    return toJson(shop, movementResponse, movement)
  }
}
const moveSpec = {
  findCurrency: async ({ shop, context }: AppRequest) =>
    shop.node.currency.resolve((await giftCardsOf(shop).get(pathCard(context))).currency),
  body: requestObject('NewGiftCardMovement', movementFields),
  response: movementResponse,
  problems: ['not-found', 'gift-card-changed', 'key-reused', 'no-primary', 'outcome-unknown'],
} as const

/** The endpoints for tills and staff. */
export const adminGiftCardRoutes = [
  ...settingEndpoints('/api/admin/gift-card-settings', giftCardSetting, {
    get: { permission: 'settings:read', summary: 'Get the gift card settings' },
    put: {
      permission: 'settings:write',
      summary: 'Confirm that the shop’s cards are multi-purpose vouchers',
    },
    name: 'GiftCardSettings',
    fields: { isMultiPurpose: z.boolean() },
  }),
  administrator('finances:read').get(path, {
    summary: 'List gift cards, newest first. Give at most one filter',
    query: cardsQuery.extend({
      email: emailField.optional(),
      last4: z.string().max(4).toUpperCase().optional(),
      order: orderIdSchema.optional(),
      guessable: flagSchema
        .optional()
        .describe('Only the imported cards whose codes count up, and should be replaced'),
    }),
    response: createListSchema(cardResponse),
    problems: ['no-primary'],
    handler: async ({ shop, query: { guessable, ...query } }) => {
      const page = await giftCardsOf(shop).list({
        ...query,
        findsShortCodes: true,
        isGuessable: guessable || undefined,
      })
      return mapPage(page, (card) => serializeCard(shop, card))
    },
  }),
  administrator('payments:write').post(path, {
    summary: 'Issue a gift card that was paid for elsewhere, such as at a till',
    body: requestObject('NewGiftCard', {
      ...movementFields,
      // The amount names the card's currency, so only the handler can convert it.
      amount: positivePrice,
      email: emailField.optional().describe('Where to send the new code'),
      code: cardCodeField.optional().describe('The code of a printed card. By default Souk makes one'),
    }),
    response: cardWithCodeResponse,
    problems: ['key-reused', 'conflict', 'no-primary', 'outcome-unknown'],
    handler: async ({ shop, staff, body: { amount: money, ...rest } }) => {
      const currency = shop.node.currency.findOffered(money.currency) ?? shop.node.currency.own()
      const { amount } = check(
        z.object({ amount: inCurrency(positiveMoney, currency) }),
        { amount: money },
        'body',
      )
      const card = { ...rest, amount, currency: currency.code }
      return serializeWithCode(shop, await issueCard({ shop, staff }, card))
    },
  }),
  administrator('finances:read').post(`${path}/lookup`, {
    summary: 'Find a gift card by its code. Changes nothing',
    body: codeBody,
    response: cardResponse,
    problems: lookupProblems,
    handler: async ({ shop, body }) => serializeCard(shop, (await requireCard(shop, body.code)).card),
  }),
  administrator('finances:read').get(`${path}/{id}`, {
    summary: 'Get a gift card',
    response: cardResponse,
    problems: lookupProblems,
    handler: async ({ shop, context }) => serializeCard(shop, await giftCardsOf(shop).get(pathCard(context))),
  }),
  administrator('finances:read').get(`${path}/{id}/movements`, {
    summary: 'List a gift card’s movements, newest first',
    query: cardsQuery,
    response: createListSchema(movementResponse),
    problems: lookupProblems,
    handler: async ({ shop, context, query }) => {
      const card = await giftCardsOf(shop).get(pathCard(context))
      return mapPage(await giftCardsOf(shop).listMovements({ ...query, card: card.id }), (movement) =>
        toJson(shop, movementResponse, movement),
      )
    },
  }),
  administrator('payments:write').post(`${path}/{id}/debits`, {
    ...moveSpec,
    summary: 'Pay with a gift card at a till',
    handler: move('spent', -1),
  }),
  administrator('payments:write').post(`${path}/{id}/returns`, {
    ...moveSpec,
    summary: 'Put money back on a gift card at a till',
    handler: move('returned'),
  }),
  administrator('gift-cards:write').post(`${path}/{id}/corrections`, {
    ...moveSpec,
    summary: 'Correct a gift card’s balance. A negative amount is taken off',
    body: requestObject('GiftCardCorrection', {
      ...movementFields,
      amount: createMoneyCodec(
        priceBody.extend({
          amount: z.int().min(-priceAmountMax).max(priceAmountMax).refine(Boolean, 'must not be 0'),
        }),
      ),
    }),
    handler: move('corrected'),
  }),
  administrator('gift-cards:write').post(`${path}/{id}/replace`, {
    summary: 'Give a gift card a new code, once per Idempotency-Key. Its earlier codes stop working',
    headers: keyHeader,
    body: requestObject('GiftCardReplacement', { email: emailField.optional().describe('Where to send it') }),
    isBodyOptional: true,
    response: cardWithCodeResponse,
    handler: async ({ shop, context, staff, body }) => {
      const replaced = await replaceCardCode(
        { shop, staff },
        pathCard(context),
        body,
        idempotencyKey(context),
      )
      return serializeWithCode(shop, replaced)
    },
  }),
  administrator('gift-cards:write').post(`${path}/{id}/close`, {
    summary: 'Close a gift card, and take its balance off. Idempotent',
    response: cardResponse,
    handler: async ({ shop, context, staff }) => {
      const id = pathCard(context)
      await giftCardsOf(shop).close({ id, by: staff.name })
      return serializeCard(shop, await giftCardsOf(shop).get(id))
    },
  }),
  administrator('payments:write').post('/api/admin/orders/{id}/gift-card-payments', {
    ...orderChangeSpec,
    summary: 'Pay as much as possible of what is due with a gift card, once per Idempotency-Key',
    headers: orderChangeSpec.headers.extend(keyHeader.shape),
    body: codeBody,
    problems: [...orderChangeSpec.problems, 'gift-card-changed'],
    handler: async (request) => {
      const { shop, context, body } = request
      const payment = { order: pathOrder(context), ...readAuthorship(request) }
      return respondWithOrder(request, await payWithCard(shop, body.code, payment, idempotencyKey(context)))
    },
  }),
]

/** The endpoint with which a shopper checks a balance. */
export const balanceRoute = anybody.post('/api/gift-cards/balance', {
  summary: 'Get the balance of a gift card. Changes nothing',
  cost: costs.remote,
  body: codeBody,
  response: balanceResponse,
  problems: ['not-found', 'too-many-requests', 'no-primary'],
  handler: async (request) => {
    const { card } = await findByCode(request, undefined, request.body.code)
    return toJson(request.shop, balanceResponse, requireFound(card, 'no gift card has this code'))
  },
})
