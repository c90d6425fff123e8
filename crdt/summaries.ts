import { invalidDocument } from './encoding.ts'
import { dotPattern, keyedTagPattern, splitDot } from './names.ts'
import { compactedHashesMax } from './types.ts'

/** What a compacted document remembers of the operations that compaction dropped. */
export type Summary = {
  /**
   * Version vector. It maps each writer (one run of a node) to a number `n`, which means that the writer's
   * cart entries 1 to `n` have all been seen. A seen entry that is not in `live` has been removed.
   */
  readonly seen: ReadonlyMap<string, number>
  readonly live: ReadonlySet<string>
  /** The ids of removed entries that the version vector `seen` does not cover. */
  readonly removedDots: ReadonlySet<string>
  /** Tombstones of idempotency keys, each with the hour (since 1970) in which it was compacted. */
  readonly removedTags: ReadonlyMap<string, number>
  /** Shortened content hashes of the compacted document and of its predecessors, newest first. */
  readonly compactedHashes: readonly string[]
}

const shortHashPattern = /^[0-9a-f]{16}$/

/** Shortens a content hash to 16 hex digits (64 bits), enough to distinguish the versions of one cart. */
export function shortenHash(contentHash: string): string {
  return contentHash.slice(0, 16)
}

/** Joins ids with spaces, which is smaller than a JSON array with its quotes and commas. */
function formatNames(names: Iterable<string>): string {
  return [...names].sort().join(' ')
}

function parseNames(raw: unknown, pattern: RegExp): string[] {
  if (typeof raw !== 'string') throw invalidDocument('summary')
  const names = raw === '' ? [] : raw.split(' ')
  if (!names.every((name) => pattern.test(name))) throw invalidDocument('summary')
  return names
}

/** Serializes a summary as canonical JSON. */
export function formatSummary(summary: Summary): string {
  const byHour = new Map<number, string[]>()
  for (const [tag, hour] of summary.removedTags) byHour.set(hour, [...(byHour.get(hour) ?? []), tag.slice(2)])
  const hours = [...byHour].sort(([a], [b]) => a - b)
  return JSON.stringify([
    formatNames([...summary.seen].map(([writer, n]) => `${writer}.${n}`)),
    formatNames(summary.live),
    formatNames(summary.removedDots),
    // Tombstones of idempotency keys stay in order of removal, so that the oldest are evicted first.
    hours.map(([hour, tags]) => [hour, tags.join(' ')]),
    summary.compactedHashes.join(' '),
  ])
}

function parseRemovedTags(raw: unknown): Map<string, number> {
  const tags = new Map<string, number>()
  if (!Array.isArray(raw)) throw invalidDocument('summary')
  for (const pair of raw as unknown[]) {
    if (!Array.isArray(pair)) throw invalidDocument('summary')
    const [hour, names] = pair as unknown[]
    if (!Number.isSafeInteger(hour) || (hour as number) < 0 || typeof names !== 'string')
      throw invalidDocument('summary')
    const parsed = parseNames(names === '' ? '' : `k:${names.replaceAll(' ', ' k:')}`, keyedTagPattern)
    for (const tag of parsed) tags.set(tag, hour as number)
  }
  return tags
}

/**
 * Parses a summary.
 * @throws `invalid-request` unless the text is exactly what `formatSummary` writes.
 */
export function parseSummary(text: string): Summary {
  const raw: unknown = JSON.parse(text)
  if (!Array.isArray(raw) || raw.length !== 5) throw invalidDocument('summary')
  const [seen, live, removedDots, removedTags, compactedHashes] = raw as unknown[]
  const summary: Summary = {
    seen: new Map(parseNames(seen, dotPattern).map((name) => [splitDot(name).writer, splitDot(name).n])),
    live: new Set(parseNames(live, dotPattern)),
    removedDots: new Set(parseNames(removedDots, dotPattern)),
    removedTags: parseRemovedTags(removedTags),
    compactedHashes: parseNames(compactedHashes, shortHashPattern),
  }
  if (summary.compactedHashes.length > compactedHashesMax) throw invalidDocument('summary')
  if (formatSummary(summary) !== text) throw invalidDocument('summary')
  return summary
}

/** Returns whether a compaction's summary records the cart entry with the id `dot` as removed. */
export function isRemovedInSummary(summary: Summary, dot: string): boolean {
  if (summary.removedDots.has(dot)) return true
  const { writer, n } = splitDot(dot)
  return (summary.seen.get(writer) ?? 0) >= n && !summary.live.has(dot)
}
