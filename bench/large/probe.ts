import { createWriteStream, openSync, readSync } from 'node:fs'
import { join } from 'node:path'
import { startProfiler } from './profiler.ts'
import type { ProbeSample } from './samples.ts'

/** A turn is the time between two ticks, so it includes up to this much of shorter turns. */
const tickMs = 10
const sampleMs = 200
/** With `--profile`, the call stacks of turns that are longer than this are recorded. */
const profiledTurnMsMin = 100

const directory = process.env['BENCH_PROBES'] ?? '.'
const schedstat = openSync('/proc/thread-self/schedstat', 'r')
const buffer = Buffer.alloc(100)

function toMs({ user, system }: NodeJS.CpuUsage): number {
  return (user + system) / 1_000
}

/** Reads the monotonic time, and how long the main thread has run and has waited for a core. */
function readClocks() {
  const text = buffer.toString('latin1', 0, readSync(schedstat, buffer, 0, buffer.length, 0))
  const atMs = Number(process.hrtime.bigint()) / 1e6
  return { atMs, cpuMs: toMs(process.threadCpuUsage()), queuedMs: Number(text.split(' ')[1]) / 1e6 }
}

/** Records the turns of this process's event loop, in the directory that `BENCH_PROBES` names. */
export function startProbe(node: string): void {
  const explain = process.env['BENCH_PROFILE'] === 'true' ? startProfiler(node, directory) : null
  const output = createWriteStream(join(directory, `${node}.jsonl`), { flags: 'a' })
  let last = readClocks()
  let longest = { sinceMs: last.atMs, wallMs: 0, turnMs: 0 }
  setInterval(() => {
    const now = readClocks()
    const wallMs = now.atMs - last.atMs
    const turnMs = wallMs - (now.queuedMs - last.queuedMs)
    const cpuMs = now.cpuMs - last.cpuMs
    if (turnMs > profiledTurnMsMin)
      explain?.({ fromMs: last.atMs, toMs: now.atMs, turnMs, cpuMs, endedAtMs: Date.now() })
    longest.wallMs = Math.max(longest.wallMs, wallMs)
    longest.turnMs = Math.max(longest.turnMs, turnMs)
    last = now
    if (now.atMs - longest.sinceMs < sampleMs) return
    const usage = {
      mainCpuMs: now.cpuMs,
      cpuMs: toMs(process.cpuUsage()),
      memoryMib: process.memoryUsage.rss() / 2 ** 20,
    }
    const sample: ProbeSample = { node, atMs: Date.now(), ...longest, ...usage }
    output.write(`${JSON.stringify(sample)}\n`)
    longest = { sinceMs: now.atMs, wallMs: 0, turnMs: 0 }
  }, tickMs).unref()
}
