/** `npm run bench`: measures this tree and another side by side. See bench/README.md. */

import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { cpus } from 'node:os'
import { join } from 'node:path'
import { UsageError } from '#server/flags/command-line.ts'
import { buildBundle } from '#test/fixtures/bundle.ts'
import type { Variables } from './cluster.ts'
import { runLarge, type LargeOptions } from './large/run.ts'
import { parseOptions, usage, type Options } from './options.ts'
import { evaluate, renderTable, replaceTable } from './report.ts'
import { runScenario, type Pair, type Scenario } from './scenario.ts'
import { scenarios } from './scenarios.ts'
import { findBase, findHead, type Tree } from './trees.ts'

function describeRun(): string {
  const date = new Date().toISOString().slice(0, 10)
  const cores = cpus()
  const polyfill = 'Temporal' in globalThis ? '' : ' with a polyfill of Temporal'
  const model = cores[0]?.model ?? 'an unknown CPU'
  return `${date}, ${cores.length} cores of ${model}, Node.js ${process.versions.node}${polyfill}`
}

function publish(
  name: string,
  table: string,
  head: Tree,
  { writesReport }: Options,
  document = 'bench/README.md',
): void {
  console.log(`${table}\n`)
  const path = join(head.root, document)
  if (writesReport) writeFileSync(path, replaceTable(readFileSync(path, 'utf8'), name, table))
}

async function measureLarge(large: LargeOptions, options: Options): Promise<string[]> {
  const head = findHead()
  const caption = `${large.orders.toLocaleString('en-US')} orders, ${head.name}, ${describeRun()}`
  const { missed, unfinished } = await runLarge(head.root, large, (text) =>
    publish('large', `${text}\n\n<sub>${caption}</sub>`, head, options),
  )
  return [
    ...unfinished.map((phase) => `large did not finish the phase ${phase}`),
    ...(options.isQuick ? [] : missed.map((figure) => `large missed an aim: ${figure}`)),
  ]
}

/** Runs a scenario and reports it at once, so that an interrupted run keeps it. Returns the missed aims. */
async function measure(
  name: string,
  scenario: Scenario,
  { base, head, bundles }: Pair<Tree> & { bundles: Pair<Variables | null> },
  options: Options,
) {
  const samples = await runScenario(scenario, { base: base.root, head: head.root }, bundles, options.isQuick)
  const names = {
    base: scenario.ownBase ?? base.name,
    head: bundles.head === null ? `${head.name}, sources` : head.name,
  }
  const judged = evaluate(scenario.figures, samples, names.base)
  const rows = options.isQuick ? judged.map((row) => ({ ...row, aim: null })) : judged
  publish(name, renderTable(rows, names, describeRun()), head, options)
  const first = { base: samples.base[0] ?? {}, head: samples.head[0] ?? {} }
  const { document, sections = {}, files = {} } = scenario.renderAppendix?.(first, names, describeRun()) ?? {}
  for (const [section, text] of Object.entries(sections)) publish(section, text, head, options, document)
  if (options.writesReport)
    for (const [path, text] of Object.entries(files)) writeFileSync(join(head.root, path), text)
  return rows.filter(({ aim }) => aim?.isMet === false).map(({ figure }) => figure.name)
}

/** Runs the chosen scenarios, and returns a line for each failure and missed aim. */
async function measureAll(options: Options): Promise<string[]> {
  if (process.platform !== 'linux') throw new UsageError('the benchmarks read /proc, so they need Linux')
  if (options.large !== undefined) return await measureLarge(options.large, options)
  const base = findBase(options.against)
  const head = findHead()
  const bundle = ({ root }: Tree): Variables | null =>
    options.usesCheckout || !existsSync(join(root, 'scripts/package/main.ts'))
      ? null
      : buildBundle('.bench/package', root)
  const trees = { base, head, bundles: { base: bundle(base), head: bundle(head) } }
  const problems: string[] = []
  for (const [name, scenario] of scenarios) {
    if (!options.names.includes(name)) continue
    console.log(`## ${name}\n`)
    const startedMs = performance.now()
    try {
      const missed = await measure(name, scenario, trees, options)
      problems.push(...missed.map((figure) => `${name} missed an aim: ${figure}`))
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
