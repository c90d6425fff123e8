/** Image uploads: validation, resizing and serving. */

import sharp from 'sharp'
import type { Sharp } from 'sharp'
import { expect, test } from 'vitest'
import { productImage } from '#http/core/ui/image.ts'
import {
  asAdmin,
  fetchFrom,
  startShop,
  stockedShop,
  type TestResponse,
  type TestNode,
} from '#test/fixtures/shop.ts'
import { imageWidths, parseImageUrl } from '#util/image.ts'

const path = '/api/admin/images'

/** Left half red, right half blue. */
function photo(width: number, height: number): Sharp {
  const half = { create: { width: width / 2, height, channels: 3, background: 'blue' } } as const
  return sharp({ create: { width, height, channels: 3, background: 'red' } }).composite([
    { input: half, left: width / 2, top: 0 },
  ])
}

async function upload(app: TestNode, bytes: Uint8Array, type = 'image/jpeg'): Promise<TestResponse> {
  return await fetchFrom(app, path, { headers: asAdmin, body: new Uint8Array(bytes), type })
}

async function served(app: TestNode, address: string): Promise<{ bytes: Buffer; headers: Headers }> {
  const response = await app.app.fetch(new Request(`${app.url}${address}`))
  expect(response.status).toBe(200)
  return { bytes: Buffer.from(await response.arrayBuffer()), headers: response.headers }
}

test('every node serves a photo in all widths, rotated upright and without EXIF metadata', async () => {
  const { apps, app } = await startShop({ nodes: 2 })
  const exif = { IFD0: { Make: 'Souk Camera' }, IFD3: { GPSLatitudeRef: 'N', GPSLatitude: '51/1 30/1 0/1' } }
  const bytes = await photo(1_000, 500).jpeg().withMetadata({ orientation: 6, exif }).toBuffer()
  expect(bytes.includes('Souk Camera')).toBe(true)
  const { status, json, headers } = await upload(app, bytes)
  expect(status).toBe(201)
  expect(json).toMatchObject({ width: 500, height: 1_000, acks: 2, wanted: 2 })
  const src = String(json['src'])
  expect(headers.get('location')).toBe(src)
  expect((await upload(app, bytes)).json['src']).toBe(src)
  for (const node of apps) {
    const { bytes: whole, headers } = await served(node, src)
    expect(headers.get('cache-control')).toContain('immutable')
    expect(headers.get('content-type')).toBe('image/webp')
    const { width, height, exif, orientation } = await sharp(whole).metadata()
    expect(width).toBe(500)
    expect(height).toBe(1_000)
    expect(exif).toBeUndefined()
    expect(orientation).toBeUndefined()
    const [red = 0, , blue = 0] = await sharp(whole)
      .extract({ left: 250, top: 100, width: 1, height: 1 })
      .raw()
      .toBuffer()
    expect(red > 200 && blue < 60).toBe(true)
    const small = await served(node, src.replace(/[^/]+$/, '160.webp'))
    expect((await sharp(small.bytes).metadata()).width).toBe(160)
  }
})

test('a photo of the maximum width is served in each of the standard widths', async () => {
  const { app } = await startShop()
  const { json } = await upload(app, await photo(2_048, 200).jpeg().toBuffer())
  for (const width of imageWidths) {
    const { bytes } = await served(app, String(json['src']).replace(/[^/]+$/, `${width}.webp`))
    expect((await sharp(bytes).metadata()).width).toBe(width)
  }
})

test('accepts every common format and color space', async () => {
  const { app } = await startShop()
  const formats = {
    'image/png': photo(64, 64).ensureAlpha(0.5).png({ palette: true }),
    'image/webp': photo(64, 64).webp(),
    'image/avif': photo(64, 64).avif({ effort: 0 }),
    'image/gif': photo(64, 64).gif(),
    'image/jpeg': photo(64, 64).toColourspace('cmyk').jpeg(),
  }
  for (const [type, made] of Object.entries(formats)) {
    expect((await upload(app, await made.toBuffer(), type)).status, JSON.stringify(type)).toBe(201)
  }
  const grey = await sharp({ create: { width: 40, height: 30, channels: 3, background: 'red' } })
    .toColourspace('b-w')
    .png()
    .toBuffer()
  expect((await upload(app, grey, 'image/png')).json).toMatchObject({ width: 40, height: 30 })
})

test('rejects non-images, oversized images and SVG, with a reason', async () => {
  const { app } = await startShop()
  const svg = Buffer.from('<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"><script/></svg>')
  expect((await upload(app, svg, 'image/svg+xml')).status).toBe(415)
  expect(await upload(app, svg, 'image/png')).toMatchObject({
    status: 400,
    json: { detail: expect.stringContaining('not a supported image') as string },
  })
  expect((await upload(app, Buffer.alloc(0))).status).toBe(400)
  const cut = (await photo(600, 600).jpeg().toBuffer()).subarray(0, 2_000)
  expect((await upload(app, cut)).status).toBe(400)
  // A decompression bomb: 50.4 megapixels of one color take little space as PNG, but 200 MB decoded.
  const bomb = await sharp({ create: { width: 7_100, height: 7_100, channels: 3, background: 'red' } })
    .png({ compressionLevel: 1 })
    .toBuffer()
  expect(await upload(app, bomb, 'image/png')).toMatchObject({
    status: 413,
    json: { detail: expect.stringContaining('50 megapixels') as string },
  })
  expect((await upload(app, new Uint8Array(20 * 1024 * 1024 + 1))).status).toBe(413)
  expect((await fetchFrom(app, path, { body: new Uint8Array(svg), type: 'image/png' })).status).toBe(401)
  const name = '0'.repeat(32)
  for (const wrong of [`${name}/640.webp`, `${name}/x.webp`, 'x/640.webp', `${name}/640.png`])
    expect((await fetchFrom(app, `/pictures/${wrong}`)).status).toBe(404)
})

test('only a landscape photo’s card requests an image wider than the card, because it may be cropped', async () => {
  const readWidths = async (width: number, height: number) => {
    const image = await productImage(`/pictures/${'0'.repeat(32)}/${width}x${height}.webp`, '')
    return /sizes="([^"]*)"/.exec(image.toString())?.[1]?.match(/\d+rem/g)
  }
  expect(await readWidths(800, 1_200)).toEqual(['18rem'])
  expect(await readWidths(800, 800)).toEqual(['18rem'])
  expect(await readWidths(1_200, 800)).toEqual(['30rem', '18rem'])
})

test('pages provide a srcset and the image dimensions', async () => {
  const { app } = await stockedShop()
  const { json } = await upload(app, await photo(800, 400).jpeg().toBuffer())
  const src = String(json['src'])
  const images = [{ src, alt: 'A lamp' }]
  const change = {
    title: 'Brass Lamp',
    images,
    variants: [{ sku: 'LAMP', price: { amount: 1, currency: 'USD' } }],
  }
  await fetchFrom(app, '/api/admin/products/lamp', { method: 'PUT', headers: asAdmin, json: change })
  const { text } = await fetchFrom(app, '/products/lamp')
  const name = parseImageUrl(src)?.name ?? ''
  const set = [160, 320, 640, 768, 800].map((width) => `/pictures/${name}/${width}.webp ${width}w`).join(', ')
  expect(text).toContain(`srcset="${set}"`)
  expect(text).toMatch(/width="800"\s+height="400"/)
  expect(text).toContain('data-placeholder="/drawings/placeholder.svg"')
  expect((await fetchFrom(app, '/')).text).toContain(`/pictures/${name}/640.webp`)
})
