/**
 * Converts between a product and its stored form. The schemas say which fields are stored, and in which
 * order.
 */

import { z } from 'zod'
import { selectFields, type FieldValues } from './fields.ts'
import {
  productDefaults,
  productFieldsSchema,
  storedProductSchema,
  storedVariantSchema,
  type ImageCopy,
  type Product,
  type StoredProduct,
} from './product.ts'
import type { PriceHistories } from './sales.ts'
import { variantDefaults, variantSchema, type Variant } from './variant.ts'

const defaultsBySchema = new Map<unknown, FieldValues>([
  [storedProductSchema, productDefaults],
  [storedVariantSchema, variantDefaults],
])

/**
 * Returns a function that copies a value of the schema. In the copy, each object has only the fields of its
 * schema, in the schema's order. Parsing would do the same, but would also throw if a stored value violates
 * a limit.
 *
 * The copy omits an optional field that has its default. It shares a list of strings with the original, so
 * that a comparison can skip the 20,000 values of a product's options by the list's identity.
 */
function createEncoder(schema: z.core.$ZodType): (value: unknown) => unknown {
  if (schema instanceof z.ZodArray && !(schema.element instanceof z.ZodString)) {
    const encode = createEncoder(schema.element)
    return (items) => (items as unknown[]).map(encode)
  }
  if (
    schema instanceof z.ZodOptional ||
    schema instanceof z.ZodNonOptional ||
    schema instanceof z.ZodNullable
  ) {
    const encode = createEncoder(schema.unwrap())
    return (value) => value && encode(value)
  }
  if (!(schema instanceof z.ZodObject)) return (value) => value
  const fields = Object.entries<z.ZodType>(schema.shape).map(([name, field]) => ({
    name,
    encode: createEncoder(field),
    omitted: field instanceof z.ZodOptional ? defaultsBySchema.get(schema)?.[name] : undefined,
  }))
  return (object) => {
    const copy: { [name: string]: unknown } = {}
    for (const { name, encode, omitted } of fields) {
      const value = (object as FieldValues)[name]
      // Compare a default such as `[]` by its content.
      const isOmitted = value === omitted || (omitted && JSON.stringify(value) === JSON.stringify(omitted))
      if (!isOmitted) copy[name] = encode(value)
    }
    return copy
  }
}

/** Copies a stored product, without the fields that this release doesn't know. */
export const encodeFields = createEncoder(storedProductSchema)

/**
 * Sorts a variant's options in the product's option order, followed by unknown options by name. Options that
 * are already sorted are not copied, so that a diff can skip them by their identity.
 */
function canonicalOptions(
  options: Variant['options'],
  positions: ReadonlyMap<string, number>,
): Variant['options'] {
  const position = (name: string): number => positions.get(name) ?? positions.size
  const byPosition = (a: string, b: string): number => position(a) - position(b) || (a < b ? -1 : 1)
  const names = Object.keys(options)
  const sorted = names.toSorted(byPosition)
  return sorted.every((name, at) => name === names[at])
    ? options
    : Object.fromEntries(sorted.map((name) => [name, options[name]!]))
}

/**
 * Returns the canonical form of a product, whose JSON every node stores and hashes. Its keys have a fixed
 * order. It omits the optional fields that have their defaults. That keeps rows and broadcasts small, and
 * keeps a product's hash the same when a release adds a field.
 */
export function encodeProduct(
  product: Product,
  imageCopies: readonly ImageCopy[] = [],
  histories?: PriceHistories,
): StoredProduct {
  const positions = new Map(product.options.map(({ name }, position) => [name, position]))
  const variants = product.variants.map((variant) => ({
    ...variant,
    options: canonicalOptions(variant.options, positions),
    priceHistory: histories?.get(variant.id),
  }))
  const copies = imageCopies.length === 0 ? undefined : imageCopies
  // The handle is the first key, although the schema lists it later.
  const first = { handle: product.handle }
  return { ...first, ...(encodeFields({ ...product, variants, imageCopies: copies }) as StoredProduct) }
}

/** Returns the price histories of a stored product. */
export function readPriceHistories({ variants }: StoredProduct): PriceHistories {
  return new Map(variants.flatMap(({ id, priceHistory }) => (priceHistory ? [[id, priceHistory]] : [])))
}

const productNames = ['handle', ...Object.keys(productFieldsSchema.shape), 'catalogVersion', 'updatedAt']
const variantNames = Object.keys(variantSchema.shape)

/**
 * Returns a stored product with the fields that `encodeProduct` omits, and without its image copies and price
 * histories.
 */
export function decodeProduct(stored: StoredProduct): Product {
  const product = selectFields<Product>(productNames, stored, productDefaults)
  product.variants = stored.variants.map((variant) => selectFields(variantNames, variant, variantDefaults))
  return product
}

/** Parses a product's stored JSON, which lacks the optional fields that have their defaults. */
export function parseStoredProduct(text: string): StoredProduct {
  return JSON.parse(text) as StoredProduct
}

/** Parses a product's stored JSON, and adds the omitted fields. */
export function parseProduct(text: string): Product {
  return decodeProduct(parseStoredProduct(text))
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

/**
 * The SQL condition for a product with a variant that needs no shipping. A title or description that contains
 * the same characters can't match, because JSON escapes the quotes inside strings.
 */
export const needsNoShipping = `instr(json, '"requiresShipping":false') > 0`

/** The SQL condition that every product with a shipping class meets. A key of its metadata can meet it too. */
export const mayHaveShippingClass = `instr(json, '"shippingClass":"') > 0`

/** The SQL condition for a product that is not a gift card. */
export const isNoGiftCard = `instr(json, '"isGiftCard":true') = 0`

/** The SQL for a product's title and variants. It leaves out the description, which is most of the JSON. */
export const titleAndVariants = `json_extract(json, '$.title', '$.variants')`

/** Parses the value of `titleAndVariants`. */
export function parseTitleAndVariants(text: string): Pick<StoredProduct, 'title' | 'variants'> {
  const [title, variants] = JSON.parse(text) as [string, StoredProduct['variants']]
  return { title, variants }
}
