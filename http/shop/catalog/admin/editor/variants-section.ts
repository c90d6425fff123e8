import { html } from 'hono/html'
import { emptyState } from '#http/core/ui/admin-lists.ts'
import { hidden, notice, smallText, strongText, textLink, withRemark } from '#http/core/ui/components.ts'
import {
  anchoredSection,
  checkable,
  type Choice,
  disclosure,
  type Errors,
  type Field,
  fieldError,
} from '#http/core/ui/forms/fields.ts'
import {
  type AmountFormat,
  formatMoney,
  getAmountFormat,
  readTypedAmount,
} from '#http/core/ui/forms/numbers.ts'
import { getAdminLanguage, t } from '#http/core/ui/i18n/admin.ts'
import { productImage } from '#http/core/ui/image.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { listShippingClassChoices } from '#http/shop/catalog/admin/shipping-classes.ts'
import { listTaxClassChoices } from '#http/shop/catalog/admin/tax-classes.ts'
import { needsPriorPrice } from '#http/shop/catalog/shown-prices.ts'
import { formatUnitPrice } from '#http/shop/catalog/storefront/price-notes.ts'
import { exceedsPriorPrice, variantsMax, deliveryNames } from '#node/shop/catalog/variant.ts'
import { findTaxClass } from '#node/shop/quotes/tax-rate.ts'
import { priceAmountMax } from '#util/money.ts'
import { truncate } from '#util/unicode.ts'
import {
  checked,
  hasScheduledSale,
  nameVariant,
  type Draft,
  type VariantDraft,
  type VariantTexts,
} from './draft.ts'
import { stepButton, draftField, metadataField, stepButtons, type Section } from './inputs.ts'
import { readMeasurement } from './measurement.ts'
import { findMissingCombinations } from './option-edits.ts'
import { pageLength, type Row } from './paging.ts'
import { filterLengthMax, keepImage } from './submission.ts'

/** With more variants than this, the form offers a filter. */
const unfilteredMax = 10
/**
 * If the list has more variants than this, the inputs for a scheduled sale are shown only for variants that
 * already have one.
 */
const schedulableMax = 30
/** The longest alt text or file name in the choices of an image input. */
const imageNameLengthMax = 30

/** The data that all variant rows share. */
type List = Section & {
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

function scheduledSaleHtml({ errors, matchesCount }: List, row: Row): Html | '' {
  if (matchesCount > schedulableMax && !hasScheduledSale(row[1])) return ''
  const text = variantFields(errors, row)
  const hint = t('Shoppers see nothing of it before its first day.')
  const fields = [
    text('scheduledPrice', t('Scheduled sale: price'), { inputMode: 'decimal', hint }),
    text('scheduledFirstDay', t('Scheduled sale: first day'), { type: 'date' }),
    text('scheduledLastDay', t('Scheduled sale: last day'), { type: 'date' }),
  ]
  return html`<div class="variant-fields">${fields}</div>`
}

function detailsHtml(list: List, row: Row, isOnly: boolean): Html {
  const { draft, errors } = list
  const [index, variant] = row
  const text = variantFields(errors, row)
  const values = draft.options.map(({ name, values: known }, column) =>
    draftField(errors, `value.${index}.${column}`, name, variant.values[column] ?? '', {
      attributes: known.length === 0 ? html`` : html`list="known-${column}"`,
    }),
  )
  const fields = [
    text('saleLastDay', t('Last day of the sale'), {
      type: 'date',
      hint: t('After it, the compare-at price becomes the price.'),
    }),
    values,
    isOnly && variant.image === '' ? '' : imageField(list, row),
    !list.hidesCosts &&
      text('cost', t('Cost'), {
        inputMode: 'decimal',
        hint: t('Per unit, without tax. Customers and packers don’t see it.'),
      }),
    text('barcode', t('Barcode')),
    text('weightGrams', t('Weight in grams'), { inputMode: 'numeric' }),
    shippingClassField(list, row),
    text('customsCode', t('Customs code'), { hint: t('The HS code, such as 6109 10.') }),
    text('originCountry', t('Country of origin'), { hint: t('Its two-letter code, such as PT.') }),
    text('releaseDate', t('Release date'), {
      type: 'date',
      hint: t('Until then, it is sold as a pre-order.'),
    }),
    text('quantity', t('Total quantity'), {
      hint: t('Shows a unit price. For example 250 g, 750 ml or 6 items.'),
    }),
    text('reference', t('Unit price per'), {
      hint: t('For example 1 kg or 100 ml. Leave empty for the usual unit.'),
    }),
    taxClassField(list, row),
    isOnly && variant.name === '' ? '' : text('name', t('Custom name')),
    isOnly
      ? hidden({ [`position.${index}`]: '1' })
      : draftField(errors, `position.${index}`, t('Position'), String(index + 1), { type: 'number' }),
  ]
  const checkbox = (name: keyof VariantTexts, label: string): Html =>
    checkable('checkbox', `${name}.${index}`, [checked, label], variant[name] !== '')
  const boxes = [
    checkbox('taxable', t('Charge tax')),
    checkbox('requiresShipping', t('Requires shipping')),
    !isOnly && checkbox('remove', t('Remove this variant')),
  ]
  return html`<div class="variant-fields">${fields}</div>
    ${scheduledSaleHtml(list, row)}
    <div class="checks">${boxes}</div>
    ${isOnly && variant.metadata === '' ? '' : metadataField(errors, `metadata.${index}`, variant.metadata)}`
}

function needsDetails({ errors, draft }: List, [index, variant]: Row): boolean {
  const { id, values, remove, saleLastDay } = variant
  const inputs = [
    'name',
    'image',
    'cost',
    'barcode',
    'weightGrams',
    'quantity',
    'reference',
    'taxClass',
    ...deliveryNames,
    'metadata',
  ].map((name) => `${name}.${index}`)
  const valueInputs = draft.options.map((_, column) => `value.${index}.${column}`)
  const isBlank = id === null && values.every((value) => value === null)
  return (
    isBlank ||
    remove !== '' ||
    saleLastDay !== '' ||
    hasScheduledSale(variant) ||
    [...inputs, ...valueInputs].some((name) => name in errors)
  )
}

/**
 * Renders the input for the first stock of a variant that the form creates. Others have the section "Stock".
 */
function stockField({ errors, source }: List, row: Row): Html | '' {
  const isNewProduct = source.version === null
  if (!isNewProduct && row[1].id !== null) return ''
  const hint = isNewProduct
    ? t('Leave empty to sell without a limit.')
    : t('If empty, it is 0 if all other variants are tracked, and otherwise unlimited.')
  const input = variantFields(errors, row)('stock', t('Quantity in stock'), { inputMode: 'numeric', hint })
  return html`<div class="first-stock">${input}</div>`
}

function rowHtml(list: List, row: Row): Html {
  const { draft, errors, currency, bySku } = list
  const [, variant] = row
  const isOnly = draft.variants.length === 1 && draft.options.length === 0 && variant.remove === ''
  const text = variantFields(errors, row)
  const skuCount = variant.sku === '' ? 0 : bySku.get(variant.sku)!.length
  const amount = { inputMode: 'decimal', attributes: html`class="amount"` } as const
  const main = [
    text('price', t('Price in {currency}', { currency: currency.code }), {
      ...amount,
      hint: getUnitPriceHint(variant, list),
    }),
    text('compareAtPrice', t('Compare-at price'), { ...amount, hint: getCompareAtHint(variant, list) }),
    text('sku', t('SKU'), {
      hint:
        skuCount < 2
          ? ''
          : t('Used by {count, plural, one {# variant} other {# variants}}.', { count: skuCount }),
    }),
  ]
  const details = detailsHtml(list, row, isOnly)
  if (isOnly)
    return html`<div class="only-variant">
      <div class="variant-fields">${main} ${stockField(list, row)}</div>
      ${details}
    </div>`
  const name = nameVariant(variant)
  return html`<fieldset class="variant-row" data-row aria-label="${name}">
    <div class="variant-name inline">${productImage(variant.image, '', 'thumbnail')}${strongText(name)}</div>
    ${main} ${stockField(list, row)}
    <details ${needsDetails(list, row) && 'open'}>
      <summary aria-label="${t('More about {name}', { name })}">${t('More')}</summary>
      ${details}
    </details>
  </fieldset>`
}

function toolsHtml({ draft, errors, action, matchesCount, imageChoices, taxClasses, unapplied }: List): Html {
  const tools = (button: string, ...fields: (Html | false)[]): Html =>
    html`<div class="variant-tools row">${fields} ${stepButton(`${action}#variants`, 'update', button)}</div>`
  const filterField = draftField(errors, 'filter', t('Find variants'), draft.filter, {
    type: 'search',
    lengthMax: filterLengthMax,
    placeholder: t('Option value, SKU or barcode'),
  })
  const { 'all.price': price = '', 'all.image': image = keepImage, 'all.taxClass': taxClass = '' } = unapplied
  const taxChoices = listTaxClassChoices(taxClasses)
  const newImage = draftField(errors, 'all.image', t('New image'), image, {
    choices: [[keepImage, t('Unchanged')], ...imageChoices],
  })
  const newTaxClass =
    taxChoices.length > 0 &&
    draftField(errors, 'all.taxClass', t('New tax class'), taxClass, {
      choices: [['', t('Unchanged')], ...taxChoices],
    })
  const newPrice = draftField(errors, 'all.price', t('New price'), price, { inputMode: 'decimal' })
  const summary =
    draft.filter === ''
      ? t('Edit all {count, plural, one {# variant} other {# variants}}', { count: matchesCount })
      : t('Edit all {count, plural, one {# matching variant} other {# matching variants}}', {
          count: matchesCount,
        })
  return html`${(draft.variants.length > unfilteredMax || draft.filter !== '') && tools(t('Find'), filterField)}
  ${disclosure(summary, tools(t('Apply'), newPrice, newImage, newTaxClass), price !== '' || image !== keepImage || taxClass !== '')}`
}

function pagerHtml({ action, page, pagesCount, matchesCount, rows, canWrite }: Section): Html | '' {
  if (pagesCount === 1) return ''
  const turn = (to: number, text: string): Html | false => {
    if (to < 1 || to > pagesCount) return false
    const link = textLink(`${action}?page=${to}#variants`, text)
    return canWrite ? stepButton(`${action}#variants`, `page.${to}`, text) : link
  }
  const first = (page - 1) * pageLength
  const range = { first: first + 1, last: first + rows.length, total: matchesCount }
  return stepButtons(
    turn(page - 1, t('Previous')),
    turn(page + 1, t('Next')),
    smallText(t('{first}–{last} of {total, number}. Save applies your changes on all pages.', range)),
  )
}

/**
 * Renders one page of variants. Each row shows the price and SKU, and has the other attributes in a collapsed
 * section.
 */
export function variantsSection(section: Section): Html {
  const { shop, draft, errors, action, rows, summary } = section
  const currency = getAmountFormat(shop)
  const taxClasses = shop.node.quotes.taxClasses()
  const bySku = Map.groupBy(draft.variants, ({ sku }) => sku)
  const list = { ...section, currency, taxClasses, imageChoices: toImageChoices(draft), bySku }
  const count = draft.variants.length
  const isSimple = count === 1 && draft.options.length === 0
  const missingCount = findMissingCombinations(draft).length
  const target = `${action}#variants`
  const fillLabel = t('Add {count, plural, one {# missing combination} other {# missing combinations}}', {
    count: missingCount,
  })
  const buttons = stepButtons(
    count < variantsMax && stepButton(target, 'add', t('Add variant')),
    missingCount !== 0 && stepButton(target, 'fill', fillLabel),
  )
  const heading = isSimple
    ? t('Price and details')
    : withRemark(t('Variants'), count.toLocaleString(getAdminLanguage()))
  return anchoredSection(
    'variants',
    heading,
    summary && notice(`${summary} ${t('Not saved yet: review the variants, then save.')}`),
    fieldError('error-variants', errors['variants']),
    count > 1 && toolsHtml(list),
    html`<div class="variant-rows">${rows.map((row) => rowHtml(list, row))}</div>`,
    rows.length === 0 && emptyState(t('No variants found.')),
    pagerHtml(section),
    !isSimple && buttons,
  )
}
