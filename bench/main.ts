/** `npm run bench`: measures this tree, alone or beside another. See bench/README.md. */

import { readFileSync, writeFileSync } from 'node:fs'
import { cpus } from 'node:os'
import { join } from 'node:path'
import { UsageError } from '#server/flags/command-line.ts'
import { buildBundle } from '#test/fixtures/bundle.ts'
import type { Build } from './cluster.ts'
import { runEndurance } from './endurance/run.ts'
import { runLarge, type LargeOptions } from './large/run.ts'
import { parseOptions, usage, type Options } from './options.ts'
import { evaluate, renderTable, replaceTable, type Row } from './report.ts'
import { runScenario } from './scenario.ts'
import { scenarios } from './scenarios.ts'
import { renderSummary, summaries } from './summary.ts'
import { findBase, findHead, type Tree } from './trees.ts'

const head = findHead()
const report = 'bench/README.md'

function describeRun(): string {
  const date = new Date().toISOString().slice(0, 10)
  const cores = cpus()
  const model = cores[0]?.model ?? 'an unknown CPU'
  return `${head.name}, ${date}, ${cores.length} cores of ${model}, Node.js ${process.versions.node}`
}

function writeTable(document: string, name: string, table: string): void {
  const path = join(head.root, document)
  writeFileSync(path, replaceTable(readFileSync(path, 'utf8'), name, table))
}

/** Reports a table at once, so that an interrupted run keeps it. */
function publish(name: string, table: string, { writesReport }: Options): void {
  console.log(`${table}\n`)
  if (writesReport) writeTable(report, name, table)
}

/** Rewrites each summary whose scenarios have all run. */
function writeSummaries(results: ReadonlyMap<string, readonly Row[]>): void {
  for (const [document, lines] of summaries) {
    const summary = renderSummary(lines, results, describeRun())
    if (summary !== null) writeTable(document, 'summary', summary)
  }
}

async function measureLarge(large: LargeOptions, options: Options): Promise<string[]> {
  const caption = `${large.orders.toLocaleString('en-US')} orders,\n${describeRun()}`
  const { missed, unfinished } = await runLarge(head.root, large, (text) =>
    publish('large', `${text}\n\n<sub>${caption}</sub>`, options),
  )
  return [
    ...unfinished.map((phase) => `large did not finish the phase ${phase}`),
    ...(options.isQuick ? [] : missed.map((figure) => `large missed an aim: ${figure}`)),
  ]
}

async function measureEndurance(options: Options): Promise<string[]> {
  const { text, missed } = await runEndurance(head.root, options.isQuick)
  publish('endurance', `${text}\n\n<sub>${describeRun()}</sub>`, options)
  return options.isQuick ? [] : missed.map((figure) => `endurance missed an aim: ${figure}`)
}

/** Runs the chosen scenarios, and returns a line for each failure and missed aim. */
async function measureAll(options: Options): Promise<string[]> {
  if (process.platform !== 'linux') throw new UsageError('the benchmarks read /proc, so they need Linux')
  if (options.large !== undefined) return await measureLarge(options.large, options)
  if (options.names.includes('endurance')) return await measureEndurance(options)
  const base = options.against === null ? null : findBase(options.against)
  const toBuild = ({ root }: Tree): Build => ({
    root,
    env: options.usesCheckout ? {} : buildBundle('.bench/package', root),
  })
  const builds = (base === null ? [head] : [base, head]).map(toBuild)
  const results = new Map<string, Row[]>()
  const problems: string[] = []
  for (const [name, scenario] of scenarios) {
    if (!options.names.includes(name)) continue
    console.log(`## ${name}\n`)
    const startedMs = performance.now()
    try {
      const sides = scenario.ownBase === undefined ? builds : builds.slice(-1)
      const judged = evaluate(scenario.figures, await runScenario(scenario, sides, options.isQuick))
      const rows = options.isQuick ? judged.map((row) => ({ ...row, aim: null })) : judged
      results.set(name, rows)
      publish(name, renderTable(rows, scenario.ownBase ?? base?.name ?? null, describeRun()), options)
      if (options.writesReport) writeSummaries(results)
      const missed = rows.filter(({ aim }) => aim?.isMet === false)
      problems.push(...missed.map(({ figure }) => `${name} missed an aim: ${figure.name}`))
    } catch (error) {
      console.error(error)
      problems.push(`${name} failed, so its table is unchanged`)
    }
    console.error(`${name} took ${Math.round((performance.now() - startedMs) / 1_000)} s\n`)
  }
  return problems
}

try {
  const options = parseOptions(process.argv.slice(2))
  if (options === null) console.log(usage)
  const problems = options === null ? [] : await measureAll(options)
  for (const problem of problems) console.error(`bench: ${problem}`)
  // The work of a failed or interrupted phase may still be polling.
  if (problems.length > 0) process.exit(1)
} catch (error) {
  if (!(error instanceof UsageError)) throw error
  console.error(`bench: ${error.message}\nSee npm run bench -- --help.`)
  process.exitCode = 2
}
