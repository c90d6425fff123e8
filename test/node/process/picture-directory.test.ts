import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import type { PictureName } from '../../../node/pictures/picture.ts'
import { PictureDirectory, picturesOf, restoringInto } from '../../../node/process/picture-directory.ts'

const name = 'a'.repeat(32) as PictureName
const other = 'b'.repeat(32) as PictureName

function place(): string {
  const directory = mkdtempSync(join(tmpdir(), 'souk-pictures-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  return picturesOf(directory)
}

test('a picture is a file for its owner only, with the time when it was needed last', async () => {
  const path = place()
  const pictures = new PictureDirectory(path)
  expect(await pictures.read(name, 0, 10)).toBeNull()
  await pictures.write(name, Buffer.from('0123456789'), 5_000)
  await pictures.write(name, Buffer.from('0123456789'), 5_000)
  expect(statSync(join(path, name)).mode & 0o777).toBe(0o600)
  expect(statSync(path).mode & 0o777).toBe(0o700)
  const read = async (start: number, sizeBytes: number): Promise<string> =>
    Buffer.from((await pictures.read(name, start, sizeBytes)) ?? []).toString()
  expect([await read(2, 3), await read(8, 100), await read(20, 5)]).toEqual(['234', '89', ''])
  expect(await Array.fromAsync(pictures.list())).toEqual([{ name, neededAtMs: 5_000 }])
  await pictures.markNeeded(name, 9_000)
  await pictures.markNeeded(other, 9_000)
  expect(await Array.fromAsync(pictures.list())).toEqual([{ name, neededAtMs: 9_000 }])
  await pictures.delete(name)
  await pictures.delete(name)
  expect(await Array.fromAsync(pictures.list())).toEqual([])
})

test('what a crash left of a picture is removed at the next start', () => {
  const path = place()
  restoringInto(path)(name, Buffer.from('whole'))
  writeFileSync(join(path, `${other}.1.part`), 'half')
  expect(new PictureDirectory(path)).toBeDefined()
  expect(readdirSync(path)).toEqual([name])
})

test('writes of the same picture at once don’t disturb each other', async () => {
  const pictures = new PictureDirectory(place())
  const file = Buffer.alloc(200_000, 7)
  await Promise.all(Array.from({ length: 8 }, async () => await pictures.write(name, file, 1_000)))
  expect(file.equals((await pictures.read(name, 0, 1_000_000)) ?? Buffer.alloc(0))).toBe(true)
  expect(await Array.fromAsync(pictures.list())).toHaveLength(1)
})
