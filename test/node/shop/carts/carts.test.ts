/** Replicated carts: changes, takeover, concurrent home servers, order outcomes. */

import { describe, expect, test } from 'vitest'
import type { CartContent } from '#node/shop/carts/carts-table.ts'
import { cartPushRpc } from '#node/shop/carts/messages.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { slowDown } from '#test/fixtures/slow-disk.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { OrderId, Sku } from '#util/ids.ts'

let cluster: SimulatedCluster

const toOrderId = (digit: string): OrderId => `o${digit.repeat(32)}` as OrderId
const settled = (): boolean => cluster.areCartsSettled()

describe('changes', () => {
  test('a cart change that is retried with the same idempotency key is applied once, even on another home server', async () => {
    cluster = await stockedCluster(3)
    const user = cluster.guest()
    const { home: node } = await cluster.add(user, cluster.host('n1'), 2, 'key-1')
    await cluster.add(user, node, 2, 'key-1')
    expect(node.parts.carts.localView(user)?.total).toBe(2_000)
    node.kill()
    const other = cluster.hosts.find((one) => one !== node) as Host
    const again = await cluster.add(user, other, 2, 'key-1')
    expect(again.home.parts.carts.localView(user)?.total).toBe(2_000)
  })

  test('adding a SKU that is unknown or not for sale is refused and leaves the cart unchanged', async () => {
    cluster = await stockedCluster(3)
    const user = cluster.guest()
    const { home: node } = await cluster.add(user, cluster.host('n1'))
    const before = node.stores.local.carts.head(user)?.hash
    const add = (sku: string, quantity = 1): Promise<unknown> =>
      cluster.run(node.parts.carts.changeAtHome(user, { kind: 'add', sku: sku as Sku, quantity }))
    await expect(add('NOTHING')).rejects.toMatchObject({ code: 'not-found' })
    await expect(add('LAMP', 1_000)).rejects.toMatchObject({ code: 'invalid-request' })
    node.stores.shop.transaction((tables) => {
      const lamp = tables.products.get('lamp' as never)
      if (lamp !== null) tables.products.put({ ...lamp, status: 'archived' })
    })
    await expect(add('LAMP')).rejects.toMatchObject({
      code: 'not-for-sale',
      data: { changes: [{ sku: 'LAMP', old: 1_000, new: null }] },
    })
    expect(node.stores.local.carts.head(user)?.hash).toBe(before)
    const set = (quantity: number): Promise<unknown> =>
      cluster.run(node.parts.carts.changeAtHome(user, { kind: 'set', item: 'LAMP', quantity }))
    await expect(set(5)).rejects.toMatchObject({ code: 'not-for-sale' })
    await set(0)
    expect(node.parts.carts.localView(user)?.items).toEqual([])
  })

  test('a replica that can’t apply a delta gets the full state', async () => {
    cluster = await stockedCluster(3)
    const user = cluster.guest()
    const { home: node } = await cluster.add(user, cluster.host('n1'))
    await cluster.waitFor('all is delivered', settled)
    const other = cluster.hosts.find((one) => one !== node) as Host
    // The replica loses the cart without the home server knowing.
    other.stores.local.carts.delete(user)
    other.kill()
    await cluster.bringBack(other)
    cluster.sent.length = 0
    await cluster.add(user, node)
    await cluster.until(() => cluster.quantities(user).every((quantity) => quantity === 2))
    const pushes = cluster.sent.filter(({ to, request }) => to === other.id && request.kind === 'cart-push')
    expect(pushes).toHaveLength(2)
    expect(cluster.quantities(user)).toEqual([2, 2, 2])
  })

  test('a cart change whose write fails changes nothing, and the next change uses a new CRDT writer id', async () => {
    cluster = await stockedCluster(3)
    const user = cluster.guest()
    const { home: node } = await cluster.add(user, cluster.host('n1'))
    const { disk } = node.running
    disk.fill(['local'])
    const failing = node.parts.carts.changeAtHome(user, { kind: 'add', sku: 'SHADE' as Sku, quantity: 1 })
    await expect(cluster.run(failing)).rejects.toMatchObject({ code: 'disk-full' })
    disk.fill([])
    expect(node.parts.carts.localView(user)?.items.map(({ sku }) => sku)).toEqual(['LAMP'])
    await cluster.add(user, node)
    expect(
      new Set((node.parts.carts.peek(user)?.checkout().tags ?? []).map((tag) => tag.split('.')[0])).size,
    ).toBe(2)
  })

  test('the home server compacts a cart that has grown large, and the replicas adopt the compacted cart', async () => {
    cluster = await stockedCluster(3)
    const user = cluster.guest()
    let home = cluster.host('n1')
    for (let count = 0; count < 200; count += 1) {
      home = (await cluster.add(user, home, 2)).home
      await cluster.run(home.parts.carts.changeAtHome(user, { kind: 'clear' }))
    }
    await cluster.add(user, home, 3)
    await cluster.until(() => settled() && cluster.quantities(user).every((quantity) => quantity === 3))
    expect(home.parts.carts.peek(user)?.compactionCount).toBeGreaterThan(0)
    expect(cluster.quantities(user)).toEqual([3, 3, 3])
    expect(new Set(cluster.hosts.map((node) => node.stores.local.carts.head(user)?.hash)).size).toBe(1)
  })
})

describe('takeover', () => {
  test('the next home server immediately has all acknowledged changes', async () => {
    cluster = await stockedCluster(5)
    const user = cluster.guest()
    const { home: node } = await cluster.add(user, cluster.host('n1'), 4)
    node.kill()
    const at = cluster.hosts.find((one) => one !== node) as Host
    const beganAtMs = cluster.nowMs
    const next = await cluster.findHome(user, at)
    const view = await cluster.run(next.parts.carts.viewAtHome(user))
    expect(view).toMatchObject({ total: 4_000, complete: true })
    expect(cluster.nowMs - beganAtMs).toBeLessThan(300)
  })

  test('without a read quorum, a new home server serves the cart as incomplete after one second, until a member returns', async () => {
    cluster = await stockedCluster(3)
    const user = cluster.guest()
    const { home: node } = await cluster.add(user, cluster.host('n1'))
    await cluster.waitFor('all is delivered', settled)
    const [next, third] = cluster.hosts.filter((one) => one !== node) as [Host, Host]
    next.kill()
    // This change reaches only the first home server and the third member.
    await cluster.add(user, node)
    node.kill()
    third.kill()
    next.start()
    const beganAtMs = cluster.nowMs
    await cluster.findHome(user, next)
    expect(await cluster.run(next.parts.carts.viewAtHome(user))).toMatchObject({
      complete: false,
      total: 1_000,
    })
    // Half a second of this is the startup delay.
    expect(cluster.nowMs - beganAtMs).toBeLessThan(1_700)
    expect(next.parts.metrics.value('takeovers_incomplete_total')).toBe(1)
    third.start()
    expect(await cluster.until(() => next.parts.carts.localView(user)?.complete === true, 20_000)).toBe(true)
    expect((await cluster.run(next.parts.carts.viewAtHome(user))).total).toBe(2_000)
  })

  test('a request stops waiting for the cart’s quorum read as soon as that read reveals a newer home server', async () => {
    cluster = await stockedCluster(3, { nodeConfig: { cartAcks: 1 } })
    const user = cluster.guest()
    const { home: node } = await cluster.add(user, cluster.host('n1'))
    await cluster.waitFor('all is delivered', settled)
    const [next, third] = cluster.hosts.filter((one) => one !== node) as [Host, Host]
    await cluster.run(next.parts.homes.adopt(user, { epoch: 5, home: next.id }))
    cluster.isolate(third)
    const beganAtMs = cluster.nowMs
    node.parts.homes.data.deactivate(user)
    await cluster.run(node.parts.homes.data.activate(user))
    expect(node.parts.homes.isHome(user)).toBe(false)
    expect(cluster.nowMs - beganAtMs).toBeLessThan(100)
  })

  test('a change that was applied to an incomplete cart is reported as incomplete, even if the missing items arrive before the response', async () => {
    cluster = await stockedCluster(3)
    const user = cluster.guest()
    const { home: node } = await cluster.add(user, cluster.host('n1'))
    await cluster.waitFor('all is delivered', settled)
    const [next, third] = cluster.hosts.filter((one) => one !== node) as [Host, Host]
    next.kill()
    await cluster.add(user, node)
    node.kill()
    await cluster.bringBack(next)
    cluster.cut(next, third)
    expect(
      await cluster.run(cluster.findHome(user, next).then(() => next.parts.carts.viewAtHome(user))),
    ).toMatchObject({
      complete: false,
      total: 1_000,
    })
    const clearing = next.parts.carts.changeAtHome(user, { kind: 'clear' })
    await cluster.waitFor('it is empty', () => next.api.carts.localView(user)?.total === 0)
    cluster.heal()
    await cluster.run(third.parts.homes.data.transfer(user, next.id))
    const { cart } = await cluster.run(clearing)
    expect(cart).toMatchObject({ complete: false, total: 1_000 })
    await cluster.waitFor('it is complete', () => next.api.carts.localView(user)?.complete === true)
    expect((await cluster.run(next.api.carts.view(user))).total).toBe(1_000)
  })

  test('members that joined while a cart’s only replica was down report the cart as incomplete, even after they restart', async () => {
    cluster = await stockedCluster(3, { hasOwnVoters: true })
    const user = cluster.findGuestWithServerSet('n1', 'n2', 'n3')
    const { home } = await cluster.add(user, cluster.host('n1'))
    home.kill()
    const newcomers: Host[] = []
    for (const other of cluster.hosts.slice(0, 3))
      if (other !== home) newcomers.push(await cluster.replace(other))
    for (const node of newcomers) node.kill()
    for (const node of newcomers) node.start()
    const next = newcomers[0] as Host
    const at = await cluster.findHome(user, next)
    expect(await cluster.run(at.parts.carts.viewAtHome(user))).toMatchObject({ complete: false, total: 0 })
    home.start()
    expect(await cluster.until(() => at.parts.carts.localView(user)?.complete === true, 20_000)).toBe(true)
    expect(cluster.quantities(user)).toContain(1)
  })

  test('changes made at two home servers during a partition are merged, and the notice about the merged items is repeated in case a response is lost', async () => {
    cluster = await stockedCluster(3)
    const user = cluster.guest()
    const { home: node } = await cluster.add(user, cluster.host('n1'))
    await cluster.waitFor('all is delivered', settled)
    const others = cluster.hosts.filter((one) => one !== node)
    for (const other of others) cluster.cut(node, other)
    await cluster.waitFor('they take each other for dead', () =>
      others.every(
        ({ parts, id }) => !parts.failureDetector.alive(node.id) && !node.parts.failureDetector.alive(id),
      ),
    )
    const { home: next } = await cluster.add(user, others[0] as Host, 2)
    await cluster.add(user, node, 3)
    expect(next).not.toBe(node)
    cluster.heal()
    expect(
      await cluster.until(() => settled() && cluster.quantities(user).every((quantity) => quantity === 6)),
    ).toBe(true)
    expect(await cluster.findHome(user, node)).toBe(next)
    const view = await cluster.run(next.parts.carts.viewAtHome(user))
    expect(view.merged).toEqual([{ variant: 'LAMP', sku: 'LAMP', title: 'Lamp', quantity: 3 }])
    // That response was lost, so the client retries.
    expect((await cluster.run(next.parts.carts.viewAtHome(user))).merged).toEqual(view.merged)
    await cluster.runFor(10_000)
    expect((await cluster.run(next.parts.carts.viewAtHome(user))).merged).toEqual([])
    expect(next.parts.metrics.value('cart_merges_total')).toBeGreaterThan(0)
  })

  test('a restarted home server keeps serving its cart under the same home assignment', async () => {
    cluster = await stockedCluster(3)
    const user = cluster.guest()
    const { home: node } = await cluster.add(user, cluster.host('n1'))
    const assignment = node.parts.homes.assignment(user)
    node.kill()
    node.start()
    const again = await cluster.findHome(user, node)
    expect(again).toBe(node)
    expect(node.parts.homes.assignment(user)).toEqual(assignment)
    expect((await cluster.run(node.parts.carts.viewAtHome(user))).total).toBe(1_000)
  })
})

describe('a changed price', () => {
  test('after an order is refused for a price change, the cart shows the old price until an order is placed, even on a new home server', async () => {
    cluster = await stockedCluster(3)
    const user = cluster.guest()
    const { home: node } = await cluster.add(user, cluster.host('n1'))
    const freeze = async (home: Host, digit: string, unitPrice: number, createdAtMs: number) =>
      await cluster.run(
        home.parts.carts.mutate(user, (document) => {
          const { lines, tags, dots } = document.checkout()
          const id = toOrderId(digit)
          const priced = lines.map((line) => ({ ...line, sku: null, title: '', unitPrice }))
          const rest = { bodyHash: 'b', cartHash: 'c', currency: 'USD', catalogVersion: 1 } as const
          document.addIntent({
            id,
            user,
            ...rest,
            lines: priced,
            tags,
            dots,
            verdict: 'agreed',
            terms: { availabilityIndex: 0 },
            createdAtMs,
          })
        }),
      )
    const refuse = async (home: Host, digit: string, reason: string): Promise<void> =>
      await cluster.run(
        home.parts.carts.applyOrderOutcome(user, toOrderId(digit), {
          status: 'refused',
          reason,
          soldTags: {},
        }),
      )
    const remark = async (home: Host): Promise<number | undefined> =>
      (await cluster.run(home.parts.carts.viewAtHome(user))).items[0]?.previousPrice
    await freeze(node, '1', 900, 1)
    await refuse(node, '1', 'price-changed')
    expect(await remark(node)).toBe(900)
    await freeze(node, '2', 1_000, 2)
    await refuse(node, '2', 'cart-changed')
    expect(await remark(node)).toBe(900)
    await cluster.waitFor('all is delivered', settled)
    node.kill()
    const other = cluster.hosts.find((one) => one !== node) as Host
    const next = await cluster.findHome(user, other)
    expect(await remark(next)).toBe(900)
    // The most recently agreed price counts, and it equals the current one.
    await freeze(next, '3', 1_000, 3)
    await refuse(next, '3', 'price-changed')
    expect(await remark(next)).toBeUndefined()
    await freeze(next, '4', 800, 4)
    await refuse(next, '4', 'not-for-sale')
    expect(await remark(next)).toBe(800)
    await freeze(next, '5', 1_000, 5)
    const tags = next.parts.carts.peek(user)?.pendingIntents()[0]?.tags ?? []
    await cluster.run(
      next.parts.carts.applyOrderOutcome(user, toOrderId('5'), { status: 'placed', tags: [...tags] }),
    )
    await cluster.add(user, next)
    expect(await remark(next)).toBeUndefined()
  })
})

describe('order outcomes and erasures', () => {
  test('an order’s outcome reaches the cart’s replicas even if the home server dies right after the order', async () => {
    cluster = await stockedCluster(3)
    const user = cluster.guest()
    const { home } = await cluster.add(user, cluster.host('n1'))
    await cluster.waitFor('all is delivered', settled)
    const ordering = home.api.orders.place(user, { key: 'key-1', hash: '*' })
    await cluster.waitFor('it is decided', () =>
      cluster.up.some(({ stores }) => stores.shop.orders.newestIndex() > 0),
    )
    home.kill()
    void ordering.catch(() => undefined)
    const isSold = (): boolean =>
      cluster.up.every(({ api }) => {
        const view = api.carts.localView(user)
        return view?.items.length === 0 && view.ordering.length === 0
      })
    expect(await cluster.until(isSold, 10_000)).toBe(true)
    home.start()
    expect(await cluster.until(() => isSold() && settled())).toBe(true)
    expect(cluster.quantities(user)).toEqual([0, 0, 0])
  })

  test('an erased account’s cart is permanently deleted on every member, even one that was down', async () => {
    cluster = await stockedCluster(3)
    const password = 'correct horse'
    const { users, erasures } = cluster.host('n1').api
    const { id: user } = (await cluster.run(users.register({ email: 'ada@example.test', password }))).user
    const { home } = await cluster.add(user, cluster.host('n1'))
    await cluster.waitFor('all is delivered', settled)
    const away = cluster.hosts.find((one) => one !== home && one.name !== 'n1') as Host
    away.kill()
    await cluster.run(erasures.deleteAccount({ user, password }))
    const isGone = (): boolean =>
      cluster.up.every(
        ({ stores: { local } }) => local.carts.head(user) === null && local.assignments.get(user) === null,
      )
    expect(await cluster.until(() => isGone() && settled(), 10_000)).toBe(true)
    // It restarts with the cart still on its disk.
    away.start()
    expect(away.stores.local.carts.head(user)).not.toBeNull()
    expect(await cluster.until(() => isGone() && settled(), 10_000)).toBe(true)
    for (const { stores } of cluster.hosts)
      expect(stores.local.revocations.has({ id: 'any', user, since: 99 })).toBe(true)
  })

  test('a replica that arrives while the account is being erased does not recreate its cart', async () => {
    cluster = await stockedCluster(2)
    const user = cluster.account()
    const { home } = await cluster.add(user, cluster.host('n1'))
    await cluster.waitFor('all is delivered', settled)
    const other = cluster.hosts.find((one) => one !== home) as Host
    slowDown(cluster, other, 200)
    const isErased = other.parts.carts.erase(user)
    await cluster.runFor(50)
    const { state, hash } = home.stores.local.carts.content(user) as CartContent
    const assignment = home.parts.homes.assignment(user)
    const copy = {
      user,
      assignment,
      hash,
      bytes: Buffer.from(state).toString('base64'),
      before: null,
    }
    const items = [{ ...copy, holders: [home.id] }]
    const { acks } = await cluster.run(
      cluster.request(home, other, cartPushRpc, { items, membersVersion: 0, incarnation: '' }),
    )
    expect(acks).toEqual([])
    await cluster.run(isErased)
    expect(other.stores.local.carts.head(user)).toBeNull()
  })

  test('a change that waits for the cart’s lock while the account is being erased does not recreate the cart', async () => {
    cluster = await stockedCluster(2)
    const user = cluster.account()
    const { home } = await cluster.add(user, cluster.host('n1'))
    await cluster.waitFor('all is delivered', settled)
    slowDown(cluster, home, 200)
    const isErased = home.parts.carts.erase(user)
    await cluster.runFor(50)
    const added = cluster.add(user, home).then(({ acks }) => acks)
    await expect(added).rejects.toMatchObject({ code: 'unauthorized' })
    await cluster.run(isErased)
    expect(home.stores.local.carts.head(user)).toBeNull()
  })

  test('a guest’s cart is not merged into an account that has been erased', async () => {
    cluster = await stockedCluster(3)
    const password = 'correct horse'
    const guest = cluster.guest()
    const { home: node } = await cluster.add(guest, cluster.host('n1'))
    const { users, erasures } = node.api
    const { id: user } = (await cluster.run(users.register({ email: 'ada@example.test', password, guest })))
      .user
    await cluster.waitFor('all is delivered', settled)
    await cluster.run(erasures.deleteAccount({ user, password }))
    await cluster.waitFor('all is delivered', settled)
    node.kill()
    await cluster.bringBack(node)
    await cluster.runFor(10_000)
    expect(settled()).toBe(true)
  })
})
