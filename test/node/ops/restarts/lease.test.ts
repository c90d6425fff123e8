import { expect, test } from 'vitest'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'

const acquire = (host: Host): Promise<string> =>
  host.api.restartLease.acquire().then(
    () => 'granted',
    (error: Error) => error.message,
  )
const waitUntilHealthy = (cluster: SimulatedCluster): Promise<void> =>
  cluster.poll('health', () =>
    cluster.hosts.every(({ api }) => api.cluster.view().condition.state === 'well'),
  )

async function startHealthy(nodes: number): Promise<SimulatedCluster> {
  const cluster = await stockedCluster(nodes)
  await waitUntilHealthy(cluster)
  return cluster
}

test('if three nodes ask for the restart lease at once, only one gets it, and holds it until that node releases it', async () => {
  const cluster = await startHealthy(3)
  const results = await cluster.run(Promise.all(cluster.hosts.map(acquire)))
  const holder = cluster.hosts[results.indexOf('granted')] as Host
  const refusal = `${holder.name} is restarting.`
  expect(results.toSorted()).toEqual(['granted', refusal, refusal])
  const other = cluster.hosts.find((host) => host !== holder && host !== cluster.primary) as Host
  await cluster.makePrimary(other)
  await cluster.run(other.api.restartLease.release())
  expect(await cluster.run(acquire(other))).toBe(refusal)
  await cluster.run(holder.api.restartLease.release())
  expect(await cluster.run(acquire(other))).toBe('granted')
})

test('the restart lease lasts long enough to wait for a release that never gets ready, and to roll it back', async () => {
  const cluster = await startHealthy(3)
  const [holder, other] = cluster.hosts as [Host, Host]
  expect(await cluster.run(acquire(holder))).toBe('granted')
  await cluster.fastForward(200_000)
  expect(await cluster.run(acquire(other))).toBe('n1 is restarting.')
})

test('after the restart lease has expired, no other node may restart while its holder is still down', async () => {
  const cluster = await startHealthy(3)
  const [holder, other] = cluster.hosts as [Host, Host]
  expect(await cluster.run(acquire(holder))).toBe('granted')
  holder.kill()
  await cluster.fastForward(310_000)
  expect(await cluster.run(acquire(other))).toBe('n1 is dead.')
  await cluster.bringBack(holder)
  await waitUntilHealthy(cluster)
  expect(await cluster.run(acquire(other))).toBe('granted')
})

test.each([
  [1, 'n1 is the only node, so the shop is closed while it restarts'],
  [2, 'with fewer than three voters, orders wait while n1 restarts'],
])('a cluster of %i refuses the restart lease unless downtime is accepted', async (nodes, message) => {
  const cluster = await startHealthy(nodes)
  expect(await cluster.run(acquire(cluster.hosts[0] as Host))).toBe(message)
  await cluster.run((cluster.hosts[0] as Host).api.restartLease.acquire(true))
})
