/**
 * After a partition heals, real nodes use the link at once, although TCP has backed off on their old
 * connections.
 */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { needs } from '#test/harness/requirements.ts'
import { explainUnavailable, probeAbilities, type AbilityName } from './harness/abilities.ts'
import { ChaosCluster } from './harness/cluster.ts'
import type { Host } from './harness/host.ts'
import { runPrefix } from './harness/leftovers.ts'
import type { Pair } from './harness/network.ts'
import { Recorder } from './recorder.ts'

const isWanted = (name: AbilityName): boolean => name === 'partitions'
const abilities = await probeAbilities(isWanted)
/** The time within which an order is promised. */
const commitWithinMs = 2_000
/**
 * Linux retransmits about 3.1 and 6.3 s after the first loss, so this cut leaves the old connections silent
 * for 2.5 s more.
 */
const cutMs = 3_800

test(
  'right after a partition heals, a write that needs the reconnected member for its quorum commits without waiting for TCP’s backoff',
  needs(...explainUnavailable(abilities, isWanted)),
  async () => {
    const directory = mkdtempSync(join(tmpdir(), runPrefix))
    const recorder = new Recorder(join(directory, 'history.jsonl'))
    recorder.add({ type: 'run', seed: 0, nodes: 3, minutes: 0, command: '', patience: 1, atMs: 0 })
    const cluster = await ChaosCluster.prepare(directory, recorder, abilities)
    onTestFinished(async () => {
      await cluster.close()
      await recorder.close()
      rmSync(directory, { recursive: true, force: true })
    })
    await cluster.begin(3, {})
    const write = (through: Host) => {
      const json = {
        title: `Lamp ${performance.now()}`,
        variants: [{ price: { amount: 100, currency: 'USD' } }],
      }
      return cluster.administer(
        '/api/admin/products/lamp',
        { method: 'PUT', json },
        (host) => host === through,
      )
    }
    const primary = cluster.host((await cluster.primary()) as string)
    const [cutOff, other] = cluster.hosts.filter((host) => host !== primary) as [Host, Host]
    await write(primary)

    await cluster.cut(
      [primary, other].flatMap(({ name }): Pair[] => [
        [name, cutOff.name],
        [cutOff.name, name],
      ]),
    )
    await sleep(cutMs)
    await cluster.cut([])
    other.pause()
    const healedMs = performance.now()
    await write(primary)
    expect(performance.now() - healedMs).toBeLessThan(commitWithinMs)
  },
)
