/** An import copies images from a real HTTP server, with the real downloader and decoder. */

import sharp from 'sharp'
import { expect, test, vi } from 'vitest'
import { resizeImage } from '#http/shop/images/resize.ts'
import { imageUploadSizeBytesMax } from '#http/shop/images/uploads.ts'
import { createDownloader } from '#server/network/downloader.ts'
import { startServer } from '#test/fixtures/local-server.ts'
import { asAdmin, fetchFrom, startShop, type Json, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'

async function waitUntilIdle(app: TestNode): Promise<Json> {
  const read = async (): Promise<Json> => {
    const { json } = await fetchFrom(app, '/api/admin/remote-images', { headers: asAdmin })
    expect(json['state']).toBe('idle')
    return json
  }
  return await vi.waitFor(read, { timeout: 20_000 })
}

test('an import copies its remote images into the shop and lists the failures, and repeating it changes nothing', async () => {
  const create = { width: 3_000, height: 100, channels: 3, background: 'teal' } as const
  const photo = await sharp({ create }).jpeg().toBuffer()
  const files = new Map([
    ['/hat.jpg', photo],
    ['/chart?a=1&b=2', Buffer.from('<html>Sold out</html>')],
  ])
  const port = await startServer(({ url = '' }, response) => {
    // The content type is wrong for both files.
    const type = files.get(url) === photo ? 'text/plain' : 'image/png'
    response.writeHead(files.has(url) ? 200 : 404, { 'content-type': type }).end(files.get(url))
  })
  const { app, cluster } = await startShop()
  const download = createDownloader({ toPrivate: true, sizeBytesMax: imageUploadSizeBytesMax })
  Object.assign(cluster.network.imageHosts, { respond: download, resize: resizeImage })
  const old = `http://127.0.0.1:${port}`
  const row = `hat,Hat,<img src='${old}/chart?a=1&amp;b=2'>,5,${old}/hat.jpg,${old}/hat.jpg`
  const body = `Handle,Title,Body (HTML),Variant Price,Image Src,Variant Image\n${row}\n`
  const importFile = async (query = ''): Promise<Json> =>
    (await fetchFrom(app, `/api/admin/import${query}`, { headers: asAdmin, type: 'text/csv', body })).json

  expect(await importFile('?copyImages=false')).toMatchObject({ created: 1 })
  expect(await waitUntilIdle(app)).toMatchObject({ copied: 0, failed: 0 })
  expect(await importFile()).toMatchObject({ unchanged: 1 })
  const failure = { url: `${old}/chart?a=1&b=2`, products: ['hat'], willRetry: false }
  expect(await waitUntilIdle(app)).toMatchObject({ copied: 1, failures: [failure] })

  const clerk = await AdminClient.at(app)
  expect((await clerk.get('/admin/images')).text).toContain('is not a supported image')
  expect((await clerk.get('/admin/images/progress')).text).toContain('1 of 2 images copied, 1 failed.')
  files.set('/chart?a=1&b=2', photo)
  expect((await clerk.post('/admin/images/retry', {})).status).toBe(303)
  expect(await waitUntilIdle(app)).toMatchObject({ failures: [] })

  files.clear()
  expect(await importFile()).toMatchObject({ unchanged: 1 })
  const started = await fetchFrom(app, '/api/admin/remote-images/copy', { method: 'POST', headers: asAdmin })
  expect(started.status).toBe(202)
  expect(await waitUntilIdle(app)).toMatchObject({ failures: [] })
  const { json, text } = await fetchFrom(app, '/api/products/hat')
  const src = String(json['images']?.[0]?.['src'])
  expect(src).toMatch(/^\/pictures\/\w+\/2048x68\.webp$/)
  expect(text).not.toMatch(/127\.0\.0\.1|imageCopies/)
  expect((await fetchFrom(app, src)).status).toBe(200)
  expect((await fetchFrom(app, '/products/hat')).text).not.toContain(old)
})
