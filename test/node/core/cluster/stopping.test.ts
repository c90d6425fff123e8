/** A node that is shutting down fails its readiness probe, but still serves the requests that arrive. */

import { expect, test } from 'vitest'
import { changeCatalog, startCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'

const stopping = { ready: false, reason: 'this node is being stopped', isRemoved: false }

test('a stopping node is not ready, transfers leadership, and takes no new users', async () => {
  const cluster = await startCluster({ nodes: 3 })
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  const leaving = cluster.primary as Host
  const { replica, api } = leaving.running
  const drained = replica.drain()
  expect(api.cluster.ready()).toEqual(stopping)
  await cluster.run(drained)
  await cluster.waitFor('another one leads', () => cluster.primary !== null)
  expect(cluster.primary).not.toBe(leaving)
  await cluster.run(changeCatalog(leaving))
  for (let count = 0; count < 10; count += 1) {
    const { assignment } = await cluster.run(api.users.createGuest())
    expect(assignment.home.node).not.toBe(leaving.name)
  }
  const ready = cluster.hosts.filter((host) => host.api.cluster.ready().ready)
  expect(ready).toEqual(cluster.hosts.filter((host) => host !== leaving))
})

test('when all nodes are stopping, they keep serving until the end', async () => {
  const cluster = await startCluster({ nodes: 3 })
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  const incarnations = cluster.hosts.map(({ running }) => running)
  await cluster.run(Promise.all(incarnations.map(({ replica }) => replica.drain())))
  expect(incarnations.map(({ api }) => api.cluster.ready())).toEqual([stopping, stopping, stopping])
  await cluster.run(changeCatalog(cluster.hosts[0] as Host))
  for (const { api } of incarnations) await cluster.run(api.users.createGuest())
})
