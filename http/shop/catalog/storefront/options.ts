/** Resolves a shopper's option selections (size, color) to a product variant. */

import type { Translator } from '#http/core/ui/i18n/translator.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import type { Variant } from '#node/shop/catalog/variant.ts'
import { toValueContext } from '#util/text-contexts.ts'

/** The selected values, in the order of the product's options; undefined where none is selected. */
type SelectedValues = readonly (string | undefined)[]
type Fields = Readonly<Record<string, string | undefined>>
type IsSoldOut = (variant: Variant) => boolean
/**
 * A value of an option, such as the size M. A sold-out value can still be selected, so that shoppers can see
 * its price and photo.
 */
export type OptionValue = {
  readonly value: string
  readonly label?: string
  readonly isChosen: boolean
  readonly isAvailable: boolean
  readonly isSoldOut: boolean
}
/** A product option as a form control: its name, its form field and its values. */
export type OptionChoice = {
  readonly name: string
  readonly field: string
  readonly values: readonly OptionValue[]
}

/** The variant that a selection resolves to, and the state of the option controls. */
export type VariantSelection = {
  readonly variant: Variant
  /** False if no variant matches the selection and `variant` is the closest match. */
  readonly isExact: boolean
  /** Null if the options do not identify the variants uniquely; the page then lists variants by title. */
  readonly options: readonly OptionChoice[] | null
}

const optionFieldName = (index: number): string => `option${index + 1}`

/** Returns whether every variant has a complete and unique combination of option values. */
function hasUniqueOptions({ options, variants }: Product): boolean {
  const combinations = variants.map((variant) => options.map(({ name }) => variant.options[name]))
  const isComplete = combinations.every((values) => values.every((value) => value !== undefined))
  const distinct = new Set(combinations.map((values) => JSON.stringify(values)))
  return options.length > 0 && isComplete && distinct.size === variants.length
}

/**
 * Selects a variant by filtering on one option after another, such as color and then size. Once Blue is
 * chosen, the size M is available if there is a Blue/M variant. It is sold out if all Blue/M variants are
 * sold out.
 */
function choose(
  { options, variants }: Product,
  wanted: SelectedValues,
  isSoldOut: IsSoldOut,
): VariantSelection {
  let remaining: readonly Variant[] = variants
  let isExact = true
  const choices = options.map(({ name, values }, index): OptionChoice => {
    const collect = (some: readonly Variant[]) => new Set(some.map((variant) => variant.options[name]))
    const used = collect(variants)
    const available = collect(remaining)
    const inStock = collect(remaining.filter((variant) => !isSoldOut(variant)))
    const requested = wanted[index]
    const chosen =
      requested !== undefined && available.has(requested)
        ? requested
        : (values.find((value) => inStock.has(value)) ?? values.find((value) => available.has(value)))
    if (requested !== undefined && requested !== chosen) isExact = false
    const shown = values.filter((value) => used.has(value))
    remaining = remaining.filter((variant) => variant.options[name] === chosen)
    return {
      name,
      field: optionFieldName(index),
      values: shown.map((value) => ({
        value,
        isChosen: value === chosen,
        isAvailable: available.has(value),
        isSoldOut: available.has(value) && !inStock.has(value),
      })),
    }
  })
  return { variant: remaining[0] as Variant, isExact, options: choices }
}

/** Returns the first variant that is not sold out, or else the first. */
export function findDefaultVariant({ variants }: Product, isSoldOut: IsSoldOut): Variant {
  return variants.find((one) => !isSoldOut(one)) ?? (variants[0] as Variant)
}

/**
 * Resolves form or query fields to a variant. The option fields (`option1`, …) take precedence over
 * `variant`, which takes precedence over `sku`. Without any of them, it selects the first variant that is not
 * sold out.
 */
export function selectVariant(
  product: Product,
  fields: Fields,
  isSoldOut: IsSoldOut = () => false,
): VariantSelection {
  const wanted = fields['variant'] ?? fields['sku']
  const byId = product.variants.find(({ id }) => id === wanted)
  const bySku = product.variants.find(({ sku }) => sku === wanted)
  const named = fields['variant'] === undefined ? (bySku ?? byId) : (byId ?? bySku)
  const variant = named ?? findDefaultVariant(product, isSoldOut)
  const isExact = named !== undefined || wanted === undefined
  if (!hasUniqueOptions(product)) return { variant, isExact, options: null }
  const typed = product.options.map((_, index) => fields[optionFieldName(index)])
  if (typed.some((value) => value !== undefined)) return choose(product, typed, isSoldOut)
  const values = product.options.map(({ name }) => variant.options[name])
  return { ...choose(product, values, isSoldOut), isExact }
}

/** Formats the option values in `fields` like a variant title: `M / Blue`. */
export function formatSelection({ translate }: Translator, product: Product, fields: Fields): string {
  const labels = product.options.flatMap(({ name, values }, index) => {
    const value = fields[optionFieldName(index)]
    if (value === undefined) return []
    // A visitor can send any value, which must not reveal the translation of a draft's value.
    return values.includes(value) ? translate(value, toValueContext(name)) : value
  })
  return labels.join(' / ')
}
