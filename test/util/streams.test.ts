import { Readable } from 'node:stream'
import { expect, test } from 'vitest'
import { readAtMost, readPrefix } from '#util/streams.ts'

const chunks = [Buffer.from('ab'), Buffer.from('cd'), Buffer.from('e')]

test('readPrefix cuts a longer stream inside a chunk, and closes the stream', async () => {
  const stream = Readable.from(chunks)
  expect(await readPrefix(stream, 3)).toEqual(Buffer.from('abc'))
  expect(stream.destroyed).toBe(true)
})

test('readAtMost accepts a stream of exactly the maximum size', async () => {
  expect(await readAtMost(chunks, 5)).toEqual(Buffer.from('abcde'))
})

test('readAtMost refuses a stream that has one byte too many', async () => {
  expect(await readAtMost(chunks, 4)).toBeNull()
})
