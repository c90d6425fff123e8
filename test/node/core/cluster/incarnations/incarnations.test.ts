/** A stale data directory is kept out of the cluster, and no acknowledged write is lost. */

import { expect, test } from 'vitest'
import {
  allowReplacement,
  changeCatalog,
  startCluster,
  type SimulatedCluster,
} from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'

const getCatalogVersion = (host: Host): number =>
  host.incarnation?.stores.shop.versions.current().version ?? 0
const isFenced = (cluster: SimulatedCluster, host: Host): boolean =>
  cluster.events.some((event) => event.includes(`${host.name} has a stale data directory`))

const hasMet = (host: Host, other: Host): boolean =>
  host.stores.log.peerIncarnation(other.id)?.id === other.stores.log.incarnation().id

/** Returns the primary, then the other two voters sorted by name. */
async function threeVoters(cluster: SimulatedCluster): Promise<[Host, Host, Host]> {
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  const primary = cluster.primary as Host
  const [one, other] = cluster.hosts.filter((host) => host !== primary)
  return [primary, one as Host, other as Host]
}

/** Wipes and rejoins the node as the error message advises, then checks that all nodes have all data. */
async function wipeAndRejoin(cluster: SimulatedCluster, copy: Host, version: number): Promise<void> {
  copy.wipe(cluster.addressesExcept(copy))
  for (const host of cluster.hosts) host.start()
  await allowReplacement(cluster, copy)
  await cluster.waitFor('all have all changes', () =>
    cluster.hosts.every((host) => getCatalogVersion(host) >= version),
  )
  await cluster.waitFor('three vote', () => cluster.voters().length === 3)
}

test('a node restored from a disk copy that was taken while it was stopped is rejected, and later writes are not lost', async () => {
  const cluster = await startCluster({ nodes: 3 })
  cluster.mayLog = /no member accepts this node/
  const [n1, n2, n3] = await threeVoters(cluster)
  await cluster.run(n2.stop())
  const copy = n2.image()
  n2.start()
  await cluster.waitFor('n3 has met it', () => hasMet(n3, n2))
  n3.kill()
  for (let change = 0; change < 5; change += 1) await cluster.run(changeCatalog(n1))
  await cluster.waitFor('n2 has it', () => getCatalogVersion(n2) === getCatalogVersion(n1))
  const version = getCatalogVersion(n1)
  for (const host of [n1, n2]) host.kill()
  n2.restore(copy)
  n2.start()
  n3.start()
  await cluster.waitFor('n2 gives up', () => isFenced(cluster, n2))
  await cluster.runFor(5_000)
  expect(cluster.primary).toBeNull()
  // The node remembers that it is stale, even with no peer around.
  n3.kill()
  expect(() => n2.start()).toThrow('empty the data directory and let the node join')
  await wipeAndRejoin(cluster, n2, version)
  expect(getCatalogVersion(n2)).toBe(version)
})

test('a voter restored from a disk copy that was taken while it ran is rejected, even if the former primary is dead', async () => {
  const cluster = await startCluster({ nodes: 3 })
  const [n1, n2, n3] = await threeVoters(cluster)
  const copy = n2.image()
  await cluster.run(changeCatalog(n1))
  await cluster.runFor(3_000)
  const version = getCatalogVersion(n1)
  for (const host of cluster.hosts) host.kill()
  n2.restore(copy)
  n2.start()
  n3.start()
  await cluster.waitFor('n2 gives up', () => isFenced(cluster, n2))
  await wipeAndRejoin(cluster, n2, version)
  expect(getCatalogVersion(n2)).toBe(version)
})

test('a non-voter that is restored from an old copy of its disk is rejected', async () => {
  const cluster = await startCluster({ nodes: 4 })
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  const voters = cluster.voters()
  const member = cluster.hosts.find(({ name }) => !voters.includes(name)) as Host
  const copy = member.image()
  const guests = member.api.users
  for (let guest = 0; guest < 10; guest += 1) await cluster.run(guests.createGuest())
  await cluster.runFor(3_000)
  member.kill()
  member.restore(copy)
  member.start()
  await cluster.waitFor('it gives up', () => isFenced(cluster, member))
  expect(() => member.start()).toThrow('old copy')
})

test('a member is accepted by a peer that missed many of its restarts', async () => {
  const cluster = await startCluster({ nodes: 3 })
  const [n1, n2, n3] = await threeVoters(cluster)
  n3.kill()
  for (let start = 0; start < 5; start += 1) {
    n2.kill()
    n2.start()
    await cluster.waitFor('n1 has met it', () => hasMet(n1, n2))
    await cluster.run(changeCatalog(n1))
  }
  n1.kill()
  n3.start()
  await cluster.waitFor('n2 and n3 go on', () => [n2, n3].includes(cluster.primary as Host))
  await cluster.run(changeCatalog(cluster.primary as Host))
  expect(cluster.tally['stale data directories detected']).toBeUndefined()
})

/** Two returning nodes keep requesting votes. Each seed varies their timing. */
test.each([1, 2, 3, 4, 5, 6])(
  'a voter restored from an old disk copy does not vote before the peer that can detect the rollback has connected (seed %i)',
  async (seed) => {
    const cluster = await startCluster({ nodes: 5, seed })
    await cluster.waitFor('five voters', () => cluster.voters().length === 5)
    const primary = cluster.primary as Host
    const others = cluster.hosts.filter((host) => host !== primary)
    const [copied, witness, ...away] = others as [Host, Host, Host, Host]
    const copy = copied.image()
    for (const host of away) host.kill()
    await cluster.run(changeCatalog(primary))
    const version = getCatalogVersion(primary)
    await cluster.runFor(3_000)
    for (const host of [primary, copied, witness]) host.kill()
    for (const host of away) host.start()
    await cluster.runFor(3_000 + seed * 150)
    copied.restore(copy)
    copied.start()
    await cluster.runFor(400)
    witness.start()
    await cluster.waitFor('it gives up', () => isFenced(cluster, copied))
    primary.start()
    await cluster.waitFor('the change is everywhere', () =>
      away.every((host) => getCatalogVersion(host) === version),
    )
    expect(cluster.violations).toEqual([])
  },
)
