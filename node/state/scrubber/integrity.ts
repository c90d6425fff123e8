/** Checks the databases of a node in a thread, without the help of other members. */
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { DamagedDatabase } from '../../kit/faults.ts'

/** A database file. `checksDigests`: it is `shop.db`, and its orders and accounts are compared with their running digests. */
export type IntegrityJob = { readonly file: string; readonly checksDigests?: boolean }
/** The message of the thread: one entry for each damaged file. */
export type IntegrityReport = readonly { readonly file: string; readonly reason: string }[]

/**
 * Runs SQLite's integrity check on files that are in use, and returns the damage that it finds. The check reads every page, and
 * compares every index with its table. No file may be swapped meanwhile.
 *
 * @throws if a file can't be read for another reason, such as an I/O error.
 */
export async function findDamage(jobs: readonly IntegrityJob[]): Promise<DamagedDatabase[]> {
  const thread = new Worker(new URL('./integrity-thread.ts', import.meta.url), { workerData: jobs })
  const [report] = (await once(thread, 'message')) as [IntegrityReport]
  return report.map(({ file, reason }) => new DamagedDatabase(file, reason))
}
