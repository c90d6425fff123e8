/**
 * Tests how the simulator decides whether a disk holds the last replica of a cart, before it destroys that
 * disk.
 */

import { afterEach, expect, test } from 'vitest'
import { CartDocument, newDocumentId } from '#crdt/cart.ts'
import { Cluster } from '#test/sim/machines/cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { OrderId, UserId, VariantId } from '#util/ids.ts'
import { findSoleReplicas } from './losses.ts'

const user = 'g20454-000000000000000000000001' as UserId
const bootLimitMs = 30_000

let cluster: Cluster
afterEach(() => cluster.close())

function add(document: CartDocument, variant: string, writer = 'abcdefghijkl'): CartDocument {
  document.edit({ kind: 'add', variant: variant as VariantId, quantity: 2 }, writer)
  return document
}

function createCart(): CartDocument {
  return add(CartDocument.create({ clientId: 1, documentId: newDocumentId(new Uint8Array(12)) }), 'SKU-1')
}

function put(host: Host, document = createCart()): void {
  const row = { user, sequence: 1, isUnfinished: false }
  host.incarnation?.stores.local.carts.put({ ...row, state: document.encode(), hash: document.contentHash() })
}

test('a cart counts as surviving the loss of a disk only if another current member of its server set has a replica', async () => {
  cluster = new Cluster({ seed: 1, nodes: 4, eligible: 4, trace: false })
  expect(await cluster.boot(bootLimitMs)).toBe(true)
  const ids = cluster.incarnations()[0]?.incarnation.replica.parts.homes.serverSet(user) ?? []
  const [home, second] = cluster.hosts.filter(({ id }) => ids.includes(id)) as [Host, Host]
  const [outside] = cluster.hosts.filter(({ id }) => !ids.includes(id)) as [Host]
  expect(findSoleReplicas(cluster, home, [user])).toEqual([])
  put(home)
  put(outside)
  // A host outside the server set drops its replica once it believes that the set has the cart.
  expect(findSoleReplicas(cluster, home, [user])).toEqual([user])
  put(second)
  expect(findSoleReplicas(cluster, home, [user])).toEqual([])
  second.isRemoved = true
  expect(findSoleReplicas(cluster, home, [user])).toEqual([user])
})

test('a replica from before a compaction counts as the last one only if it has a change that the others lack', async () => {
  cluster = new Cluster({ seed: 1, nodes: 3, eligible: 3, trace: false })
  expect(await cluster.boot(bootLimitMs)).toBe(true)
  const [behind, other] = cluster.hosts as [Host, Host]
  const old = createCart()
  old.markSold(`o${'1'.repeat(32)}` as OrderId, old.checkout().tags)
  const later = add(CartDocument.load(old.encode(), { clientId: 2 }), 'SKU-2')
  put(other, later.compact({ clientId: 3, documentId: newDocumentId(new Uint8Array(12).fill(1)), hour: 0 }))
  put(behind, old)
  expect(findSoleReplicas(cluster, behind, [user])).toEqual([])
  put(behind, add(old, 'SKU-3', 'mnopqrstuvwx'))
  expect(findSoleReplicas(cluster, behind, [user])).toEqual([user])
})
