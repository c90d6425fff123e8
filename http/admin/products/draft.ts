/**
 * Converts between a product and the flat inputs of its form. Input names are indexed, so the form needs no script: `sku.0`
 * is the SKU of variant row 0, and `value.0.1` is that row's value for option 1.
 */

import type { z } from 'zod'
import type { Product } from '../../../node/shop/catalog/product.ts'
import { variantTitle, variantsMax } from '../../../node/shop/catalog/variant.ts'
import type { Currency } from '../../../node/util/currencies.ts'
import type { Money } from '../../../node/util/money.ts'
import { formatPrice, parsePrice } from '../../common/price.ts'
import { productBody, type ProductBody } from '../../common/request-schemas.ts'
import { optionColumnsMax } from '../../import-export/csv/columns.ts'
import { deriveOptions } from '../../import-export/product-input.ts'
import type { Errors } from '../../ui/fields.ts'
import { parseImages, formatImages } from '../images/fields.ts'
import { plainTextToHtml } from './plain-text.ts'
import { buildVariantMatrix, type VariantRow } from './variant-matrix.ts'

/** The product form's values by input name. */
export type Draft = { readonly [name: string]: string }

/** The most variants that the form generates from options. */
const generatedVariantsMax = 500
/**
 * The most variant rows read from the form. It exceeds the variant limit, so that validation reports excess rows instead of
 * dropping them silently.
 */
const linesMax = variantsMax + 3

function joinValues(values: readonly string[]): string {
  return values.join(values.some((value) => value.includes(',')) ? ' | ' : ', ')
}

/** Splits a list of option values on `|` if it has one, so that values can contain commas; otherwise on commas. */
function splitValues(text: string): string[] {
  return trimNonEmpty(text.split(text.includes('|') ? '|' : ','))
}

function trimNonEmpty(texts: readonly string[]): string[] {
  return texts.map((text) => text.trim()).filter((text) => text !== '')
}

/** Converts a product to the values of its form. */
export function toDraft(product: Product, currency: Currency): Draft {
  const { catalogVersion, title, description, vendor, category, status, tags, images, options } = product
  const draft: { [name: string]: string } = {
    version: String(catalogVersion),
    title,
    description,
    vendor,
    category,
    status,
    tags: tags.join(', '),
    images: formatImages(images),
  }
  options.forEach(({ name, values }, column) => {
    draft[`option.${column}`] = name
    draft[`values.${column}`] = joinValues(values)
  })
  product.variants.forEach((variant, line) => {
    draft[`id.${line}`] = variant.id
    draft[`sku.${line}`] = variant.sku ?? ''
    // Leave the input empty if the variant's title was generated from its option values, so that it follows their changes.
    draft[`name.${line}`] = variant.title === variantTitle(variant.options) ? '' : variant.title
    draft[`price.${line}`] = formatPrice(variant.price.amount, currency.digits)
    options.forEach(({ name }, column) => (draft[`value.${line}.${column}`] = variant.options[name] ?? ''))
  })
  return draft
}

/** Returns `[0, 1, …, length - 1]`. */
export function range(length: number): number[] {
  return Array.from({ length }, (_, index) => index)
}

function trimmed(draft: Draft, name: string): string {
  return (draft[name] ?? '').trim()
}

/** Converts the CRLF that browsers submit to LF. */
export function normalizeNewlines(text = ''): string {
  return text.replace(/\r\n?/g, '\n')
}

/** Returns whether a submitted text equals the stored text, allowing for the line breaks that a single-line input strips. */
function isUnchanged(given: string | undefined, before: string | undefined): boolean {
  const text = normalizeNewlines(before)
  return normalizeNewlines(given) === text || given === text.replaceAll('\n', '')
}

type Column = { readonly column: number; readonly name: string; readonly values: string[] }

/** Returns the draft's named options, each with its column index and declared values. */
export function readOptionColumns(draft: Draft): Column[] {
  const columns = range(optionColumnsMax).map((column) => ({
    column,
    name: trimmed(draft, `option.${column}`),
    values: splitValues(draft[`values.${column}`] ?? ''),
  }))
  return columns.filter(({ name }) => name !== '')
}

/** Returns the indexes of the variant rows that have a SKU, or an id and a price. Clearing SKU and price removes a variant. */
export function findVariantRows(draft: Draft): number[] {
  const has = (name: string, line: number): boolean => trimmed(draft, `${name}.${line}`) !== ''
  return range(linesMax).filter((line) => has('sku', line) || (has('id', line) && has('price', line)))
}

function readVariant(draft: Draft, line: number, price: Money): object {
  const options = readOptionColumns(draft)
    .map(({ column, name }) => [name, trimmed(draft, `value.${line}.${column}`)])
    .filter(([, value]) => value !== '')
  const title = trimmed(draft, `name.${line}`) || undefined
  const [id, sku] = [trimmed(draft, `id.${line}`) || undefined, trimmed(draft, `sku.${line}`) || null]
  return { id, sku, title, options: Object.fromEntries(options), price }
}

/** Returns the product's options, such as size, without the values whose last variant this edit removed. */
function resolveOptions(body: ProductBody, draft: Draft, before: Product | null): ProductBody['options'] {
  const used = new Map(deriveOptions(body.variants).map(({ name, values }) => [name, values]))
  const usedBefore = new Map(deriveOptions(before?.variants ?? []).map(({ name, values }) => [name, values]))
  return readOptionColumns(draft).flatMap(({ name, column, values: typed }) => {
    const now = used.get(name) ?? []
    const known = before?.options.find((option) => option.name === name)?.values ?? []
    const declared =
      draft[`values.${column}`] === undefined || typed.join() === splitValues(joinValues(known)).join()
        ? known
        : typed
    const retained = declared.filter((value) => now.includes(value) || !usedBefore.get(name)?.includes(value))
    const values = [...new Set([...retained, ...now])]
    return values.length === 0 ? [] : [{ name, values }]
  })
}

/** Returns the draft with a variant row for every combination of option values, or null if there are too many. */
export function generateVariants(draft: Draft): Draft | null {
  const columns = readOptionColumns(draft)
  const lines = findVariantRows(draft).map((line): VariantRow => ({
    id: trimmed(draft, `id.${line}`),
    sku: trimmed(draft, `sku.${line}`),
    name: trimmed(draft, `name.${line}`),
    price: trimmed(draft, `price.${line}`),
    values: columns.map(({ column }) => trimmed(draft, `value.${line}.${column}`)),
  }))
  const values = columns.map(({ values: typed }, index) => {
    const used = lines.map((line) => line.values[index] ?? '')
    return [...new Set([...typed, ...used.filter((value) => value !== '')])]
  })
  // A price entered without a SKU applies to all generated variants.
  const first = { sku: '', name: '', price: trimmed(draft, 'price.0'), values: columns.map(() => '') }
  const handle = trimmed(draft, 'handle') || slugify(trimmed(draft, 'title'))
  const rows = buildVariantMatrix(
    values.filter((own) => own.length > 0),
    lines.length === 0 ? [first] : lines,
    { handle, linesMax: generatedVariantsMax },
  )
  if (rows === null) return null
  const others = Object.entries(draft).filter(([name]) => !/^(id|sku|name|price|value)\./.test(name))
  const after: { [name: string]: string } = Object.fromEntries(others)
  const named = columns.filter((_, index) => (values[index]?.length ?? 0) > 0)
  rows.forEach((line, number) => {
    after[`id.${number}`] = line.id ?? ''
    after[`sku.${number}`] = line.sku
    after[`name.${number}`] = line.name
    after[`price.${number}`] = line.price
    named.forEach(({ column }, index) => (after[`value.${number}.${column}`] = line.values[index] ?? ''))
  })
  return after
}

/** Converts a title to a URL slug. */
export function slugify(title: string): string {
  return title
    .normalize('NFKD')
    .replace(/\p{M}/gu, '')
    .toLowerCase()
    .replace(/[^\p{L}\p{N}]+/gu, '-')
    .replace(/^-|-$/g, '')
    .slice(0, 100)
}

/** Maps the path of a validation issue to the name of its form input. */
function toInputName(path: readonly PropertyKey[], lines: readonly number[]): string {
  const [field = '', index, part] = path.map(String)
  if (field !== 'variants') return field
  const line = lines[Number(index ?? 0)] ?? 0
  if (part === 'options') return `value.${line}.0`
  return `${part === 'price' ? 'price' : part === 'title' ? 'name' : 'sku'}.${line}`
}

function describeIssue(issue: z.core.$ZodIssue): string {
  const [field] = issue.path.map(String)
  if (issue.code === 'too_big') return `This exceeds the maximum of ${issue.maximum}.`
  if (issue.code === 'too_small' && field === 'title') return 'Enter a title.'
  if (issue.code === 'too_small' && field === 'variants')
    return 'Enter a SKU and a price, or generate variants from options.'
  return field === 'status' ? 'Select a status.' : `Invalid value: ${issue.message}.`
}

type ParseResult = { readonly body: ProductBody } | { readonly errors: Errors }

/** Validates a draft with the schema of a PUT body. Fields that the user did not edit keep their exact stored value. */
export function readDraft(draft: Draft, before: Product | null, currency: Currency): ParseResult {
  const known = before === null ? null : toDraft(before, currency)
  const typed = <Value>(name: keyof Product, read: (text: string) => Value): unknown =>
    before !== null && isUnchanged(draft[name] ?? '', known?.[name]) ? before[name] : read(draft[name] ?? '')
  const errors: { [name: string]: string } = {}
  const lines = findVariantRows(draft)
  const variants = lines.map((line) => {
    const amount = parsePrice(draft[`price.${line}`] ?? '', currency.digits)
    if (typeof amount === 'number') return readVariant(draft, line, { amount, currency: currency.code })
    errors[`price.${line}`] =
      trimmed(draft, `price.${line}`) === '' ? 'Enter a price.' : `${amount}. Use a format such as 129.99.`
    return readVariant(draft, line, { amount: 0, currency: currency.code })
  })
  const parsed = productBody.safeParse({
    title: typed('title', (text) => normalizeNewlines(text).trim()),
    description: typed('description', (text) => plainTextToHtml(normalizeNewlines(text))),
    vendor: typed('vendor', normalizeNewlines),
    category: typed('category', normalizeNewlines),
    tags: typed('tags', (text) => trimNonEmpty(text.split(','))),
    images: typed('images', parseImages),
    status: draft['status'],
    variants,
  })
  for (const issue of parsed.error?.issues ?? [])
    errors[toInputName(issue.path, lines)] ??= describeIssue(issue)
  if (!parsed.success || Object.keys(errors).length > 0) return { errors }
  return { body: { ...parsed.data, options: resolveOptions(parsed.data, draft, before) } }
}

/** Attaches a catalog rejection message to the input of the SKU that it mentions, if any. */
export function mapRejectionToInput(draft: Draft, message: string): Errors {
  const row = findVariantRows(draft).find((line) =>
    ` ${message} `.includes(` ${trimmed(draft, `sku.${line}`)} `),
  )
  return row === undefined ? {} : { [`sku.${row}`]: `${message}.` }
}
