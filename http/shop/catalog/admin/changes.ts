/** Formats the field-level diffs of the product history for display. */

import { html } from 'hono/html'
import sanitizeHtml from 'sanitize-html'
import type { CatalogHistoryEntry, FieldChange } from '../../../../node/shop/catalog/product.ts'
import { singleVariantTitle } from '../../../../node/shop/catalog/variant.ts'
import { formatCount } from '../../../../node/util/format-count.ts'
import { tryParseJson } from '../../../../node/util/json.ts'
import { capitalize } from '../../../core/ui/admin-components.ts'
import type { I18n } from '../../../core/ui/i18n/messages.ts'
import type { Html } from '../../../core/ui/layouts/layout.ts'

const none = '(none)'
const variantLabels: { readonly [field: string]: string } = {
  title: 'Name',
  options: 'Options',
  price: 'Price',
  sku: 'SKU',
  compareAtPrice: 'Compare-at price',
  image: 'Image',
  barcode: 'Barcode',
  weightGrams: 'Weight',
  taxable: 'Taxable',
  requiresShipping: 'Requires shipping',
  stock: 'Stock',
  taxClass: 'Tax class',
  unitPriceMeasurement: 'Total quantity',
}
const productLabels: { readonly [field: string]: string } = {
  seoTitle: 'SEO title',
  seoDescription: 'SEO description',
}
const variantField = new RegExp(`^variants\\.(.+?)(?:\\.(${Object.keys(variantLabels).join('|')}))?$`)
const pricePattern = /^(\d+) ([A-Z]{3})$/

function formatMoney(i18n: I18n, text: string): string {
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
function formatVariant(i18n: I18n, text: string): string {
  const variant = tryParseJson(text) as { title?: string; options?: string; price?: string } | undefined
  if (variant?.price === undefined) return listStrings(text)[0] ?? text
  const title = variant.title === singleVariantTitle ? '' : variant.title
  return [title, formatMoney(i18n, variant.price)].filter(Boolean).join(', ')
}

function formatList(text: string): string {
  return listStrings(text).join(', ')
}

/** Display formatters by product field. They must accept invalid JSON, because the history truncates long values. */
const formatters: { readonly [field: string]: (text: string) => string } = {
  description: (text) =>
    sanitizeHtml(text, { allowedTags: [], disallowedTagsMode: 'discard', parser: { decodeEntities: true } })
      .replaceAll('&amp;', '&')
      .replace(/\s+/g, ' '),
  tags: formatList,
  images: (text) => {
    const images = tryParseJson(text)
    return Array.isArray(images) ? formatCount(images.length, 'image') : 'different images'
  },
  options: (text) => {
    const options = tryParseJson(text)
    if (!Array.isArray(options)) return formatList(text)
    return (options as { name: string; values: string[] }[])
      .map(({ name, values }) => `${name}: ${values.join(', ')}`)
      .join('; ')
  },
}

function formatFlag(text: string): string {
  return text === 'true' ? 'yes' : 'no'
}

const variantFormatters: { readonly [field: string]: (text: string, i18n: I18n) => string } = {
  options: formatOptions,
  price: (text, i18n) => formatMoney(i18n, text),
  compareAtPrice: (text, i18n) => formatMoney(i18n, text),
  weightGrams: (text) => `${Number(text).toLocaleString('en')} g`,
  taxable: formatFlag,
  requiresShipping: formatFlag,
}

type FieldFormat = {
  readonly label: string
  readonly format: (text: string) => string
  readonly absent?: string
}

function getFieldFormat(i18n: I18n, field: string): FieldFormat {
  const [, name, part] = variantField.exec(field) ?? []
  if (field === 'variants') return { label: 'Variant order', format: formatList }
  if (name === undefined)
    return { label: productLabels[field] ?? capitalize(field), format: formatters[field] ?? String }
  const isOnly = name === singleVariantTitle
  if (part === undefined)
    return { label: isOnly ? 'Variant' : `Variant ${name}`, format: (text) => formatVariant(i18n, text) }
  const label = `${variantLabels[part]}${isOnly ? '' : ` of ${name}`}`
  return {
    label,
    format: (text) => variantFormatters[part]?.(text, i18n) ?? text,
    absent: part === 'taxClass' ? 'Standard' : none,
  }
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
      const { label, format, absent = none } = getFieldFormat(i18n, field)
      const text = (value: string | null): string => (value === null ? absent : format(value) || none)
      return [label, text(before), text(after)]
    })
}

/** Renders a product change as a list of `field: before → after`. */
export function changeHtml(
  i18n: I18n,
  change: CatalogHistoryEntry['change'],
  fields: readonly FieldChange[],
): Html {
  if (fields.length === 0) return html`${change}`
  const items = describeChanges(i18n, fields).map(([label, before, after]) =>
    before === '' ? html`<li>${label}</li>` : html`<li><strong>${label}</strong>: ${before} → ${after}</li>`,
  )
  return html`<ul class="field-changes">
    ${change === 'created' ? html`<li>created</li>` : ''} ${items}
  </ul>`
}
