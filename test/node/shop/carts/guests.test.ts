import { expect, test } from 'vitest'
import type { CartContext } from '../../../../node/shop/carts/carts-table.ts'
import { GuestMerger } from '../../../../node/shop/carts/guests.ts'
import type { CartStore } from '../../../../node/shop/carts/store.ts'
import type { StoredCart } from '../../../../node/shop/carts/stored-cart.ts'
import { dayMs, type UserId } from '../../../../node/util/ids.ts'
import { stockedCluster, type SimulatedCluster } from '../../../fixtures/simulated-cluster.ts'
import type { Host } from '../../../sim/machines/host.ts'
import { Scheduler, SimClock } from '../../../sim/machines/scheduler.ts'

let cluster: SimulatedCluster

const deleted = (node: Host): number => node.parts.metrics.value('guests_deleted_total')

test('expired guests without a cart are deleted in batches, thousands a second, and counted', async () => {
  cluster = await stockedCluster(1)
  const node = cluster.host('n1')
  const { local } = node.stores
  const record = { epoch: 1, home: node.id }
  for (let count = 0; count < 1_200; count += 1)
    local.records.put({ user: cluster.guest(), record, lastActiveAtMs: 0 })
  cluster.setLogTime(20 * dayMs)
  const young = cluster.guest()
  local.records.put({ user: young, record, lastActiveAtMs: 0 })
  cluster.setLogTime(38 * dayMs)
  const sizes = new Set<number>()
  await cluster.until(() => deleted(node) > 0)
  const beganAtMs = cluster.nowMs
  await cluster.until(() => {
    sizes.add(deleted(node))
    return deleted(node) === 1_200
  })
  expect([...sizes]).toEqual(Array.from({ length: 24 }, (_, batch) => 50 * (batch + 1)))
  expect(cluster.nowMs - beganAtMs).toBeLessThan(200)
  expect(local.records.page(null, 10).map(({ user }) => user)).toEqual([young])
})

test('a late change is merged from this member’s replica, not from the guest’s home server', async () => {
  const scheduler = new Scheduler()
  const [guest, account] = ['g1-1' as UserId, 'a1' as UserId]
  const late = Buffer.from('what the guest’s home lacks')
  const cart = { user: guest, hash: 'new', document: { forwardedTo: account, encode: () => late } }
  const requests: object[] = []
  const context = {
    clock: new SimClock(scheduler),
    logger: { error: () => undefined, debug: () => undefined },
    rpc: {
      handle: () => undefined,
      request: async (to: string, { kind }: { kind: string }, body: object) => {
        requests.push({ to, kind, ...body })
        return { bytes: null }
      },
    },
    stores: { local: { carts: { guestsBefore: () => [] }, isErased: () => false } },
    clusterTime: { persistedMs: () => 0 },
    nodeConfig: { guestCartDays: 30 },
    metrics: { add: () => undefined },
    homes: {
      isResponsibleFor: () => true,
      find: async () => ({ home: 'accounts-home' }),
    },
  } as unknown as CartContext
  const store = { get: () => cart } as unknown as CartStore
  const guests = new GuestMerger(context, store, { peek: () => cart.document } as never)
  guests.start()
  guests.check(cart as unknown as StoredCart)
  await scheduler.runFor(3_000)
  const copy = late.toString('base64')
  expect(requests).toEqual([{ to: 'accounts-home', kind: 'guest-merge', guest, account, copy }])
})
