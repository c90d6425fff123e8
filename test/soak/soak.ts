/** Searches for new failures: runs the randomized tests and the simulator with new seeds for a given time. */

import { spawn } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { selectFiles } from '#test/harness/projects.ts'
import { toSelection } from '#test/harness/tiers.ts'
import { seededRandom } from '#test/sim/machines/random.ts'

const root = join(import.meta.dirname, '../..')
/** How many files one run of Vitest gets: enough for two workers, and few enough to end soon. */
const filesPerRun = 4
/** The share of the simulator's time that goes to clusters that start with two nodes. */
const twoNodesShare = 1 / 6
/** Matches the source of a test file whose tests depend on the seed or on `SOUK_TEST_CASES`. */
const randomizedSource = /from '(fast-check|.*\/harness\/settings\.ts|.*\/linear\.ts)'|\.fastForward\(/

/** What a soak needs from its surroundings. */
export type SoakOptions = {
  readonly minutes: number
  /** The test files to run with their full cases. */
  readonly files: readonly string[]
  readonly nowMs: () => number
  /** Runs a shell command, as {@link runStep} does. */
  readonly run: (command: string) => Promise<string[]>
}

/** Returns the test files that a new seed or the full cases can make fail, as paths from the root. */
export function listRandomizedFiles(): string[] {
  return selectFiles(toSelection('all'))
    .map(({ path }) => path)
    // Leave out the files that only run seeds of the simulator, because a soak starts the simulator itself.
    .filter((path) => !['test/sim/sim.test.ts', 'test/sim/more-seeds.test.ts'].includes(path))
    .filter((path) => randomizedSource.test(readFileSync(join(root, path), 'utf8')))
}

/**
 * Runs a shell command, and prints its output. Returns nothing if the command succeeds. Otherwise returns the
 * commands that its output names for replaying the failures, or the command itself if it names none.
 */
export async function runStep(command: string, print: (line: string) => void): Promise<string[]> {
  print(`\n$ ${command}`)
  const child = spawn(command, { shell: true, cwd: root, stdio: ['ignore', 'pipe', 'inherit'] })
  const replays: string[] = []
  createInterface({ input: child.stdout }).on('line', (line) => {
    print(line)
    const replay = /^\s*replay: (.+)$/i.exec(line)?.[1]
    if (replay !== undefined) replays.push(replay)
  })
  await once(child, 'close')
  if (child.exitCode === 0) return []
  return replays.length > 0 ? replays : [command]
}

function drawSeed(): number {
  return randomInt(100_000, 2 ** 30)
}

/**
 * Runs test files for half of the time, and the simulator for the rest. A failure does not end the search.
 * Returns the commands that replay the failures.
 */
export async function soak({ minutes, files, nowMs, run }: SoakOptions): Promise<string[]> {
  const durationMs = minutes * 60_000
  const startMs = nowMs()
  const replays: string[] = []

  // Take the files in random order, so that short soaks don't all test the same files.
  let waiting: string[] = []
  while (nowMs() < startMs + durationMs / 2) {
    if (waiting.length === 0) waiting = seededRandom(drawSeed()).shuffle(files)
    const settings = `SOUK_TEST_TIER=all SOUK_TEST_SEED=${drawSeed()} SOUK_TEST_CASES=full`
    replays.push(
      ...(await run(`${settings} npm run -s vitest -- ${waiting.splice(0, filesPerRun).join(' ')}`)),
    )
  }

  // Start the simulator only once for each kind of cluster, because a process counts the coverage marks of
  // its own seeds only.
  const simulate = async (prefix: string, share: number): Promise<void> => {
    const leftMinutes = Math.max(0, startMs + durationMs - nowMs()) / 60_000
    const flags = `--from ${drawSeed()} --minutes ${(share * leftMinutes).toFixed(2)} --quiet`
    replays.push(...(await run(`${prefix}npm run -s sim -- ${flags}`)))
  }
  await simulate('SIM_NODES=2 ', twoNodesShare)
  await simulate('', 1)
  return replays
}
