import { expect, test } from 'vitest'
import { extractShopDatabase, restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { startCluster, type ClusterSpec, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { createKeyring, SimulatedDomain } from '#test/fixtures/simulated-domain.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { wallStartMs } from '#test/sim/machines/scheduler.ts'
import { dayMs, hourMs } from '#util/durations.ts'

const getChain = ({ api }: Host) => api.certificates.current()?.chain

/** Waits until all running hosts have the same certificate, other than `old`, and returns it. */
async function waitForCertificate(cluster: SimulatedCluster, old?: string): Promise<string> {
  await cluster.poll('all have a new certificate', () =>
    cluster.up
      .map(getChain)
      .every((chain, _, [first]) => chain === first && chain !== undefined && chain !== old),
  )
  return getChain(cluster.up[0]!)!
}

async function start(spec: ClusterSpec = {}, domain = new SimulatedDomain()) {
  const cluster = await startCluster({ ...spec, https: domain.connect })
  await cluster.waitForVoters()
  const restart = async (host: Host) => {
    host.kill()
    host.ports = { ...host.ports, https: domain.connect(host, cluster) }
    await cluster.bringBack(host)
  }
  return { cluster, domain, restart }
}

test('a single ACME order gives voters and non-voters the certificate, which is not renewed before it is due', async () => {
  const { cluster, domain } = await start({ nodes: 4, eligible: 3 })
  await waitForCertificate(cluster)
  cluster.setClusterTime(59 * dayMs)
  await cluster.runFor(10_000)
  expect(domain.orders).toHaveLength(1)
  const { certificate, condition } = cluster.host('n4').api.cluster.view()
  expect(certificate).toMatchObject({ names: ['shop.test'], source: 'acme', state: 'valid', error: null })
  expect(condition.state).toBe('well')
  expect(
    ['', '<b>', 'a/b', 'a.b'].map((token) => cluster.host('n4').api.certificates.answerChallenge(token)),
  ).toEqual(Array(4).fill(null))
})

test.each([true, false])(
  'the first certificate is issued within seconds after the domain’s last host has joined (hosts can reach their own public address: %s)',
  async (hasHairpin) => {
    const { cluster, domain } = await start(
      { nodes: 1 },
      Object.assign(new SimulatedDomain(), { hasHairpin }),
    )
    for (const [orders, silent] of [
      [1, 'n2, n3.'],
      [2, 'n3.'],
    ] as const) {
      await cluster.runFor(120_000)
      expect(domain.orders).toHaveLength(orders)
      expect(cluster.host('n1').api.certificates.status()).toMatchObject({
        expiresAt: null,
        error: expect.stringContaining(silent),
      })
      const host = cluster.addHost()
      host.ports = { ...host.ports, https: domain.connect(host, cluster) }
      host.start()
    }
    const joinedAtMs = cluster.nowMs
    await waitForCertificate(cluster)
    expect(cluster.nowMs - joinedAtMs).toBeLessThan(10_000)
  },
)

test('a renewal that fails because a host is down is reported weeks before the expiry, and a later attempt succeeds', async () => {
  const { cluster, domain } = await start()
  const old = await waitForCertificate(cluster)
  await cluster.makePrimary(cluster.host('n3'))
  cluster.host('n3').kill()
  cluster.setClusterTime(61 * dayMs)
  await cluster.runFor(120_000)
  expect(domain.orders).toHaveLength(1 + 3)
  for (const { api } of cluster.up)
    expect(api.cluster.view().condition.troubles.at(-1)).toMatchObject({
      sentence: expect.stringContaining('its renewal is failing'),
      remedy: expect.stringContaining(
        'No node answers on port 80 at n3. The last attempt failed: connection refused.',
      ),
    })
  domain.addresses.reverse()
  cluster.setClusterTime(61 * dayMs + 3_600_000)
  await waitForCertificate(cluster, old)
  expect(cluster.host('n1').api.certificates.status()?.error).toBeNull()
})

test.each([
  ['primary', 1],
  ['ordering node', 2],
])('a certificate is renewed even if the %s dies during the ACME order', async (victim, orders) => {
  const { cluster, domain } = await start()
  const old = await waitForCertificate(cluster)
  cluster.setClusterTime(61 * dayMs)
  await cluster.waitFor('the renewal has begun', () => domain.orders.length === 2)
  const [primary, survivor] = cluster.hosts.filter((host) => host !== domain.orders[1]) as [Host, Host]
  await cluster.makePrimary(primary)
  const killed = victim === 'primary' ? primary : domain.orders[1]!
  domain.addresses = [killed.name, survivor.name]
  killed.kill()
  await waitForCertificate(cluster, old)
  expect(domain.orders).toHaveLength(1 + orders)
})

test('a certificate that is issued while there is no quorum is stored afterward', async () => {
  const { cluster, domain } = await start()
  await cluster.waitFor('the order has begun', () => domain.orders.length === 1)
  const others = cluster.hosts.filter((host) => host !== domain.orders[0])
  domain.addresses = [domain.orders[0]!.name]
  for (const host of others) host.kill()
  await cluster.runFor(40_000)
  for (const host of others) host.start()
  expect(await waitForCertificate(cluster)).toMatch(/ 1$/)
})

test('the CA’s Retry-After is still obeyed after restarts, changes of primary and reloads', async () => {
  const { cluster, domain, restart } = await start()
  domain.refuse = () => ({ error: 'rate limited', kind: 'other', retryAfterMs: 600_000 })
  await cluster.runFor(10_000)
  for (const host of cluster.hosts) await restart(host)
  cluster.host('n1').api.certificates.retry()
  await cluster.runFor(60_000)
  expect(domain.orders).toHaveLength(1)
  domain.refuse = () => null
  cluster.setClusterTime(600_000)
  await waitForCertificate(cluster)
})

test('another node orders the certificate if the first node can’t reach the CA', async () => {
  const { cluster, domain } = await start()
  domain.refuse = (host) =>
    host === domain.orders[0] ? { error: 'no route', kind: 'other', retryAfterMs: 0 } : null
  expect(await waitForCertificate(cluster)).toMatch(/ 2$/)
})

test('certificates stay in use during a rotation of the cluster secret, and the next renewal replaces the ACME account key', async () => {
  const { cluster, domain, restart } = await start()
  const old = await waitForCertificate(cluster)
  for (const words of [['old', 'new'], ['new']])
    for (const host of cluster.hosts) {
      domain.keyrings.set(host, createKeyring(...words))
      await restart(host)
      await cluster.runFor(3_000)
      expect(cluster.hosts.map(getChain)).toEqual([old, old, old])
    }
  expect(domain.orders).toHaveLength(1)
  const answer = () => cluster.host('n1').api.certificates.answerChallenge('token')
  const before = answer()
  cluster.setClusterTime(61 * dayMs)
  await waitForCertificate(cluster, old)
  expect(answer()).not.toBe(before)
})

test.each([
  ['old', 0],
  ['other', 1],
])(
  'a backup has no unencrypted private key, and a restore with the %s cluster secret needs %i new ACME orders',
  async (secret, orders) => {
    const { cluster } = await start()
    const chain = await waitForCertificate(cluster)
    const file = await cluster.run(takeBackup(cluster.host('n1')))
    expect([chain, 'PRIVATE KEY'].filter((text) => extractShopDatabase(file).includes(text))).toEqual([chain])
    const domain = Object.assign(new SimulatedDomain(), { secret })
    await waitForCertificate(await restoredCluster(file, { https: domain.connect }))
    expect(domain.orders).toHaveLength(orders)
  },
)

test.each([
  ['name', 'new.test', false],
  ['directoryUrl', 'https://new.test/', true],
] as const)(
  'changing %s on one node after another causes only one new ACME order',
  async (field, value, servesMeanwhile) => {
    const { cluster, domain, restart } = await start()
    const old = await waitForCertificate(cluster)
    domain[field] = value
    await restart(cluster.host('n1'))
    expect(getChain(cluster.host('n1'))).toBe(servesMeanwhile ? old : undefined)
    await cluster.runFor(20_000)
    expect(cluster.hosts.map(getChain)).toEqual([expect.stringContaining(value), old, old])
    for (const host of cluster.hosts) await restart(host)
    await waitForCertificate(cluster, old)
    expect(domain.orders).toHaveLength(2)
  },
)

test('an alias that no longer points at the shop does not stop the renewal of the other certificates', async () => {
  const aliases = ['www.shop.test', 'old.test']
  const { cluster, domain } = await start(
    { nodes: 1 },
    Object.assign(new SimulatedDomain(), { aliases, addresses: ['n1'] }),
  )
  const { api } = cluster.host('n1')
  const listChains = () => ['shop.test', ...aliases].map((name) => api.certificates.current(name)?.chain)
  await cluster.poll('all names have one', () => !listChains().includes(undefined))
  const before = listChains()
  expect(before.map((chain) => chain!.split(' ')[0])).toEqual(['shop.test', ...aliases])
  domain.moved.add('old.test')
  cluster.setClusterTime(61 * dayMs)
  await cluster.runFor(30_000)
  expect(listChains().filter((chain, index) => chain === before[index])).toEqual([before[2]])
  expect(api.cluster.view().condition.troubles).toMatchObject([
    { kind: 'alias', sentence: expect.stringContaining('old.test') },
  ])
})

test('asking to replace the certificate gives every node a new one, with one order from a new ACME account', async () => {
  const { cluster, domain } = await start()
  const old = await waitForCertificate(cluster)
  const { certificates } = cluster.host('n2').api
  const answer = certificates.answerChallenge('token')
  await cluster.run(certificates.replace())
  expect(getChain(cluster.host('n2'))).toBe(old)
  await waitForCertificate(cluster, old)
  await cluster.runFor(10_000)
  expect(domain.orders.length).toBe(2)
  expect(certificates.answerChallenge('token') === answer).toBe(false)
})

/** Returns renewal information with a window of one day. */
function adviseDay(day: number) {
  const startMs = wallStartMs + day * dayMs
  return { window: { startMs, endMs: startMs + dayMs }, retryAfterMs: 6 * hourMs }
}

test('all nodes agree on one renewal time within the CA’s suggested window, and ask the CA only as often as it allows', async () => {
  const { cluster, domain } = await start()
  let requests = 0
  domain.advise = () => {
    requests += 1
    return adviseDay(70)
  }
  const old = await waitForCertificate(cluster)
  await cluster.runFor(5_000)
  const listTimes = () => cluster.hosts.map(({ api }) => Date.parse(api.certificates.status()!.renewsAt!))
  const chosenMs = listTimes()[0]!
  expect(Math.floor((chosenMs - wallStartMs) / dayMs)).toBe(70)
  cluster.setClusterTime(69 * dayMs)
  await cluster.runFor(10_000)
  expect(listTimes()).toEqual([chosenMs, chosenMs, chosenMs])
  expect({ requests, orders: domain.orders.length }).toEqual({ requests: 2 * 3, orders: 1 })
  cluster.setClusterTime(71 * dayMs)
  await waitForCertificate(cluster, old)
})

test('a revocation that only a non-voter learns of causes exactly one new order, even if the CA keeps advising a renewal', async () => {
  const { cluster, domain } = await start({ nodes: 4, eligible: 3 })
  const old = await waitForCertificate(cluster)
  await cluster.runFor(3_000)
  domain.advise = (_, { name }) =>
    name === 'n4' ? adviseDay(-1) : { window: null, retryAfterMs: 0, error: 'no route' }
  cluster.setClusterTime(7 * hourMs)
  await waitForCertificate(cluster, old)
  await cluster.runFor(15_000)
  expect(domain.orders.length).toBe(2)
})
