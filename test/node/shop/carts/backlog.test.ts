/** A long sync backlog is processed in slices. */

import { expect, test } from 'vitest'
import type { CartRow } from '../../../../node/shop/carts/carts-table.ts'
import { SyncBacklog, type BacklogEntry } from '../../../../node/shop/carts/sync-backlog.ts'
import type { Clock } from '../../../../node/util/clock.ts'
import type { UserId } from '../../../../node/util/ids.ts'
import { stockedCluster } from '../../../fixtures/simulated-cluster.ts'

test('no event checks the whole backlog in one tick, and all carts are eventually replicated', async () => {
  const count = 1_200
  const cluster = await stockedCluster(3)
  const [n1, n2, n3] = [cluster.host('n1'), cluster.host('n2'), cluster.host('n3')]
  const first = cluster.guest()
  await cluster.add(first, n1)
  await cluster.waitFor('it is delivered', () => cluster.areCartsSettled())
  n3.kill()
  const users = Array.from({ length: count }, () => cluster.guest())
  for (const host of [n1, n2]) {
    const { local } = host.stores
    const row = { ...local.carts.head(first), ...local.carts.content(first) } as CartRow
    const delivered = { [n1.id]: row.hash, [n2.id]: row.hash }
    local.transaction(() => users.forEach((user) => local.carts.put({ ...row, user, delivered })))
    host.parts.homes.setsChanged.emit()
  }
  const undelivered = (): number => n1.parts.carts.counts().undelivered + n2.parts.carts.counts().undelivered
  await cluster.waitFor('all carts wait', () => undelivered() === count)

  // Each check of a cart calls this once.
  const { homes } = n1.parts
  const looksAfter = homes.isResponsibleFor.bind(homes)
  const looksByInstant = new Map<number, number>()
  homes.isResponsibleFor = (user) => {
    looksByInstant.set(cluster.nowMs, (looksByInstant.get(cluster.nowMs) ?? 0) + 1)
    return looksAfter(user)
  }
  await cluster.waitFor('there is a primary', () => cluster.primary !== null)
  await cluster.makePrimary(cluster.primary === n1 ? n2 : n1)
  await cluster.bringBack(n3)
  await cluster.waitFor('n3 has all carts', () => n3.stores.local.carts.count() === count + 1)
  await cluster.waitFor('nothing waits', () => cluster.areCartsSettled())
  expect(looksByInstant.size).toBeGreaterThan(10)
  expect(Math.max(...looksByInstant.values())).toBeLessThanOrEqual(400)
})

test('the backlog keeps its counts without a pass, yields during one, and starves no cart', async () => {
  let turns = 0
  const defer = (callback: () => void): void => {
    turns += 1
    callback()
  }
  const backlog = new SyncBacklog({ monotonicMs: () => 20_000, defer } as Clock)
  const cart = (sinceMs: number, isOurs = true): BacklogEntry => ({
    needsProbe: false,
    isOwned: isOurs,
    staleSinceMs: sinceMs,
    underReplicatedSinceMs: sinceMs < 2 ? sinceMs : null,
    attempts: 0,
    nextAtMs: 0,
  })
  for (let number = 0; number < 12_000; number += 1) backlog.set(`${number}` as UserId, cart(number))
  expect(backlog.counts()).toEqual({
    undelivered: 12_000,
    underReplicated: 2,
    oldestUndeliveredMs: 20_000,
    oldestUnderReplicatedMs: 20_000,
  })
  backlog.delete('0' as UserId)
  backlog.set('1' as UserId, cart(1, false))
  expect(backlog.counts()).toMatchObject({
    undelivered: 11_998,
    underReplicated: 0,
    oldestUnderReplicatedMs: 0,
  })
  await backlog.updateAges()
  expect([turns, backlog.counts().oldestUndeliveredMs]).toEqual([2, 19_998])
  expect([backlog.hasWaitedSince(0), backlog.hasWaitedSince(1)]).toEqual([false, true])
  expect([await backlog.takeDue(2), await backlog.takeDue(2)]).toEqual([
    ['1', '2'],
    ['3', '4'],
  ])
})
