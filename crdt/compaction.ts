/** Compaction of a cart document, and merging of replicas that were compacted at different points. */

import { invalidRequest } from '#util/field-errors.ts'
import type { Tag } from '#util/ids.ts'
import { isKeyedTag, splitDot } from './names.ts'
import { OperationSet } from './operation-set.ts'
import {
  summaryOperation,
  entryOperation,
  forwardedOperation,
  intentOperation,
  tombstoneOperation,
  type Operation,
} from './operations.ts'
import { shortenHash, type Summary } from './summaries.ts'
import { compactedHashesMax, requestKeyHours, retainedKeysMax } from './types.ts'

/**
 * Returns the entry ids (dots) that have a tombstone or a sale, even if the entry itself has not been
 * replicated here yet.
 */
function explicitlyRemovedDots(set: OperationSet): Set<string> {
  const names = [...set.removed, ...set.sold.keys()].filter((name) => !isKeyedTag(name))
  for (const summary of set.summaries.values()) names.push(...summary.removedDots)
  return new Set(names)
}

/**
 * Returns the highest `n` such that this replica has seen all of the writer's cart entries 1 to `n`. For
 * example, entries 1, 2 and 4 give 2. Entry 3 may still be in flight, and compaction must not treat it as
 * removed.
 */
function contiguousCounter(set: OperationSet, writer: string): number {
  let n = 0
  for (const summary of set.summaries.values()) {
    const known = summary.seen.get(writer) ?? 0
    if (known > n && hasLiveEntries(set, summary, writer)) n = known
  }
  const seen = (dot: string): boolean => set.entries.has(dot) || set.isDotRemoved(dot)
  while (seen(`${writer}.${n + 1}`)) n += 1
  return n
}

/**
 * Returns whether `set` knows every cart entry of `writer` that a compaction's summary lists as live (not
 * removed). Compaction writes those entries together with the summary, so a missing entry means that the
 * summary can't be trusted.
 */
function hasLiveEntries(set: OperationSet, summary: Summary, writer: string): boolean {
  for (const dot of summary.live) {
    if (splitDot(dot).writer === writer && !set.entries.has(dot) && !set.isDotRemoved(dot)) return false
  }
  return true
}

/**
 * Returns the tombstones of idempotency keys that survive compaction, so that a late retry can't add a
 * removed entry again. The result maps each key's tag to the hour in which it was first compacted, oldest
 * first. It has at most `retainedKeysMax` tombstones, from the last `requestKeyHours` hours.
 */
function retainedTagTombstones(set: OperationSet, hour: number): Map<string, number> {
  const hours = new Map<string, number>()
  for (const summary of set.summaries.values()) {
    for (const [tag, compactedHour] of summary.removedTags) {
      // Clamp to the current hour, so that a node whose clock is ahead can't make tombstones last longer.
      hours.set(tag, Math.max(hours.get(tag) ?? 0, Math.min(compactedHour, hour)))
    }
  }
  for (const name of [...set.removed, ...set.sold.keys()]) {
    if (!isKeyedTag(name)) continue
    // Delete and set again to move this tombstone to the end of the map, where it is evicted last.
    hours.delete(name)
    hours.set(name, hour)
  }
  // Times are rounded down to the hour, so `<=` is needed to keep each tombstone for the full retention
  // period.
  const recent = [...hours].filter(([, compactedHour]) => hour - compactedHour <= requestKeyHours)
  recent.sort(([, hourA], [, hourB]) => hourA - hourB)
  return new Map(recent.slice(-retainedKeysMax))
}

function limitHashes(names: readonly string[]): string[] {
  return [...new Set(names)].slice(0, compactedHashesMax)
}

/**
 * Returns the operations of the compacted document: a summary of what was dropped, the live entries, pending
 * order intents, and the accounts that a guest's cart was merged into. `before` is the old document id,
 * `documentId` is the new one, and `earlier` lists the cart's previous content hashes.
 */
export function createCompactedOperations(
  set: OperationSet,
  options: { before: string; documentId: string; hour: number; earlier: readonly string[] },
): Operation[] {
  const { before, documentId, hour, earlier } = options
  const seen = new Map<string, number>()
  for (const [writer] of set.writers()) {
    const n = contiguousCounter(set, writer)
    if (n > 0) seen.set(writer, n)
  }
  const isCovered = (dot: string): boolean => (seen.get(splitDot(dot).writer) ?? 0) >= splitDot(dot).n
  const live = set.live()
  const removed = [...set.entries.values()].filter((entry) => set.isRemoved(entry)).map((entry) => entry.dot)
  const summary: Summary = {
    seen,
    live: new Set(live.map((entry) => entry.dot).filter(isCovered)),
    removedDots: new Set([...explicitlyRemovedDots(set), ...removed].filter((dot) => !isCovered(dot))),
    removedTags: retainedTagTombstones(set, hour),
    compactedHashes: limitHashes([
      ...[set.contentHash(), ...earlier].map(shortenHash),
      ...(set.summaries.get(before)?.compactedHashes ?? []),
    ]),
  }
  return [
    summaryOperation(documentId, summary),
    ...live.map(entryOperation),
    ...set.pendingIntents().map(intentOperation),
    ...[...set.forwarded].map(forwardedOperation),
  ]
}

/**
 * Returns whether `target` was created by compacting `other`, or by compacting a later state of `other`. The
 * caller then skips merging `other`, which would reintroduce everything that compaction dropped.
 */
export function isCoveredBySummary(target: OperationSet, documentId: string, other: OperationSet): boolean {
  return target.summaries.get(documentId)?.compactedHashes.includes(shortenHash(other.contentHash())) ?? false
}

/** Returns whether the operation is a tombstone for something that `target` already treats as removed. */
function isRedundantTombstone(target: OperationSet, operation: Operation): boolean {
  if (operation.map !== 'x') return false
  return isKeyedTag(operation.name)
    ? target.isTagRemoved(operation.name as Tag)
    : target.isDotRemoved(operation.name)
}

/**
 * Returns whether `target` lacks the operation.
 * @throws `invalid-request` if `target` has another value for its key, which no correct replica can cause.
 */
function isUnknown(target: OperationSet, operation: Operation): boolean {
  const value = target.getValue(operation.map, operation.key)
  if (value !== undefined && value !== operation.value) {
    throw invalidRequest('not a valid cart update: it conflicts with a recorded operation')
  }
  return value === undefined
}

/**
 * Returns the operations of `source` that `target` lacks, without removed entries. An entry that was removed
 * only by its request id (tag) yields a tombstone for its entry id (dot), so that it can't reappear when the
 * tag's tombstone expires. With `forwarded`, the result includes the marker that names the account a guest's
 * cart was merged into.
 */
export function findMissingOperations(
  target: OperationSet,
  source: OperationSet,
  options: { forwarded: boolean },
): Operation[] {
  const maps = options.forwarded
    ? (['b', 'x', 's', 'i', 'd', 'f'] as const)
    : (['b', 'x', 's', 'i', 'd'] as const)
  const operations = maps.flatMap((name) => [...source.inMap(name)])
  const union = new OperationSet()
  for (const name of ['b', 'x', 's'] as const)
    for (const operation of target.inMap(name)) union.add(operation)
  for (const operation of operations) union.add(operation)
  for (const entry of source.entries.values()) {
    if (!union.isRemoved(entry)) operations.push(entryOperation(entry))
    else if (!union.isDotRemoved(entry.dot)) operations.push(tombstoneOperation(entry.dot))
  }
  return operations.filter(
    (operation) => isUnknown(target, operation) && !isRedundantTombstone(target, operation),
  )
}
