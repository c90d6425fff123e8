/** One choice for each option of a product, and the variant that the choices lead to. */
import type { Product, Variant } from '../../node/catalog/product.ts'

/** The chosen values, in the order of the product's options. Undefined for an option without a choice. */
type Wanted = readonly (string | undefined)[]
type OptionValue = { readonly value: string; readonly isChosen: boolean; readonly isThere: boolean }
export type OptionChoice = {
  readonly name: string
  readonly field: string
  readonly values: readonly OptionValue[]
}

export type Chosen = {
  readonly variant: Variant
  /** False when no variant has all that was wanted, so this is the nearest one. */
  readonly isExact: boolean
  /** Null when options don't tell the variants apart: then they are chosen by name. */
  readonly options: readonly OptionChoice[] | null
}

/** The name of a field in forms and addresses. */
const fieldOf = (place: number): string => `option${place + 1}`

/** Whether each variant has a value for every option, and no two have the same ones. */
function areTold({ options, variants }: Product): boolean {
  const combinations = variants.map((variant) => options.map(({ name }) => variant.options[name]))
  const isWhole = combinations.every((values) => values.every((value) => value !== undefined))
  return (
    options.length > 0 &&
    isWhole &&
    new Set(combinations.map((values) => JSON.stringify(values))).size === variants.length
  )
}

/** Goes through the options in turn. A value is there when a variant has it, and all that was chosen before it. */
function choose({ options, variants }: Product, wanted: Wanted): Chosen {
  let left: readonly Variant[] = variants
  let isExact = true
  const choices = options.map(({ name, values }, place): OptionChoice => {
    const there = new Set(left.map((variant) => variant.options[name]))
    const own = wanted[place]
    const chosen = own !== undefined && there.has(own) ? own : values.find((value) => there.has(value))
    if (own !== undefined && own !== chosen) isExact = false
    const shown = values.filter((value) => variants.some((variant) => variant.options[name] === value))
    left = left.filter((variant) => variant.options[name] === chosen)
    return {
      name,
      field: fieldOf(place),
      values: shown.map((value) => ({ value, isChosen: value === chosen, isThere: there.has(value) })),
    }
  })
  return { variant: left[0] as Variant, isExact, options: choices }
}

/** `fields`: of a form or an address. A SKU names a variant, unless options say something else. */
export function chosenOf(product: Product, fields: { readonly [name: string]: string | undefined }): Chosen {
  const named = product.variants.find(({ sku }) => sku === fields['sku'])
  const first = product.variants[0] as Variant
  if (!areTold(product))
    return {
      variant: named ?? first,
      isExact: named !== undefined || fields['sku'] === undefined,
      options: null,
    }
  const typed = product.options.map((_, place) => fields[fieldOf(place)])
  if (typed.some((value) => value !== undefined)) return choose(product, typed)
  const ofVariant = product.options.map(({ name }) => (named ?? first).options[name])
  return { ...choose(product, ofVariant), isExact: named !== undefined || fields['sku'] === undefined }
}

/** The options in the fields, as people name a variant. */
export function wantedText(
  product: Product,
  fields: { readonly [name: string]: string | undefined },
): string {
  const values = product.options.map((_, place) => fields[fieldOf(place)])
  return values.filter((value) => value !== undefined).join(' / ')
}

/** The first picture whose alternative text names most of the variant's values. */
export function pictureOf({ images }: Product, { options }: Variant): Product['images'][number] | undefined {
  const values = Object.values(options).map((value) => value.toLowerCase())
  const named = ({ alt }: { alt: string }): number => {
    const words = alt.toLowerCase().split(/[^\p{L}\p{N}]+/u)
    return values.filter((value) => value.split(/[^\p{L}\p{N}]+/u).every((word) => words.includes(word)))
      .length
  }
  return images.reduce<Product['images'][number] | undefined>(
    (best, image) => (best === undefined || named(image) > named(best) ? image : best),
    undefined,
  )
}
