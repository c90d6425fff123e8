/** Detection and repair of corrupt or diverged catalogs. */

import { describe, expect, test } from 'vitest'
import { parseProduct } from '../../../../node/shop/catalog/canonical.ts'
import type { Digest } from '../../../../node/util/ids.ts'
import { pause } from '../../../../node/util/timing.ts'
import { computeCatalogDigest } from '../../../fixtures/catalog-digest.ts'
import { changeCatalog, startCluster, type SimulatedCluster } from '../../../fixtures/simulated-cluster.ts'
import type { Host } from '../../../sim/machines/host.ts'

/** Waits for the first scrub on every node, and returns the voters (in host order) and the non-voters. */
async function settle(
  cluster: SimulatedCluster,
  voterCount: number,
): Promise<{ primary: Host; voters: Host[]; others: Host[] }> {
  await cluster.waitFor('there are voters', () => cluster.voters().length === voterCount)
  const primary = cluster.primary as Host
  const version = await cluster.run(changeCatalog(primary))
  await cluster.waitFor('all have it', () =>
    cluster.hosts.every((host) => host.api.catalog.version() === version),
  )
  await cluster.runFor(5_000)
  const names = cluster.voters()
  const voters = cluster.hosts.filter(({ name }) => names.includes(name))
  return { primary, voters, others: cluster.hosts.filter(({ name }) => !names.includes(name)) }
}

/** Simulates bit rot: changes one character of a product row without updating the digest. */
function corruptRow(host: Host): void {
  const { shop } = host.stores
  const [text] = shop.products.texts()
  const product = parseProduct(text as string)
  shop.transaction((tables) => tables.products.put({ ...product, vendor: `${product.vendor}?` }))
}

const rowsMatchDigest = (host: Host): boolean => {
  const { shop } = host.stores
  return computeCatalogDigest(shop.products.texts()) === shop.versions.current().digest
}
const count = (host: Host, name: 'catalog_repairs_total' | 'catalog_alarms_total'): number =>
  host.parts.metrics.value(name)
const problem = (host: Host): string | null => host.api.cluster.view().halted

async function restart(cluster: SimulatedCluster, host: Host, damage: () => void): Promise<void> {
  damage()
  host.kill()
  await cluster.runFor(500)
  host.start()
  await cluster.waitFor('it is back', () => host.incarnation !== null)
}

describe('a corrupt catalog', () => {
  test('a non-voter reports it, keeps serving, and installs a snapshot two voters agree on', async () => {
    const cluster = await startCluster({ nodes: 4, eligible: 3 })
    cluster.mayLog = /do not match its digest/
    const { others } = await settle(cluster, 3)
    const [victim] = others as [Host]
    await restart(cluster, victim, () => corruptRow(victim))
    await cluster.waitFor('it says so', () => problem(victim)?.includes('do not match its digest') === true)
    expect(victim.api.cluster.ready().ready).toBe(false)
    expect(victim.api.search.products({ sort: 'title', limit: 1 }).total).toBeGreaterThan(0)
    await cluster.waitFor('it is well', () => problem(victim) === null)
    expect(rowsMatchDigest(victim)).toBe(true)
    expect(count(victim, 'catalog_repairs_total')).toBe(1)
    const repairs = cluster.hosts.map((host) => count(host, 'catalog_repairs_total'))
    expect(repairs.reduce((sum, one) => sum + one, 0)).toBe(1)
  })

  test('a voter stops applying until it has a snapshot, and a primary steps down', async () => {
    const cluster = await startCluster({ nodes: 3 })
    cluster.mayLog = /do not match its digest/
    const { primary } = await settle(cluster, 3)
    await restart(cluster, primary, () => corruptRow(primary))
    await cluster.waitFor('it is repaired', () => count(primary, 'catalog_repairs_total') === 1)
    await cluster.poll('it is well', () => problem(primary) === null && rowsMatchDigest(primary))
    const version = await cluster.run(changeCatalog(cluster.primary as Host))
    await cluster.waitFor('it follows', () => primary.api.catalog.version() === version)
    expect(rowsMatchDigest(primary)).toBe(true)
  })

  test('a slow snapshot does not count as a second corruption', async () => {
    const cluster = await startCluster({ nodes: 3 })
    cluster.mayLog = /do not match its digest/
    const { voters, primary } = await settle(cluster, 3)
    const victim = voters.find((host) => host !== primary) as Host
    await restart(cluster, victim, () => corruptRow(victim))
    const { snapshots, clock } = victim.parts
    const read = snapshots.read.bind(snapshots)
    snapshots.read = async function* (...args) {
      await pause(clock, 8_000)
      yield* read(...args)
    }
    await cluster.waitFor('it has stopped applying', () => victim.parts.raftDriver.halted !== null)
    expect(count(victim, 'catalog_repairs_total')).toBe(0)
    await cluster.poll('it is well', () => problem(victim) === null && rowsMatchDigest(victim))
    expect(count(victim, 'catalog_repairs_total')).toBe(1)
    expect(count(victim, 'catalog_alarms_total')).toBe(0)
  })

  test('a second corruption after a repair raises an alarm instead of another repair', async () => {
    const cluster = await startCluster({ nodes: 4, eligible: 3 })
    cluster.mayLog = /do not match its digest/
    const { others } = await settle(cluster, 3)
    const [victim] = others as [Host]
    await restart(cluster, victim, () => corruptRow(victim))
    await cluster.waitFor('it is repaired', () => count(victim, 'catalog_repairs_total') === 1)
    await cluster.poll('it is well', () => problem(victim) === null)
    corruptRow(victim)
    victim.parts.catalogReplicator.scrubber.suspect()
    await cluster.waitFor('an alarm', () => count(victim, 'catalog_alarms_total') === 1)
    await cluster.fastForward(120_000)
    expect(count(victim, 'catalog_repairs_total')).toBe(1)
    expect(rowsMatchDigest(victim)).toBe(false)
    expect(problem(victim)).toContain('restart the node to retry')
  })

  test('no node discards its catalog if all are corrupt at once', async () => {
    const cluster = await startCluster({ nodes: 4, eligible: 3 })
    cluster.mayLog = /do not match its digest/
    const { voters, others } = await settle(cluster, 3)
    // Simulates a common bug, long after the last scrub. One intact voter is not enough for a repair.
    await cluster.fastForward(60_000)
    const damaged = [...voters.slice(1), ...others]
    for (const host of damaged) {
      corruptRow(host)
      host.parts.catalogReplicator.scrubber.suspect()
    }
    await cluster.poll('all say so', () => damaged.every((host) => problem(host) !== null))
    await cluster.runFor(60_000)
    expect(cluster.hosts.map((host) => count(host, 'catalog_repairs_total'))).toEqual([0, 0, 0, 0])
  })

  test('a conflicting digest from one peer is ignored unless the voters confirm it', async () => {
    const cluster = await startCluster({ nodes: 4, eligible: 3 })
    const { others } = await settle(cluster, 3)
    const [member] = others as [Host]
    const { catalogReplicator } = member.parts
    catalogReplicator.observeVersion(catalogReplicator.state().version, 'f'.repeat(64))
    await cluster.runFor(30_000)
    expect(problem(member)).toBeNull()
    expect(count(member, 'catalog_repairs_total')).toBe(0)
  })

  test('a self-consistent catalog that differs from the voters’ is replaced too', async () => {
    const cluster = await startCluster({ nodes: 4, eligible: 3 })
    const { others, primary } = await settle(cluster, 3)
    const [victim] = others as [Host]
    const damage = (): void => {
      corruptRow(victim)
      const { shop } = victim.stores
      const digest: Digest = computeCatalogDigest(shop.products.texts())
      const { version } = shop.versions.current()
      shop.transaction((tables) => tables.versions.setCurrent({ version, digest }))
    }
    await restart(cluster, victim, damage)
    await cluster.waitFor('it is repaired', () => count(victim, 'catalog_repairs_total') === 1)
    await cluster.poll('it is the same', () => {
      const [own, theirs] = [victim, primary].map((host) => host.api.catalogReplicator.state().digest)
      return own === theirs && problem(victim) === null
    })
    expect(rowsMatchDigest(victim)).toBe(true)
  })
})
