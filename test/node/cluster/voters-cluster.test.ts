/** The choice of voters as members come, die and are removed, with whole nodes in virtual time. */
import { expect, test } from 'vitest'
import { Fault } from '../../../node/kit/faults.ts'
import type { Host } from '../../sim/machines/host.ts'
import { changeCatalog, startCluster } from '../../worlds/simulated-cluster.ts'
import type { SimulatedCluster } from '../../worlds/simulated-cluster.ts'
import { productionBounds } from '../../../node/log/bounds.ts'

const replaceVoterAfterMs = 20_000

/** No member leaves the voters while there is nobody in its place: their number at every look. */
function watchCounts(cluster: SimulatedCluster): Set<number> {
  const counts = new Set<number>()
  const { observer } = cluster
  cluster.observer = {
    started: (host, life) => observer?.started(host, life),
    logWritten: (...written) => observer?.logWritten(...written),
    logReset: (host, index) => observer?.logReset(host, index),
    look: () => {
      observer?.look()
      const primary = cluster.primary
      if (primary !== null) counts.add(primary.parts.consensus.config.voters.length)
    },
  }
  return counts
}

async function waitForVoters(cluster: SimulatedCluster, count: number): Promise<void> {
  await cluster.waitFor(`${count} voters`, () => cluster.voters().length === count)
  await cluster.run(changeCatalog(cluster.primary as Host))
}

async function remove(cluster: SimulatedCluster, host: Host, confirmed = false): Promise<void> {
  const asked = cluster.hosts.find((other) => other !== host && other.isUp) as Host
  const control = asked.api.cluster
  await cluster.run(control.removeMember(host.name, confirmed))
  host.kill({ dark: true })
}

test('1 → 3 → 5 voters, and back by removing members, the primary among them; changes go on', async () => {
  const cluster = await startCluster({ nodes: 5 })
  await waitForVoters(cluster, 5)
  const counts = watchCounts(cluster)
  const left = [...cluster.hosts]
  for (const expected of [3, 3, 2, 1]) {
    const leaving = left.length % 2 === 0 ? (cluster.primary as Host) : (left.at(-1) as Host)
    left.splice(left.indexOf(leaving), 1)
    await remove(cluster, leaving, expected === 1)
    await waitForVoters(cluster, expected)
    expect(left.map(({ name }) => name)).toEqual(expect.arrayContaining(cluster.voters()))
  }
  expect([...counts].sort((a, b) => a - b)).toEqual([1, 2, 3, 4, 5])
  // Those that are removed say so, as an error that an operator should see.
  expect(cluster.violations.filter((text) => !text.includes('was removed from the cluster'))).toEqual([])
})

test('whatever leaves orders on one disk asks first, and changes nothing until it is confirmed', async () => {
  const cluster = await startCluster({ nodes: 2 })
  await waitForVoters(cluster, 2)
  const both = cluster.voters()
  const [one, other] = cluster.hosts as [Host, Host]
  const asked = [one, other].flatMap((host) => {
    const control = host.api.cluster
    return [
      control.removeMember(other.name),
      control.patchMember(one.name, { eligible: false, draining: true }),
    ]
  })
  const answers = await cluster.run(Promise.allSettled(asked))
  for (const answer of answers)
    expect(answer).toMatchObject({ reason: { code: 'needs-confirmation', data: { confirm: 'one-disk' } } })
  await cluster.runFor(1_000)
  expect(cluster.voters()).toEqual(both)
  const members = one.api.cluster.view().members
  expect(members.map(({ eligible, draining }) => [eligible, draining])).toEqual([
    [true, false],
    [true, false],
  ])
  const control = one.api.cluster
  await cluster.run(control.patchMember(other.name, { eligible: false }, true))
  await waitForVoters(cluster, 1)
  await cluster.run(control.patchMember(other.name, { eligible: true }))
  await waitForVoters(cluster, 2)
})

test('of two removals at once that would leave one disk, one is done and the other asks', async () => {
  const cluster = await startCluster({ nodes: 3 })
  await waitForVoters(cluster, 3)
  const [asked, ...others] = cluster.hosts as [Host, Host, Host]
  const removals = others.map(({ name }) => asked.api.cluster.removeMember(name))
  const answers = await cluster.run(Promise.allSettled(removals))
  expect(answers.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected'])
  await waitForVoters(cluster, 2)
})

test('two voters: none decides alone, and what one accepted the other has', async () => {
  const cluster = await startCluster({ nodes: 2 })
  await waitForVoters(cluster, 2)
  const [one, other] = cluster.hosts as [Host, Host]
  for (const dying of [one, other]) {
    const survivor = dying === one ? other : one
    dying.kill()
    const change = await cluster.run(Promise.allSettled([changeCatalog(survivor)]))
    expect(change[0]).toMatchObject({
      reason: { code: expect.stringMatching(/no-primary|outcome-unknown/) },
    })
    dying.start()
    await cluster.waitFor('a primary', () => cluster.primary !== null)
    await cluster.run(changeCatalog(survivor))
  }
})

test('a third node that has caught up makes two voters three although one of the two dies for ever just then', async () => {
  const cluster = await startCluster({ nodes: 2 })
  await waitForVoters(cluster, 2)
  const primary = cluster.primary as Host
  const dying = cluster.hosts.find((host) => host !== primary) as Host
  const third = cluster.addHost()
  third.start()
  const { consensus } = primary.parts
  await cluster.waitFor(
    'the third has caught up',
    () =>
      consensus.raft.pendingConfigIndex === 0 && consensus.raft.progress().get(third.id)?.caughtUp === true,
  )
  expect(consensus.config.voters).toHaveLength(2)
  dying.kill({ dark: true })
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  await cluster.run(changeCatalog(third))
})

test('a voter stays one while the member that could take its place is dead, and the answer names that one', async () => {
  const cluster = await startCluster({ nodes: 3 })
  await waitForVoters(cluster, 3)
  const primary = cluster.primary as Host
  const [dead, leaving] = cluster.hosts.filter((host) => host !== primary) as [Host, Host]
  dead.kill()
  await cluster.waitFor('its death is noticed', () => !primary.parts.presence.alive(dead.id))
  const removal = primary.api.cluster.removeMember(leaving.name)
  const [answer] = await cluster.run(Promise.allSettled([removal]))
  const message = expect.stringContaining(`start or remove ${dead.name} first`) as string
  expect(answer).toMatchObject({ reason: { code: 'no-primary', message } })
  const { voters } = primary.parts.consensus.config
  expect([...voters].sort()).toEqual([primary.id, leaving.id].sort())
  await cluster.run(changeCatalog(primary))
})

test('a voter that is to be removed a moment after another one died in silence stays one, and orders go on', async () => {
  const cluster = await startCluster({ nodes: 3 })
  await waitForVoters(cluster, 3)
  const primary = cluster.primary as Host
  const [dead, leaving] = cluster.hosts.filter((host) => host !== primary) as [Host, Host]
  dead.kill({ dark: true })
  const removal = primary.api.cluster.removeMember(leaving.name)
  const [answer] = await cluster.run(Promise.allSettled([removal]))
  const message = expect.stringContaining(`start or remove ${dead.name} first`) as string
  expect(answer).toMatchObject({ reason: { code: 'no-primary', message } })
  expect(cluster.primary).toBe(primary)
  await cluster.run(changeCatalog(primary))
})

test('a voter gives its place away before it is removed, the only one too, also when it is asked twice', async () => {
  const cluster = await startCluster({ nodes: 2, eligible: 1 })
  await waitForVoters(cluster, 1)
  const [only, other] = cluster.hosts as [Host, Host]
  const control = other.api.cluster
  await cluster.run(control.patchMember(other.name, { eligible: true }))
  const voters = (): readonly string[] => other.parts.consensus.config.voters
  const removals = [control.removeMember(only.name, true), control.removeMember(only.name, true)]
  const answers = removals.map((answer) =>
    answer.then(
      () => [...voters(), 'removed'],
      (error: unknown) => [...voters(), error instanceof Fault ? error.code : error],
    ),
  )
  const both = await cluster.run(Promise.all(answers))
  expect(both).toEqual([
    [other.id, 'removed'],
    [other.id, 'not-found'],
  ])
  only.kill({ dark: true })
  await cluster.waitFor('a primary', () => cluster.primary === other)
  await cluster.run(changeCatalog(other))
})

test('a voter that is away for less than --replace-voter-after keeps its place; a dead one is replaced', async () => {
  const cluster = await startCluster({ nodes: 4 })
  await waitForVoters(cluster, 3)
  const voters = cluster.voters()
  const counts = watchCounts(cluster)
  const away = cluster.hosts.find((host) => voters.includes(host.name) && host !== cluster.primary) as Host
  const spare = cluster.hosts.find((host) => !voters.includes(host.name)) as Host
  away.kill({ dark: true })
  await cluster.runFor(replaceVoterAfterMs - 5_000)
  expect(cluster.voters()).toEqual(voters)
  away.start()
  await cluster.runFor(replaceVoterAfterMs)
  expect(cluster.voters()).toEqual(voters)
  away.kill({ dark: true })
  await cluster.waitFor('it is replaced', () => cluster.voters().includes(spare.name))
  expect(cluster.voters()).not.toContain(away.name)
  // Never fewer because of a death: the new one came before the dead one went.
  expect([...counts].sort((a, b) => a - b)).toEqual([3, 4])
  await cluster.run(changeCatalog(spare))
  away.start()
  await cluster.runFor(10_000)
  expect(cluster.voters()).toHaveLength(3)
  expect(cluster.voters()).not.toContain(away.name)
  await cluster.waitFor('the returned one lives on gossip', () => {
    const versions = cluster.hosts.map((host) => host.stores.shop.versions.current().version)
    return new Set(versions).size === 1
  })
})

test('without anybody to take its place a dead voter stays one', async () => {
  const cluster = await startCluster({ nodes: 3 })
  await waitForVoters(cluster, 3)
  const voters = cluster.voters()
  const dead = cluster.hosts.find((host) => host !== cluster.primary) as Host
  dead.kill({ dark: true })
  await cluster.runFor(3 * replaceVoterAfterMs)
  expect(cluster.voters()).toEqual(voters)
  await cluster.run(changeCatalog(cluster.primary as Host))
})

test('a member on the broadcast becomes a voter while changes reach it faster than any copy', async () => {
  const bounds = { ...productionBounds, logEntriesMax: 10, logStepEntriesMax: 5 }
  const cluster = await startCluster({ nodes: 2, eligible: 1, bounds })
  await waitForVoters(cluster, 1)
  const primary = cluster.primary as Host
  // So many that the log does not reach back to the first, and whoever joins needs a copy.
  for (let count = 0; count < 50; count += 1) await cluster.run(changeCatalog(primary))
  Object.assign(cluster.network.settings, { delayMinMs: 25, delayMaxMs: 25 })
  let isWriting = true
  const write = async (): Promise<void> => {
    for (; isWriting; await cluster.sleep(10)) await changeCatalog(primary)
  }
  const writing = write()
  const [, member] = cluster.hosts as [Host, Host]
  void member.api.cluster.patchMember(member.name, { eligible: true })
  cluster.addHost().start()
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  isWriting = false
  await cluster.run(writing)
  await cluster.waitFor('all have the same', () => {
    const digests = cluster.hosts.map((host) => host.stores.shop.versions.current().digest)
    return new Set(digests).size === 1
  })
  expect(cluster.totals().get('snapshots_sent_total')).toBeGreaterThanOrEqual(2)
})
