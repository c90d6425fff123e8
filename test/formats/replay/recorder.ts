/**
 * Preloaded into the tests of any tree, it records what their state machines apply in `SOUK_REPLAY_DIRECTORY`.
 * A log begins with an image of `shop.db`, and ends when something other than a command changes the rows.
 */

import { hash, randomUUID } from 'node:crypto'
import { appendFileSync, writeFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { join } from 'node:path'
import { zstdCompressSync } from 'node:zlib'
import type { Connection } from '../../../node/core/sqlite/connection.ts'
import type { applyEntry } from '../../../node/core/state/apply.ts'

/** Tests of scale repeat the same few commands, and would only slow the replay down. */
const limits = { imageSizeBytes: 4 * 1024 * 1024, logEntries: 1_000, logSizeBytes: 2 * 1024 * 1024 }

const directory = process.env['SOUK_REPLAY_DIRECTORY'] ?? '.'

type Recording = { path: string | null; entries: number; sizeBytes: number }

const recordings = new WeakMap<Connection, { current: Recording | null }>()
let isApplying = false

function watch(connection: Connection): { current: Recording | null } {
  const state = { current: null }
  const run = connection.run.bind(connection)
  connection.run = (sql, ...values) => {
    // The applier itself writes `meta` between commands.
    if (!isApplying && !sql.includes(' meta ')) state.current = null
    return run(sql, ...values)
  }
  connection.onReset(() => (state.current = null))
  return state
}

function begin(connection: Connection): Recording {
  if (!connection.database.memory || connection.sizeBytes() > limits.imageSizeBytes)
    return { path: null, entries: 0, sizeBytes: 0 }
  const image = connection.database.serialize()
  const name = hash('sha256', image)
  writeFileSync(join(directory, `${name}.image`), zstdCompressSync(image))
  return { path: join(directory, `${name}.${randomUUID()}.log`), entries: 0, sizeBytes: 0 }
}

function wrap(apply: typeof applyEntry): typeof applyEntry {
  return (commands, rows, command, index) => {
    const connection = Reflect.get(rows, 'connection') as Connection
    const state = recordings.getOrInsertComputed(connection, watch)
    const recording = (state.current ??= begin(connection))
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
