/** `npm run bench -- large`: uses everything on a shop with a million orders. See docs/measurements.md. */

import { copyFileSync, globSync, mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '../../test/fixtures/real-cluster.ts'
import { Cluster } from '../cluster.ts'
import { findOrBuildShop, type BuiltShop } from './build.ts'
import { installShop, isSettled } from './install.ts'
import { phases, type Run } from './phases.ts'
import { toSize } from './rows.ts'
import { readLines, type Cause, type ProbeSample } from './samples.ts'
import { Shoppers } from './shoppers.ts'
import { Staff } from './staff.ts'
import { renderPhase, renderTables, type PhaseResult } from './table.ts'

/** The size of the shop, the phases to run, and how long to observe work that takes minutes. */
export type LargeOptions = {
  readonly orders: number
  readonly phases: readonly string[]
  readonly limitMs: number
  readonly isProfiled: boolean
}

const nodes = ['n1', 'n2', 'n3']
/** The time for the probes to write their last samples of a phase. */
const flushMs = 400
const printedLinesMax = 5
const printedCausesMax = 30

async function startCluster(cluster: Cluster, built: BuiltShop): Promise<void> {
  await cluster.launch('up', String(nodes.length), '--no-sample')
  const directories = nodes.map((node) => join(cluster.launcher.directory, node))
  await until('the new cluster has settled', () => directories.every(isSettled))
  // A graceful stop would hand over the primary role, and leave the nodes in different terms.
  await Promise.all(nodes.map((node) => cluster.launcher.crash(node)))
  installShop(built, directories)
}

/** Runs and prints a phase. `work` resolves to false if it was cut off. */
async function measure(run: Run, name: string, work: () => Promise<boolean>) {
  const fromMs = Date.now()
  const isComplete = await work()
  const toMs = Date.now()
  await sleep(flushMs)
  const [visits, requests] = [run.shoppers.failures.splice(0), run.staff.failures.splice(0)]
  for (const lines of [visits, requests])
    for (const line of lines.slice(0, printedLinesMax)) console.error(line)
  const samples = readLines<ProbeSample>(run.probes, '*.jsonl').filter(({ atMs }) => atMs >= fromMs)
  return {
    name,
    fromMs,
    toMs,
    isComplete,
    samples,
    failedVisits: visits.length,
    failedStaffRequests: requests.length,
  }
}

async function runPhases(run: Run, names: readonly string[]): Promise<PhaseResult[]> {
  const { cluster, shoppers } = run
  const readTerm = async (): Promise<number> => Math.max(...(await cluster.views()).map(({ term }) => term))
  const started = await measure(run, 'start', async () => {
    await cluster.launch('up', String(nodes.length))
    await shoppers.sendTo(cluster.urls)
    return true
  })
  const results: PhaseResult[] = [{ ...started, unaskedElections: 0 }]
  let term = await readTerm()
  for (const [name, phase] of Object.entries(phases)) {
    if (!names.includes(name)) continue
    const measured = await measure(run, name, () => phase.run(run))
    const expectedTerm = term + (phase.askedElections ?? 0)
    term = await readTerm()
    const result = { ...measured, unaskedElections: Math.max(0, term - expectedTerm) }
    console.error(renderPhase(result))
    results.push(result)
  }
  await shoppers.sendTo([])
  return results
}

function printCauses(probes: string, results: readonly PhaseResult[]): void {
  const causes = readLines<Cause>(probes, '*.causes').sort((one, other) => other.turnMs - one.turnMs)
  for (const { node, atMs, turnMs, stacks } of causes.slice(0, printedCausesMax)) {
    const phase = results.findLast(({ fromMs }) => fromMs <= atMs)?.name ?? 'start'
    console.error([`${Math.round(turnMs)} ms on ${node} in ${phase}`, ...stacks].join('\n  '))
  }
}

/** Measures the Souk in `root`. Returns the tables, and the names of the figures that missed their aims. */
export async function runLarge(
  root: string,
  options: LargeOptions,
): Promise<ReturnType<typeof renderTables>> {
  const built = findOrBuildShop(join(root, '.bench'), toSize(options.orders))
  const probes = join(root, '.bench', 'large-run')
  rmSync(probes, { recursive: true, force: true })
  mkdirSync(probes)
  const env = {
    SOUK_ENTRY: join(import.meta.dirname, 'probed-node.ts'),
    BENCH_PROBES: probes,
    BENCH_PROFILE: String(options.isProfiled),
  }
  await using cluster = await Cluster.prepare(root, { nodes: nodes.length, disablesBudgets: true, env })
  try {
    await startCluster(cluster, built)
    await using shoppers = new Shoppers(cluster, built.size)
    const run = {
      cluster,
      built,
      shoppers,
      staff: new Staff(cluster),
      probes,
      limitMs: options.limitMs,
      figures: {},
    }
    const results = await runPhases(run, options.phases)
    const logged = readLines<{ level: string; msg: string }>(
      cluster.launcher.directory,
      '*.log',
      '{"level":"error"',
    )
    const errors = logged.filter(({ msg }) => !msg.includes('was removed from the cluster'))
    for (const error of errors.slice(0, printedLinesMax)) console.error(error)
    if (options.isProfiled) {
      await cluster.launch('down')
      printCauses(probes, results)
    }
    return renderTables(results, { ...run.figures, loggedErrors: errors.length })
  } finally {
    for (const name of globSync('*.log', { cwd: cluster.launcher.directory }))
      copyFileSync(join(cluster.launcher.directory, name), join(probes, name))
  }
}
