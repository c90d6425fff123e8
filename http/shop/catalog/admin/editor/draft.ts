/**
 * The state of the product form, called a draft (unrelated to the product status `draft`). It holds the whole
 * product as text, including invalid input and the variants on other pages of the form.
 */

import type { AppContext } from '#http/core/context.ts'
import { formatAmount, getAmountFormat, type AmountFormat } from '#http/core/ui/forms/numbers.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { toDay, toLastDay } from '#http/core/ui/i18n/days.ts'
import type { Image } from '#http/shop/images/admin/section.ts'
import type { Attribute } from '#node/shop/catalog/attributes.ts'
import type { ProductFields } from '#node/shop/catalog/product.ts'
import { deliveryNames, variantTitle, type Variant } from '#node/shop/catalog/variant.ts'
import type { VariantId } from '#util/ids.ts'
import type { Money } from '#util/money.ts'
import { formatMeasurement } from './measurement.ts'
import { formatMetadata } from './metadata.ts'

/** The most options of a product. */
export const optionsMax = 10
/** The value of a checked checkbox. An unchecked one is empty. */
export const checked = 'yes'

const blankTexts = {
  title: '',
  description: '',
  vendor: '',
  category: '',
  tags: '',
  status: 'draft',
  isGiftCard: 'false',
  seoTitle: '',
  seoDescription: '',
  metadata: '',
  handle: '',
}
/** The inputs of the product itself. */
export type ProductTexts = Readonly<typeof blankTexts>

/**
 * The initial input values of a new variant. `name` is a custom title, and is empty if the variant's title is
 * derived from its option values. `stock` is the first quantity of a variant that the form creates, and
 * `quantity` is the content for the unit price.
 */
const blankVariantTexts = {
  name: '',
  sku: '',
  price: '',
  compareAtPrice: '',
  stock: '',
  cost: '',
  saleLastDay: '',
  scheduledPrice: '',
  scheduledFirstDay: '',
  scheduledLastDay: '',
  image: '',
  barcode: '',
  weightGrams: '',
  customsCode: '',
  originCountry: '',
  releaseDate: '',
  shippingClass: '',
  taxable: checked,
  requiresShipping: checked,
  taxClass: '',
  quantity: '',
  reference: '',
  metadata: '',
  remove: '',
}
/** The inputs of one variant. */
export type VariantTexts = Readonly<typeof blankVariantTexts>
/** The names of a variant's inputs. The form appends the variant's index, as in `sku.0`. */
export const variantInputs = Object.keys(blankVariantTexts) as (keyof VariantTexts)[]

/** A variant in the form. `values` has one entry per option, null if it has no value for it. */
export type VariantDraft = VariantTexts & {
  /** Null until the variant is saved. */
  readonly id: VariantId | null
  readonly values: readonly (string | null)[]
}

/**
 * An option in the form. For each of its values, `value` is what the variants refer to, and `text` is what
 * staff typed. They differ after an edit, until `applyOptionEdits` renames the value in the variants.
 */
export type OptionDraft = {
  readonly name: string
  readonly values: readonly { readonly value: string; readonly text: string }[]
  /** The values to add, as typed. */
  readonly added: string
}

/** The state of the product form. */
export type Draft = {
  readonly texts: ProductTexts
  readonly images: readonly Image[]
  readonly attributes: Attribute[]
  readonly options: readonly OptionDraft[]
  readonly variants: readonly VariantDraft[]
  /**
   * `filter` is the text by which staff filter the variants, and `page` is the page of variants that is
   * shown, starting at 1.
   */
  readonly filter: string
  readonly page: number
}

/** A variant without any input. */
export const blankVariant: VariantDraft = { ...blankVariantTexts, id: null, values: [] }

/** Returns an option without pending edits. */
export function toOptionDraft(name: string, values: Iterable<string>): OptionDraft {
  return { name, values: Array.from(values, (value) => ({ value, text: value })), added: '' }
}

/** The inputs whose text is the value of the variant's field with the same name, or empty without a value. */
export const plainInputs = ['sku', 'barcode', 'image', 'weightGrams', 'taxClass', ...deliveryNames] as const

function toVariantDraft(
  variant: Variant,
  names: readonly string[],
  { locale, digits }: AmountFormat,
  timeZone: string,
): VariantDraft {
  const { id, title, options, scheduledSale: sale } = variant
  const format = (money?: Money | null): string => (money ? formatAmount(money.amount, locale, digits) : '')
  return {
    ...blankVariantTexts,
    ...Object.fromEntries(plainInputs.map((name) => [name, String(variant[name] ?? '')])),
    id,
    values: names.map((name) => (Object.hasOwn(options, name) ? (options[name] ?? null) : null)),
    name: title === variantTitle(options) ? '' : title,
    price: format(variant.price),
    compareAtPrice: format(variant.compareAtPrice),
    cost: format(variant.cost),
    saleLastDay: variant.saleEndsAt ? toLastDay(variant.saleEndsAt, timeZone) : '',
    scheduledPrice: format(sale?.price),
    scheduledFirstDay: sale ? toDay(sale.startsAt, timeZone) : '',
    scheduledLastDay: sale?.endsAt ? toLastDay(sale.endsAt, timeZone) : '',
    taxable: variant.taxable ? checked : '',
    requiresShipping: variant.requiresShipping ? checked : '',
    ...formatMeasurement(variant.unitPriceMeasurement, locale),
    metadata: formatMetadata(variant.metadata),
  }
}

/** Returns the unedited form of a product, or the empty form for null. */
export function toDraft(shop: AppContext, product: ProductFields | null, handle = ''): Draft {
  const view = { filter: '', page: 1 }
  if (product === null)
    return { texts: blankTexts, images: [], attributes: [], options: [], variants: [blankVariant], ...view }
  const { title, description, vendor, category, status, seoTitle, seoDescription, images } = product
  const currency = getAmountFormat(shop)
  const names = product.options.map((option) => option.name)
  return {
    texts: {
      title,
      description,
      vendor,
      category,
      tags: product.tags.join(', '),
      status,
      isGiftCard: String(product.isGiftCard ?? false),
      seoTitle,
      seoDescription,
      metadata: formatMetadata(product.metadata),
      handle,
    },
    images,
    attributes: product.attributes,
    options: product.options.map(({ name, values }) => toOptionDraft(name, values)),
    variants: product.variants.map((variant) => toVariantDraft(variant, names, currency, shop.i18n.timeZone)),
    ...view,
  }
}

/** Returns a text that is equal for variants with the same option values. */
export function toCombinationKey(values: VariantDraft['values']): string {
  return JSON.stringify(values)
}

/** Returns the name under which the form lists a variant. */
export function nameVariant({ name, values, id }: VariantDraft): string {
  return values.filter(Boolean).join(' / ') || name || (id === null ? t('New variant') : t('Default variant'))
}

/** Returns whether any input of a scheduled sale is filled in. */
export function hasScheduledSale({
  scheduledPrice,
  scheduledFirstDay,
  scheduledLastDay,
}: VariantDraft): boolean {
  return scheduledPrice + scheduledFirstDay + scheduledLastDay !== ''
}

/** Returns whether the product has no options and one variant, which the form then doesn't present as a variant. */
export function isSimple({ options, variants }: Draft): boolean {
  return options.length === 0 && variants.length === 1 && variants[0]!.remove === ''
}
