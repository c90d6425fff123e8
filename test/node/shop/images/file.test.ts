import { expect, test, vi } from 'vitest'
import {
  isValidImageFile,
  computeImageName,
  encodeImageFile,
  readSize,
  type ReadRange,
} from '#node/shop/images/file.ts'
import { formatImageUrl, parseImageUrl, findImageNames } from '#util/image.ts'

const sizes = [160, 320, 640].map((width) => ({
  width,
  height: width / 2,
  bytes: Buffer.alloc(width, width % 251),
}))
const { name, file } = encodeImageFile(sizes)
const createRangeReader =
  (bytes: Uint8Array): ReadRange =>
  async (start, sizeBytes) =>
    bytes.subarray(start, start + sizeBytes)

test('reading an image returns the smallest resolution that is wide enough, or else the largest', async () => {
  const widthFor = async (width: number): Promise<unknown> => {
    const found = await readSize(name, width, createRangeReader(file))
    return found && [found.width, found.height, found.bytes.byteLength]
  }
  expect(await widthFor(1)).toEqual([160, 80, 160])
  expect(await widthFor(320)).toEqual([320, 160, 320])
  expect(await widthFor(321)).toEqual([640, 320, 640])
  expect(await widthFor(5_000)).toEqual([640, 320, 640])
  expect(await readSize(name, 1, async () => null)).toBeNull()
})

test('a small resolution of an image takes one disk read, and a large one takes a second read, whose hash is verified too', async () => {
  const photo = encodeImageFile([
    { width: 320, height: 320, bytes: Buffer.alloc(20_000, 1) },
    { width: 2048, height: 2048, bytes: Buffer.alloc(500_000, 2) },
  ])
  const read = vi.fn<ReadRange>(createRangeReader(photo.file))
  expect((await readSize(photo.name, 320, read))?.width).toBe(320)
  expect(read.mock.calls.length).toBe(1)
  expect((await readSize(photo.name, 2048, read))?.width).toBe(2048)
  expect(read.mock.calls.length).toBe(3)
  photo.file.fill(0, photo.file.length - 1)
  expect(await readSize(photo.name, 2048, read)).toBeNull()
})

test('an image file is rejected if it is modified, truncated or extended', async () => {
  expect(isValidImageFile(name, file)).toBe(true)
  expect(computeImageName(file)).toEqual(name)
  for (const at of [0, 5, 200, file.byteLength - 1]) {
    const changed = Buffer.from(file)
    changed.writeUInt8(changed.readUInt8(at) ^ 1, at)
    expect(isValidImageFile(name, changed), `byte ${at}`).toBe(false)
  }
  expect(isValidImageFile(name, file.subarray(0, -1))).toBe(false)
  expect(isValidImageFile(name, Buffer.concat([file, Buffer.alloc(1)]))).toBe(false)
  expect(computeImageName(Buffer.from([0, 0, 0, 2, 0x7b, 0x7d]))).toBeNull()
  expect(computeImageName(Buffer.alloc(0))).toBeNull()
  const damaged = Buffer.from(file)
  damaged.writeUInt8(0, file.byteLength - 1)
  expect((await readSize(name, 160, createRangeReader(damaged)))?.width).toBe(160)
  expect(await readSize(name, 640, createRangeReader(damaged))).toBeNull()
})

test('an image URL encodes the image’s name and size, and can be found in a product’s JSON', () => {
  const address = { name, width: 640, height: 320 }
  const src = formatImageUrl(address)
  expect(parseImageUrl(src)).toEqual(address)
  expect(parseImageUrl(`https://shop.example${src}`)).toBeNull()
  expect(parseImageUrl('/pictures/../640x320.webp')).toBeNull()
  const text = JSON.stringify({ images: [{ src }], description: `<img src="https://shop.example${src}">` })
  expect(findImageNames(text)).toEqual([name, name])
})
