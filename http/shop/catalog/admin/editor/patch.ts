/**
 * Validates the state of the product form (the draft), and converts it to a product change that contains only
 * the edited fields.
 */

import { randomUUID } from 'node:crypto'
import type { z } from 'zod'
import type { AppContext } from '#http/core/context.ts'
import { toSentence } from '#http/core/ui/admin-components.ts'
import { type Errors, hasErrors } from '#http/core/ui/forms/fields.ts'
import {
  describeRefusal,
  getAmountFormat,
  readTypedAmount,
  toWritten,
  type AmountFormat,
} from '#http/core/ui/forms/numbers.ts'
import { getAdminLanguage, t } from '#http/core/ui/i18n/admin.ts'
import { markdownToHtml, tooComplex } from '#http/core/ui/markdown.ts'
import { readCustomsCode } from '#http/core/values/codes.ts'
import { readDay } from '#http/core/values/dates.ts'
import { readWeight } from '#http/core/values/measures.ts'
import { isRefusal } from '#http/core/values/numbers.ts'
import { readQuantity, type Quantity } from '#http/core/values/quantities.ts'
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
} from '#node/shop/catalog/variant.ts'
import { stockQuantityMax, type ImportedStock } from '#node/shop/stock/stock.ts'
import { invalidRequest } from '#util/field-errors.ts'
import type { Handle, VariantId } from '#util/ids.ts'
import { isSameJson } from '#util/json.ts'
import { getIssueMessage } from '#util/message.ts'
import type { Metadata } from '#util/metadata.ts'
import {
  blankVariant,
  hasScheduledSale,
  plainInputs,
  toCombinationKey,
  type Draft,
  type VariantDraft,
} from './draft.ts'
import { readMeasurement } from './measurement.ts'
import { formatMetadata, readMetadata } from './metadata.ts'
import { describeExcess, describeTooManyVariants, isKept, optionLengthMax } from './option-edits.ts'

/** What a conversion reads, and the errors that it collects by input name. */
type Conversion = {
  readonly shop: AppContext
  readonly draft: Draft
  readonly stored: Draft | null
  readonly currency: AmountFormat
  readonly errors: { [name: string]: string }
}

/** The conversion of one variant. A new variant has no `before` and no `base`. */
type VariantConversion = Conversion & {
  readonly index: number
  readonly variant: VariantDraft
  /** The unedited inputs of `base`. */
  readonly before: VariantDraft | undefined
  readonly base: Variant | undefined
}

/** The patch that saves a form, with the first stock of its variants, or the form's errors by input name. */
export type PatchResult =
  | { readonly fields: ProductPatch; readonly stock: (ImportedStock | null)[] }
  | { readonly errors: Errors }

function describeIssue(name: string, issue: z.core.$ZodIssue): string {
  if (issue.code === 'too_big') return describeExcess(issue.maximum.toLocaleString(getAdminLanguage()))
  if (name === 'title') return t('Enter a title.')
  if (name === 'status') return t('Select a status.')
  return toSentence(getIssueMessage(issue))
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
      ? JSON.stringify(images) !== JSON.stringify(stored?.images)
      : given[name as keyof typeof given] !== stored?.texts[name as keyof typeof given],
  )
  const parsed = productPatchBody.safeParse(Object.fromEntries(edited))
  for (const issue of parsed.error?.issues ?? []) {
    const name = String(issue.path[0])
    errors[name] ??= describeIssue(name, issue)
  }
  return (parsed.data ?? {}) as ProductPatch
}

/** Records the first error of a variant's input, and returns an empty patch. */
function reject({ errors, index }: VariantConversion, name: string, message: string): VariantPatch {
  errors[`${name}.${index}`] ??= message
  return {}
}

/** Returns the value of a variant's input that is not empty, or an error message. */
function readPlainInput(name: (typeof plainInputs)[number], text: string, locale: string) {
  if (name === 'weightGrams') {
    const grams = readWeight(toWritten(text, locale))
    const expected = t('Enter a whole number of grams, or a weight with its unit, such as 2 kg.')
    return isRefusal(grams) ? describeRefusal(grams, text, locale, expected) : { value: grams }
  }
  if (name === 'releaseDate') {
    const day = readDay(text)
    return day === null ? t('Enter a date, such as 2027-01-31.') : { value: day }
  }
  const code = name === 'customsCode' ? readCustomsCode(text, true) : text
  return { value: isRefusal(code) ? text : code }
}

/** Returns the fields of a variant that differ from the stored ones, or all of them for a new variant. */
function convertVariantFields(row: VariantConversion): VariantPatch {
  const { currency, variant, before } = row
  const { code, locale } = currency
  const patch: { [name: string]: unknown } = {}
  const isEdited = (name: keyof VariantDraft): boolean => variant[name] !== before?.[name]
  for (const name of (['price', 'compareAtPrice', 'cost'] as const).filter(isEdited)) {
    const amount = variant[name] === '' ? null : readTypedAmount(variant[name], currency)
    if (amount === null && name === 'price') reject(row, name, t('Enter a price.'))
    else if (amount === null) patch[name] = null
    else if (typeof amount === 'string') reject(row, name, amount)
    else patch[name] = { amount, currency: code }
  }
  for (const name of plainInputs.filter(isEdited)) {
    // A primary of an earlier release refuses a change that names the field.
    if (name === 'shippingClass' && !variant[name] && row.shop.node.shippingClasses.all.classes.length === 0)
      continue
    const read = variant[name] === '' ? { value: null } : readPlainInput(name, variant[name], locale)
    if (typeof read === 'string') reject(row, name, read)
    else {
      const { data, error } = variantPatchSchema.shape[name].safeParse(read.value)
      if (error) reject(row, name, describeIssue(name, error.issues[0]!))
      else patch[name] = data
    }
  }
  for (const name of (['taxable', 'requiresShipping'] as const).filter(isEdited))
    patch[name] = variant[name] !== ''
  if (isEdited('quantity') || isEdited('reference')) {
    const read = readMeasurement(variant, locale)
    if (read && 'input' in read) reject(row, read.input, read.message)
    else if (read === null && variant.reference !== '' && isEdited('reference'))
      reject(row, 'quantity', t('Enter the total quantity, such as 250 g.'))
    else patch['unitPriceMeasurement'] = read
  }
  return patch
}

/**
 * Returns the `saleEndsAt` part of a variant's patch, if staff edited the sale's last day. If they edited
 * only the price, the patch repeats the existing end date, so that the price change doesn't clear it.
 */
function convertSaleEnd(row: VariantConversion, patch: VariantPatch): VariantPatch {
  const { shop, variant, before = blankVariant, base } = row
  if (variant.saleLastDay === before.saleLastDay)
    return patch.price && base?.saleEndsAt ? { saleEndsAt: base.saleEndsAt } : {}
  const end = readSaleEnd(shop, variant.saleLastDay)
  if ('error' in end) return reject(row, 'saleLastDay', end.error)
  const { price, compareAtPrice } = { ...base, ...patch }
  if (end.endsAt === null || (compareAtPrice?.amount ?? 0) > (price?.amount ?? 0))
    return { saleEndsAt: end.endsAt }
  return reject(row, 'compareAtPrice', t('Enter the price after the sale. It must be above the price.'))
}

/**
 * Returns the `scheduledSale` part of a variant's patch, if staff edited it. The form has only dates, so a
 * start or end whose date is unchanged retains its stored time of day.
 */
function convertScheduledSale(row: VariantConversion, patch: VariantPatch): VariantPatch {
  const { shop, currency, variant, before = blankVariant, base } = row
  const names = ['scheduledPrice', 'scheduledFirstDay', 'scheduledLastDay'] as const
  const isSame = (name: keyof VariantDraft): boolean => variant[name] === before[name]
  const sale = base?.scheduledSale
  if (names.every(isSame)) return patch.price && sale ? { scheduledSale: sale } : {}
  if (!hasScheduledSale(variant)) return { scheduledSale: null }
  const amount =
    variant.scheduledPrice === '' ? t('Enter a price.') : readTypedAmount(variant.scheduledPrice, currency)
  if (typeof amount === 'string') return reject(row, 'scheduledPrice', amount)
  const { price, compareAtPrice } = { ...base, ...patch }
  if (amount >= Math.max(price?.amount ?? 0, compareAtPrice?.amount ?? 0))
    return reject(row, 'scheduledPrice', t('Enter a price below the regular price.'))
  const start = sale && isSame('scheduledFirstDay') ? sale : readSaleStart(shop, variant.scheduledFirstDay)
  if ('error' in start) return reject(row, 'scheduledFirstDay', start.error)
  const end = sale && isSame('scheduledLastDay') ? sale : readSaleEnd(shop, variant.scheduledLastDay)
  if ('error' in end) return reject(row, 'scheduledLastDay', end.error)
  const { startsAt } = start
  const { endsAt } = end
  if (endsAt !== null && endsAt <= startsAt)
    return reject(row, 'scheduledLastDay', t('The last day is before the first.'))
  return { scheduledSale: { price: { amount, currency: currency.code }, startsAt, endsAt } }
}

function toOptionValues({ options }: Draft, { values }: VariantDraft): [string, string][] {
  return options.flatMap(({ name }, column): [string, string][] => {
    const value = values[column] ?? null
    return value === null ? [] : [[name, value]]
  })
}

function convertVariant(row: VariantConversion): VariantPatch {
  const { draft, stored, errors, index, variant, before, base } = row
  const patch = convertVariantFields(row)
  Object.assign(
    patch,
    convertSaleEnd(row, patch),
    convertScheduledSale(row, patch),
    convertMetadata(row, `metadata.${index}`, variant.metadata, base?.metadata),
  )
  if (variant.id !== null) patch.id = variant.id
  const entries = toOptionValues(draft, variant)
  const earlier = stored && before && toOptionValues(stored, before)
  if (variant.name === before?.name && JSON.stringify(entries) === JSON.stringify(earlier)) return patch
  for (const [column, value] of variant.values.entries())
    if (value !== null && value.length > optionLengthMax)
      errors[`value.${index}.${column}`] = describeExcess(optionLengthMax)
  if (before === undefined && entries.length === 0 && draft.options.length > 0)
    errors[`value.${index}.0`] = t('Enter a value.')
  const options = Object.fromEntries(entries)
  const title = variant.name || variantTitle(options)
  const { error } = variantPatchSchema.shape.title.safeParse(title)
  if (error) reject(row, 'name', describeIssue('name', error.issues[0]!))
  return { ...patch, options, title }
}

/** Reads a typed quantity of stock, which may have a sign. Returns an error message if it is invalid. */
export function readStockQuantity(text: string, locale: string): Quantity | string {
  const read = readQuantity(toWritten(text, locale))
  if (isRefusal(read)) return describeRefusal(read, text, locale, t('Enter a whole number, such as 12.'))
  const isInRange = Math.abs(read.quantity) <= stockQuantityMax
  return isInRange ? read : describeExcess(stockQuantityMax.toLocaleString(getAdminLanguage()))
}

/** Returns the stock that staff entered for a new variant, or null if they entered none. */
function convertStock(row: VariantConversion): ImportedStock | null {
  if (row.variant.stock.trim() === '') return null
  const read = readStockQuantity(row.variant.stock, row.currency.locale)
  if (typeof read !== 'string') return { quantity: read.quantity }
  reject(row, 'stock', read)
  return null
}

/**
 * Reports an error for variants with identical option values, since a shopper could not choose between them.
 * Duplicates that were already stored that way are tolerated.
 */
function checkCombinations(rows: readonly VariantConversion[]): void {
  const storedKey = ({ index, before }: VariantConversion): string | number =>
    before ? toCombinationKey(before.values) : index
  const withValues = rows.filter(({ variant }) => variant.values.some((value) => value !== null))
  for (const [key, group] of Map.groupBy(withValues, ({ variant }) => toCombinationKey(variant.values))) {
    const keys = group.map(storedKey)
    const original = keys.includes(key) ? key : keys[0]
    for (const [at, { errors, index }] of group.entries())
      if (keys[at] !== original) errors[`value.${index}.0`] = t('Another variant has the same option values.')
  }
}

/**
 * Returns the product's options, without the values whose last variant was removed in this edit. A value that
 * never had a variant is retained.
 */
function convertOptions({ draft, stored, errors }: Conversion): ProductFields['options'] {
  const collect = (variants: readonly VariantDraft[], column: number) =>
    new Set(variants.map(({ values }) => values[column]))
  const remaining = draft.variants.filter(isKept)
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
  const storedById = new Map((stored?.variants ?? []).map((variant) => [variant.id, variant]))
  const baseById: ReadonlyMap<VariantId | null, Variant> = new Map(
    (base?.variants ?? []).map((variant) => [variant.id, variant]),
  )
  const conversion = { shop, draft, stored, currency: getAmountFormat(shop), errors }
  const { attributes } = draft
  const attributeError = describeAttributeError(attributes)
  if (attributeError !== undefined) errors['attributes'] = attributeError
  const rows = draft.variants.flatMap((variant, index) =>
    isKept(variant)
      ? { ...conversion, index, variant, before: storedById.get(variant.id), base: baseById.get(variant.id) }
      : [],
  )
  const fields = {
    ...convertTexts(conversion),
    ...convertMetadata(conversion, 'metadata', draft.texts.metadata, base?.metadata),
    ...(!isSameJson(attributes, base?.attributes ?? []) && { attributes }),
    options: convertOptions(conversion),
    variants: rows.map(convertVariant),
  }
  const stock = rows.map(convertStock)
  checkCombinations(rows)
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
