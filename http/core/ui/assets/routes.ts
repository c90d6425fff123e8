import type { AppContext } from '#http/core/context.ts'
import { listLanguages } from '#http/core/languages.ts'
import { sharedFile } from '#http/core/routes/shared.ts'
import type { Encoding } from '#http/core/server/compression.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { requireFound } from '#util/errors.ts'
import type { Assets } from './assets.ts'
import { waitingPage } from './waiting-page.ts'

/**
 * The CSP for SVG files, which the merchant may have uploaded. It blocks scripts even if the file is opened
 * directly.
 */
const svgPolicy = "default-src 'none'; style-src 'unsafe-inline'; sandbox"

/**
 * Returns an asset in the best encoding that the client accepts.
 * @throws `not-found`
 */
export async function readAsset(assets: Assets, name: string, accepted: Encoding | null) {
  const found = requireFound(assets.find(name), 'there is no such file')
  const { asset, cacheControl } = found
  const encoding = asset.isCompressible ? accepted : null
  const headers = {
    ETag: `"${asset.hash}${encoding === null ? '' : `-${encoding}`}"`,
    'Cache-Control': cacheControl,
    Vary: 'Accept-Encoding',
    ...(asset.type === 'image/svg+xml' && { 'Content-Security-Policy': svgPolicy }),
    // Lets the service worker control all pages, not only those under /assets.
    ...(name.startsWith('worker') && { 'Service-Worker-Allowed': '/' }),
  }
  const body = encoding === null ? asset.bytes : await asset.compress(encoding)
  return { type: asset.type, body, encoding, headers }
}

/**
 * Returns the service worker with a waiting page for each of the `languages`. These pages are added here and
 * not in `Assets`, so that a changed translation does not rebuild all assets and render all pages again.
 */
async function readTranslatedWorker(assets: Assets, languages: readonly AppContext[]) {
  const pages = languages.map(({ i18n, branding }) => [i18n.toPath('/'), waitingPage(branding)])
  const { type, body, headers } = await readAsset(assets, 'worker.js', null)
  const { ETag: _etag, ...others } = headers
  const added = `translatedPages.push(...${JSON.stringify(pages)})`
  return { type, body: `${Buffer.from(body).toString()}\n${added}`, headers: others }
}

/** Serves the assets, with ETags and compression. Their caching depends on the hash in the URL. */
export const assetRoute = sharedFile(
  '/assets/:name',
  { cost: costs.file },
  (shop, { name = '' }, accepted) => {
    const languages = name === 'worker.js' ? listLanguages(shop).slice(1) : []
    return languages.length > 0
      ? readTranslatedWorker(shop.assets, languages)
      : readAsset(shop.assets, name, accepted)
  },
)
