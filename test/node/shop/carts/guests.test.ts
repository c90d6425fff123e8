import { expect, onTestFinished, test, vi } from 'vitest'
import { CartTable, type CartContext } from '#node/shop/carts/carts-table.ts'
import { GuestMerger } from '#node/shop/carts/guests.ts'
import type { CartStore } from '#node/shop/carts/store.ts'
import type { StoredCart } from '#node/shop/carts/stored-cart.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { Scheduler, SimClock } from '#test/sim/machines/scheduler.ts'
import { dayMs } from '#util/durations.ts'
import type { OrderId, UserId } from '#util/ids.ts'

let cluster: SimulatedCluster

const createLock = () => ({ release: () => undefined, [Symbol.dispose]: () => undefined })
const deleted = (node: Host): number => node.parts.metrics.value('guests_deleted_total')

test('the home assignments of expired guests without a cart are deleted quickly in batches of 50, and counted in a metric', async () => {
  cluster = await stockedCluster(1)
  const node = cluster.host('n1')
  const { local } = node.stores
  const assignment = { epoch: 1, home: node.id }
  for (let count = 0; count < 1_200; count += 1)
    local.assignments.put({ user: cluster.guest(), assignment, lastActiveAtMs: 0 })
  cluster.setClusterTime(20 * dayMs)
  const young = cluster.guest()
  local.assignments.put({ user: young, assignment, lastActiveAtMs: 0 })
  cluster.setClusterTime(38 * dayMs)
  const sizes = new Set<number>()
  await cluster.until(() => deleted(node) > 0)
  const beganAtMs = cluster.nowMs
  await cluster.until(() => {
    sizes.add(deleted(node))
    return deleted(node) === 1_200
  })
  expect([...sizes]).toEqual(Array.from({ length: 24 }, (_, batch) => 50 * (batch + 1)))
  expect(cluster.nowMs - beganAtMs).toBeLessThan(200)
  expect(local.assignments.page(null, 10).map(({ user }) => user)).toEqual([young])
})

test('reading the cart of an erased account or an expired guest returns an empty cart without assigning a home server, even while expired guests are being deleted', async () => {
  cluster = await stockedCluster(3)
  const gone = [cluster.guest(), cluster.account()] as const
  cluster.setClusterTime(dayMs)
  for (const { id, stores } of cluster.hosts) {
    stores.local.eraseUser(gone[1])
    for (let count = 0; count < 1_000; count += 1)
      stores.local.assignments.put({
        user: cluster.guest(),
        assignment: { epoch: 1, home: id },
        lastActiveAtMs: 0,
      })
  }
  cluster.setClusterTime(40 * dayMs)
  const node = cluster.host('n1')
  await cluster.until(() => deleted(node) > 0)
  for (const user of gone) {
    const view = await cluster.run(node.api.carts.view(user, 'inspect'))
    // The epoch shows that no home server was appointed, whose assignment the next batch would delete.
    expect(view).toMatchObject({ items: [], complete: true, epoch: 0 })
  }
})

test('when a guest’s cart changes after the login, a node sends its own replica to the account’s home server instead of relying on the guest’s home server', async () => {
  const scheduler = new Scheduler()
  const guest = 'g1-1' as UserId
  const account = 'a1' as UserId
  const late = Buffer.from('what the guest’s home lacks')
  const document = { forwardedTo: account, encode: () => late, intents: () => [] }
  const cart = { user: guest, hash: 'new', document }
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
  const store = { get: () => cart, lock: async () => createLock() } as unknown as CartStore
  const guests = new GuestMerger(context, store, { peek: () => cart.document } as never)
  guests.start()
  guests.check(cart as unknown as StoredCart)
  await scheduler.runFor(3_000)
  const copy = late.toString('base64')
  expect(requests).toEqual([{ to: 'accounts-home', kind: 'guest-merge', guest, account, copy }])
})

const countUnmarked = (): number[] =>
  cluster.up.map(({ stores }) => [...stores.local.carts.unfinished()].length)
const areAllMarked = (): boolean => countUnmarked().every((count) => count === 0)
const countMerges = (): number => cluster.sent.filter(({ request }) => request.kind === 'guest-merge').length

async function logIn(): Promise<{ guest: UserId; account: UserId; home: Host }> {
  const guest = cluster.guest()
  const account = cluster.account()
  const { home } = await cluster.add(guest, cluster.host('n1'))
  await cluster.run(home.parts.carts.mergeGuest(guest, account))
  return { guest, account, home }
}

test('a fully merged guest cart is not loaded or merged again on a restart, failover or join, but a later change to it is still merged', async () => {
  cluster = await stockedCluster(3)
  const { guest, account } = await logIn()
  for (let count = 0; count < 9; count += 1) await logIn()
  await cluster.waitFor('all replicas have the marks', () => areAllMarked() && cluster.areCartsSettled())
  await cluster.runFor(5_000)
  const reads = vi.spyOn(CartTable.prototype, 'content')
  onTestFinished(() => reads.mockRestore())
  const merges = countMerges()
  for (const host of cluster.hosts) {
    host.kill()
    await cluster.runFor(5_000)
    await cluster.bringBack(host)
  }
  await cluster.runFor(5_000)
  expect(reads.mock.calls.length).toBe(0)
  expect(countMerges()).toEqual(merges)
  const joined = await cluster.join()
  await cluster.waitFor('it has carts', () => joined.stores.local.carts.count() > 0)
  expect(countUnmarked()).toEqual([0, 0, 0, 0])
  await cluster.waitFor('the hand-off is through', () => joined.parts.members.placements().length === 1)

  // The other replicas only append the change, and its home server fails before it has merged it.
  const { home } = await cluster.add(guest, joined)
  home.kill()
  await cluster.waitFor('the account has it', () =>
    cluster.up.some(({ parts }) => parts.carts.localView(account)?.total === 2_000),
  )
  await cluster.waitFor('it is marked again', areAllMarked)
})

test('a guest’s cart is not marked as fully merged while the merge lacks replicas, or while the cart holds a pending order', async () => {
  cluster = await stockedCluster(2, { hasOwnVoters: true })
  cluster.host('n2').kill()
  await cluster.runFor(5_000)
  const { guest, home } = await logIn()
  const hasMark = (): boolean => !home.stores.local.carts.unfinished().toArray().includes(guest)
  await cluster.runFor(5_000)
  expect(hasMark()).toBe(false)
  await cluster.bringBack(cluster.host('n2'))
  // Keep the order pending.
  for (const { parts } of cluster.hosts) vi.spyOn(parts.carts.intentPending, 'emit').mockReturnValue()
  const id = `o${'1'.repeat(32)}` as OrderId
  const addIntent = home.parts.carts.mutate(guest, (document) => {
    const { lines, tags, dots } = document.checkout()
    const priced = lines.map((line) => ({ ...line, sku: null, title: '', unitPrice: 1_000 }))
    const rest = { bodyHash: 'b', cartHash: 'c', currency: 'USD', catalogVersion: 1, createdAtMs: 1 } as const
    document.addIntent({
      id,
      user: guest,
      ...rest,
      lines: priced,
      tags,
      dots,
      verdict: 'agreed',
      terms: { availabilityIndex: 0 },
    })
  })
  await cluster.run(addIntent)
  await cluster.runFor(5_000)
  expect(hasMark()).toBe(false)
})
