import { html, raw } from 'hono/html'
import type { Product } from '../../node/shop/catalog/product.ts'
import { formatPrice } from '../common/price.ts'
import type { AppContext } from '../context.ts'
import { plainText } from './description/plain-text.ts'
import { productPath, toQueryString } from './format.ts'
import { imageUrl } from './image.ts'
import type { Html, View } from './layout.ts'

/** The meta tag that keeps a page out of search indexes. */
export const noIndex = html`<meta name="robots" content="noindex" />`

/** Renders a page's SEO and Open Graph tags. Tags that need absolute URLs are omitted without --public-url. */
export function seoHead(shop: AppContext, view: View): Html {
  const { publicUrl, branding } = shop
  const { title, canonical, product } = view
  if (canonical === undefined) return noIndex
  const { name } = branding.brand
  const own = product === undefined ? '' : plainText(product.description)
  const description = view.description ?? (own === '' ? (branding.brand.description ?? '') : own)
  const image = product === undefined ? shop.assets.logoUrl() : imageUrl(product.images[0]?.src)
  const property = (key: string, value: string): Html =>
    html`<meta property="og:${key}" content="${value}" />`
  return html`${description === '' ? '' : html`<meta name="description" content="${description}" />`}
  ${property('site_name', name)} ${property('title', title)}
  ${property('type', product === undefined ? 'website' : 'product')}
  ${description === '' ? '' : property('description', description)}
  ${
    publicUrl === null
      ? ''
      : html`<link rel="canonical" href="${publicUrl}${canonical}" />
          ${property('url', `${publicUrl}${canonical}`)} ${property('image', new URL(image, publicUrl).href)}`
  }
  ${product === undefined ? '' : productJsonLd(shop, product)}`
}

/** Renders a JSON-LD block. `<` is escaped, so that the data cannot close the script element. */
function jsonLd(value: object): Html {
  const text = JSON.stringify({ '@context': 'https://schema.org', ...value }).replaceAll('<', '\\u003c')
  return html`<script type="application/ld+json">
    ${raw(text)}
  </script>`
}

/** Renders the schema.org Product and BreadcrumbList of a product. */
function productJsonLd(shop: AppContext, product: Product): Html {
  const base = shop.publicUrl ?? ''
  const { title, category, vendor, images, variants } = product
  const path = productPath(product.handle)
  const offers = variants.map(({ sku, price }) => ({
    '@type': 'Offer',
    sku: sku ?? undefined,
    price: formatPrice(price.amount, shop.node.catalog.currency().digits),
    priceCurrency: price.currency,
    availability: 'https://schema.org/InStock',
    url: base + path,
  }))
  const breadcrumbs = [
    { name: shop.branding.brand.name, item: `${base}/` },
    ...(category === '' ? [] : [{ name: category, item: `${base}/${toQueryString({ category })}` }]),
    { name: title, item: base + path },
  ]
  const urls = images.length === 0 ? [imageUrl(null)] : images.map(({ src }) => imageUrl(src))
  return html`${jsonLd({
    '@type': 'Product',
    name: title,
    description: plainText(product.description),
    image: urls.map((url) => (url.startsWith('/') ? base + url : url)),
    ...(vendor === '' ? {} : { brand: { '@type': 'Brand', name: vendor } }),
    offers,
  })}
  ${jsonLd({
    '@type': 'BreadcrumbList',
    itemListElement: breadcrumbs.map((step, index) => ({
      '@type': 'ListItem',
      position: index + 1,
      ...step,
    })),
  })}`
}
