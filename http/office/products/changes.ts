/** Changes of products in the words and the money of the shop. */
import { html } from 'hono/html'
import type { CatalogHistoryEntry, FieldChange } from '../../../node/catalog/product.ts'
import { sanitize } from '../../page/format.ts'
import type { Html } from '../../page/layout.ts'
import type { Words } from '../../words/words.ts'

const none = '(none)'
const variantField = /^variants\.(.+?)(?:\.(title|options|price))?$/
const priceText = /^(\d+) ([A-Z]{3})$/

/** The value in a text of JSON; undefined for one that was cut. */
function valueOf(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

function isList(value: unknown): value is readonly unknown[] {
  return Array.isArray(value)
}

function moneyOf(words: Words, text: string): string {
  const [, amount, currency] = priceText.exec(text) ?? []
  return amount === undefined || currency === undefined ? text : words.money(Number(amount), currency)
}

function choiceText(text: string): string {
  const options = valueOf(text)
  if (typeof options !== 'object' || options === null) return text
  return Object.values(options).join(' / ') || none
}

/** A whole variant, as it came or went. */
function variantText(words: Words, text: string): string {
  const variant = valueOf(text) as { title?: string; options?: string; price?: string } | undefined
  if (variant?.price === undefined) return text
  return [variant.title, moneyOf(words, variant.price)].filter(Boolean).join(', ')
}

const readers: { readonly [field: string]: (text: string) => string } = {
  description: (text) =>
    sanitize(text, { allowedTags: [], disallowedTagsMode: 'discard', parser: { decodeEntities: true } })
      .replaceAll('&amp;', '&')
      .replace(/\s+/g, ' '),
  tags: (text) => {
    const tags = valueOf(text)
    return isList(tags) ? tags.join(', ') : text
  },
  images: (text) => {
    const images = valueOf(text)
    return isList(images)
      ? `${images.length} ${images.length === 1 ? 'picture' : 'pictures'}`
      : 'other pictures'
  },
  options: (text) => {
    const options = valueOf(text)
    if (!isList(options)) return text
    return (options as { name: string; values: string[] }[])
      .map(({ name, values }) => `${name}: ${values.join(', ')}`)
      .join('; ')
  },
  variants: (text) => {
    const skus = valueOf(text)
    return isList(skus) ? skus.join(', ') : text
  },
}

type Line = { readonly label: string; readonly read: (text: string) => string }

function lineOf(words: Words, field: string): Line {
  const [, sku, part] = variantField.exec(field) ?? []
  const capital = `${field.slice(0, 1).toUpperCase()}${field.slice(1)}`
  if (sku === undefined)
    return {
      label: field === 'variants' ? 'Order of variants' : capital,
      read: readers[field] ?? ((text) => text),
    }
  if (part === 'price') return { label: `Price of ${sku}`, read: (text) => moneyOf(words, text) }
  if (part === 'options') return { label: `Options of ${sku}`, read: choiceText }
  if (part === 'title') return { label: `Name of ${sku}`, read: (text) => text }
  return { label: `Variant ${sku}`, read: (text) => variantText(words, text) }
}

/** The change of a product, field by field. */
export function changeHtml(
  words: Words,
  change: CatalogHistoryEntry['change'],
  fields: readonly FieldChange[],
): Html {
  if (fields.length === 0) return html`${change}`
  const items = fields.map(({ field, before, after }) => {
    if (before === null && after === null) return html`<li>and more</li>`
    const { label, read } = lineOf(words, field)
    const text = (value: string | null): string => (value === null ? none : read(value) || none)
    return html`<li><strong>${label}</strong>: ${text(before)} → ${text(after)}</li>`
  })
  return html`<ul class="field-changes">
    ${items}
  </ul>`
}
