/** Every node detects that orders are blocked, and logs it once with the remedy. */

import { expect, test } from 'vitest'
import { changeCatalog, startCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'

const getSummary = (host: Host): string => host.api.cluster.view().condition.sentence
const findLogLines = (cluster: SimulatedCluster, host: Host, text: string): string[] =>
  cluster.events.filter((line) => line.includes(` ${host.name} `) && line.includes(text))
const lastPrimaryLogLine = (cluster: SimulatedCluster, host: Host): string =>
  findLogLines(cluster, host, ' primary').findLast((line) =>
    /is the primary|no primary is known/.test(line),
  ) ?? ''

/** Kills two of three voters, including the primary. */
function loseMajority(cluster: SimulatedCluster, dark: boolean): { survivor: Host; lost: Host[] } {
  const primary = cluster.primary as Host
  const voters = cluster.voters().map((name) => cluster.host(name))
  const [survivor, other] = voters.filter((host) => host !== primary) as [Host, Host]
  const lost = [primary, other].toSorted((one, two) => (one.name < two.name ? -1 : 1))
  for (const host of lost) host.kill({ dark })
  return { survivor, lost }
}

test.each([
  ['processes that end', false],
  ['machines that fall silent', true],
])(
  'when the majority is lost to %s, voters and non-voters log that once, and log when orders resume',
  async (_, dark) => {
    const cluster = await startCluster({ nodes: 4, eligible: 3 })
    await cluster.waitFor('three voters', () => cluster.voters().length === 3)
    const member = cluster.hosts[3] as Host
    const countVoters = (): number => member.parts.primaryTracker.voters().length
    await cluster.waitFor('the other member knows the voters', () => countVoters() === 3)
    const { survivor, lost } = loseMajority(cluster, dark)
    const sentence = `Orders are waiting: 1 of 3 voters is alive. Start ${lost[0]?.name} or ${lost[1]?.name}.`
    for (const host of [survivor, member])
      await cluster.poll(`${host.name} knows`, () => getSummary(host) === sentence)
    await cluster.runFor(30_000)
    for (const host of [survivor, member]) {
      expect(findLogLines(cluster, host, 'error: ')).toEqual([expect.stringContaining(sentence)])
      expect(findLogLines(cluster, host, 'error: ')[0]).toContain('souk recover')
      expect(lastPrimaryLogLine(cluster, host)).toContain('no primary is known')
      expect(host.api.cluster.view().primary).toBeNull()
      expect(host.api.cluster.ready().ready).toBe(true)
    }
    lost[0]?.start()
    for (const host of [survivor, member]) {
      await cluster.waitFor(
        `${host.name} has good news`,
        () => findLogLines(cluster, host, 'info: Orders resumed').length === 1,
      )
      expect(host.api.cluster.view().condition.state).toBe('troubled')
      // After a second election, the line waits until its cause is known.
      await cluster.waitFor(`${host.name} names the primary`, () =>
        lastPrimaryLogLine(cluster, host).includes('is the primary'),
      )
    }
    await cluster.run(changeCatalog(member))
    lost[1]?.start()
    for (const host of [survivor, member])
      await cluster.waitFor(
        `${host.name} has good news`,
        () => findLogLines(cluster, host, 'The cluster is healthy').length > 0,
      )
  },
)

test('an ordinary failover or a paused non-voter is not logged as an outage of orders', async () => {
  const cluster = await startCluster({ nodes: 4, eligible: 3 })
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  const first = cluster.primary as Host
  first.kill({ dark: true })
  await cluster.waitFor('another primary', () => cluster.primary !== null)
  first.start()
  await cluster.runFor(5_000)
  const stopped = cluster.hosts[3] as Host
  cluster.network.pause(stopped.id)
  await cluster.runFor(30_000)
  cluster.network.resume(stopped.id)
  await cluster.runFor(15_000)
  expect(cluster.events.filter((line) => line.includes('Orders are waiting'))).toEqual([])
  for (const host of cluster.hosts) expect(getSummary(host)).toBe('The cluster is healthy.')
})

test('a former voter stops reporting a primary once all voters are dead', async () => {
  const cluster = await startCluster({ nodes: 4 })
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  const primary = cluster.primary as Host
  const former = cluster.hosts.find(
    (host) => host !== primary && cluster.voters().includes(host.name),
  ) as Host
  const control = primary.api.cluster
  await cluster.run(control.patchMember(former.name, { eligible: false }))
  const { primaryTracker, raftDriver } = former.parts
  await cluster.waitFor('it lives on the broadcast', () => !primaryTracker.followsLog())
  // Deliver a Raft heartbeat, as to a learner that waits for its snapshot.
  raftDriver.receive(primary.id, { kind: 'heartbeat', term: raftDriver.raft.term, commitIndex: 0, round: 1 })
  for (const host of cluster.hosts) if (host !== former) host.kill({ dark: true })
  await cluster.waitFor('it knows', () => getSummary(former).includes('0 of 3 voters are alive'))
  expect(former.api.cluster.view().primary).toBeNull()
})

test('a new node that can’t join because the majority is lost says in its readiness reason what to do', async () => {
  const cluster = await startCluster({ nodes: 2 })
  await cluster.waitFor('two voters', () => cluster.voters().length === 2)
  const dead = cluster.hosts[1] as Host
  dead.kill()
  const newcomer = cluster.addHost()
  newcomer.start()
  const reason = (): string => newcomer.api.cluster.ready().reason
  await cluster.waitFor('its probe says so', () => reason().includes('souk recover'))
  expect(reason()).toContain(`1 of 2 voters is alive. Start ${dead.name}.`)
})

test('removing the dead one of two voters fails with an error that advises starting it or running souk recover', async () => {
  const cluster = await startCluster({ nodes: 2 })
  await cluster.waitFor('two voters', () => cluster.voters().length === 2)
  const [one, other] = cluster.hosts as [Host, Host]
  other.kill()
  await cluster.waitFor('it is noticed', () => getSummary(one).includes('waiting'))
  const removal = one.api.cluster.removeMember(other.name, true)
  const [result] = await cluster.run(Promise.allSettled([removal]))
  expect(result).toMatchObject({
    reason: {
      code: 'no-primary',
      message: expect.stringMatching(/1 of 2 voters is alive. Start n2\..*souk recover/),
    },
  })
})
