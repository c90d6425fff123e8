/**
 * Detects that a cluster's Raft log has forked into two histories (two different sequences of entries). That
 * can happen when a host runs from a snapshot or a clone of its disk, which has the same cluster id and
 * reuses the same terms and indexes. To tell histories apart, each term gets a random id, called its
 * generation, like the generation identifiers of DRBD and the entries of Couchbase's failover log.
 */

import { z } from 'zod'
import { text } from './id-schemas.ts'
import type { LogIndex } from './ids.ts'

type Entry = { readonly index: LogIndex; readonly kind: string; readonly data: string }

/**
 * The maximum number of generations (random ids of Raft terms) that are stored for one log: enough for one
 * election a day for five years.
 */
export const generationsMax = 2_000

/**
 * A placeholder generation (term id) for a log's oldest Raft terms, if they were stored without a random id.
 * Without the placeholder, a fork of the log within those terms would go unnoticed.
 */
const unnamedGeneration = { id: '0'.repeat(16), index: 0 }

/**
 * Validates a generation: the random id of a Raft term, which is stored as the data of the term's first
 * (no-op) entry.
 */
export const generationIdSchema = text().regex(/^[0-9a-f]{16}$/)

/** Validates a list of generations, oldest first. */
export const generationsSchema = z
  .array(z.object({ id: generationIdSchema, index: z.int().min(0) }))
  .max(generationsMax)
  .readonly()

/**
 * The generations (random ids of Raft terms) of a log, oldest first, each with the index of the term's first
 * entry.
 */
export type Generations = z.infer<typeof generationsSchema>

/**
 * Appends the generations (random ids of Raft terms) that begin in `entries`. Returns the same object if no
 * term begins there.
 */
export function extendGenerations(generations: Generations, entries: readonly Entry[]): Generations {
  const first = entries.filter(({ kind, data }) => kind === 'noop' && data !== '')
  if (first.length === 0) return generations
  const isUpgrade = generations.length === 0 && first[0]!.index > 1
  const earlier = isUpgrade ? [unnamedGeneration] : generations
  return [...earlier, ...first.map(({ data, index }) => ({ id: data, index }))].slice(-generationsMax)
}

/**
 * Returns the generation (the random id of the Raft term) in which the entry at `index` was written, or null
 * if the entry is older than all known generations.
 */
export function findGeneration(generations: Generations, index: LogIndex): string | null {
  return generations.findLast((generation) => generation.index <= index)?.id ?? null
}

/**
 * Compares two logs by their generations (random ids of Raft terms). Returns the last index up to which they
 * agree, or Infinity if their last generation is the same. A log that ends at or before this index is a
 * prefix of the other log.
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
