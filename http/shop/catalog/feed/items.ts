/**
 * A product as items of Google's product data specification:
 * https://support.google.com/merchants/answer/7052112
 */

import type { AppContext, SharedContext } from '#http/core/context.ts'
import { getCurrency, nameCurrency } from '#http/core/currencies.ts'
import { listLanguages } from '#http/core/languages.ts'
import { plainText } from '#http/core/ui/description/plain-text.ts'
import { escapeHtml } from '#http/core/ui/format.ts'
import { formatPrice } from '#http/core/ui/i18n/price.ts'
import type { Translator } from '#http/core/ui/i18n/translator.ts'
import { findImageUrl, fullImageUrl } from '#http/core/ui/image.ts'
import { translateAttribute, withVendorAttributes } from '#http/shop/catalog/attributes.ts'
import { getBackorderDate, findPreorderDate } from '#http/shop/catalog/backorders.ts'
import { variantPath } from '#http/shop/catalog/paths.ts'
import { createPropertyLister, mapProperties } from '#http/shop/catalog/properties.ts'
import { toShownProduct } from '#http/shop/catalog/shown-prices.ts'
import { createPhotoFinder } from '#http/shop/catalog/storefront/gallery.ts'
import { toFeedId, toGtin } from '#http/shop/catalog/storefront/structured-data.ts'
import { translateProductTexts } from '#http/shop/catalog/titles.ts'
import { omitNamed, type Attribute } from '#node/shop/catalog/attributes.ts'
import { translateVariantTitle } from '#node/shop/catalog/line-title.ts'
import { fullTitle, type Product } from '#node/shop/catalog/product.ts'
import { convertMeasure, type Measure, type Unit } from '#node/shop/catalog/unit-price.ts'
import { findFormerPrice, getShippingClass, type Variant } from '#node/shop/catalog/variant.ts'
import type { OutOfStock } from '#node/shop/stock/stock.ts'
import type { Money } from '#util/money.ts'
import { toProductContext, toValueContext } from '#util/text-contexts.ts'
import { createAudienceFinder } from './audience.ts'
import { findExcludedCountry } from './net-prices.ts'

/** Google's limits, in characters. */
const lengthsMax: Readonly<Record<string, number>> = {
  title: 150,
  description: 5_000,
  brand: 70,
  product_type: 750,
  color: 100,
  size: 100,
  material: 200,
  pattern: 100,
  attribute_name: 140,
  attribute_value: 1_000,
}
const additionalImagesMax = 10

/**
 * Escapes text, and removes the characters that XML 1.0 forbids. One of them would make the whole feed
 * unreadable.
 */
export function escapeXml(text: string): string {
  return escapeHtml(text.replace(/\p{Cc}/gu, ' ').replace(/[\p{Cs}\ufffe\uffff]/gu, ''))
}

/** Renders an attribute, cut to its limit. An empty one is left out. */
function attribute(name: string, value: string | undefined): string {
  return value ? `<g:${name}>${escapeXml(value.slice(0, lengthsMax[name]))}</g:${name}>` : ''
}

/**
 * Returns an item's title, which joins the product's and the variant's title. If that is too long for Google,
 * it shortens the product's part, because the variant's part distinguishes the items.
 */
function formatTitle(title: string, variantTitle: string): string {
  const excess = fullTitle({ title, variantTitle }).length - lengthsMax['title']!
  const shortened = excess > 0 ? title.slice(0, Math.max(title.length - excess, 70)) : title
  return variantTitle === title ? title : fullTitle({ title: shortened, variantTitle })
}

const unitCodes: { readonly [unit in Unit]?: string } = { m3: 'cbm', m2: 'sqm', ft2: 'sqft', item: 'ct' }
const smallerUnits: { readonly [unit in Unit]?: Unit } = {
  kg: 'g',
  g: 'mg',
  m3: 'l',
  l: 'ml',
  cl: 'ml',
  m: 'cm',
}
const baseMeasures = /^(?:(?:1|2|4|8|10|100) \w+|75 cl|750 ml|50 kg|1000 kg)$/

/**
 * Formats a measure for Google, which accepts no millimeters and at most two decimals. So 1.234 kg becomes
 * `1234 g`.
 */
function formatMeasure(measure: Measure): string {
  const isTooPrecise = /\.\d{3}/.test(String(measure.value))
  const unit = measure.unit === 'mm' ? 'cm' : (isTooPrecise && smallerUnits[measure.unit]) || measure.unit
  return `${Number(convertMeasure(measure, unit).toFixed(2))} ${unitCodes[unit] ?? unit}`
}

/**
 * Renders a variant's unit pricing attributes. The base measure is omitted if Google doesn't support it, and
 * Google then chooses its own.
 */
function renderUnitPricing({ unitPriceMeasurement: measurement }: Variant): string {
  if (measurement === null) return ''
  const quantity = formatMeasure({ value: measurement.quantityValue, unit: measurement.quantityUnit })
  const base = formatMeasure({ value: measurement.referenceValue, unit: measurement.referenceUnit })
  return (
    attribute('unit_pricing_measure', quantity) +
    attribute('unit_pricing_base_measure', baseMeasures.test(base) ? base : '')
  )
}

function renderOffer(shop: SharedContext, variant: Variant): string {
  const money = ({ amount, currency }: Money): string =>
    `${formatPrice(amount, getCurrency(shop).digits)} ${currency}`
  const { price, barcode, weightGrams, requiresShipping } = variant
  const former = findFormerPrice(variant)
  return [
    attribute('price', money(former ?? price)),
    attribute('sale_price', former === null ? '' : money(price)),
    renderUnitPricing(variant),
    barcode ? attribute('gtin', toGtin(barcode)) : attribute('identifier_exists', 'no'),
    attribute('shipping_weight', requiresShipping && weightGrams ? `${weightGrams} g` : ''),
    attribute('shipping_label', getShippingClass(variant)),
  ].join('')
}

/**
 * Renders the period of a sale that has an end. Google fetches the feed only daily, so it must know the end
 * in advance. Google also requires a start, which isn't stored. The time of the product's last change is
 * used, because the sale was already running then.
 */
function renderSalePeriod({ updatedAt }: Product, variant: Variant): string {
  if (variant.saleEndsAt === null || findFormerPrice(variant) === null) return ''
  const times = [updatedAt, variant.saleEndsAt].map((time) => `${time.slice(0, 16)}Z`)
  return attribute('sale_price_effective_date', times.join('/'))
}

function renderAvailability(shop: SharedContext, variant: Variant, outOfStock: OutOfStock): string {
  const release = findPreorderDate(shop, variant)
  if (release)
    return attribute('availability', 'preorder') + attribute('availability_date', release.replace('.000', ''))
  const state = outOfStock.get(variant.id)
  if (state === 'backordered' && variant.requiresShipping)
    return attribute('availability', 'backorder') + attribute('availability_date', getBackorderDate(shop))
  return attribute('availability', state === 'sold-out' ? 'out_of_stock' : 'in_stock')
}

function renderDetail(i18n: Translator, detail: Attribute): string {
  const { name, values } = translateAttribute(i18n, detail)
  const content = attribute('attribute_name', name) + attribute('attribute_value', values.join(', '))
  return `<g:product_detail>${content}</g:product_detail>`
}

/**
 * Renders a variant's option values. An option without a matching Google attribute (such as `color` or
 * `size`) becomes a `product_detail`.
 */
function renderOptions(
  i18n: Translator,
  { options }: Variant,
  properties: ReadonlyMap<string, string>,
): string {
  const render = ([name, value]: [string, string]): string => {
    const property = properties.get(name)
    if (property === undefined && value !== '') return renderDetail(i18n, { name, values: [value] })
    return attribute(property ?? '', i18n.translate(value, toValueContext(name)))
  }
  return Object.entries(options).map(render).join('')
}

/** Returns the absolute URL of an image's largest size, or undefined if pages would show a placeholder. */
function toImageLink(src: string | undefined, base: string): string | undefined {
  if (src === undefined || findImageUrl(src) === null) return undefined
  const url = fullImageUrl(src)
  return URL.parse(url.startsWith('/') ? base + url : url)?.href
}

/**
 * Returns a product with its vendor's attributes, and the functions that find what the feed says about each
 * variant. The name of a property also counts by its translations into the shop's languages.
 */
export function prepareProduct(shop: AppContext, stored: Product) {
  const product = withVendorAttributes(shop.node, stored)
  const properties = mapProperties(shop, product, (name) =>
    listLanguages(shop).map((one) => one.i18n.translate(name, 'option')),
  )
  return {
    product,
    properties,
    listProperties: createPropertyLister(shop.i18n, product, properties),
    findGender: createAudienceFinder(shop, 'gender', product),
    findAgeGroup: createAudienceFinder(shop, 'age_group', product),
    findPhoto: createPhotoFinder(product),
  }
}

/** Renders one item per variant. `base` is the shop's URL. */
export function* renderItems(
  shop: AppContext,
  stored: Product,
  outOfStock: OutOfStock,
  base: string,
): Generator<string> {
  const { i18n } = shop
  const { product, properties, listProperties, findGender, findAgeGroup, findPhoto } = prepareProduct(
    shop,
    stored,
  )
  const { handle, vendor, category, variants, images } = product
  const { title, description, seoDescription } = translateProductTexts(i18n, product)
  const links = images.slice(0, additionalImagesMax + 1).flatMap(({ src }) => toImageLink(src, base) ?? [])
  const shared = [
    attribute('description', plainText(description, lengthsMax['description']) || seoDescription || title),
    attribute('item_group_id', variants.length === 1 ? '' : toFeedId(handle)),
    attribute('brand', vendor),
    attribute('product_type', i18n.translate(category, 'category')),
    attribute('condition', 'new'),
    attribute('shopping_ads_excluded_country', findExcludedCountry(shop, getCurrency(shop).code) ?? ''),
    // 53 is Google's category "Gift Cards & Certificates".
    attribute('google_product_category', product.isGiftCard ? '53' : ''),
  ].join('')
  const details = omitNamed(product.attributes, product.options)
    .map((detail) => renderDetail(i18n, detail))
    .join('')
  for (const variant of toShownProduct(shop, product).variants) {
    const image = toImageLink(findPhoto(variant)?.src, base) ?? links[0]
    const others = links.filter((link) => link !== image).slice(0, additionalImagesMax)
    const parts = [
      attribute('id', toFeedId(variant.id)),
      attribute('title', formatTitle(title, translateVariantTitle(i18n, variant, toProductContext(product)))),
      attribute('link', nameCurrency(shop, base + i18n.toPath(variantPath(product, variant)))),
      attribute('image_link', image),
      ...others.map((link) => attribute('additional_image_link', link)),
      shared,
      attribute('gender', findGender(variant.options) ?? ''),
      attribute('age_group', findAgeGroup(variant.options) ?? ''),
      ...listProperties(variant).map(([name, value]) => attribute(name, value)),
      details,
      renderAvailability(shop, variant, outOfStock),
      renderOffer(shop, variant),
      renderSalePeriod(product, variant),
      renderOptions(i18n, variant, properties),
    ]
    yield `<item>${parts.join('')}</item>\n`
  }
}
