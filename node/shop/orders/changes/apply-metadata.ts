import type { ApplyOutcome } from '#node/core/log/outcome.ts'
import { failed, succeeded } from '#node/core/module.ts'
import { getStaffMetadata, splitMetadata } from '#node/shop/orders/metadata.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { hasTooManyKeys, mergeMetadata, tooManyKeys } from '#util/metadata.ts'
import type { MetadataBody } from './order-change.ts'
import { checkRevision, noSuchOrder } from './outcome.ts'

/** Merges staff's patch into an order's metadata. */
export function applyMetadata(
  { orders }: OrderRows,
  { order: id, revision, metadata: patch, personalKeys }: MetadataBody,
): ApplyOutcome<null> {
  const order = orders.get(id)
  if (order === null) return noSuchOrder
  const outdated = checkRevision(order, revision)
  if (outdated !== null) return outdated
  const merged = mergeMetadata(getStaffMetadata(order), patch) ?? {}
  if (hasTooManyKeys(merged))
    return failed('invalid-request', tooManyKeys, { errors: [{ path: 'metadata', message: tooManyKeys }] })
  orders.setMetadata({ ...order, ...splitMetadata(order, merged, personalKeys) })
  return succeeded(null)
}
