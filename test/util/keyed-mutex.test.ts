import { expect, test } from 'vitest'
import { KeyedMutex } from '#util/keyed-mutex.ts'

test('the mutex grants a key in FIFO order, also after an error, and does not block other keys', async () => {
  const mutex = new KeyedMutex<string>()
  const granted: string[] = []
  const fail = async (key: string, name: string): Promise<void> => {
    using _lock = await mutex.lock(key)
    granted.push(name)
    throw new Error(name)
  }
  const first = await mutex.lock('a')
  const queued = Promise.allSettled([fail('a', 'second'), fail('a', 'third')])
  await Promise.allSettled([fail('b', 'other')])
  expect(granted).toEqual(['other'])
  first.release()
  await queued
  expect(granted).toEqual(['other', 'second', 'third'])
  expect(mutex.isLocked('a')).toBe(false)
})

test('releasing a lock twice does not release the next holder’s lock', async () => {
  const mutex = new KeyedMutex<string>()
  const first = await mutex.lock('a')
  const second = mutex.lock('a')
  first.release()
  await second
  first.release()
  expect(mutex.isLocked('a')).toBe(true)
})
