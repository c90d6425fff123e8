import { z } from 'zod'
import { isCountry } from '#util/countries.ts'
import { skuSchema, text, variantIdSchema } from '#util/id-schemas.ts'
import type { VariantId } from '#util/ids.ts'
import { metadataPatchSchema, metadataSchema } from '#util/metadata.ts'
import { currencySchema, type Money, catalogAmountSchema } from '#util/money.ts'
import { measurementSchema } from './unit-price.ts'

/** Maximum variants of one product, as at Shopify. */
export const variantsMax = 2_048
/** Maximum weight of a variant: 1,000 metric tons. */
export const weightGramsMax = 1_000_000_000

const priceSchema = z.object({ amount: catalogAmountSchema, currency: currencySchema })

/** Maximum entries of a variant's price history. */
export const pastPricesMax = 8
export const priceHistorySchema = z.array(z.tuple([priceSchema.shape.amount, z.int()])).max(pastPricesMax)
/**
 * A variant's past prices in minor units, each with the Unix time until which it was offered. Both the times
 * and the prices ascend.
 */
export type PriceHistory = [amount: number, untilSeconds: number][]

export const taxClassSchema = text().min(1).max(60)

/** The id of a shipping class, such as `bulky`. */
export const shippingClassIdSchema = text().regex(
  /^[a-z0-9][a-z0-9-]{0,59}$/,
  'must be the id of a shipping class, such as bulky',
)

const instantSchema = z.iso.datetime({ precision: 3 })

/**
 * A sale that has not begun. At `startsAt`, the sale's `price` becomes the variant's price, and `endsAt`
 * becomes its `saleEndsAt`.
 */
const scheduledSaleSchema = z.object({
  price: priceSchema,
  startsAt: instantSchema,
  endsAt: instantSchema.nullable(),
})

const noCountry = 'must be a two-letter country code, such as DE'

/**
 * The fields that say how and when a variant can be delivered. A variant lacks them until they are set, null
 * removes them, and a change that does not name them keeps them.
 */
export const deliveryFields = {
  /** The Harmonized System's six digits, with any national digits. Dots and spaces are removed. */
  customsCode: text()
    .overwrite((code) => code.replace(/[.\s]/g, ''))
    .regex(/^(?:\d{6}|\d{8,14})$/, 'must have 6 digits, or 8 to 14, such as 610910'),
  originCountry: text()
    .regex(/^[A-Za-z]{2}$/, noCountry)
    .toUpperCase()
    .refine(isCountry, noCountry),
  /** Before this day, the variant is sold as a pre-order. See `findRelease`. */
  releaseDate: z.iso.date(),
  /** Limits the methods and countries by which the variant is shipped. It counts only with `requiresShipping`. */
  shippingClass: shippingClassIdSchema,
}
/** The names of the `deliveryFields`. */
export const deliveryNames = Object.keys(deliveryFields) as (keyof typeof deliveryFields)[]

/**
 * A variant's fields, in the order in which they are stored and hashed. CONTRIBUTING.md has the recipe for a
 * new field.
 */
export const variantSchema = z.object({
  id: variantIdSchema,
  sku: skuSchema.nullable(),
  title: text().max(500),
  options: z.record(text().max(255), text().max(255)),
  price: priceSchema,
  /** The former price. Pages show it only if it is higher than `price`. */
  compareAtPrice: priceSchema.nullable(),
  /** When the sale ends, in UTC. The compare-at price then becomes the price again. */
  saleEndsAt: instantSchema.nullable(),
  /** The URL of the variant's own image. It need not be among the product's images. */
  image: text().min(1).max(2_000).nullable(),
  barcode: text().min(1).max(255).nullable(),
  weightGrams: z.int().min(0).max(weightGramsMax).nullable(),
  taxable: z.boolean(),
  requiresShipping: z.boolean(),
  /** Selects among the shop's tax rates. Null for the standard rate. */
  taxClass: taxClassSchema.nullable(),
  /** Null for a variant without a unit price. */
  unitPriceMeasurement: measurementSchema.nullable(),
  scheduledSale: scheduledSaleSchema.optional(),
  /** What one unit costs the shop, without tax. */
  cost: priceSchema.optional(),
  metadata: metadataSchema.optional(),
  /**
   * The lowest price in the 30 days before the current reduction. The state machine sets it, if the variant
   * had a price then.
   */
  priorPrice: priceSchema.optional(),
  /**
   * When the reduction with this `priorPrice` began, which decides the exchange rates that count for it. The
   * state machine sets it only if the shop has further currencies, so without it every rate counts.
   */
  reducedAt: instantSchema.optional(),
  ...z.object(deliveryFields).partial().shape,
})
/** A purchasable variant of a product. Carts and orders refer to its `id`. */
export type Variant = z.infer<typeof variantSchema>

export const variantPatchSchema = variantSchema
  .omit({ priorPrice: true, reducedAt: true })
  .extend({
    metadata: metadataPatchSchema,
    scheduledSale: scheduledSaleSchema.nullable(),
    cost: priceSchema.nullable(),
    customsCode: deliveryFields.customsCode.nullable(),
    originCountry: deliveryFields.originCountry.nullable(),
    releaseDate: deliveryFields.releaseDate.nullable(),
    shippingClass: deliveryFields.shippingClass.nullable(),
  })
  .partial()
/** A variant in a product change. Without an `id`, `matchVariants` decides which variant it is. */
export type VariantPatch = z.infer<typeof variantPatchSchema>

type WithoutDefault =
  | 'id'
  | 'sku'
  | 'title'
  | 'options'
  | 'price'
  | 'scheduledSale'
  | 'cost'
  | 'metadata'
  | 'priorPrice'
  | 'reducedAt'
  | keyof typeof deliveryFields
/**
 * The defaults of a variant's fields. A default never changes, because stored variants omit the fields that
 * have their defaults.
 */
export const variantDefaults = {
  compareAtPrice: null,
  saleEndsAt: null,
  image: null,
  barcode: null,
  weightGrams: null,
  taxable: true,
  requiresShipping: true,
  taxClass: null,
  unitPriceMeasurement: null,
} as const satisfies Required<Omit<Variant, WithoutDefault>>

/** Returns the id of the shipping class that counts for a variant. A download has none. */
export function getShippingClass(
  variant: Pick<Variant, 'requiresShipping' | 'shippingClass'>,
): string | undefined {
  return variant.requiresShipping ? variant.shippingClass : undefined
}

/** Returns a variant's compare-at price if that is higher than its current price. Otherwise returns null. */
export function findFormerPrice({ price, compareAtPrice }: Variant): Money | null {
  return compareAtPrice !== null && compareAtPrice.amount > price.amount ? compareAtPrice : null
}

/**
 * Returns whether a variant is reduced and its compare-at price is higher than its prior price (the lowest
 * price in the 30 days before the reduction), or it has no prior price.
 */
export function exceedsPriorPrice(variant: Variant): boolean {
  return (findFormerPrice(variant)?.amount ?? 0) > (variant.priorPrice?.amount ?? 0)
}

type HasCosts = { readonly variants: readonly Pick<Variant, 'id' | 'cost'>[] }

/**
 * Returns the variants of `before` whose cost a change replaces, removes, or deletes with the variant. Either
 * product is null if it does not exist.
 */
export function listReplacedCosts(before: HasCosts | null, after: HasCosts | null): HasCosts['variants'] {
  const costed = before?.variants.filter(({ cost }) => cost) ?? []
  if (costed.length === 0) return costed
  const amounts = new Map(after?.variants.map(({ id, cost }) => [id, cost?.amount]))
  return costed.filter(({ id, cost }) => amounts.get(id) !== cost!.amount)
}

/** Returns a variant's SKU, or else its option values, title or id. */
export function findVariantName({ id, sku, title, options = {} }: VariantPatch): string | undefined {
  return [sku, Object.values(options).join(' / '), title, id].find(Boolean) ?? undefined
}

/** Returns a name for a variant in a message. */
export function describeVariant(variant: VariantPatch): string {
  return findVariantName(variant) ?? 'without a name'
}

/** Shopify's placeholder title for a product's only variant. It is hidden from shoppers. */
export const singleVariantTitle = 'Default Title'

/** Returns a variant's default title: its option values, or Shopify's title for a variant without options. */
export function variantTitle(options: Variant['options']): string {
  const values = Object.values(options)
  if (values.length === 0) return singleVariantTitle
  // Truncation must not leave a lone surrogate.
  return values
    .join(' / ')
    .slice(0, 500)
    .replace(/\p{Cs}$/u, '')
}

/**
 * Returns the id of the `count`th variant that a catalog version creates. `atMs` is when the version was
 * proposed.
 *
 * Ids ascend, which keeps index writes sequential. They contain the time so that they can't collide with ids
 * imported from another shop, or with ids that were issued before a restore to an older backup.
 */
export function formatVariantId(atMs: number, version: number, count: number): VariantId {
  const time = Math.floor(atMs).toString(36).padStart(9, '0')
  return `var_${time}_${version.toString(36)}_${count.toString(36)}` as VariantId
}

/** The fields that name a variant in a line of a cart or an order: its id, and the merchant's SKU. */
export const variantReferenceShape = { variant: variantIdSchema, sku: skuSchema.nullable() }
