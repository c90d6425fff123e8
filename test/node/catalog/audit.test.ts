/** Catalogs whose rows rotted, or that differ: who repairs, from what, and who leaves it. */
import { describe, expect, test } from 'vitest'
import type { Product } from '../../../node/catalog/product.ts'
import type { Digest } from '../../../node/kit/ids.ts'
import { pause } from '../../../node/kit/waits.ts'
import type { Host } from '../../sim/machines/host.ts'
import { changeCatalog, startCluster } from '../../worlds/simulated-cluster.ts'
import type { SimulatedCluster } from '../../worlds/simulated-cluster.ts'
import { catalogDigestOf } from '../../../node/catalog/canonical.ts'

/** Voters in the order of the hosts, and who lives on the broadcast. All have looked at their rows. */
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

/** One letter of one row changes under the store's hands: the digest that goes with it stays. */
function rot(host: Host): void {
  const { shop } = host.stores
  const [text] = shop.products.texts()
  const product = JSON.parse(text as string) as Product
  shop.transaction((tables) => tables.products.put({ ...product, vendor: `${product.vendor}?` }))
}

const rowsAreRight = (host: Host): boolean => {
  const { shop } = host.stores
  return catalogDigestOf(shop.products.texts()) === shop.versions.current().digest
}
const count = (host: Host, name: 'catalog_repairs_total' | 'catalog_alarms_total'): number =>
  host.parts.counters.value(name)
const problem = (host: Host): string | null => host.api.cluster.view().halted

async function restart(cluster: SimulatedCluster, host: Host, damage: () => void): Promise<void> {
  damage()
  host.kill()
  await cluster.runFor(500)
  host.start()
  await cluster.waitFor('it is back', () => host.life !== null)
}

describe('a catalog whose rows rotted', () => {
  test('a member on the broadcast says so, serves what it has, and takes a copy that two voters agree on', async () => {
    const cluster = await startCluster({ nodes: 4, eligible: 3 })
    cluster.mayLog = /not those of its digest/
    const { others } = await settle(cluster, 3)
    const [victim] = others as [Host]
    await restart(cluster, victim, () => rot(victim))
    await cluster.waitFor('it says so', () => problem(victim)?.includes('not those of its digest') === true)
    expect(victim.api.cluster.ready().ready).toBe(false)
    expect(victim.api.catalog.products({ sort: 'title', limit: 1 }).total).toBeGreaterThan(0)
    await cluster.waitFor('it is well', () => problem(victim) === null)
    expect([rowsAreRight(victim), count(victim, 'catalog_repairs_total')]).toEqual([true, 1])
    const repairs = cluster.hosts.map((host) => count(host, 'catalog_repairs_total'))
    expect(repairs.reduce((sum, one) => sum + one, 0)).toBe(1)
  })

  test('a voter applies nothing more until it has a snapshot; a primary gives the lease away', async () => {
    const cluster = await startCluster({ nodes: 3 })
    cluster.mayLog = /not those of its digest/
    const { primary } = await settle(cluster, 3)
    await restart(cluster, primary, () => rot(primary))
    await cluster.waitFor('it is repaired', () => count(primary, 'catalog_repairs_total') === 1)
    await cluster.waitFor('it is well', () => problem(primary) === null && rowsAreRight(primary))
    const version = await cluster.run(changeCatalog(cluster.primary as Host))
    await cluster.waitFor('it follows', () => primary.api.catalog.version() === version)
    expect(rowsAreRight(primary)).toBe(true)
  })

  test('a voter whose snapshot takes its time is not taken for wrong again', async () => {
    const cluster = await startCluster({ nodes: 3 })
    cluster.mayLog = /not those of its digest/
    const { voters, primary } = await settle(cluster, 3)
    const victim = voters.find((host) => host !== primary) as Host
    await restart(cluster, victim, () => rot(victim))
    const { snapshots, clock } = victim.parts
    const read = snapshots.read.bind(snapshots)
    snapshots.read = async function* (...asked) {
      await pause(clock, 8_000)
      yield* read(...asked)
    }
    await cluster.waitFor('it has stopped applying', () => victim.parts.consensus.halted !== null)
    expect(count(victim, 'catalog_repairs_total')).toBe(0)
    await cluster.waitFor('it is well', () => problem(victim) === null && rowsAreRight(victim))
    expect([count(victim, 'catalog_repairs_total'), count(victim, 'catalog_alarms_total')]).toEqual([1, 0])
  })

  test('that is wrong again after its repair raises an alarm, and is left alone', async () => {
    const cluster = await startCluster({ nodes: 4, eligible: 3 })
    cluster.mayLog = /not those of its digest/
    const { others } = await settle(cluster, 3)
    const [victim] = others as [Host]
    await restart(cluster, victim, () => rot(victim))
    await cluster.waitFor('it is repaired', () => count(victim, 'catalog_repairs_total') === 1)
    await cluster.waitFor('it is well', () => problem(victim) === null)
    rot(victim)
    victim.parts.catalogFeed.audit.suspect()
    await cluster.waitFor('an alarm', () => count(victim, 'catalog_alarms_total') === 1)
    await cluster.runFor(120_000)
    expect([count(victim, 'catalog_repairs_total'), rowsAreRight(victim)]).toEqual([1, false])
    expect(problem(victim)).toContain('a restart tries once more')
  })

  test('everywhere at once: nobody throws anything away', async () => {
    const cluster = await startCluster({ nodes: 4, eligible: 3 })
    cluster.mayLog = /not those of its digest/
    const { voters, others } = await settle(cluster, 3)
    // As if all had the same bug, long after they looked last. One voter that is sound is not enough either.
    await cluster.runFor(60_000)
    const damaged = [...voters.slice(1), ...others]
    for (const host of damaged) {
      rot(host)
      host.parts.catalogFeed.audit.suspect()
    }
    await cluster.waitFor('all say so', () => damaged.every((host) => problem(host) !== null))
    await cluster.runFor(60_000)
    expect(cluster.hosts.map((host) => count(host, 'catalog_repairs_total'))).toEqual([0, 0, 0, 0])
  })

  test('somebody who says something else is not believed without the voters', async () => {
    const cluster = await startCluster({ nodes: 4, eligible: 3 })
    const { others } = await settle(cluster, 3)
    const [member] = others as [Host]
    const { catalogFeed } = member.parts
    catalogFeed.noticeVersion(catalogFeed.state().version, 'f'.repeat(64))
    await cluster.runFor(30_000)
    expect([problem(member), count(member, 'catalog_repairs_total')]).toEqual([null, 0])
  })

  test('one whose whole state is another than the voters’ is replaced as well', async () => {
    const cluster = await startCluster({ nodes: 4, eligible: 3 })
    const { others, primary } = await settle(cluster, 3)
    const [victim] = others as [Host]
    const damage = (): void => {
      rot(victim)
      const { shop } = victim.stores
      const digest: Digest = catalogDigestOf(shop.products.texts())
      const { version } = shop.versions.current()
      shop.transaction((tables) => tables.versions.setCurrent({ version, digest }))
    }
    await restart(cluster, victim, damage)
    await cluster.waitFor('it is repaired', () => count(victim, 'catalog_repairs_total') === 1)
    await cluster.waitFor('it is the same', () => {
      const [own, theirs] = [victim, primary].map((host) => host.api.catalog.digest())
      return own === theirs && problem(victim) === null
    })
    expect(rowsAreRight(victim)).toBe(true)
  })
})
