/** What the probes in the nodes record, in files of JSON lines. */

import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** A fifth of a second of one node, until the wall-clock time `atMs`. */
export type ProbeSample = {
  readonly node: string
  readonly atMs: number
  /** The longest turn as a client sees it. */
  readonly wallMs: number
  /** The longest turn without its wait for a core: CPU time, and waits for the disk and for locks. */
  readonly turnMs: number
  readonly memoryMib: number
  /** The CPU time of the process since it started. `mainCpuMs` is that of its main thread. */
  readonly cpuMs: number
  readonly mainCpuMs: number
}

/** A long turn that ended at the wall-clock time `atMs`, with its most frequent call stacks. */
export type Cause = {
  readonly node: string
  readonly atMs: number
  readonly turnMs: number
  readonly cpuMs: number
  readonly stacks: string[]
}

/** Reads the complete lines of the files in `directory` that match `pattern`, if they begin with `prefix`. */
export function readLines<Line>(directory: string, pattern: string, prefix = ''): Line[] {
  const texts = globSync(pattern, { cwd: directory }).map((name) =>
    readFileSync(join(directory, name), 'utf8'),
  )
  const lines = texts.flatMap((text) => text.split('\n').slice(0, -1))
  return lines.filter((line) => line.startsWith(prefix)).map((line) => JSON.parse(line) as Line)
}
