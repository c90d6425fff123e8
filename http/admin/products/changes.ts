/** Formats the field-level diffs of the product history for display. */
import { html } from 'hono/html'
import type { CatalogHistoryEntry, FieldChange } from '../../../node/shop/catalog/product.ts'
import type { I18n } from '../../i18n/messages.ts'
import { sanitize } from '../../ui/format.ts'
import type { Html } from '../../ui/layout.ts'

const none = '(none)'
const variantField = /^variants\.(.+?)(?:\.(title|options|price))?$/
const pricePattern = /^(\d+) ([A-Z]{3})$/

/** Returns undefined for invalid JSON, which occurs because the history truncates long values. */
function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

function isList(value: unknown): value is readonly unknown[] {
  return Array.isArray(value)
}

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

const formatters: { readonly [field: string]: (text: string) => string } = {
  description: (text) =>
    sanitize(text, { allowedTags: [], disallowedTagsMode: 'discard', parser: { decodeEntities: true } })
      .replaceAll('&amp;', '&')
      .replace(/\s+/g, ' '),
  tags: (text) => {
    const tags = tryParseJson(text)
    return isList(tags) ? tags.join(', ') : text
  },
  images: (text) => {
    const images = tryParseJson(text)
    return isList(images)
      ? `${images.length} ${images.length === 1 ? 'image' : 'images'}`
      : 'different images'
  },
  options: (text) => {
    const options = tryParseJson(text)
    if (!isList(options)) return text
    return (options as { name: string; values: string[] }[])
      .map(({ name, values }) => `${name}: ${values.join(', ')}`)
      .join('; ')
  },
  variants: (text) => {
    const skus = tryParseJson(text)
    return isList(skus) ? skus.join(', ') : text
  },
}

type FieldFormat = { readonly label: string; readonly read: (text: string) => string }

function getFieldFormat(i18n: I18n, field: string): FieldFormat {
  const [, sku, part] = variantField.exec(field) ?? []
  const capital = `${field.slice(0, 1).toUpperCase()}${field.slice(1)}`
  if (sku === undefined)
    return {
      label: field === 'variants' ? 'Variant order' : capital,
      read: formatters[field] ?? ((text) => text),
    }
  if (part === 'price') return { label: `Price of ${sku}`, read: (text) => formatMoney(i18n, text) }
  if (part === 'options') return { label: `Options of ${sku}`, read: formatOptions }
  if (part === 'title') return { label: `Name of ${sku}`, read: (text) => text }
  return { label: `Variant ${sku}`, read: (text) => formatVariant(i18n, text) }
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
    const { label, read } = getFieldFormat(i18n, field)
    const text = (value: string | null): string => (value === null ? none : read(value) || none)
    return html`<li><strong>${label}</strong>: ${text(before)} → ${text(after)}</li>`
  })
  return html`<ul class="field-changes">
    ${items}
  </ul>`
}
