/** The schemas and the serializer of withdrawals. */

import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import type { EventFormat } from '#http/core/events.ts'
import { listLimitDefault } from '#http/core/limits.ts'
import { pathId } from '#http/core/routes/input.ts'
import { emailField, createLimitSchema, requestObject } from '#http/core/routes/request-schemas.ts'
import { responseObject } from '#http/core/routes/response-schemas.ts'
import type { ShopEvent } from '#node/api.ts'
import type { withdrawalsModule } from './node/module.ts'
import {
  statementLengthsMax,
  type Withdrawal,
  withdrawalIdSchema,
  withdrawalsPerPageMax,
  withdrawalEventTypes,
} from './node/withdrawal.ts'

const statusSchema = z.enum(['open', 'resolved'])
const typed = (lengthMax: number) => z.string().trim().max(lengthMax)

/** What a consumer declares. */
export const statementBody = requestObject('WithdrawalStatement', {
  name: typed(statementLengthsMax.name).min(1),
  email: emailField.describe('Where the receipt goes'),
  order: typed(statementLengthsMax.order)
    .min(1)
    .describe('The order number, or any other text that identifies the contract'),
  items: typed(statementLengthsMax.items)
    .optional()
    .describe('The part of the order that is withdrawn. Leave it out for all of it'),
})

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
})

/** Serializes a withdrawal for staff and integrations. */
export function serializeWithdrawal(withdrawal: Withdrawal): z.input<typeof withdrawalResponse> {
  const { id, receivedAt, resolvedAt, statement = null, order, isLate, receipt } = withdrawal
  const status = resolvedAt === null ? 'open' : 'resolved'
  return { id, receivedAt, status, resolvedAt, statement, order, late: isLate, receipt }
}

const idPattern = /^o[0-9a-f]{32}$/

/** The query of a list of withdrawals. */
export const withdrawalsQuery = z.object({
  status: statusSchema.optional(),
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
export function pathWithdrawal(context: Context): string {
  return pathId(context, 'id', (raw) => withdrawalIdSchema.parse(raw), 'withdrawal')
}

/** The `data` of the `withdrawal.*` events. */
export const withdrawalEvents: EventFormat<ShopEvent<typeof withdrawalsModule>> = {
  subject: 'withdrawal',
  types: withdrawalEventTypes,
  fields: { withdrawal: withdrawalResponse.optional().describe('Its current state') },
  serialize: ({ withdrawal }) => ({ withdrawal: withdrawal && serializeWithdrawal(withdrawal) }),
}
