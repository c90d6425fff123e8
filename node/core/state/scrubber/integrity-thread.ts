/** The worker thread that runs the integrity check. */
import { constants, setPriority } from 'node:os'
import { parentPort, workerData } from 'node:worker_threads'
import Database from 'better-sqlite3'
import type { AccountRecord, Address } from '../../../shop/accounts/account.ts'
import { accountText, addressText, guestLinkText } from '../../../shop/accounts/digest.ts'
import { RunningDigest, emptyDigest } from '../../../util/digest.ts'
import { assert } from '../../../util/errors.ts'
import type { UserId } from '../../../util/ids.ts'
import { orderText } from '../../../shop/orders/digest.ts'
import type { OrderRecord } from '../../../shop/orders/order.ts'
import type { IntegrityJob, IntegrityReport } from './integrity.ts'

/** The union of the columns that the digests read. */
type Row = { json: string; id: string; account: UserId; guest: UserId }

/** For each running digest: the query for its stored value, and the text that a row of each table adds to it. */
const digests = {
  orders: {
    stored: "SELECT value ->> 'digest' FROM meta WHERE key = 'orders_digest'",
    tables: { orders: ({ json }: Row) => orderText(JSON.parse(json) as OrderRecord) },
  },
  accounts: {
    stored: "SELECT value ->> '$' FROM meta WHERE key = 'accounts_digest'",
    tables: {
      accounts: ({ json }: Row) => accountText(JSON.parse(json) as AccountRecord),
      addresses: ({ account, id, json }: Row) =>
        addressText(account, { ...(JSON.parse(json) as Address), id }),
      adopted_guests: ({ guest, account }: Row) => guestLinkText(guest, account),
    },
  },
}

function matchesDigest(database: Database.Database, name: keyof typeof digests): boolean {
  const { stored, tables } = digests[name]
  const digest = new RunningDigest()
  for (const [table, toText] of Object.entries(tables))
    for (const row of database.prepare<[], Row>(`SELECT * FROM ${table}`).iterate()) {
      try {
        digest.add(toText(row))
      } catch {
        // The row's JSON is corrupt or lacks a field.
        return false
      }
    }
  return digest.toDigest() === (database.prepare(stored).pluck().get() ?? emptyDigest)
}

function check(database: Database.Database, checksDigests: boolean): string | null {
  const sql = "SELECT name FROM sqlite_schema WHERE type = 'table' AND sql NOT LIKE 'CREATE VIRTUAL%'"
  // Checking `sqlite_schema` also checks the freelist.
  const tables = ['sqlite_schema', ...(database.prepare(sql).pluck().all() as string[])]
  // One table at a time, because a long read transaction keeps the WAL from being reset.
  const table = tables.find(
    (name) => database.pragma(`integrity_check("${name}")`, { simple: true }) !== 'ok',
  )
  if (table !== undefined) return `damaged: table ${table} or one of its indexes is not well formed`
  if (!checksDigests) return null
  const matches = database.transaction(matchesDigest)
  const rows = (['orders', 'accounts'] as const).find((name) => !matches(database, name))
  return rows === undefined ? null : `damaged: its ${rows} don't match their digest`
}

function findDamage({ file, checksDigests = false }: IntegrityJob): string | null {
  const database = new Database(file, { readonly: true })
  try {
    return check(database, checksDigests)
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException
    // An index on `json_extract` throws on a row with corrupt JSON.
    if (/^SQLITE_(CORRUPT|NOTADB)/.test(code) || message === 'malformed JSON') return `damaged (${message})`
    throw new Error(`${file}: ${message}`, { cause: error })
  } finally {
    database.close()
  }
}

// Yield the CPU to requests and Raft. Only Linux has per-thread priorities; elsewhere this would slow the process.
if (process.platform === 'linux') setPriority(0, constants.priority.PRIORITY_BELOW_NORMAL)
assert(parentPort !== null, 'this file is started as a thread')
const report: IntegrityReport = (workerData as IntegrityJob[]).flatMap((job) => {
  const reason = findDamage(job)
  return reason === null ? [] : [{ file: job.file, reason }]
})
parentPort.postMessage(report)
