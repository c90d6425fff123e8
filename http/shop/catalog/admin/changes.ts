/** Formats the field-level diffs of the product history for display. */

import { html } from 'hono/html'
import sanitizeHtml from 'sanitize-html'
import type { CatalogHistoryEntry, FieldChange, Product } from '../../../../node/shop/catalog/product.ts'
import { singleVariantTitle } from '../../../../node/shop/catalog/variant.ts'
import { formatCount } from '../../../../node/util/format-count.ts'
import { tryParseJson } from '../../../../node/util/json.ts'
import { capitalize } from '../../../core/ui/admin-components.ts'
import { itemList } from '../../../core/ui/components.ts'
import type { I18n } from '../../../core/ui/i18n/messages.ts'
import { formatSaleEnd } from './sale-end.ts'

const none = '(none)'
const pricePattern = /^(\d+) ([A-Z]{3})$/

function formatMoney(text: string, i18n: I18n): string {
  const [, amount, currency] = pricePattern.exec(text) ?? []
  return amount === undefined || currency === undefined ? text : i18n.money(Number(amount), currency)
}

/** Returns the strings of a JSON text, which the history may have truncated. */
function listStrings(text: string): string[] {
  return [...text.matchAll(/"((?:[^"\\]|\\.)*)(?:"(:)?|\\?…?$)/g)]
    .filter(([, , colon]) => colon === undefined)
    .map(([, string = '']) => (tryParseJson(`"${string}"`) as string | undefined) ?? string)
}

function formatOptions(text: string): string {
  return listStrings(text).join(' / ')
}

/** Formats a variant that was added or removed. */
function formatVariant(text: string, i18n: I18n): string {
  const variant = tryParseJson(text) as { title?: string; options?: string; price?: string } | undefined
  if (variant?.price === undefined) return listStrings(text)[0] ?? text
  const title = variant.title === singleVariantTitle ? '' : variant.title
  return [title, formatMoney(variant.price, i18n)].filter(Boolean).join(', ')
}

function formatList(text: string): string {
  return listStrings(text).join(', ')
}

/** How a field is shown. `format` must accept invalid JSON, because the history truncates long values. */
type FieldFormat = { label: string; format?: (text: string, i18n: I18n) => string; absent?: string }

function formatDescription(text: string): string {
  const plain = sanitizeHtml(text, { allowedTags: [] })
  return plain.replaceAll('&amp;', '&').replace(/\s+/g, ' ')
}

function formatImages(text: string): string {
  const images = tryParseJson(text)
  return Array.isArray(images) ? formatCount(images.length, 'image') : 'different images'
}

function formatProductOptions(text: string): string {
  const options = tryParseJson(text) as Product['options'] | undefined
  return options?.map(({ name, values }) => `${name}: ${values.join(', ')}`).join('; ') ?? formatList(text)
}

const formatFlag = (text: string): string => (text === 'true' ? 'yes' : 'no')

const productFields: { readonly [field: string]: FieldFormat } = {
  description: { label: 'Description', format: formatDescription },
  tags: { label: 'Tags', format: formatList },
  images: { label: 'Images', format: formatImages },
  options: { label: 'Options', format: formatProductOptions },
  variants: { label: 'Variant order', format: formatList },
  seoTitle: { label: 'SEO title' },
  seoDescription: { label: 'SEO description' },
}
const variantFields: { readonly [field: string]: FieldFormat } = {
  title: { label: 'Name' },
  options: { label: 'Options', format: formatOptions },
  price: { label: 'Price', format: formatMoney },
  sku: { label: 'SKU' },
  compareAtPrice: { label: 'Compare-at price', format: formatMoney },
  saleEndsAt: { label: 'Sale end', format: (text, i18n) => formatSaleEnd(i18n, text) },
  image: { label: 'Image' },
  barcode: { label: 'Barcode' },
  weightGrams: { label: 'Weight', format: (text) => `${Number(text).toLocaleString('en')} g` },
  taxable: { label: 'Taxable', format: formatFlag },
  requiresShipping: { label: 'Requires shipping', format: formatFlag },
  stock: { label: 'Stock' },
  taxClass: { label: 'Tax class', absent: 'Standard' },
  unitPriceMeasurement: { label: 'Total quantity' },
}
const variantPattern = new RegExp(`^variants\\.(.+?)(?:\\.(${Object.keys(variantFields).join('|')}))?$`)

function getFieldFormat(field: string): FieldFormat {
  const [, variant, key] = /^(?:variants\.(.+)\.)?metadata\[([^[\]]*)\]$/s.exec(field) ?? []
  if (key !== undefined)
    return { label: variant === undefined || variant === singleVariantTitle ? key : `${key} (${variant})` }
  const [, name, part = ''] = variantPattern.exec(field) ?? []
  if (name === undefined) return productFields[field] ?? { label: capitalize(field) }
  const isOnly = name === singleVariantTitle
  const known = variantFields[part]
  if (known === undefined) return { label: isOnly ? 'Variant' : `Variant ${name}`, format: formatVariant }
  return isOnly ? known : { ...known, label: `${known.label} of ${name}` }
}

/** Returns whether a change is only that of a variant's name along with its option values. */
function followsOptions({ field, after }: FieldChange, fields: readonly FieldChange[]): boolean {
  if (!field.endsWith('.title')) return false
  const options = fields.find((other) => other.field === field.replace(/title$/, 'options'))
  return options !== undefined && formatOptions(options.after ?? '') === after
}

/** Returns the label, old value and new value of each changed field. The mark of a truncated list has only a label. */
export function describeChanges(i18n: I18n, fields: readonly FieldChange[]): [string, string, string][] {
  return fields
    .filter((change) => !followsOptions(change, fields))
    .map(({ field, before, after }) => {
      if (before === null && after === null) return ['and more', '', '']
      const { label, format = String, absent = none } = getFieldFormat(field)
      const text = (value: string | null): string => (value === null ? absent : format(value, i18n) || none)
      return [label, text(before), text(after)]
    })
}

/** Renders a product change as a list of `field: before → after`. */
export function changeHtml(i18n: I18n, { change, fields }: Pick<CatalogHistoryEntry, 'change' | 'fields'>) {
  if (fields.length === 0) return change
  const items = describeChanges(i18n, fields).map(([label, before, after]) =>
    before === '' ? label : html`<strong>${label}</strong>: ${before} → ${after}`,
  )
  return itemList(change === 'created' ? [change, ...items] : items, 'field-changes plain-list breakable')
}
