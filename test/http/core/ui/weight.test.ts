// @module-tag isolated
/** The transfer size of a first visit to a packaged shop, over a real connection. */

import { readFileSync } from 'node:fs'
import { request, type IncomingHttpHeaders } from 'node:http'
import { join } from 'node:path'
import { brotliDecompressSync } from 'node:zlib'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { sampleCollections, sampleHome } from '#cli/local/sample/collections.ts'
import { definedAssets } from '#http/core/ui/assets/sources.ts'
import { legalPageLabels } from '#http/shop/content/legal.ts'
import { legalPageKinds, legalSetting } from '#node/shop/content/legal.ts'
import { presets } from '#node/shop/theme/schema/presets.ts'
import { configure } from '#test/fixtures/invoices.ts'
import { listenLocally } from '#test/fixtures/listen.ts'
import { asAdmin, fetchFrom, openShop, type TestShop } from '#test/fixtures/shop.ts'
import { put } from '#test/http/shop/collections/client.ts'
import { publishTheme } from '#test/http/shop/theme/client.ts'
import { root } from '#test/repository/sources.ts'

// A checkout serves its scripts as they are written. Read them as a package has them, which is minified.
vi.mock(import('node:fs'), async (importOriginal) => {
  const fs = await importOriginal()
  const { isOwnScript, minifyScript } = await import('#scripts/package/minify.ts')
  const read = (...parameters: Parameters<typeof fs.readFileSync>) => {
    const path = String(parameters[0])
    const content = fs.readFileSync(...parameters)
    return isOwnScript(path) ? Buffer.from(minifyScript(path, String(content))) : content
  }
  return { ...fs, readFileSync: read as typeof fs.readFileSync }
})

const catalog = new Uint8Array(readFileSync(join(root, 'cli/local/sample/catalog.csv')))

let shop: TestShop
let port = 0
beforeAll(async () => {
  shop = await openShop()
  await fetchFrom(shop.app, '/api/admin/import', {
    headers: { ...asAdmin, 'content-type': 'text/csv' },
    body: catalog,
  })
  port = (await listenLocally(shop.app.app)).port
})
afterAll(async () => await shop.close())

type Got = { readonly headers: IncomingHttpHeaders; readonly bytes: Buffer; readonly sentBytes: number }

/** Fetches a path. `sentBytes` counts all bytes on the socket, including headers. */
async function get(path: string, encodings = 'gzip, deflate, br, zstd'): Promise<Got> {
  return await new Promise((resolve, reject) => {
    const headers = { accept: 'text/html', 'accept-encoding': encodings }
    const outgoing = request({ host: '127.0.0.1', port, path, headers, agent: false }, (response) => {
      const chunks: Buffer[] = []
      response.on('data', (chunk: Buffer) => chunks.push(chunk))
      response.on('end', () => {
        const sentBytes = response.socket.bytesRead
        resolve({ headers: response.headers, bytes: Buffer.concat(chunks), sentBytes })
      })
    })
    outgoing.on('error', reject)
    outgoing.end()
  })
}

const decode = ({ headers, bytes }: Got): string =>
  (headers['content-encoding'] === 'br' ? brotliDecompressSync(bytes) : bytes).toString()

/**
 * Expects a page and its files to transfer less than `sizeBytesMax`, and the files to be cached. Returns the
 * page.
 */
async function expectFirstVisit(pagePath: string, sizeBytesMax: number): Promise<string> {
  const page = await get(pagePath)
  const text = decode(page)
  expect(text).toContain('="/products/')
  const files = [...text.matchAll(/<(?:link|script)[^>]* (?:href|src)="(\/assets\/[^"]+)"/g)].map(
    ([, path = '']) => path,
  )
  expect(files.length).toBeGreaterThan(3)
  const got = await Promise.all([...new Set(files)].map(async (path) => [path, await get(path)] as const))
  const sizes = Object.fromEntries(
    [[pagePath, page] as const, ...got].map(([path, { sentBytes }]) => [path, sentBytes]),
  )
  const total = Object.values(sizes).reduce((sum, size) => sum + size)
  expect(total, JSON.stringify(sizes)).toBeLessThan(sizeBytesMax)
  for (const [path, { headers }] of got) {
    expect(headers['cache-control'], path).toBe('public, max-age=31536000, immutable')
  }
  return text
}

const pagePaths = ['/', '/products', '/products/speckled-serving-bowl']

test.each(pagePaths)(
  'the first visit of %s transfers less than 60 kB without images, and the second only the page',
  async (pagePath) => {
    await expectFirstVisit(pagePath, 60_000)
  },
)

test('there are only four stylesheets, so navigating within the storefront or the admin loads no new one', () => {
  // An invoice is a document to print. The styles of snippets are on every page at which a visitor lands.
  const names = definedAssets.map(({ name }) => name).filter((name) => name.endsWith('.css'))
  expect(names.toSorted()).toEqual(['admin.css', 'invoice.css', 'shop.css', 'snippets.css'])
})

test('each client gets an encoding that it accepts', async () => {
  const plain = await get('/api/products', 'identity')
  const packed = await get('/api/products')
  expect(decode(packed)).toBe(decode(plain))
  expect(packed.bytes.length).toBeLessThan(plain.bytes.length / 4)
  const encodings = ['gzip', 'br;q=0, gzip', '', 'gzip;q=0', 'br']
  const found = await Promise.all(
    encodings.map(async (one) => (await get('/', one)).headers['content-encoding']),
  )
  expect(found).toEqual(['gzip', 'gzip', undefined, undefined, 'br'])
  expect((await get('/healthz')).headers['content-encoding']).toBeUndefined()
})

test('an asset requested with the hash of another release is not cached', async () => {
  const { headers } = await get('/assets/shop-000000000000.css')
  expect(headers['cache-control']).toBe('no-cache')
})

describe('with a menu, a welcome, price notes and legal pages', () => {
  beforeAll(async () => {
    const { app } = shop
    await configure(app)
    for (const [handle, json] of Object.entries(sampleCollections))
      await put(app, `collections/${handle}`, json)
    await put(app, 'home', sampleHome)
    const written = legalPageKinds.map((name) => ({ name, title: legalPageLabels[name], text: name }))
    await app.node.content.replacePages(written, 0)
    const pages = Object.fromEntries(legalPageKinds.map((kind) => [kind, kind]))
    await app.node.settings.write(legalSetting, { ...legalSetting.initial, pages }, 0)
  })

  test.each(Object.entries(presets))(
    'each first visit transfers less than 70 kB without images in the preset %s',
    async (_, style) => {
      await publishTheme(shop.app, { ...style, darkMode: true, announcement: { text: 'Free shipping' } })
      for (const pagePath of [...pagePaths, '/collections/living']) {
        const text = await expectFirstVisit(pagePath, 70_000)
        for (const path of ['/collections/gifts', '/pages/imprint', '/withdraw'])
          expect(text).toContain(`href="${path}"`)
      }
    },
  )
})
