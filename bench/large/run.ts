/** `npm run bench -- large`: uses everything on a shop with a million orders. See bench/README.md. */

import { copyFileSync, globSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '#bench/cluster.ts'
import { prepareShop, setUpShop, type Shop } from '#bench/setup.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { findOrBuildShop, type BuiltShop } from './build.ts'
import { Elections } from './elections.ts'
import { installShop, isSettled } from './install.ts'
import { phases, type Phase, type Run } from './phases.ts'
import { toSize } from './rows.ts'
import { readLines, type Cause, type ProbeSample } from './samples.ts'
import { Shoppers } from './shoppers.ts'
import { Staff } from './staff.ts'
import { renderProgress, renderTables, type PhaseResult } from './table.ts'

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

/**
 * Resolves at the first SIGTERM or SIGINT. It keeps listening, because npm repeats a signal to the process
 * group.
 */
function waitForSignal(): Promise<'interrupted'> {
  return new Promise((resolve) => {
    for (const signal of ['SIGTERM', 'SIGINT']) process.on(signal, () => resolve('interrupted'))
  })
}

/** What watches all phases. */
type Watchers = { readonly elections: Elections; readonly signal: Promise<'interrupted'> }

/** Runs and prints a phase. The work of an interrupted phase goes on until the process exits. */
async function measure(run: Run, watchers: Watchers, name: string, phase: Phase): Promise<PhaseResult> {
  const fromMs = Date.now()
  const known = Object.keys(run.figures)
  const work = phase.run(run).then(
    (isComplete) => (isComplete ? 'complete' : 'cut off'),
    (error: unknown) => {
      console.error(error)
      return 'failed' as const
    },
  )
  const outcome = await Promise.race([watchers.signal, work])
  const toMs = Date.now()
  await sleep(flushMs)
  const visits = run.shoppers.failures.splice(0)
  const requests = run.staff.failures.splice(0)
  for (const lines of [visits, requests])
    for (const line of lines.slice(0, printedLinesMax)) console.error(line)
  const samples = readLines<ProbeSample>(run.probes, '*.jsonl').filter(({ atMs }) => atMs >= fromMs)
  const result = {
    name,
    fromMs,
    toMs,
    outcome,
    samples,
    unaskedElections: Math.max(0, (await watchers.elections.take()) - (phase.askedElections ?? 0)),
    failedVisits: visits.length,
    failedStaffRequests: requests.length,
  }
  const figures = Object.entries(run.figures).filter(([key]) => !known.includes(key))
  console.error(renderProgress(result, Object.fromEntries(figures)))
  return result
}

/**
 * Starts the nodes and runs the phases. A failed phase skips only those that need it, and a signal skips the
 * rest.
 */
async function runPhases(run: Run, shop: Shop, names: readonly string[]): Promise<PhaseResult[]> {
  const { cluster, shoppers } = run
  using elections = new Elections(cluster)
  const watchers = { elections, signal: waitForSignal() }
  const start = async (): Promise<boolean> => {
    await cluster.launch('up', String(nodes.length))
    await elections.start()
    await setUpShop(shop)
    await shoppers.sendTo(cluster.urls)
    return true
  }
  const results = [await measure(run, watchers, 'start', { run: start })]
  for (const [name, phase] of Object.entries(phases)) {
    const isBlocked = results.some(
      (result) =>
        result.outcome === 'interrupted' ||
        (result.outcome === 'failed' && ['start', phase.needs].includes(result.name)),
    )
    if (names.includes(name) && !isBlocked) results.push(await measure(run, watchers, name, phase))
  }
  return results
}

function keepLogs({ launcher: { directory } }: Cluster, probes: string): void {
  for (const name of globSync('*.log*', { cwd: directory }))
    copyFileSync(join(directory, name), join(probes, name))
}

/** Prints the first errors in the nodes' logs, and returns how many there are. */
function countErrors(probes: string): number {
  const logged = readLines<{ msg: string }>(probes, '*.log*', '{"level":"error"')
  const errors = logged.filter(({ msg }) => !msg.includes('was removed from the cluster'))
  for (const error of errors.slice(0, printedLinesMax)) console.error(error)
  return errors.length
}

function printCauses(probes: string, results: readonly PhaseResult[]): void {
  const causes = readLines<Cause>(probes, '*.causes').sort((one, other) => other.turnMs - one.turnMs)
  for (const { node, atMs, turnMs, cpuMs, stacks } of causes.slice(0, printedCausesMax)) {
    const phase = results.findLast(({ fromMs }) => fromMs <= atMs)?.name ?? 'start'
    const title = `${Math.round(turnMs)} ms (CPU ${Math.round(cpuMs)} ms) on ${node} in ${phase}`
    console.error([title, ...stacks].join('\n  '))
  }
}

/**
 * Measures the Souk in `root`. It calls `publish` before the slow cleanup, also after a failed phase or a
 * signal. The caller must exit the process, because the work of such a phase may still be running.
 */
export async function runLarge(
  root: string,
  options: LargeOptions,
  publish: (tables: string) => void,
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
  await using cleanup = new AsyncDisposableStack()
  const shop = await prepareShop({ root, env: {} }, { disablesBudgets: true, env }, cleanup)
  const { cluster } = shop
  await startCluster(cluster, built).finally(() => keepLogs(cluster, probes))
  using shoppers = new Shoppers(cluster, built.size)
  const { limitMs } = options
  const run = { cluster, built, shoppers, staff: new Staff(cluster), probes, limitMs, figures: {} }
  const results = await runPhases(run, shop, options.phases).finally(() => keepLogs(cluster, probes))
  const skipped = options.phases.filter((name) => results.every((result) => result.name !== name))
  const tables = renderTables(results, skipped, { ...run.figures, loggedErrors: countErrors(probes) })
  writeFileSync(join(probes, 'tables.md'), `${tables.text}\n`)
  publish(tables.text)
  if (options.isProfiled) {
    await cluster.launch('down')
    printCauses(probes, results)
  }
  return tables
}
