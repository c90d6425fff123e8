/**
 * `npm run bench` runs all benchmarks in sequence, writes a table, a JSON file and a chart, and updates the headline rows
 * in docs/measurements.md. Exits with 1 if a benchmark fails or misses a target.
 */

import { fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { cpus, platform, release, totalmem } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { profileVariable, type Options } from './harness.ts'
import { plan, mergeResults } from './plan.ts'
import {
  renderChart,
  isMet,
  renderMarkdown,
  median,
  withHeadlines,
  type Machine,
  type Report,
  type Result,
  type Run,
} from './report.ts'

const usage = `npm run bench -- [NAME…] [--quick] [--out DIR] [--profile DIR] [--continue] [options of the benchmarks]

--quick    runs them for seconds, which shows that they work
--out      where to write (default docs/bench; bench/results for anything but a whole run)
--profile  where nodes write CPU profiles
--continue resumes an interrupted run with its missing benchmarks, or reruns NAME…

benchmarks, with their default options:
${Object.entries(plan)
  .map(([name, { options }]) => `  ${name} ${formatOptions(options)}`)
  .join('\n')}`

/** How long to sample the CPU load of other processes. */
const loadSampleMs = 3_000

function formatOptions(options: Options): string {
  return Object.entries(options)
    .map(([name, value]) => `--${name} ${String(value)}`)
    .join(' ')
}

/** Returns a benchmark's default options, overridden by the command line. */
function resolveOptions(name: string, given: { readonly [option: string]: unknown }): Options {
  const { options, quick } = plan[name] as (typeof plan)[string]
  const entries = Object.entries({ ...options, ...(given['quick'] === true ? quick : {}) })
  return Object.fromEntries(
    entries.map(([option, value]) => {
      const text = given[option]
      if (typeof text !== 'string' || typeof value === 'string') return [option, text ?? value]
      const numbers = text.split(',').map(Number)
      if (numbers.some(Number.isNaN)) throw new Error(`--${option} ${text}: not a number`)
      return [option, typeof value === 'number' ? numbers[0] : numbers]
    }),
  ) as Options
}

/** Describes this machine and its current background load. */
async function machine(): Promise<Machine> {
  const before = cpus()
  await sleep(loadSampleMs)
  const busyMs = cpus().map(({ times }, core) => {
    const { user, nice, sys, irq } = before[core]?.times ?? times
    return times.user - user + times.nice - nice + times.sys - sys + times.irq - irq
  })
  const versions = ['better-sqlite3', 'hono', 'libp2p', 'yjs'].map((name) => {
    const path = new URL(`../node_modules/${name}/package.json`, import.meta.url)
    return [name, (JSON.parse(readFileSync(path, 'utf8')) as { version: string }).version]
  })
  return {
    processor: before[0]?.model ?? 'unknown',
    cores: before.length,
    memoryGib: Math.round(totalmem() / 2 ** 30),
    system: `${platform()} ${release()}`,
    versions: { node: process.versions.node, ...Object.fromEntries(versions) },
    load: busyMs.reduce((sum, each) => sum + each, 0) / loadSampleMs,
  }
}

/** Runs a benchmark in its own process. Rejects if it fails or times out. */
async function runBenchmark(bench: string, options: Options): Promise<Result> {
  const { title, minutesMax } = plan[bench] as (typeof plan)[string]
  const on = await machine()
  const child = fork(fileURLToPath(new URL('processes/alone.ts', import.meta.url)), [
    bench,
    JSON.stringify(options),
  ])
  const timer = setTimeout(() => child.kill('SIGKILL'), minutesMax * 60_000)
  let found: Report | null = null
  child.on('message', (report: Report) => (found = report))
  const [code, signal] = (await once(child, 'exit')) as [number | null, string | null]
  clearTimeout(timer)
  if (found === null)
    throw new Error(signal === 'SIGKILL' ? `not done after ${minutesMax} minutes` : `ended with ${code}`)
  const { measures, notes } = found as Report
  return {
    bench,
    title,
    date: new Date().toISOString(),
    machine: on,
    measures: measures.map((measure) => ({ ...measure, median: median(measure.runs), met: isMet(measure) })),
    notes: [`${formatOptions(options)}.`, ...notes],
  }
}

/** Writes the reports. Called after each benchmark, so that an interrupted run keeps its results. */
function write(out: string, run: Run): void {
  writeFileSync(join(out, 'bench.md'), renderMarkdown(run))
  writeFileSync(join(out, 'bench.json'), `${JSON.stringify(run, null, 2)}\n`)
  writeFileSync(join(out, 'bench.svg'), renderChart(run))
}

const own = {
  quick: { type: 'boolean' },
  continue: { type: 'boolean' },
  help: { type: 'boolean' },
  out: { type: 'string' },
  profile: { type: 'string' },
} as const
const theirs = Object.values(plan).flatMap(({ options }) => Object.keys(options))
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { ...Object.fromEntries(theirs.map((name) => [name, { type: 'string' }] as const)), ...own },
})
const names = Object.keys(plan)
const unknown = positionals.find((name) => !names.includes(name))
if (values.help === true || unknown !== undefined) {
  console.log(unknown === undefined ? usage : `no benchmark ${unknown}\n\n${usage}`)
  process.exit(unknown === undefined ? 0 : 1)
}
if (values.profile !== undefined) process.env[profileVariable] = resolve(values.profile)
const isWhole =
  values.quick !== true &&
  (positionals.length === 0 || values.continue === true) &&
  !theirs.some((option) => option in values)
const out = resolve(
  values.out ?? fileURLToPath(new URL(isWhole ? '../docs/bench' : 'results', import.meta.url)),
)
mkdirSync(out, { recursive: true })
const earlier =
  values.continue === true ? (JSON.parse(readFileSync(join(out, 'bench.json'), 'utf8')) as Run) : null
let run: Run = {
  date: earlier?.date ?? new Date().toISOString(),
  isQuick: values.quick === true || earlier?.isQuick === true,
  results: earlier?.results ?? [],
  failures: earlier?.failures ?? [],
}
const missing = names.filter((name) => !run.results.some(({ bench }) => bench === name))
for (const name of positionals.length > 0 ? positionals : missing) {
  console.error(`--- ${name}`)
  const failures = run.failures.filter(({ bench }) => bench !== name)
  try {
    const result = await runBenchmark(name, resolveOptions(name, values))
    run = { ...run, results: mergeResults(run.results, name, [result]), failures }
    console.log(renderMarkdown({ ...run, results: [result], failures: [] }))
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error)
    console.error(`${name} failed: ${reason}`)
    const results = mergeResults(run.results, name, [])
    run = { ...run, results, failures: [...failures, { bench: name, reason }] }
  }
  write(out, run)
}
if (isWhole && values.out === undefined) {
  const measurements = fileURLToPath(new URL('../docs/measurements.md', import.meta.url))
  writeFileSync(measurements, withHeadlines(readFileSync(measurements, 'utf8'), run.results))
}
console.error(`written to ${out}`)
const isMissed = run.results.some(({ measures }) => measures.some((measure) => isMet(measure) === false))
if (isMissed || run.failures.length > 0) process.exitCode = 1
