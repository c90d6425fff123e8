import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { ImageDirectory, getImageDirectory, createImageWriter } from '#server/storage/image-directory.ts'
import type { ImageName } from '#util/image.ts'

const name = 'a'.repeat(32) as ImageName
const other = 'b'.repeat(32) as ImageName

function createDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'souk-images-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  return getImageDirectory(directory)
}

test('an image is stored as a file that only the owner can read, and its mtime records when it was last needed', async () => {
  const path = createDirectory()
  const images = new ImageDirectory(path)
  expect(await images.read(name, 0, 10)).toBeNull()
  await images.write(name, Buffer.from('0123456789'), 5_000)
  await images.write(name, Buffer.from('0123456789'), 5_000)
  expect(statSync(join(path, name)).mode & 0o777).toBe(0o600)
  expect(statSync(path).mode & 0o777).toBe(0o700)
  const read = async (start: number, sizeBytes: number): Promise<string> =>
    Buffer.from((await images.read(name, start, sizeBytes)) ?? []).toString()
  expect(await read(2, 3)).toBe('234')
  expect(await read(8, 100)).toBe('89')
  expect(await read(20, 5)).toBe('')
  expect(await Array.fromAsync(images.list())).toEqual([{ name, neededAtMs: 5_000 }])
  await images.markNeeded(name, 9_000)
  await images.markNeeded(other, 9_000)
  expect(await Array.fromAsync(images.list())).toEqual([{ name, neededAtMs: 9_000 }])
  await images.delete(name)
  await images.delete(name)
  expect(await Array.fromAsync(images.list())).toEqual([])
})

test('partial files from a crash are removed at startup', () => {
  const path = createDirectory()
  createImageWriter(path)(name, Buffer.from('whole'))
  writeFileSync(join(path, `${other}.1.part`), 'half')
  expect(new ImageDirectory(path)).toBeDefined()
  expect(readdirSync(path)).toEqual([name])
})

test('concurrent writes of the same image are safe', async () => {
  const images = new ImageDirectory(createDirectory())
  const file = Buffer.alloc(200_000, 7)
  await Promise.all(Array.from({ length: 8 }, async () => await images.write(name, file, 1_000)))
  expect(file.equals((await images.read(name, 0, 1_000_000)) ?? Buffer.alloc(0))).toBe(true)
  expect(await Array.fromAsync(images.list())).toHaveLength(1)
})
