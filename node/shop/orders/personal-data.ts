/** Separates an order's personal data from its other fields. */

import { orderDetailFields } from '#crdt/order-details.ts'
import type { OrderIntent } from '#crdt/types.ts'
import type { OrderRecord } from './order.ts'

/**
 * The order fields with personal data. They are stored separately and kept out of command results and
 * digests, so that they can be erased.
 */
const personalFields = [
  ...orderDetailFields,
  'lineMetadata',
  'editedMetadata',
  'tracking',
  'erasure',
] as const
/** The fields of an order that an erasure deletes. */
export type PersonalData = Pick<OrderRecord, (typeof personalFields)[number]>

/** Returns only the personal fields that are set. */
export function pickPersonalData(data: PersonalData): PersonalData {
  const personal: { [field: string]: unknown } = {}
  for (const field of personalFields) if (data[field] !== undefined) personal[field] = data[field]
  return personal
}

/** Returns an order or intent without its personal fields. */
export function omitPersonalData<Order extends OrderRecord | OrderIntent>(order: Order): Order {
  const core: { [field: string]: unknown } = {}
  for (const field of Object.keys(order))
    if (!(personalFields as readonly string[]).includes(field)) core[field] = order[field as keyof Order]
  return core as Order
}
