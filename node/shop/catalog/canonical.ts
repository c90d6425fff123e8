import type { Money } from '#util/money.ts'
import type { ImageCopy, Product, StoredProduct } from './product.ts'
import type { PriceHistories } from './sales.ts'
import type { PriceHistory, Variant } from './variant.ts'

type StoredVariant = StoredProduct['variants'][number]

function copyMoney({ amount, currency }: Money): Money {
  return { amount, currency }
}

/** Sorts a variant's options in the product's option order, followed by unknown options by name. */
function canonicalOptions(
  options: Variant['options'],
  positions: ReadonlyMap<string, number>,
): { [name: string]: string } {
  const position = (name: string): number => positions.get(name) ?? positions.size
  const byPosition = (a: string, b: string): number =>
    position(a) - position(b) || (a < b ? -1 : a > b ? 1 : 0)
  return Object.fromEntries(
    Object.keys(options)
      .sort(byPosition)
      .map((name) => [name, options[name] ?? '']),
  )
}

function encodeVariant(
  variant: Variant,
  positions: ReadonlyMap<string, number>,
  history: PriceHistory | undefined,
): StoredVariant {
  const { id, sku, title, options, price, compareAtPrice } = variant
  const stored: StoredVariant = {
    id,
    sku,
    title,
    options: canonicalOptions(options, positions),
    price: copyMoney(price),
  }
  if (compareAtPrice !== null) stored.compareAtPrice = copyMoney(compareAtPrice)
  if (variant.saleEndsAt !== null) stored.saleEndsAt = variant.saleEndsAt
  if (variant.image !== null) stored.image = variant.image
  if (variant.barcode !== null) stored.barcode = variant.barcode
  if (variant.weightGrams !== null) stored.weightGrams = variant.weightGrams
  if (!variant.taxable) stored.taxable = false
  if (!variant.requiresShipping) stored.requiresShipping = false
  if (variant.taxClass !== null) stored.taxClass = variant.taxClass
  if (variant.unitPriceMeasurement !== null) {
    const { quantityValue, quantityUnit, referenceValue, referenceUnit } = variant.unitPriceMeasurement
    stored.unitPriceMeasurement = { quantityValue, quantityUnit, referenceValue, referenceUnit }
  }
  if (variant.scheduledSale !== undefined) {
    const { price: salePrice, startsAt, endsAt } = variant.scheduledSale
    stored.scheduledSale = { price: copyMoney(salePrice), startsAt, endsAt }
  }
  if (variant.metadata !== undefined) stored.metadata = variant.metadata
  if (variant.priorPrice !== undefined) stored.priorPrice = copyMoney(variant.priorPrice)
  if (history !== undefined) stored.priceHistory = history
  return stored
}

/**
 * Returns the canonical form of a product, whose JSON every node stores and hashes. Its keys have a fixed
 * order. It omits SEO texts and variant attributes that have their defaults, which keeps rows and broadcasts
 * small.
 */
export function encodeProduct(
  product: Product,
  imageCopies: readonly ImageCopy[] = [],
  histories?: PriceHistories,
): StoredProduct {
  const positions = new Map(product.options.map(({ name }, position) => [name, position]))
  const { seoTitle, seoDescription, metadata } = product
  return {
    handle: product.handle,
    title: product.title,
    description: product.description,
    vendor: product.vendor,
    category: product.category,
    tags: [...product.tags],
    images: product.images.map(({ src, alt, focalPoint: point }) => ({
      src,
      alt,
      ...(point && { focalPoint: { x: point.x, y: point.y } }),
    })),
    status: product.status,
    options: product.options.map(({ name, values }) => ({ name, values: [...values] })),
    variants: product.variants.map((variant) =>
      encodeVariant(variant, positions, histories?.get(variant.id)),
    ),
    ...(seoTitle === '' ? {} : { seoTitle }),
    ...(seoDescription === '' ? {} : { seoDescription }),
    ...(metadata === undefined ? {} : { metadata }),
    ...(imageCopies.length === 0 ? {} : { imageCopies: [...imageCopies] }),
    catalogVersion: product.catalogVersion,
    updatedAt: product.updatedAt,
  }
}

/** Returns the price histories of a stored product. */
export function readPriceHistories({ variants }: StoredProduct): PriceHistories {
  return new Map(variants.flatMap(({ id, priceHistory }) => (priceHistory ? [[id, priceHistory]] : [])))
}

function decodeVariant(stored: StoredVariant): Variant {
  const variant: Variant = {
    id: stored.id,
    sku: stored.sku,
    title: stored.title,
    options: stored.options,
    price: stored.price,
    compareAtPrice: stored.compareAtPrice ?? null,
    saleEndsAt: stored.saleEndsAt ?? null,
    image: stored.image ?? null,
    barcode: stored.barcode ?? null,
    weightGrams: stored.weightGrams ?? null,
    taxable: stored.taxable ?? true,
    requiresShipping: stored.requiresShipping ?? true,
    taxClass: stored.taxClass ?? null,
    unitPriceMeasurement: stored.unitPriceMeasurement ?? null,
  }
  if (stored.scheduledSale !== undefined) variant.scheduledSale = stored.scheduledSale
  if (stored.metadata !== undefined) variant.metadata = stored.metadata
  if (stored.priorPrice !== undefined) variant.priorPrice = stored.priorPrice
  return variant
}

/**
 * Returns a stored product with the fields that `encodeProduct` omits, and without its image copies and price
 * histories.
 */
export function decodeProduct(stored: StoredProduct): Product {
  const {
    seoTitle = '',
    seoDescription = '',
    imageCopies: _copies,
    catalogVersion,
    updatedAt,
    ...fields
  } = stored
  const variants = stored.variants.map(decodeVariant)
  return { ...fields, variants, seoTitle, seoDescription, catalogVersion, updatedAt }
}

/** Parses a product's stored JSON. */
export function parseProduct(text: string): Product {
  return decodeProduct(JSON.parse(text) as StoredProduct)
}

/** Converts a product's stored JSON to the JSON of a `Product`. */
export function expandProductJson(text: string): string {
  return JSON.stringify(parseProduct(text))
}

/**
 * Returns true if two canonical JSON texts are equal apart from `catalogVersion` and `updatedAt`, the last
 * two keys.
 */
export function haveSameContent(a: string, b: string): boolean {
  const stripStamps = (text: string): string => text.slice(0, text.lastIndexOf(',"catalogVersion":'))
  return stripStamps(a) === stripStamps(b)
}
