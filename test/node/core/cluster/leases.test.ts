/** Primary transfers, pauses, partitions and flapping links, with simulated nodes. */

import { expect, test } from 'vitest'
import { accountByEmail } from '#node/shop/accounts/queries.ts'
import { changeCatalog, startCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'

async function threeVoters(cluster: SimulatedCluster): Promise<{ primary: Host; others: Host[] }> {
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  const primary = cluster.primary as Host
  await cluster.run(changeCatalog(primary))
  return { primary, others: cluster.hosts.filter((host) => host !== primary) }
}

const getTerm = (host: Host): number => host.parts.raftDriver.raft.term

/** Sends changes to the nodes round-robin until `stop`, which resolves with the failures. */
function startContinuousChanges(cluster: SimulatedCluster, isRequested: (host: Host) => boolean) {
  const failed: string[] = []
  let done = 0
  let goesOn = true
  const read = async (host: Host): Promise<void> => {
    while (goesOn) {
      await cluster.sleep(40)
      if (!host.isUp || !isRequested(host)) continue
      await changeCatalog(host).then(
        () => (done += 1),
        (error: unknown) => failed.push(`${cluster.nowMs} ${host.name}: ${String(error)}`),
      )
    }
  }
  const all = Promise.all(cluster.hosts.map((host) => read(host)))
  const stop = async (): Promise<{ done: number; failed: string[] }> => {
    goesOn = false
    await cluster.run(all)
    return { done, failed }
  }
  return { stop, done: () => done }
}

test('no catalog change fails during repeated transfers of the primary role', async () => {
  const cluster = await startCluster({ nodes: 3 })
  await threeVoters(cluster)
  const changes = startContinuousChanges(cluster, () => true)
  let last = cluster.primary as Host
  for (let round = 0; round < 6; round += 1) {
    await cluster.runFor(150)
    const to = cluster.hosts.filter((host) => host !== last)[round % 2] as Host
    await cluster.run(to.api.cluster.handOver(to.name))
    await cluster.waitFor('the lease is there', () => cluster.primary === to)
    last = to
  }
  const { done, failed } = await changes.stop()
  expect(failed).toEqual([])
  expect(done).toBeGreaterThan(30)
})

test('no catalog change fails during repeated graceful restarts of the primary', async () => {
  const cluster = await startCluster({ nodes: 3 })
  await threeVoters(cluster)
  let stopping: Host | null = null
  const changes = startContinuousChanges(cluster, (host) => host !== stopping)
  for (let round = 0; round < 3; round += 1) {
    await cluster.runFor(200)
    stopping = cluster.primary as Host
    // New requests go to other nodes, as after the listener closes. Requests in flight complete.
    await cluster.runFor(100)
    await cluster.run(stopping.stop())
    await cluster.waitFor('another primary', () => cluster.primary !== null)
    stopping.start()
    await cluster.runFor(1_000)
    stopping = null
    await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  }
  const { done, failed } = await changes.stop()
  expect(failed).toEqual([])
  expect(done).toBeGreaterThan(30)
})

test('a paused primary that was replaced never claims to be primary when it resumes, even before it handles any timer or message', async () => {
  const cluster = await startCluster({ nodes: 3 })
  const { primary, others } = await threeVoters(cluster)
  const life = primary.running
  const name = primary.name
  const query = { email: 'nobody@example.com' }
  const waiting = [life.replica.parts.log.query(accountByEmail, query), changeCatalog(primary)].map((work) =>
    work.then(
      () => 'answered',
      (error: unknown) => String(error),
    ),
  )
  cluster.network.pause(primary.id)
  await cluster.waitFor('another primary', () => others.some((host) => host.parts.raftDriver.isPrimary()))
  const next = others.find((host) => host.parts.raftDriver.isPrimary()) as Host
  const version = await cluster.run(changeCatalog(next))
  // Immediately after SIGCONT, before any timer or message.
  expect(life.replica.parts.raftDriver.isPrimary()).toBe(false)
  const { primary: reportedPrimary, leaseRemainingMs } = life.api.cluster.view()
  expect(reportedPrimary?.node === name).toBe(false)
  expect(leaseRemainingMs).toBe(0)
  await expect(
    life.replica.parts.log.proposeLocally({ id: 'c:late' as never, body: { kind: 'erasure.continue' } }, 100),
  ).rejects.toMatchObject({ code: 'no-primary' })
  cluster.network.resume(primary.id)
  const read = cluster.run(life.replica.parts.log.query(accountByEmail, query))
  await read
  expect(life.stores.shop.versions.current().version).toBeGreaterThanOrEqual(version)
  await cluster.run(Promise.all(waiting))
})

test('a new primary handles queued proposals as soon as it is elected, without a client retry', async () => {
  const lateMs: number[] = []
  for (let seed = 1; seed <= 5; seed += 1) {
    const cluster = await startCluster({ nodes: 3, seed })
    const { primary, others } = await threeVoters(cluster)
    primary.kill()
    const changes = others.map((host) => changeCatalog(host))
    const isElected = (host: Host): boolean => host.parts.raftDriver.raft.role === 'primary'
    await cluster.waitFor('an election', () => others.some(isElected))
    const electedMs = cluster.nowMs
    await cluster.run(Promise.all(changes))
    lateMs.push(cluster.nowMs - electedMs)
  }
  // Allows for a few message delays. A rejected client would retry only after 50 ms.
  expect(Math.max(...lateMs)).toBeLessThan(40)
})

test('a proposal to an unresponsive primary is retried as soon as a successor is known', async () => {
  for (let seed = 1; seed <= 5; seed += 1) {
    const cluster = await startCluster({ nodes: 3, seed })
    const { primary, others } = await threeVoters(cluster)
    const before = primary.stores.shop.versions.current().version
    cluster.network.pause(primary.id)
    const changes = others.map((host) => changeCatalog(host))
    const leads = (host: Host): boolean => host.parts.raftDriver.isPrimary()
    await cluster.waitFor('another primary', () => others.some(leads))
    const electedMs = cluster.nowMs
    const versions = await cluster.run(Promise.all(changes))
    // Far below the 1.5 s timeout of one attempt.
    expect(cluster.nowMs - electedMs).toBeLessThan(150)
    expect(versions.toSorted((one, other) => one - other)).toEqual([before + 1, before + 2])
    cluster.network.resume(primary.id)
    await cluster.waitFor('it has them too', () =>
      [primary, ...others].every((host) => host.stores.shop.versions.current().version === before + 2),
    )
  }
})

test('a member that comes back from a partition does not disturb a healthy primary', async () => {
  const cluster = await startCluster({ nodes: 3 })
  const { primary, others } = await threeVoters(cluster)
  const [away, other] = others as [Host, Host]
  const term = getTerm(primary)
  for (let round = 0; round < 3; round += 1) {
    cluster.network.partition([[away.id], [primary.id, other.id]])
    await cluster.runFor(8_000)
    cluster.network.heal()
    await cluster.run(changeCatalog(primary))
    await cluster.waitFor(
      'it is back',
      () => away.stores.shop.versions.current().version === primary.stores.shop.versions.current().version,
    )
    await cluster.runFor(2_000)
  }
  expect(cluster.primary).toEqual(primary)
  expect(getTerm(primary)).toEqual(term)
  expect(getTerm(away)).toEqual(term)
})

test('a flapping link between primary and voters causes no election storm', async () => {
  const cluster = await startCluster({ nodes: 3 })
  const { primary, others } = await threeVoters(cluster)
  const before = getTerm(primary)
  for (let round = 0; round < 60; round += 1) {
    for (const host of others) {
      const { raftDriver } = host.parts
      const known = raftDriver.raft.primary
      // Worst case: a refused probe, which clears leader stickiness.
      if (known !== null) raftDriver.input({ kind: 'peer-gone', member: known })
    }
    await cluster.runFor(200)
  }
  // Without backoff, each of the 60 reports in these 12 s would start an election.
  expect(Math.max(...cluster.hosts.map(getTerm)) - before).toBeLessThan(20)
  await cluster.run(changeCatalog(others[0] as Host))
})

test('the cluster recovers by itself after all nodes, or a majority, were down', async () => {
  const cluster = await startCluster({ nodes: 5 })
  await cluster.waitFor('five voters', () => cluster.voters().length === 5)
  const version = await cluster.run(changeCatalog(cluster.primary as Host))
  for (const down of [cluster.hosts, cluster.hosts.slice(0, 3), cluster.hosts.slice(2)]) {
    for (const host of down) host.kill({ dark: true })
    await cluster.runFor(5_000)
    expect(cluster.primary).toBeNull()
    for (const host of down) host.start()
    await cluster.waitFor('a primary', () => cluster.primary !== null)
    await cluster.run(changeCatalog(cluster.hosts[0] as Host))
  }
  await cluster.waitFor('all have all', () =>
    cluster.hosts.every((host) => host.stores.shop.versions.current().version === version + 3),
  )
})
