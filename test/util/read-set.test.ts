import { expect, test } from 'vitest'
import { ReadSet, trackReads } from '#util/read-set.ts'

function createTable() {
  const table = { version: 0 as number | null, rows: new Map<string, number>(), readCount: 0 }
  const read = trackReads({
    version: () => table.version,
    read: (key: string) => {
      table.readCount += 1
      return table.rows.get(key)
    },
  })
  const put = (key: string, value: number): void => {
    table.rows.set(key, value)
    if (table.version !== null) table.version += 1
  }
  return { table, read, put }
}

test('a recorded set of reads stays valid until one of the values changes, including a value that was missing', () => {
  const { table, read, put } = createTable()
  const reads = new ReadSet()
  reads.record(() => [read('a'), read('a')])
  read('b')
  createTable().put('a', 1)
  expect(reads.size).toBe(1)
  expect(reads.isUnchanged()).toBe(true)
  expect(reads.verify()).toBe(true)
  expect(table.readCount).toBe(3)
  put('b', 1)
  expect(reads.isUnchanged()).toBe(false)
  expect(reads.verify()).toBe(true)
  expect(reads.isUnchanged()).toBe(true)
  expect(table.readCount).toBe(4)
  put('a', 1)
  expect(reads.verify()).toBe(false)
  expect(reads.verify()).toBe(false)
  expect(reads.isUnchanged()).toBe(false)
})

test('verifying a recorded set of reads always repeats the reads of a source that has no version', () => {
  const { table, read, put } = createTable()
  table.version = null
  const reads = new ReadSet()
  reads.record(() => read('a'))
  expect(reads.isUnchanged()).toBe(false)
  expect(reads.verify()).toBe(true)
  expect(reads.isUnchanged()).toBe(false)
  put('a', 1)
  expect(reads.verify()).toBe(false)
})

test('reads are no longer recorded after the computation has thrown', () => {
  const { read } = createTable()
  const reads = new ReadSet()
  expect(() => reads.record(() => JSON.parse('') as unknown)).toThrow(SyntaxError)
  read('a')
  expect(reads.size).toBe(0)
})

test('a computation that uses the result of another depends on the reads that the other replays', () => {
  const { read, put } = createTable()
  const [inner, outer] = [new ReadSet(), new ReadSet()]
  inner.record(() => read('a'))
  outer.record(() => [read('b'), inner.replay()])
  put('c', 1)
  expect(outer.verify()).toBe(true)
  put('a', 1)
  expect([outer.isUnchanged(), outer.verify()]).toEqual([false, false])
})
