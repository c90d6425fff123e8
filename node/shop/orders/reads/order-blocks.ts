import { readCached } from '#node/core/state/reports/cache.ts'
import type { Reader } from '#node/core/state/reports/report.ts'
import type { LogIndex } from '#util/ids.ts'

/** Every change of an order's items or money raises its `changed_index`, and so this sum. */
const stampSql = `SELECT CAST(sum(changed_index) AS TEXT) FROM orders NOT INDEXED
  WHERE log_index IN (SELECT value FROM json_each(?))`

/**
 * Returns what a report computes from a block of orders, and caches it until one of those orders changes.
 * `name` tells the computations apart. `compute` gets the log indexes as a JSON array.
 */
export function readOrderBlock<Value>(
  reader: Reader,
  name: string,
  indexes: readonly LogIndex[],
  compute: (list: string) => Value,
): Value {
  const list = JSON.stringify(indexes)
  const stamp = `${list} ${reader.oneValue<string>(stampSql, list)}`
  return readCached(reader, `${name} ${indexes[0]}`, stamp, () => compute(list))
}
