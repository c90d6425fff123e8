/**
 * Tests how the simulator decides whether a disk holds the last replica of a cart, before it destroys that
 * disk.
 */

import { afterEach, expect, test } from 'vitest'
import { CartDocument, newDocumentId } from '#crdt/cart.ts'
import { Cluster } from '#test/sim/machines/cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { UserId, VariantId } from '#util/ids.ts'
import { findSoleReplicas } from './losses.ts'

const user = 'g20454-000000000000000000000001' as UserId
const bootLimitMs = 30_000

let cluster: Cluster
afterEach(() => cluster.close())

function put(host: Host): void {
  const document = CartDocument.create({ clientId: 1, documentId: newDocumentId(new Uint8Array(12)) })
  document.edit({ kind: 'add', variant: 'SKU-1' as VariantId, quantity: 2 }, 'abcdefghijkl')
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
