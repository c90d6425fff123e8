/** Writes products as Shopify CSV. */

import { stringify } from 'csv-stringify/sync'
import type { Product } from '../../../node/shop/catalog/product.ts'
import { InvariantError } from '../../../node/util/errors.ts'
import { formatPrice } from '../../common/price.ts'
import { listColumns, noOptionName, noOptionValue } from './columns.ts'

type Variant = Product['variants'][number]

/** Returns the CSV header row for `optionColumns` options. */
export function formatCsvHeader(optionColumns: number): string {
  return stringify([listColumns(optionColumns)])
}

/** Returns the option columns of one CSV row. As in Shopify's format, only a product's first row has the option names. */
function optionFields(
  product: Product,
  variant: Variant | undefined,
  first: boolean,
  columns: number,
): string[] {
  const fields: string[] = []
  const plain = product.options.length === 0
  for (let index = 0; index < columns; index += 1) {
    const option = product.options[index]
    if (plain && index === 0 && variant !== undefined) fields.push(first ? noOptionName : '', noOptionValue)
    else if (option === undefined || variant === undefined) fields.push('', '')
    else fields.push(first ? option.name : '', variant.options[option.name] ?? '')
  }
  return fields
}

/** Returns a product's CSV rows: one per variant or image, with the product-level fields in the first. */
export function formatCsvProduct(product: Product, optionColumns: number, digits: number): string {
  if (product.options.length > optionColumns)
    throw new InvariantError(`${product.handle} gained options during the export`)
  const rows = Math.max(product.variants.length, product.images.length)
  const lines = Array.from({ length: rows }, (_, index) => {
    const first = index === 0
    const variant = product.variants[index]
    const image = product.images[index]
    const published = product.status === 'active' ? 'TRUE' : 'FALSE'
    const { title, description, vendor, category, tags, status } = product
    return [
      product.handle,
      ...(first
        ? [title, description, vendor, category, tags.join(', '), published]
        : ['', '', '', '', '', '']),
      ...optionFields(product, variant, first, optionColumns),
      variant?.sku ?? '',
      variant === undefined ? '' : formatPrice(variant.price.amount, digits),
      image?.src ?? '',
      image?.alt ?? '',
      first ? status : '',
    ]
  })
  // Quote fields that contain a line break. An unquoted carriage return would end the record on reimport.
  return stringify(lines, { quoted_match: /[\r\n]/ })
}
