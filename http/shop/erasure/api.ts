/** Erasure of personal data. The email is sent in the body because proxies log URLs. */

import { z } from '@hono/zod-openapi'
import { administrator } from '#http/core/routes/endpoint.ts'
import { writeProblems } from '#http/core/routes/problems.ts'
import { responseObject } from '#http/core/routes/response-schemas.ts'
import { openOrdersListedMax, type ErasureReport } from '#node/shop/erasure/erasure.ts'
import { businessSchema } from '#node/shop/orders/unfinished-business.ts'
import { erasureBody, erasePerson, findPerson, previewErasure } from './actions.ts'

const erasureReportSchema = responseObject('Erasure', {
  account: z.string().nullable().describe('The id of the account with this email'),
  formerAccounts: z
    .array(z.string())
    .describe('Accounts that had this email before. They lose only this previous address'),
  closedOrders: z.int().describe('Orders whose personal data is erased immediately'),
  openOrders: z.int().describe('Orders whose personal data is erased when their unfinished business ends'),
  pending: z
    .array(
      z.object({
        id: z.string(),
        number: z.string().nullable(),
        waitsFor: z.array(businessSchema).optional().describe('The order’s unfinished business'),
      }),
    )
    .describe(`The oldest ${openOrdersListedMax} of \`openOrders\``),
  unpaid: z
    .array(z.object({ id: z.string(), number: z.string().nullable() }))
    .describe(
      `The oldest ${openOrdersListedMax} of \`closedOrders\` for which the customer still owes money`,
    ),
  withdrawals: z.int().describe('The withdrawals whose statement has this email'),
  giftCards: z
    .int()
    .describe('The gift cards and store credit that lose this email. They keep their balances'),
  isSubscriber: z.boolean().describe('Whether the mailing list has this email, in any status'),
  isMember: z.boolean().describe('Whether a customer group lists this email'),
  records: z.int().describe('The personal records and queued emails of extensions'),
  invoices: z.int().describe('The invoices and credit notes of these orders'),
  invoicesRetainedUntil: z
    .string()
    .nullable()
    .describe('The last day on which one of them keeps the name and address. Null if none does'),
})

/**
 * Serializes an erasure report. `withdrawals`, `giftCards` and `isSubscriber` come from optional modules, but
 * are part of the API, so a shop without those modules returns 0 and false.
 */
function serializeReport({ rowsByModule, ...report }: ErasureReport) {
  const { withdrawals = 0, subscribers = 0, groups = 0, 'gift-cards': giftCards = 0 } = rowsByModule
  return { ...report, withdrawals, giftCards, isSubscriber: subscribers > 0, isMember: groups > 0 }
}

/** The endpoints that preview and perform an erasure. Operators only. */
export const erasureRoutes = [
  administrator('customers:erase').post('/api/admin/erasures/preview', {
    summary: 'Preview an erasure, without changing anything',
    body: erasureBody,
    response: erasureReportSchema,
    problems: ['not-found', 'conflict', 'no-primary'],
    handler: async ({ shop, body }) =>
      serializeReport(await previewErasure(shop, await findPerson(shop, body))),
  }),
  administrator('customers:erase').post('/api/admin/erasures', {
    summary: 'Erase the account and the personal data in all orders of a person. Idempotent',
    body: erasureBody,
    response: erasureReportSchema,
    problems: ['not-found', ...writeProblems],
    handler: async ({ shop, staff, body }) =>
      serializeReport(await erasePerson(shop, staff, await findPerson(shop, body))),
  }),
]
