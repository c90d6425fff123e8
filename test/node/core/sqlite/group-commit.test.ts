/** How writes are batched into transactions, and what happens when a transaction fails. */

import { describe, expect, test } from 'vitest'
import { GroupCommit } from '../../../../node/core/sqlite/group-commit.ts'
import { SoukError } from '../../../../node/util/errors.ts'
import { Metrics } from '../../../../node/util/metrics.ts'

/** Records the writes of each transaction. The test controls timers and event loop iterations. */
function createFixture() {
  const turns: (() => void)[] = []
  const timers = new Set<() => void>()
  const transactions: string[][] = []
  let isFull = false
  let disk = Promise.resolve()
  let open: string[] = []
  const clock = {
    isStopped: false,
    monotonicMs: () => 0,
    wallMs: () => 0,
    timer: (_delayMs: number, callback: () => void) => {
      timers.add(callback)
      return () => void timers.delete(callback)
    },
    defer: (callback: () => void) => void turns.push(callback),
  }
  const database = {
    transaction<T>(work: () => T): T {
      open = []
      const value = work()
      if (isFull) throw new SoukError('disk-full', 'no space left')
      transactions.push(open)
      return value
    },
    flushed: async (): Promise<void> => await disk,
  }
  const commit = new GroupCommit({ clock, metrics: new Metrics() }, database, () => undefined)
  return {
    commit,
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
    endTurn: () => turns.splice(0).forEach((turn) => turn()),
    fireTimers: () =>
      [...timers].forEach((timer) => {
        timers.delete(timer)
        timer()
      }),
  }
}

test('writes during an fsync share the next transaction, and resolve only once it is durable', async () => {
  const { commit, put, endTurn, holdDisk, transactions } = createFixture()
  const done: string[] = []
  const write = (name: string): Promise<unknown> => commit.write(put(name)).then(() => done.push(name))
  const release = holdDisk()
  const written = [write('first')]
  endTurn()
  written.push(write('second'))
  endTurn()
  written.push(write('third'))
  endTurn()
  expect([transactions, done]).toEqual([[['first']], []])
  release()
  await Promise.all(written)
  expect(transactions).toEqual([['first'], ['second', 'third']])
  expect(done).toEqual(['first', 'second', 'third'])
})

describe('deferred writes', () => {
  test('join the next transaction, and come first in it', async () => {
    const { commit, put, endTurn, transactions, timers } = createFixture()
    const written = [
      commit.writeLater(put('cart')),
      commit.writeLater(put('mark')),
      commit.write(put('edit')),
    ]
    endTurn()
    await Promise.all(written)
    expect(transactions).toEqual([['cart', 'mark', 'edit']])
    expect(timers.size).toBe(0)
  })

  test('share a transaction of their own when nothing else is written', async () => {
    const { commit, put, endTurn, fireTimers, transactions } = createFixture()
    const written = [commit.writeLater(put('cart')), commit.writeLater(put('mark'))]
    endTurn()
    expect(transactions).toEqual([])
    fireTimers()
    await Promise.all(written)
    expect(transactions).toEqual([['cart', 'mark']])
  })

  test('survive a full disk, in order and ahead of later writes', async () => {
    const { commit, put, endTurn, fireTimers, fill, transactions } = createFixture()
    fill(true)
    const cart = commit.writeLater(put('cart'))
    const refused = commit.write(put('lost'))
    endTurn()
    await expect(refused).rejects.toMatchObject({ code: 'disk-full' })
    fireTimers()
    fill(false)
    const mark = commit.writeLater(put('mark'))
    fireTimers()
    await Promise.all([cart, mark])
    expect(transactions).toEqual([['cart', 'mark']])
  })
})
