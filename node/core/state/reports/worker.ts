/**
 * The worker thread that runs reports. It keeps its normal priority, because a person waits for the result.
 */

import { workerData } from 'node:worker_threads'
import Database from 'better-sqlite3'
import { Connection, translateError } from '#node/core/sqlite/connection.ts'
import { limitPageCache } from '#node/core/sqlite/open.ts'
import { closing } from '#util/closing.ts'
import { CorruptDatabaseError, SoukError, StorageError, assert } from '#util/errors.ts'
import { serve } from '#util/thread.ts'
import { clearCache } from './cache.ts'
import type { Report, Steps } from './report.ts'
import type { StepRequest, StepResponse, ThreadRequest } from './thread.ts'

/**
 * Consecutive steps that begin within this time share one database connection, because opening the file
 * parses its whole schema.
 */
const sharedOpeningMs = 30
/** The cache is freed when no step has run for this long. */
const cacheIdleMs = 30 * 60_000

const file = workerData as string
const runs = new Map<number, Steps<unknown>>()
let connection: Connection | null = null
const idleTimer = setTimeout(() => connection && clearCache(connection), cacheIdleMs).unref()

async function loadReport(url: string): Promise<Report<unknown, unknown>> {
  const exported = (await import(url)) as Record<string, Report<unknown, unknown> | undefined>
  const report = Object.values(exported).find((value) => value?.url === url)
  assert(report !== undefined, 'a report is exported by the file that it names')
  return report
}

async function runStep({ id, url, request, isOverdue }: StepRequest): Promise<IteratorResult<void, unknown>> {
  const report = await loadReport(url)
  idleTimer.refresh()
  using database = closing(new Database(file, { readonly: true }))
  limitPageCache(database)
  // Keep SQLite's temporary data in memory. A temporary file could hold personal data, and an erasure would
  // not find it.
  database.exec('PRAGMA temp_store = MEMORY; BEGIN')
  connection?.replace(database)
  const reader = (connection ??= new Connection(file, database))
  const steps = runs.getOrInsertComputed(id, () => report.read(reader, request))
  const endMs = performance.now() + sharedOpeningMs
  for (;;) {
    const step = steps.next(isOverdue)
    if (step.done || performance.now() >= endMs) return step
  }
}

function handleFailure(thrown: unknown): StepResponse {
  const error = translateError(file, thrown)
  if (error instanceof CorruptDatabaseError) return { corruption: error.reason }
  // Report a storage error as an ordinary `internal` error, which doesn't stop the node. A failed read, such
  // as for lack of file descriptors, has changed nothing.
  throw error instanceof StorageError ? new SoukError('internal', `the database ${error.reason}`) : error
}

await serve((request: ThreadRequest) =>
  'end' in request
    ? void runs.delete(request.end)
    : runStep(request).then((step): StepResponse => ({ step }), handleFailure),
)
