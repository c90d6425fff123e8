/**
 * Tells two histories of one cluster apart. A snapshot or a clone of a disk has the same cluster id, and
 * reuses its terms and indexes. So each term also gets a random id, like the generation identifiers of DRBD
 * and the entries of Couchbase's failover log.
 */

import { z } from 'zod'
import { text } from './id-schemas.ts'
import type { LogIndex } from './ids.ts'

type Entry = { readonly index: LogIndex; readonly kind: string; readonly data: string }

/** The most generations that a history remembers: one election a day for five years. */
export const generationsMax = 2_000

/** Stands for the terms of 1.0.0-rc.2, which have no id. Without it, a fork among them would not show. */
const unnamedGeneration = { id: '0'.repeat(16), index: 0 }

/** Validates the id of a generation, which is the data of its term's no-op entry. */
export const generationIdSchema = text().regex(/^[0-9a-f]{16}$/)

/** Validates a list of generations, oldest first. */
export const generationsSchema = z
  .array(z.object({ id: generationIdSchema, index: z.int().min(0) }))
  .max(generationsMax)
  .readonly()

/** The terms of a log, oldest first, each with the index of its first entry. */
export type Generations = z.infer<typeof generationsSchema>

/** Returns the generations after more entries. It is the same object if none of them begins one. */
export function extendGenerations(generations: Generations, entries: readonly Entry[]): Generations {
  const first = entries.filter(({ kind, data }) => kind === 'noop' && data !== '')
  if (first.length === 0) return generations
  const isUpgrade = generations.length === 0 && first[0]!.index > 1
  const earlier = isUpgrade ? [unnamedGeneration] : generations
  return [...earlier, ...first.map(({ data, index }) => ({ id: data, index }))].slice(-generationsMax)
}

/** Returns the id of the generation that has written an index, or null if it is older than all. */
export function findGeneration(generations: Generations, index: LogIndex): string | null {
  return generations.findLast((generation) => generation.index <= index)?.id ?? null
}

/**
 * Returns the last index at which two histories agree, or Infinity if their last generation is the same. A
 * log that ends at or before this index is a prefix of the other history.
 */
export function findForkIndex(one: Generations, other: Generations): LogIndex {
  if (one.length === 0 || other.length === 0) return Infinity
  const knownFrom = Math.max(one[0]!.index, other[0]!.index)
  const findFirstUnshared = (own: Generations, others: Generations): LogIndex => {
    const shared = new Set(others.map(({ id }) => id))
    return own.find(({ id, index }) => index >= knownFrom && !shared.has(id))?.index ?? Infinity
  }
  return Math.min(findFirstUnshared(one, other), findFirstUnshared(other, one)) - 1
}
