/** Which writes share a transaction, and what a failed one leaves for the next. */
import { describe, expect, test } from 'vitest'
import { Counters } from '../../../node/kit/counters.ts'
import { Fault } from '../../../node/kit/faults.ts'
import { GroupCommit } from '../../../node/sqlite/group-commit.ts'

/** Records the writes of each transaction; timers and turns end when the test says so. */
function newWorld() {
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
      if (isFull) throw new Fault('disk-full', 'no space left')
      transactions.push(open)
      return value
    },
    flushed: async (): Promise<void> => await disk,
  }
  const commit = new GroupCommit({ clock, counters: new Counters() }, database, () => undefined)
  return {
    commit,
    transactions,
    timers,
    put: (name: string) => () => void open.push(name),
    fill: (isFullNow: boolean) => void (isFull = isFullNow),
    /** From now on writes get to the disk when the returned function is called. */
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

test('what is written while the disk is busy shares the next transaction, and nobody hears of it before it is on disk', async () => {
  const { commit, put, endTurn, holdDisk, transactions } = newWorld()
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

describe('writes that can wait', () => {
  test('join the next transaction, and come first in it', async () => {
    const { commit, put, endTurn, transactions, timers } = newWorld()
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

  test('begin one together when nothing else is written', async () => {
    const { commit, put, endTurn, fireTimers, transactions } = newWorld()
    const written = [commit.writeLater(put('cart')), commit.writeLater(put('mark'))]
    endTurn()
    expect(transactions).toEqual([])
    fireTimers()
    await Promise.all(written)
    expect(transactions).toEqual([['cart', 'mark']])
  })

  test('outlast a full disk, in their order and before whatever is written after them', async () => {
    const { commit, put, endTurn, fireTimers, fill, transactions } = newWorld()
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
