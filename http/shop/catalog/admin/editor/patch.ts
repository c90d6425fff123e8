/**
 * Validates the state of the product form (the draft), and converts it to a product change that contains only
 * the edited fields.
 */

import { randomUUID } from 'node:crypto'
import type { z } from 'zod'
import type { AppContext } from '#http/core/context.ts'
import { type Errors, hasErrors } from '#http/core/ui/forms/fields.ts'
import {
  formatAmount,
  getAmountFormat,
  readAmount,
  readDecimal,
  type AmountFormat,
} from '#http/core/ui/forms/numbers.ts'
import { getAdminLanguage, t } from '#http/core/ui/i18n/admin.ts'
import { translateMessage } from '#http/core/ui/i18n/errors.ts'
import { markdownToHtml, tooComplex } from '#http/core/ui/markdown.ts'
import { describeAttributeError } from '#http/shop/catalog/admin/attribute-inputs.ts'
import { readSaleEnd, readSaleStart } from '#http/shop/catalog/admin/sale-end.ts'
import { productPatchBody } from '#http/shop/catalog/schemas.ts'
import { mergeFields } from '#node/shop/catalog/merge.ts'
import type { ProductFields, ProductPatch } from '#node/shop/catalog/product.ts'
import {
  variantPatchSchema,
  variantTitle,
  variantsMax,
  type Variant,
  type VariantPatch,
  deliveryNames,
} from '#node/shop/catalog/variant.ts'
import { stockQuantityMax, type ImportedStock } from '#node/shop/stock/stock.ts'
import { invalidRequest } from '#util/field-errors.ts'
import type { Handle, VariantId } from '#util/ids.ts'
import { isIdenticalJson, isSameJson } from '#util/json.ts'
import { indexBy } from '#util/lists.ts'
import { getIssueMessage } from '#util/message.ts'
import type { Metadata } from '#util/metadata.ts'
import { priceAmountMax } from '#util/money.ts'
import { toCombinationKey, type Draft, type VariantDraft } from './draft.ts'
import { readMeasurement } from './measurement.ts'
import { formatMetadata, readMetadata } from './metadata.ts'
import { describeExcess, describeTooManyVariants, optionLengthMax } from './option-edits.ts'
import type { Row } from './paging.ts'

/** What a conversion reads, and the errors that it collects by input name. */
type Conversion = {
  readonly shop: AppContext
  readonly draft: Draft
  readonly stored: Draft | null
  readonly storedById: ReadonlyMap<VariantId | null, VariantDraft>
  readonly baseById: ReadonlyMap<VariantId | null, Variant>
  readonly currency: AmountFormat
  readonly errors: { [name: string]: string }
}

/** The patch that saves a form, with the first stock of its variants, or the form's errors by input name. */
export type PatchResult =
  | { readonly fields: ProductPatch; readonly stock: (ImportedStock | null)[] }
  | { readonly errors: Errors }

/** Turns an error message from `readAmount` into a sentence, and adds an example of a valid price. */
export function describePriceError(message: string, { locale, digits }: AmountFormat): string {
  const example = formatAmount(12_999, locale, digits)
  return `${message}. ${t('Use a format such as {example}.', { example })}`
}

function describeIssue(name: string, issue: z.core.$ZodIssue | undefined): string {
  if (issue?.code === 'too_big') return describeExcess(issue.maximum.toLocaleString(getAdminLanguage()))
  if (name === 'title') return t('Enter a title.')
  if (name === 'weightGrams') return t('Enter a whole number of grams, such as 250.')
  return name === 'status'
    ? t('Select a status.')
    : t('Invalid value: {reason}.', {
        reason: translateMessage(issue ? getIssueMessage(issue) : 'not valid'),
      })
}

/**
 * Returns the metadata patch for the input `name`, or an empty object if the typed text is unchanged. It
 * records a parse error in `errors`.
 */
function convertMetadata({ errors }: Conversion, name: string, typed: string, before: Metadata | undefined) {
  if (typed === formatMetadata(before)) return {}
  const metadata = readMetadata(typed, before)
  if (typeof metadata !== 'string') return { metadata }
  errors[name] = metadata
  return {}
}

function convertTexts({ draft: { texts, images }, stored, errors }: Conversion): ProductPatch {
  const { handle: _handle, metadata: _metadata, ...given } = texts
  const tags = texts.tags.split(',').flatMap((tag) => tag.trim() || [])
  const description = markdownToHtml(texts.description, stored?.texts.description)
  if (description === null) errors['description'] = t(tooComplex)
  const values = { ...given, description, tags, images, isGiftCard: texts.isGiftCard === 'true' }
  const edited = Object.entries(values).filter(([name]) =>
    name === 'images'
      ? !isIdenticalJson(images, stored?.images)
      : given[name as keyof typeof given] !== stored?.texts[name as keyof typeof given],
  )
  const parsed = productPatchBody.safeParse(Object.fromEntries(edited))
  for (const issue of parsed.error?.issues ?? []) {
    const name = String(issue.path[0])
    errors[name] ??= describeIssue(name, issue)
  }
  return (parsed.data ?? {}) as ProductPatch
}

/** Returns the fields of a variant that differ from the stored ones, or all of them for a new variant. */
function convertVariantFields({ currency, errors, storedById }: Conversion, [index, variant]: Row) {
  const { code, locale, digits } = currency
  const before = storedById.get(variant.id)
  const patch: { [name: string]: unknown } = {}
  const isEdited = (name: keyof VariantDraft): boolean => variant[name] !== before?.[name]
  for (const name of (['price', 'compareAtPrice', 'cost'] as const).filter(isEdited)) {
    const amount = readAmount(variant[name], locale, digits)
    const input = `${name}.${index}`
    if (variant[name] === '' && name === 'price') errors[input] = t('Enter a price.')
    else if (variant[name] === '') patch[name] = null
    else if (typeof amount === 'string') errors[input] = describePriceError(amount, currency)
    else if (amount <= priceAmountMax) patch[name] = { amount, currency: code }
    else errors[input] = describeExcess(formatAmount(priceAmountMax, locale, digits))
  }
  for (const name of (
    ['sku', 'barcode', 'image', 'weightGrams', 'taxClass', ...deliveryNames] as const
  ).filter(isEdited)) {
    const text = name === 'weightGrams' ? readDecimal(variant[name], locale) : variant[name]
    const value = name === 'weightGrams' && /^\d{1,15}$/.test(text) ? Number(text) : text || null
    const { data, error } = variantPatchSchema.shape[name].safeParse(value)
    if (error === undefined) patch[name] = data
    else errors[`${name}.${index}`] = describeIssue(name, error.issues[0])
  }
  for (const name of (['taxable', 'requiresShipping'] as const).filter(isEdited))
    patch[name] = variant[name] !== ''
  if (isEdited('quantity') || isEdited('reference')) {
    const read = readMeasurement(variant, locale)
    if (read !== null && 'input' in read) errors[`${read.input}.${index}`] = read.message
    else if (read === null && variant.reference !== (before?.reference ?? '') && variant.reference !== '')
      errors[`quantity.${index}`] = t('Enter the total quantity, such as 250 g.')
    else patch['unitPriceMeasurement'] = read
  }
  return patch as VariantPatch
}

/**
 * Returns the `saleEndsAt` part of a variant's patch, if staff edited the sale's last day. If they edited
 * only the price, the patch repeats the existing end date, so that the price change doesn't clear it.
 */
function convertSaleEnd(conversion: Conversion, [index, variant]: Row, patch: VariantPatch): VariantPatch {
  const { shop, errors, storedById, baseById } = conversion
  const base = baseById.get(variant.id)
  if (variant.saleLastDay === (storedById.get(variant.id)?.saleLastDay ?? ''))
    return patch.price && base?.saleEndsAt ? { saleEndsAt: base.saleEndsAt } : {}
  const end = readSaleEnd(shop, variant.saleLastDay)
  const { price, compareAtPrice } = { ...base, ...patch }
  if ('error' in end) errors[`saleLastDay.${index}`] = end.error
  else if (end.endsAt === null || (compareAtPrice?.amount ?? 0) > (price?.amount ?? 0))
    return { saleEndsAt: end.endsAt }
  else errors[`compareAtPrice.${index}`] ??= t('Enter the price after the sale. It must be above the price.')
  return {}
}

/**
 * Returns the `scheduledSale` part of a variant's patch, if staff edited it. The form has only dates, so a
 * start or end whose date is unchanged retains its stored time of day.
 */
function convertScheduledSale(
  conversion: Conversion,
  [index, variant]: Row,
  patch: VariantPatch,
): VariantPatch {
  const { shop, errors, currency, storedById, baseById } = conversion
  const names = ['scheduledPrice', 'scheduledFirstDay', 'scheduledLastDay'] as const
  const isKept = (name: (typeof names)[number]) =>
    variant[name] === (storedById.get(variant.id)?.[name] ?? '')
  const base = baseById.get(variant.id)
  const before = base?.scheduledSale
  if (names.every(isKept)) return patch.price && before ? { scheduledSale: before } : {}
  if (names.every((name) => variant[name] === '')) return { scheduledSale: null }
  const reject = (name: (typeof names)[number], message: string): VariantPatch => {
    errors[`${name}.${index}`] = message
    return {}
  }
  if (variant.scheduledPrice === '') return reject('scheduledPrice', t('Enter a price.'))
  const amount = readAmount(variant.scheduledPrice, currency.locale, currency.digits)
  if (typeof amount === 'string') return reject('scheduledPrice', describePriceError(amount, currency))
  const { price, compareAtPrice } = { ...base, ...patch }
  if (amount >= Math.max(price?.amount ?? 0, compareAtPrice?.amount ?? 0))
    return reject('scheduledPrice', t('Enter a price below the regular price.'))
  const start =
    before && isKept('scheduledFirstDay') ? before : readSaleStart(shop, variant.scheduledFirstDay)
  if ('error' in start) return reject('scheduledFirstDay', start.error)
  const end = before && isKept('scheduledLastDay') ? before : readSaleEnd(shop, variant.scheduledLastDay)
  if ('error' in end) return reject('scheduledLastDay', end.error)
  const { startsAt } = start
  const { endsAt } = end
  if (endsAt !== null && endsAt <= startsAt)
    return reject('scheduledLastDay', t('The last day is before the first.'))
  return { scheduledSale: { price: { amount, currency: currency.code }, startsAt, endsAt } }
}

function toOptionValues({ options }: Draft, { values }: VariantDraft): [string, string][] {
  return options.flatMap(({ name }, column): [string, string][] => {
    const value = values[column] ?? null
    return value === null ? [] : [[name, value]]
  })
}

function convertVariant(conversion: Conversion, row: Row): VariantPatch {
  const { draft, stored, storedById, errors } = conversion
  const [index, variant] = row
  const before = storedById.get(variant.id)
  const patch = convertVariantFields(conversion, row)
  Object.assign(patch, convertSaleEnd(conversion, row, patch), convertScheduledSale(conversion, row, patch))
  const { metadata } = conversion.baseById.get(variant.id) ?? {}
  Object.assign(patch, convertMetadata(conversion, `metadata.${index}`, variant.metadata, metadata))
  if (variant.id !== null) patch.id = variant.id
  const entries = toOptionValues(draft, variant)
  const earlier = stored === null || before === undefined ? null : toOptionValues(stored, before)
  if (variant.name === before?.name && isIdenticalJson(entries, earlier)) return patch
  for (const [column, value] of variant.values.entries())
    if (value !== null && value.length > optionLengthMax)
      errors[`value.${index}.${column}`] = describeExcess(optionLengthMax)
  if (before === undefined && entries.length === 0 && draft.options.length > 0)
    errors[`value.${index}.0`] = t('Enter a value.')
  const options = Object.fromEntries(entries)
  const title = variant.name || variantTitle(options)
  const { error } = variantPatchSchema.shape.title.safeParse(title)
  if (error !== undefined) errors[`name.${index}`] = describeIssue('name', error.issues[0])
  return { ...patch, options, title }
}

/** Parses decimal text as a quantity in stock, which may be negative. Returns an error message if it is invalid. */
export function parseStockQuantity(text: string): number | string {
  const isValid = /^-?\d+(?:\.0*)?$/.test(text) && Math.abs(Number(text)) <= stockQuantityMax
  return isValid ? Number(text) : t('Enter a whole number, such as 12.')
}

/** Returns the stock that staff entered for a new variant, or null if they entered none. */
function convertStock({ currency, errors }: Conversion, [index, { stock }]: Row): ImportedStock | null {
  const text = readDecimal(stock.trim(), currency.locale)
  if (text === '') return null
  const quantity = parseStockQuantity(text)
  if (typeof quantity === 'number') return { quantity }
  errors[`stock.${index}`] = quantity
  return null
}

/**
 * Reports an error for variants with identical option values, since a shopper could not choose between them.
 * Duplicates that were already stored that way are tolerated.
 */
function checkCombinations({ errors, storedById }: Conversion, rows: readonly Row[]): void {
  const storedKey = ([index, { id }]: Row): string | number => {
    const before = storedById.get(id)
    return before === undefined ? index : toCombinationKey(before.values)
  }
  const withValues = rows.filter(([, { values }]) => values.some((value) => value !== null))
  for (const group of Map.groupBy(withValues, ([, { values }]) => toCombinationKey(values)).values()) {
    if (group.length === 1) continue
    const original = group.find((row) => storedKey(row) === toCombinationKey(row[1].values)) ?? group[0]
    for (const row of group)
      if (original !== undefined && storedKey(row) !== storedKey(original))
        errors[`value.${row[0]}.0`] = t('Another variant has the same option values.')
  }
}

/**
 * Returns the product's options, without the values whose last variant was removed in this edit. A value that
 * never had a variant is retained.
 */
function convertOptions({ draft, stored, errors }: Conversion): ProductFields['options'] {
  const collect = (variants: readonly VariantDraft[], column: number) =>
    new Set(variants.map(({ values }) => values[column]))
  const remaining = draft.variants.filter(({ remove }) => remove === '')
  return draft.options.flatMap(({ name, values: all }, column) => {
    const storedColumn = stored?.options.findIndex((option) => option.name === name) ?? -1
    const lost = collect(draft.variants, column)
      .union(collect(stored?.variants ?? [], storedColumn))
      .difference(collect(remaining, column))
    const values = all
      .map(({ value }) => value)
      .filter((value) => !lost.has(value) && value.length <= optionLengthMax)
    if (all.length > 0) return values.length === 0 ? [] : { name, values }
    if (storedColumn === -1) errors[`values.${column}`] = t('Enter at least one value.')
    return { name, values }
  })
}

/**
 * Converts the form's state to a patch of the product `base`. `stored` is the unedited form of `base`, and
 * both are null for a new product. Only edited inputs are validated and converted, so all other fields stay
 * exactly as they are. Call `applyOptionEdits` first.
 */
export function toPatch(
  shop: AppContext,
  draft: Draft,
  stored: Draft | null,
  base: ProductFields | null,
): PatchResult {
  const errors: Conversion['errors'] = {}
  const storedById = indexBy(stored?.variants ?? [], 'id')
  const baseById = indexBy(base?.variants ?? [], 'id')
  const conversion = { shop, draft, stored, storedById, baseById, currency: getAmountFormat(shop), errors }
  const { attributes } = draft
  const attributeError = describeAttributeError(attributes)
  if (attributeError !== undefined) errors['attributes'] = attributeError
  const rows = [...draft.variants.entries()].filter(([, { remove }]) => remove === '')
  const fields = {
    ...convertTexts(conversion),
    ...convertMetadata(conversion, 'metadata', draft.texts.metadata, base?.metadata),
    ...(!isSameJson(attributes, base?.attributes ?? []) && { attributes }),
    options: convertOptions(conversion),
    variants: rows.map((row) => convertVariant(conversion, row)),
  }
  const stock = rows.map((row) => convertStock(conversion, row))
  checkCombinations(conversion, rows)
  if (rows.length === 0) errors['variants'] = t('A product needs at least one variant.')
  if (rows.length > variantsMax) errors['variants'] = describeTooManyVariants()
  return hasErrors(errors) ? { errors } : { fields, stock }
}

/**
 * Returns the product that results from applying a patch to `base`. New variants get temporary ids.
 * @throws `invalid-request`
 */
export function applyPatch(handle: Handle, fields: ProductPatch, base: ProductFields | null): ProductFields {
  const merged = mergeFields({ op: 'merge', handle, fields }, base, () => randomUUID() as VariantId)
  if ('reason' in merged) throw invalidRequest(merged.reason)
  return merged.fields
}
