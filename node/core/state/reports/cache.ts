/** Keeps what the steps of reports have computed, so that the next report reads only the rows that changed. */

import { LruMap } from '#util/lru.ts'

/** The most characters of JSON that a cache holds. That is enough for about 60,000 orders. */
export const cacheLengthMax = 32 * 2 ** 20

type Entry = { readonly stamp: string; readonly value: unknown }

/** The cache of each database, by its reader. */
const caches = new WeakMap<object, LruMap<string, Entry>>()

/**
 * Returns the value of `key`, and computes it unless it was last computed with the same `stamp`. The stamp
 * must change with every row that the value depends on. The value must be plain data without personal data,
 * because an erasure does not reach it. The caller must not change it.
 */
export function readCached<Value>(reader: object, key: string, stamp: string, compute: () => Value): Value {
  const cache = caches.getOrInsertComputed(reader, () => new LruMap(cacheLengthMax))
  const entry = cache.get(key)
  if (entry?.stamp === stamp) return entry.value as Value
  const value = compute()
  cache.set(key, { stamp, value }, stamp.length + JSON.stringify(value).length)
  return value
}

/** Forgets all values of a database. */
export function clearCache(reader: object): void {
  caches.delete(reader)
}
