import type { z } from 'zod'
import type { OrderPageQuery } from '../../../node/shop/orders/order.ts'
import { omitUndefined } from '../../../node/util/id-schemas.ts'
import type { AppContext } from '../../core/context.ts'
import { resolvePeriod } from '../../core/ui/i18n/days.ts'
import type { orderFilterQuery } from './schemas.ts'

type OrderListParams = z.output<typeof orderFilterQuery> &
  Pick<OrderPageQuery, 'limit'> & { cursor?: string | undefined }

/** Converts the parameters of an order list request to an order query. Dates are days in the shop's time zone. */
export function toOrderQuery(
  { i18n, node }: AppContext,
  { sort, review, ...query }: OrderListParams,
): OrderPageQuery {
  return {
    ...omitUndefined(query),
    ...resolvePeriod(query, i18n.timeZone),
    ...(sort === 'oldest' ? { oldest: true } : {}),
    ...(review === undefined ? {} : { review: true }),
    hasProvider: node.payments.hasProvider,
  }
}
