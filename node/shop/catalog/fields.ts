/**
 * Says who may see each field of a product, and how the field is translated. A field that is added to a
 * schema does not compile until it is listed here. CONTRIBUTING.md has the recipe for a new field.
 */

import type { ProductFields } from './product.ts'
import type { Variant } from './variant.ts'

/**
 * Who reads a product. `staff` see all fields except a variant's cost. Events are for that audience too,
 * because they leave the shop. Only `cost-readers`, who have the permission `costs:read`, also see the cost.
 */
export type Audience = 'shoppers' | 'staff' | 'cost-readers'

/**
 * How a text, or each text of a list, is translated.
 *
 * - `text` and `html` are only shown, so the API replaces them with their translations.
 * - `name` is also sent back by clients, for example to filter a list by a tag. So the API keeps a name, and
 *   adds its translation to the response's `labels`.
 * - `none` is the same in every language.
 */
type TextKind = 'text' | 'html' | 'name' | 'none'

/** How a field is translated. A list of objects, such as `images`, needs a kind for each of their fields. */
type Translation<Value> = Value extends readonly (infer Item extends object)[]
  ? { readonly [name in keyof Item]-?: TextKind }
  : Value extends string | readonly string[]
    ? TextKind
    : 'none'

/** A rule for each field. A private field has no translation, because only shoppers read translations. */
type Rules<Fields> = {
  readonly [name in keyof Fields]-?: 'private' | { readonly translation: Translation<Fields[name]> }
}

const untranslated = { translation: 'none' } as const

/** The rules of a product's fields, in the order in which the change history lists the fields. */
export const productRules: Rules<Omit<ProductFields, 'variants'>> = {
  title: { translation: 'text' },
  description: { translation: 'html' },
  vendor: untranslated,
  category: { translation: 'name' },
  status: untranslated,
  seoTitle: { translation: 'text' },
  seoDescription: { translation: 'text' },
  tags: { translation: 'name' },
  images: { translation: { src: 'none', alt: 'text', focalPoint: 'none' } },
  options: { translation: { name: 'name', values: 'name' } },
  attributes: { translation: { name: 'name', values: 'name' } },
  metadata: 'private',
  isGiftCard: untranslated,
}

/** The rules of a variant's fields, in the order in which the change history lists the fields. */
export const variantRules: Rules<Variant> = {
  id: untranslated,
  title: { translation: 'text' },
  // The product's `options` has the same names and values, and they are translated there.
  options: untranslated,
  price: untranslated,
  sku: untranslated,
  compareAtPrice: untranslated,
  saleEndsAt: untranslated,
  image: untranslated,
  barcode: untranslated,
  weightGrams: untranslated,
  taxable: untranslated,
  requiresShipping: untranslated,
  taxClass: untranslated,
  unitPriceMeasurement: untranslated,
  scheduledSale: 'private',
  cost: 'private',
  metadata: 'private',
  priorPrice: untranslated,
  reducedAt: 'private',
  customsCode: 'private',
  originCountry: untranslated,
  releaseDate: untranslated,
  shippingClass: untranslated,
}

/** The rules of a product or a variant, for code that treats all fields alike. */
export type FieldRules = {
  readonly [name: string]: 'private' | { readonly translation: TextKind | Readonly<Record<string, TextKind>> }
}
/** The values of a product or a variant, for code that treats all fields alike. */
export type FieldValues = Readonly<Record<string, unknown>>

/**
 * Returns the named fields of `values`, in the order of `names`. A field that `values` lacks is taken from
 * `fallbacks`, and is left out if `fallbacks` lacks it too. Null counts as a value.
 */
export function selectFields<Fields>(
  names: readonly string[],
  values: FieldValues,
  fallbacks: FieldValues,
): Fields {
  const fields: { [name: string]: unknown } = {}
  for (const name of names) {
    const { [name]: value = fallbacks[name] } = values
    if (value !== undefined) fields[name] = value
  }
  return fields as Fields
}
