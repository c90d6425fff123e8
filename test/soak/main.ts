/**
 * The command line of `npm run soak`. Exits with 1 if the soak finds a failure, and with 2 if the flags are
 * wrong. See test/README.md.
 */

import { parseArgs } from 'node:util'
import { listRandomizedFiles, runStep, soak } from './soak.ts'

/** Returns the value of `--minutes`, or NaN if the flag is missing or another flag is present. */
function parseMinutes(): number {
  try {
    return Number(parseArgs({ options: { minutes: { type: 'string' } } }).values.minutes)
  } catch {
    return Number.NaN
  }
}

async function main(): Promise<number> {
  const minutes = parseMinutes()
  if (!Number.isFinite(minutes) || minutes <= 0) {
    console.error('npm run soak -- --minutes N   runs new seeds and the full random cases for N minutes')
    return 2
  }
  const replays = await soak({
    minutes,
    files: listRandomizedFiles(),
    nowMs: () => performance.now(),
    run: (command) => runStep(command, console.log),
  })
  if (replays.length === 0) console.log('\nThe soak found no failure.')
  else console.log(['\nThe soak FAILED. To replay the failures:', ...replays].join('\n  '))
  return replays.length === 0 ? 0 : 1
}

process.exitCode = await main()
