/** A restore finds the right cluster although the host of a recovery had a wrong clock. */

import { expect, onTestFinished, test } from 'vitest'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { DirectoryBucket } from '#server/backup/directory-bucket.ts'
import { createRestorePorts, restoreFrom } from '#server/offline.ts'
import { recoverHost } from '#test/fixtures/recovered-host.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'
import { wallStartMs } from '#test/sim/machines/scheduler.ts'
import { dayMs } from '#util/durations.ts'
import { restore, sellAndCopy, startShop } from './bucket-shop.ts'

const minuteMs = 60_000
/** Longer than a simulated host's clock is off by itself. */
const pauseMs = 5_000

const placedAtMs = ({ history }: OrderRecord): number => Date.parse(history.at(-1)!.at)

async function start() {
  const { cluster, bucket } = await startShop(1)
  const host = cluster.host('n1')
  return {
    bucket,
    /** Returns the true time. */
    nowMs: () => wallStartMs + cluster.nowMs,
    skip: (durationMs: number) => cluster.fastForward(durationMs),
    getCluster: () => host.stores.shop.clusterId()!,
    async sell(): Promise<OrderRecord> {
      await cluster.runFor(pauseMs)
      const order = await sellAndCopy(cluster)
      await cluster.runFor(pauseMs)
      return order
    },
    /**
     * Kills the node, and recovers it `downMs` later with a clock that is `aheadMs` ahead. Returns an order that
     * is placed at once, before the new cluster's first backup.
     */
    async recover(downMs: number, aheadMs: number): Promise<OrderRecord> {
      host.kill()
      await cluster.runFor(downMs)
      host.setClock(aheadMs)
      await recoverHost(cluster, host, { bucket })
      host.start()
      return await sellAndCopy(cluster)
    },
    async countOrders(toMs: number | null, id: string | null = null): Promise<number> {
      return (await restore(bucket, { toMs, cluster: id })).orders
    },
  }
}

test('the times around a recovery can be restored, although the recovered cluster dates its first backup too early', async () => {
  const shop = await start()
  await shop.sell()
  // The calendar makes up for a downtime of less than a minute only gradually.
  const placedMs = placedAtMs(await shop.recover(40_000, 0))
  for (const earlierMs of [40_000, 20_000, 1]) expect(await shop.countOrders(placedMs - earlierMs)).toBe(1)
  expect(await shop.countOrders(placedMs)).toBe(2)
})

test('a time before the recovered cluster’s first backup gives the last earlier state, and names the lost order', async () => {
  const shop = await start()
  await shop.sell()
  const order = await shop.recover(pauseMs, 0)
  const { orders, lostOrders } = await restore(shop.bucket, { toMs: placedAtMs(order) - 1 })
  expect(orders).toBe(1)
  expect(lostOrders).toEqual([expect.stringContaining(order.number!)])
})

test.for([-45_000, -10 * minuteMs, -dayMs / 2])(
  'a restore chooses the recovered cluster, also for a time just after the recovery, if its clock was off by %i ms',
  async (aheadMs) => {
    const shop = await start()
    await shop.sell()
    await shop.recover(pauseMs, aheadMs)
    expect(await shop.countOrders(shop.nowMs())).toBe(2)
    const { orders, notes } = await restore(shop.bucket, { checksAll: true })
    expect(orders).toBe(2)
    const [, oldest = ''] = /the backups go back to (\S+)/.exec(notes.join('\n')) ?? []
    expect(await shop.countOrders(Date.parse(oldest), shop.getCluster())).toBe(2)
  },
)

test('a restore asks for --cluster if a late clock has made two clusters claim the time, and can restore either', async () => {
  const shop = await start()
  await shop.sell()
  const old = shop.getCluster()
  await shop.skip(20 * minuteMs)
  const toMs = shop.nowMs()
  await shop.sell()
  await shop.recover(pauseMs, -10 * minuteMs)
  await shop.skip(20 * minuteMs)
  await shop.sell()
  await expect(shop.countOrders(toMs)).rejects.toThrow('choose one with --cluster')
  expect(await shop.countOrders(toMs, old)).toBe(1)
  expect(await shop.countOrders(toMs, shop.getCluster())).toBe(3)
})

test.for([45_000, 10 * minuteMs])(
  'a restore follows the times of the orders if the recovered cluster’s clock was %i ms early',
  async (aheadMs) => {
    const shop = await start()
    const firstMs = placedAtMs(await shop.sell())
    await shop.sell()
    const thirdMs = placedAtMs(await shop.recover(pauseMs, aheadMs))
    expect(await shop.countOrders(firstMs)).toBe(1)
    expect(await shop.countOrders(thirdMs - 1)).toBe(2)
    expect(await shop.countOrders(thirdMs + pauseMs)).toBe(3)
  },
)

test('a restore chooses the last of several recovered clusters, whatever their clocks said', async () => {
  const shop = await start()
  await shop.sell()
  let count = 1
  for (const aheadMs of [10 * minuteMs, 0, -10 * minuteMs, -20 * minuteMs]) {
    await shop.recover(pauseMs, aheadMs)
    expect(await shop.countOrders(null)).toBe((count += 1))
  }
  expect(await shop.countOrders(shop.nowMs() + 11 * minuteMs)).toBe(count)
})

test('souk restore accepts a future time only if an early clock has dated changes that late', async () => {
  const shop = await start()
  const placedMs = placedAtMs(await shop.recover(pauseMs, 10 * minuteMs))
  const path = temporaryDirectory()
  const directory = new DirectoryBucket(path)
  onTestFinished(() => directory.close())
  for (const [key, bytes] of shop.bucket.objects) await directory.put(key, bytes)
  const inspect = (to: number) => {
    const flags = { to, data: null, cluster: null, backupKeyFile: null, allowIncomplete: false }
    return restoreFrom(path, flags as never, { ...createRestorePorts(), nowMs: shop.nowMs() })
  }
  expect((await inspect(placedMs + pauseMs)).join('\n')).toContain('this restore loses 0 orders')
  await expect(inspect(placedMs + 10 * minuteMs)).rejects.toThrow('in the future; this host’s clock says')
})
