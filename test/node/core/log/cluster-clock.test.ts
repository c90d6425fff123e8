import { expect, test } from 'vitest'
import { initialCalendar } from '#node/core/log/calendar.ts'
import { ClusterClock } from '#node/core/log/cluster-clock.ts'
import { memoryStores, type ShopDatabase } from '#test/fixtures/stores.ts'
import { Scheduler, SimClock } from '#test/sim/machines/scheduler.ts'
import { dayMs } from '#util/durations.ts'

const silent = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} }

function node(feed: 'log' | 'broadcast', rowMs: number | null): { start: () => ClusterClock } & Simulated {
  const scheduler = new Scheduler()
  const clock = new SimClock(scheduler)
  const { shop } = memoryStores()
  shop.setReplicationMode(feed)
  if (rowMs !== null) shop.transaction((tables) => tables.setClusterTimeMs(rowMs))
  const readPeerClocks = () => ({ wallsMs: [], isQuorum: true })
  return {
    scheduler,
    clock,
    shop,
    start: () => new ClusterClock({ clock, shop, logger: silent, readPeerClocks }),
  }
}
type Simulated = { scheduler: Scheduler; clock: SimClock; shop: ShopDatabase }

test('a node that boots with a wrong wall clock uses its persisted cluster time', () => {
  const { clock, start } = node('log', 1_000 * dayMs)
  clock.jumpWall(40 * dayMs)
  expect(start().nowMs()).toBe(1_000 * dayMs)
})

test('a primary whose clock is weeks ahead for 70 seconds does not speed up cluster time', async () => {
  const { scheduler, clock, start } = node('log', null)
  const clusterTime = start()
  const startMs = clusterTime.advance()
  clock.jumpWall(40 * dayMs)
  for (let second = 0; second < 70; second += 1) {
    await scheduler.runFor(1_000)
    clusterTime.advance()
  }
  clock.jumpWall(-40 * dayMs)
  expect(clusterTime.advance()).toBe(startMs + 70_000)
})

test('a non-voter jumps to the cluster time in the first announcement after its start, but follows later jumps only gradually', async () => {
  const { scheduler, start } = node('broadcast', 1_000 * dayMs)
  const clusterTime = start()
  clusterTime.onAnnouncement(1_003 * dayMs, initialCalendar)
  expect(clusterTime.nowMs()).toBe(1_003 * dayMs)
  await scheduler.runFor(1_000)
  clusterTime.onAnnouncement(1_043 * dayMs, initialCalendar)
  expect(clusterTime.nowMs()).toBe(1_003 * dayMs + 2_000)
})

test('a voter jumps to the cluster time in the log, but follows a jump in an announcement only gradually', async () => {
  const { scheduler, shop, start } = node('log', 1_000 * dayMs)
  const clusterTime = start()
  await scheduler.runFor(1_000)
  clusterTime.onAnnouncement(1_040 * dayMs, initialCalendar)
  expect(clusterTime.nowMs()).toBe(1_000 * dayMs + 2_000)
  shop.transaction((tables) => tables.setClusterTimeMs(1_003 * dayMs))
  clusterTime.onApplied()
  expect(clusterTime.nowMs()).toBe(1_003 * dayMs)
})

test('a non-voter persists announced cluster time periodically', () => {
  const { shop, start } = node('broadcast', 1_000 * dayMs)
  start().onAnnouncement(1_003 * dayMs, initialCalendar)
  expect(shop.clusterTimeMs()).toBe(1_003 * dayMs)
})
