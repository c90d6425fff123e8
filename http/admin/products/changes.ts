/** Formats the field-level diffs of the product history for display. */

import { html } from 'hono/html'
import sanitizeHtml from 'sanitize-html'
import type { CatalogHistoryEntry, FieldChange } from '../../../node/shop/catalog/product.ts'
import { formatCount } from '../../../node/util/format-count.ts'
import { tryParseJson } from '../../../node/util/json.ts'
import type { I18n } from '../../i18n/messages.ts'
import type { Html } from '../../ui/layout.ts'
import { capitalize } from '../components.ts'

const none = '(none)'
const variantLabels: { readonly [field: string]: string } = {
  title: 'Name',
  options: 'Options',
  price: 'Price',
  sku: 'SKU',
  compareAtPrice: 'Compare-at price',
  image: 'Image',
  barcode: 'Barcode',
  weightGrams: 'Weight in grams',
  taxable: 'Taxable',
  requiresShipping: 'Requires shipping',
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

function formatOptions(text: string): string {
  const options = tryParseJson(text)
  if (typeof options !== 'object' || options === null) return text
  return Object.values(options).join(' / ') || none
}

/** Formats a variant that was added or removed. */
function formatVariant(i18n: I18n, text: string): string {
  const variant = tryParseJson(text) as { title?: string; options?: string; price?: string } | undefined
  if (variant?.price === undefined) return text
  return [variant.title, formatMoney(i18n, variant.price)].filter(Boolean).join(', ')
}

function formatList(text: string): string {
  const list = tryParseJson(text)
  return Array.isArray(list) ? list.join(', ') : text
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
    if (!Array.isArray(options)) return text
    return (options as { name: string; values: string[] }[])
      .map(({ name, values }) => `${name}: ${values.join(', ')}`)
      .join('; ')
  },
}

type FieldFormat = { readonly label: string; readonly format: (text: string) => string }

function getFieldFormat(i18n: I18n, field: string): FieldFormat {
  const [, name, part] = variantField.exec(field) ?? []
  if (field === 'variants') return { label: 'Variant order', format: formatList }
  if (name === undefined)
    return { label: productLabels[field] ?? capitalize(field), format: formatters[field] ?? String }
  if (part === undefined) return { label: `Variant ${name}`, format: (text) => formatVariant(i18n, text) }
  const label = `${variantLabels[part]} of ${name}`
  if (part === 'price' || part === 'compareAtPrice')
    return { label, format: (text) => formatMoney(i18n, text) }
  return { label, format: part === 'options' ? formatOptions : String }
}

/** Renders a product change as a list of `field: before → after`. */
export function changeHtml(
  i18n: I18n,
  change: CatalogHistoryEntry['change'],
  fields: readonly FieldChange[],
): Html {
  if (fields.length === 0) return html`${change}`
  const items = fields.map(({ field, before, after }) => {
    if (before === null && after === null) return html`<li>and more</li>`
    const { label, format } = getFieldFormat(i18n, field)
    const text = (value: string | null): string => (value === null ? none : format(value) || none)
    return html`<li><strong>${label}</strong>: ${text(before)} → ${text(after)}</li>`
  })
  return html`<ul class="field-changes">
    ${items}
  </ul>`
}
