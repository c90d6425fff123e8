/** The schemas and the serializer of withdrawals. */

import { z } from '@hono/zod-openapi'
import { sumBy } from 'es-toolkit/math'
import type { Context } from 'hono'
import type { EventFormat } from '#http/core/events.ts'
import { listLimitDefault } from '#http/core/limits.ts'
import { pathId } from '#http/core/routes/input.ts'
import { emailField, createLimitSchema, requestObject } from '#http/core/routes/request-schemas.ts'
import { responseObject } from '#http/core/routes/response-schemas.ts'
import type { Setting, ShopEvent } from '#node/api.ts'
import { orderLinesMax } from '#node/shop/carts/cart.ts'
import type { returnsModule } from './node/module.ts'
import { findOutcome } from './node/returns.ts'
import {
  requestedItemSchema,
  returnItemSchema,
  statementLengthsMax,
  type Withdrawal,
  withdrawalIdSchema,
  withdrawalKindSchema,
  withdrawalsPerPageMax,
  withdrawalEventTypes,
} from './node/withdrawal.ts'

const statusSchema = z.enum(['open', 'resolved'])

/** What a consumer declares. */
export const statementBody = requestObject('WithdrawalStatement', {
  name: z.string().trim().min(1).max(statementLengthsMax.name),
  email: emailField.describe('Where the receipt goes'),
  order: z
    .string()
    .trim()
    .min(1)
    .max(statementLengthsMax.order)
    .describe('The order number, or any other text that identifies the contract'),
  items: z
    .string()
    .trim()
    .max(statementLengthsMax.items)
    .optional()
    .describe('The part of the order that is withdrawn. Leave it out for all of it'),
})

/** The longest address for returns, in characters. */
export const addressLengthMax = 1_000
/** The settings of returns. */
export const returnSettingsFields = {
  days: z
    .int()
    .min(0)
    .max(365)
    .describe('For how long after delivery or pickup a return is offered. 0 is never'),
  address: z.string().trim().min(1).max(addressLengthMax).describe('Where to send the parcel, as plain text'),
}
/** The setting of returns. Its name is stored, so it never changes. */
export const returnsSetting: Setting<{ days: number; address: string }> = {
  name: 'returns',
  schema: z.object(returnSettingsFields),
  initial: { days: 0, address: '' },
}

/** The items that a customer wants to return. */
export const returnBody = requestObject('ReturnRequest', {
  items: z
    .array(z.strictObject(requestedItemSchema.shape))
    .min(1)
    .max(orderLinesMax)
    .refine(
      (items) => new Set(items.map(({ line }) => line)).size === items.length,
      'must name each line once',
    ),
})

/** Why staff decline a return. */
export const declineBody = requestObject('ReturnDecline', {
  message: z.string().trim().min(1).max(statementLengthsMax.reply),
})

/** A return, as its customer and staff see it. */
export const returnResponse = responseObject('Return', {
  id: z.string(),
  state: z.enum(['requested', 'completed', 'declined']),
  outcome: z
    .enum(['settled', 'declined', 'closed', 'cancelled'])
    .optional()
    .describe('How it has ended. Only `settled` means that all its units were refunded or exchanged'),
  message: z.string().optional().describe('Why staff have declined it'),
  arrivedAt: z.iso
    .datetime()
    .optional()
    .describe('When staff marked its parcel as arrived, before settling it'),
  items: z.array(
    z.object({
      ...returnItemSchema.omit({ credits: true }).shape,
      settled: z.int().describe('The units that were refunded or exchanged'),
    }),
  ),
})

/** Returns a return's `state` in the API, in which a closed or canceled return is `completed` too. */
function getReturnState({ resolvedAt, return: request }: Withdrawal) {
  if (resolvedAt === null) return 'requested'
  return request?.isDeclined ? 'declined' : 'completed'
}

/** Serializes a withdrawal's return, if it is one. */
export function serializeReturn(withdrawal: Withdrawal): z.input<typeof returnResponse> | undefined {
  const items = withdrawal.return?.items.map(({ credits, ...item }) => ({
    ...item,
    settled: sumBy(credits, (credit) => credit.quantity),
  }))
  return (
    items && {
      id: withdrawal.id,
      state: getReturnState(withdrawal),
      outcome: findOutcome(withdrawal) ?? undefined,
      message: withdrawal.statement?.reply,
      arrivedAt: withdrawal.return?.arrivedAt,
      items,
    }
  )
}

const statementResponse = z.object({
  locale: z.string().optional().describe('The language of the form, unless it is the shop’s own'),
  name: z.string(),
  email: z.string(),
  order: z.string(),
  items: z.string().optional(),
})

/** The acknowledgment of a withdrawal. It says nothing about the order. */
export const receiptResponse = responseObject('WithdrawalReceipt', {
  id: z.string(),
  receivedAt: z.iso.datetime(),
  statement: statementResponse,
})

/** A withdrawal as staff see it. */
export const withdrawalResponse = responseObject('Withdrawal', {
  id: z.string(),
  receivedAt: z.iso.datetime(),
  status: statusSchema,
  resolvedAt: z.iso.datetime().nullable(),
  statement: statementResponse.nullable().describe('Unverified. Null if it was erased'),
  order: z
    .object({ id: z.string(), number: z.string() })
    .nullable()
    .describe('The order with the statement’s number and email, or the one that staff assigned'),
  late: z.boolean().describe('Whether it probably arrived after the withdrawal period'),
  receipt: z
    .enum(['full', 'short', 'none'])
    .describe('What to mail: the statement, no text that the sender typed, or nothing'),
  return: returnResponse.optional().describe('Set if the customer has selected items of the order'),
})

/** Serializes a withdrawal for staff and integrations. */
export function serializeWithdrawal(withdrawal: Withdrawal): z.input<typeof withdrawalResponse> {
  const { id, receivedAt, resolvedAt, order, isLate, receipt } = withdrawal
  const status = resolvedAt === null ? 'open' : 'resolved'
  // The reply is in `return`.
  const statement = withdrawal.statement ? { ...withdrawal.statement, reply: undefined } : null
  return {
    id,
    receivedAt,
    status,
    resolvedAt,
    statement,
    order,
    late: isLate,
    receipt,
    return: serializeReturn(withdrawal),
  }
}

const idPattern = /^o[0-9a-f]{32}$/

/** The query of a list of withdrawals. */
export const withdrawalsQuery = z.object({
  status: statusSchema.optional(),
  kind: withdrawalKindSchema
    .optional()
    .describe('Only returns, or only the statements of the withdrawal form'),
  order: z.string().regex(idPattern, 'not an order id').optional().describe('The id of an order'),
  limit: createLimitSchema(withdrawalsPerPageMax, listLimitDefault),
  cursor: z.string().regex(idPattern, 'not a cursor').optional(),
})

/** A change of a withdrawal. */
export const withdrawalPatchBody = requestObject('WithdrawalPatch', {
  status: statusSchema.optional(),
  orderNumber: z.string().max(200).nullable().optional().describe('Assigns this order, or none'),
})

/**
 * Returns the withdrawal id in the path.
 * @throws `not-found` if it is malformed
 */
export function pathWithdrawal(context: Context, parameter = 'id'): string {
  return pathId(context, parameter, (raw) => withdrawalIdSchema.parse(raw), 'withdrawal')
}

/** The `data` of the `withdrawal.*` events. */
export const withdrawalEvents: EventFormat<ShopEvent<typeof returnsModule>> = {
  subject: 'withdrawal',
  types: withdrawalEventTypes,
  fields: { withdrawal: withdrawalResponse.optional().describe('Its current state') },
  serialize: ({ withdrawal }) => ({ withdrawal: withdrawal && serializeWithdrawal(withdrawal) }),
}
