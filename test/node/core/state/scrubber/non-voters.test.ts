/** The scrubber on a non-voter: finding a corrupt catalog, and replacing it with a voter's. */

import { expect, test, vi } from 'vitest'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { merge, variant } from '#test/fixtures/stores.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { overloaded } from '#util/timing.ts'
import { damage, wrongTitle } from './damage.ts'

/** Starts a shop with one non-voter, which is the `victim`. */
async function openShop(voters = 3): Promise<{ cluster: SimulatedCluster; primary: Host; victim: Host }> {
  const cluster = await stockedCluster(voters + 1, { eligible: voters })
  await cluster.waitForVoters()
  cluster.mayLog = /shop\.db is damaged|again after a repair|catalog digest mismatch/
  return { cluster, primary: cluster.primary!, victim: cluster.host(`n${voters + 1}`) }
}

function readCatalog({ stores }: Host): unknown[] {
  const { shop } = stores.connections
  return [shop.all('SELECT json FROM products ORDER BY handle'), shop.all('SELECT * FROM variants')]
}

const isReady = (host: Host): boolean => host.api.cluster.ready().ready
const countRepairs = (host: Host): number => host.parts.metrics.value('catalog_repairs_total')
const countDivergences = (host: Host): number => host.parts.metrics.value('state_divergences_total')

const wrongPrice = "UPDATE variants SET price = 3000 WHERE id = 'LAMP'"

test.for([
  { rows: 'product', sql: wrongTitle, voters: 1 },
  { rows: 'product', sql: wrongTitle, voters: 2 },
  { rows: 'product', sql: wrongTitle, voters: 3 },
  { rows: 'variant', sql: wrongPrice, voters: 3 },
])(
  'a non-voter with a corrupt $rows row stops serving and is repaired, in a cluster of $voters voters',
  async ({ sql, voters }) => {
    const { cluster, primary, victim } = await openShop(voters)
    damage(victim, sql)
    await cluster.waitFor('it has noticed', () => countDivergences(victim) === 1)
    expect(isReady(victim)).toBe(false)
    expect(victim.api.cluster.view().halted).toContain("differ from the majority's")
    await cluster.waitFor('it is ready again', () => isReady(victim))
    expect(readCatalog(victim)).toEqual(readCatalog(primary))
    expect([victim, primary].map(countRepairs)).toEqual([1, 0])
  },
)

test('a non-voter is repaired if corruption keeps it from applying the next catalog version', async () => {
  const { cluster, primary, victim } = await openShop()
  damage(victim, wrongTitle)
  const change = merge('lamp', { variants: [variant('LAMP', 2_000)] })
  const { version } = await cluster.run(primary.api.catalog.change([change], 'test'))
  await cluster.waitFor('it has the version', () => victim.api.catalog.version() === version)
  expect(readCatalog(victim)).toEqual(readCatalog(primary))
  expect(countRepairs(victim)).toBe(1)
})

test('a corrupt non-voter retries if it fails to download a snapshot', async () => {
  const { cluster, victim } = await openShop()
  using pull = vi.spyOn(victim.parts.snapshots, 'pullCatalog').mockRejectedValueOnce(overloaded('busy'))
  damage(victim, wrongTitle)
  await cluster.waitFor('it is repaired', () => countRepairs(victim) === 1)
  expect(pull).toHaveBeenCalledTimes(2)
})

test('a non-voter that is corrupt again soon after a repair raises an alarm and stays out of service, instead of repairing again', async () => {
  const { cluster, victim } = await openShop()
  damage(victim, wrongTitle)
  await cluster.waitFor('it is repaired', () => countRepairs(victim) === 1)
  damage(victim, wrongTitle)
  await cluster.waitFor('an alarm', () => victim.parts.metrics.value('catalog_alarms_total') === 1)
  await cluster.runFor(10_000)
  expect(countRepairs(victim)).toBe(1)
  expect(isReady(victim)).toBe(false)
  expect(victim.api.cluster.view().halted).toContain('restart the node to retry')
})

test('a non-voter keeps its catalog if one of three voters is corrupt', async () => {
  const { cluster, primary, victim } = await openShop()
  damage(primary, wrongTitle)
  await cluster.waitFor('the voter has noticed', () => countDivergences(primary) === 1)
  await cluster.waitFor('a pass is over', () => victim.parts.metrics.value('scrub_passes_total') > 0)
  expect(countDivergences(victim)).toBe(0)
})

test('a non-voter whose products only have different internal row ids is not considered corrupt', async () => {
  const { cluster, victim } = await openShop()
  damage(victim, 'UPDATE products SET id = 1000 - id, created_version = 7')
  await cluster.waitFor('a pass is over', () => victim.parts.metrics.value('scrub_passes_total') > 0)
  expect(countDivergences(victim)).toBe(0)
})
