/**
 * The simulator's command line (`npm run sim`). Exits with 1 if a guarantee is violated, or if a run of 50 or
 * more seeds (300 with `--minutes`) misses a coverage mark. Each failure prints the command that replays it.
 */

import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import { countSeedsMax, coverageSeedsMax, findMissedCoverage } from './coverage.ts'
import { runSeeds } from './jobs.ts'
import { runSeed, type SeedReport } from './run-seed.ts'
import type { SimulationResult } from './simulation.ts'
import { countTraffic } from './traffic.ts'

const usage = `\
npm run sim -- [--seeds N] [--from S] [--jobs J] [--quiet]   runs N seeds starting at S, J at a time
npm run sim -- --minutes M [--from S] [--jobs J] [--quiet]   runs seeds until M minutes have passed
npm run sim -- --seed S [--trace]                         runs one seed; --trace prints its events
npm run sim -- --traffic N                                counts the messages of N nodes, idle and per visit
SIM_NODES=2 npm run sim …                                 starts every run with two nodes`

/** The most seeds that a run with `--minutes` takes. Two cores need days for that many. */
const timedSeedsMax = 100_000

type Totals = { [name: string]: number }

function addTo(totals: Totals, more: Totals): void {
  for (const [name, value] of Object.entries(more)) totals[name] = (totals[name] ?? 0) + value
}

function report(title: string, totals: Totals): void {
  const lines = Object.entries(totals)
    .filter(([, value]) => value > 0)
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([name, value]) => `  ${name}: ${value}`)
  console.log([title, ...lines].join('\n'))
}

/** Returns the command that runs the simulator with these flags, and with this run's number of nodes. */
function formatCommand(flags: string): string {
  const nodes = process.env['SIM_NODES']
  return `${nodes === undefined ? '' : `SIM_NODES=${nodes} `}npm run sim -- ${flags}`
}

function printReport({ seed, result, failures }: SeedReport, trace: boolean): void {
  if (trace) console.log(result.events.join('\n'))
  if (failures.length === 0) return
  console.log(`seed ${seed} FAILED`)
  for (const failure of failures) console.log(`  ${failure}`)
  console.log(`  replay: ${formatCommand(`--seed ${seed} --trace`)}`)
}

function parseInteger(flag: string, text: string, min: number): number {
  const value = Number(text)
  if (!Number.isSafeInteger(value) || value < min)
    throw new Error(`--${flag} must be an integer of at least ${min}`)
  return value
}

/** Returns when a run with `--minutes` ends, by `performance.now()`, or null without the flag. */
function parseDeadlineMs(text: string | undefined): number | null {
  if (text === undefined) return null
  const minutes = Number(text)
  if (!Number.isFinite(minutes) || minutes < 0) throw new Error('--minutes must be a number of at least 0')
  return performance.now() + minutes * 60_000
}

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      seeds: { type: 'string', default: '20' },
      from: { type: 'string', default: '1' },
      seed: { type: 'string' },
      minutes: { type: 'string' },
      traffic: { type: 'string' },
      jobs: { type: 'string', default: `${availableParallelism()}` },
      trace: { type: 'boolean', default: false },
      quiet: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  })
  if (values.help || values.traffic !== undefined) {
    console.log(values.help ? usage : await countTraffic(parseInteger('traffic', values.traffic ?? '', 1)))
    return 0
  }
  const from =
    values.seed === undefined ? parseInteger('from', values.from, 0) : parseInteger('seed', values.seed, 0)
  const count = values.seed === undefined ? parseInteger('seeds', values.seeds, 1) : 1
  const jobs = parseInteger('jobs', values.jobs, 1)
  const deadlineMs = parseDeadlineMs(values.minutes)
  let finished = 0
  const faults: Totals = {}
  const tally: Totals = {}
  const totals: Totals = {}
  const seen: Totals = {}
  let faultNames: readonly string[] = []
  const failed: number[] = []
  const sums = { virtualMs: 0, operations: 0, steps: 0, messages: 0, terms: 0, committed: 0 }
  const startedMs = performance.now()
  const take = (reported: SeedReport): void => {
    const { seed, result, failures } = reported
    finished += 1
    printReport(reported, values.trace)
    if (failures.length > 0) failed.push(seed)
    addTo(faults, result.faults)
    addTo(tally, result.tally)
    addTo(totals, result.totals)
    addTo(seen, result.seen)
    faultNames = result.faultNames
    addTo(sums, pickSums(result))
    if (values.seed !== undefined) console.log(`trace of seed ${seed}: ${result.trace.toString(16)}`)
  }
  // A timed run can't take further seeds to hit a missed mark. So it checks the marks only if it has run so
  // many seeds that a miss is no longer a matter of chance. The marks are chosen for clusters of all sizes.
  const skipsMarks = (): boolean =>
    deadlineMs !== null && (finished < coverageSeedsMax || process.env['SIM_NODES'] !== undefined)
  const findMissing = (): string[] =>
    skipsMarks()
      ? []
      : findMissedCoverage(
          { faults, tally, totals, seen },
          faultNames,
          deadlineMs === null ? count : finished,
        )
  const isDone = (): boolean =>
    deadlineMs === null
      ? finished >= count && (failed.length > 0 || findMissing().length === 0)
      : performance.now() >= deadlineMs
  const seedsMax = deadlineMs === null ? countSeedsMax(count) : timedSeedsMax
  if (values.seed !== undefined) take(await runSeed(from, values.trace))
  else
    for await (const reported of runSeeds(from, seedsMax, jobs)) {
      take(reported)
      if (isDone()) break
    }
  const seconds = (performance.now() - startedMs) / 1_000
  if (!values.quiet) {
    report('faults injected', faults)
    report('client outcomes', tally)
    report('consensus, disk and host events', seen)
    report('node metrics', totals)
  }
  console.log(
    `${finished} seeds from ${from}: ${failed.length} failed` +
      `${failed.length > 0 ? ` (${failed.join(', ')})` : ''}; ` +
      `${(sums.virtualMs / 60_000).toFixed(1)} virtual minutes, ${sums.terms} terms, ` +
      `${sums.committed} entries, ${sums.operations} operations, ${sums.messages} messages, ` +
      `${sums.steps} events in ${seconds.toFixed(1)} s (${(seconds / finished).toFixed(2)} s each)`,
  )
  const missing = findMissing()
  if (skipsMarks())
    console.log(
      `The coverage marks were not checked: that needs ${coverageSeedsMax} seeds without SIM_NODES.`,
    )
  if (missing.length > 0) {
    console.log(`FAILED: coverage marks missed in ${finished} runs: ${missing.join(', ')}`)
    console.log(`  replay: ${formatCommand(`--from ${from} --seeds ${finished}`)}`)
  }
  return failed.length > 0 || missing.length > 0 ? 1 : 0
}

function pickSums({ virtualMs, operations, steps, messages, terms, committed }: SimulationResult): Totals {
  return { virtualMs, operations, steps, messages, terms, committed }
}

process.exitCode = await main()
