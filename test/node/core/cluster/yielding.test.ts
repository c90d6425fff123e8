/** A draining voter avoids leadership, unless no other voter can lead. */

import { expect, test } from 'vitest'
import { changeCatalog, startCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'

test('a draining voter that has the only complete log is elected, and hands the primary role over once another voter has caught up', async () => {
  const cluster = await startCluster({ nodes: 3 })
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  const primary = cluster.primary as Host
  const [draining, behind] = cluster.hosts.filter((host) => host !== primary) as [Host, Host]
  const { api } = primary.running
  await cluster.run(api.cluster.patchMember(draining.name, { draining: true }))
  behind.kill()
  await cluster.run(changeCatalog(primary))
  primary.kill({ dark: true })
  behind.start()
  await cluster.waitFor('the other one leads', () => cluster.primary === behind)
  expect(behind.api.catalog.version()).toBe(1)
})

test('an ineligible primary and a draining voter do not pass leadership back and forth', async () => {
  const cluster = await startCluster({ nodes: 4, eligible: 3 })
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  const primary = cluster.primary as Host
  const [draining, dead] = cluster.hosts.slice(0, 3).filter((host) => host !== primary) as [Host, Host]
  const { api } = primary.running
  await cluster.run(api.cluster.patchMember(draining.name, { draining: true }))
  dead.kill()
  await cluster.run(api.cluster.patchMember(primary.name, { eligible: false }))
  await cluster.waitFor('the draining one leads', () => cluster.primary === draining)
  const { raft } = draining.parts.raftDriver
  const { term } = raft
  await cluster.runFor(5_000)
  expect(cluster.primary).toEqual(draining)
  expect(raft.term).toEqual(term)
})
