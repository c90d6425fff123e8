/** Finds the product of each row of a Shopify file or a list: by its handle, its SKU or its title. */

import { quote } from '#http/core/csv/cells.ts'
import { LineError, type Header, type Row } from '#http/core/csv/table.ts'
import { beginsWithTotalWord, isTotalWord } from '#http/core/csv/totals.ts'
import type { ProductFields } from '#node/shop/catalog/product.ts'
import { singleVariantTitle, type VariantPatch } from '#node/shop/catalog/variant.ts'
import { handleSchema } from '#util/id-schemas.ts'
import type { Handle } from '#util/ids.ts'
import { withValues } from '#util/message.ts'
import type { FileProduct, FormatContext, Rows } from './format.ts'
import { fitOptions, keepTexts } from './lists.ts'
import { UniqueHandles, deriveHandle, identifyBySku, keepSkuSpellings, listSkuOwners } from './names.ts'
import { shopifyTitles, type ShopifyColumns, type Reading } from './shopify-columns.ts'

/** Returns whether a file has SKUs, and a column that Souk can import for them. */
export function isListBySku(header: Header): boolean {
  const { sku, ...others } = { ...shopifyTitles, title: ['Title'] }
  return header.has('Variant SKU') || (header.has(sku) && header.has(Object.values(others).flat()))
}

/** @throws LineError if the text is no valid handle. */
export function readHandle(row: Row, text: string): Handle {
  const handle = handleSchema.safeParse(text).data
  if (handle !== undefined) return handle
  throw row.toError(
    text === '' ? 'the handle is empty' : withValues('{value} is not a valid handle', { value: quote(text) }),
  )
}

/**
 * Returns whether a row of a list adds up other rows. Such a row has amounts, and no label or one such as
 * "Total". A longer label, such as "Total mugs", could be a product's title, so it counts only if the list
 * `hasSkus`.
 */
function isTotal(row: Row, columns: ShopifyColumns, hasSkus: boolean): boolean {
  const sku = row.text(columns.sku)
  if ((sku && !isTotalWord(sku)) || columns.options.some(({ value }) => row.isFilled(value))) return false
  const title = row.text(columns.title)
  if (title) return isTotalWord(title) || (hasSkus && beginsWithTotalWord(title))
  return [columns.price, columns.cost, columns.quantity].some((column) => row.isFilled(column))
}

/**
 * Returns a function that finds each row's product handle. If the file's first row has no handle, a row
 * without one belongs to the product that has its SKU. Otherwise its handle is derived from its title.
 */
export function createIdentifier(columns: ShopifyColumns, context: FormatContext): (row: Row) => Handle {
  // A list without titles or prices can only change variants that exist.
  if (columns.handle === undefined && (columns.title === undefined || columns.price === undefined))
    return (row) => {
      const looksNew = columns.title !== undefined || columns.options.length > 0
      if (looksNew && row.isFilled(columns.sku) && listSkuOwners(context, row, columns.sku).length === 0)
        throw row.toError(
          withValues(
            'no variant has the SKU {sku}; to add a product, choose the columns of its title and its price',
            {
              sku: quote(row.textOrEmpty(columns.sku)),
            },
          ),
        )
      return identifyBySku(context, row, columns.sku)
    }
  const handles = new UniqueHandles()
  const byTitle = new Map<string, Handle>()
  let lacksHandles: boolean | undefined
  let last: Handle | undefined
  let hasSkus = false
  return (row) => {
    const text = row.textOrEmpty(columns.handle)
    lacksHandles ??= text === ''
    if (!lacksHandles || text !== '') return (last = readHandle(row, text))
    const isFirst = last === undefined && !hasSkus
    if (!isFirst && isTotal(row, columns, hasSkus) && listSkuOwners(context, row, columns.sku).length === 0)
      throw row.toError('the line looks like a total; if it is a product, give it a title and a SKU')
    hasSkus ||= row.isFilled(columns.sku)
    const title = row.text(columns.title)?.slice(0, 500)
    const value = columns.options.map((option) => row.text(option.value)).find(Boolean)
    // A row with a SKU, but without a title and an option value, can't be a new variant of the product above.
    const isOnlySku = !title && !value && row.isFilled(columns.sku)
    if (isOnlySku || listSkuOwners(context, row, columns.sku).length > 0) {
      // If the row is rejected, the rows that continue it must not join the product above.
      last = undefined
      last = identifyBySku(context, row, columns.sku)
      if (!handles.has(last)) handles.claim(last)
    } else if (title) {
      // If a title occurs again in a row with an option value, the row is another variant of the earlier
      // product. Without an option value, the row is a separate product that has the same title.
      const earlier = value && value !== singleVariantTitle ? byTitle.get(title.toLowerCase()) : undefined
      last = earlier ?? handles.claim(deriveHandle(title))
    }
    if (last === undefined) return readHandle(row, '')
    if (title) byTitle.set(title.toLowerCase(), last)
    return last
  }
}

/** Returns a variant's option values in a form that can be compared. It is empty if there are none. */
function joinValues(options: VariantPatch['options']): string {
  return Object.values(options ?? {})
    .map((value) => value.toLowerCase())
    .sort()
    .join('\n')
}

/**
 * Checks the rows that have found a product only by its title. Option values that are new add a variant.
 * @throws LineError if a row would give its unknown SKU and its price to a variant that has another SKU
 */
function checkUnknownSkus({ variants }: FileProduct, before: ProductFields): void {
  const withSkus = before.variants.filter(({ sku }) => sku)
  const skus = new Set(withSkus.map(({ sku }) => sku?.toLowerCase()))
  const taken = new Set(withSkus.map(({ options }) => joinValues(options)))
  for (const { line, patch } of variants) {
    if (!patch.sku || skus.size === 0 || skus.has(patch.sku.toLowerCase())) continue
    const values = joinValues(patch.options)
    if (values !== '' && !taken.has('') && !taken.has(values)) continue
    throw new LineError(
      line,
      withValues(
        'no variant has the SKU {sku}, but the title is that of the product {title}; correct the SKU, or add a column Handle with that product’s handle to change it, or with a new handle to add a product',
        { sku: quote(patch.sku), title: quote(before.title) },
      ),
    )
  }
}

/** What a file without handles may change in the products that it finds. */
export type ListRules = {
  /** True for a list of prices, stock or other values of variants, which leaves the products' texts alone. */
  readonly keepsTexts: boolean
  /** The fields whose columns staff have chosen. */
  readonly chosen: readonly string[]
}

/**
 * Adapts rows without a handle to the product that they have found. SKUs keep their spelling. The product
 * keeps its title, because a list's titles describe variants in a supplier's words, as in "Shirt, size M".
 */
export function fitToList(
  reading: Reading,
  rows: Rows,
  product: FileProduct,
  { before, keepsTexts, chosen }: ListRules & { before: ProductFields | null },
): FileProduct {
  const { columns, values } = reading
  if (rows[0].isFilled(columns.handle)) return product
  if (before === null) return fitOptions(reading, rows, product, before)
  checkUnknownSkus(product, before)
  const spelled = fitOptions(reading, rows, keepSkuSpellings(product, before), before)
  const fitted = keepsTexts ? keepTexts(reading, rows, spelled, { before, chosen }) : spelled
  const { title, ...fields } = fitted.fields
  if (title === undefined) return fitted
  // A whole product file may correct a title's spelling, and gives the order of the variants.
  const isSame = deriveHandle(title) === deriveHandle(before.title)
  const isWhole = columns.options.some((option) => option.title === undefined) || before.variants.length === 1
  if (isSame && isWhole && (!keepsTexts || chosen.includes('title'))) return fitted
  if (title !== before.title)
    values.ignore(
      rows.find((row) => row.isFilled(columns.title))!,
      columns.title,
    )
  return { ...fitted, fields }
}
