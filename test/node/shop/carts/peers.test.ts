/** Malformed replication RPCs lose no data and crash no node (guarantee P9). */

import { strict as assert } from 'node:assert'
import { expect, test } from 'vitest'
import { CartDocument } from '#crdt/cart.ts'
import { cartPushRpc, type CartAck, type CartTransfer } from '#node/shop/carts/messages.ts'
import { decodeFrames, generator, mutate, sampleCart } from '#test/crdt/malformed.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { storedCart } from '#test/fixtures/stored-cart.ts'
import { cases, seed } from '#test/harness/settings.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { UserId, VariantId } from '#util/ids.ts'

const updates = cases(3_000)

let cluster: SimulatedCluster

function createItem(
  user: UserId,
  bytes: Uint8Array,
  hash: string,
  before: string | null = null,
): CartTransfer {
  return { user, assignment: null, bytes: Buffer.from(bytes).toString('base64'), hash, before, holders: [] }
}

/** Returns the cart as stored on disk. */
const stored = (node: Host, user: UserId): Buffer =>
  Buffer.from(storedCart(node.stores.local, user)?.encode() ?? [])

test(`a node survives ${updates} randomly corrupted cart updates from a peer, and a rejected update never changes the cart`, async () => {
  // Disable anti-entropy, which could change the cart or cause rejections during a round.
  cluster = await stockedCluster(3, { seed, nodeConfig: { cartSyncIntervalMs: 3_600_000 } })
  const draw = generator(seed)
  const user = cluster.guest()
  const [node, peer] = cluster.hosts as [Host, Host]
  const { doc, next } = sampleCart(user)
  const whole = createItem(user, doc.encode(), doc.contentHash())
  await cluster.run(
    cluster.request(peer, node, cartPushRpc, { items: [whole], membersVersion: 1, incarnation: '' }),
  )
  // Let the sample cart's pending order commit.
  await cluster.runFor(10_000)
  const frames = decodeFrames(next)
  const counts = { refused: 0, unchanged: 0, taken: 0 }
  for (let round = 0; round < updates; round += 1) {
    const where = `round ${round}`
    const bytes = mutate(frames[draw(frames.length)] as (typeof frames)[number], draw)
    const before = stored(node, user)
    const refusals = node.parts.metrics.value('cart_updates_refused_total')
    const hash = draw(2) === 0 ? doc.contentHash() : 'no hash'
    // Half of the items claim to be a delta on the stored content.
    const present = node.stores.local.carts.head(user)?.hash ?? null
    const items = [createItem(user, bytes, hash, draw(2) === 0 ? present : null)]
    await cluster.run(
      cluster
        .request(peer, node, cartPushRpc, { items, membersVersion: 1, incarnation: '' })
        .catch(() => null),
    )
    const isRefused = node.parts.metrics.value('cart_updates_refused_total') > refusals
    const after = stored(node, user)
    if (after.equals(before)) counts[isRefused ? 'refused' : 'unchanged'] += 1
    else {
      counts.taken += 1
      assert.equal(isRefused, false, `refused and changed, ${where}`)
      const opened = CartDocument.load(after, { clientId: 1 })
      const previous = CartDocument.load(before, { clientId: 1 })
      // A valid compaction drops the intents that have their outcome, and an older replica can bring them
      // back.
      const mayLack = opened.compactionCount > 0 && previous.pendingIntents().length === 0
      assert.deepEqual(opened.intents(), mayLack && opened.intents().length === 0 ? [] : doc.intents(), where)
      // The node then redacts such an intent again, which must not fall into a later round.
      await cluster.runFor(3_000)
    }
  }
  assert.deepEqual(cluster.violations, [])
  const found = JSON.stringify(counts)
  assert.ok(counts.refused > updates / 2, found)
  assert.ok(counts.unchanged > 0 && counts.taken > 0, found)
  expect((await cluster.add(user, node)).acks).toBeGreaterThanOrEqual(2)
})

test('one rejected cart in a replication message does not affect the other carts in it', async () => {
  cluster = await stockedCluster(3)
  const [node, peer] = cluster.hosts as [Host, Host]
  const users = [cluster.guest(), cluster.guest(), cluster.guest()] as const
  const items = users.map((user) => {
    const { doc } = sampleCart(user)
    return createItem(user, doc.encode(), doc.contentHash())
  })
  items[1] = createItem(users[1], Buffer.from('no cart'), 'no hash')
  const { acks } = await cluster.run(
    cluster.request(peer, node, cartPushRpc, { items, membersVersion: 1, incarnation: '' }),
  )
  const own = acks.filter(({ member }) => member === node.id).map(({ user }) => user)
  assert.deepEqual(own, [users[0], users[2]])
  expect(users.filter((user) => node.stores.local.carts.head(user) !== null)).toEqual([users[0], users[2]])
})

test('a batch of carts that is delivered again, in any order, changes nothing and is acknowledged again', async () => {
  cluster = await stockedCluster(3)
  const [node, peer] = cluster.hosts as [Host, Host]
  const users = Array.from({ length: 5 }, () => cluster.guest())
  const items = users.map((user) => {
    const { doc } = sampleCart(user)
    return createItem(user, doc.encode(), doc.contentHash())
  })
  const send = async (batch: CartTransfer[]): Promise<CartAck[]> => {
    const request = { items: batch, membersVersion: 1, incarnation: '' }
    return (await cluster.run(cluster.request(peer, node, cartPushRpc, request))).acks
  }
  const first = await send(items)
  expect(first).toHaveLength(users.length)
  const before = users.map((user) => stored(node, user))
  expect(await send(items.toReversed())).toEqual(first.toReversed())
  expect(users.map((user) => stored(node, user))).toEqual(before)
})

test('a delta whose claimed content hash is wrong is merged normally instead of being trusted and appended', async () => {
  cluster = await stockedCluster(3)
  const user = cluster.guest()
  const { home } = await cluster.add(user, cluster.host('n1'))
  await cluster.waitFor('all is delivered', () => cluster.areCartsSettled())
  const [node, peer] = cluster.hosts.filter((host) => host !== home) as [Host, Host]
  const copy = storedCart(node.stores.local, user) as CartDocument
  const before = copy.contentHash()
  const { update } = copy.edit({ kind: 'add', variant: 'LAMP' as VariantId, quantity: 3 }, 'abcdefghijkl')
  const send = async (hash: string) => {
    const items = [createItem(user, update as Uint8Array, hash, before)]
    return await cluster.run(
      cluster.request(peer, node, cartPushRpc, { items, membersVersion: 1, incarnation: '' }),
    )
  }
  // It is merged like any other update, so the claimed hash does not matter.
  expect((await send('0'.repeat(64))).acks).toMatchObject([{ needFull: false }])
  expect(storedCart(node.stores.local, user)?.contents().lines).toEqual([{ variant: 'LAMP', quantity: 4 }])
})
