import { hash, randomUUID } from 'node:crypto'
import { z } from '@hono/zod-openapi'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { getLocaleToStore } from '#http/core/languages.ts'
import { formatPages } from '#http/core/routes/responses.ts'
import { findOrderNumber } from '#http/shop/orders/typed-number.ts'
import { legalSetting } from '#node/shop/content/legal.ts'
import { invalidField } from '#util/field-errors.ts'
import { isGuest, type OrderId } from '#util/ids.ts'
import { type Statement, withdrawalsPerPageMax } from './node/withdrawal.ts'
import { statementBody, serializeWithdrawal, withdrawalPatchBody } from './schemas.ts'
import { withdrawalsOf } from './service.ts'

/** The acknowledgment of a withdrawal. */
export type Receipt = { readonly id: string; readonly receivedAt: string; readonly statement: Statement }

/**
 * Records a withdrawal: a consumer's notice that they withdraw from a purchase. Submitting the same statement
 * with the same idempotency `key` again returns the same withdrawal.
 * @throws `too-many-requests`, and the errors of `withdrawals.receive`
 */
export async function submitWithdrawal(
  { shop, context }: AppRequest,
  { items, ...required }: z.output<typeof statementBody>,
  key: string = randomUUID(),
): Promise<Receipt> {
  shop.attempts.count('withdrawalsPerHour', shop.clientIps.of(context))
  const statement = items ? { ...required, items } : required
  const id = `o${hash('sha256', JSON.stringify(['withdrawal', key, statement])).slice(0, 32)}`
  const credentials = shop.auth.tryAuthenticate(context)
  const user = credentials.kind === 'session' ? credentials.claims.user : null
  const receivedAt = await withdrawalsOf(shop).receive({
    id,
    statement: { ...statement, locale: getLocaleToStore(shop) },
    orderNumber: findOrderNumber(statement.order),
    account: user === null || isGuest(user) ? null : user,
    periodDays: shop.node.settings.read(legalSetting).value.withdrawalDays,
  })
  return { id, receivedAt, statement }
}

async function requireOrderId({ node }: AppContext, typed: string): Promise<OrderId> {
  const order = await node.orders.findByNumber(findOrderNumber(typed))
  if (order === undefined) throw invalidField('orderNumber', 'there is no order with this number')
  return order.id
}

/**
 * Changes a withdrawal.
 * @throws `invalid-request` for an unknown order, and what `withdrawals.update` throws
 */
export async function changeWithdrawal(
  shop: AppContext,
  id: string,
  { status, orderNumber }: z.output<typeof withdrawalPatchBody>,
): Promise<void> {
  const order = typeof orderNumber === 'string' ? await requireOrderId(shop, orderNumber) : orderNumber
  await withdrawalsOf(shop).update(id, {
    order,
    isResolved: status && status === 'resolved',
    periodDays: shop.node.settings.read(legalSetting).value.withdrawalDays,
  })
}

/** Streams all withdrawals as JSON Lines, newest first. */
export async function exportWithdrawals({ shop, context }: AppRequest): Promise<Response> {
  const read = (cursor?: string) => withdrawalsOf(shop).list({ limit: withdrawalsPerPageMax, cursor })
  const texts = formatPages(
    await read(),
    read,
    ({ id }) => id,
    (item) => `${JSON.stringify(serializeWithdrawal(item))}\n`,
  )
  return shop.responses.file(context, 'withdrawals', 'jsonl', texts)
}
