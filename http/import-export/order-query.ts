import type { z } from 'zod'
import type { OrderPageQuery } from '../../node/shop/orders/order.ts'
import { omitUndefined } from '../../node/util/id-schemas.ts'
import type { orderFilterQuery } from '../common/request-schemas.ts'

type OrderListParams = z.output<typeof orderFilterQuery> &
  Pick<OrderPageQuery, 'limit'> & { cursor?: string | undefined }

/** Converts the parameters of an order list request to an order query. */
export function toOrderQuery({ sort, ...query }: OrderListParams): OrderPageQuery {
  return { ...omitUndefined(query), ...(sort === 'oldest' ? { oldest: true } : {}) }
}
