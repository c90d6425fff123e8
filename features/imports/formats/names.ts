/** Helpers that all import formats share for deriving handles, option names and categories. */

import type { Warn } from '#features/imports/warnings.ts'
import { quote } from '#http/core/csv/cells.ts'
import type { Column, Row } from '#http/core/csv/table.ts'
import { readFreeCode } from '#http/core/values/codes.ts'
import type { ProductFields } from '#node/shop/catalog/product.ts'
import type { Handle, Sku } from '#util/ids.ts'
import { withValues } from '#util/message.ts'
import type { FileProduct, FormatContext } from './format.ts'

/**
 * Derives a handle from a title as Shopify and WordPress do, so that most products keep their old URL's last
 * part.
 */
export function deriveHandle(title: string): Handle {
  const handle = title
    .slice(0, 200)
    .normalize('NFKD')
    .toLowerCase()
    .replace(/(?<=[a-z])\p{M}+|['’]/gu, '')
    .replaceAll('ß', 'ss')
    .normalize('NFC')
    .slice(0, 200)
    .replace(/[^\p{L}\p{M}\p{N}]+/gu, '-')
    .replace(/^-|-$/g, '')
  return (handle || 'product') as Handle
}

/** Assigns a unique handle to each product of a file that has no handle column. */
export class UniqueHandles {
  /** The handles that are taken, each with the last number that was appended to it. */
  readonly #taken = new Map<Handle, number>()

  has(handle: Handle): boolean {
    return this.#taken.has(handle)
  }

  /** Returns `wanted`, or else the first free one of `wanted-2`, `wanted-3` and so on. */
  claim(wanted: Handle): Handle {
    let handle = wanted
    while (this.#taken.has(handle)) {
      const number = (this.#taken.get(wanted) ?? 1) + 1
      this.#taken.set(wanted, number)
      handle = `${wanted}-${number}` as Handle
    }
    this.#taken.set(handle, 1)
    return handle
  }
}

/** Returns a cell that identifies something, such as a SKU or a parent, or else an empty string. */
export function readKey(row: Row, column: Column): string {
  return readFreeCode(row.cell(column)?.slice(0, 300) ?? '') ?? ''
}

/**
 * Returns the handles of the products that have a variant with the row's SKU. It returns at most two, which
 * is enough to detect an ambiguous SKU.
 */
export function listSkuOwners(context: FormatContext, row: Row, column: Column): readonly Handle[] {
  const sku = readKey(row, column)
  return sku ? context.findBySku(sku as Sku) : []
}

/**
 * Returns the handle of the product for a row that identifies its variant only by SKU.
 * @throws LineError unless exactly one variant has that SKU
 */
export function identifyBySku(context: FormatContext, row: Row, column: Column): Handle {
  const [handle, other] = listSkuOwners(context, row, column)
  const sku = quote(row.textOrEmpty(column))
  if (handle === undefined) throw row.toError(withValues('no variant has the SKU {sku}', { sku }))
  if (other === undefined) return handle
  throw row.toError(
    withValues('several variants have the SKU {sku}; change them in an export instead', { sku }),
  )
}

/**
 * Gives each SKU that differs only by its letter case from one in `before` the spelling that it has there.
 */
export function keepSkuSpellings(product: FileProduct, before: ProductFields | null): FileProduct {
  if (before === null) return product
  const known = Map.groupBy(
    before.variants.flatMap(({ sku }) => sku ?? []),
    (sku) => sku.toLowerCase(),
  )
  const variants = product.variants.map((variant) => {
    const [sku, other] = known.get(variant.patch.sku?.toLowerCase() ?? '') ?? []
    return sku === undefined || other !== undefined
      ? variant
      : { ...variant, patch: { ...variant.patch, sku } }
  })
  return { ...product, variants }
}

/** @throws LineError if an option name is repeated, or can't be a key of an object */
export function checkOptionNames(row: Row, names: readonly string[]): void {
  const reserved = ['__proto__', 'constructor', 'prototype']
  for (const [index, name] of names.entries())
    if (reserved.includes(name) || (name !== '' && names.indexOf(name) < index))
      throw row.toError(
        withValues("{name} can't be the name of option {number}", { name: quote(name), number: index + 1 }),
      )
}

/** Returns the last level of a category such as "Kitchen > Kettles". */
export function readCategoryPath(path: string, warn: Warn): string {
  const levels = path.split('>')
  if (levels.length > 1)
    warn(
      'shortened',
      'Categories have no levels in Souk. Of a path such as "Kitchen > Kettles", the last level was kept.',
    )
  const name = levels.at(-1)?.trim() ?? ''
  return /^uncategori[sz]ed$/i.test(name) ? '' : name
}

/**
 * Returns the language in `languages` that equals `wanted`, or else the first language that differs from
 * `wanted` only in its region or script. For example, `fr` in a file matches `fr-BE` in the shop.
 */
export function matchLanguage(languages: readonly string[], wanted: string): string | undefined {
  const toBase = (language: string) => language.split(/[-_]/)[0]
  return (
    languages.find((one) => one.toLowerCase() === wanted.toLowerCase()) ??
    languages.find((one) => toBase(one) === toBase(wanted))
  )
}
