import type { Product, Variant } from './product.ts'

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

/** Returns the product with its keys in a fixed order, so that every node stores, serves and hashes identical JSON. */
export function canonicalProduct(product: Product): Product {
  const positions = new Map(product.options.map(({ name }, position) => [name, position]))
  return {
    handle: product.handle,
    title: product.title,
    description: product.description,
    vendor: product.vendor,
    category: product.category,
    tags: [...product.tags],
    images: product.images.map(({ src, alt }) => ({ src, alt })),
    status: product.status,
    options: product.options.map(({ name, values }) => ({ name, values: [...values] })),
    variants: product.variants.map((variant) => ({
      sku: variant.sku,
      title: variant.title,
      options: canonicalOptions(variant.options, positions),
      price: { amount: variant.price.amount, currency: variant.price.currency },
    })),
    catalogVersion: product.catalogVersion,
    updatedAt: product.updatedAt,
  }
}

/** Returns true if two canonical JSON texts are equal apart from `catalogVersion` and `updatedAt`, the last two keys. */
export function haveSameContent(a: string, b: string): boolean {
  const stripStamps = (text: string): string => text.slice(0, text.lastIndexOf(',"catalogVersion":'))
  return stripStamps(a) === stripStamps(b)
}
