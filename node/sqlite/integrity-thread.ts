/** The thread of integrity.ts. */
import { constants, setPriority } from 'node:os'
import { parentPort, workerData } from 'node:worker_threads'
import Database from 'better-sqlite3'
import { assert } from '../kit/faults.ts'
import type { IntegrityReport } from './integrity.ts'

function findDamage(file: string): string | null {
  const database = new Database(file, { readonly: true })
  try {
    const sql = "SELECT name FROM sqlite_schema WHERE type = 'table' AND sql NOT LIKE 'CREATE VIRTUAL%'"
    // One table at a time, because the write-ahead log can't restart while a statement reads.
    const table = (database.prepare(sql).pluck().all() as string[]).find(
      (name) => database.pragma(`integrity_check("${name}")`, { simple: true }) !== 'ok',
    )
    return table === undefined ? null : `damaged: table ${table} or one of its indexes is not well formed`
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException
    // An index on json_extract can't be checked against a row that is no longer JSON.
    if (/^SQLITE_(CORRUPT|NOTADB)/.test(code) || message === 'malformed JSON') return `damaged (${message})`
    throw new Error(`${file}: ${message}`, { cause: error })
  } finally {
    database.close()
  }
}

// On a busy machine shoppers and votes go first. Only Linux has a priority for each thread; elsewhere it is the whole node's.
if (process.platform === 'linux') setPriority(0, constants.priority.PRIORITY_BELOW_NORMAL)
assert(parentPort !== null, 'this file is started as a thread')
const report: IntegrityReport = (workerData as string[]).flatMap((file) => {
  const reason = findDamage(file)
  return reason === null ? [] : [{ file, reason }]
})
parentPort.postMessage(report)
