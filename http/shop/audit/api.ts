import { z } from '@hono/zod-openapi'
import type { AppContext } from '#http/core/context.ts'
import { queryTextLengthMax } from '#http/core/limits.ts'
import { administrator } from '#http/core/routes/endpoint.ts'
import { pageQuery } from '#http/core/routes/request-schemas.ts'
import { createListSchema, responseObject, timeField } from '#http/core/routes/response-schemas.ts'
import { resolvePeriod } from '#http/core/ui/i18n/days.ts'
import { orderFilterQuery } from '#http/shop/orders/filters.ts'
import type { AuditPage } from '#node/shop/audit/entry.ts'

/** The query of the audit log. */
export const auditQuery = pageQuery.extend({
  q: z
    .string()
    .max(queryTextLengthMax)
    .optional()
    .describe(
      'Words that must each be part of the actor’s name, the action, the subject or a change. ' +
        'A short or empty page may still have a `next`',
    ),
  type: z.string().min(1).max(40).optional().describe('The noun of the action, such as `order`'),
  ...orderFilterQuery.pick({ from: true, to: true }).shape,
})

const entryResponse = responseObject('AuditEntry', {
  at: timeField,
  actor: z.object({
    kind: z
      .string()
      .describe(
        '`person`, `key`, `admin-token`, `anonymous` for a failed login, `extension`, ' +
          'or `job` for an import or the end of a sale',
      ),
    name: z.string(),
    id: z.string().optional(),
  }),
  action: z.string().describe('`NOUN.VERB`, such as `order.refunded` or `export.downloaded`'),
  subject: z.string().describe('An order’s number, a handle, a code, or the name of a setting or an export'),
  subjectId: z.string().optional(),
  changes: z
    .array(z.object({ field: z.string(), before: z.string().nullable(), after: z.string().nullable() }))
    .describe('Amounts are in minor units. Both values are null for a secret, and for personal data'),
})

/**
 * Returns a page of the audit log. Dates are days in the shop's time zone.
 * @throws `invalid-request`, `no-primary`
 */
export async function listEntries(
  { node, i18n }: AppContext,
  query: z.output<typeof auditQuery>,
): Promise<AuditPage> {
  return await node.audit.list({ ...query, ...resolvePeriod(query, i18n.timeZone) })
}

/** The endpoint that searches the audit log. */
export const auditRoutes = [
  administrator('audit:read').get('/api/admin/audit-log', {
    summary: 'List who has changed or exported what, newest first',
    query: auditQuery,
    response: createListSchema(entryResponse),
    problems: ['no-primary'],
    handler: async ({ shop, query }) => {
      const { items, next } = await listEntries(shop, query)
      return { items, next }
    },
  }),
]
