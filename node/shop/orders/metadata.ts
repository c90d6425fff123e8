/**
 * The metadata of orders. Values that the shopper sent are personal data, and so are the values of custom
 * fields that an extension declares. Both are erased with the customer. Other keys that staff add are hidden
 * from the shopper, and survive an erasure.
 */

import { z } from 'zod'
import { withMetadata } from '#crdt/lines.ts'
import { text } from '#util/id-schemas.ts'
import { mergeMetadata, metadataKeyLengthMax, metadataKeysMax, type Metadata } from '#util/metadata.ts'
import type { OrderRecord, OrderLine } from './order.ts'

/**
 * The metadata keys that are custom fields declared by an extension, and so hold personal data. The command
 * lists them, because the primary may not run that extension.
 */
export const personalKeysSchema = z.array(text().max(metadataKeyLengthMax)).max(metadataKeysMax).optional()

/** Returns an order's metadata as staff see it. */
export function getStaffMetadata({
  metadata,
  editedMetadata,
  staffMetadata,
}: OrderRecord): Metadata | undefined {
  if (editedMetadata === undefined && staffMetadata === undefined) return metadata
  return mergeMetadata(metadata, { ...editedMetadata, ...staffMetadata })
}

/**
 * Splits an order's merged metadata (`all`) into the three fields that store it. A key stays personal data if
 * the shopper sent it, or if it was ever among the `personalKeys`, even after staff change its value.
 */
export function splitMetadata(
  { metadata: sent = {}, editedMetadata }: Pick<OrderRecord, 'metadata' | 'editedMetadata'>,
  all: Metadata = {},
  personalKeys: readonly string[] = [],
): Pick<OrderRecord, 'metadata' | 'editedMetadata' | 'staffMetadata'> {
  const personal = new Set([...Object.keys({ ...sent, ...editedMetadata }), ...personalKeys])
  return {
    metadata: filterKeys(sent, (key) => Object.hasOwn(all, key)),
    editedMetadata: filterKeys(all, (key) => personal.has(key) && sent[key] !== all[key]),
    staffMetadata: filterKeys(all, (key) => !personal.has(key)),
  }
}

function filterKeys(metadata: Metadata, isKept: (key: string) => boolean): Metadata | undefined {
  const entries = Object.entries(metadata).filter(([key]) => isKept(key))
  return entries.length === 0 ? undefined : Object.fromEntries(entries)
}

/** Returns the order with each line's `metadata` on the line, for display. Never store the result. */
export function withLineMetadata(
  order: OrderRecord,
): Omit<OrderRecord, 'lines'> & { lines: (OrderLine & { metadata?: Metadata })[] } {
  const { lines, lineMetadata } = order
  if (lineMetadata === undefined) return order
  return { ...order, lines: lines.map((line, index) => withMetadata(line, lineMetadata[index] ?? undefined)) }
}
