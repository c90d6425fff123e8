/** Gets the logs that a tree's own tests and simulations produce. */

import { spawnSync, type SpawnSyncOptions } from 'node:child_process'
import { hash } from 'node:crypto'
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
} from 'node:fs'
import { join } from 'node:path'
import { zstdDecompressSync } from 'node:zlib'
import type { Command } from '../../../node/core/log/commands.ts'

/** Commands in log order, and the bytes of the `shop.db` that they were applied to. */
export type RecordedLog = {
  readonly image: Uint8Array
  readonly entries: readonly { readonly index: number; readonly command: Command }[]
}

/** The arguments of `npm run` for the runs that are recorded. */
const runs = [
  ['vitest', '--', 'test/node/shop', 'test/node/ops', 'test/http', 'test/node/core/cluster'],
  ['sim', '--', '--seeds', '3', '--quiet'],
]

const outputName = 'output.txt'

function record(root: string, directory: string): void {
  console.error('replay: recording the logs of the base’s tests; once, for about half an hour')
  // The directory gets its name last, so that an interrupted recording is never used.
  const partial = `${directory}.partial`
  rmSync(partial, { recursive: true, force: true })
  mkdirSync(partial, { recursive: true })
  const env = {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(SOUK_|VITEST)/.test(name))),
    NODE_OPTIONS: `--import=${new URL('recorder.ts', import.meta.url).href}`,
    SOUK_REPLAY_DIRECTORY: partial,
  }
  using stack = new DisposableStack()
  const output = stack.adopt(openSync(join(partial, outputName), 'a'), closeSync)
  const options: SpawnSyncOptions = { cwd: root, env, stdio: ['ignore', output, output] }
  for (const args of runs) {
    const { status, signal } = spawnSync('npm', ['run', '-s', ...args], options)
    if (signal !== null) throw new Error(`the recording was ended by ${signal}`)
    // A failed test has still produced a valid log, and `compareLogs` reports commands that are missing.
    if (status !== 0)
      console.error(`replay: some of the base’s tests failed; see ${join(directory, outputName)}`)
  }
  renameSync(partial, directory)
}

/** Returns the directory that keeps the logs of the tree in `root`. Without it, they are recorded again. */
export function getLogDirectory(root: string): string {
  return join(root, 'node_modules/.cache/replay')
}

/**
 * Yields the distinct logs of the tree in `root`. The first call for a tree runs its tests to record them.
 */
export function* readLogs(root: string): Generator<RecordedLog> {
  const directory = getLogDirectory(root)
  if (!existsSync(directory)) record(root, directory)
  // Every voter of a cluster has recorded the same commands, and many tests begin alike.
  const seen = new Set<string>()
  for (const name of readdirSync(directory).toSorted()) {
    if (!name.endsWith('.log')) continue
    const lines = readFileSync(join(directory, name), 'utf8').trimEnd().split('\n')
    const entries = lines.map((line) => JSON.parse(line) as RecordedLog['entries'][number])
    const digest = hash('sha256', JSON.stringify(entries.map(({ command }) => [command.atMs, command.body])))
    if (seen.has(digest)) continue
    seen.add(digest)
    yield { image: zstdDecompressSync(readFileSync(join(directory, `${name.split('.')[0]}.image`))), entries }
  }
}
