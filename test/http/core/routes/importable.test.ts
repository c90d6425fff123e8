/** An export that its import would refuse is refused with advice, and comes in parts. */

import { Hono } from 'hono'
import { expect, test, vi } from 'vitest'
import { rowSizeBytesMax } from '#features/imports/catalog-export.ts'
import type { AppContext } from '#http/core/context.ts'
import { sendImportable } from '#http/core/routes/importable.ts'
import { ResponseFactory, type ExportPart } from '#http/core/routes/responses.ts'
import { asAdmin, fetchFrom, shareStockedShop } from '#test/fixtures/shop.ts'

const getShop = shareStockedShop()

/** Exports a header and `count` lines of up to 8 bytes. An error becomes the text of the response. */
async function download(count: number, sizeBytesMax: number, query = ''): Promise<string> {
  const shop = { responses: new ResponseFactory(getShop().app.node) } as AppContext
  const read = (): AsyncIterable<ExportPart> =>
    ReadableStream.from(['header\n', ...Array.from({ length: count }, (_, at) => toRecord(`id${at}`))])
  const app = new Hono()
    .get('/', (context) =>
      sendImportable({ shop, context }, { stem: 'a', format: 'csv', read, sizeBytesMax }),
    )
    .onError((error) => new Response(error.message))
  return await (await app.request(`/${query}`)).text()
}
const toRecord = (id: string): ExportPart => ({ id, format: () => `${id}\n` })

test('a file of exactly the import’s size is sent, and a larger file is refused', async () => {
  const { length } = await download(1_000, Infinity)
  expect(await download(1_000, length)).toHaveLength(length)
  expect(await download(1_000, length - 1)).toContain('export 2 parts instead')
})

test.for([
  ['once', 1, 1],
  ['twice if it is too large to keep', 17, 2],
] as const)('an export is made %s', async ([_title, mebibytes, times]) => {
  const shop = { responses: new ResponseFactory(getShop().app.node) } as AppContext
  const lines = Array.from({ length: mebibytes }, (_, at) => `${at}`.padEnd(2 ** 20 - 1, 'x') + '\n')
  const read = vi.fn<() => AsyncIterable<string>>(() => ReadableStream.from(lines))
  const app = new Hono().get('/', (context) =>
    sendImportable({ shop, context }, { stem: 'a', format: 'csv', read }),
  )
  const response = await app.request('/')
  expect(response.headers.get('content-type')).toBe('text/csv; charset=utf-8')
  expect((await response.text()) === lines.join('')).toBe(true)
  expect(read).toHaveBeenCalledTimes(times)
})

test('the advised parts fit, each has the header, and together they have each record once', async () => {
  const parts = Number(/part=1-of-(\d+)/.exec(await download(1_000, 2_000))![1])
  const ids: string[] = []
  for (let number = 1; number <= parts; number += 1) {
    const [header, ...lines] = (await download(1_000, 2_000, `?part=${number}-of-${parts}`))
      .trim()
      .split('\n')
    expect(header).toBe('header')
    ids.push(...lines)
  }
  expect(ids).toHaveLength(1_000)
  expect(new Set(ids).size).toBe(1_000)
})

test('the catalog can be exported in parts, and a part beyond the last is refused', async () => {
  const read = (part: string) =>
    fetchFrom(getShop().app, `/api/admin/export?format=jsonl&part=${part}`, { headers: asAdmin })
  const both = (await read('1-of-2')).text + (await read('2-of-2')).text
  expect(both.match(/(?<="handle":")\w+/g)?.toSorted()).toEqual(['lamp', 'secret', 'shirt'])
  expect((await read('3-of-2')).status).toBe(400)
})

test.for(['csv', 'jsonl'])(
  'as %s, the smallest product stays within the estimate of its size',
  async (format) => {
    const { app } = getShop()
    const stored = [...app.node.catalog.allProductJson()].find((json) => json.includes('"secret"'))!
    const { text } = await fetchFrom(app, `/api/admin/export?format=${format}`, { headers: asAdmin })
    const line = text.split('\n').find((one) => one.includes('secret'))!
    expect(line.length).toBeLessThan(2 * stored.length + rowSizeBytesMax)
  },
)
