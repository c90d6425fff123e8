import { expect, test } from 'vitest'
import { startCluster } from '#test/fixtures/simulated-cluster.ts'
import { SimulatedDomain, withOwnCertificate } from '#test/fixtures/simulated-domain.ts'

async function start(nodes = 3) {
  const domain = new SimulatedDomain()
  domain.addresses.splice(nodes)
  const cluster = await startCluster({ nodes, https: domain.connect })
  await cluster.waitForVoters()
  await cluster.poll('all have the certificate', () =>
    cluster.up.every(({ api }) => api.certificates.current() !== null),
  )
  /** Runs the cluster, and returns each set of open nodes in the order in which they occurred. */
  const watch = async (durationMs = 20_000): Promise<string[]> => {
    const seen: string[] = []
    await cluster.until(() => {
      const open = cluster.up.flatMap(({ name, api }) => (api.portGate.isOpen ? [name] : [])).join(' ')
      if (open !== seen.at(-1)) seen.push(open)
      return false
    }, durationMs)
    return seen
  }
  await cluster.makePrimary(cluster.host('n1'))
  return { cluster, domain, watch, first: cluster.host('n1') }
}

test('an election closes no port, and neither does the loss of the quorum', async () => {
  const { cluster, watch, first } = await start()
  first.kill({ dark: true })
  expect(await watch()).toEqual(['n2 n3'])
  cluster.host('n2').kill({ dark: true })
  expect(await watch()).toEqual(['n3'])
  cluster.host('n3').kill()
  cluster.host('n3').start()
  expect(await watch()).toEqual(['', 'n3'])
})

test('a cut-off node closes within seconds, stays closed across a restart, and opens when back', async () => {
  const { cluster, watch, first } = await start()
  cluster.isolate(first)
  expect(await watch(6_000)).toEqual(['n1 n2 n3', 'n2 n3'])
  first.kill()
  first.start()
  expect(await watch()).toEqual(['n2 n3'])
  cluster.heal()
  expect(await watch()).toEqual(['n2 n3', 'n1 n2 n3'])
})

test('a node that is cut off opens when the others lose their quorum too', async () => {
  const { cluster, watch, first } = await start()
  cluster.isolate(first)
  await watch()
  cluster.host('n2').kill()
  expect(await watch()).toEqual(['n3', 'n1 n3'])
})

test.each([
  [3, ['n1 n2 n3', 'n2 n3']],
  [1, ['n1']],
])('of %i nodes, one that is not ready closes only if others serve', async (nodes, expected) => {
  const { watch, first } = await start(nodes)
  first.parts.readiness.add(() => 'far behind')
  expect(await watch()).toEqual(expected)
})

test('a removed node closes', async () => {
  const { cluster, watch, first } = await start(4)
  cluster.mayLog = /this node was removed/
  await cluster.run(first.api.cluster.removeMember(cluster.host('n4').name, true))
  expect((await watch(3_000)).at(-1)).toBe('n1 n2 n3')
})

test('a node whose own certificate has expired stays closed, and says so', async () => {
  const { cluster, domain, watch, first } = await start()
  first.kill()
  const https = {
    ...domain.connect(first, cluster),
    source: withOwnCertificate({ notAfterMs: 0 }).source,
  }
  first.ports = { ...first.ports, https }
  first.start()
  expect(await watch()).toEqual(['n2 n3'])
  expect(first.api.cluster.view().condition.sentence).toBe(
    'The certificate for shop.test at n1 expired on 1970-01-01.',
  )
})
