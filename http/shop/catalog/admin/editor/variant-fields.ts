/** The fields of one variant in the product form. */

import { html } from 'hono/html'
import { checkable, type Choice, type Errors, type Field } from '#http/core/ui/forms/fields.ts'
import {
  type AmountFormat,
  formatMoney,
  getAmountFormat,
  readTypedAmount,
} from '#http/core/ui/forms/numbers.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { readDay } from '#http/core/values/dates.ts'
import { listShippingClassChoices } from '#http/shop/catalog/admin/shipping-classes.ts'
import { needsPriorPrice } from '#http/shop/catalog/shown-prices.ts'
import type { VariantStock } from '#http/shop/catalog/slots.ts'
import { formatUnitPrice } from '#http/shop/catalog/storefront/price-notes.ts'
import { findRelease } from '#node/shop/catalog/release-date.ts'
import { exceedsPriorPrice } from '#node/shop/catalog/variant.ts'
import { findTaxClass } from '#node/shop/quotes/tax-rate.ts'
import { priceAmountMax } from '#util/money.ts'
import { truncate } from '#util/unicode.ts'
import {
  blankVariant,
  checked,
  hasScheduledSale,
  isSimple,
  type Draft,
  type VariantDraft,
  type VariantTexts,
} from './draft.ts'
import { draftField, metadataField, type Section } from './inputs.ts'
import { readMeasurement } from './measurement.ts'
import type { Row } from './paging.ts'
import { keepImage } from './submission.ts'

/**
 * If the list has more variants than this, the inputs for a scheduled sale are shown only for variants that
 * already have one.
 */
const schedulableMax = 30
/** The longest alt text or file name in the choices of an image input. */
const imageNameLengthMax = 30

/** The data that all variant rows share. */
export type List = Section & {
  readonly currency: AmountFormat
  /** The tax classes that the shop's tax rates name. */
  readonly taxClasses: readonly string[]
  readonly imageChoices: readonly Choice[]
  readonly bySku: ReadonlyMap<string, readonly VariantDraft[]>
}

function toImageChoices({ images }: Draft): Choice[] {
  const choices = images.map(({ src, alt }, index): Choice => {
    const name = alt || (src.startsWith('/pictures/') ? '' : src.split('?')[0]!.split('/').at(-1)!)
    const short = truncate(name, imageNameLengthMax)
    return [String(index), `${t('Image {number}', { number: index + 1 })}${short && `: ${short}`}`]
  })
  return [['', t('No image')], ...choices]
}

/** Returns the data that all variant rows of a form share. */
export function toList(section: Section): List {
  const { shop, draft } = section
  return {
    ...section,
    currency: getAmountFormat(shop),
    taxClasses: shop.node.quotes.taxClasses(),
    imageChoices: toImageChoices(draft),
    bySku: Map.groupBy(draft.variants, ({ sku }) => sku),
  }
}

function imageField({ draft, errors, imageChoices }: List, [index, { image }]: Row): Html {
  const position = draft.images.findIndex(({ src }) => src === image)
  const isOther = image !== '' && position === -1
  const value = isOther ? keepImage : image && String(position)
  const choices = isOther ? [...imageChoices, [keepImage, t('Its own image')] as const] : imageChoices
  return draftField(errors, `image.${index}`, t('Image'), value, { choices })
}

/** Renders the choice of tax class, unless there is only the standard one. */
function taxClassField({ errors, taxClasses }: List, [index, { taxClass }]: Row): Html | '' {
  const names = [...new Set(['', ...taxClasses, taxClass])]
  if (names.length === 1) return ''
  const choices = names.map((name) => [name, name || t('Standard')] as const)
  const hasNoRate = taxClass !== '' && findTaxClass(taxClasses, taxClass) === undefined
  const hint = hasNoRate ? t('No tax rate has this class, so the standard rate applies.') : ''
  return draftField(errors, `taxClass.${index}`, t('Tax class'), taxClass, { hint, choices })
}

/** Renders the choice of a shipping class, if the shop has one. */
function shippingClassField({ errors, shop }: List, [index, { shippingClass }]: Row): Html | '' {
  const choices = listShippingClassChoices(shop)
  if (choices.length === 0) return ''
  return draftField(errors, `shippingClass.${index}`, t('Shipping class'), shippingClass, {
    choices: [['', t('shipping class|None')], ...choices],
  })
}

/** Returns a function that renders a text field of a variant. */
function variantFields(errors: Errors, [index, variant]: Row) {
  return (name: keyof VariantTexts, label: string, more?: Partial<Field>): Html =>
    draftField(errors, `${name}.${index}`, label, variant[name], more)
}

/**
 * Returns a hint that explains why the EU's 30-day rule makes shoppers see a lower compare-at price than the
 * saved one, or none at all. Returns an empty string if shoppers see the saved compare-at price, or if the
 * form has unsaved edits to this variant's prices.
 */
function explainPriorPrice({ shop, source }: List, { id, price, compareAtPrice }: VariantDraft): string {
  const index = source.stored.variants.findIndex((stored) => stored.id === id)
  const stored = source.stored.variants[index]
  const variant = source.base?.variants[index]
  if (variant === undefined || stored?.price !== price || stored.compareAtPrice !== compareAtPrice) return ''
  if (!needsPriorPrice(shop.node) || !exceedsPriorPrice(variant)) return ''
  if (variant.priorPrice === undefined)
    return t('Not shown: EU law requires that you offered it at a higher price before.')
  const { amount } = variant.priorPrice
  const values = { price: formatMoney(shop, amount) }
  return amount > variant.price.amount
    ? t('Shown as {price}, the lowest price in the 30 days before the reduction (EU law).', values)
    : t('Not shown: {price} was the lowest price in the 30 days before the reduction (EU law).', values)
}

function getCompareAtHint(variant: VariantDraft, list: List): string {
  const now = readTypedAmount(variant.price, list.currency)
  const former = readTypedAmount(variant.compareAtPrice, list.currency)
  const isHidden = typeof now === 'number' && typeof former === 'number' && former <= now
  return isHidden ? t('Shown only if above the price.') : explainPriorPrice(list, variant)
}

function getUnitPriceHint(variant: VariantDraft, { currency, shop }: List): string {
  const measurement = readMeasurement(variant, currency.locale)
  if (measurement === null || 'input' in measurement) return ''
  const amount = readTypedAmount(variant.price, currency)
  if (typeof amount === 'string' || amount > priceAmountMax) return ''
  return formatUnitPrice(shop.i18n, { amount, currency: currency.code }, measurement)
}

const amountField = { inputMode: 'decimal', attributes: html`class="amount"` } as const

/** Returns the stock of a variant that is stored. */
export function findStock({ stock }: List, { id }: VariantDraft): VariantStock | undefined {
  return id === null ? undefined : stock.byVariant.get(id)
}

/** Returns whether a variant's release date is still to come. */
export function isUnreleased({ shop }: List, { releaseDate }: VariantDraft): boolean {
  return findRelease(readDay(releaseDate) ?? undefined, shop.node.orders.today) !== undefined
}

/** Renders the field of a variant's price. */
export function priceField(list: List, row: Row): Html {
  const label = t('Price in {currency}', { currency: list.currency.code })
  return variantFields(list.errors, row)('price', label, {
    ...amountField,
    hint: getUnitPriceHint(row[1], list),
  })
}

/** Renders the field of a variant's stock. For a variant that the form creates, it is the first stock. */
export function stockField(list: List, row: Row): Html {
  const isNewProduct = list.source.version === null
  if (!isNewProduct && row[1].id !== null) return findStock(list, row[1])?.quantity ?? html`<span></span>`
  return variantFields(list.errors, row)('stock', t('Quantity in stock'), {
    ...amountField,
    inputMode: 'numeric',
    placeholder: isNewProduct ? t('Not tracked') : '',
  })
}

/** Renders the field of a variant's SKU. */
export function skuField({ errors, bySku }: List, row: Row): Html {
  const { sku } = row[1]
  const count = sku === '' ? 0 : bySku.get(sku)!.length
  const hint = count < 2 ? '' : t('Used by {count, plural, one {# variant} other {# variants}}.', { count })
  return variantFields(errors, row)('sku', t('SKU'), { hint })
}

/** Renders the field of a variant's release date. It warns if the variant is sold out, and so no pre-order. */
export function releaseField(list: List, row: Row): Html {
  const [, variant] = row
  const isSoldOut = findStock(list, variant)?.isSoldOut ?? variant.stock === '0'
  const usual = isSimple(list.draft) ? t('Until then, it is sold as a pre-order.') : ''
  const hint =
    isSoldOut && isUnreleased(list, variant)
      ? t(
          'Shoppers see this date, but can’t pre-order while it is sold out. Enter the quantity that you expect.',
        )
      : usual
  return variantFields(list.errors, row)('releaseDate', t('Release date'), { type: 'date', hint })
}

type Name = keyof VariantTexts

/** Fields of a variant that belong together. */
export type FieldGroup = {
  readonly title: string
  readonly content: Html
  readonly hasError: boolean
  /** Whether any field differs from that of a new variant. */
  readonly isFilled: boolean
}

/** Makes a group of the inputs `names`. Its `boxes` are rendered below its `fields`. */
function toGroup(
  { errors }: List,
  [index, variant]: Row,
  title: string,
  parts: { names: Name[]; fields: (Html | Html[] | false | '')[]; boxes?: (Html | undefined)[] },
): FieldGroup {
  const { names, fields, boxes } = parts
  return {
    title,
    content: html`<div class="variant-fields">${fields}</div>
      ${boxes && html`<div class="checks">${boxes}</div>`}`,
    hasError: names.some((name) => `${name}.${index}` in errors),
    isFilled: names.some((name) => variant[name] !== blankVariant[name]),
  }
}

function variantBox([index, variant]: Row, name: Name, label: string): Html {
  return checkable('checkbox', `${name}.${index}`, [checked, label], variant[name] !== '')
}

function saleGroup(list: List, row: Row): FieldGroup {
  const text = variantFields(list.errors, row)
  const isSchedulable = list.matchesCount <= schedulableMax || hasScheduledSale(row[1])
  return toGroup(list, row, t('Sale and cost'), {
    names: [
      'compareAtPrice',
      'saleLastDay',
      'cost',
      'scheduledPrice',
      'scheduledFirstDay',
      'scheduledLastDay',
    ],
    fields: [
      text('compareAtPrice', t('Compare-at price'), { ...amountField, hint: getCompareAtHint(row[1], list) }),
      text('saleLastDay', t('Last day of the sale'), {
        type: 'date',
        hint: t('After it, the compare-at price becomes the price.'),
      }),
      list.hidesCosts
        ? html`<span></span>`
        : text('cost', t('Cost'), {
            ...amountField,
            hint: t('Per unit, without tax. Customers and packers don’t see it.'),
          }),
      isSchedulable && [
        text('scheduledPrice', t('Scheduled sale: price'), {
          ...amountField,
          hint: t('Shoppers see nothing of it before its first day.'),
        }),
        text('scheduledFirstDay', t('Scheduled sale: first day'), { type: 'date' }),
        text('scheduledLastDay', t('Scheduled sale: last day'), { type: 'date' }),
      ],
    ],
  })
}

/** A table of variants has columns for the SKU and the release date, so its rows lack them in this group. */
function inventoryGroup(list: List, row: Row): FieldGroup {
  const isOnly = isSimple(list.draft)
  const stock = findStock(list, row[1])
  const group = toGroup(list, row, isOnly ? t('SKU, barcode and pre-order') : t('Barcode and stock'), {
    names: isOnly ? ['sku', 'barcode', 'releaseDate'] : ['barcode'],
    fields: [
      isOnly && skuField(list, row),
      variantFields(list.errors, row)('barcode', t('Barcode')),
      isOnly && releaseField(list, row),
    ],
    boxes: [stock?.settings],
  })
  return { ...group, isFilled: group.isFilled || stock?.hasSettings === true }
}

function shippingGroup(list: List, row: Row): FieldGroup {
  const text = variantFields(list.errors, row)
  return toGroup(list, row, t('Shipping and customs'), {
    names: ['weightGrams', 'shippingClass', 'customsCode', 'originCountry', 'requiresShipping'],
    fields: [
      text('weightGrams', t('Weight in grams'), { inputMode: 'numeric' }),
      shippingClassField(list, row),
      text('customsCode', t('Customs code'), { hint: t('The HS code, such as 6109 10.') }),
      text('originCountry', t('Country of origin'), { hint: t('Its two-letter code, such as PT.') }),
    ],
    boxes: [variantBox(row, 'requiresShipping', t('Requires shipping'))],
  })
}

function taxGroup(list: List, row: Row): FieldGroup {
  const text = variantFields(list.errors, row)
  return toGroup(list, row, t('Tax and unit price'), {
    names: ['taxClass', 'taxable', 'quantity', 'reference'],
    fields: [
      taxClassField(list, row),
      text('quantity', t('Total quantity'), {
        hint: t('Shows a unit price. For example 250 g, 750 ml or 6 items.'),
      }),
      text('reference', t('Unit price per'), {
        hint: t('For example 1 kg or 100 ml. Leave empty for the usual unit.'),
      }),
    ],
    boxes: [variantBox(row, 'taxable', t('Charge tax'))],
  })
}

/** Returns the fields that tell a variant from the others. */
function identityGroup(list: List, row: Row): FieldGroup {
  const { draft, errors } = list
  const [index, variant] = row
  const isOnly = isSimple(draft)
  const values = draft.options.map(({ name, values: known }, column) =>
    draftField(errors, `value.${index}.${column}`, name, variant.values[column] ?? '', {
      attributes: known.length === 0 ? html`` : html`list="known-${column}"`,
    }),
  )
  const group = toGroup(list, row, t('Variant'), {
    names: ['image', 'name', 'metadata'],
    fields: [
      values,
      imageField(list, row),
      variantFields(errors, row)('name', t('Custom name')),
      !isOnly &&
        draftField(errors, `position.${index}`, t('Position'), String(index + 1), { type: 'number' }),
      metadataField(errors, `metadata.${index}`, t('Metadata'), variant.metadata),
    ],
    ...(!isOnly && { boxes: [variantBox(row, 'remove', t('Remove this variant'))] }),
  })
  const hasValueError = draft.options.some((_, column) => `value.${index}.${column}` in errors)
  return { ...group, hasError: group.hasError || hasValueError }
}

/** Returns the fields of a variant that are out of the way until staff ask for them. */
export function listFieldGroups(list: List, row: Row): FieldGroup[] {
  const identity = identityGroup(list, row)
  const others = [saleGroup, inventoryGroup, shippingGroup, taxGroup].map((create) => create(list, row))
  if (!isSimple(list.draft)) return [identity, ...others]
  return identity.isFilled ? [...others, identity] : others
}
