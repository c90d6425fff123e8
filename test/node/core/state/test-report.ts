import { threadId } from 'node:worker_threads'
import { readCached } from '#node/core/state/reports/cache.ts'
import type { Report } from '#node/core/state/reports/report.ts'

/**
 * Runs a statement in each of `steps` steps, or until overdue. Returns its last result and the thread's id.
 * With a `stamp`, the result is cached.
 */
export const testReport: Report<
  { sql: string; steps: number; stamp?: string },
  { rows: unknown[]; threadId: number }
> = {
  url: import.meta.url,
  *read(reader, { sql, steps, stamp }) {
    for (let step = 1; step < steps; step += 1) {
      reader.all(sql)
      if (yield) break
    }
    const read = () => reader.all(sql)
    return { rows: stamp ? readCached(reader, sql, stamp, read) : read(), threadId }
  },
}
