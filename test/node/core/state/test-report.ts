import { threadId } from 'node:worker_threads'
import type { Report } from '#node/core/state/reports/report.ts'

/**
 * Runs a statement in each of `steps` steps, or until overdue. Returns its last result and the thread's id.
 */
export const testReport: Report<{ sql: string; steps: number }, { rows: unknown[]; threadId: number }> = {
  url: import.meta.url,
  *read(reader, { sql, steps }) {
    for (let step = 1; step < steps; step += 1) {
      reader.all(sql)
      if (yield) break
    }
    return { rows: reader.all(sql), threadId }
  },
}
