/** Many carts move directly and in bulk, in bounded memory: to a new member, and to one that was down. */

import { expect, onTestFinished, test, vi } from 'vitest'
import { CartDocument } from '#crdt/cart.ts'
import { CartTable, type CartContent } from '#node/shop/carts/carts-table.ts'
import { cartCopyRpc, cartPushRpc, type CartCopy } from '#node/shop/carts/messages.ts'
import { CartBacklog, entriesPerMemberMax } from '#node/shop/carts/replication/backlog.ts'
import { secondVoterWaitMsMax } from '#node/shop/carts/replication/bulk-transfer.ts'
import { CartStore } from '#node/shop/carts/store.ts'
import { startRejectingCarts } from '#test/fixtures/rejected-carts.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { SoukError } from '#util/errors.ts'
import type { UserId } from '#util/ids.ts'
import { pause } from '#util/timing.ts'

/** Several rounds of anti-entropy on every member. */
const quietMs = 10_000

/** Returns the content of a cart with one appended edit. */
async function createContent(cluster: SimulatedCluster): Promise<CartContent> {
  const user = cluster.guest()
  await cluster.add(user, cluster.host('n1'))
  const { home } = await cluster.add(user, cluster.host('n1'))
  await cluster.runFor(quietMs)
  return home.stores.local.carts.content(user) as CartContent
}

/** Gives every host the same carts, numbered 0 like restored ones, and below its cursors. */
async function fill(cluster: SimulatedCluster, count: number): Promise<UserId[]> {
  const content = await createContent(cluster)
  const users = Array.from({ length: count }, () => cluster.guest())
  for (const { local } of cluster.hosts.map(({ stores }) => stores))
    local.transaction(() => users.forEach((user) => local.carts.put({ ...content, user, sequence: 0 })))
  cluster.sent.length = 0
  return users
}

function getCopies({ sent }: SimulatedCluster): CartCopy[] {
  const copies = sent.filter(({ request }) => request.kind === 'cart-copy')
  return copies.flatMap(({ request }) => cartCopyRpc.request.parse(request).carts)
}

const has = (host: Host, user: UserId): boolean => host.stores.local.carts.head(user) !== null

function delayCommits({ parts: { homes, clock } }: Host, delayMs: number): void {
  const write = homes.commit.write.bind(homes.commit)
  homes.commit.write = (work) => pause(clock, delayMs).then(() => write(work))
}

/**
 * Waits until the hand-off is complete, and checks that exactly the members of its server set have each cart.
 */
async function expectPlaced(cluster: SimulatedCluster, users: readonly UserId[]): Promise<void> {
  const isSettled = ({ parts }: Host): boolean =>
    parts.members.placements().length === 1 && parts.replication.isSettled()
  expect(await cluster.until(() => cluster.up.every(isSettled), 120_000)).toBe(true)
  const isMisplaced = (user: UserId): boolean =>
    cluster.up.some((host) => has(host, user) !== cluster.serverSet(user).includes(host))
  expect(users.filter(isMisplaced)).toEqual([])
}

/** Returns a function that counts the carts for which some node has an entry in its backlog. */
function watchBacklogs(users: readonly UserId[]): () => number {
  const add = vi.spyOn(CartBacklog.prototype, 'add')
  onTestFinished(() => add.mockRestore())
  const backlogs = (): CartBacklog[] => [...new Set(add.mock.contexts as CartBacklog[])]
  return () => Math.max(...backlogs().map((backlog) => users.filter((user) => backlog.get(user)).length))
}

test('a joining member receives each of its carts exactly once, as a raw row that no node loads, caches or relays through the primary', async () => {
  const cluster = await stockedCluster(3)
  const users = await fill(cluster, 2_000)
  const assignment = { epoch: 4, home: cluster.host('n1').id }
  for (const { stores } of cluster.hosts)
    for (const user of users)
      stores.local.assignments.put({ user, assignment, lastActiveAtMs: cluster.nowMs + 1e13 })
  for (const { parts } of cluster.hosts) parts.homes.data.transfer = async () => false
  const load = vi.spyOn(CartDocument, 'load')
  const get = vi.spyOn(CartStore.prototype, 'get')
  onTestFinished(() => [load, get].forEach((spy) => spy.mockRestore()))
  const joined = await cluster.join()
  await cluster.waitFor('the status shows the progress', () =>
    /carts: \d+ of 2001 left/.test(JSON.stringify(joined.api.cluster.view().condition)),
  )
  await expectPlaced(cluster, users)
  expect(load.mock.calls.length).toBe(0)
  expect(get.mock.calls.length).toBe(0)
  const moved = users.filter((user) => has(joined, user))
  const rows = getCopies(cluster).filter(({ row }) => row !== undefined)
  expect(rows.length).toBe(joined.stores.local.carts.count())
  expect(cluster.sent.filter(({ request }) => ['cart-relay', 'cart-push'].includes(request.kind))).toEqual([])
  expect(joined.parts.homes.assignment(moved[0] as UserId)).toEqual(assignment)
  expect(joined.parts.carts.localView(moved[0] as UserId)?.total).toBe(2_000)
})

/** Starts two nodes that join one with carts. */
async function joinTwo(count: number) {
  const cluster = await stockedCluster(1)
  const users = await fill(cluster, count)
  const [second, third] = [cluster.addHost(), cluster.addHost()]
  for (const host of [second, third]) host.start()
  return { cluster, users, sender: cluster.host('n1'), second, third }
}

test('two members that join together do not send each other the carts that the original sender has confirmed both of them have', async () => {
  const { cluster, users, sender } = await joinTwo(900)
  await cluster.waitFor('it has begun', () => getCopies(cluster).length > 0)
  await expectPlaced(cluster, users)
  const others = cluster.sent.filter(
    ({ from, request }) => from !== sender.id && request.kind.startsWith('cart-'),
  )
  expect(others.map(({ request }) => request.kind)).toEqual([])
})

test.each(['runs on', 'restarts'])(
  'if the node that hands off carts dies, the new member that got them all passes them on to the other new member (the first new member %s)',
  async (fate) => {
    const { cluster, users, sender, second, third } = await joinTwo(1_300)
    const { rpc } = third.parts
    const dispatch = rpc.dispatch.bind(rpc)
    let pages = 0
    // The third node misses the second page, so the later confirmations must not move a cursor past it.
    rpc.dispatch = async (from, kind, request) => {
      if (from === sender.id && kind === 'cart-copy' && (pages += 1) === 2)
        throw new SoukError('overloaded', 'rejected')
      return await dispatch(from, kind, request)
    }
    await cluster.waitFor('one has all carts', () => second.stores.local.carts.count() > users.length)
    sender.kill()
    // Long enough to store the cursors, and too short to give up on the sender.
    await cluster.runFor(3_000)
    expect(users.filter((user) => !has(third, user)).length).toBeGreaterThan(300)
    if (fate === 'restarts') {
      second.kill()
      second.start()
    }
    await cluster.poll('both have all carts', () => users.every((user) => has(third, user)), 1_000)
  },
)

test.each(['comes', 'never comes'])(
  'a single voter holds back the hand-off of idle carts until the joining member becomes a voter or the wait times out (the second voter %s)',
  async (fate) => {
    const cluster = await stockedCluster(1)
    const [idle] = (await fill(cluster, 1)) as [UserId]
    const first = cluster.host('n1')
    const second = cluster.addHost()
    const receive = vi.spyOn(second.start().replica.parts.primaryTracker, 'receive').mockReturnValue()
    await cluster.runFor(quietMs)
    expect(has(second, idle)).toBe(false)
    expect(first.parts.carts.counts().underReplicated).toBeGreaterThan(0)
    expect(await cluster.add(cluster.guest(), first)).toMatchObject({ acks: 2 })
    if (fate === 'comes') receive.mockRestore()
    else cluster.scheduler.jump(secondVoterWaitMsMax)
    await cluster.waitFor('the cart has moved', () => has(second, idle))
    expect(first.parts.raftDriver.config.voters).toHaveLength(fate === 'comes' ? 2 : 1)
  },
)

test('the time limit for holding back a hand-off is not extended when the future second voter restarts', async () => {
  const cluster = await stockedCluster(1)
  const users = await fill(cluster, entriesPerMemberMax + 1_000)
  const second = cluster.addHost()
  const startWithoutLog = async (): Promise<void> => {
    vi.spyOn(second.start().replica.parts.primaryTracker, 'receive').mockReturnValue()
    await cluster.runFor(quietMs)
    cluster.scheduler.jump(secondVoterWaitMsMax / 2)
  }
  await startWithoutLog()
  second.kill()
  await cluster.runFor(quietMs)
  await startWithoutLog()
  await cluster.poll('the carts have moved', () => users.every((user) => has(second, user)), 1_000)
  expect(cluster.host('n1').parts.raftDriver.config.voters).toHaveLength(1)
})

test('a hand-off reads only the carts that move to another member, and each only once', async () => {
  const records = vi.spyOn(CartTable.prototype, 'records')
  onTestFinished(() => records.mockRestore())
  const cluster = await stockedCluster(3)
  const users = await fill(cluster, 600)
  const joined = await cluster.join()
  await cluster.waitFor('it has begun', () => joined.stores.local.carts.count() > 0)
  await cluster.waitFor('it is through', () => cluster.host('n1').parts.members.placements().length === 1)
  const reads = Map.groupBy(records.mock.calls.flat(2), (user) => user)
  // Three senders read the cart, and the receiver looks it up for each.
  const getExpected = (user: UserId): number => (has(joined, user) ? 6 : 0)
  expect(users.map((user) => reads.get(user)?.length ?? 0)).toEqual(users.map(getExpected))
  await expectPlaced(cluster, users)
})

test('handing off a cart takes about eight SQL statements and a small fraction of a message, even if the cart returns to its home server', async () => {
  const cluster = await stockedCluster(4, { hasOwnVoters: true })
  const returning = cluster.host('n4')
  const setCapacity = (capacity: number) =>
    cluster.run(cluster.host('n1').api.cluster.patchMember(returning.name, { capacity }, true))
  await setCapacity(0)
  const content = await createContent(cluster)
  const users = Array.from({ length: 3_000 }, () => cluster.guest())
  const assignment = { epoch: 1, home: returning.id }
  for (const { local } of cluster.hosts.slice(0, 3).map(({ stores }) => stores))
    for (const user of users) {
      local.carts.put({ ...content, user, sequence: 0 })
      local.assignments.put({ user, assignment, lastActiveAtMs: 0 })
    }
  cluster.sent.length = 0
  const spies = cluster.hosts.flatMap(({ stores }) =>
    (['one', 'all', 'numbers', 'run'] as const).map((name) => vi.spyOn(stores.connections.local, name)),
  )
  await setCapacity(1)
  await cluster.poll('it has begun', () => returning.stores.local.carts.count() > 0)
  await cluster.poll('it is through', () => returning.parts.members.placements().length === 1)
  const texts = spies.flatMap(({ mock }) => mock.calls.map(([sql]) => sql))
  const statements = texts.filter((sql) =>
    /(FROM|INTO|JOIN) (carts|cart_sales|home_assignments|erased_users)/.test(sql),
  )
  const messages = cluster.sent.filter(({ request }) => request.kind.startsWith('cart-'))
  const moved = returning.stores.local.carts.count()
  // Two insertions, a check and three deletions, and a fifth of each of nine queries.
  expect(statements.length / moved).toBeGreaterThan(6)
  expect(statements.length / moved).toBeLessThan(8.5)
  expect(messages.length / moved).toBeLessThan(0.01)
  await expectPlaced(cluster, users)
})

test('a node that has handed off its carts deletes them 50 per transaction, and pauses between pages in proportion to how long they took', async () => {
  const cluster = await stockedCluster(4, { hasOwnVoters: true })
  const leaving = cluster.host('n4')
  await fill(cluster, 900)
  const { carts } = leaving.stores.local
  delayCommits(leaving, 100)
  await cluster.run(leaving.api.cluster.patchMember(leaving.name, { capacity: 0 }, true))
  const steps = [{ count: carts.count(), atMs: cluster.nowMs }]
  await cluster.waitFor('it has deleted its carts', () => {
    if (carts.count() !== steps.at(-1)?.count) steps.push({ count: carts.count(), atMs: cluster.nowMs })
    return carts.count() === 0
  })
  const gaps = steps.slice(1).map(({ count, atMs }, at) => ({
    deleted: (steps[at]?.count ?? 0) - count,
    waitedMs: atMs - (steps[at]?.atMs ?? 0),
  }))
  expect(Math.max(...gaps.map(({ deleted }) => deleted))).toBe(50)
  // The last full page has eight slow commits, so the next deletion follows after 200 ms and a commit of
  // its own.
  expect(Math.max(...gaps.slice(-8).map(({ waitedMs }) => waitedMs))).toBeGreaterThanOrEqual(300)
})

test('a hand-off completes despite a full disk at the receiver, a restart of the sender, and further members joining', async () => {
  const cluster = await stockedCluster(1)
  const users = await fill(cluster, 1_000)
  const first = cluster.host('n1')
  const second = await cluster.join()
  await cluster.waitFor('it has begun', () => second.stores.local.carts.count() > 100)
  // The restored carts are only on the first node, so its server sets must not be forgotten.
  expect(first.parts.members.placements().length).toBeGreaterThan(1)
  second.running.disk.fill(['local'])
  await cluster.runFor(quietMs)
  const arrived = new Set(users.filter((user) => has(second, user)))
  second.running.disk.fill([])
  first.kill()
  first.start()
  await cluster.waitFor('it has more', () => second.stores.local.carts.count() > arrived.size)
  await cluster.join()
  await cluster.join()
  await expectPlaced(cluster, users)
})

test('a cart that is changed or erased while its copy is in flight ends up in the same state on the new member as on the others', async () => {
  const cluster = await stockedCluster(1)
  const first = cluster.host('n1')
  const changed = cluster.guest()
  const erased = cluster.account()
  for (const user of [changed, erased]) await cluster.add(user, first)
  await cluster.runFor(quietMs)
  const second = cluster.addHost()
  const { rpc } = second.start().replica.parts
  const dispatch = rpc.dispatch.bind(rpc)
  const arrival = Promise.withResolvers<void>()
  // Only the copy arrives, and late.
  rpc.dispatch = async (from, kind, request) => {
    if (kind === 'cart-push') throw new SoukError('overloaded', 'rejected')
    if (kind === 'cart-copy') await arrival.promise
    return await dispatch(from, kind, request)
  }
  await cluster.waitFor('the rows are sent', () => getCopies(cluster).some(({ row }) => row !== undefined))
  await cluster.add(changed, first)
  for (const { parts } of [first, second]) await cluster.run(parts.carts.erase(erased))
  arrival.resolve()
  await cluster.waitFor('the old row is stored', () => has(second, changed))
  expect(new Set(cluster.quantities(changed))).toEqual(new Set([1, 2]))
  expect(has(second, erased)).toBe(false)
  rpc.dispatch = dispatch
  await expectPlaced(cluster, [changed])
  expect(cluster.quantities(changed)).toEqual([2, 2])
  expect(has(second, erased)).toBe(false)
})

test('a removed member hands off the carts of which it has the only replicas, and does not bother to delete them', async () => {
  const cluster = await stockedCluster(2, { nodeConfig: { serverSetSize: 1, cartAcks: 1 } })
  const [staying, leaving] = cluster.hosts as [Host, Host]
  const content = await createContent(cluster)
  const all = Array.from({ length: 1_000 }, () => cluster.guest())
  const users = all.filter((user) => cluster.serverSet(user).includes(leaving))
  for (const user of users) leaving.stores.local.carts.put({ ...content, user, sequence: 0 })
  leaving.isRemoved = true
  await cluster.run(staying.api.cluster.removeMember(leaving.name, true))
  const { members, replication } = leaving.parts
  await cluster.poll('it is through', () => members.isRemoved(leaving.id) && replication.isSettled())
  expect(users.length).toBeGreaterThan(400)
  expect(users.filter((user) => !has(staying, user) || !has(leaving, user))).toEqual([])
})

test('a restart does not repeat the finished part of a hand-off', async () => {
  const cluster = await stockedCluster(1, { nodeConfig: { cartSyncIntervalMs: 10 } })
  const users = await fill(cluster, 4_000)
  const first = cluster.host('n1')
  const second = cluster.addHost()
  second.start()
  delayCommits(second, 20)
  await cluster.waitFor('most have arrived', () => second.stores.local.carts.count() > 3_000)
  first.kill()
  cluster.sent.length = 0
  first.start()
  await expectPlaced(cluster, users)
  expect(getCopies(cluster).length).toBeLessThan(4_000)
})

test('if a new member dies during a hand-off, the sender’s in-memory backlog stays bounded, and the member gets all carts when it returns', async () => {
  const cluster = await stockedCluster(1)
  const users = await fill(cluster, 1.6 * entriesPerMemberMax)
  const countEntries = watchBacklogs(users)
  const second = await cluster.join()
  second.kill()
  await cluster.runFor(quietMs)
  expect(countEntries()).toBeLessThan(1.5 * entriesPerMemberMax)
  expect(cluster.host('n1').parts.carts.counts().undelivered).toBeGreaterThanOrEqual(users.length)
  second.start()
  await expectPlaced(cluster, users)
})

test('a member that was down gets all missed cart changes, even if they overflowed the sender’s in-memory backlog and the sender restarted', async () => {
  const cluster = await stockedCluster(3)
  const { state, edits, hash } = await createContent(cluster)
  const [node, peer, away] = cluster.hosts as [Host, Host, Host]
  away.kill()
  const users = Array.from({ length: entriesPerMemberMax + 1_000 }, () => cluster.guest())
  const countEntries = watchBacklogs(users)
  const bytes = CartDocument.load(state, { clientId: 1, edits }).encode().toBase64()
  for (let at = 0; at < users.length; at += 100) {
    const item = { assignment: null, hash, bytes, before: null, holders: [peer.id] }
    const items = users.slice(at, at + 100).map((user) => ({ ...item, user }))
    await cluster.run(cluster.request(peer, node, cartPushRpc, { items, membersVersion: 1, incarnation: '' }))
  }
  expect(countEntries()).toBeLessThan(entriesPerMemberMax + 200)
  await cluster.runFor(3_000)
  node.kill()
  node.start()
  away.start()
  await cluster.poll('it has all carts', () => away.stores.local.carts.count() === users.length + 1)
})

test('a node that has left a cart’s server set keeps its replica until all live members of the set, and at least --cart-acks members, have the cart', async () => {
  const cluster = await stockedCluster(4, { hasOwnVoters: true })
  const user = cluster.findGuestWithServerSet('n1', 'n2', 'n3')
  const [leaving, second, third, next] = cluster.hosts as [Host, Host, Host, Host]
  await cluster.add(user, leaving)
  await cluster.runFor(quietMs)
  for (const host of [second, third, next]) host.kill()
  await cluster.add(user, leaving)
  await cluster.run(leaving.api.cluster.patchMember(leaving.name, { capacity: 0 }, true))
  const isKeptAfter = async (change: () => unknown): Promise<boolean> => {
    change()
    return !(await cluster.until(() => !has(leaving, user), 2 * quietMs))
  }
  // One replica is too few, although no other member is alive.
  expect(await isKeptAfter(() => second.start())).toBe(true)
  // Two are enough, but a live member rejects the cart.
  startRejectingCarts(next)
  await cluster.waitFor('it is alive', () => leaving.parts.failureDetector.alive(next.id))
  expect(await isKeptAfter(() => third.start())).toBe(true)
  expect(await isKeptAfter(() => next.kill())).toBe(false)
})

test('a home server that handed off and deleted a cart reads it from a quorum again when it regains the same home assignment', async () => {
  const cluster = await stockedCluster(4, { hasOwnVoters: true })
  const user = cluster.guest()
  const { home } = await cluster.add(user, cluster.host('n1'))
  const assignment = home.parts.homes.assignment(user)
  // Keep the rebalancer from appointing another home server.
  home.parts.homes.data.transfer = async () => false
  await cluster.run(home.api.cluster.patchMember(home.name, { capacity: 0 }, true))
  await cluster.waitFor('it has dropped the cart', () => home.parts.homes.assignment(user) === null)
  await cluster.run(home.api.cluster.patchMember(home.name, { capacity: 1 }, true))
  await cluster.waitFor('it is in the server set', () => home.parts.homes.isInSet(user))
  await cluster.run(home.parts.homes.adopt(user, assignment))
  expect(has(home, user)).toBe(false)
  expect(await cluster.run(home.parts.carts.viewAtHome(user))).toMatchObject({ total: 1_000, complete: true })
})
