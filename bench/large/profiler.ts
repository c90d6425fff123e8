import { appendFileSync } from 'node:fs'
import { Session, type Profiler } from 'node:inspector'
import { basename, join } from 'node:path'
import type { Cause } from './samples.ts'

/** `fromMs` and `toMs` are monotonic, like the times of a profile. */
type Turn = {
  readonly fromMs: number
  readonly toMs: number
  readonly turnMs: number
  readonly cpuMs: number
  readonly endedAtMs: number
}

const intervalMicroseconds = 4_000
const framesMax = 9
const stacksMax = 3

/** Returns each sample's monotonic time and its innermost named frames. */
function listSamples({ nodes, samples = [], timeDeltas = [], startTime }: Profiler.Profile) {
  const stacks = new Map<number, readonly string[]>()
  // A profile lists a caller before the functions that it calls.
  for (const { id, callFrame, children = [] } of nodes) {
    const { functionName, url } = callFrame
    const own = functionName === '' ? [] : [`${functionName} ${basename(url)}`.trim()]
    const stack = [...own, ...(stacks.get(id) ?? [])].slice(0, framesMax)
    for (const node of [id, ...children]) stacks.set(node, stack)
  }
  let microseconds = startTime
  return samples.map((id, position) => {
    microseconds += timeDeltas[position] ?? 0
    return { atMs: microseconds / 1_000, stack: stacks.get(id)?.join(' < ') ?? '' }
  })
}

/**
 * Profiles the main thread. At exit, writes the causes of the turns that were passed to the returned
 * function.
 */
export function startProfiler(node: string, directory: string): (turn: Turn) => void {
  const turns: Turn[] = []
  const session = new Session()
  session.connect()
  session.post('Profiler.enable')
  session.post('Profiler.setSamplingInterval', { interval: intervalMicroseconds })
  session.post('Profiler.start')
  const write = (profile: Profiler.Profile): void => {
    const samples = listSamples(profile)
    for (const { fromMs, toMs, turnMs, cpuMs, endedAtMs } of turns) {
      const during = samples.filter(({ atMs }) => atMs >= fromMs && atMs <= toMs)
      const stacks = [...Map.groupBy(during, ({ stack }) => stack)]
        .sort(([, one], [, other]) => other.length - one.length)
        .slice(0, stacksMax)
        .map(([stack, { length }]) => `${Math.round((100 * length) / during.length)}% ${stack}`)
      const cause: Cause = { node, atMs: endedAtMs, turnMs, cpuMs, stacks }
      appendFileSync(join(directory, `${node}.causes`), `${JSON.stringify(cause)}\n`)
    }
  }
  process.on('exit', () => session.post('Profiler.stop', (_error, { profile }) => write(profile)))
  return (turn) => void turns.push(turn)
}
