/**
 * `npm run chaos -- --nodes 5 --minutes 10 --seed S` runs real processes under faults and checks the
 * guarantees. Exits with 1 on a violation or if the run tested too little, and otherwise with 3 if it is
 * inconclusive on latency. It then keeps the history, logs and summary.
 */

import { readFileSync, rmSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { buildBundle } from '../fixtures/bundle.ts'
import { formatMissing } from '../harness/requirements.ts'
import { checkHistory } from './checkers/all.ts'
import { abilityNames } from './harness/abilities.ts'
import { parseHistory } from './history.ts'
import { faultKinds } from './nemesis/nemesis.ts'
import { runChaos } from './run.ts'
import { findShortfalls } from './shortfalls.ts'
import { renderMarkdown, summarize, type Summary } from './summary.ts'

const usage = `npm run chaos -- [--nodes N] [--minutes M] [--seed S] [--shoppers N]
  --nodes N       nodes of the cluster (default 5, at least 3)
  --minutes M     duration of the fault phase (default 10; 0.5 is half a minute)
  --seed S        seed of the faults (default: random, and printed)
  --shoppers N    concurrent shoppers (default 18)
  --unpaced       don't slow the clients down while nodes wait for a core
  --patience F    multiplies the latency limits by F, for a busy machine (default 1)
  --only KINDS    only these kinds of faults, separated by commas
  --without WHAT  do without: ${abilityNames.join(', ')}; separated by commas
  --keep          keep history, logs and summary of a clean run, too
  --check FILE    check the history of an earlier run
Exit codes: 0 clean, 1 a violation or too little tested, 3 only inconclusive on latency.`

/** The minimums for a ten-minute run, scaled for other lengths. */
const faultsInTenMinutes = 200
/** Paced clients make about twice as many on two slow cores. */
const operationsInTenMinutes = 4_000

const { values } = parseArgs({
  options: {
    nodes: { type: 'string', default: '5' },
    minutes: { type: 'string', default: '10' },
    seed: { type: 'string' },
    shoppers: { type: 'string', default: '18' },
    unpaced: { type: 'boolean', default: false },
    patience: { type: 'string', default: '1' },
    only: { type: 'string' },
    without: { type: 'string', default: '' },
    keep: { type: 'boolean', default: false },
    check: { type: 'string' },
    help: { type: 'boolean', default: false },
  },
})

function parseNumber(name: string, raw: string, min: number): number {
  const value = Number(raw)
  if (!Number.isFinite(value) || value < min) throw new Error(`--${name} must be a number of at least ${min}`)
  return value
}

/** Returns the exit code, and explains it if the run is inconclusive on latency. */
function conclude({ violations, latency }: Summary, hasTestedEnough: boolean): number {
  if (!latency.isConclusive)
    console.error('chaos: inconclusive on latency; run it as root, on an idle machine')
  if (violations.length > 0 || !hasTestedEnough) return 1
  return latency.isConclusive ? 0 : 3
}

function recheck(file: string): number {
  const history = parseHistory(readFileSync(file, 'utf8'))
  const summary = summarize(history, null, checkHistory(history))
  console.log(renderMarkdown(summary))
  const shortfalls = findShortfalls(history)
  for (const shortfall of shortfalls) console.error(`chaos: ${shortfall}`)
  return conclude(summary, shortfalls.length === 0)
}

async function run(): Promise<number> {
  const seed = values.seed === undefined ? Date.now() % 1_000_000 : parseNumber('seed', values.seed, 0)
  const nodes = parseNumber('nodes', values.nodes, 3)
  const minutes = parseNumber('minutes', values.minutes, 0.1)
  const patience = parseNumber('patience', values.patience, 1)
  const without = values.without.split(',').filter((name) => name !== '')
  const only = values.only?.split(',') ?? null
  const unknown = only?.find((kind) => !faultKinds.has(kind))
  if (unknown !== undefined) throw new Error(`--only: "${unknown}" is none of ${[...faultKinds].join(', ')}`)
  const more = process.argv.slice(2).filter((word, index, all) => {
    const isNamed = /^--(seed|nodes|minutes)$/
    return !isNamed.test(word) && !isNamed.test(all[index - 1] ?? '')
  })
  const command = ['npm run chaos --', `--nodes ${nodes} --minutes ${minutes} --seed ${seed}`, ...more].join(
    ' ',
  )
  if (process.env['SOUK_ENTRY'] === undefined) Object.assign(process.env, buildBundle('dist/chaos'))
  const { directory, history, summary, missing } = await runChaos({
    seed,
    nodes,
    minutes,
    isPaced: !values.unpaced,
    patience,
    shoppers: parseNumber('shoppers', values.shoppers, 1),
    only,
    abilities: (name) => !without.includes(name),
    command,
    print: (text) => console.error(`chaos: ${text}`),
  })
  console.log(renderMarkdown(summary))
  const share = minutes / 10
  const tooFew = [
    ...(summary.faults < faultsInTenMinutes * share && values.only === undefined ? ['faults'] : []),
    ...(summary.operations < operationsInTenMinutes * share ? ['operations'] : []),
  ]
  if (tooFew.length > 0) console.error(`chaos: too few ${tooFew.join(' and ')}: the machine was too busy`)
  const shortfalls = findShortfalls(history)
  if (share >= 1 && only === null && without.length === 0 && missing.length === 0)
    for (const [what, count] of Object.entries(summary.shopFaults))
      if (count === 0) shortfalls.push(`the run had no ${what}`)
  for (const shortfall of shortfalls) console.error(`chaos: ${shortfall}`)
  if (missing.length > 0) console.error(`chaos: Skipped some kinds of faults. ${formatMissing(missing)}`)
  const exitCode = conclude(summary, tooFew.length === 0 && shortfalls.length === 0)
  if (exitCode === 0 && !values.keep) {
    rmSync(directory, { recursive: true, force: true })
    return 0
  }
  console.error(`chaos: history, logs and summary are in ${directory}\nchaos: replay: ${command}`)
  return exitCode
}

if (values.help) console.log(usage)
else process.exitCode = values.check === undefined ? await run() : recheck(values.check)
