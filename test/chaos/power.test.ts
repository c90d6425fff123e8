/** Cuts the power of real nodes, to show that their SQLite files survive the loss of unsynced writes. */

import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { needs } from '#test/harness/requirements.ts'
import { seed } from '#test/harness/settings.ts'
import { explainUnavailable, probeAbilities, type AbilityName } from './harness/abilities.ts'
import { runChaos } from './run.ts'

const isWanted = (name: AbilityName): boolean => name === 'power cuts'
const abilities = await probeAbilities(isWanted)

/** Injects each of these faults once into three nodes. A test that fails keeps the run's history and logs. */
async function inject(only: readonly string[]) {
  const run = await runChaos({
    seed,
    nodes: 3,
    minutes: null,
    shoppers: 6,
    isPaced: true,
    patience: 4,
    only,
    abilities: isWanted,
    command: `npm run chaos -- --only '${only.join()}' --seed ${seed}`,
    print: () => undefined,
  })
  onTestFinished(({ task }) => {
    if (task.result?.state === 'fail') console.error(`History, logs and summary: ${run.directory}`)
    else rmSync(run.directory, { recursive: true, force: true })
  })
  return run
}

describe('power cuts', needs(...explainUnavailable(abilities, isWanted)), () => {
  test('break no safety guarantee', async () => {
    const { violations, summary } = await inject(['blackout', 'power cut'])
    expect(violations.filter(({ guarantee }) => guarantee !== 'latency')).toEqual([])
    expect(summary.shortfalls).toEqual([])
  })

  test('lose confirmed orders if the nodes skip the fsync of their log', async () => {
    vi.stubEnv('SOUK_ENTRY', join(import.meta.dirname, 'harness/skips-log-fsync.ts'))
    onTestFinished(() => void vi.unstubAllEnvs())
    const { summary } = await inject(['blackout'])
    expect(summary.sales.lost).toBeGreaterThan(0)
  })
})
