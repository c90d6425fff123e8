import type { Layout } from '#node/core/state/layout.ts'
import { CorruptDatabaseError } from '#util/errors.ts'
import { Thread } from '#util/thread.ts'

/**
 * A database file to check. `runningDigests` names the stored digests to recompute from its rows and compare.
 */
export type IntegrityJob = { readonly file: string; readonly runningDigests?: Layout['runningDigests'] }
/** The worker thread's result: one entry per corrupt file. */
export type IntegrityReport = readonly { readonly file: string; readonly reason: string }[]

/**
 * Runs SQLite's integrity check on live files in a worker thread and returns the corruption found. It reads
 * every page and compares every index with its table. The files must not be replaced meanwhile.
 * @throws If a file can't be read for another reason, such as an I/O error.
 */
export async function findDamage(jobs: readonly IntegrityJob[]): Promise<CorruptDatabaseError[]> {
  const url = new URL('./integrity-thread.ts', import.meta.url)
  const report = await new Thread<typeof jobs, IntegrityReport>(url).call(jobs)
  return report.map(({ file, reason }) => new CorruptDatabaseError(file, reason))
}
