/** The identity of a cart line: its variant and its metadata. */

import { hash } from 'node:crypto'
import type { VariantId } from '#util/ids.ts'
import type { Metadata } from '#util/metadata.ts'

/**
 * The fields that identify a cart line. Two entries with the same variant but different metadata are separate
 * lines.
 */
export type LineKey = { readonly variant: VariantId; readonly metadata?: Metadata | undefined }

/** Hex digits in the id of a line with metadata: 128 bits. */
const lineIdDigits = 32

/**
 * Returns a cart line's id: the variant id if the line has no metadata, and otherwise a hash of the variant
 * id and the metadata.
 */
export function toLineId({ variant, metadata }: LineKey): string {
  if (metadata === undefined) return variant
  return `line_${hash('sha256', JSON.stringify(['line', variant, metadata]), 'hex').slice(0, lineIdDigits)}`
}

/** Returns `fields` with `metadata`, unless that is undefined. */
export function withMetadata<Fields extends object>(
  fields: Fields,
  metadata: Metadata | undefined,
): Fields & { readonly metadata?: Metadata } {
  return metadata === undefined ? fields : { ...fields, metadata }
}

type Sortable = { readonly variant: string; readonly metadata?: Metadata | undefined }

/** Orders lines by variant id, and then by metadata. The line without any comes first. */
export function compareLines(one: Sortable, other: Sortable): number {
  if (one.variant !== other.variant) return one.variant < other.variant ? -1 : 1
  const first = JSON.stringify(one.metadata) ?? ''
  const second = JSON.stringify(other.metadata) ?? ''
  return first < second ? -1 : Number(first > second)
}

/**
 * Combines lines of the same variant, which differ only in metadata. Returns the first line of each variant,
 * with the total quantity of that variant.
 */
export function sumByVariant<Line extends { readonly variant: VariantId; readonly quantity: number }>(
  lines: readonly Line[],
): readonly Line[] {
  if (lines.length <= 1) return lines
  const sums = new Map<VariantId, Line>()
  for (const line of lines) {
    const first = sums.get(line.variant)
    sums.set(line.variant, first ? { ...first, quantity: first.quantity + line.quantity } : line)
  }
  return [...sums.values()]
}
