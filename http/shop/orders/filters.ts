/** The filters of the staff's lists and exports of orders. */

import { z } from '@hono/zod-openapi'
import type { Staff } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { queryTextLengthMax } from '#http/core/limits.ts'
import { pageQuery, flagSchema } from '#http/core/routes/request-schemas.ts'
import { resolvePeriod } from '#http/core/ui/i18n/days.ts'
import { choiceFields } from '#http/shop/quotes/schemas.ts'
import { orderPaymentSchema } from '#node/shop/orders/order.ts'
import { orderStatusSchema } from '#node/shop/orders/parts.ts'
import { openOrdersSchema, type OrderPageQuery } from '#node/shop/orders/requests.ts'
import { toStoredEmail } from '#util/email.ts'
import { idSchema, omitUndefined } from '#util/id-schemas.ts'
import { parseUserId } from '#util/ids.ts'
import { requirePermission } from './permissions.ts'

/** A bound of a period, for `resolvePeriod`. */
const dayOrTimeSchema = z
  .union([z.iso.date(), z.iso.datetime({ offset: true })], 'not an RFC 3339 date or timestamp')
  .openapi({
    type: 'string',
    description: 'An RFC 3339 timestamp, or a date: its start in the shop’s time zone',
  })
/** The filters for orders. An order must match all that are given. */
export const orderFilterQuery = z.object({
  status: orderStatusSchema.optional(),
  payment: orderPaymentSchema.optional(),
  open: openOrdersSchema
    .optional()
    .describe(
      'Only open orders. `paid` includes free ones, and `to-ship` also those paid on delivery or on invoice. ' +
        'An order with `holds` is only in `on-hold` and `any`. ' +
        '`shipped-unpaid` has shipped orders with an amount due, and `unresolved` the shipped, ' +
        'canceled and refunded ones that are disputed or overshipped, or have a repayment due, a ' +
        'possible duplicate, or the hold `inconsistent` or `ended-early`. `awaiting-return` has the orders with `awaitedReturns`, and `last-units` ' +
        'the unpaid orders of shoppers that hold units of a sold-out variant, with or without `holds`. ' +
        '`to-ship` leaves out an order that only waits for a download',
    ),
  review: z.literal('true').optional().describe('Only the orders that await review after a restore'),
  undeliverable: z
    .literal('true')
    .optional()
    .describe('Only the open orders with a pre-ordered download that was deleted'),
  overdue: z
    .literal('true')
    .optional()
    .describe('Only the orders on invoice that are unpaid after their `dueDate`'),
  user: idSchema(parseUserId).optional().openapi({ type: 'string' }),
  email: z
    .string()
    .min(1)
    .max(254)
    .overwrite(toStoredEmail)
    .optional()
    .describe('The whole address, ignoring case'),
  number: z.string().min(1).max(40).optional().describe('The exact order number'),
  discount: choiceFields.discountCode.describe(
    'The code of a discount code or a promotion. It needs the permission `discounts:read`. ' +
      'A short or empty page may still have a `next`',
  ),
  shippingMethod: z.string().min(1).max(200).optional().describe('The exact name of the shipping method'),
  pickup: z
    .enum(['to-collect', 'ready', 'none'])
    .optional()
    .describe(
      '`ready` has the orders with `awaitsPickup`, and `to-collect` also the open pickups. ' +
        '`none` leaves out all pickups',
    ),
  q: z
    .string()
    .min(1)
    .max(queryTextLengthMax)
    .optional()
    .describe(
      'Words that must each be part of the number, contact, note, metadata, ' +
        'a tracking number, a title or a SKU, ignoring case and accents. ' +
        'An order’s whole email address, number or tracking number is matched only as a whole. ' +
        '`123` lists S-000123 first. A short or empty page may still have a `next`',
    ),
  from: dayOrTimeSchema.optional(),
  to: dayOrTimeSchema.optional(),
  sort: z.enum(['newest', 'oldest']).optional().describe('Default: newest'),
})
/** The query of the admin's order list. */
export const adminOrdersQuery = pageQuery.extend({ ...orderFilterQuery.shape, local: flagSchema.optional() })

type OrderListParams = Omit<z.output<typeof adminOrdersQuery>, 'local'>

/**
 * Converts the parameters of an order list request to an order query. Dates are days in the shop's time zone.
 * @throws `forbidden` if `staff` filter by a discount but may not read discounts, and so could guess codes
 */
export function toOrderQuery(
  { i18n }: AppContext,
  { sort, review, undeliverable, overdue, ...query }: OrderListParams,
  staff?: Staff,
): OrderPageQuery {
  if (staff && query.discount !== undefined) requirePermission(staff, 'discounts:read')
  return {
    ...omitUndefined(query),
    ...resolvePeriod(query, i18n.timeZone),
    ...(sort === 'oldest' && { oldest: true }),
    ...(review && { review: true }),
    ...(overdue && { overdue: true }),
    ...(undeliverable && { undeliverable: true }),
  }
}
