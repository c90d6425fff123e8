/** Serves the files that pages name. */
import { Fault } from '../../node/kit/faults.ts'
import { isUnchanged } from '../catalog/routes.ts'
import { headerOf } from '../kit/input.ts'
import { serve } from '../requests.ts'
import type { Shop } from '../shop.ts'

/** For drawings that may be the merchant's: scripts in them never run, also when somebody opens one by itself. */
const harmless = "default-src 'none'; style-src 'unsafe-inline'; sandbox"

export function assetRoutes(shop: Shop): void {
  serve(shop, 'get', '/assets/:name', async (context) => {
    const found = shop.assets.find(context.req.param('name') ?? '')
    if (found === null) throw new Fault('not-found', 'there is no such file')
    const { asset, cacheControl } = found
    const encoding = asset.encodingFor(headerOf(context, 'accept-encoding'))
    const etag = `"${asset.hash}${encoding === null ? '' : `-${encoding}`}"`
    const headers = {
      ETag: etag,
      'Cache-Control': cacheControl,
      Vary: 'Accept-Encoding',
      'X-Content-Type-Options': 'nosniff',
      ...(asset.type === 'image/svg+xml' ? { 'Content-Security-Policy': harmless } : {}),
      // The worker handles all pages, not only those under /assets.
      'Service-Worker-Allowed': '/',
    }
    if (isUnchanged(context, etag)) return shop.answers.empty(304, headers)
    const typed = { ...headers, 'Content-Type': asset.type }
    if (encoding === null) return shop.answers.raw(asset.bytes, 200, typed)
    return shop.answers.raw(await asset.packed(encoding), 200, { ...typed, 'Content-Encoding': encoding })
  })
}
