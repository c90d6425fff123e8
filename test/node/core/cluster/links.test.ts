// @module-tag quick

/** A relay masks a partial partition. A node without any route to the primary goes out of service. */

import { expect, test } from 'vitest'
import { z } from 'zod'
import type { Setting } from '#node/shop/settings/setting.ts'
import { startCluster, stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'

/** A stand-in for the list of API keys. */
const counter: Setting<number> = { name: 'counter', schema: z.int(), initial: 0 }

/** Starts five nodes: n1 is the primary, n2 and n3 are voters, n4 and n5 are non-voters. */
async function startFive(): Promise<SimulatedCluster> {
  const cluster = await stockedCluster(5, { eligible: 3 })
  await cluster.makePrimary(cluster.host('n1'))
  return cluster
}

/** `n1>n2` cuts one direction, `n1-n2` both. */
function cutLinks(cluster: SimulatedCluster, links: string, mode: 'drop' | 'reject' = 'drop'): void {
  for (const link of links.split(' ')) {
    const [one, other] = link.split(/[->]/).map((name) => cluster.host(name)) as [Host, Host]
    cluster.network.cutLink(one.id, other.id, mode)
    if (link.includes('-')) cluster.network.cutLink(other.id, one.id, mode)
  }
}

async function expectOrderPlaced(cluster: SimulatedCluster, via: string, home: string): Promise<void> {
  const user = cluster.findGuestWithServerSet(home)
  const host = cluster.host(via)
  await cluster.add(user, host)
  const { order } = await cluster.run(host.api.orders.place(user, { key: 'k', hash: '*' }))
  expect(order.status).toBe('placed')
}

const sentences = (host: Host): string[] =>
  host.api.cluster.view().condition.troubles.map(({ sentence }) => sentence)

const waitForSentences = (cluster: SimulatedCluster, expected: string[]): Promise<void> =>
  cluster.poll(`all say ${expected.join(' ')}`, () =>
    cluster.up.every((host) => sentences(host).toSorted().join() === expected.join()),
  )

test.each([
  ['n1-n2', 'drop'],
  ['n1-n2', 'reject'],
  ['n1>n2', 'drop'],
  ['n2>n1', 'drop'],
  ['n1-n4', 'drop'],
  ['n2-n4', 'reject'],
  ['n1-n4 n2-n4 n3-n4', 'drop'],
] as const)(
  'with the links %s cut (%s), orders succeed at the nodes on both ends, without an election',
  async (links, mode) => {
    const cluster = await startFive()
    const { term } = cluster.host('n1').api.cluster.view()
    const pairs = links.split(' ').map((link) => link.split(/[->]/).toSorted() as [string, string])
    const [one, other] = pairs[0] as [string, string]
    cutLinks(cluster, links, mode)
    await expectOrderPlaced(cluster, other, other)
    await waitForSentences(
      cluster,
      pairs.map((pair) => `The link between ${pair.join(' and ')} is cut.`),
    )
    await expectOrderPlaced(cluster, one, other)
    await expectOrderPlaced(cluster, other, one)
    await cluster.run(cluster.host(one).api.settings.write(counter, 1, 0))
    const isEverywhere = (): boolean => cluster.up.every(({ api }) => api.settings.read(counter).value === 1)
    expect(await cluster.until(isEverywhere, 1_000)).toBe(true)
    expect(cluster.up.filter(({ api }) => !api.cluster.ready().ready)).toEqual([])

    cluster.heal()
    await waitForSentences(cluster, [])
    const { table } = cluster.network.node(cluster.host(one).id)!
    await cluster.waitFor('the circuit is closed', () =>
      table.connections(cluster.host(other).id).every(({ relay }) => relay === null),
    )
    expect(cluster.up.map(({ api }) => api.cluster.view().term)).toEqual(cluster.up.map(() => term))
  },
)

test('when the member that relays a cut link dies, another member relays it, and a restarted node finds a relay too', async () => {
  const cluster = await startFive()
  const primary = cluster.host('n1')
  const far = cluster.host('n4')
  cutLinks(cluster, 'n1-n4')
  await waitForSentences(cluster, ['The link between n1 and n4 is cut.'])
  const circuit = cluster.network
    .node(far.id)
    ?.table.connections(primary.id)
    .findLast(({ relay }) => relay !== null)
  cluster.host(circuit?.relay ?? 'no relay').kill()
  await expectOrderPlaced(cluster, 'n4', 'n4')
  far.kill()
  await cluster.bringBack(far)
  await expectOrderPlaced(cluster, 'n4', 'n4')
})

test('no link is reported as cut while a node is down or reconnecting', async () => {
  const cluster = await startFive()
  const said = new Set<string>()
  const listenFor = async (durationMs: number): Promise<void> => {
    for (let passedMs = 0; passedMs < durationMs; passedMs += 250) {
      await cluster.runFor(250)
      for (const sentence of cluster.up.flatMap(sentences)) said.add(sentence)
    }
  }
  cluster.isolate(cluster.host('n3'))
  await listenFor(15_000)
  cluster.heal()
  await listenFor(8_000)
  expect([...said].filter((sentence) => sentence.endsWith('is cut.'))).toEqual([])
})

test('a node that could reach the primary only through two relays goes out of service until it has a route again', async () => {
  const cluster = await startFive()
  const far = cluster.host('n5')
  cutLinks(cluster, 'n5-n1 n5-n2 n5-n3 n4-n1')
  await cluster.waitFor('n5 is not ready', () => !far.api.cluster.ready().ready)
  expect(far.api.cluster.ready().reason).toContain('no route to the primary')
  await cluster.poll('the primary says so', () =>
    sentences(cluster.host('n1')).includes('n5 has no route to the primary, and is out of service.'),
  )
  await expectOrderPlaced(cluster, 'n4', 'n5')
  expect(cluster.up.filter(({ api }) => !api.cluster.ready().ready)).toEqual([far])
  cluster.heal()
  await cluster.waitFor('n5 is ready', () => far.api.cluster.ready().ready)
})

test('nodes in a partitioned minority keep serving, but report that their settings may be out of date', async () => {
  const cluster = await startFive()
  cutLinks(cluster, 'n3-n1 n3-n2 n3-n4 n5-n1 n5-n2 n5-n4')
  await cluster.runFor(11_000)
  expect(cluster.up).toHaveLength(5)
  const outdated = cluster.up.filter(({ api }) => !api.records.isCurrent())
  expect(outdated.map(({ name }) => name)).toEqual(['n3', 'n5'])
  expect(cluster.up.filter(({ api }) => !api.cluster.ready().ready)).toEqual([])
})

test('a new primary causes no external effects while the old primary, wrongly believed dead, still holds its lease', async () => {
  const cluster = await startCluster({ nodes: 3 })
  await cluster.waitForVoters()
  const [old, witness, third] = cluster.hosts as [Host, Host, Host]
  await cluster.makePrimary(old)
  cutLinks(cluster, 'n1-n3')
  await cluster.waitFor('n3 loses the primary', () => third.parts.raftDriver.raft.primary === null)
  cutLinks(cluster, 'n2>n1', 'reject')
  await cluster.waitFor('a successor', () => [witness, third].some(({ parts }) => parts.log.isPrimary()))
  const { log } = (witness.parts.log.isPrimary() ? witness : third).parts
  expect(old.parts.log.isPrimary()).toBe(true)
  await cluster.waitFor('it is exclusive', () => log.isExclusivePrimary())
  expect(old.parts.log.isPrimary()).toBe(false)
})
