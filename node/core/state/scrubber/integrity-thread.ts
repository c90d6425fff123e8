/** The worker thread that runs the integrity check. */

import Database from 'better-sqlite3'
import { limitPageCache } from '#node/core/sqlite/open.ts'
import type { RunningDigestSpec } from '#node/core/state/layout.ts'
import { closing } from '#util/closing.ts'
import { RunningDigest, emptyDigest } from '#util/digest.ts'
import { lowerThreadPriority, serve } from '#util/thread.ts'
import type { IntegrityJob, IntegrityReport } from './integrity.ts'

function matchesDigest(database: Database.Database, { stored, tables }: RunningDigestSpec): boolean {
  const digest = new RunningDigest()
  for (const [table, toText] of Object.entries(tables))
    for (const row of database.prepare<[], never>(`SELECT * FROM ${table}`).iterate()) {
      try {
        digest.add(toText(row))
      } catch {
        // `toText` throws if the row's JSON is corrupt or lacks a field. That counts as a digest mismatch.
        return false
      }
    }
  return digest.toDigest() === (database.prepare(stored).pluck().get() ?? emptyDigest)
}

async function check(
  database: Database.Database,
  { runningDigests = {} }: IntegrityJob,
): Promise<string | null> {
  const sql = "SELECT name FROM sqlite_schema WHERE type = 'table'"
  // Checking `sqlite_schema` also checks the freelist.
  const tables = ['sqlite_schema', ...(database.prepare(sql).pluck().all() as string[])]
  // Check one table at a time, because a long read transaction keeps the WAL from being reset.
  const table = tables.find(
    (name) => database.pragma(`integrity_check("${name}")`, { simple: true }) !== 'ok',
  )
  if (table !== undefined) return `damaged: table ${table} or one of its indexes is not well formed`
  for (const [name, url] of Object.entries(runningDigests)) {
    const { runningDigest } = (await import(url)) as { runningDigest: RunningDigestSpec }
    if (!database.transaction(matchesDigest)(database, runningDigest))
      return `damaged: the rows of its ${name} don't match their digest`
  }
  return null
}

async function findDamage(job: IntegrityJob): Promise<string | null> {
  using database = closing(new Database(job.file, { readonly: true }))
  try {
    limitPageCache(database)
    return await check(database, job)
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException
    // "malformed JSON" also means corruption: SQLite throws it when an index on `json_extract` reads a
    // damaged row.
    if (/^SQLITE_(CORRUPT|NOTADB)/.test(code) || message === 'malformed JSON') return `damaged (${message})`
    throw new Error(`${job.file}: ${message}`, { cause: error })
  }
}

lowerThreadPriority()
await serve(async (jobs: readonly IntegrityJob[]) => {
  const report: IntegrityReport[number][] = []
  for (const job of jobs) {
    const reason = await findDamage(job)
    if (reason !== null) report.push({ file: job.file, reason })
  }
  return report
})
