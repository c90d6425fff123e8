/** The events and the data of extensions, in simulated clusters. */

import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { subscriptions } from '#node/ops/extensions/channel.ts'
import { failingForMs } from '#node/ops/extensions/extensions.ts'
import type { ExtensionPorts } from '#node/ops/extensions/port.ts'
import { defineRecords } from '#node/shop/records/kind.ts'
import { bootFromBackup, restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { newCluster, stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { replace, variant } from '#test/fixtures/stores.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { dayMs } from '#util/durations.ts'
import { formatImageUrl } from '#util/image.ts'

type Handle = NonNullable<ExtensionPorts['extensionCode']>['handleEvent']

const posts = defineRecords({
  name: 'blog2:posts',
  noun: 'blog2:posts',
  schema: z.object({ id: z.string(), cover: z.string() }),
  idField: 'id',
  countMax: 9,
  secretFields: [],
})

function configure(host: Host, handleEvent: Handle | null): void {
  const loaded = handleEvent ? [{ name: 'erp', hash: 'a', eventTypes: ['order', 'product'], kinds: [] }] : []
  host.ports = { ...host.ports, extensionCode: { loaded, handleEvent: handleEvent ?? (async () => {}) } }
}

/** Restarts a node with the extension `erp`, or without it. */
async function restart(cluster: SimulatedCluster, host: Host, handleEvent: Handle | null): Promise<void> {
  host.kill()
  configure(host, handleEvent)
  await cluster.bringBack(host)
  await cluster.waitFor('it is subscribed', () => host.api.records.list(subscriptions).length === 1)
}

const retitle = (cluster: SimulatedCluster, title: string, handle = 'lamp') =>
  cluster.changeCatalog(replace(handle, { title, variants: [variant(handle.toUpperCase(), 1_000)] }))

test('if only one node has an extension, it handles every event in order, despite handler errors and a change of primary', async () => {
  const cluster = await stockedCluster(3)
  cluster.mayLog = /an extension failed/
  const [n1, n2, n3] = cluster.hosts as [Host, Host, Host]
  const handled: number[] = []
  let isBroken = true
  await restart(cluster, n3, async (_, { number }) => {
    if (isBroken) throw new Error('the ERP is down')
    handled.push(number)
  })
  await cluster.makePrimary(n1)
  const first = n1.stores.shop.events.newest() + 1
  for (const title of ['A', 'B', 'C']) await retitle(cluster, title)
  const isFailing = () => n2.api.cluster.health().troubles.some(({ kind }) => kind === 'extension-failing')
  await cluster.poll('a node without the extension reports it', isFailing)
  await cluster.makePrimary(n2)
  isBroken = false
  await cluster.waitFor('all are handled', () => handled.length === 3)
  expect(handled).toEqual([first, first + 1, first + 2])
  await cluster.fastForward(failingForMs)
  await cluster.poll('the trouble ends', () => !isFailing())
})

test('while nodes run different versions of an extension, an event goes to a node whose version has a handler for it', async () => {
  const cluster = await stockedCluster(3)
  const [n1, n2, n3] = cluster.hosts as [Host, Host, Host]
  const subjects: string[] = []
  const update = async (host: Host, eventTypes: string[]) => {
    const handleEvent: Handle = async (_, { subject }) => {
      if (eventTypes.length > 0) subjects.push(subject)
    }
    const loaded = [{ name: 'erp', hash: eventTypes.join(), eventTypes, kinds: [] }]
    host.kill()
    host.ports = { ...host.ports, extensionCode: { loaded, handleEvent } }
    await cluster.bringBack(host)
  }
  await update(n2, [])
  await update(n3, ['product'])
  await cluster.waitFor('it is subscribed', () => n1.api.records.list(subscriptions).length === 1)
  await cluster.makePrimary(n3)
  for (const handle of ['a', 'b', 'c']) await retitle(cluster, 'A', handle)
  await cluster.waitFor('the new version has handled all', () => subjects.length === 3)
  expect(subjects.toSorted()).toEqual(['a', 'b', 'c'])

  await update(n3, [])
  await retitle(cluster, 'B')
  await cluster.waitFor('an event without a handler does not wait', () => {
    const { extensions, events } = n1.stores.shop
    const [progress] = extensions.get().progress
    return progress?.cursor === events.newest() && progress.active.length === 0
  })
})

test('an event handler that never returns delays no order, and is aborted and retried', async () => {
  const cluster = await stockedCluster(1)
  const host = cluster.hosts[0]!
  cluster.mayLog = /an extension failed/
  const signals: AbortSignal[] = []
  await restart(cluster, host, (_name, _event, signal) => new Promise(() => void signals.push(signal)))
  const user = cluster.guest()
  for (const key of ['one', 'two']) {
    await cluster.add(user, host)
    const { order } = await cluster.run(host.api.orders.place(user, { key, hash: '*' }))
    expect(order.status).toBe('placed')
  }
  await cluster.waitFor('both handlers run', () => signals.length === 2)
  expect(signals[0]!.aborted).toBe(false)
  await cluster.waitFor('one is retried', () => signals.length > 2)
  expect(signals[0]!.aborted).toBe(true)
})

test('an extension’s events are kept while no node has the extension, but only for three days', async () => {
  const cluster = await stockedCluster(1)
  const host = cluster.hosts[0]!
  const subjects: string[] = []
  const handle: Handle = async (_, { subject }) => void subjects.push(subject)
  await restart(cluster, host, handle)
  await restart(cluster, host, null)
  await retitle(cluster, 'A')
  await restart(cluster, host, handle)
  await cluster.waitFor('the event is handled', () => subjects.length === 1)
  await cluster.waitFor(
    'that is saved',
    () => host.stores.shop.extensions.get().progress[0]?.active.length === 0,
  )
  await restart(cluster, host, null)
  await retitle(cluster, 'B')
  await cluster.runFor(2_000)
  cluster.scheduler.jump(3.1 * dayMs)
  await cluster.waitFor('the subscription ends', () => host.api.records.list(subscriptions).length === 0)
  await restart(cluster, host, handle)
  await retitle(cluster, 'C', 'shade')
  await cluster.waitFor('the new event is handled', () => subjects.includes('shade'))
  expect(subjects).toEqual(['lamp', 'shade'])
})

test.for([
  { isCopy: false, count: 1 },
  { isCopy: true, count: 0 },
])(
  'a restored shop runs the extensions’ event handlers unless it is a copy: %o',
  async ({ isCopy, count }) => {
    const original = await stockedCluster(1)
    await restart(original, original.hosts[0]!, async () => {})
    const file = await original.run(takeBackup(original.hosts[0]!))
    const cluster = newCluster({ nodes: 1, seed: 1_001 })
    onTestFinished(() => cluster.close())
    let calls = 0
    configure(cluster.hosts[0]!, async () => void (calls += 1))
    await bootFromBackup(cluster, file, { isCopy })
    await retitle(cluster, 'A')
    await cluster.runFor(10_000)
    expect(calls).toBe(count)
  },
)

test('an extension’s records and the images that they use are replicated, kept by garbage collection and restored, even if no node has the extension', async () => {
  const cluster = await stockedCluster(1)
  const { api, images, parts } = cluster.hosts[0]!
  const add = (seed: number) =>
    cluster.run(api.images.add([{ width: 8, height: 8, bytes: Buffer.alloc(9, seed) }]))
  const { name } = await add(1)
  const unused = await add(2)
  const post = { id: 'tea', cover: formatImageUrl({ name, width: 8, height: 8 }) }
  await cluster.run(api.records.write((batch) => batch.put(posts, post)))
  const joined = await cluster.join()
  await cluster.waitFor('a new member has both', () => joined.images.files.has(name))
  expect(joined.api.records.list(posts)).toEqual([post])
  cluster.setClusterTime(91 * dayMs)
  await cluster.run(parts.imageMaintenance.collectGarbage())
  expect({ named: images.files.has(name), unused: images.files.has(unused.name) }).toEqual({
    named: true,
    unused: false,
  })
  const restored = (await restoredCluster(await cluster.run(takeBackup({ api })), { nodes: 1 })).hosts[0]!
  expect(restored.api.records.list(posts)).toEqual([post])
  expect(restored.images.files.has(name)).toBe(true)
})

test('an event is delivered to an extension even if a record changes every time that the delivery is about to start', async () => {
  const cluster = await stockedCluster(3)
  const { api } = cluster.primary!
  let calls = 0
  for (const host of cluster.hosts.filter((one) => one.api !== api))
    await restart(cluster, host, async () => void (calls += 1))
  // A sender asks for its permit only after one more record has changed.
  for (const { parts } of cluster.hosts) {
    const tryRequest = parts.rpc.tryRequest.bind(parts.rpc)
    parts.rpc.tryRequest = async (to, rpc, ...rest) => {
      const post = { id: 'busy', cover: String(cluster.nowMs) }
      if (rpc.kind === 'extension-permit')
        await cluster.primary!.api.records.write((batch) => batch.put(posts, post))
      return await tryRequest(to, rpc, ...rest)
    }
  }
  await retitle(cluster, 'A')
  await cluster.waitFor('the event is handled', () => calls > 0)
  expect(api.records.list(posts)).toHaveLength(1)
})
