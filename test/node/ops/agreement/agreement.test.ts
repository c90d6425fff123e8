import { expect, test } from 'vitest'
import type { SharedSettings } from '#node/ops/agreement/agreement.ts'
import { newCluster } from '#test/fixtures/simulated-cluster.ts'

const usual: SharedSettings = { 'public-url': ['https://shop.example'], 'order-wait': ['5000', 'default'] }

/** Starts three nodes, whose settings a test replaces as a reload does. */
function startNodes(given: Record<string, SharedSettings> = {}) {
  const cluster = newCluster({ nodes: 3 })
  const settings = { ...given }
  for (const host of cluster.hosts) {
    host.ports = { ...host.ports, readSharedSettings: () => settings[host.name] ?? usual }
    host.start()
  }
  const listSentences = () =>
    cluster.hosts
      .filter(({ isUp }) => isUp)
      .map(({ api }) => api.cluster.health().troubles.map(({ sentence }) => sentence))
  const waitForTroubles = (...sentences: string[]) =>
    cluster.poll(`all report ${sentences.join(' ') || 'nothing'}`, () =>
      listSentences().every((seen) => seen.join() === sentences.join()),
    )
  return { cluster, settings, listSentences, waitForTroubles }
}

test('every node reports which member differs in which settings, until the settings agree', async () => {
  const { cluster, settings, waitForTroubles } = startNodes()
  await waitForTroubles()
  settings['n1'] = { 'public-url': ['null'], 'order-wait': ['7000'] }
  await waitForTroubles('n1 differs from n2 and n3 in --order-wait and --public-url.')
  // The restarts that end it must go on.
  await expect(cluster.run(cluster.host('n2').api.restartLease.acquire())).resolves.toBeUndefined()
  settings['n2'] = { ...usual, 'public-url': ['null'] }
  await waitForTroubles(
    'n1 differs from n2 and n3 in --order-wait.',
    'n3 differs from n1 and n2 in --public-url.',
  )
  settings['n1'] = settings['n2'] = usual
  await waitForTroubles()
})

test('the settings of a member that is down are not compared', async () => {
  const { cluster, waitForTroubles } = startNodes({ n3: { ...usual, 'public-url': ['null'] } })
  await waitForTroubles('n3 differs from n1 and n2 in --public-url.')
  expect(cluster.host('n1').api.cluster.health().troubles).toMatchObject([
    { kind: 'settings-differ', nodes: ['n3'] },
  ])
  cluster.host('n3').kill()
  await waitForTroubles('n3 is dead. Orders continue, but will wait if another voter dies.')
})

test('members with different releases or in the middle of a secret rotation report only real differences in their settings', async () => {
  const next = { 'public-url': usual['public-url']!, 'order-wait': ['9000', 'default'], added: ['1'] }
  const { cluster, settings, listSentences, waitForTroubles } = startNodes({ n2: next })
  await waitForTroubles()
  const [first = ''] = cluster.host('n1').keys
  for (const keys of [['new', first], ['new']])
    for (const host of cluster.hosts) {
      host.changeKeys(keys)
      for (let step = 0; step < 8; step += 1) {
        await cluster.runFor(250)
        expect(listSentences().flat()).toEqual([])
      }
    }
  cluster.host('n3').changeKeys(['newer', 'new'])
  settings['n3'] = { ...usual, 'public-url': ['null'] }
  await waitForTroubles('n3 differs from n1 and n2 in --public-url.')
})
