/**
 * Applies edits of a product's options, such as renaming or adding a size, to the variants in the form.
 * Existing variants keep their ids.
 */

import { formFieldsMax } from '#http/core/limits.ts'
import { type Errors, hasErrors } from '#http/core/ui/forms/fields.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { getSeparators } from '#http/core/ui/i18n/price.ts'
import { variantsMax } from '#node/shop/catalog/variant.ts'
import {
  blankVariant,
  toCombinationKey,
  toOptionDraft,
  type Draft,
  type OptionDraft,
  type VariantDraft,
} from './draft.ts'

/** The length limit of an option's name and of its values. */
export const optionLengthMax = 255

/** Returns the error for more variants than a product can have. */
export function describeTooManyVariants(): string {
  return t('A product can have at most {max, number} variants.', { max: variantsMax })
}

/** Returns the error for a value or a length above `max`. */
export function describeExcess(max: string | number): string {
  return t('This exceeds the maximum of {max}.', { max })
}

/**
 * Matches a comma that separates option values. It skips a comma that is the only one within a number, as in
 * `0,5` or `1,000`.
 */
const commaOutsideNumber = /(?<!(?<![\d.]|\d,)\d{1,9}),|,(?!\d{1,9}(?!\d|,\d))/
/**
 * Matches a comma that separates option values, skipping decimal commas such as in `0,5`. All commas in
 * `36,38,40`, `100,200` and `10x20,30x40` count as separators.
 */
const commaOutsideDecimal = /(?<!(?<![\p{L}\d.]|\d,)\d{1,9}),|,(?!(?:\d{1,2}|(?<=\b0,)\d{3})(?!\d|,\d))/u

function findSeparator(text: string, locale: string): string | RegExp {
  if (text.includes('|')) return '|'
  if (/,\s/.test(text)) return commaOutsideNumber
  return getSeparators(locale).decimal === ',' ? commaOutsideDecimal : ','
}

/**
 * Splits a list of option values on `|` if it has one, and otherwise on the commas that are not part of a
 * number. It stops after `formFieldsMax` values, because far fewer are already refused.
 */
export function splitValues(text: string, locale: string): string[] {
  const values = text.split(findSeparator(text, locale), formFieldsMax).map((value) => value.trim())
  return [...new Set(values)].filter((text) => text !== '')
}

/** Returns whether a variant is not marked for removal. */
export const isKept = ({ remove }: VariantDraft): boolean => remove === ''

function isCleared({ value, text }: OptionDraft['values'][number]): boolean {
  return text === '' && value !== ''
}

function isRemoved({ name, values, added }: OptionDraft): boolean {
  return added === '' && (name === '' || (values.length > 0 && values.every(isCleared)))
}

function checkOptions(options: readonly OptionDraft[], locale: string): Errors {
  const errors: { [name: string]: string } = {}
  const tooLong = describeExcess(optionLengthMax)
  for (const [column, option] of options.entries()) {
    if (isRemoved(option)) continue
    const { name, values, added } = option
    if (name === '') errors[`option.${column}`] = t('Enter a name, such as Size.')
    else if (name.length > optionLengthMax) errors[`option.${column}`] = tooLong
    else if (options.findIndex((other) => other.name === name && !isRemoved(other)) < column)
      errors[`option.${column}`] = t('Another option has this name.')
    if (splitValues(added, locale).some(({ length }) => length > optionLengthMax))
      errors[`values.${column}`] = tooLong
    const byText = Map.groupBy(values, ({ text }) => text)
    for (const [index, { value, text }] of values.entries()) {
      if (text === value || text === '') continue
      if (text.length > optionLengthMax) errors[`choice.${column}.${index}`] = tooLong
      else if (byText.get(text)?.length !== 1)
        errors[`choice.${column}.${index}`] = t('This value exists already.')
    }
  }
  return errors
}

/**
 * Returns a new variant with the prices, cost, weight, tax, customs data and release date of `template`. Its SKU,
 * barcode, image and quantity are left empty. If staff have entered the template's stock, the new variant is
 * tracked too.
 */
export function createVariant(template: VariantDraft, values: VariantDraft['values']): VariantDraft {
  const own = {
    name: '',
    sku: '',
    barcode: '',
    image: '',
    quantity: '',
    reference: '',
    metadata: '',
    remove: '',
  }
  return { ...template, ...own, id: null, stock: template.stock && '0', values }
}

/**
 * Applies an option's renamed values to the variants, and removes the variants whose value was cleared. If
 * all of the option's values were cleared, the variants are retained, with no value for that option.
 */
function renameValues(variants: VariantDraft[], { values }: OptionDraft, column: number): VariantDraft[] {
  const renamed = new Map(values.map((entry) => [entry.value, isCleared(entry) ? null : entry.text]))
  const keepsVariants = values.every(isCleared)
  return variants.flatMap((variant) => {
    const value = variant.values[column] ?? null
    const text = value === null ? undefined : renamed.get(value)
    if (text === undefined || text === value) return variant
    return text === null && !keepsVariants ? [] : { ...variant, values: variant.values.with(column, text) }
  })
}

/**
 * Removes duplicate variants, which have the same option values after an option was removed. Of each group,
 * it retains the first that is not marked for removal.
 */
function dropRepeated(variants: readonly VariantDraft[]): VariantDraft[] {
  const groups = Map.groupBy(variants, ({ values }) => toCombinationKey(values))
  return Array.from(groups.values(), (group) => group.find(isKept) ?? group[0]!)
}

/**
 * Adds variants for new values of one option. Each new value is combined only with the combinations of the
 * other options that already exist. For example, with Red/S and Blue/M, adding the color Green creates
 * Green/S and Green/M. Returns null if there would be too many variants.
 */
function addValues(
  variants: VariantDraft[],
  column: number,
  added: readonly string[],
): VariantDraft[] | null {
  if (added.length === 0) return variants
  const prefixKey = ({ values }: VariantDraft): string => toCombinationKey(values.slice(0, column))
  const remaining = variants.filter(isKept)
  const templates = new Map(remaining.map((one) => [toCombinationKey(one.values.with(column, null)), one]))
  if (variants.length + templates.size * added.length > variantsMax) return null
  const groups = Map.groupBy(templates.values(), prefixKey)
  const lastIndexes = new Map(variants.map((variant, index) => [prefixKey(variant), index]))
  return variants.flatMap((variant, index) => {
    const key = prefixKey(variant)
    const group = lastIndexes.get(key) === index ? groups.get(key) : undefined
    if (group === undefined) return variant
    const create = (value: string) => group.map((one) => createVariant(one, one.values.with(column, value)))
    return [variant, ...added.flatMap(create)]
  })
}

/** Returns the variants without the values that were cleared, and without the options that were removed. */
function applyRemovals({ options, variants: before }: Draft): VariantDraft[] {
  const variants = options.reduce(
    (all, option, column) => (isRemoved(option) ? all : renameValues(all, option, column)),
    [...before],
  )
  const isEmptied = (option: OptionDraft): boolean =>
    option.values.length > 0 && (isRemoved(option) || option.values.every(isCleared))
  const narrowed = variants.map((variant) => ({
    ...variant,
    values: options.flatMap((option, column) => (isRemoved(option) ? [] : [variant.values[column] ?? null])),
  }))
  return options.some(isEmptied) ? dropRepeated(narrowed) : narrowed
}

/** A draft after an edit, and how many variants the edit removed. */
type Edited = { readonly draft: Draft; readonly removedCount: number }

/**
 * Applies the pending edits of options and their values to the draft. When a new option is added, the
 * existing variants get its first value, and new variants are created for its other values.
 */
export function applyOptionEdits(draft: Draft, locale: string): Edited | { readonly errors: Errors } {
  const errors = checkOptions(draft.options, locale)
  if (hasErrors(errors)) return { errors }
  let variants = applyRemovals(draft)
  const removedCount = draft.variants.length - variants.length
  const options: OptionDraft[] = []
  for (const [inputIndex, option] of draft.options.entries()) {
    if (isRemoved(option)) continue
    const column = options.length
    const known = option.values.filter((entry) => !isCleared(entry)).map(({ text }) => text)
    const used = new Set(variants.flatMap(({ values }) => values[column] ?? []))
    const typed = splitValues(option.added, locale)
    const added = typed.filter((value) => !used.has(value))
    const first = used.size === 0 ? added.shift() : undefined
    if (first !== undefined)
      variants = variants.map((one) => ({ ...one, values: one.values.with(column, first) }))
    const extended = addValues(variants, column, added)
    const all = [...known, ...new Set([...typed, ...used]).difference(new Set(known))]
    if (extended === null || all.length > variantsMax)
      return { errors: { [`values.${inputIndex}`]: describeTooManyVariants() } }
    variants = extended
    options.push(toOptionDraft(option.name, all))
  }
  return { draft: { ...draft, options, variants }, removedCount }
}

/**
 * Returns the combinations of option values that have no variant. Returns an empty list if adding them all
 * would exceed the limit of variants per product.
 */
export function findMissingCombinations({ options, variants }: Draft): string[][] {
  const count = options.reduce((product, { values }) => product * values.length, 1)
  if (options.length === 0 || count === 0 || count > variantsMax) return []
  const existing = new Set(variants.map(({ values }) => toCombinationKey(values)))
  const missing = options
    .reduce<string[][]>(
      (all, { values }) => all.flatMap((one) => values.map(({ value }) => [...one, value])),
      [[]],
    )
    .filter((values) => !existing.has(toCombinationKey(values)))
  return variants.length + missing.length > variantsMax ? [] : missing
}

/**
 * Appends a variant for each missing combination of option values. It copies its prices from an existing
 * variant with the same value of the first option.
 */
export function addMissingVariants(draft: Draft): Draft {
  const { variants } = draft
  const templates = new Map(variants.map((variant) => [variant.values[0], variant]))
  const added = findMissingCombinations(draft).map((values) =>
    createVariant(templates.get(values[0]) ?? variants[0] ?? blankVariant, values),
  )
  return { ...draft, variants: [...variants, ...added] }
}

function moveUp<Item>(items: readonly Item[], index: number): readonly Item[] {
  return index > 0 && index < items.length
    ? items.toSpliced(index - 1, 2, items[index]!, items[index - 1]!)
    : items
}

/** Moves an option one position up. If `index` is given, it moves that value of the option instead. */
export function moveOptionUp(draft: Draft, column: number, index?: number): Draft {
  if (index === undefined) {
    const variants = draft.variants.map((variant) => ({ ...variant, values: moveUp(variant.values, column) }))
    return { ...draft, options: moveUp(draft.options, column), variants }
  }
  const options = draft.options.map((option, own) =>
    own === column ? { ...option, values: moveUp(option.values, index) } : option,
  )
  return { ...draft, options }
}

/** Marks an option for removal. If `index` is given, it marks that value of the option instead. */
export function clearOption(draft: Draft, column: number, index?: number): Draft {
  const options = draft.options.map((option, own) => {
    if (own !== column) return option
    if (index === undefined) return { ...option, name: '', added: '' }
    return { ...option, values: option.values.map((one, at) => (at === index ? { ...one, text: '' } : one)) }
  })
  return { ...draft, options }
}
