import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { CacheDirectory } from '#server/storage/cache-directory.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'

test('a cache file replaces a partial file from a crash, and can be read into more buffers than one system call accepts', async () => {
  const directory = temporaryDirectory()
  const storage = new CacheDirectory(directory)
  expect(await storage.read('a', 0, [Buffer.alloc(1)])).toBe(false)
  writeFileSync(join(directory, 'a.cache.part'), 'torn')
  const bytes = Buffer.from(Array.from({ length: 3_001 }, (_, at) => at % 251))
  await storage.write('a', [bytes.subarray(0, 7), Buffer.alloc(0), bytes.subarray(7)])
  expect(readdirSync(directory)).toEqual(['a.cache'])
  const buffers = Array.from({ length: 3_000 }, (_, at) => Buffer.alloc(at % 3))
  expect(await storage.read('a', 1, buffers)).toBe(true)
  expect(Buffer.concat(buffers)).toEqual(bytes.subarray(1))
  expect(await storage.read('a', 2, buffers)).toBe(false)
})
