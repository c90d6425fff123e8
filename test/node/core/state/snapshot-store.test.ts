/** `SnapshotStore`: sharing, pinning, access control and expiry. */

import { expect, test } from 'vitest'
import type { SnapshotSource } from '#node/core/state/snapshots/source.ts'
import { SnapshotStore } from '#node/core/state/snapshots/store.ts'
import { SnapshotTransfer } from '#node/core/state/snapshots/transfer.ts'
import { TestStateMachine, memoryStores, replace } from '#test/fixtures/stores.ts'
import type { Clock, Random } from '#util/clock.ts'
import { SoukError } from '#util/errors.ts'
import type { MemberId } from '#util/ids.ts'

const [a, b, c] = ['a', 'b', 'c'] as MemberId[] as [MemberId, MemberId, MemberId]

/** Creates a `SnapshotStore` over an in-memory database, with a manual clock. */
function setUp() {
  const { shop } = memoryStores()
  const applying = new TestStateMachine(shop).begin()
  applying.change(replace('lamp'))
  let nowMs = 0
  const timers = new Set<{ atMs: number; callback: () => void }>()
  const clock: Clock = {
    isStopped: false,
    monotonicMs: () => nowMs,
    wallMs: () => nowMs,
    timer: (delayMs, callback) => {
      const timer = { atMs: nowMs + delayMs, callback }
      timers.add(timer)
      return () => timers.delete(timer)
    },
    defer: (callback) => callback(),
  }
  let drawn = 0
  const random: Random = { next: () => 0.5, bytes: (count) => new Uint8Array(count).fill((drawn += 1)) }
  const made: SnapshotSource[] = []
  const closed: SnapshotSource[] = []
  const counting: typeof shop = Object.assign(Object.create(shop) as typeof shop, {
    snapshot: async (kind: 'full' | 'catalog') => {
      const source = await shop.snapshot(kind)
      const close = source.close.bind(source)
      source.close = async () => {
        closed.push(source)
        await close()
      }
      made.push(source)
      return source
    },
  })
  const ignore = (): void => undefined
  const logger = { debug: ignore, info: ignore, warn: ignore, error: ignore }
  const options = { clock, random, logger, shop: counting }
  const snapshotStore = new SnapshotStore(options)
  const pass = (ms: number): void => {
    nowMs += ms
    for (const timer of timers) {
      if (timer.atMs > nowMs) continue
      timers.delete(timer)
      timer.callback()
    }
  }
  return { snapshotStore, options, applying, made, closed, pass }
}

test('concurrent readers share one snapshot, which is deleted with its last reader', async () => {
  const { snapshotStore, made, closed } = setUp()
  const [first, second] = await Promise.all([snapshotStore.open('full', a), snapshotStore.open('full', b)])
  const third = await snapshotStore.open('full', c)
  expect(made.length).toBe(1)
  expect(new Set([first.id, second.id, third.id]).size).toBe(3)
  await snapshotStore.open('catalog', a)
  expect(made).toHaveLength(2)
  for (const { id } of [first, second]) snapshotStore.close(id)
  expect(closed).toEqual([])
  snapshotStore.close(third.id)
  expect(closed).toEqual([first.source])
})

test('a snapshot can be read only by the member it was opened for', async () => {
  const { snapshotStore } = setUp()
  const { id, source } = await snapshotStore.open('full', a)
  expect(await snapshotStore.read(a, id, 0, 8)).toEqual(await source.read(0, 8))
  await expect(snapshotStore.read(b, id, 0, 8)).rejects.toThrow(SoukError)
  snapshotStore.close(id)
  await expect(snapshotStore.read(a, id, 0, 8)).rejects.toThrow('no such snapshot')
})

test('log entries and catalog versions after a snapshot are retained until its idle download expires', async () => {
  const { snapshotStore, applying, pass } = setUp()
  const { id } = await snapshotStore.open('full', a)
  const index = applying.index
  applying.change(replace('chair'))
  pass(10_000)
  await snapshotStore.open('catalog', b)
  expect(snapshotStore.pinnedIndex()).toEqual(index)
  expect(snapshotStore.pinnedVersion()).toBe(1)
  pass(25_000)
  expect(snapshotStore.pinnedIndex()).toBeNull()
  expect(snapshotStore.pinnedVersion()).toBe(2)
  await expect(snapshotStore.read(a, id, 0, 8)).rejects.toThrow('no such snapshot')
  pass(10_000)
  expect(snapshotStore.pinnedVersion()).toBeNull()
})

test('log entries after a snapshot are retained however long the receiver takes to install it', async () => {
  const { snapshotStore, options, applying, pass } = setUp()
  // The member has read the whole snapshot, and responds once it is installed.
  const request = (
    _to: MemberId,
    _rpc: unknown,
    _body: unknown,
    { timeoutMs }: { timeoutMs: number },
  ): Promise<never> =>
    new Promise((_resolve, reject) => {
      options.clock.timer(timeoutMs, () => reject(new SoukError('outcome-unknown', 'no answer')))
    })
  const rpc = { request, handle: () => undefined }
  const snapshots = new SnapshotTransfer({
    ...options,
    snapshotStore,
    rpc,
    failureDetector: { alive: () => true },
  } as unknown as ConstructorParameters<typeof SnapshotTransfer>[0])
  const { id } = await snapshotStore.open('full', a)
  await snapshotStore.read(a, id, 0, 8)
  snapshots.send(a).catch(() => undefined)
  for (let passedMs = 0; passedMs < 50_000; passedMs += 10_000) {
    await new Promise(setImmediate)
    pass(10_000)
  }
  expect(snapshotStore.pinnedIndex()).toBe(applying.index)
})

test('a member that asks again gets the same full snapshot, unless it has rejected that snapshot', async () => {
  const { snapshotStore, applying, made, pass } = setUp()
  const first = await snapshotStore.open('full', a)
  pass(20_000)
  expect((await snapshotStore.open('full', a)).id).toBe(first.id)
  applying.change(replace('chair'))
  snapshotStore.reject(first.id)
  const second = await snapshotStore.open('full', a)
  expect(made.length).toBe(2)
  expect(second.source.catalog.version).toBe(2)
})

test('a snapshot older than ten seconds is not shared with new readers, and opening a fifth snapshot fails with overloaded', async () => {
  const { snapshotStore, made, pass } = setUp()
  const ids: string[] = []
  for (const member of ['1', '2', '3', '4'] as MemberId[]) {
    ids.push((await snapshotStore.open('full', member)).id)
    pass(11_000)
    for (const id of ids) snapshotStore.keepAlive(id)
  }
  await expect(snapshotStore.open('full', a)).rejects.toMatchObject({ code: 'overloaded' })
  expect(made).toHaveLength(4)
  snapshotStore.stop()
  expect(snapshotStore.pinnedIndex()).toBeNull()
})
