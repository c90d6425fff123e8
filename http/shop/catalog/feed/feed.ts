/** The product feed for Google Merchant Center: RSS 2.0, streamed from the local replica of the catalog. */

import { Readable, pipeline } from 'node:stream'
import { setImmediate } from 'node:timers/promises'
import { createGzip } from 'node:zlib'
import type { Context } from 'hono'
import { KeyedMutex } from '../../../../node/util/keyed-mutex.ts'
import type { AppContext } from '../../../core/context.ts'
import { readHeader } from '../../../core/routes/input.ts'
import { publicFile } from '../../../core/routes/page.ts'
import { acceptsEncoding } from '../../../core/server/compression.ts'
import { getBaseUrl } from '../storefront/sitemap.ts'
import { escapeXml, renderItems } from './items.ts'

/** The path of the product feed. */
export const feedPath = '/feeds/google.xml'

/** A step ends when it has read and written this many characters, which takes a few milliseconds. */
const stepLengthMax = 100_000
/** The characters that reading a product, and each of its variants, counts for besides its description. */
const readLength = { product: 500, variant: 100 }

/** Renders the feed in steps of bounded work. A step over products that are not for sale is empty. */
function* renderSteps(shop: AppContext, base: string): Generator<string> {
  const { name, description = '' } = shop.branding.brand
  let text = `<?xml version="1.0" encoding="UTF-8"?>
<rss version="2.0" xmlns:g="http://base.google.com/ns/1.0"><channel>
<title>${escapeXml(name)}</title><link>${escapeXml(base)}/</link>
<description>${escapeXml(description || name)}</description>\n`
  let read = 0
  function* endStepIfFull(): Generator<string> {
    if (read + text.length < stepLengthMax) return
    yield text
    text = ''
    read = 0
  }
  for (const product of shop.node.catalog.allProducts()) {
    read += readLength.product + readLength.variant * product.variants.length + product.description.length
    yield* endStepIfFull()
    if (product.status !== 'active') continue
    for (const item of renderItems(shop, product, base)) {
      text += item
      yield* endStepIfFull()
    }
  }
  yield `${text}</channel></rss>\n`
}

/** All downloads from a node together take one step per event loop tick. */
const turns = new KeyedMutex<AppContext['node']>()

async function waitForTurn({ node }: AppContext): Promise<void> {
  using _lock = await turns.lock(node)
  await setImmediate()
}

async function* streamFeed(shop: AppContext, base: string): AsyncGenerator<Uint8Array> {
  await waitForTurn(shop)
  for (const text of renderSteps(shop, base)) {
    if (text !== '') yield Buffer.from(text)
    await waitForTurn(shop)
  }
}

/**
 * Compresses on the thread pool. `pipeline` passes an error of either side on to the other, so its callback
 * has nothing to do.
 */
async function* gzip(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield* pipeline(Readable.from(chunks, { highWaterMark: 1 }), createGzip({ level: 3 }), () => {})
}

function respond(shop: AppContext, context: Context): Response {
  const isCompressed = acceptsEncoding(readHeader(context, 'accept-encoding') ?? '', 'gzip')
  const chunks = streamFeed(shop, getBaseUrl(shop, context))
  const body =
    context.req.method === 'HEAD' ? null : ReadableStream.from(isCompressed ? gzip(chunks) : chunks)
  return shop.responses.raw(body, 200, {
    'Content-Type': 'application/xml; charset=utf-8',
    Vary: 'Accept-Encoding',
    ...(isCompressed ? { 'Content-Encoding': 'gzip' } : {}),
  })
}

/**
 * The product feed. It is rendered after its handler has returned, so downloads are counted instead of timed.
 */
export const productFeed = publicFile(
  feedPath,
  { cost: { budget: 'files', ms: 1, counts: 'feeds' }, cacheControl: 'public, max-age=300' },
  respond,
)
