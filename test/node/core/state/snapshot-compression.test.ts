import { hash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import {
  compressFile,
  decompressFile,
  splitSizeBytesMin,
  toSecondHalfPath,
} from '#node/core/state/snapshots/compression.ts'
import { compressBlocks, createChunkReader } from '#node/core/state/snapshots/format.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'

/** Writes a file in which no two pages are alike. */
function prepare(sizeBytes: number) {
  const from = join(temporaryDirectory(), 'from')
  const bytes = Buffer.alloc(sizeBytes, 'abc')
  for (let offset = 0; offset < sizeBytes; offset += 4_096) bytes.write(String(offset), offset)
  writeFileSync(from, bytes)
  const expectSame = async (compressed: Iterable<Uint8Array>): Promise<void> => {
    await decompressFile(createChunkReader(compressed), `${from}.back`)
    expect(hash('sha1', readFileSync(`${from}.back`))).toBe(hash('sha1', bytes))
  }
  return { from, to: `${from}.compressed`, bytes, expectSame }
}

test('a large file whose halves are compressed by two threads decompresses to the original', async () => {
  const { from, to, expectSame } = prepare(splitSizeBytesMin + 4_099)
  await compressFile(from, to)
  await expectSame([readFileSync(to)])
})

test('compressing a snapshot fails if the second thread fails', async () => {
  const { from, to } = prepare(splitSizeBytesMin)
  writeFileSync(toSecondHalfPath(to), 'left over')
  await expect(compressFile(from, to)).rejects.toThrow('EEXIST')
})

test('a snapshot with blocks of 1 MiB, as release 1.0.0-rc.3 writes them, can be decompressed', async () => {
  const { bytes, expectSame } = prepare(1024 * 1024)
  await expectSame(compressBlocks([bytes]))
})
