/** The attributes that shoppers see. */

import type { SharedNode } from '#http/core/context.ts'
import type { Translator } from '#http/core/ui/i18n/translator.ts'
import { omitNamed, type Attribute } from '#node/shop/catalog/attributes.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { vendorRecords } from '#node/shop/catalog/vendors.ts'
import { toValueKey } from '#node/shop/search/option-keys.ts'
import { toValueContext } from '#util/text-contexts.ts'

type Vendor = { readonly name: string }

/**
 * For each version of the list of vendors, the vendors by the keys of their names. As in the filter by vendor,
 * a straight apostrophe equals a curly apostrophe.
 */
const vendorsByKey = new WeakMap<object, Map<string, Vendor[]>>()

/**
 * Returns a product whose attributes are followed by those of its vendor. The product's own attribute hides
 * the vendor's attribute of the same name.
 */
export function withVendorAttributes({ records }: SharedNode, product: Product): Product {
  const all = records.list(vendorRecords)
  const byKey = vendorsByKey.getOrInsertComputed(all, () => Map.groupBy(all, ({ name }) => toValueKey(name)))
  const vendors = byKey.get(toValueKey(product.vendor))
  if (vendors === undefined) return product
  const vendor = vendors.find((vendor) => vendor.name === product.vendor) ?? vendors[0]!
  const inherited = records.find(vendorRecords, vendor.name)?.value.attributes ?? []
  return { ...product, attributes: [...product.attributes, ...omitNamed(inherited, product.attributes)] }
}

/** Returns an attribute in the shopper's language. */
export function translateAttribute({ translate }: Translator, { name, values }: Attribute): Attribute {
  return {
    name: translate(name, 'option'),
    values: values.map((value) => translate(value, toValueContext(name))),
  }
}
