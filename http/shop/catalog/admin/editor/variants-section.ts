/** The price of a simple product, and the table of another product's variants. */

import { html } from 'hono/html'
import { emptyState } from '#http/core/ui/admin-lists.ts'
import {
  badge,
  hidden,
  notice,
  paragraph,
  smallText,
  strongText,
  textLink,
  withRemark,
} from '#http/core/ui/components.ts'
import { anchoredSection, disclosure, fieldError } from '#http/core/ui/forms/fields.ts'
import { getAdminLanguage, t } from '#http/core/ui/i18n/admin.ts'
import { productImage } from '#http/core/ui/image.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { listTaxClassChoices } from '#http/shop/catalog/admin/tax-classes.ts'
import { variantsMax } from '#node/shop/catalog/variant.ts'
import { hasScheduledSale, nameVariant } from './draft.ts'
import { stepButton, draftField, stepButtons, type Section } from './inputs.ts'
import { findMissingCombinations } from './option-edits.ts'
import { pageLength, type Row } from './paging.ts'
import { filterLengthMax, keepImage } from './submission.ts'
import {
  findStock,
  isUnreleased,
  type List,
  listFieldGroups,
  priceField,
  releaseField,
  skuField,
  stockField,
  toList,
} from './variant-fields.ts'

/** With more variants than this, the form offers a filter. */
const unfilteredMax = 10

/** Renders what the last step has done to the variants, and their common error. */
function outcomeHtml({ summary, errors }: Section): Html {
  return html`${summary && notice(`${summary} ${t('Not saved yet: review the variants, then save.')}`)}
  ${fieldError('error-variants', errors['variants'])}`
}

/** Renders the price and the stock of a simple product. A group of its other fields is open if it has a value. */
export function priceSection(section: Section): Html {
  const list = toList(section)
  const row: Row = [0, section.draft.variants[0]!]
  const groups = listFieldGroups(list, row).map(({ title, content, hasError, isFilled }) =>
    disclosure(title, content, hasError || isFilled),
  )
  return anchoredSection(
    'variants',
    html`${t('Price and stock')} ${findStock(list, row[1])?.badge}`,
    outcomeHtml(section),
    hidden({ 'position.0': '1' }),
    html`<div class="variant-fields">${priceField(list, row)} ${stockField(list, row)}</div>`,
    section.stock.footer,
    html`<div class="variant-groups">${groups}</div>`,
  )
}

/** Renders badges for what a row hides under "More", and for a stock that needs attention. */
function badgesHtml(list: List, [, variant]: Row): Html {
  const stock = findStock(list, variant)
  return html`${stock?.badge}
  ${!stock?.isSoldOut && isUnreleased(list, variant) && badge(t('Pre-order'), 'draft')}
  ${variant.compareAtPrice && badge(t('On sale'))} ${hasScheduledSale(variant) && badge(t('Sale scheduled'))}`
}

function rowHtml(list: List, row: Row): Html {
  const [, variant] = row
  const name = nameVariant(variant)
  const image = variant.image || list.draft.images[0]?.src
  const groups = listFieldGroups(list, row)
  const isBlank = variant.id === null && variant.values.every((value) => value === null)
  const isOpen = isBlank || variant.remove !== '' || groups.some(({ hasError }) => hasError)
  return html`<fieldset class="variant-row" data-row aria-label="${name}">
    <div class="variant-name inline">
      ${productImage(image, '', 'thumbnail')}<span>${strongText(name)} ${badgesHtml(list, row)}</span>
    </div>
    ${[priceField, stockField, skuField, releaseField].map((render) => render(list, row))}
    <details ${isOpen && 'open'}>
      <summary aria-label="${t('More about {name}', { name })}">${t('More')}</summary>
      ${groups.map(
        ({ title, content }) =>
          html`<h3>${title}</h3>
            ${content}`,
      )}
    </details>
  </fieldset>`
}

/** Renders the table's header. Screen readers skip it, because each field has its own label. */
function headHtml({ currency }: List): Html {
  const heads = [
    t('Variant'),
    t('Price in {currency}', { currency: currency.code }),
    t('Stock'),
    t('SKU'),
    t('Release date'),
  ]
  return html`<div class="variant-head" aria-hidden="true">
    ${heads.map((head) => html`<span>${head}</span>`)}
  </div>`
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

/** Renders one page of variants as a table. The other fields of a variant open below its row. */
export function variantsSection(section: Section): Html {
  const { draft, action, rows, source, stock } = section
  const list = toList(section)
  const count = draft.variants.length
  const missingCount = findMissingCombinations(draft).length
  const target = `${action}#variants`
  const fillLabel = t('Add {count, plural, one {# missing combination} other {# missing combinations}}', {
    count: missingCount,
  })
  const addsVariants = source.version !== null && rows.some(([, { id }]) => id === null)
  const stockHint = t(
    'Without a quantity, a new variant has 0 if all others are tracked, and otherwise no limit.',
  )
  return anchoredSection(
    'variants',
    withRemark(t('Variants'), count.toLocaleString(getAdminLanguage())),
    outcomeHtml(section),
    count > 1 && toolsHtml(list),
    rows.length === 0
      ? emptyState(t('No variants found.'))
      : html`<div class="variant-rows">${headHtml(list)} ${rows.map((row) => rowHtml(list, row))}</div>`,
    addsVariants && paragraph(smallText(stockHint), 'muted stock-hint'),
    stock.footer,
    pagerHtml(section),
    stepButtons(
      count < variantsMax && stepButton(target, 'add', t('Add variant')),
      missingCount !== 0 && stepButton(target, 'fill', fillLabel),
    ),
  )
}
