/** Every node lists cluster events with their causes, including events from while it was down. */

import { expect, test } from 'vitest'
import { persistClusterTime } from '#node/core/cluster/commands.ts'
import type { MemberRecord } from '#node/core/cluster/member.ts'
import { describeMemberChanges, describeReportChanges } from '#node/ops/monitoring/event-messages.ts'
import { startCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'

const getEventSentences = (host: Host): string[] =>
  host.api.clusterEvents.after().map(({ sentence }) => sentence)

async function expectEvent(cluster: SimulatedCluster, isNotified: () => boolean): Promise<void> {
  expect(await cluster.until(isNotified)).toBe(true)
}

async function threeVoters(): Promise<{ cluster: SimulatedCluster; primary: Host; others: Host[] }> {
  const cluster = await startCluster({ nodes: 3 })
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  await cluster.runFor(6_000)
  const primary = cluster.primary as Host
  return { cluster, primary, others: cluster.hosts.filter((host) => host !== primary) }
}

type Ending = (cluster: SimulatedCluster, primary: Host) => void | Promise<unknown>

test.each<[string, Ending]>([
  ['was killed or crashed', (_, primary) => primary.kill()],
  ['is unresponsive', (_, primary) => primary.kill({ dark: true })],
  [
    'stalled for 2.5 s',
    (cluster, primary) => {
      cluster.network.pause(primary.id)
      return cluster.runFor(2_500).then(() => cluster.network.resume(primary.id))
    },
  ],
  [
    'handed over, because it is being stopped',
    async (_, primary) => {
      await primary.running.replica.drain()
      await primary.stop()
    },
  ],
  ['handed over, because an operator asked for it', async (_, { api }) => await api.cluster.handOver(null)],
  [
    'handed over, because it is draining',
    async (_, { api, name }) => await api.cluster.patchMember(name, { draining: true }),
  ],
  [
    'handed over, because its disk is full',
    (_, primary) => {
      primary.running.disk.fill(['log', 'local'])
      // An idle primary writes nothing to its log, so it takes a command to make a write fail.
      return primary.parts.log.submit(persistClusterTime, {})
    },
  ],
])('the other nodes record a change of primary with the reason that the old primary %s', async (why, end) => {
  const { cluster, primary, others } = await threeVoters()
  const ended = end(cluster, primary)
  const isNotified = (host: Host): boolean =>
    getEventSentences(host)
      // The measured stall is approximate, because the node may have been idle just before it.
      .map((sentence) => sentence.replace(/ 2\.[3-5] s/, ' 2.5 s'))
      .some((sentence) => sentence.endsWith(`is the primary: ${primary.name} ${why}.`))
  for (const host of others) await expectEvent(cluster, () => isNotified(host))
  if (ended !== undefined) await cluster.run(ended)
})

test('a restarted node fetches the cluster events that it missed from a peer, including the event of its own crash', async () => {
  const { cluster, primary, others } = await threeVoters()
  primary.kill()
  await cluster.runFor(20_000)
  primary.start()
  await expectEvent(cluster, () =>
    getEventSentences(primary).includes(`${primary.name} was killed or crashed.`),
  )
  expect(getEventSentences(primary)).toEqual([...new Set(getEventSentences(primary))])
  for (const host of others)
    await expectEvent(cluster, () =>
      getEventSentences(host).some((sentence) => /^n\d is back after (19|20) s\.$/.test(sentence)),
    )
  // The node learns the new primary itself, but the cause only from its peers.
  const newest = getEventSentences(primary).findLast((sentence) => sentence.includes('is the primary'))
  expect(newest).toMatch(`is the primary: ${primary.name} was killed or crashed.`)
})

// With these seeds, a node first asks a peer that has just started too.
test.for([2, 3, 5])(
  'nodes that start together list each event once, and name the primary after a restart of all (seed %i)',
  async (seed) => {
    const cluster = await startCluster({ nodes: 3, seed })
    await cluster.runFor(8_000)
    for (const host of cluster.hosts)
      expect(getEventSentences(host).toSorted()).toEqual(['n1 is the primary.', 'n2 joined.', 'n3 joined.'])
    for (const host of cluster.hosts) host.kill()
    for (const host of cluster.hosts) host.start()
    await cluster.runFor(8_000)
    for (const host of cluster.hosts)
      expect(getEventSentences(host)).toEqual([`${cluster.primary!.name} is the primary.`])
  },
)

test('a node that has waited a minute for the first election still names the primary', async () => {
  const cluster = await startCluster({ nodes: 5 })
  await cluster.waitForVoters()
  for (const host of cluster.hosts) host.kill()
  const early = cluster.hosts.slice(0, 2)
  for (const host of early) host.start()
  await cluster.runFor(60_000)
  cluster.host('n3').start()
  await cluster.waitFor('there is a primary', () => cluster.primary !== null)
  for (const host of early)
    await expectEvent(cluster, () =>
      getEventSentences(host).includes(`${cluster.primary!.name} is the primary.`),
    )
})

test('all nodes record an event when a member’s disk is full, and when it has space again', async () => {
  const { cluster, others } = await threeVoters()
  const [full, witness] = others as [Host, Host]
  full.running.disk.fill(['log', 'shop', 'local'])
  await cluster.run(cluster.add(cluster.guest(), full).catch(() => undefined))
  const said = `The disk of ${full.name} is full.`
  await expectEvent(cluster, () => cluster.hosts.every((host) => getEventSentences(host).includes(said)))
  await expectEvent(cluster, () => witness.api.cluster.view().condition.sentence === said)
  full.running.disk.fill([])
  const over = `The disk of ${full.name} has space again.`
  await expectEvent(cluster, () => cluster.hosts.every((host) => getEventSentences(host).includes(over)))
})

test('a member that joins, drains or leaves causes a cluster event, but a change of its capacity does not', () => {
  const member = (node: string, more: Partial<MemberRecord> = {}): MemberRecord =>
    ({ id: `id-${node}`, node, capacity: 1, draining: false, ...more }) as unknown as MemberRecord
  const before = [member('n1'), member('n2')]
  const changes = (after: MemberRecord[]): string[] =>
    describeMemberChanges(before, after).map(({ sentence }) => sentence)
  expect(changes([member('n1'), member('n2', { capacity: 2 })])).toEqual([])
  expect(changes([...before, member('n3')])).toEqual(['n3 joined.'])
  expect(changes([member('n1')])).toEqual(['n2 was removed.'])
  expect(changes([member('n1'), member('n2', { draining: true })])).toEqual([
    'n2 is draining at an operator’s request.',
  ])
  const emptied = { id: 'another' } as unknown as Partial<MemberRecord>
  expect(changes([member('n1'), member('n2', emptied)])).toEqual(['n2 rejoined with an empty disk.'])
  expect(describeMemberChanges([], before)).toEqual([])
})

test('a change in what a member reports about itself causes a cluster event, except when it starts or stops', () => {
  const quiet = {
    trouble: null,
    stalls: 0,
    lastStallMs: 0,
    repairs: 0,
    failedBackups: 0,
    transferredTerm: 0,
  }
  const changes = (before: object, after: object): string[] =>
    describeReportChanges('n1', { ...quiet, ...before }, { ...quiet, ...after }).map(
      ({ sentence }) => sentence,
    )
  expect(changes({}, { repairs: 1 })).toEqual(['n1 replaced its catalog, which was damaged.'])
  expect(changes({}, { stalls: 1, lastStallMs: 61_000 })).toEqual(['n1 stalled for 61 s.'])
  expect(changes({}, { trouble: 'behind' })).toEqual(['The catalog of n1 is behind.'])
  expect(changes({ trouble: 'halted' }, {})).toEqual(['n1 has resumed applying the log.'])
  expect(changes({ trouble: 'disk-full' }, { trouble: 'stopping' })).toEqual([])
  expect(changes({ trouble: 'starting' }, {})).toEqual([])
  // A new incarnation resets its counters.
  expect(changes({ repairs: 2, stalls: 3 }, {})).toEqual([])
})
