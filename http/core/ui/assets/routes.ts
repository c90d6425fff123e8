import { SoukError } from '../../../../node/util/errors.ts'
import { readHeader } from '../../routes/input.ts'
import { publicFile } from '../../routes/page.ts'
import { isUnchanged } from '../../routes/versions.ts'
import { costs } from '../../server/rate-limits/costs.ts'

/** The CSP for SVG files, which the merchant may have uploaded. It blocks scripts even if the file is opened directly. */
const svgPolicy = "default-src 'none'; style-src 'unsafe-inline'; sandbox"

/** Serves the assets, with ETags and compression. Their caching depends on the hash in the URL. */
export const assetRoute = publicFile('/assets/:name', { cost: costs.file }, async (shop, context) => {
  const found = shop.assets.find(context.req.param('name') ?? '')
  if (found === null) throw new SoukError('not-found', 'there is no such file')
  const { asset, cacheControl } = found
  const encoding = asset.encodingFor(readHeader(context, 'accept-encoding'))
  const etag = `"${asset.hash}${encoding === null ? '' : `-${encoding}`}"`
  const headers = {
    ETag: etag,
    'Cache-Control': cacheControl,
    Vary: 'Accept-Encoding',
    'X-Content-Type-Options': 'nosniff',
    ...(asset.type === 'image/svg+xml' ? { 'Content-Security-Policy': svgPolicy } : {}),
    // Lets the service worker control all pages, not only those under /assets.
    'Service-Worker-Allowed': '/',
  }
  if (isUnchanged(context, etag)) return shop.responses.empty(304, headers)
  const typed = { ...headers, 'Content-Type': asset.type }
  if (encoding === null) return shop.responses.raw(asset.bytes, 200, typed)
  return shop.responses.raw(await asset.compress(encoding), 200, { ...typed, 'Content-Encoding': encoding })
})
