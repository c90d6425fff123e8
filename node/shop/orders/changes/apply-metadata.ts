import type { ApplyOutcome } from '../../../core/log/outcome.ts'
import { failed, succeeded } from '../../../core/module.ts'
import { hasTooManyKeys, mergeMetadata, tooManyKeys, type Metadata } from '../../../util/metadata.ts'
import { getStaffMetadata } from '../metadata.ts'
import type { OrderRows } from '../orders-table.ts'
import type { MetadataBody } from './order-change.ts'

function filterKeys(metadata: Metadata, isKept: (key: string) => boolean): Metadata | undefined {
  const entries = Object.entries(metadata).filter(([key]) => isKept(key))
  return entries.length === 0 ? undefined : Object.fromEntries(entries)
}

/**
 * Merges staff's patch into an order's metadata. A key that the shopper sent stays personal data, whatever
 * its value.
 */
export function applyMetadata(
  { orders }: OrderRows,
  { order: id, revision, metadata: patch }: MetadataBody,
): ApplyOutcome<null> {
  const order = orders.get(id)
  if (order === null) return failed('not-found', 'no such order')
  if (revision !== undefined && revision !== order.history.length)
    return failed('precondition-failed', 'the order has changed since', { status: order.status })
  const merged = mergeMetadata(getStaffMetadata(order), patch) ?? {}
  if (hasTooManyKeys(merged))
    return failed('invalid-request', tooManyKeys, { errors: [{ path: 'metadata', message: tooManyKeys }] })
  const sent = order.metadata ?? {}
  orders.setMetadata({
    ...order,
    metadata: filterKeys(sent, (key) => Object.hasOwn(merged, key)),
    editedMetadata: filterKeys(merged, (key) => Object.hasOwn(sent, key) && sent[key] !== merged[key]),
    staffMetadata: filterKeys(merged, (key) => !Object.hasOwn(sent, key)),
  })
  return succeeded(null)
}
