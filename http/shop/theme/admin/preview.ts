/**
 * Shows staff the storefront's shared pages with the unpublished theme. Its links stay within the preview.
 */

import { html } from 'hono/html'
import { type AppContext, defineService, type SharedContext } from '#http/core/context.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { pathParameter } from '#http/core/routes/input.ts'
import { securityHeaders, seeOther } from '#http/core/routes/page.ts'
import type { SharedPage } from '#http/core/routes/shared.ts'
import { readAsset } from '#http/core/ui/assets/routes.ts'
import { narrowView, paragraph } from '#http/core/ui/components.ts'
import { getAdminLanguage, t } from '#http/core/ui/i18n/admin.ts'
import { pageHtml, type View } from '#http/core/ui/layouts/layout.ts'
import { storefrontLayout } from '#http/core/ui/layouts/storefront-layout.ts'
import { readDraft } from '#http/shop/theme/draft.ts'
import { isSoukError } from '#util/errors.ts'

const previewPath = '/admin/theme/preview'
const assetsPath = '/admin/theme/assets'

/**
 * The preview's headers allow framing at the same origin, which the editor needs. Any other script at this
 * origin could frame it too, so the policy forbids the preview to run scripts or submit forms.
 */
const previewHeaders = {
  'Content-Security-Policy':
    "default-src 'none'; style-src 'self'; font-src 'self'; img-src 'self' data: https: http:; " +
    "form-action 'none'; base-uri 'none'; frame-ancestors 'self'",
  'X-Frame-Options': 'SAMEORIGIN',
}

/** Returns the URL of the preview of a storefront path, which may have a query and a fragment. */
export function toPreviewHref(path: string, base = previewPath): string {
  const [page = '', fragment] = path.split('#')
  return `${base}?path=${encodeURIComponent(page)}${fragment === undefined ? '' : `#${fragment}`}`
}

type Draft = Pick<SharedContext, 'branding' | 'i18n' | 'assets'>
/** Caches the branding and assets of the latest draft, so that they are built only once. */
const getDrafts = defineService(() => new Map<string, Draft>())

function withDraft(shop: AppContext): SharedContext {
  const { changes, revision } = readDraft(shop)
  const drafts = getDrafts(shop)
  const draft = drafts.getOrInsertComputed(`${revision} ${shop.branding.revision()}`, () => {
    drafts.clear()
    const branding = shop.branding.withChanges(changes)
    return { branding, i18n: branding.i18n, assets: shop.assets.withLook(branding, assetsPath) }
  })
  return { ...shop, ...draft }
}

/**
 * Runs the handler of the public storefront page that serves a URL. Returns null if there is no such page, or
 * if its handler rejects the URL.
 */
async function runPage({ routes }: AppContext, shop: SharedContext, url: URL) {
  for (const { spec } of routes) {
    const match = 'handler' in spec ? new URLPattern({ pathname: spec.path }).exec(url.href) : null
    if (match === null) continue
    const { prepare, handler } = spec as SharedPage
    try {
      const groups = Object.entries(match.pathname.groups)
      const params = Object.fromEntries(groups.map(([name, value = '']) => [name, decodeURIComponent(value)]))
      const { searchParams } = url
      const queries = Object.fromEntries(
        Array.from(searchParams.keys(), (name) => [name, searchParams.getAll(name)]),
      )
      const visit = { shop, params, query: Object.fromEntries(searchParams), queries, isPreview: true }
      await prepare?.(visit)
      return handler(visit)
    } catch (error) {
      if (isSoukError(error) || error instanceof URIError) return null
      throw error
    }
  }
  return null
}

function unavailableView(): View {
  const text = t(
    'The preview shows the home page, products, collections and pages. This address is none of them.',
  )
  const { title, body } = narrowView(t('Not in the preview'), paragraph(text))
  return { title, body: html`<div lang="${getAdminLanguage()}">${body}</div>` }
}

/** Removes the scripts of a rendered page, and points its links into the preview. */
function confine(page: string, base: string): string {
  return page
    .replaceAll(/<script\b[^>]*\bsrc=[^>]*><\/script>/g, '')
    .replaceAll(
      /(<a\s[^>]*?href=")(\/(?!\/)[^"]*)/g,
      (_, start: string, href: string) => start + toPreviewHref(href.replaceAll('&amp;', '&'), base),
    )
}

/**
 * Shows the page that the query parameter `path` names, as `shop` renders it. By default, `shop` is the shop
 * with its unpublished theme.
 */
export async function showPreview(visit: AdminVisit, shop = withDraft(visit.shop)): Promise<Response> {
  const { shop: live, context } = visit
  const base = context.req.path
  const url = URL.parse(context.req.query('path') ?? '/', 'http://shop')
  const result = url && (await runPage(live, shop, url))
  const moved =
    url !== null && result === null
      ? await live.oldUrls?.findLocation(visit, url.pathname + url.search)
      : null
  if (moved?.startsWith('/')) return seeOther(live, toPreviewHref(moved, base))
  const view = result !== null && 'title' in result ? result : unavailableView()
  const page = await pageHtml(shop, view, storefrontLayout(shop, null, view))
  return live.responses.html(confine(page.toString(), base), 200, { ...securityHeaders, ...previewHeaders })
}

async function showAsset({ shop, context }: AdminVisit): Promise<Response> {
  const { type, body, headers } = await readAsset(
    withDraft(shop).assets,
    pathParameter(context, 'name'),
    null,
  )
  const cacheControl = headers['Cache-Control'].replace('public', 'private')
  return shop.responses.raw(body, 200, { ...headers, 'Content-Type': type, 'Cache-Control': cacheControl })
}

/** The routes of the preview and of its assets. */
export const previewPages = [
  adminPage('catalog:read').get(previewPath, showPreview),
  adminPage('catalog:read').get(`${assetsPath}/:name`, showAsset),
]
