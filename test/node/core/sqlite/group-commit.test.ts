/** How writes are batched into transactions, and what happens when a transaction fails. */

import { setImmediate as nextTurn } from 'node:timers/promises'
import { describe, expect, test } from 'vitest'
import { GroupCommit, writeDurably } from '#node/core/sqlite/group-commit.ts'
import { SoukError } from '#util/errors.ts'
import { Metrics } from '#util/metrics.ts'

/** Records the writes of each transaction. The test controls timers and event loop iterations. */
function createFixture() {
  const turns: (() => void)[] = []
  const timers = new Set<() => void>()
  const transactions: string[][] = []
  let nowMs = 0
  let isFull = false
  let disk = Promise.resolve()
  let open: string[] = []
  const clock = {
    isStopped: false,
    monotonicMs: () => nowMs,
    wallMs: () => 0,
    timer: (_delayMs: number, callback: () => void) => {
      timers.add(callback)
      return () => void timers.delete(callback)
    },
    defer: (callback: () => void) => void turns.push(callback),
  }
  const database = {
    pendingRestart: () => null,
    transaction<T>(work: () => T): T {
      open = []
      const value = work()
      if (isFull) throw new SoukError('disk-full', 'no space left')
      transactions.push(open)
      return value
    },
    flushed: async (): Promise<void> => await disk,
  }
  const endTurn = (): void => turns.splice(0).forEach((turn) => turn())
  const commit = new GroupCommit({ clock, metrics: new Metrics() }, database, () => undefined)
  return {
    commit,
    database,
    transactions,
    timers,
    put: (name: string) => () => void open.push(name),
    fill: (isFullNow: boolean) => void (isFull = isFullNow),
    /** Blocks fsyncs until the returned function is called. */
    holdDisk: () => {
      const { promise, resolve } = Promise.withResolvers<void>()
      disk = promise
      return resolve
    },
    endTurn,
    /** Runs event loop iterations until nothing is deferred. */
    endBurst: () => {
      while (turns.length > 0) endTurn()
    },
    advance: (delayMs: number) => void (nowMs += delayMs),
    fireTimers: () =>
      [...timers].forEach((timer) => {
        timers.delete(timer)
        timer()
      }),
  }
}

test('writes during an fsync share the next transaction, and resolve only once it is durable', async () => {
  const { commit, put, endBurst, holdDisk, transactions } = createFixture()
  const done: string[] = []
  const write = (name: string): Promise<unknown> => commit.write(put(name)).then(() => done.push(name))
  const release = holdDisk()
  const written = [write('first')]
  endBurst()
  written.push(write('second'))
  endBurst()
  written.push(write('third'))
  endBurst()
  expect(transactions).toEqual([['first']])
  expect(done).toEqual([])
  release()
  await written[0]
  endBurst()
  await Promise.all(written)
  expect(transactions).toEqual([['first'], ['second', 'third']])
  expect(done).toEqual(['first', 'second', 'third'])
})

test.each(['write', 'writeLater', 'writeDurably'] as const)(
  '%s resolves only after its transaction is fsynced',
  async (way) => {
    const { commit, database, put, endBurst, fireTimers, holdDisk, transactions } = createFixture()
    const release = holdDisk()
    let isAcknowledged = false
    const writing = way === 'writeDurably' ? writeDurably(database, put('a')) : commit[way](put('a'))
    const written = writing.then(() => (isAcknowledged = true))
    endBurst()
    fireTimers()
    await nextTurn()
    expect(transactions).toEqual([['a']])
    expect(isAcknowledged).toBe(false)
    release()
    await written
  },
)

test('writes of successive event loop iterations share a transaction, and wait for no timer', async () => {
  const { commit, put, endTurn, transactions, timers } = createFixture()
  const written = ['a', 'b', 'c', 'd'].map((name) => {
    const write = commit.write(put(name))
    endTurn()
    return write
  })
  expect(transactions).toEqual([['a', 'b', 'c', 'd']])
  expect(timers.size).toBe(0)
  await Promise.all(written)
})

test('a write does not wait for further writes to batch with if the event loop was just busy for 10 ms', async () => {
  const { commit, put, endTurn, advance, transactions } = createFixture()
  const written = commit.write(put('a'))
  advance(10)
  endTurn()
  expect(transactions).toEqual([['a']])
  await written
})

describe('deferred writes', () => {
  test('are written even if their delay ends during an fsync', async () => {
    const { commit, put, endBurst, fireTimers, transactions } = createFixture()
    const first = commit.write(put('edit'))
    endBurst()
    const later = commit.writeLater(put('cart'))
    fireTimers()
    await first
    fireTimers()
    await later
    expect(transactions).toEqual([['edit'], ['cart']])
  })

  test('join the next transaction, and come first in it', async () => {
    const { commit, put, endBurst, transactions, timers } = createFixture()
    const written = [
      commit.writeLater(put('cart')),
      commit.writeLater(put('mark')),
      commit.write(put('edit')),
    ]
    endBurst()
    await Promise.all(written)
    expect(transactions).toEqual([['cart', 'mark', 'edit']])
    expect(timers.size).toBe(0)
  })

  test('share a transaction of their own when nothing else is written', async () => {
    const { commit, put, endBurst, fireTimers, transactions } = createFixture()
    const written = [commit.writeLater(put('cart')), commit.writeLater(put('mark'))]
    endBurst()
    expect(transactions).toEqual([])
    fireTimers()
    await Promise.all(written)
    expect(transactions).toEqual([['cart', 'mark']])
  })

  test('survive a full disk, in order and ahead of later writes', async () => {
    const { commit, put, endBurst, fireTimers, fill, transactions } = createFixture()
    fill(true)
    const cart = commit.writeLater(put('cart'))
    const refused = commit.write(put('lost'))
    endBurst()
    await expect(refused).rejects.toMatchObject({ code: 'disk-full' })
    fireTimers()
    fill(false)
    const mark = commit.writeLater(put('mark'))
    fireTimers()
    await Promise.all([cart, mark])
    expect(transactions).toEqual([['cart', 'mark']])
  })
})
