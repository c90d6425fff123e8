/** Runs SQLite's integrity check in a thread. It reads every page, and compares every index with its table. */
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { DamagedDatabase } from '../kit/faults.ts'

/** The message of the thread: one entry for each damaged file. */
export type IntegrityReport = readonly { readonly file: string; readonly reason: string }[]

/**
 * Checks database files while they are in use, and returns the damage that it finds. No file may be swapped meanwhile.
 *
 * @throws if a file can't be read for another reason, such as an I/O error.
 */
export async function findDamage(files: readonly string[]): Promise<DamagedDatabase[]> {
  const thread = new Worker(new URL('./integrity-thread.ts', import.meta.url), { workerData: files })
  const [report] = (await once(thread, 'message')) as [IntegrityReport]
  return report.map(({ file, reason }) => new DamagedDatabase(file, reason))
}
