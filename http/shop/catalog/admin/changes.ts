/** Formats the field-level diffs in a product's change history for display. */

import { html } from 'hono/html'
import sanitizeHtml from 'sanitize-html'
import { capitalize } from '#http/core/ui/admin-components.ts'
import { itemList, strongText } from '#http/core/ui/components.ts'
import { getAdminLanguage, msg, t } from '#http/core/ui/i18n/admin.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import {
  productStatusSchema,
  type CatalogHistoryEntry,
  type ProductFields,
} from '#node/shop/catalog/product.ts'
import { singleVariantTitle, type VariantPatch } from '#node/shop/catalog/variant.ts'
import type { FieldChange } from '#util/audit.ts'
import { tryParseJson } from '#util/json.ts'
import { formatSaleEnd } from './sale-end.ts'
import { formatProductStatus } from './status.ts'

const changeLabels = {
  created: msg('product|created'),
  updated: msg('product|updated'),
  deleted: msg('product|deleted'),
}
const pricePattern = /^(\d+) ([A-Z]{3})$/

function formatMoney(text: string, i18n: I18n): string {
  const [, amount, currency] = pricePattern.exec(text) ?? []
  return currency ? i18n.money(Number(amount), currency) : text
}

/**
 * Returns the string values in a JSON text, without object keys. It also accepts JSON that the change history
 * has truncated.
 */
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
  const variant = tryParseJson(text) as { title?: string; price?: string } | undefined
  if (variant?.price === undefined) return listStrings(text)[0] ?? text
  const title = variant.title === singleVariantTitle ? '' : variant.title
  return [title, formatMoney(variant.price, i18n)].filter(Boolean).join(', ')
}

function formatList(text: string): string {
  return listStrings(text).join(', ')
}

/** Formats a field's value. It must accept invalid JSON, because the history truncates long values. */
type Format = (text: string, i18n: I18n) => string

function formatDescription(text: string): string {
  const plain = sanitizeHtml(text, { allowedTags: [] })
  return plain.replaceAll('&amp;', '&').replace(/\s+/g, ' ')
}

function formatImages(text: string): string {
  const images = tryParseJson(text)
  return Array.isArray(images)
    ? t('{count, plural, one {# image} other {# images}}', { count: images.length })
    : t('different images')
}

function formatProductOptions(text: string): string {
  const options = tryParseJson(text) as ProductFields['options'] | undefined
  return options?.map(({ name, values }) => `${name}: ${values.join(', ')}`).join('; ') ?? formatList(text)
}

function formatStatus(text: string): string {
  const { data: status } = productStatusSchema.safeParse(text)
  return status === undefined ? text : formatProductStatus(status)
}

const formatFlag = (text: string): string => (text === 'true' ? t('yes') : t('no'))

function formatScheduledSale(text: string, i18n: I18n): string {
  const [amount = '', start = '', end] = text.split(/ from | until /)
  const values = { price: formatMoney(amount, i18n), start: i18n.time(start) }
  return end === undefined
    ? t('{price} from {start}', values)
    : t('{price} from {start} until {end}', { ...values, end: formatSaleEnd(i18n, end) })
}

const productLabels: Readonly<Record<string, string>> = {
  title: msg('Title'),
  status: msg('Status'),
  category: msg('Category'),
  vendor: msg('Vendor'),
  description: msg('Description'),
  tags: msg('Tags'),
  images: msg('Images'),
  options: msg('Options'),
  attributes: msg('Attribute order'),
  variants: msg('Variant order'),
  seoTitle: msg('SEO title'),
  seoDescription: msg('SEO description'),
  isGiftCard: msg('Gift card'),
  collection: msg('Collection'),
} satisfies Record<Exclude<keyof ProductFields, 'metadata'> | 'collection', string>

const productFormats: Readonly<Record<string, Format>> = {
  status: formatStatus,
  description: formatDescription,
  tags: formatList,
  images: formatImages,
  options: formatProductOptions,
  attributes: formatList,
  variants: formatList,
}

const variantLabels: Readonly<Record<string, string>> = {
  title: msg('Name'),
  options: msg('Options'),
  price: msg('Price'),
  sku: msg('SKU'),
  compareAtPrice: msg('Compare-at price'),
  saleEndsAt: msg('Sale end'),
  scheduledSale: msg('Scheduled sale'),
  cost: msg('Cost'),
  image: msg('Image'),
  barcode: msg('Barcode'),
  weightGrams: msg('Weight'),
  taxable: msg('Taxable'),
  requiresShipping: msg('Requires shipping'),
  stock: msg('Stock'),
  taxClass: msg('Tax class'),
  unitPriceMeasurement: msg('Total quantity'),
  shippingClass: msg('Shipping class'),
  customsCode: msg('Customs code'),
  originCountry: msg('Country of origin'),
  releaseDate: msg('Release date'),
} satisfies Record<Exclude<keyof VariantPatch, 'id' | 'metadata'> | 'stock', string>

const variantFormats: Readonly<Record<string, Format>> = {
  options: formatOptions,
  price: formatMoney,
  compareAtPrice: formatMoney,
  saleEndsAt: (text, i18n) => formatSaleEnd(i18n, text),
  scheduledSale: formatScheduledSale,
  cost: formatMoney,
  weightGrams: (text) => `${Number(text).toLocaleString(getAdminLanguage())} g`,
  taxable: formatFlag,
  requiresShipping: formatFlag,
}

const variantPattern = new RegExp(`^variants\\.(.+?)(?:\\.(${Object.keys(variantLabels).join('|')}))?$`)

/** Returns how a field is shown, with its label in the admin's language. */
function getFieldFormat(field: string): { label: string; format?: Format | undefined } {
  const [, attribute] = /^attributes\[(.*?)\]?$/s.exec(field) ?? []
  if (attribute !== undefined) return { label: attribute, format: formatList }
  const [, variant, key] = /^(?:variants\.(.+)\.)?metadata\[([^[\]]*)\]$/s.exec(field) ?? []
  if (key !== undefined)
    return { label: variant === undefined || variant === singleVariantTitle ? key : `${key} (${variant})` }
  const [, name, part = ''] = variantPattern.exec(field) ?? []
  if (name === undefined) {
    const own = productLabels[field]
    return { label: own ? t(own) : capitalize(field), format: productFormats[field] }
  }
  const isOnly = name === singleVariantTitle
  const known = variantLabels[part]
  if (known === undefined)
    return { label: isOnly ? t('Variant') : t('Variant {name}', { name }), format: formatVariant }
  const label = t(known)
  return {
    format: variantFormats[part],
    label: isOnly ? label : t('{field} of {name}', { field: label, name }),
  }
}

/**
 * Returns whether a change to a variant's title is only the result of a change to its option values. Such a
 * change is redundant, and is not shown.
 */
function followsOptions({ field, after }: FieldChange, fields: readonly FieldChange[]): boolean {
  if (!field.endsWith('.title')) return false
  const options = fields.find((other) => other.field === field.replace(/title$/, 'options'))
  return options !== undefined && formatOptions(options.after ?? '') === after
}

function describeMembership(left: string | null, joined: string | null): string {
  return joined === null
    ? t('Will be removed from “{title}”', { title: left ?? '' })
    : t('Will be added to “{title}”', { title: joined })
}

/**
 * Returns the label, old value and new value of each changed field. If the list of changes was truncated, its
 * last entry is "and more", with empty values.
 */
export function describeChanges(i18n: I18n, fields: readonly FieldChange[]): [string, string, string][] {
  return fields
    .filter((change) => !followsOptions(change, fields))
    .map(({ field, before, after }) => {
      if (before === null && after === null) return [t('and more'), '', '']
      // A product can be in many collections, so a change of one has no old and new value.
      if (field === 'collection') return [describeMembership(before, after), '', '']
      const { label, format = String } = getFieldFormat(field)
      const absent = field.endsWith('.taxClass') ? t('Standard') : t('(none)')
      const text = (value: string | null): string =>
        value === null ? absent : format(value, i18n) || t('(none)')
      return [label, text(before), text(after)]
    })
}

/** Renders a product change as a list of `field: before → after`. */
export function changeHtml(i18n: I18n, { change, fields }: Pick<CatalogHistoryEntry, 'change' | 'fields'>) {
  const kind = t(changeLabels[change])
  if (fields.length === 0) return kind
  const items = describeChanges(i18n, fields).map(([label, before, after]) =>
    before === '' ? label : html`${strongText(label)}: ${change !== 'created' && `${before} → `}${after}`,
  )
  return itemList(change === 'created' ? [kind, ...items] : items, 'field-changes plain-list breakable')
}
