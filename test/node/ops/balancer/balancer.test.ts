import { describe, expect, test } from 'vitest'
import { startCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { SimulatedDomain } from '#test/fixtures/simulated-domain.ts'
import { SimulatedZone, startDelegated } from '#test/fixtures/simulated-zone.ts'
import type { Host } from '#test/sim/machines/host.ts'

/** Returns the last numbers of the addresses that a host gives out, such as `1 2`. */
function readAnswer(host: Host): string {
  const answer = host.api.balancer.answer()
  const numbers = answer?.addresses.map((address) => address.split('.')[3]).join(' ')
  return answer === null ? 'none' : `${numbers}${answer.isUncertain ? ', late' : ''}`
}

/** Runs the cluster, and returns a host's answers in the order in which they occurred. */
async function watch(cluster: SimulatedCluster, name: string, durationMs = 8_000): Promise<string[]> {
  const seen: string[] = []
  for (let passedMs = 0; passedMs < durationMs; passedMs += 50) {
    const answer = readAnswer(cluster.host(name))
    if (answer !== seen.at(-1)) seen.push(answer)
    await cluster.runFor(50)
  }
  return seen
}

const usePeerAddresses = (zone: SimulatedZone): SimulatedZone =>
  Object.assign(zone, { getAddress: ({ name }: Host) => `10.0.0.${name.slice(1)}` })

async function readTroubles(cluster: SimulatedCluster, afterMs = 30_000): Promise<string[]> {
  await cluster.runFor(afterMs)
  const { troubles } = cluster.host('n1').api.cluster.health()
  return troubles.flatMap(({ kind, sentence }) => (kind === 'delegation' ? sentence : []))
}

describe('the answer', () => {
  test('drops a dead primary within three seconds, and keeps the others through the election', async () => {
    const { cluster } = await startDelegated()
    cluster.host('n1').kill({ dark: true })
    expect(await watch(cluster, 'n2', 3_500)).toEqual(['1 2 3', '2 3'])
    expect(await watch(cluster, 'n2')).toEqual(['2 3'])
  })

  test('drops a host whose public link is down, also at that host, until the link is back', async () => {
    const { cluster, zone } = await startDelegated()
    zone.offline.add(cluster.host('n1'))
    await cluster.runFor(4_000)
    expect(cluster.hosts.map(readAnswer)).toEqual(['2 3', '2 3', '2 3'])
    zone.offline.clear()
    expect(await watch(cluster, 'n1')).toEqual(['2 3', '1 2 3'])
  })

  test('of a node that is cut off from the majority has only the hosts that take orders', async () => {
    const { cluster } = await startDelegated()
    cluster.isolate(cluster.host('n1'))
    await cluster.runFor(8_000)
    expect(cluster.hosts.map(readAnswer)).toEqual(['2 3', '2 3', '2 3'])
  })

  test('of the last survivor has its own address, also behind a NAT and after a restart without the parent zone', async () => {
    const { cluster, zone } = await startDelegated(Object.assign(new SimulatedZone(), { hasHairpin: false }))
    for (const name of ['n1', 'n2']) cluster.host(name).kill({ dark: true })
    expect((await watch(cluster, 'n3')).at(-1)).toBe('3, late')
    zone.isParentUp = false
    cluster.host('n3').kill()
    cluster.host('n3').start()
    expect(await watch(cluster, 'n3')).toEqual(['none', '3, late'])
  })

  test('does not get a dead host back from what a stalled node saw before its stall', async () => {
    const { cluster } = await startDelegated(usePeerAddresses(new SimulatedZone()), { nodes: 5 })
    cluster.network.pause(cluster.host('n4').id)
    cluster.host('n5').kill({ dark: true })
    await cluster.runFor(15_000)
    cluster.network.resume(cluster.host('n4').id)
    expect(await watch(cluster, 'n1')).toEqual(['1 2 3', '1 2 3 4'])
  })

  test('leaves out a drained host', async () => {
    const { cluster } = await startDelegated()
    await cluster.setDraining(cluster.host('n2'), true)
    expect((await watch(cluster, 'n3', 1_000)).at(-1)).toBe('1 3')
  })

  test('has a fourth host without a record, if the hosts talk over their public addresses', async () => {
    const { cluster } = await startDelegated(usePeerAddresses(new SimulatedZone()), { nodes: 4 })
    expect(readAnswer(cluster.host('n1'))).toBe('1 2 3 4')
    expect(await readTroubles(cluster)).toEqual([])
  })

  test('outlives the deletion of the delegation, which resolvers have still cached', async () => {
    const { cluster, zone } = await startDelegated()
    zone.nameServers = []
    expect(await readTroubles(cluster, 85_000)).toEqual(['nodes.shop.test is not delegated to the hosts.'])
    expect(readAnswer(cluster.host('n1'))).toBe('1 2 3')
  })
})

test('a certificate for a delegated name is ordered without a lookup of that name', async () => {
  const domain = new SimulatedDomain()
  const zone = new SimulatedZone()
  const resolve = () => Promise.reject(new Error('the node has resolved its own name'))
  const cluster = await startCluster({
    prepare: (host, all) => {
      zone.attach(host, all, domain)
      Object.assign(host.ports.https!, { resolve })
    },
  })
  await cluster.poll('all have the certificate', () =>
    cluster.up.every(({ api }) => api.certificates.current()),
  )
  cluster.isolate(cluster.host('n1'))
  await cluster.poll('n1 has closed its ports', () => !cluster.host('n1').api.portGate.isOpen)
  expect(domain.orders).toHaveLength(1)
})

describe('the check of the delegation', () => {
  test('reports a host that is missing, and a name server that is no host, until the records are right', async () => {
    const { cluster, zone } = await startDelegated(
      Object.assign(new SimulatedZone(), { nameServers: [1, 2] }),
    )
    expect(await readTroubles(cluster)).toEqual(['n3 is missing among the name servers of nodes.shop.test.'])
    zone.nameServers = [1, 2, 3, 9]
    expect(await readTroubles(cluster, 40_000)).toEqual([
      'The name server n9.shop.test at 192.0.2.9 is no host of this shop.',
    ])
    zone.nameServers = [1, 2, 3]
    expect(await readTroubles(cluster, 10_000)).toEqual([])
  })

  test('reports a closed port 53 and a lost public link, but not a host that is down', async () => {
    const { cluster, zone } = await startDelegated(
      Object.assign(new SimulatedZone(), { nameServers: [1, 2, 3, 4] }),
      { nodes: 4 },
    )
    zone.mute.add(cluster.host('n2'))
    zone.offline.add(cluster.host('n3'))
    cluster.host('n4').kill({ dark: true })
    expect((await readTroubles(cluster, 85_000)).toSorted()).toEqual([
      'The other hosts can’t reach n3 at 192.0.2.3, so visitors are not sent there.',
      'n2 answers no DNS query at 192.0.2.2.',
    ])
  })

  test('says to keep the address of a removed host until its records are gone and have expired', async () => {
    const { cluster, zone } = await startDelegated()
    cluster.mayLog = /this node was removed/
    const first = cluster.host('n1')
    const readAdvice = () => first.api.balancer.status()?.formerHosts[0]?.sentence ?? ''
    await cluster.run(first.api.cluster.removeMember(cluster.host('n3').name, true))
    expect(readAdvice()).toMatch(/^Keep the address 192\.0\.2\.3 of n3 for now.*records of n3\.shop\.test;/)
    expect(await readTroubles(cluster)).toEqual([
      'n3 was removed, but its address 192.0.2.3 is still in the DNS.',
    ])
    zone.nameServers = [1, 2]
    expect(await readTroubles(cluster, 10_000)).toEqual([])
    first.kill()
    await cluster.bringBack(first)
    await cluster.fastForward(270_000)
    expect(readAdvice()).toMatch(/^Keep the address 192\.0\.2\.3 of n3 until \d{4}-/)
    await cluster.runFor(30_000)
    expect(readAdvice()).toBe('')
  })

  test('does not take a failed lookup of an alias for the deletion of its records', async () => {
    const fixedRecords = [{ name: 'old.test', address: '192.0.2.3', ttlSeconds: 60 }]
    const { cluster, zone } = await startDelegated(Object.assign(new SimulatedZone(), { fixedRecords }))
    cluster.mayLog = /this node was removed/
    const { api } = cluster.host('n1')
    Object.assign(zone, { nameServers: [1, 2], fixedRecords: null })
    await cluster.run(api.cluster.removeMember(cluster.host('n3').name, true))
    await cluster.runFor(10_000)
    expect(api.balancer.status()?.formerHosts).toMatchObject([{ names: ['old.test'], expiresAt: null }])
  })

  test('says to keep the address that a host has left until its record has expired', async () => {
    const { cluster, zone } = await startDelegated()
    const readStatus = () => cluster.host('n1').api.balancer.status()!
    zone.getAddress = ({ name }) => `192.0.2.${name === 'n3' ? 33 : name.slice(1)}`
    await cluster.runFor(70_000)
    expect(readAnswer(cluster.host('n1'))).toBe('1 2 33')
    expect(readStatus().formerHosts).toMatchObject([{ address: '192.0.2.3', node: 'n3', names: [] }])
    await cluster.fastForward(300_000)
    expect(readStatus().formerHosts).toEqual([])
  })
})
