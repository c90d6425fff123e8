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

test('the public ports stay open during an election and after the quorum is lost', async () => {
  const { cluster, watch, first } = await start()
  first.kill({ dark: true })
  expect(await watch()).toEqual(['n2 n3'])
  cluster.host('n2').kill({ dark: true })
  expect(await watch()).toEqual(['n3'])
  cluster.host('n3').kill()
  cluster.host('n3').start()
  expect(await watch()).toEqual(['', 'n3'])
})

test('a partitioned node closes its public ports within seconds, keeps them closed after a restart, and reopens them when the partition heals', async () => {
  const { cluster, watch, first } = await start()
  cluster.isolate(first)
  expect(await watch(6_000)).toEqual(['n1 n2 n3', 'n2 n3'])
  first.kill()
  first.start()
  expect(await watch()).toEqual(['n2 n3'])
  cluster.heal()
  expect(await watch()).toEqual(['n2 n3', 'n1 n2 n3'])
})

test('a partitioned node reopens its public ports when the other nodes lose their quorum too', async () => {
  const { cluster, watch, first } = await start()
  cluster.isolate(first)
  await watch()
  cluster.host('n2').kill()
  expect(await watch()).toEqual(['n3', 'n1 n3'])
})

test.each([
  [3, ['n1 n2 n3', 'n2 n3']],
  [1, ['n1']],
])(
  'in a cluster of %i, a node that is not ready closes its public ports only if other nodes can serve',
  async (nodes, expected) => {
    const { watch, first } = await start(nodes)
    first.parts.readiness.add(() => 'far behind')
    expect(await watch()).toEqual(expected)
  },
)

test('a node that was removed from the cluster closes its public ports', async () => {
  const { cluster, watch, first } = await start(4)
  cluster.mayLog = /this node was removed/
  await cluster.run(first.api.cluster.removeMember(cluster.host('n4').name, true))
  expect((await watch(3_000)).at(-1)).toBe('n1 n2 n3')
})

test('a node whose operator-supplied certificate has expired keeps its public ports closed, and its status says why', async () => {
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
