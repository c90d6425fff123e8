/** The metadata of orders. What a shopper wrote is personal data. The keys that staff add are private, and are retained. */

import { z } from 'zod'
import { withMetadata } from '../../../crdt/lines.ts'
import { command } from '../../core/log/commands.ts'
import { failed, succeeded } from '../../core/module.ts'
import {
  hasTooManyKeys,
  mergeMetadata,
  metadataPatchSchema,
  tooManyKeys,
  type Metadata,
} from '../../util/metadata.ts'
import { transitionBody } from './order-change.ts'
import type { OrderRecord } from './order.ts'
import type { OrderRows } from './orders-table.ts'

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

function filterKeys(metadata: Metadata, isKept: (key: string) => boolean): Metadata | undefined {
  const entries = Object.entries(metadata).filter(([key]) => isKept(key))
  return entries.length === 0 ? undefined : Object.fromEntries(entries)
}

const metadataBody = z.object({
  ...transitionBody.pick({ order: true, revision: true }).shape,
  metadata: metadataPatchSchema,
})
/** The body of `order.update-metadata`. */
export type MetadataBody = z.infer<typeof metadataBody>

/** Merges staff's patch into an order's metadata. It adds no history entry and no event. */
export const updateOrderMetadata = command('order.update-metadata', {
  level: 1,
  body: metadataBody,
  apply({ orders }: OrderRows, { order: id, revision, metadata: patch }) {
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
  },
})
