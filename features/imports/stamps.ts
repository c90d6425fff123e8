/** Computes the stamps of a change, which the catalog stores (`import-stamps.ts`). */

import { crc32 } from 'node:zlib'
import { toNameKey } from '#node/shop/catalog/attributes.ts'
import { stampLength } from '#node/shop/catalog/import-stamps.ts'
import type { ProductPatch } from '#node/shop/catalog/product.ts'
import type { VariantPatch } from '#node/shop/catalog/variant.ts'
import type { ImportedStock } from '#node/shop/stock/stock.ts'
import { productNames, toText, variantNames } from './exported-values.ts'

/** Stamps by their key. Keys are stored, so they never change. */
export type Stamps = ReadonlyMap<string, string>

const digits = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_'

/** The keys of the parts of a variant's stock. `state` is a stock without a quantity, such as `untracked`. */
export const stockKeys = { quantity: '#', allowsOversell: '+', state: '=' } as const

/** Returns the stamp of a value. Two values share one in 16 million cases, which only causes a question. */
function stamp(value: unknown): string {
  const checksum = crc32(toText(value))
  let text = ''
  for (let at = 0; at < stampLength; at += 1) text += digits[(checksum >>> (6 * at)) & 63]!
  return text
}

/** Returns the key of the field at this position of `productNames` or `variantNames`. */
export function toFieldKey(at: number): string {
  return digits[at]!
}

/** Returns the key of an attribute. */
export function toAttributeKey(name: string): string {
  return stamp(toNameKey(name))
}

function stampFields<Name extends string>(names: readonly Name[], values: { [name in Name]?: unknown }) {
  const stamps = new Map<string, string>()
  for (const [at, name] of names.entries())
    if (values[name] !== undefined) stamps.set(toFieldKey(at), stamp(values[name]))
  return stamps
}

/** Returns the stamps of the fields that a patch names, and of each of its attributes. */
export function stampProduct(fields: ProductPatch): Stamps {
  const stamps = stampFields(productNames, fields)
  for (const { name, values } of fields.attributes ?? []) stamps.set(toAttributeKey(name), stamp(values))
  return stamps
}

/** Returns the stamps of the fields that a patch names, and of the parts of its stock. */
export function stampVariant(patch: VariantPatch, stock: ImportedStock | null = null): Stamps {
  const stamps = stampFields(variantNames, patch)
  if (typeof stock === 'string') return stamps.set(stockKeys.state, stamp(stock))
  for (const name of ['quantity', 'allowsOversell'] as const)
    if (stock?.[name] !== undefined) stamps.set(stockKeys[name], stamp(stock[name]))
  return stamps
}
