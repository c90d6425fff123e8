import { html, raw } from 'hono/html'
import type { SharedContext } from '#http/core/context.ts'
import type { Html, View } from './layout.ts'

/** The meta tag that keeps a page out of search indexes. */
export const noIndex = html`<meta name="robots" content="noindex" />`

/**
 * Renders a page's SEO and Open Graph tags. Tags that need absolute URLs are omitted without --public-url.
 */
export function seoHead(shop: SharedContext, view: View): Html {
  const { publicUrl, branding } = shop
  const { title, seoTitle, canonical, structuredData, isProduct = false } = view
  if (canonical === undefined || shop.node.isCopy()) return noIndex
  const { name } = branding.brand
  const description = view.description || (branding.brand.description ?? '')
  const image = view.image ?? shop.assets.logoUrl()
  const url = `${publicUrl}${shop.i18n.toPath(canonical)}`
  const property = (key: string, value: string): Html =>
    html`<meta property="og:${key}" content="${value}" />`
  return html`${description !== '' && html`<meta name="description" content="${description}" />`}
  ${property('site_name', name)} ${property('title', seoTitle || title)}
  ${property('type', isProduct ? 'product' : 'website')}
  ${description !== '' && property('description', description)}
  ${
    publicUrl !== null &&
    html`<link rel="canonical" href="${url}" /> ${property('url', url)}
      ${property('image', URL.parse(image, publicUrl)?.href ?? image)}`
  }
  ${structuredData?.map(jsonLd)}`
}

/** Renders a JSON-LD block. `<` is escaped, so that the data cannot close the script element. */
function jsonLd(value: object): Html {
  const text = JSON.stringify({ '@context': 'https://schema.org', ...value }).replaceAll('<', '\\u003c')
  return html`<script type="application/ld+json">
    ${raw(text)}
  </script>`
}
