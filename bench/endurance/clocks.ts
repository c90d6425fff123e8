/** Lets the nodes skip hours. `shifted-node.mjs` is the other half, which runs in each node. */

import { existsSync, globSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Build } from '#bench/cluster.ts'
import { buildBundle } from '#test/fixtures/bundle.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { dayMs } from '#util/durations.ts'

/**
 * Lets cluster time follow a skip of up to a day. A real node limits each step to ten minutes, so its guests
 * and idempotency keys would never expire here.
 */
function raiseStepLimit(directory: string): void {
  const declaration = /^const stepMaxMs = .+;$/m
  const paths = globSync(join(directory, '*.js')).filter((path) =>
    declaration.test(readFileSync(path, 'utf8')),
  )
  if (paths.length !== 1) throw new Error(`the bundle declares stepMaxMs ${paths.length} times`)
  for (const path of paths)
    writeFileSync(path, readFileSync(path, 'utf8').replace(declaration, `const stepMaxMs = ${dayMs};`))
}

/** The wall clocks, monotonic clocks and long timers of all nodes, which skip ahead together. */
export class Clocks {
  /** The bundle whose nodes follow these clocks. */
  readonly build: Build
  readonly #directory: string
  #skippedMs = 0

  /** Packages the Souk in `root`. The bundle and the files shared with the nodes go into `directory`. */
  constructor(root: string, directory: string) {
    this.#directory = directory
    const { SOUK_ENTRY: BENCH_BUNDLE, NODE_OPTIONS } = buildBundle(join(directory, 'package'), root)
    raiseStepLimit(dirname(BENCH_BUNDLE))
    const SOUK_ENTRY = join(import.meta.dirname, 'shifted-node.mjs')
    this.build = { root, env: { SOUK_ENTRY, NODE_OPTIONS, BENCH_BUNDLE, BENCH_CLOCKS: directory } }
    this.skip(0, [])
  }

  /** Moves the clocks of the processes `pids`, and of every process that starts later. */
  skip(durationMs: number, pids: readonly number[]): void {
    this.#skippedMs += durationMs
    writeFileSync(join(this.#directory, 'skipped-ms'), String(this.#skippedMs))
    for (const pid of pids) process.kill(pid, 'SIGUSR2')
  }

  /** Makes a node collect its garbage, and returns the size of its main thread's objects and buffers. */
  async measureHeapBytes(pid: number): Promise<number> {
    const path = join(this.#directory, 'heap-bytes')
    rmSync(path, { force: true })
    process.kill(pid, 'SIGURG')
    await until('the node has measured its heap', () => existsSync(path))
    return Number(readFileSync(path, 'utf8'))
  }
}
