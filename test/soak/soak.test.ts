/** Tests how a soak spends its time and reports failures, without running the commands of a real soak. */

import { describe, expect, test } from 'vitest'
import { listRandomizedFiles, runStep, soak } from './soak.ts'

describe('a soak of twelve minutes', () => {
  const files = ['a', 'b', 'c', 'd', 'e'].map((name) => `${name}.test.ts`)

  /** Runs the soak on a fake clock. A run of Vitest takes two minutes. */
  async function simulateSoak(fails: (command: string) => boolean = () => false) {
    const commands: string[] = []
    let nowMs = 0
    const run = (command: string): Promise<string[]> => {
      commands.push(command)
      nowMs += Number(/--minutes (\S+)/.exec(command)?.[1] ?? 2) * 60_000
      return Promise.resolve(fails(command) ? [command] : [])
    }
    const replays = await soak({ minutes: 12, files, nowMs: () => nowMs, run })
    return { commands, replays, nowMs }
  }

  test('spends half of its time on the randomized test files with all their cases, and the rest on the simulator', async () => {
    const { commands } = await simulateSoak()
    expect(commands).toEqual([
      ...Array.from({ length: 3 }, () => expect.stringContaining('SOUK_TEST_CASES=full npm run -s vitest')),
      expect.stringMatching(/^SIM_NODES=2 npm run -s sim .* --minutes 1\.00 /),
      expect.stringMatching(/^npm run -s sim .* --minutes 5\.00 /),
    ])
  })

  test('runs every file before it repeats a file', async () => {
    const { commands } = await simulateSoak()
    const run = commands.flatMap((command) => command.match(/\S+\.test\.ts/g) ?? [])
    expect(run.slice(0, files.length).toSorted()).toEqual(files)
  })

  test('gives each command a new seed', async () => {
    const { commands } = await simulateSoak()
    const seeds = commands.map((command) => /(?:SEED=|--from )(\d+)/.exec(command)?.[1])
    expect(new Set(seeds).size).toBe(commands.length)
  })

  test('continues after a failure, and returns every failure', async () => {
    const { commands, replays, nowMs } = await simulateSoak(() => true)
    expect(nowMs).toBe(12 * 60_000)
    expect(replays).toEqual(commands)
  })
})

describe('a step of a soak', () => {
  const run = (command: string): Promise<string[]> => runStep(command, () => undefined)

  test('returns no replay command if it passes', async () => {
    expect(await run('true')).toEqual([])
  })

  test('returns the replay commands from its output if it fails', async () => {
    expect(await run('echo "Replay: first"; echo "  replay: second"; exit 1')).toEqual(['first', 'second'])
  })

  test('returns its own command for the replay if it is killed', async () => {
    expect(await run('kill -KILL $$')).toEqual(['kill -KILL $$'])
  })
})

test('a soak selects the test files that depend on the seed or on the number of random cases', () => {
  const files = listRandomizedFiles()
  expect(files).toContain('test/crdt/converge.test.ts')
  expect(files).toContain('test/node/core/raft/simulation.test.ts')
  expect(files).toContain('test/node/ops/restarts/lease.test.ts')
  expect(files).not.toContain('test/repository/imports.test.ts')
  expect(files).not.toContain('test/sim/sim.test.ts')
})
