/** The metadata of a page for search engines and messengers. */
import { html, raw } from 'hono/html'
import type { Product } from '../../node/catalog/product.ts'
import { formatPrice } from '../kit/price.ts'
import type { Shop } from '../shop.ts'
import { queryText } from './format.ts'
import { imageUrl } from './picture.ts'
import type { Html, View } from './layout.ts'

/** Search engines show no more of a description. */
const descriptionLengthMax = 160
/** As much of a product's description is looked at. */
const lookedAtMax = 2_000
const entities: { readonly [name: string]: string } = { amp: '&', lt: '<', gt: '>', quot: '"', nbsp: ' ' }

/** The beginning of an HTML text as plain text. */
export function plainText(text: string): string {
  const plain = text
    .slice(0, lookedAtMax)
    .replace(/<(script|style)\b[\s\S]*?(<\/\1>|$)/gi, ' ')
    .replace(/<\/?(a|b|strong|i|em|u|s|span|code)\b[^>]*(>|$)/gi, '')
    .replace(/<[^>]*(>|$)/g, ' ')
    .replace(/&(\w{2,4});/g, (entity, name: string) => entities[name] ?? entity)
    .replace(/\s+/g, ' ')
    .trim()
  if (plain.length <= descriptionLengthMax) return plain
  const cut = plain.slice(0, descriptionLengthMax)
  return `${cut.slice(0, Math.max(cut.lastIndexOf(' '), descriptionLengthMax / 2))}…`
}

/** For a page that search engines should forget. */
export const unlisted = html`<meta name="robots" content="noindex" />`

/** Absolute addresses need the address of the shop (--public-url). */
export function searchHead(shop: Shop, view: View): Html {
  const { publicUrl, look } = shop
  const { title, canonical, product } = view
  if (canonical === undefined) return unlisted
  const { name } = look.brand
  const own = product === undefined ? '' : plainText(product.description)
  const description = view.description ?? (own === '' ? (look.brand.description ?? '') : own)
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
          ${property('url', `${publicUrl}${canonical}`)}
          ${property('image', new URL(pictureOf(product) ?? shop.assets.logoUrl(), publicUrl).href)}`
  }
  ${product === undefined ? '' : dataOf(shop, product)}`
}

function pictureOf(product: Product | undefined): string | null {
  return product === undefined ? null : imageUrl(product.images[0]?.src, product.title)
}

/** A block of data, which no browser runs. */
function data(value: object): Html {
  const text = JSON.stringify({ '@context': 'https://schema.org', ...value }).replaceAll('<', '\\u003c')
  return html`<script type="application/ld+json">
    ${raw(text)}
  </script>`
}

/** Price and availability (schema.org), and the way to the product. */
function dataOf(shop: Shop, product: Product): Html {
  const base = shop.publicUrl ?? ''
  const { title, category, vendor, images, variants } = product
  const path = `/products/${encodeURIComponent(product.handle)}`
  const offers = variants.map(({ sku, price }) => ({
    '@type': 'Offer',
    sku,
    price: formatPrice(price.amount, shop.replica.catalog.currency().digits),
    priceCurrency: price.currency,
    availability: 'https://schema.org/InStock',
    url: base + path,
  }))
  const way = [
    { name: shop.look.brand.name, item: `${base}/` },
    ...(category === '' ? [] : [{ name: category, item: `${base}/${queryText({ category })}` }]),
    { name: title, item: base + path },
  ]
  const pictures = images.length === 0 ? [pictureOf(product)] : images.map(({ src }) => imageUrl(src, title))
  return html`${data({
    '@type': 'Product',
    name: title,
    description: plainText(product.description),
    image: pictures.map((picture) => (picture?.startsWith('/') === true ? base + picture : picture)),
    ...(vendor === '' ? {} : { brand: { '@type': 'Brand', name: vendor } }),
    offers,
  })}
  ${data({
    '@type': 'BreadcrumbList',
    itemListElement: way.map((step, index) => ({ '@type': 'ListItem', position: index + 1, ...step })),
  })}`
}
