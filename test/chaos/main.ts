/** `npm run chaos` runs real nodes under faults, and checks the guarantees. See test/README.md. */

import { readFileSync, rmSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { buildBundle } from '#test/fixtures/bundle.ts'
import { checkHistory } from './checkers/all.ts'
import { abilityNames } from './harness/abilities.ts'
import { parseHistory } from './history.ts'
import { faultKinds } from './nemesis/nemesis.ts'
import { runChaos } from './run.ts'
import { renderMarkdown, summarize } from './summary.ts'
import { computeExitCode, renderVerdicts } from './verdicts.ts'

const usage = `npm run chaos                            the short run: eight faults in about two minutes
npm run chaos -- --nodes 5 --minutes 10  the release's run: all kinds of faults, at random

  --minutes M     inject random faults for this long (0.5 is half a minute)
  --nodes N       nodes of the cluster (at least 3; default 3, and 5 with --minutes)
  --shoppers N    concurrent shoppers (default 6, and 18 with --minutes)
  --seed S        seed of the faults (default: random, and printed)
  --unpaced       don't slow the clients down while nodes wait for a core
  --patience F    multiplies the latency limits by F, for a busy machine (default 1)
  --only KINDS    only these kinds of faults, separated by commas; without --minutes, once each
  --without WHAT  do without: ${abilityNames.join(', ')}; separated by commas
  --keep          keep history, logs and summary of a run that passes, too
  --check FILE    check the history of an earlier run

Exit codes: 0 passed, 1 safety or latency failed, 2 the run could not start,
3 latency is inconclusive (only with --minutes), 4 safety is inconclusive.`

/** The longest time without a line of output. */
const silenceMaxMs = 20_000

function parseFlags() {
  return parseArgs({
    options: {
      nodes: { type: 'string' },
      minutes: { type: 'string' },
      seed: { type: 'string' },
      shoppers: { type: 'string' },
      unpaced: { type: 'boolean', default: false },
      patience: { type: 'string', default: '1' },
      only: { type: 'string' },
      without: { type: 'string' },
      keep: { type: 'boolean', default: false },
      check: { type: 'string' },
      help: { type: 'boolean', default: false },
    },
  }).values
}

function parseNumber(name: string, raw: string, min: number): number {
  const value = Number(raw)
  if (!Number.isFinite(value) || value < min) throw new Error(`--${name} must be a number of at least ${min}`)
  return value
}

function parseList(name: string, raw: string | undefined, allowed: readonly string[]): string[] | null {
  const items = raw?.split(',') ?? null
  const unknown = items?.find((item) => !allowed.includes(item))
  if (unknown !== undefined) throw new Error(`--${name}: "${unknown}" is none of ${allowed.join(', ')}`)
  return items
}

/** Returns a function that prints a line with the elapsed time. A long step gets lines in between. */
function createPrinter(): (text: string) => void {
  const reminder = setTimeout(() => print('    still waiting'), silenceMaxMs).unref()
  function print(text: string): void {
    console.error(`${process.uptime().toFixed(0).padStart(4)} s  ${text}`)
    reminder.refresh()
  }
  return print
}

function recheck(file: string): number {
  const history = parseHistory(readFileSync(file, 'utf8'))
  const summary = summarize(history, null, checkHistory(history))
  console.log(`${renderMarkdown(summary)}\n\n${renderVerdicts(summary)}`)
  return computeExitCode(summary)
}

async function run(flags: ReturnType<typeof parseFlags>): Promise<number> {
  const seed = flags.seed === undefined ? Date.now() % 1_000_000 : parseNumber('seed', flags.seed, 0)
  const minutes = flags.minutes === undefined ? null : parseNumber('minutes', flags.minutes, 0.1)
  const defaults = minutes === null ? { nodes: '3', shoppers: '6' } : { nodes: '5', shoppers: '18' }
  const without = parseList('without', flags.without, abilityNames) ?? []
  const words = process.argv.slice(2).map((word) => (word.includes(' ') ? `'${word}'` : word))
  if (flags.seed === undefined) words.push(`--seed ${seed}`)
  const options = {
    seed,
    minutes,
    nodes: parseNumber('nodes', flags.nodes ?? defaults.nodes, 3),
    // Each of the two gateways needs a shopper's order to pay before the faults begin.
    shoppers: parseNumber('shoppers', flags.shoppers ?? defaults.shoppers, 2),
    isPaced: !flags.unpaced,
    patience: parseNumber('patience', flags.patience, 1),
    only: parseList('only', flags.only, [...faultKinds]),
    abilities: (name: string) => !without.includes(name),
    command: `npm run chaos -- ${words.join(' ')}`,
    print: createPrinter(),
  }

  options.print(`Preparing a run with seed ${seed}`)
  if (process.env['SOUK_ENTRY'] === undefined) Object.assign(process.env, buildBundle('dist/chaos'))
  const { directory, summary } = await runChaos(options)
  if (!summary.isShortRun) console.log(`\n${renderMarkdown(summary)}`)
  console.log(`\n${renderVerdicts(summary)}`)

  const exitCode = computeExitCode(summary)
  if (exitCode === 0 && !flags.keep) rmSync(directory, { recursive: true, force: true })
  else console.error(`\nHistory, logs and summary: ${directory}\nTo repeat the run: ${options.command}`)
  return exitCode
}

try {
  const flags = parseFlags()
  if (flags.help) console.log(usage)
  else process.exitCode = flags.check === undefined ? await run(flags) : recheck(flags.check)
} catch (error) {
  console.error(`chaos: ${error instanceof Error ? error.message : String(error)}`)
  process.exitCode = 2
}
