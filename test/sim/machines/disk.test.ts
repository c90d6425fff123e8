/** Tests that the simulated disk intercepts every write, whichever store method makes it. */

import { describe, expect, test } from 'vitest'
import { clusterId, memoryStores } from '#test/fixtures/stores.ts'
import { StorageError } from '#util/errors.ts'
import { FaultyDisk, Killed, type DiskHooks } from './disk.ts'
import { FlushTimes } from './flush-times.ts'
import { seededRandom } from './random.ts'
import { Scheduler, SimClock } from './scheduler.ts'

function faultyDisk(): { disk: FaultyDisk; calls: string[] } {
  const calls: string[] = []
  const hooks = new Proxy({} as DiskHooks, { get: (_, name) => () => void calls.push(String(name)) })
  const clock = new SimClock(new Scheduler())
  const flushTimes = new FlushTimes(seededRandom(1))
  return {
    disk: new FaultyDisk(memoryStores(), hooks, {
      catalogVersionsMax: 10,
      clock,
      flushTimes,
      flushed: new Map(),
    }),
    calls,
  }
}

type Stores = FaultyDisk['stores']
const writes: [string, (stores: Stores) => unknown][] = [
  ['the watermark of sales', ({ local }) => local.sales.setWatermark(1)],
  [
    'a revocation',
    ({ local }) => local.revocations.revoke([{ id: 'x', expiresAtMs: 1 }], { isInLog: false }),
  ],
  ['the replication mode', ({ shop }) => shop.setReplicationMode('log')],
  ['the log', ({ log }) => log.persist({ hardState: null, truncateFrom: 1, append: [] })],
  [
    'a transaction',
    ({ shop }) => shop.transaction((tables) => tables.currency.set({ code: 'EUR', digits: 2 })),
  ],
]

describe.each(writes)('on the simulated disk, writing %s', (_name, write) => {
  test('fails in a killed process and on a full disk', () => {
    const { disk, calls } = faultyDisk()
    disk.fill(['log', 'shop', 'local'])
    expect(() => write(disk.stores)).toThrow('the disk of this node is full')
    disk.fill([])
    write(disk.stores)
    disk.freeze()
    expect(() => write(disk.stores)).toThrow(Killed)
    expect(calls).toContain('refused')
  })

  test('can fail before or after it reaches the disk', () => {
    for (const after of [false, true]) {
      const { disk, calls } = faultyDisk()
      disk.failAtWrite(1, { kind: 'fail', after })
      expect(() => write(disk.stores)).toThrow(StorageError)
      expect(calls.at(-1)).toBe('failed')
      write(disk.stores)
    }
  })
})

test('a transaction rolls back when the disk is full at commit', () => {
  const { disk } = faultyDisk()
  disk.fill(['shop'])
  const { shop } = disk.stores
  expect(() => shop.transaction((tables) => tables.currency.set({ code: 'EUR', digits: 2 }))).toThrow('full')
  expect(shop.currency.code()).toBeNull()
  expect(shop.clusterId()).toEqual(clusterId)
})
