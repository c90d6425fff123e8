import { hash, randomUUID } from 'node:crypto'
import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import { html } from 'hono/html'
import type { HtmlEscapedString } from 'hono/utils/html'
import { parseOrderNumber } from '../../../node/shop/orders/order-number.ts'
import type { Statement } from '../../../node/shop/withdrawals/withdrawal.ts'
import { isGuest } from '../../../node/util/ids.ts'
import type { AppContext } from '../../core/context.ts'
import { anybody } from '../../core/routes/endpoint.ts'
import { idempotencyKey } from '../../core/routes/input.ts'
import { keyHeader } from '../../core/routes/request-schemas.ts'
import { safeDescription } from '../../core/ui/description/sanitize.ts'
import { toPlainText } from '../../core/ui/forms/typed-text.ts'
import { contentPageHref } from '../content/content-page.ts'
import { findLegalPage, legalPageKinds, legalSetting, offersWithdrawal } from '../content/legal.ts'
import { receiptResponse, statementBody } from './schemas.ts'

/** The acknowledgment of a withdrawal. */
export type Receipt = { readonly id: string; readonly receivedAt: string; readonly statement: Statement }

/** How people name an order in a longer text, the surest way first. A bare number there may be a date or a size. */
const numberPatterns = [
  /\bs ?- ?(\d+)/i,
  /(?:\bs ?(?=\d{6})|#)(\d+)/i,
  /(?:\bno|nr|number|nummer|order|bestellung)[.: ]*(\d+)(?=$|[\s,;)])/i,
]

/** Returns the order number in a text such as `123`, `Order no. 123` or `Order S-000123 of May 3`, or null. */
export function findOrderNumber(typed: string): string | null {
  const text = toPlainText(typed)
  const digits = numberPatterns.map((pattern) => pattern.exec(text)?.[1]).find(Boolean)
  return parseOrderNumber(digits ?? text)
}

/**
 * Records a withdrawal, once per `key` and statement.
 * @throws `too-many-requests`, and what `WithdrawalService.receive` throws
 */
export async function submitWithdrawal(
  shop: AppContext,
  context: Context,
  { items, ...required }: z.output<typeof statementBody>,
  key: string = randomUUID(),
): Promise<Receipt> {
  shop.attempts.count('withdrawalsPerHour', shop.clientIps.of(context))
  const statement = items ? { ...required, items } : required
  const id = `o${hash('sha256', JSON.stringify(['withdrawal', key, statement])).slice(0, 32)}`
  const credentials = shop.auth.tryAuthenticate(context)
  const user = credentials.kind === 'session' ? credentials.claims.user : null
  const receivedAt = await shop.node.withdrawals.receive({
    id,
    statement,
    orderNumber: findOrderNumber(statement.order),
    account: user === null || isGuest(user) ? null : user,
    periodDays: shop.node.settings.read(legalSetting).value.withdrawalDays,
  })
  return { id, receivedAt, statement }
}

const legalResponse = z
  .object({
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
  .openapi('Legal')

/** The store endpoints for consumer law: the legal texts, and the withdrawal function. */
export const withdrawalRoutes = [
  anybody.get('/api/legal', {
    summary: 'Get the shop’s legal texts, and whether it offers the withdrawal function',
    responses: { 200: legalResponse },
    handler: ({ shop: { node, responses } }) => {
      const pages = []
      for (const kind of legalPageKinds) {
        const page = findLegalPage(node, kind)
        if (page === null) continue
        const text = (html`${safeDescription(page.text)}` as HtmlEscapedString).toString()
        pages.push({ kind, title: page.title, path: contentPageHref(page), text })
      }
      return responses.json({ pages, withdrawalFunction: offersWithdrawal(node) })
    },
  }),
  anybody.post('/api/withdrawals', {
    summary:
      'Withdraw from a contract, once per Idempotency-Key. The response does not tell whether the order exists',
    headers: keyHeader,
    body: statementBody,
    responses: { 201: receiptResponse },
    problems: ['too-many-requests', 'conflict', 'no-primary', 'outcome-unknown'],
    handler: async ({ shop, context, body }) =>
      shop.responses.json(await submitWithdrawal(shop, context, body, idempotencyKey(context)), 201),
  }),
]
