/**
 * The schema.org data of the storefront's pages. A product is described as Google reads it for merchant
 * listings: https://developers.google.com/search/docs/appearance/structured-data/product-variants
 */

import { hash } from 'node:crypto'
import type { SharedContext } from '#http/core/context.ts'
import { getCurrency, nameCurrency } from '#http/core/currencies.ts'
import { collectionPath } from '#http/core/paths.ts'
import { plainText } from '#http/core/ui/description/plain-text.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import { toLastDay } from '#http/core/ui/i18n/days.ts'
import { formatPrice } from '#http/core/ui/i18n/price.ts'
import { fullImageUrl } from '#http/core/ui/image.ts'
import type { ListedProduct } from '#http/shop/catalog/actions.ts'
import { translateAttribute } from '#http/shop/catalog/attributes.ts'
import { findBackorderDate, findPreorderDate } from '#http/shop/catalog/backorders.ts'
import { productPath, variantPath } from '#http/shop/catalog/paths.ts'
import { createPropertyLister, mapProperties } from '#http/shop/catalog/properties.ts'
import { productData } from '#http/shop/catalog/slots.ts'
import { translateProductTexts, translateTitle } from '#http/shop/catalog/titles.ts'
import type { Attribute } from '#node/shop/catalog/attributes.ts'
import { translateVariantTitle } from '#node/shop/catalog/line-title.ts'
import { fullTitle, type Product } from '#node/shop/catalog/product.ts'
import type { Measurement, Unit } from '#node/shop/catalog/unit-price.ts'
import { findFormerPrice, type Variant } from '#node/shop/catalog/variant.ts'
import type { Collection } from '#node/shop/collections/collection.ts'
import { hasCheckDigit, readArticleNumber } from '#util/barcodes.js'
import type { Money } from '#util/money.ts'
import { toProductContext, toValueContext } from '#util/text-contexts.ts'
import { createPhotoFinder, listPhotos } from './gallery.ts'

/**
 * How many variants are described in full, besides the selected variant. The remaining variants are listed
 * only by URL, and their own pages describe them.
 */
const describedVariantsMax = 100
/** Google's limit for a product's description. */
const descriptionLengthMax = 5_000

/**
 * Matches the GTIN-13 prefixes that GS1 reserves for in-store or company use and for coupons. Google rejects
 * an item with such a barcode.
 */
const restrictedPrefix = /^(?:0[245]|2|9[89])/

/**
 * Returns a barcode as a GTIN-8, -12, -13 or -14, if its check digit is correct. It converts an ISBN-10 and a
 * UPC-E, and restores the zero that a spreadsheet program drops from a UPC.
 */
export function toGtin(barcode: string | null): string | undefined {
  const code = readArticleNumber(barcode ?? '')
  if (Number(code) === 0) return undefined
  const digits = code.length === 11 ? `0${code}` : code
  if (!/^(\d{8}|\d{12,14})$/.test(digits) || !hasCheckDigit(digits)) return undefined
  return restrictedPrefix.test(digits.padStart(14, '0').slice(1)) ? undefined : digits
}

/**
 * Returns the id by which Google knows a variant or product. Google allows 50 characters and recommends
 * ASCII, so any other id is replaced by its hash.
 */
export function toFeedId(id: string): string {
  return /^[\w.-]{1,50}$/.test(id) ? id : hash('sha256', id).slice(0, 32)
}

function toAbsolute({ publicUrl, i18n }: SharedContext, url: string): string {
  return url.startsWith('/') ? (publicUrl ?? '') + i18n.toPath(url) : url
}

/** The UN/CEFACT codes of the units. */
const unitCodes: { readonly [unit in Unit]: string } = {
  mg: 'MGM',
  g: 'GRM',
  kg: 'KGM',
  oz: 'ONZ',
  lb: 'LBR',
  ml: 'MLT',
  cl: 'CLT',
  l: 'LTR',
  m3: 'MTQ',
  floz: 'OZA',
  pt: 'PTL',
  qt: 'QTL',
  gal: 'GLL',
  mm: 'MMT',
  cm: 'CMT',
  m: 'MTR',
  in: 'INH',
  ft: 'FOT',
  yd: 'YRD',
  m2: 'MTK',
  ft2: 'FTK',
  item: 'C62',
}

function describeMeasure(value: number, unit: Unit): object {
  return { '@type': 'QuantitativeValue', value, unitCode: unitCodes[unit] }
}

/**
 * Describes the quantity that the price buys, such as 250 g, with the reference amount of the unit price,
 * such as 1 kg, nested in it.
 */
function describeQuantity(measurement: Measurement): object {
  const valueReference = describeMeasure(measurement.referenceValue, measurement.referenceUnit)
  return { ...describeMeasure(measurement.quantityValue, measurement.quantityUnit), valueReference }
}

function describeAvailability(shop: SharedContext, variant: Variant): object {
  const release = findPreorderDate(shop, variant)
  if (release) return { availability: 'https://schema.org/PreOrder', availabilityStarts: release }
  const date = findBackorderDate(shop, variant)
  if (date !== null) return { availability: 'https://schema.org/BackOrder', availabilityStarts: date }
  return {
    availability: `https://schema.org/${shop.node.stock.isSoldOut(variant.id) ? 'OutOfStock' : 'InStock'}`,
  }
}

function describeOffer(shop: SharedContext, variant: Variant, url: string): object {
  const describePrice = ({ amount, currency }: Money) => ({
    price: formatPrice(amount, getCurrency(shop).digits),
    priceCurrency: currency,
  })
  const former = findFormerPrice(variant)
  const { price, unitPriceMeasurement: measurement } = variant
  const specifications = [
    measurement && { ...describePrice(price), referenceQuantity: describeQuantity(measurement) },
    former && { priceType: 'https://schema.org/StrikethroughPrice', ...describePrice(former) },
  ]
    .filter((item) => item !== null)
    .map((one) => ({ '@type': 'UnitPriceSpecification', ...one }))
  return {
    '@type': 'Offer',
    url,
    ...describePrice(price),
    priceValidUntil: variant.saleEndsAt ? toLastDay(variant.saleEndsAt, shop.i18n.timeZone) : undefined,
    priceSpecification: specifications.length > 1 ? specifications : specifications[0],
    ...describeAvailability(shop, variant),
  }
}

function describeVariant(shop: SharedContext, product: Product, variant: Variant): object {
  const { id, barcode, weightGrams } = variant
  const url = toAbsolute(shop, variantPath(product, variant))
  return {
    '@type': 'Product',
    url,
    // Use the product feed's id as `sku`, because Google matches this field with the feed. The merchant's own
    // SKU is unsuitable: it is optional, may be repeated, and may change.
    sku: toFeedId(id),
    gtin: toGtin(barcode),
    weight: weightGrams ? describeMeasure(weightGrams, 'g') : undefined,
    offers: describeOffer(shop, variant, nameCurrency(shop, url)),
  }
}

function describeProperty({ i18n }: SharedContext, attribute: Attribute): object {
  const { name, values } = translateAttribute(i18n, attribute)
  return { '@type': 'PropertyValue', name, value: values.length === 1 ? values[0] : values }
}

function describeGroup(shop: SharedContext, product: Product, chosen: Variant): object {
  const { translate } = shop.i18n
  const properties = mapProperties(shop, { ...product, attributes: [] })
  const listProperties = createPropertyLister(shop.i18n, product, mapProperties(shop, product))
  const findPhoto = createPhotoFinder(product)
  const describeMember = (variant: Variant, index: number): object => {
    if (index >= describedVariantsMax && variant !== chosen)
      return { url: toAbsolute(shop, variantPath(product, variant)) }
    const others = Object.entries(variant.options).filter(([name]) => !properties.has(name))
    return {
      ...describeVariant(shop, product, variant),
      name: fullTitle({
        title: translateTitle(shop.i18n, product),
        variantTitle: translateVariantTitle(shop.i18n, variant, toProductContext(product)),
      }),
      image: toAbsolute(shop, fullImageUrl(findPhoto(variant)?.src)),
      ...Object.fromEntries(listProperties(variant)),
      ...Object.fromEntries(
        [...properties].map(([name, property]) => [
          property,
          translate(variant.options[name] ?? '', toValueContext(name)) || undefined,
        ]),
      ),
      additionalProperty:
        others.length === 0
          ? undefined
          : others.map(([name, value]) => describeProperty(shop, { name, values: [value] })),
    }
  }
  return {
    '@type': 'ProductGroup',
    url: toAbsolute(shop, productPath(product.handle)),
    productGroupID: toFeedId(product.handle),
    variesBy: product.options.map(({ name }) =>
      properties.has(name) ? `https://schema.org/${properties.get(name)}` : translate(name, 'option'),
    ),
    hasVariant: product.variants.map(describeMember),
  }
}

function toListItems(items: readonly object[]): object[] {
  return items.map((item, index) => ({ '@type': 'ListItem', position: index + 1, ...item }))
}

function describeBreadcrumbs(shop: SharedContext, below: readonly { name: string; path: string }[]): object {
  const steps = [{ name: shop.branding.brand.name, path: '/' }, ...below]
  const items = steps.map(({ name, path }) => ({ name, item: toAbsolute(shop, path) }))
  return { '@type': 'BreadcrumbList', itemListElement: toListItems(items) }
}

/** Returns a `ProductGroup`, or a `Product` if there is only one variant, and the `BreadcrumbList`. */
export function toStructuredData(shop: SharedContext, product: Product, chosen: Variant): object[] {
  const { handle, vendor, category, variants, attributes } = product
  const { title, description, seoDescription } = translateProductTexts(shop.i18n, product)
  const photos = listPhotos(product, chosen).map((photo) => photo.src)
  const added = productData.list(shop).flatMap(({ read }) => Object.entries(read(shop, product) ?? {}))
  const described = {
    ...Object.fromEntries(added),
    ...(variants.length === 1 ? describeVariant : describeGroup)(shop, product, chosen),
    ...(attributes.length > 0 && {
      ...Object.fromEntries(createPropertyLister(shop.i18n, product, mapProperties(shop, product))()),
      additionalProperty: attributes.map((attribute) => describeProperty(shop, attribute)),
    }),
    name: title,
    description: plainText(description, descriptionLengthMax) || seoDescription || undefined,
    image: (photos.length === 0 ? [undefined] : photos).map((src) => toAbsolute(shop, fullImageUrl(src))),
    brand: vendor === '' ? undefined : { '@type': 'Brand', name: vendor },
  }
  const categoryStep = {
    name: shop.i18n.translate(category, 'category'),
    path: `/products${toQueryString({ category })}`,
  }
  const steps = [...(category === '' ? [] : [categoryStep]), { name: title, path: productPath(handle) }]
  return [described, describeBreadcrumbs(shop, steps)]
}

/** Returns a `CollectionPage` that lists the shown products, and the `BreadcrumbList`. */
export function toCollectionData(
  shop: SharedContext,
  collection: Collection,
  shown: ListedProduct[],
): object[] {
  const { translate } = shop.i18n
  const { image } = collection
  const title = translate(collection.title, 'collection')
  const path = collectionPath(collection)
  const items = shown.map(({ product, variant }) => ({
    name: translateTitle(shop.i18n, product),
    url: toAbsolute(shop, productPath(product.handle, variant)),
  }))
  const page = {
    '@type': 'CollectionPage',
    name: title,
    url: toAbsolute(shop, path),
    description:
      plainText(translate(collection.description, 'collection'), descriptionLengthMax) || undefined,
    image: image ? toAbsolute(shop, fullImageUrl(image.src)) : undefined,
    mainEntity: { '@type': 'ItemList', itemListElement: toListItems(items) },
  }
  return [page, describeBreadcrumbs(shop, [{ name: title, path }])]
}

/**
 * Returns the `WebSite` and the `OnlineStore` of the home page, which give search engines the shop's name and
 * logo.
 */
export function toShopData(shop: SharedContext): object[] {
  const { name, description, logo } = shop.branding.brand
  const url = toAbsolute(shop, '/')
  const logoUrl = logo && toAbsolute(shop, shop.assets.logoUrl())
  return [
    { '@type': 'WebSite', name, url },
    { '@type': 'OnlineStore', name, url, description, logo: logoUrl },
  ]
}
