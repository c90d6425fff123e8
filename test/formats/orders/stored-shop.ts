/**
 * Starts a node on stored rows. This is the replay's only file that uses the product's internals, and it uses
 * none of the ledger's. The recorder runs this file in the release too.
 */

import assert from 'node:assert/strict'
import { mock } from 'node:test'
import Database from 'better-sqlite3'
import { PdfThread, type PdfRequest } from '#http/shop/invoices/pdf/thread.ts'
import { openForRestore } from '#node/core/state/restore.ts'
import { asAdmin, createTestNode, type TestNode } from '#test/fixtures/shop.ts'
import { newCluster, waitTimeoutMs } from '#test/fixtures/simulated-cluster.ts'
import { clusterId, withStubs } from '#test/fixtures/stores.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { wallStartMs } from '#test/sim/machines/scheduler.ts'
import { closing } from '#util/closing.ts'
import type { Question, StoredShop } from './recording.ts'

/** A response, with its body read. */
type Reply = { readonly status: number; readonly headers: Headers; readonly text: string }
/** A running node. */
export type RunningShop = AsyncDisposable & {
  /** Its requests advance the simulated time. */
  readonly testNode: TestNode
  send(question: Question): Promise<Reply>
}

/** Returns the schema and all rows of a serialized database. */
export function toStoredShop(bytes: Buffer): StoredShop {
  using database = closing(new Database(bytes))
  const list = (sql: string): string[] => database.prepare<[], string>(sql).pluck().all()
  const pragmas = ['application_id', 'user_version'].map(
    (name) => `PRAGMA ${name} = ${list(`PRAGMA ${name}`)[0]}`,
  )
  const rows = list("SELECT name FROM sqlite_schema WHERE type = 'table'").map(
    (table) => [table, database.prepare<[], unknown[]>(`SELECT * FROM "${table}"`).raw().all()] as const,
  )
  return {
    schema: [...pragmas, ...list('SELECT sql FROM sqlite_schema WHERE sql IS NOT NULL ORDER BY rowid')],
    rows: Object.fromEntries(rows),
  }
}

function serialize({ schema, rows }: StoredShop): Buffer {
  using database = closing(new Database(':memory:'))
  for (const sql of schema) database.exec(sql)
  for (const [table, values] of Object.entries(rows)) {
    if (values.length === 0) continue
    const insert = database.prepare(`INSERT INTO "${table}" VALUES (${values[0]!.map(() => '?').join()})`)
    for (const row of values) insert.run(row)
  }
  return database.serialize()
}

/**
 * Puts the rows on a host's disk, which runs this tree's migrations. It leaves out the later steps of a
 * restore, because those would hold every order for a review.
 */
function install(host: Host, stored: StoredShop): void {
  const identity = { memberId: host.id, privateKey: new Uint8Array([1]) }
  const stores = openForRestore(host.application, null, identity, [serialize(stored)])
  const { index } = stores.shop.applied()
  stores.forgetCluster()
  stores.begin(clusterId, index)
  host.restore(stores.serialize())
  stores.close(true)
}

/** Returns all texts in a value, in sequence. */
function listTexts(value: unknown): string[] {
  if (typeof value === 'string') return value === '' ? [] : [value]
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(listTexts) : []
}

/** Returns the texts of a PDF as JSON. Drawing them would take far longer than all other reads together. */
async function renderTexts({ sheet }: PdfRequest): Promise<Uint8Array> {
  return Buffer.from(JSON.stringify(listTexts(sheet)))
}

/** Starts a simulated node at the time `nowMs`. Disposing of the node throws if it has logged an error. */
export async function startStoredShop(stored: StoredShop, nowMs: number): Promise<RunningShop> {
  await using cleanup = new AsyncDisposableStack()
  mock.method(PdfThread.prototype, 'render', renderTexts)
  cleanup.defer(() => mock.reset())
  const cluster = newCluster({ nodes: 1 })
  cleanup.defer(() => {
    cluster.close()
    assert.deepEqual(cluster.violations, [])
  })
  const host = cluster.host('n1')
  await cluster.runFor(nowMs - wallStartMs)
  install(host, stored)
  assert(await cluster.boot(waitTimeoutMs), 'the node did not start')
  const node = createTestNode(host)
  cleanup.defer(() => node.app.close())
  const { url } = node
  const app = withStubs(node.app, {
    fetch: (...request) => cluster.run(Promise.resolve(node.app.fetch(...request))),
  })

  async function send({ path, json }: Question): Promise<Reply> {
    const headers = { ...asAdmin, ...(json && { 'content-type': 'application/json' }) }
    const init = { headers, ...(json && { method: 'POST', body: JSON.stringify(json) }) }
    const response = await node.app.fetch(new Request(`${url}/api/admin/${path}`, init), {})
    return { status: response.status, headers: response.headers, text: await response.text() }
  }

  const running = cleanup.move()
  return {
    testNode: { ...node, app },
    send: (question) => cluster.run(send(question)),
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  }
}
