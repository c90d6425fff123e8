import { z } from '@hono/zod-openapi'
import { html } from 'hono/html'
import type { HtmlEscapedString } from 'hono/utils/html'
import { legalPageKinds } from '../../../node/shop/content/legal.ts'
import { anybody, writeProblems } from '../../core/routes/endpoint.ts'
import { idempotencyKey } from '../../core/routes/input.ts'
import { keyHeader } from '../../core/routes/request-schemas.ts'
import { responseObject } from '../../core/routes/response-schemas.ts'
import { costs } from '../../core/server/rate-limits/costs.ts'
import { safeDescription } from '../../core/ui/description/sanitize.ts'
import { contentPageHref } from '../../core/ui/format.ts'
import { submitWithdrawal } from './actions.ts'
import { receiptResponse, statementBody } from './schemas.ts'

const legalResponse = responseObject('Legal', {
  pages: z.array(
    z.object({
      kind: z.enum(legalPageKinds),
      title: z.string(),
      path: z.string().describe('Its page in the built-in storefront'),
      text: z.string().describe('Sanitized HTML'),
    }),
  ),
  withdrawalFunction: z.boolean().describe('Whether every page should link to the withdrawal function'),
})

/** The store endpoints for consumer law: the legal texts, and the withdrawal function. */
export const withdrawalRoutes = [
  anybody.get('/api/legal', {
    summary: 'Get the shop’s legal texts, and whether it offers the withdrawal function',
    cost: costs.local,
    responses: { 200: legalResponse },
    handler: ({ shop: { node } }) => {
      const pages = []
      for (const kind of legalPageKinds) {
        const page = node.content.findLegalPage(kind)
        if (page === null) continue
        const text = (html`${safeDescription(page.text)}` as HtmlEscapedString).toString()
        pages.push({ kind, title: page.title, path: contentPageHref(page), text })
      }
      return { pages, withdrawalFunction: node.content.offersWithdrawal() }
    },
  }),
  anybody.post('/api/withdrawals', {
    summary:
      'Withdraw from a contract, once per Idempotency-Key. The response does not tell whether the order exists',
    cost: costs.remote,
    headers: keyHeader,
    body: statementBody,
    responses: { 201: receiptResponse },
    problems: ['too-many-requests', ...writeProblems],
    handler: ({ shop, context, body }) => submitWithdrawal(shop, context, body, idempotencyKey(context)),
  }),
]
