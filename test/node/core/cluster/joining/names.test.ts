/** A node can take over a member's name only with an operator's permission. */

import { expect, test } from 'vitest'
import { startCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'

const getReadyReason = (host: Host): string => host.api.cluster.ready().reason

/** Returns the id of the member with the host's name, according to the primary. */
function findMemberId(cluster: SimulatedCluster, { name }: Host): string | undefined {
  const members = cluster.primary?.incarnation?.api.cluster.view().members ?? []
  return members.find(({ node }) => node === name)?.peerId
}

/** Adds a new host that uses the same name as the given one. */
function addHostWithSameName(cluster: SimulatedCluster, { name }: Host): Host {
  const other = cluster.addHost()
  other.nodeConfig = { ...other.nodeConfig, node: name }
  return other
}

async function threeVoters(cluster: SimulatedCluster): Promise<[Host, Host, Host]> {
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  const primary = cluster.primary as Host
  const [one, other] = cluster.hosts.filter((host) => host !== primary) as [Host, Host]
  return [primary, one, other]
}

test('a second host with a member’s name is refused, and the member rejoins after its restart', async () => {
  const cluster = await startCluster({ nodes: 3 })
  const [, real] = await threeVoters(cluster)
  const second = addHostWithSameName(cluster, real)
  second.start()
  await cluster.waitFor('it is refused', () => getReadyReason(second).includes('belongs to another member'))
  real.kill()
  await cluster.runFor(20_000)
  expect(getReadyReason(second)).toContain(`souk replace ${real.name}`)
  expect(findMemberId(cluster, real)).toBe(real.id)
  real.start()
  await cluster.waitFor('it is back', () => real.api.cluster.ready().ready)
  expect(second.stores.log.identity().clusterId).toBeNull()
})

test('a wiped node that was marked as replaceable regains its name and its vote, and the number of voters never drops', async () => {
  const cluster = await startCluster({ nodes: 3 })
  const [primary, lost] = await threeVoters(cluster)
  const control = primary.api.cluster
  const live = cluster.run(control.patchMember(lost.name, { replaceable: true }))
  await expect(live).rejects.toMatchObject({
    code: 'conflict',
    message: `the node ${lost.name} is alive; stop it first`,
  })
  const before = lost.id
  lost.wipe(lost.nodeConfig.join)
  lost.start()
  await cluster.waitFor('it is refused', () => getReadyReason(lost).includes('souk replace'))
  const { raftDriver } = primary.parts
  let fewest = 3
  const view = await cluster.run(control.patchMember(lost.name, { replaceable: true }))
  expect(view).toMatchObject({ peerId: before, replaceable: true, voter: true })
  await cluster.waitFor('it votes', () => {
    fewest = Math.min(fewest, raftDriver.config.voters.length)
    return cluster.voters().length === 3 && raftDriver.config.voters.includes(lost.id)
  })
  expect(fewest).toBe(3)
  expect(control.view().members.find(({ node }) => node === lost.name)).toMatchObject({
    replaceable: false,
  })
})

test('a member that was marked as replaceable keeps its name if it returns with its data', async () => {
  const cluster = await startCluster({ nodes: 3 })
  const [primary, real] = await threeVoters(cluster)
  real.kill()
  const control = primary.api.cluster
  await cluster.run(control.patchMember(real.name, { replaceable: true }))
  real.start()
  const own = () => control.view().members.find(({ node }) => node === real.name)
  await cluster.waitFor('the leave is gone', () => own()?.replaceable === false)
  const second = addHostWithSameName(cluster, real)
  second.start()
  await cluster.runFor(20_000)
  expect(findMemberId(cluster, real)).toEqual(real.id)
  expect(getReadyReason(second)).toEqual(expect.stringContaining('belongs to'))
})
