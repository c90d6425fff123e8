/** Zones affect cart placement and voter selection. */

import { expect, test } from 'vitest'
import { startCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { replace, variant } from '#test/fixtures/stores.ts'
import type { Host } from '#test/sim/machines/host.ts'

/** Returns one letter per member for its zone as all nodes see it, or `-` for none. */
function zones({ up }: SimulatedCluster): string {
  const views = up.map(({ api }) =>
    api.cluster
      .view()
      .members.map(({ zone }) => zone ?? '-')
      .join(''),
  )
  return new Set(views).size === 1 ? (views[0] as string) : 'they disagree'
}

function restartIn(host: Host, zone: string): void {
  host.kill()
  host.nodeConfig = { ...host.nodeConfig, zone }
  host.start()
}

test('no zone has a majority of five voters, so the log survives the loss of the largest zone', async () => {
  const cluster = await startCluster({ nodes: 7, zones: 'aaaabbc' })
  const votersIn = (zone: string): number =>
    cluster.voters().filter((name) => cluster.host(name).nodeConfig.zone === zone).length
  expect(await cluster.until(() => ['a', 'b', 'c'].map(votersIn).join() === '2,2,1')).toBe(true)
  for (const host of cluster.hosts) if (host.nodeConfig.zone === 'a') host.kill({ dark: true })
  await cluster.changeCatalog(replace('lamp', { title: 'Lamp', variants: [variant('LAMP', 1_000)] }))
})

test('when a node restarts in another zone, every member learns its new zone, and each cart’s replicas still span two zones', async () => {
  const cluster = await startCluster({ nodes: 4, zones: 'aaab' })
  await cluster.waitForVoters()
  const users = Array.from({ length: 50 }, () => cluster.guest())
  const isSpread = (): boolean =>
    users.every((user) => new Set(cluster.serverSet(user).map(({ nodeConfig }) => nodeConfig.zone)).size > 1)
  expect(zones(cluster)).toBe('aaab')
  expect(isSpread()).toBe(true)
  restartIn(cluster.host('n3'), 'b')
  await cluster.waitFor('all know it', () => zones(cluster) === 'aabb')
  expect(isSpread()).toBe(true)
})
