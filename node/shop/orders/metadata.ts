/**
 * The metadata of orders. What a shopper wrote is personal data. The keys that staff add are private, and are
 * retained.
 */

import { withMetadata } from '../../../crdt/lines.ts'
import { mergeMetadata, type Metadata } from '../../util/metadata.ts'
import type { OrderRecord } from './order.ts'

/** Returns an order's metadata as staff see it. */
export function getStaffMetadata({
  metadata,
  editedMetadata,
  staffMetadata,
}: OrderRecord): Metadata | undefined {
  if (editedMetadata === undefined && staffMetadata === undefined) return metadata
  return mergeMetadata(metadata, { ...editedMetadata, ...staffMetadata })
}

/** Returns the order with each line's `metadata` on the line, for display. Never store the result. */
export function withLineMetadata(
  order: OrderRecord,
): Omit<OrderRecord, 'lines'> & { lines: (OrderRecord['lines'][number] & { metadata?: Metadata })[] } {
  const { lines, lineMetadata } = order
  if (lineMetadata === undefined) return order
  return { ...order, lines: lines.map((line, index) => withMetadata(line, lineMetadata[index] ?? undefined)) }
}
