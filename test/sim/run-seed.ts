import { runHostCopies } from './faults/host-copies.ts'
import { Killed } from './machines/disk.ts'
import { runSimulation, type SimulationResult } from './simulation.ts'

/** The result of one seed. `failures` has its violations and unhandled rejections. */
export type SeedReport = {
  readonly seed: number
  readonly result: SimulationResult
  readonly failures: string[]
}

/**
 * An unhandled rejection would crash a real node, so it fails the seed, unless it comes from a killed
 * process.
 */
const unhandled: unknown[] = []
process.on('unhandledRejection', (error) => {
  if (!(error instanceof Killed)) unhandled.push(error)
})

/** A run creates thousands of errors, whose full stack traces are needed only in a replay. */
const stackTraceFramesMax = 3

/** Runs the simulation of one seed in this process. */
export async function runSeed(seed: number, trace: boolean): Promise<SeedReport> {
  if (!trace) Error.stackTraceLimit = stackTraceFramesMax
  const result = await runSimulation({ seed, trace })
  const copies = await runHostCopies(seed, { trace })
  result.violations.push(...copies.violations.map((text) => `${text} (after: ${copies.faults.join('; ')})`))
  result.events = result.events.concat(copies.events)
  for (const name of copies.faults) result.faults[name] = (result.faults[name] ?? 0) + 1
  const rejections = unhandled.splice(0).map((error) => {
    const text = error instanceof Error ? (error.stack ?? error.message) : String(error)
    return `P9: unhandled rejection: ${text}`
  })
  return { seed, result, failures: [...result.violations, ...rejections] }
}
