/** The product feed for Google Merchant Center: RSS 2.0, streamed from the local replica of the catalog. */

import type { Context } from 'hono'
import { defineService, type AppContext } from '#http/core/context.ts'
import { inQueryCurrency } from '#http/core/currencies.ts'
import { readHeader } from '#http/core/routes/input.ts'
import { publicFile } from '#http/core/routes/page.ts'
import { acceptsEncoding } from '#http/core/server/compression.ts'
import { CacheBudget, cacheBudget } from '#util/cache-budget.ts'
import { notFound } from '#util/errors.ts'
import { joinGzip, toChunk, type Chunk } from './gzip.ts'
import { escapeXml } from './items.ts'
import { listFeedCurrencies } from './net-prices.ts'
import { FeedSegments } from './segments.ts'

/** The path of the product feed. */
export const feedPath = '/feeds/google.xml'

/**
 * The memory that the caches of all feeds share. It is enough for 100,000 products with descriptions of 1,000
 * characters.
 */
const feedsBudget = new CacheBudget(64 * 2 ** 20, cacheBudget)

/** The cache of each language and currency, keyed by the path of the language's home page and the code. */
const getCaches = defineService(() => new Map<string, FeedSegments>())

function getSegments(shop: AppContext): FeedSegments {
  const key = shop.i18n.toPath('/') + (shop.currencyCode ?? '')
  return getCaches(shop).getOrInsertComputed(key, () => new FeedSegments(feedsBudget))
}

/**
 * Yields the feed as compressed chunks. The content depends only on the request's language and currency, so a
 * client can't bypass the cache and force the node to render it again.
 */
async function* readFeed(shop: AppContext): AsyncGenerator<Chunk> {
  const { name, description = '' } = shop.branding.brand
  yield toChunk(`<?xml version="1.0" encoding="UTF-8"?>
<rss version="2.0" xmlns:g="http://base.google.com/ns/1.0"><channel>
<title>${escapeXml(name)}</title><link>${escapeXml(shop.shopUrl + shop.i18n.toPath('/'))}</link>
<description>${escapeXml(description || name)}</description>\n`)
  yield* getSegments(shop).read(shop)
  yield toChunk('</channel></rss>\n')
}

async function* readPlainFeed(shop: AppContext): AsyncGenerator<Uint8Array> {
  const segments = getSegments(shop)
  for await (const chunk of readFeed(shop)) yield segments.getText(chunk)
}

function respond(base: AppContext, context: Context): Response {
  const shop = inQueryCurrency(base, context)
  if (!listFeedCurrencies(shop).includes(shop.currencyCode ?? shop.node.currency.get().code))
    throw notFound('this currency has no feed, because its prices include tax')
  const isCompressed = acceptsEncoding(readHeader(context, 'accept-encoding') ?? '', 'gzip')
  const parts = isCompressed ? joinGzip(readFeed(shop)) : readPlainFeed(shop)
  const body = context.req.method === 'HEAD' ? null : ReadableStream.from(parts)
  return shop.responses.raw(body, 200, {
    'Content-Type': 'application/xml; charset=utf-8',
    Vary: 'Accept-Encoding',
    // A new rate changes every price at once, so no cache may keep such a feed.
    ...(shop.currencyCode && { 'Cache-Control': 'no-cache' }),
    ...(isCompressed && { 'Content-Encoding': 'gzip' }),
  })
}

/**
 * The route of the product feed. It is rate-limited by the number of downloads. The usual limit on handler
 * time would not work, because the feed is streamed after the handler has returned.
 */
export const productFeed = publicFile(
  feedPath,
  {
    cost: { budget: 'files', ms: 1, counts: 'feeds' },
    cacheControl: 'public, max-age=300',
    isTranslated: true,
  },
  respond,
)
