/** Voter selection as members join, die and are removed, with simulated nodes. */

import { expect, test } from 'vitest'
import { productionLimits } from '#node/core/log/limits.ts'
import { changeCatalog, startCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { SoukError } from '#util/errors.ts'

const replaceVoterAfterMs = 20_000

/** Collects every voter count observed, to check that no voter leaves before its replacement is in. */
function watchCounts(cluster: SimulatedCluster): Set<number> {
  const counts = new Set<number>()
  const { observer } = cluster
  cluster.observer = {
    started: (host, life) => observer?.started(host, life),
    logWritten: (...written) => observer?.logWritten(...written),
    logReset: (host, index) => observer?.logReset(host, index),
    afterEvent: () => {
      observer?.afterEvent()
      const primary = cluster.primary
      if (primary !== null) counts.add(primary.parts.raftDriver.config.voters.length)
    },
  }
  return counts
}

async function waitForVoters(cluster: SimulatedCluster, count: number): Promise<void> {
  await cluster.waitFor(`${count} voters`, () => cluster.voters().length === count)
  await cluster.run(changeCatalog(cluster.primary as Host))
}

async function remove(cluster: SimulatedCluster, host: Host, confirmed = false): Promise<void> {
  const via = cluster.hosts.find((other) => other !== host && other.isUp) as Host
  const control = via.api.cluster
  await cluster.run(control.removeMember(host.name, confirmed))
  host.kill({ dark: true })
}

test('the cluster shrinks from five voters to one as members are removed, including the primary, and keeps accepting changes', async () => {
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
  // Removed nodes are expected to log their removal as an error.
  expect(cluster.violations.filter((text) => !text.includes('was removed from the cluster'))).toEqual([])
})

test('an operator’s action that would leave only one voter changes nothing until it is confirmed', async () => {
  const cluster = await startCluster({ nodes: 2 })
  await waitForVoters(cluster, 2)
  const both = cluster.voters()
  const [one, other] = cluster.hosts as [Host, Host]
  const via = [one, other].flatMap((host) => {
    const control = host.api.cluster
    return [
      control.removeMember(other.name),
      control.patchMember(one.name, { eligible: false, draining: true }),
    ]
  })
  const results = await cluster.run(Promise.allSettled(via))
  for (const result of results)
    expect(result).toMatchObject({ reason: { code: 'needs-confirmation', data: { confirm: 'one-disk' } } })
  await cluster.runFor(1_000)
  expect(cluster.voters()).toEqual(both)
  const members = one.api.cluster.view().members
  expect(members).toMatchObject([
    { eligible: true, draining: false },
    { eligible: true, draining: false },
  ])
  const control = one.api.cluster
  await cluster.run(control.patchMember(other.name, { eligible: false }, true))
  await waitForVoters(cluster, 1)
  await cluster.run(control.patchMember(other.name, { eligible: true }))
  await waitForVoters(cluster, 2)
})

test('of two concurrent, unconfirmed removals that together would leave one voter, only one succeeds', async () => {
  const cluster = await startCluster({ nodes: 3 })
  await waitForVoters(cluster, 3)
  const [via, ...others] = cluster.hosts as [Host, Host, Host]
  cluster.mayLog = /this node was removed/
  const removals = others.map(({ name }) => via.api.cluster.removeMember(name))
  const results = await cluster.run(Promise.allSettled(removals))
  expect(results.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected'])
  await waitForVoters(cluster, 2)
})

test('with two voters, neither commits alone, and both have every acknowledged change', async () => {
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

test('a caught-up third node becomes a voter even if one of the two voters dies just then', async () => {
  const cluster = await startCluster({ nodes: 2 })
  await waitForVoters(cluster, 2)
  const primary = cluster.primary as Host
  const dying = cluster.hosts.find((host) => host !== primary) as Host
  const third = cluster.addHost()
  third.start()
  const { raftDriver } = primary.parts
  await cluster.waitFor(
    'the third has caught up',
    () =>
      raftDriver.raft.pendingConfigIndex === 0 && raftDriver.raft.progress().get(third.id)?.caughtUp === true,
  )
  expect(raftDriver.config.voters).toHaveLength(2)
  dying.kill({ dark: true })
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  await cluster.run(changeCatalog(third))
})

test('removing a voter fails if another voter has just died unnoticed, and the cluster keeps committing', async () => {
  const cluster = await startCluster({ nodes: 3 })
  await waitForVoters(cluster, 3)
  const primary = cluster.primary as Host
  const [dead, leaving] = cluster.hosts.filter((host) => host !== primary) as [Host, Host]
  dead.kill({ dark: true })
  const removal = primary.api.cluster.removeMember(leaving.name)
  const [result] = await cluster.run(Promise.allSettled([removal]))
  const message = expect.stringContaining(`start or remove ${dead.name} first`) as string
  expect(result).toMatchObject({ reason: { code: 'conflict', message } })
  expect(cluster.voters()).toHaveLength(3)
  expect(cluster.primary).toBe(primary)
  await cluster.run(changeCatalog(primary))
})

test('a voter’s removal completes only after another member has its vote, even if it is the only voter or the request is sent twice', async () => {
  const cluster = await startCluster({ nodes: 2, eligible: 1 })
  await waitForVoters(cluster, 1)
  const [only, other] = cluster.hosts as [Host, Host]
  const control = other.api.cluster
  await cluster.run(control.patchMember(other.name, { eligible: true }))
  const voters = (): readonly string[] => other.parts.raftDriver.config.voters
  const removals = [control.removeMember(only.name, true), control.removeMember(only.name, true)]
  const results = removals.map((result) =>
    result.then(
      () => [...voters(), 'removed'],
      (error: unknown) => [...voters(), error instanceof SoukError ? error.code : error],
    ),
  )
  const both = await cluster.run(Promise.all(results))
  expect(both).toEqual([
    [other.id, 'removed'],
    [other.id, 'removed'],
  ])
  only.kill({ dark: true })
  await cluster.waitFor('a primary', () => cluster.primary === other)
  await cluster.run(changeCatalog(other))
})

test('a voter is replaced only after it has been down for --replace-voter-after', async () => {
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
  // The count never drops, because the replacement is promoted before the dead voter is removed.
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

test('the wait before a dead voter is replaced does not start over when the primary pauses or fails over', async () => {
  const cluster = await startCluster({ nodes: 6 })
  await waitForVoters(cluster, 5)
  const voters = cluster.voters()
  const dead = cluster.hosts.find((host) => voters.includes(host.name) && host !== cluster.primary) as Host
  dead.kill({ dark: true })
  for (const isAlone of [false, true, false, true]) {
    await cluster.runFor(replaceVoterAfterMs / 3)
    const paused = isAlone ? [cluster.primary as Host] : cluster.up
    for (const { id } of paused) cluster.network.pause(id)
    await cluster.runFor(2_000)
    for (const { id } of paused) cluster.network.resume(id)
  }
  await cluster.runFor(replaceVoterAfterMs / 3)
  expect(cluster.voters()).toHaveLength(5)
  expect(cluster.voters()).not.toContain(dead.name)
})

test('a dead voter stays a voter if there is no replacement', async () => {
  const cluster = await startCluster({ nodes: 3 })
  await waitForVoters(cluster, 3)
  const voters = cluster.voters()
  const dead = cluster.hosts.find((host) => host !== cluster.primary) as Host
  dead.kill({ dark: true })
  await cluster.runFor(3 * replaceVoterAfterMs)
  expect(cluster.voters()).toEqual(voters)
  await cluster.run(changeCatalog(cluster.primary as Host))
})

test('a non-voter becomes a voter even if new catalog versions keep arriving during its snapshot transfer', async () => {
  const limits = { ...productionLimits, logEntriesMax: 10, logStepEntriesMax: 5 }
  const cluster = await startCluster({ nodes: 2, eligible: 1, limits })
  await waitForVoters(cluster, 1)
  const primary = cluster.primary as Host
  // Enough changes to compact the log, so that a new voter needs a snapshot.
  for (let count = 0; count < 50; count += 1) await cluster.run(changeCatalog(primary))
  Object.assign(cluster.network.nodeConfig, { delayMinMs: 25, delayMaxMs: 25 })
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
