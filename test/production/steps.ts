/** Runs the steps of a production test, and the commands of the guide. */

import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { readBlocks } from './guide.ts'
import type { Host } from './host.ts'

const stepTimeoutMs = 300_000

export const formatSeconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`

/** `placeholders` replace the words in the guide's commands that stand for the operator's own values. */
export function createSteps(hosts: readonly Host[], placeholders: Readonly<Record<string, string>>) {
  let passed = 0

  /** Runs a step. If it fails, saves the hosts' logs and ends the run. */
  async function step(name: string, task: () => Promise<void>): Promise<void> {
    console.log(`\n## ${name} (at ${formatSeconds(performance.now())})`)
    try {
      await Promise.race([task(), sleep(stepTimeoutMs).then(() => assert.fail('the step timed out'))])
      passed += 1
    } catch (error) {
      const results = join(import.meta.dirname, '../results/production')
      mkdirSync(results, { recursive: true })
      for (const host of hosts) {
        await host.setFrozen(false).catch(String)
        const log = await host.run('sudo journalctl -o short-precise').catch(String)
        writeFileSync(join(results, `${host.name}.log`), log)
      }
      console.log(error, `\nThe hosts' logs are in ${results}.\n${passed} passed, 1 failed`)
      process.exit(1)
    }
  }

  /** Runs the commands below a heading of the guide, and returns their output. */
  async function follow(host: Host, heading: string, values = {}): Promise<string> {
    const script = readBlocks(heading, { ...placeholders, ...values })
    const output = await host.run(script)
    const shown = output.replaceAll('\r', '').replace(/^[^]*(?=Setting up souk)/, '')
    console.log(`admin@${host.name}$ ${script}${shown.replaceAll(/^/gm, '    ')}`)
    return output
  }

  return { step, follow, countPassed: () => passed }
}
