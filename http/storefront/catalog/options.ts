/** Resolves a shopper's option selections (size, color) to a product variant. */
import type { Product, Variant } from '../../../node/shop/catalog/product.ts'

/** The selected values, in the order of the product's options; undefined where none is selected. */
type SelectedValues = readonly (string | undefined)[]
type OptionValue = { readonly value: string; readonly isChosen: boolean; readonly isThere: boolean }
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
  const isWhole = combinations.every((values) => values.every((value) => value !== undefined))
  return (
    options.length > 0 &&
    isWhole &&
    new Set(combinations.map((values) => JSON.stringify(values))).size === variants.length
  )
}

/** Narrows the variants option by option. A value is available if a variant has it along with all earlier selections. */
function choose({ options, variants }: Product, wanted: SelectedValues): VariantSelection {
  let left: readonly Variant[] = variants
  let isExact = true
  const choices = options.map(({ name, values }, index): OptionChoice => {
    const available = new Set(left.map((variant) => variant.options[name]))
    const requested = wanted[index]
    const chosen =
      requested !== undefined && available.has(requested)
        ? requested
        : values.find((value) => available.has(value))
    if (requested !== undefined && requested !== chosen) isExact = false
    const shown = values.filter((value) => variants.some((variant) => variant.options[name] === value))
    left = left.filter((variant) => variant.options[name] === chosen)
    return {
      name,
      field: optionFieldName(index),
      values: shown.map((value) => ({ value, isChosen: value === chosen, isThere: available.has(value) })),
    }
  })
  return { variant: left[0] as Variant, isExact, options: choices }
}

/** Resolves form or query fields to a variant. Option fields take precedence over `sku`. */
export function selectVariant(
  product: Product,
  fields: { readonly [name: string]: string | undefined },
): VariantSelection {
  const named = product.variants.find(({ sku }) => sku === fields['sku'])
  const first = product.variants[0] as Variant
  if (!hasUniqueOptions(product))
    return {
      variant: named ?? first,
      isExact: named !== undefined || fields['sku'] === undefined,
      options: null,
    }
  const typed = product.options.map((_, index) => fields[optionFieldName(index)])
  if (typed.some((value) => value !== undefined)) return choose(product, typed)
  const ofVariant = product.options.map(({ name }) => (named ?? first).options[name])
  return { ...choose(product, ofVariant), isExact: named !== undefined || fields['sku'] === undefined }
}

/** Formats the option values in `fields` like a variant title: `M / Blue`. */
export function formatSelection(
  product: Product,
  fields: { readonly [name: string]: string | undefined },
): string {
  const values = product.options.map((_, index) => fields[optionFieldName(index)])
  return values.filter((value) => value !== undefined).join(' / ')
}

/** Returns the first image whose alt text mentions the most option values of the variant. */
export function findVariantImage(
  { images }: Product,
  { options }: Variant,
): Product['images'][number] | undefined {
  const values = Object.values(options).map((value) => value.toLowerCase())
  const countMatches = ({ alt }: { alt: string }): number => {
    const words = alt.toLowerCase().split(/[^\p{L}\p{N}]+/u)
    return values.filter((value) => value.split(/[^\p{L}\p{N}]+/u).every((word) => words.includes(word)))
      .length
  }
  return images.reduce<Product['images'][number] | undefined>(
    (best, image) => (best === undefined || countMatches(image) > countMatches(best) ? image : best),
    undefined,
  )
}
