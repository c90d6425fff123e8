/** The consistency check: detecting and repairing a voter that diverges from the majority. */

import { describe, expect, test } from 'vitest'
import { stateCheckIntervalMs } from '../../../../node/core/state/consistency-check.ts'
import { emptyDigest } from '../../../../node/util/digest.ts'
import type { Digest } from '../../../../node/util/ids.ts'
import { changeCatalog, startCluster, type SimulatedCluster } from '../../../fixtures/simulated-cluster.ts'
import type { Host } from '../../../sim/machines/host.ts'

const wrongDigest = 'f'.repeat(64) as Digest
const otherDigest = 'e'.repeat(64) as Digest

async function threeVoters(cluster: SimulatedCluster): Promise<{ primary: Host; others: Host[] }> {
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  const primary = cluster.primary as Host
  await cluster.run(changeCatalog(primary))
  const others = cluster.hosts.filter((host) => host !== primary)
  return { primary, others }
}

/** Corrupts a voter's state by overwriting its accounts digest. */
function damage(host: Host, digest: Digest): void {
  host.stores.shop.transaction((tables) => tables.accounts.setDigest(digest))
}

function accountsDigest(host: Host): Digest {
  return host.stores.shop.accounts.digest()
}

function counter(host: Host, name: 'state_divergences_total' | 'state_checks_total'): number {
  return host.parts.metrics.value(name)
}

/** Asserts that further checks run and find no mismatch. */
async function checksPass(cluster: SimulatedCluster): Promise<void> {
  const found = cluster.violations.length
  for (let round = 0; round < 3; round += 1) {
    await cluster.run(changeCatalog(cluster.primary as Host))
    await cluster.runFor(stateCheckIntervalMs + 1_000)
  }
  expect(cluster.violations.slice(found)).toEqual([])
}

describe('consistency checks', () => {
  test('voters that agree are not repaired, and an idle cluster proposes no checks', async () => {
    const cluster = await startCluster({ nodes: 3 })
    const { primary } = await threeVoters(cluster)
    await checksPass(cluster)
    expect(counter(primary, 'state_checks_total')).toBeGreaterThan(1)
    await cluster.runFor(3 * stateCheckIntervalMs)
    const before = primary.running.replica.parts.raftDriver.appliedIndex
    await cluster.runFor(5 * stateCheckIntervalMs)
    expect(primary.running.replica.parts.raftDriver.appliedIndex).toBe(before)
    expect(primary.stores.shop.stateDigests()).not.toEqual([])
    expect(cluster.hosts.map((host) => host.stores.shop.stateDigests())).toEqual(
      Array.from({ length: 3 }, () => primary.stores.shop.stateDigests()),
    )
  })

  test('a diverged voter halts, reports it and installs a snapshot; the others are unaffected', async () => {
    const cluster = await startCluster({ nodes: 3 })
    cluster.mayLog = /differs? /
    const { primary, others } = await threeVoters(cluster)
    const [victim, other] = others as [Host, Host]
    damage(victim, wrongDigest)
    const view = (): string | null => victim.api.cluster.view().halted
    const changed = cluster.run(changeCatalog(primary))
    await changed
    await cluster.waitFor('it halts', () => victim.parts.raftDriver.halted !== null)
    expect(view()).toContain('differs from the majority')
    expect(victim.api.cluster.ready().ready).toBe(false)
    expect(cluster.violations).toHaveLength(1)
    await cluster.poll('it is repaired', () => view() === null)
    expect(accountsDigest(victim)).toBe(emptyDigest)
    expect([primary, other].map((host) => counter(host, 'state_divergences_total'))).toEqual([0, 0])
    expect(cluster.primary).toBe(primary)
    await checksPass(cluster)
  })

  test('a halted voter still votes, but does not become primary', async () => {
    const cluster = await startCluster({ nodes: 3 })
    const { primary, others } = await threeVoters(cluster)
    const [victim, other] = others as [Host, Host]
    victim.parts.raftDriver.haltDiverged('for the test', { repair: false })
    await cluster.runFor(1_000)
    // Packets are dropped, not refused, so only a timeout ends the halted voter's leader stickiness.
    primary.kill({ dark: true })
    await cluster.waitFor('there is a primary', () => cluster.primary !== null)
    expect(cluster.primary).toBe(other)
  })

  test('a primary that diverges steps down before it is repaired', async () => {
    const cluster = await startCluster({ nodes: 3 })
    cluster.mayLog = /differs? /
    const { primary, others } = await threeVoters(cluster)
    await cluster.runFor(2 * stateCheckIntervalMs)
    damage(primary, wrongDigest)
    await cluster.run(changeCatalog(primary))
    await cluster.waitFor('another one is primary', () => others.includes(cluster.primary as Host))
    await cluster.waitFor('it is repaired', () => accountsDigest(primary) === emptyDigest)
    await cluster.poll('it goes on', () => primary.api.cluster.view().halted === null)
    expect(others.map((host) => counter(host, 'state_divergences_total'))).toEqual([0, 0])
    await checksPass(cluster)
  })

  test('without a majority no voter discards its rows, and an error is logged', async () => {
    const cluster = await startCluster({ nodes: 3 })
    cluster.mayLog = /differs? /
    const { primary, others } = await threeVoters(cluster)
    damage(others[0] as Host, wrongDigest)
    damage(others[1] as Host, otherDigest)
    await cluster.run(changeCatalog(primary))
    await cluster.waitFor('an alarm', () => cluster.violations.length > 0)
    await cluster.runFor(3 * stateCheckIntervalMs)
    expect(cluster.violations.every((text) => text.includes('no majority agrees'))).toBe(true)
    expect(accountsDigest(others[0] as Host)).toBe(wrongDigest)
    expect(accountsDigest(others[1] as Host)).toBe(otherDigest)
    await cluster.run(changeCatalog(primary))
  })

  test('a voter that diverges again soon after a repair stays halted until it restarts', async () => {
    const cluster = await startCluster({ nodes: 3 })
    cluster.mayLog = /differs? /
    const { primary, others } = await threeVoters(cluster)
    const victim = others[0] as Host
    const halted = (): boolean => victim.api.cluster.view().halted !== null
    for (const isRepaired of [true, false]) {
      damage(victim, wrongDigest)
      await cluster.run(changeCatalog(primary))
      await cluster.waitFor('it halts', () => victim.parts.raftDriver.halted !== null && halted())
      await cluster.runFor(10_000)
      expect(halted()).toBe(!isRepaired)
    }
    victim.kill()
    victim.start()
    expect(halted()).toBe(true)
    await cluster.poll('it is repaired', () => !halted() && accountsDigest(victim) === emptyDigest)
    await cluster.run(changeCatalog(primary))
  })
})
