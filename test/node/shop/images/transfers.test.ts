/** Transfers over a link of 512 kbit/s. */

import { expect, test } from 'vitest'
import { imageGetRpc } from '#node/shop/images/messages.ts'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import { degradeLinks } from '#test/sim/faults/slow-hosts.ts'
import type { Host } from '#test/sim/machines/host.ts'

const sizeBytes = 1_200_000
const sizes = [
  { width: 160, height: 160, bytes: Uint8Array.from({ length: sizeBytes }, (_, at) => at % 251) },
]

/** Starts a cluster whose last node has thin links, and counts the bytes of the responses to it. */
async function start(nodes: number) {
  const cluster = await stockedCluster(nodes)
  const far = cluster.hosts.at(-1) as Host
  const received = { bytes: 0 }
  degradeLinks(cluster, far, cluster.hosts, { bytesPerSecond: 64_000 })
  cluster.network.note = (_from, to, kind, frameBytes) => {
    if (to === far.id && kind === 'response') received.bytes += frameBytes
  }
  return { cluster, first: cluster.host('n1'), far, received }
}

test('over a slow link, an upload waits for its second replica, and the image is transferred only once', async () => {
  const { cluster, first, received } = await start(2)
  expect(await cluster.run(first.api.images.add(sizes))).toMatchObject({ acks: 2 })
  // Base64 adds a third.
  expect(received.bytes).toBeLessThan(1.5 * sizeBytes)
})

test('an image download resumes from another member when its source dies', async () => {
  const { cluster, first, far, received } = await start(3)
  far.kill()
  const { name } = await cluster.run(first.api.images.add(sizes))
  far.start()
  await cluster.waitFor('half has arrived', () => received.bytes > 0.7 * sizeBytes)
  cluster.host(cluster.sent.findLast(({ request }) => request.kind === 'image-get')!.to).kill()
  await cluster.waitFor('all has arrived', () => far.images.files.has(name))
  expect(received.bytes).toBeLessThan(1.6 * sizeBytes)
})

test.for(['request', 'response'])(
  'a large %s on the bulk stream completes even if its transfer over a slow link takes longer than the RPC timeout',
  async (large) => {
    const { cluster, first, far } = await start(2)
    const { name } = await cluster.run(first.api.images.add(sizes))
    const filler = '.'.repeat(large === 'request' ? 400_000 : 0)
    const request = { name, offset: 0, sizeBytesMax: large === 'response' ? 300_000 : 1, filler }
    const response = far.parts.rpc.request(first.id, imageGetRpc, request, { timeoutMs: 2_000, lane: 'bulk' })
    expect((await cluster.run(response)).bytes).not.toBeNull()
  },
)
