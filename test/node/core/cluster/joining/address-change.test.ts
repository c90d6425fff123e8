/** A cluster whose nodes all changed addresses reconnects through `--join`. */

import { expect, test } from 'vitest'
import { changeCatalog, startCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'

/** Gives all hosts new addresses, which only their new `--join` lists. */
function moveAll(cluster: SimulatedCluster): void {
  for (const host of cluster.hosts) host.kill()
  const moved = (host: Host): string => host.nodeConfig.p2p.replace('10.0.0.', '10.9.9.')
  const join = cluster.hosts.map(moved)
  for (const host of cluster.hosts) host.nodeConfig = { ...host.nodeConfig, p2p: moved(host), join }
}

test.each([3, 5])(
  '%i nodes with new addresses elect a primary again and update every member list',
  async (nodes) => {
    const cluster = await startCluster({ nodes })
    await cluster.waitFor('all vote', () => cluster.voters().length === nodes)
    moveAll(cluster)
    // Start them one by one: early nodes must keep dialing the late ones.
    for (const host of cluster.hosts) {
      host.start()
      await cluster.runFor(3_000)
    }
    await cluster.waitFor('there is a primary', () => cluster.primary !== null)
    const addresses = cluster.hosts.map(({ nodeConfig }) => nodeConfig.p2p).sort()
    await cluster.waitFor('every list has the new addresses', () =>
      cluster.incarnations().every(({ incarnation }) => {
        const known = incarnation.replica.parts.members.list().map(({ p2p }) => p2p)
        return known.sort().join() === addresses.join()
      }),
    )
    expect(await cluster.run(changeCatalog(cluster.primary as Host))).toBeGreaterThan(0)
    expect((cluster.hosts[0] as Host).api.cluster.ready().ready).toBe(true)
  },
)
