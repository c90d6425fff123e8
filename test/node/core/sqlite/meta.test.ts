/** `setAtCommit` behaves like `set`, but writes its row once per transaction. */

import { expect, onTestFinished, test } from 'vitest'
import { Connection } from '../../../../node/core/sqlite/connection.ts'
import { Meta } from '../../../../node/core/sqlite/meta.ts'
import { openMemory } from '../../../../node/core/sqlite/open.ts'
import { createLayout } from '../../../../node/core/state/layout.ts'

function openCounter() {
  const schema = createLayout([]).schemas.shop
  const connection = new Connection('test.db', openMemory('test.db', schema, undefined))
  onTestFinished(() => connection.close())
  const meta = new Meta(connection, ['count'])
  const increment = (): void => meta.setAtCommit('count', meta.get('count', 0) + 1)
  const incrementAndFail = (): void =>
    meta.transaction(() => {
      increment()
      throw new Error('rolled back')
    })
  /** Returns the value in memory and the value in the table. */
  const read = (): number[] => [meta.get('count', 0), new Meta(connection, []).get('count', 0)]
  return { connection, meta, increment, incrementAndFail, read }
}

test('a transaction writes only the last value, and outside one the value is written at once', () => {
  const { connection, meta, increment, read } = openCounter()
  const rowsBefore = connection.writtenRows()
  meta.transaction(() => {
    for (let count = 0; count < 5; count += 1) increment()
  })
  expect(read()).toEqual([5, 5])
  expect(connection.writtenRows() - rowsBefore).toBe(1)
  increment()
  expect(read()).toEqual([6, 6])
})

test('a rollback discards the values of its own transaction or savepoint only', () => {
  const { meta, increment, incrementAndFail, read } = openCounter()
  expect(incrementAndFail).toThrow('rolled back')
  expect(read()).toEqual([0, 0])
  meta.transaction(() => {
    increment()
    expect(incrementAndFail).toThrow('rolled back')
    meta.transaction(increment)
    increment()
  })
  expect(read()).toEqual([3, 3])
})

test('a later set or delete wins', () => {
  const { meta, increment, read } = openCounter()
  meta.transaction(() => {
    increment()
    meta.set('count', 7)
  })
  expect(read()).toEqual([7, 7])
  meta.transaction(() => {
    increment()
    meta.delete('count')
  })
  expect(read()).toEqual([0, 0])
})
