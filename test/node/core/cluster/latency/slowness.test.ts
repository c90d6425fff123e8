/** A slow host steps back and returns, and never makes things worse (P31). */

import { expect, test } from 'vitest'
import { changeCatalog, stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { seed } from '#test/harness/settings.ts'
import { degradeLinks, slowHosts } from '#test/sim/faults/slow-hosts.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { startWithPrimary } from './cluster.ts'

const start = (nodes = 3) => startWithPrimary(seed, nodes)

const listSlow = ({ up }: SimulatedCluster): string[] =>
  up.filter(({ parts }) => parts.draining.ownReason() === 'slow').map(({ name }) => name)
const listUnready = ({ up }: SimulatedCluster): string[] =>
  up.filter(({ api }) => !api.cluster.ready().ready).map(({ name }) => name)

test('a primary with a constantly slow disk transfers its role, with only one election', async () => {
  const { cluster, n1, n2 } = await start()
  const { term } = n1.api.cluster.view()
  n1.diskThrottleMs = 3_000
  for (let count = 0; count < 50; count += 1) {
    changeCatalog(n2).catch(() => undefined)
    await cluster.runFor(500)
  }
  expect(n2.api.cluster.view()).toMatchObject({ term: term + 1, primary: { node: 'n2' } })
  expect(n2.api.cluster.health().sentence).toContain('n1 has handed off its shoppers, because its disk')
})

test.for([
  { nodes: 1, throttled: 1, slow: [], unready: [] },
  { nodes: 2, throttled: 1, slow: ['n1'], unready: ['n1'] },
  { nodes: 3, throttled: 2, slow: ['n1', 'n2'], unready: [] },
  { nodes: 3, throttled: 3, slow: [], unready: [] },
])(
  'no election is held when $throttled of $nodes nodes have slow disks',
  async ({ nodes, throttled, slow, unready }) => {
    const { cluster, n1 } = await start(nodes)
    const { term } = n1.api.cluster.view()
    for (const host of cluster.hosts.slice(0, throttled)) host.diskThrottleMs = 1_500
    await cluster.runFor(30_000)
    await cluster.run(changeCatalog(n1))
    await cluster.add(cluster.guest(), n1)
    expect({ slow: listSlow(cluster), unready: listUnready(cluster) }).toEqual({ slow, unready })
    expect(n1.api.cluster.view().term).toBe(term)
  },
)

test('no election is held when one voter dies while another is waiting for a slow fsync', async () => {
  const { cluster, n1, n2, n3 } = await start()
  const { term } = n1.api.cluster.view()
  n2.diskThrottleMs = 3_000
  await cluster.run(changeCatalog(n1))
  n3.kill()
  await cluster.runFor(10_000)
  expect(n1.api.cluster.view()).toMatchObject({ term, primary: { node: 'n1' } })
})

test.for([1_000, 3_000])(
  'an election succeeds even if a needed voter takes %i ms to write its vote to disk',
  async (fsyncMs) => {
    const { cluster, n1, n2, n3 } = await start()
    n3.diskThrottleMs = fsyncMs
    // n3 misses an entry, so only n2 can win.
    n3.kill()
    await cluster.run(changeCatalog(n2))
    n1.kill()
    n3.start()
    expect(await cluster.until(() => cluster.primary === n2, 60_000)).toBe(true)
    await cluster.run(changeCatalog(n2))
  },
)

test('a slow node serves users when all nodes are drained, and an operator’s drain stays in effect when it is fast again', async () => {
  const { cluster, n1, n2, n3 } = await start()
  n3.diskThrottleMs = 500
  await cluster.poll('n3 is out', () => listUnready(cluster).includes('n3'))
  for (const host of [n1, n2, n3]) await cluster.setDraining(host, true)
  await cluster.poll('all are ready', () => listUnready(cluster).length === 0)
  await cluster.add(cluster.guest(), n3)
  n3.diskThrottleMs = 0
  await cluster.poll('n3 is fast', () => listSlow(cluster).length === 0)
  expect(n3.parts.homes.isDraining()).toBe(true)
})

test.for(['throttled disk', 'black hole'] as const)(
  'a node that restarts with a %s is taken out of service, and the status names the cause',
  async (kind) => {
    const { cluster, n1, n3 } = await start()
    n3.kill()
    slowHosts[kind].begin(cluster, n3)
    n3.start()
    await cluster.runFor(30_000)
    expect(listUnready(cluster)).toEqual(['n3'])
    expect(n1.api.cluster.health().sentence).toContain(slowHosts[kind].cause)
  },
)

test('if the link between the primary and a secondary loses packets, the secondary is marked as slow and the primary is not', async () => {
  const { cluster, n1, n3 } = await start()
  degradeLinks(cluster, n3, [n1], { loss: 0.6 }, true)
  await cluster.runFor(40_000)
  expect(listSlow(cluster)).toEqual(['n3'])
})

test('a secondary is marked as slow if one of its two links is down and the other loses packets', async () => {
  const cluster = await stockedCluster(3, { seed: 1 })
  const [n1, n2, n3] = cluster.hosts as [Host, Host, Host]
  await cluster.makePrimary(n1)
  await cluster.runFor(6_000)
  degradeLinks(cluster, n3, [n1], { loss: 0.5 })
  degradeLinks(cluster, n3, [n2], { frameSizeBytesMax: 1 })
  await cluster.runFor(30_000)
  expect(listSlow(cluster)).toEqual(['n3'])
})

// With these seeds, one link is slow for long enough, before most of them are.
test.for([1, 3, 4])(
  'moderate packet loss at the primary does not get a secondary marked as slow (seed %i)',
  async (fixed) => {
    const cluster = await stockedCluster(3, { seed: fixed })
    await cluster.makePrimary(cluster.host('n1'))
    await cluster.runFor(6_000)
    degradeLinks(cluster, cluster.host('n1'), cluster.hosts, { loss: 0.15 })
    for (let count = 0; count < 12; count += 1) {
      changeCatalog(cluster.host('n3')).catch(() => undefined)
      await cluster.runFor(3_500)
      expect(listSlow(cluster).filter((name) => name !== 'n1')).toEqual([])
    }
  },
)

test.for([
  ['throttled CPU', 'n1', ['n1']],
  ['throttled CPU', 'n2', ['n2']],
  ['lossy links', 'n1', []],
] as const)(
  'in a cluster of two nodes with %s at %s, the nodes marked as slow are %j',
  async ([kind, name, slow]) => {
    const { cluster } = await start(2)
    const end = slowHosts[kind].begin(cluster, cluster.host(name))
    await cluster.runFor(30_000)
    end()
    expect(listSlow(cluster)).toEqual(slow)
  },
)

test('if one link drops full-size packets, its traffic is relayed through a third member and no node leaves service', async () => {
  const { cluster, n1, n3 } = await start()
  degradeLinks(cluster, n3, [n1], { frameSizeBytesMax: 1_400 })
  await cluster.runFor(20_000)
  for (let count = 0; count < 15; count += 1) {
    expect(await cluster.finish(changeCatalog(n3), 100)).not.toBeNull()
    await cluster.runFor(1_000)
  }
  expect(listUnready(cluster)).toEqual([])
  expect(n1.api.cluster.health().sentence).toBe('The link between n1 and n3 is cut.')
})

test('a node is not marked as slow for being far away, or because its peers have died', async () => {
  const { cluster, n1, n2, n3 } = await start()
  n3.kill()
  cluster.network.distanceMs = (from, to) => (from === n3.id || to === n3.id ? 160 : 0)
  n3.start()
  expect(await cluster.until(() => listSlow(cluster).length > 0, 30_000)).toBe(false)
  for (const host of [n1, n2]) host.kill({ dark: true })
  expect(await cluster.until(() => listSlow(cluster).length > 0, 30_000)).toBe(false)
})
