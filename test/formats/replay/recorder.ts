/**
 * Preloaded into the tests of any tree, it records what their state machines apply in
 * `SOUK_REPLAY_DIRECTORY`. A log begins with an image of `shop.db`, and ends when something other than a
 * command changes the rows.
 */

import { hash, randomUUID } from 'node:crypto'
import { appendFileSync, writeFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { join } from 'node:path'
import { zstdCompressSync } from 'node:zlib'
import type { Connection } from '../../../node/core/sqlite/connection.ts'
import type { applyEntry } from '../../../node/core/state/apply.ts'

/** Tests of scale repeat the same few commands, and would only slow the replay down. */
const limits = {
  imageSizeBytes: 4 * 1024 * 1024,
  logsPerDatabase: 20,
  logEntries: 1_000,
  logSizeBytes: 2 * 1024 * 1024,
}

const directory = process.env['SOUK_REPLAY_DIRECTORY'] ?? '.'

/** `path` is null once a limit is reached. */
type Recording = { path: string | null; entries: number; sizeBytes: number }
type Watched = { current: Recording | null; logs: number }

const databases = new WeakMap<Connection, Watched>()
let isApplying = false

function watch(connection: Connection): Watched {
  const watched = { current: null, logs: 0 }
  const run = connection.run.bind(connection)
  connection.run = (sql, ...values) => {
    // The applier itself writes `meta` between commands.
    if (!isApplying && !sql.includes(' meta ')) watched.current = null
    return run(sql, ...values)
  }
  connection.onReset(() => (watched.current = null))
  return watched
}

function begin(connection: Connection, watched: Watched): Recording {
  watched.logs += 1
  const isTooMuch = watched.logs > limits.logsPerDatabase || connection.sizeBytes() > limits.imageSizeBytes
  if (isTooMuch || !connection.database.memory) return { path: null, entries: 0, sizeBytes: 0 }
  const image = connection.database.serialize()
  const name = hash('sha256', image)
  writeFileSync(join(directory, `${name}.image`), zstdCompressSync(image))
  return { path: join(directory, `${name}.${randomUUID()}.log`), entries: 0, sizeBytes: 0 }
}

function wrap(apply: typeof applyEntry): typeof applyEntry {
  return (commands, rows, command, index) => {
    const connection = Reflect.get(rows, 'connection') as Connection
    const watched = databases.getOrInsertComputed(connection, watch)
    const recording = (watched.current ??= begin(connection, watched))
    if (recording.path !== null) {
      const line = `${JSON.stringify({ index, command })}\n`
      recording.entries += 1
      recording.sizeBytes += line.length
      if (recording.entries > limits.logEntries || recording.sizeBytes > limits.logSizeBytes)
        recording.path = null
      else appendFileSync(recording.path, line)
    }
    isApplying = true
    try {
      return apply(commands, rows, command, index)
    } finally {
      isApplying = false
    }
  }
}

Reflect.set(globalThis, 'recordApplyEntry', wrap)
registerHooks({
  load(url, context, nextLoad) {
    const loaded = nextLoad(url, context)
    if (!url.endsWith('/node/core/state/apply.ts')) return loaded
    const source = Buffer.from(loaded.source as Uint8Array).toString()
    return { ...loaded, source: `${source}\napplyEntry = globalThis.recordApplyEntry(applyEntry)\n` }
  },
})
