/**
 * A product as the inputs of its form. Inputs have numbered names (`sku.0`, `value.0.1`): line 0 of the variants, and its value
 * for option 1. So the form needs no script.
 */
import type { z } from 'zod'
import type { Money } from '../../../node/kit/money.ts'
import type { Product } from '../../../node/catalog/product.ts'
import { formatPrice, parsePrice } from '../../kit/price.ts'
import { productBody } from '../../kit/schemas.ts'
import type { ProductBody } from '../../kit/schemas.ts'
import { optionColumnsMax } from '../imports/csv/columns.ts'
import { imagesIn, imagesText } from '../pictures/fields.ts'
import { optionsOf, variantTitle } from './documents.ts'
import { descriptionOf } from './plain-text.ts'
import type { Line } from './variants-rule.ts'
import { combined } from './variants-rule.ts'
import type { Currency } from '../../../node/kit/currencies.ts'

/** The inputs by name, as a browser sends them. */
export type Draft = { readonly [name: string]: string }
/** Error messages, by the name of the input. */
export type Errors = { readonly [name: string]: string }

export const variantsMax = 500
/** One more than a product may have, so that too many are noticed. */
const linesMax = variantsMax + 3

function joined(values: readonly string[]): string {
  return values.join(values.some((value) => value.includes(',')) ? ' | ' : ', ')
}

/** Values are separated by commas, or by `|` where they have commas themselves. */
function separated(text: string): string[] {
  return filled(text.split(text.includes('|') ? '|' : ','))
}

function filled(texts: readonly string[]): string[] {
  return texts.map((text) => text.trim()).filter((text) => text !== '')
}

export function draftOf(product: Product, currency: Currency): Draft {
  const { catalogVersion, title, description, vendor, category, status, tags, images, options } = product
  const draft: { [name: string]: string } = {
    version: String(catalogVersion),
    title,
    description,
    vendor,
    category,
    status,
    tags: tags.join(', '),
    images: imagesText(images),
  }
  options.forEach(({ name, values }, column) => {
    draft[`option.${column}`] = name
    draft[`values.${column}`] = joined(values)
  })
  product.variants.forEach((variant, line) => {
    draft[`sku.${line}`] = variant.sku
    // A name that only repeats the values follows them.
    draft[`name.${line}`] = variant.title === variantTitle(variant.options) ? '' : variant.title
    draft[`price.${line}`] = formatPrice(variant.price.amount, currency.digits)
    options.forEach(({ name }, column) => (draft[`value.${line}.${column}`] = variant.options[name] ?? ''))
  })
  return draft
}

export function numbers(length: number): number[] {
  return Array.from({ length }, (_, index) => index)
}

function trimmed(draft: Draft, name: string): string {
  return (draft[name] ?? '').trim()
}

/** Line breaks as the catalog has them; browsers send CR LF. */
export function plainBreaks(text = ''): string {
  return text.replace(/\r\n?/g, '\n')
}

/** A one-line input loses its line breaks. */
function isSame(given: string | undefined, before: string | undefined): boolean {
  const text = plainBreaks(before)
  return plainBreaks(given) === text || given === text.replaceAll('\n', '')
}

type Column = { readonly column: number; readonly name: string; readonly values: string[] }

export function columnsOf(draft: Draft): Column[] {
  const columns = numbers(optionColumnsMax).map((column) => ({
    column,
    name: trimmed(draft, `option.${column}`),
    values: separated(draft[`values.${column}`] ?? ''),
  }))
  return columns.filter(({ name }) => name !== '')
}

/** Only lines with a SKU are variants: clearing it removes one. */
export function linesOf(draft: Draft): number[] {
  return numbers(linesMax).filter((line) => trimmed(draft, `sku.${line}`) !== '')
}

function variantOf(draft: Draft, line: number, price: Money): object {
  const values = columnsOf(draft).map(({ column, name }) => [name, trimmed(draft, `value.${line}.${column}`)])
  return {
    sku: trimmed(draft, `sku.${line}`),
    title: trimmed(draft, `name.${line}`) || undefined,
    options: Object.fromEntries(values.filter(([, value]) => value !== '')),
    price,
  }
}

/** In the form's order. A value that no variant had before either was only declared, and stays. */
function optionsAfter(body: ProductBody, draft: Draft, before: Product | null): ProductBody['options'] {
  const used = new Map(optionsOf(body.variants).map(({ name, values }) => [name, values]))
  const usedBefore = new Map(optionsOf(before?.variants ?? []).map(({ name, values }) => [name, values]))
  return columnsOf(draft).flatMap(({ name, column, values: typed }) => {
    const now = used.get(name) ?? []
    const known = before?.options.find((option) => option.name === name)?.values ?? []
    const declared =
      draft[`values.${column}`] === undefined || typed.join() === separated(joined(known)).join()
        ? known
        : typed
    const kept = declared.filter((value) => now.includes(value) || !usedBefore.get(name)?.includes(value))
    const values = [...new Set([...kept, ...now])]
    return values.length === 0 ? [] : [{ name, values }]
  })
}

/** A variant for each combination of the option values; null when these are too many. */
export function withVariants(draft: Draft): Draft | null {
  const columns = columnsOf(draft)
  const lines = linesOf(draft).map((line): Line => ({
    sku: trimmed(draft, `sku.${line}`),
    name: trimmed(draft, `name.${line}`),
    price: trimmed(draft, `price.${line}`),
    values: columns.map(({ column }) => trimmed(draft, `value.${line}.${column}`)),
  }))
  const values = columns.map(({ values: typed }, place) => {
    const used = lines.map((line) => line.values[place] ?? '')
    return [...new Set([...typed, ...used.filter((value) => value !== '')])]
  })
  // A price that was typed without a SKU is that of all.
  const first = { sku: '', name: '', price: trimmed(draft, 'price.0'), values: columns.map(() => '') }
  const handle = trimmed(draft, 'handle') || handleOf(trimmed(draft, 'title'))
  const made = combined(
    values.filter((own) => own.length > 0),
    lines.length === 0 ? [first] : lines,
    { handle, linesMax: variantsMax },
  )
  if (made === null) return null
  const others = Object.entries(draft).filter(([name]) => !/^(sku|name|price|value)\./.test(name))
  const after: { [name: string]: string } = Object.fromEntries(others)
  const named = columns.filter((_, place) => (values[place]?.length ?? 0) > 0)
  made.forEach((line, number) => {
    after[`sku.${number}`] = line.sku
    after[`name.${number}`] = line.name
    after[`price.${number}`] = line.price
    named.forEach(({ column }, place) => (after[`value.${number}.${column}`] = line.values[place] ?? ''))
  })
  return after
}

/** A name for addresses, made of the title. */
export function handleOf(title: string): string {
  return title
    .normalize('NFKD')
    .replace(/\p{M}/gu, '')
    .toLowerCase()
    .replace(/[^\p{L}\p{N}]+/gu, '-')
    .replace(/^-|-$/g, '')
    .slice(0, 100)
}

/** The input at which a field of the body was typed. */
function inputOf(path: readonly PropertyKey[], lines: readonly number[]): string {
  const [field = '', place, part] = path.map(String)
  if (field !== 'variants') return field
  const line = lines[Number(place ?? 0)] ?? 0
  return `${part === 'price' ? 'price' : part === 'title' ? 'name' : part === 'options' ? 'value' : 'sku'}.${line}${part === 'options' ? '.0' : ''}`
}

type Issue = z.core.$ZodIssue

function sentenceOf(issue: Issue): string {
  const [field] = issue.path.map(String)
  if (issue.code === 'too_big') return `This is too long or too much; the most is ${issue.maximum}.`
  if (issue.code === 'too_small' && field === 'title') return 'Give the product a title.'
  if (issue.code === 'too_small' && field === 'variants')
    return 'Give the product a SKU and a price, or make variants from options.'
  return field === 'status' ? 'Choose a status.' : `This can’t be saved: ${issue.message}.`
}

type Read = { readonly body: ProductBody } | { readonly errors: Errors }

/** The typed fields, checked like a PUT. A field that the administrator did not touch stays as it was. */
export function readDraft(draft: Draft, before: Product | null, currency: Currency): Read {
  const known = before === null ? null : draftOf(before, currency)
  const typed = <Value>(name: keyof Product, read: (text: string) => Value): unknown =>
    before !== null && isSame(draft[name] ?? '', known?.[name]) ? before[name] : read(draft[name] ?? '')
  const errors: { [name: string]: string } = {}
  const lines = linesOf(draft)
  const variants = lines.map((line) => {
    const amount = parsePrice(draft[`price.${line}`] ?? '', currency.digits)
    if (typeof amount === 'number') return variantOf(draft, line, { amount, currency: currency.code })
    errors[`price.${line}`] =
      trimmed(draft, `price.${line}`) === '' ? 'Give it a price.' : `${amount}. Write it like 129.99.`
    return variantOf(draft, line, { amount: 0, currency: currency.code })
  })
  const parsed = productBody.safeParse({
    title: typed('title', (text) => plainBreaks(text).trim()),
    description: typed('description', (text) => descriptionOf(plainBreaks(text))),
    vendor: typed('vendor', plainBreaks),
    category: typed('category', plainBreaks),
    tags: typed('tags', (text) => filled(text.split(','))),
    images: typed('images', imagesIn),
    status: draft['status'],
    variants,
  })
  for (const issue of parsed.error?.issues ?? []) errors[inputOf(issue.path, lines)] ??= sentenceOf(issue)
  if (!parsed.success || Object.keys(errors).length > 0) return { errors }
  return { body: { ...parsed.data, options: optionsAfter(parsed.data, draft, before) } }
}

/** The same for what the catalog refuses: it names the SKU that it is about. */
export function errorsOf(draft: Draft, message: string): Errors {
  const about = linesOf(draft).find((line) => ` ${message} `.includes(` ${trimmed(draft, `sku.${line}`)} `))
  return about === undefined ? {} : { [`sku.${about}`]: `${message}.` }
}
