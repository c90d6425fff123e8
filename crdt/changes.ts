/** Translates edits and order outcomes into CRDT operations. */

import { SoukError, assert } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { parseVariantId, type OrderId, type Tag } from '#util/ids.ts'
import { sumMetadataSizeBytes } from '#util/metadata.ts'
import { hashEdit } from './hash.ts'
import { compareLines, toLineId, type LineKey } from './lines.ts'
import { writerPattern } from './names.ts'
import type { OperationSet } from './operation-set.ts'
import {
  outcomeOperation,
  entryOperation,
  tombstoneOperation,
  soldOperation,
  type Operation,
} from './operations.ts'
import {
  cartEntriesMax,
  cartMetadataSizeBytesMax,
  quantityMax,
  type CartEdit,
  type OrderOutcome,
  type RequestKey,
} from './types.ts'

function checkEdit(edit: CartEdit): void {
  if (edit.kind === 'clear') return
  parseVariantId(edit.variant)
  if (edit.kind === 'remove') return
  const least = edit.kind === 'add' ? 1 : 0
  if (!Number.isInteger(edit.quantity) || edit.quantity < least || edit.quantity > quantityMax)
    throw invalidRequest(`quantity must be a whole number from ${least} to ${quantityMax}`)
}

/**
 * Returns the tag (request id) for an edit with an idempotency key, or null if the edit is a retry.
 * @throws `key-reused` if the key was used for another edit
 */
function newTag(set: OperationSet, edit: CartEdit, key: RequestKey): Tag | null {
  assert(key.operationHash === hashEdit(edit), 'a request key must have been made from its own edit')
  const seen = set.getEditHashes(key.keyHash)
  if (seen.includes(key.operationHash)) return null
  if (seen.length > 0)
    throw new SoukError('key-reused', 'this Idempotency-Key was used for another change of the cart')
  return `k:${key.keyHash}${key.operationHash}` as Tag
}

/**
 * Returns the tombstones for the cart entries that an edit removes or replaces. Each entry gets two
 * tombstones, for its entry id (dot) and its request id (tag), because a retry on another node re-creates the
 * entry with a new dot but the same tag.
 */
function createTombstones(set: OperationSet, edit: CartEdit): Operation[] {
  if (edit.kind === 'add') return []
  const line = edit.kind === 'clear' ? null : toLineId(edit)
  const seen = set.live().filter((entry) => line === null || toLineId(entry) === line)
  return [...new Set(seen.flatMap((entry) => [entry.dot, entry.tag]))].map(tombstoneOperation)
}

/** @throws `too-large` if a new line would exceed the cart's limit on metadata */
function checkMetadataFits(set: OperationSet, line: LineKey): void {
  if (line.metadata === undefined) return
  const { lines } = set.checkout()
  if (lines.some((known) => compareLines(known, line) === 0)) return
  if (sumMetadataSizeBytes([...lines, line]) > cartMetadataSizeBytesMax)
    throw new SoukError('too-large', `a cart holds at most ${cartMetadataSizeBytesMax} bytes of metadata`)
}

/**
 * Returns the operations of a shopper's edit; none for a retry or a no-op. Throws like `CartDocument.edit`.
 */
export function createEditOperations(
  set: OperationSet,
  edit: CartEdit,
  writer: string,
  key: RequestKey | undefined,
): Operation[] {
  assert(writerPattern.test(writer), 'a writer is made by writerId')
  checkEdit(edit)
  const tag = key === undefined ? undefined : newTag(set, edit, key)
  if (tag === null) return []
  const operations = createTombstones(set, edit)
  if (edit.kind === 'add' || (edit.kind === 'set' && edit.quantity > 0)) {
    if (set.live().length >= cartEntriesMax) throw new SoukError('too-large', 'the cart is full')
    checkMetadataFits(set, edit)
    const dot = set.nextDot(writer)
    const kind = edit.kind === 'add' ? 'a' : 's'
    const { variant, quantity, metadata } = edit
    operations.push(entryOperation({ dot, kind, variant, quantity, tag: tag ?? (dot as Tag), metadata }))
  } else if (tag !== undefined) {
    operations.push(tombstoneOperation(tag))
  }
  return operations
}

/**
 * Returns the operations that record an order's outcome. A placed order's cart entries are marked sold and
 * removed. A refused order's entries become visible again, except those that other orders bought.
 */
export function createOutcomeOperations(
  set: OperationSet,
  order: OrderId,
  outcome: OrderOutcome,
): Operation[] {
  const recorded = outcomeOperation(order, outcome)
  switch (outcome.status) {
    case 'placed': {
      const tags = new Set(outcome.tags)
      const intents = set.getIntents(order).filter((intent) => intent.tags.every((tag) => tags.has(tag)))
      const carried = [...set.entries.values()].filter((entry) => tags.has(entry.tag))
      const dots = new Set([
        ...carried.map((entry) => entry.dot),
        ...intents.flatMap((intent) => intent.dots),
      ])
      return [
        recorded,
        ...[...tags].map((tag) => soldOperation(tag, order)),
        ...[...dots].map(tombstoneOperation),
      ]
    }
    case 'refused': {
      const sold = Object.entries(outcome.soldTags ?? {}) as [Tag, OrderId][]
      return [recorded, ...sold.map(([tag, by]) => soldOperation(tag, by))]
    }
    case 'cancelled':
      return [recorded]
  }
}

/**
 * Returns the operations that mark cart entries as sold, by request id (tag). Skips entries that compaction
 * has already dropped, so that reporting the same sale a second time adds nothing.
 */
export function createSoldOperations(set: OperationSet, order: OrderId, tags: readonly Tag[]): Operation[] {
  const isCompacted = (tag: Tag): boolean =>
    !set.removed.has(tag) && !set.sold.has(tag) && (set.isTagRemoved(tag) || isRemovedUnkeyedTag(set, tag))
  return tags.filter((tag) => !isCompacted(tag)).map((tag) => soldOperation(tag, order))
}

function isRemovedUnkeyedTag(set: OperationSet, tag: Tag): boolean {
  return !tag.startsWith('k:') && set.isDotRemoved(tag)
}
