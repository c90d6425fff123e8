/** A copied row becomes a replica only if it is intact and wanted, and it never changes one. */

import { expect, test } from 'vitest'
import { homeTakeoversRpc } from '#node/core/homes/messages.ts'
import type { CartContent } from '#node/shop/carts/carts-table.ts'
import { cartCopyRpc, type CartCopy } from '#node/shop/carts/messages.ts'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { UserId } from '#util/ids.ts'

/**
 * Returns two nodes, the copy of a cart with one appended edit, and a function that sends copies to `node`.
 */
async function prepare() {
  const cluster = await stockedCluster(2)
  const [node, peer] = cluster.hosts as [Host, Host]
  const owner = cluster.guest()
  await cluster.add(owner, node)
  const { home } = await cluster.add(owner, node)
  const { state, edits, hash } = home.stores.local.carts.content(owner) as CartContent
  const row = {
    state: state.toBase64(),
    edits: edits.map((edit) => edit.toBase64()),
    isUnfinished: false,
    isMerged: false,
  }
  const copy = { user: cluster.guest(), assignment: null, hash, holders: [peer.id], row }
  const request = async (...carts: CartCopy[]) =>
    (await cluster.request(peer, node, cartCopyRpc, { carts, membersVersion: 1 })).results
  const send = (...carts: CartCopy[]) => cluster.run(request(...carts))
  const getHash = (user: UserId) => node.stores.local.carts.head(user)?.hash ?? null
  return { cluster, node, peer, copy, request, send, getHash }
}

test('a copied cart is not stored if it is damaged, or if its user was erased or has expired', async () => {
  const { cluster, node, copy, send, getHash } = await prepare()
  const erased = { ...copy, user: cluster.account() }
  const damaged = { ...copy, user: cluster.account(), row: { ...copy.row, edits: ['AAAA'] } }
  const unhashed = { ...copy, user: cluster.account(), hash: '' }
  const expired = { ...copy, user: `g00001-${'0'.repeat(24)}` as UserId }
  await cluster.run(node.parts.carts.erase(erased.user))
  const copies = [damaged, unhashed, erased, expired, copy]
  expect(await send(...copies)).toEqual(['differs', 'differs', 'refused', 'refused', 'stored'])
  expect(copies.map(({ user }) => getHash(user))).toEqual([null, null, null, null, copy.hash])
})

test('a copied cart never overwrites an existing one, and is acknowledged only if the stored content and home assignment are the same', async () => {
  const { peer, copy, send, getHash } = await prepare()
  const probe = { ...copy, row: undefined }
  expect(await send(probe)).toEqual(['absent'])
  // The second row arrives while the first is being written.
  expect(await send(copy, { ...copy, hash: '0'.repeat(64) })).toEqual(['stored', 'differs'])
  const others = [
    { ...copy, hash: '0'.repeat(64) },
    { ...probe, assignment: { epoch: 1, home: peer.id } },
  ]
  expect(await send(probe, copy, ...others)).toEqual(['stored', 'stored', 'differs', 'differs'])
  expect(getHash(copy.user)).toBe(copy.hash)
})

test('a copied cart is not acknowledged before it is durable', async () => {
  const { cluster, node, copy, request, send, getHash } = await prepare()
  const flush = Promise.withResolvers<void>()
  node.stores.connections.local.flushed = () => flush.promise
  const first = request(copy)
  await cluster.waitFor('it is written', () => getHash(copy.user) !== null)
  expect(await send({ ...copy, row: undefined })).toEqual(['differs'])
  flush.resolve()
  expect(await cluster.run(first)).toEqual(['stored'])
})

test('a copied cart is not stored if the receiver creates or erases that user’s cart while it processes the batch', async () => {
  const { cluster, node, copy, send, getHash } = await prepare()
  const erased = { ...copy, user: cluster.account() }
  const { local } = node.running.disk.stores as Host['stores']
  const records = local.carts.records.bind(local.carts)
  local.carts.records = (users) => {
    const found = records(users)
    local.carts.put({
      user: copy.user,
      hash: 'own',
      state: new Uint8Array(1),
      sequence: 0,
      isUnfinished: false,
    })
    local.eraseUser(erased.user)
    return found
  }
  expect(await send(copy, erased)).toEqual(['differs', 'differs'])
  expect(getHash(copy.user)).toBe('own')
  expect(getHash(erased.user)).toBeNull()
})

test('a receiver with a full disk acknowledges none of the copied carts in a batch', async () => {
  const { cluster, node, copy, send } = await prepare()
  const copies = Array.from({ length: 400 }, () => ({ ...copy, user: cluster.guest() }))
  node.running.disk.fill(['local'])
  await expect(send(...copies)).rejects.toMatchObject({ code: 'disk-full' })
  node.running.disk.fill([])
  expect(new Set(await send(...copies))).toEqual(new Set(['stored']))
})

test('a node that becomes a user’s home server through a copied cart lists that user among its recent takeovers', async () => {
  const { cluster, node, peer, copy, send } = await prepare()
  await cluster.runFor(10_000)
  await send({ ...copy, assignment: { epoch: 2, home: node.id } })
  const request = { withinMs: 1_000, membersVersion: node.parts.members.version() }
  expect(await cluster.run(cluster.request(peer, node, homeTakeoversRpc, request))).toEqual({
    users: [copy.user],
  })
})
