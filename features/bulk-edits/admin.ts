/** Bulk product changes in the admin UI: choose an action in the list, preview it, then confirm. */

import { randomUUID } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import { mapValues } from 'es-toolkit/object'
import { html } from 'hono/html'
import { z } from 'zod'
import { previewRowsMax, differenceTable, warningTable } from '#features/imports/admin/report.ts'
import type { AppContext } from '#http/core/context.ts'
import { largeForm } from '#http/core/limits.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { check } from '#http/core/routes/input.ts'
import { readForm } from '#http/core/routes/page.ts'
import { describeError } from '#http/core/ui/admin-components.ts'
import { selectedIds, selectionCount } from '#http/core/ui/admin-lists.ts'
import {
  actionBar,
  alert,
  hidden,
  paragraph,
  select,
  itemList,
  submitButton,
  textLink,
  postForm,
  valueButton,
} from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import type { FormValues } from '#http/core/ui/forms/fields.ts'
import { buttonForm } from '#http/core/ui/forms/form-page.ts'
import { formatDecimal, getAmountFormat, readTypedAmount } from '#http/core/ui/forms/numbers.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import { translateMessage } from '#http/core/ui/i18n/errors.ts'
import { formatPrice } from '#http/core/ui/i18n/price.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { isRefusal } from '#http/core/values/numbers.ts'
import { readPercent } from '#http/core/values/rates.ts'
import { readSaleEnd, readSaleStart } from '#http/shop/catalog/admin/sale-end.ts'
import { listShippingClassChoices } from '#http/shop/catalog/admin/shipping-classes.ts'
import { listTaxClassChoices, parseTaxClassChoice } from '#http/shop/catalog/admin/tax-classes.ts'
import { productLink } from '#http/shop/catalog/paths.ts'
import { productSelectionForms } from '#http/shop/catalog/slots.ts'
import { splitLines } from '#node/shop/catalog/attributes.ts'
import { hasErrorCode } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { type BulkReport, applyBulkChange, bulkBody, getEndingStep } from './actions.ts'

/** The start of an action that sets a shipping class. The class's id follows, or nothing to remove it. */
const classPrefix = 'shipping-class:'

const actions = [
  ['active', msg('Publish')],
  ['draft', msg('Set as draft')],
  ['archived', msg('Archive')],
  ['price-percent', msg('Adjust prices by percent')],
  ['price-add', msg('Adjust prices by amount')],
  ['price-set', msg('Set prices to')],
  ['sale-start', msg('Start a sale by percent')],
  ['sale-end', msg('End the sale')],
  ['sale-cancel', msg('Cancel the scheduled sale')],
  ['taxable', msg('Charge tax')],
  ['untaxed', msg('Charge no tax')],
  ['attribute', msg('Set or remove an attribute')],
] as const

/** Returns the usual price endings in minor units, with their labels. */
function listEndings(shop: AppContext): [string, string][] {
  const { digits, locale } = getAmountFormat(shop)
  const step = getEndingStep(digits)
  const endings = [99, 95, 90, 0].map((hundredths): [string, string] => {
    const ending = (hundredths * step) / 100
    const digitsShown = formatDecimal(formatPrice(step + ending, digits).slice(1), locale)
    return [String(ending), t('Round down to end in {ending}', { ending: digitsShown })]
  })
  return [['', t('No rounding')], ...endings]
}

/**
 * Renders the inputs that choose the bulk action and its values. `typed` has the values that staff entered
 * before, if any.
 */
function actionInputs(shop: AppContext, typed: FormValues): Html {
  const { action = '', value = '', ending = '', firstDay = '', lastDay = '' } = typed
  const { code: currency, locale } = getAmountFormat(shop)
  const taxActions = listTaxClassChoices(shop.node.quotes.taxClasses()).map(
    ([choice, name]) => [choice, t('Set tax class: {name}', { name })] as const,
  )
  const classes = listShippingClassChoices(shop)
  const classActions = [
    ...classes,
    ...(classes.length > 0 ? [['', t('shipping class|None')] as const] : []),
  ].map(([id, name]) => [classPrefix + id, t('Set shipping class: {name}', { name })] as const)
  const valuesLabel = t('Values, one per line')
  const choices = [
    ...actions.map(([choice, label]) => [choice, t(label)] as const),
    ...taxActions,
    ...classActions,
  ]
  return html`${select('action', t('Action'), choices, action)}
    <input
      name="value"
      value="${value}"
      inputmode="decimal"
      autocomplete="off"
      aria-label="${t('Percentage, or amount in {currency}', { currency })}"
      placeholder="${t('e.g. -10 or {amount}', { amount: formatDecimal('12.50', locale) })}"
    />
    <span class="sale-options inline">
      ${select('ending', t('Rounding'), listEndings(shop), ending)}
      <label class="inline"
        >${t('First day')} <input type="date" name="firstDay" value="${firstDay}"
      /></label>
      <label class="inline">${t('Last day')} <input type="date" name="lastDay" value="${lastDay}" /></label>
    </span>
    <span class="attribute-options inline">
      <input
        name="attribute"
        value="${typed['attribute']}"
        aria-label="${t('Name')}"
        placeholder="${t('Name')}"
      />
      <textarea name="values" rows="2" aria-label="${valuesLabel}" placeholder="${valuesLabel}">
${typed['values']}</textarea>
    </span>`
}

/** Renders the toolbar that changes the selected products, or all products that match the filter. */
function bulkActions({ sort: _sort, ...filter }: FormValues, total: number, shop: AppContext): Html {
  return html`<div class="actions needs-write" role="toolbar" aria-label="${t('Bulk actions')}">
    ${hidden(filter)} ${selectionCount} ${actionInputs(shop, {})}
    ${valueButton('scope', 'ticked', t('Preview for selected'))}
    <button name="scope" value="all" class="secondary outline">
      ${t('Preview for all {total, number}', { total })}
    </button>
  </div>`
}

/** Wraps the admin's product list in the form for bulk changes, and adds the toolbar above the list. */
export const bulkForm = productSelectionForms.fill({
  render: (shop, { filter, total, list }) =>
    postForm('/admin/bulk', html`${bulkActions(filter, total, shop)} ${list}`, 'selectable'),
})

/**
 * Parses a price, or with `isSigned` a change of a price, to minor units.
 * @throws `invalid-request`
 */
function parseAmount(shop: AppContext, text: string, isSigned: boolean): number {
  const amount = readTypedAmount(text, getAmountFormat(shop), { isSigned })
  if (typeof amount === 'string') throw invalidRequest(text === '' ? t('enter an amount') : amount)
  return amount
}

/**
 * Parses the options of a sale.
 * @throws `invalid-request`
 */
function parseSaleOptions(shop: AppContext, { firstDay, lastDay, ending }: Action) {
  const start = firstDay === '' ? null : readSaleStart(shop, firstDay)
  if (start !== null && 'error' in start) throw invalidRequest(start.error)
  const end = readSaleEnd(shop, lastDay)
  if ('error' in end) throw invalidRequest(end.error)
  return { ...start, ...(end.endsAt !== null && end), ...(ending !== '' && { priceEnding: Number(ending) }) }
}

/** The values of the form inputs that choose the bulk action. */
type Action = Omit<z.output<typeof formSchema>, 'scope' | 'version' | 'key'>

function parseChange(shop: AppContext, inputs: Action): unknown {
  const { action, value } = inputs
  const taxClass = parseTaxClassChoice(action)
  if (taxClass !== null) return { kind: 'tax-class', taxClass: taxClass || null }
  if (action.startsWith(classPrefix))
    return { kind: 'shipping-class', shippingClass: action.slice(classPrefix.length) || null }
  const read = readPercent({ text: value }, true)
  switch (action) {
    case 'price-percent':
      if (isRefusal(read))
        throw invalidRequest(
          t('enter a percentage such as -10 or {example}', {
            example: formatDecimal('7.5', shop.i18n.locale),
          }),
        )
      return { kind: action, percent: Number(read.percent) }
    case 'sale-start': {
      // Both 20 and -20 mean 20% off, but +20 asks for higher prices.
      const isDiscount = !isRefusal(read) && read.sign !== '+' && !/\.\d{3}/.test(read.percent)
      const discount = isDiscount ? Math.abs(Number(read.percent)) : 0
      if (discount === 0 || discount > 100) throw invalidRequest(t('enter a discount in percent, such as 20'))
      return { kind: action, percent: discount, ...parseSaleOptions(shop, inputs) }
    }
    case 'attribute':
      if (inputs.attribute === '') throw invalidRequest(t('enter the name of the attribute'))
      return { kind: action, name: inputs.attribute, values: splitLines(inputs.values) }
    case 'sale-end':
    case 'sale-cancel':
      return { kind: action }
    case 'taxable':
    case 'untaxed':
      return { kind: 'taxable', taxable: action === 'taxable' }
    case 'price-add':
    case 'price-set':
      return { kind: action, amount: parseAmount(shop, value, action === 'price-add') }
    default:
      return { kind: 'status', status: action }
  }
}

const formSchema = z.object({
  action: z.string().max(100),
  value: z.string().trim().max(20).default(''),
  firstDay: z.string().max(20).default(''),
  lastDay: z.string().max(20).default(''),
  ending: z.string().max(3).default(''),
  attribute: z.string().trim().default(''),
  values: z.string().default(''),
  scope: z.enum(['ticked', 'all']).default('all'),
  version: z
    .string()
    .regex(/^\d{1,15}$/)
    .optional(),
  key: z.string().max(200).optional(),
})
const filterParsers = new Map<string, (text: string) => unknown>([
  ['minPrice', Number],
  ['maxPrice', Number],
  ['untaxed', (text) => text === 'true'],
])

function describeAction(shop: AppContext, action: string, value: string): string {
  if (action.startsWith(classPrefix)) {
    const name = listShippingClassChoices(shop).find(([id]) => classPrefix + id === action)?.[1]
    return t('Set shipping class: {name}', {
      name: name ?? (action.slice(classPrefix.length) || t('shipping class|None')),
    })
  }
  const read = readPercent({ text: value }, true)
  const percent = isRefusal(read) ? value : formatDecimal(read.percent, shop.i18n.locale)
  if (action === 'price-percent') return t('Adjust prices by {percent}%', { percent })
  if (action === 'sale-start') return t('Start a sale by {percent}%', { percent })
  return t(actions.find(([name]) => name === action)?.[1] ?? msg('Set tax class'))
}

/** Returns whether a form's field says which products to change. It is then a filter or a selected row. */
function isTargetField(name: string): boolean {
  return !Object.hasOwn(formSchema.shape, name)
}

/**
 * Parses the form of a bulk product change. `filterFields` are those of its fields that filter the list.
 * @throws `invalid-request`
 */
function parseBulkForm(shop: AppContext, form: FormValues, filterFields: FormValues) {
  const { scope, version, key, ...inputs } = check(formSchema, form, 'form')
  const handles = selectedIds(form)
  if (scope === 'ticked' && handles.length === 0) throw invalidRequest(t('select at least one product'))
  const filter = mapValues(filterFields, (text, name) => filterParsers.get(name)?.(text) ?? text)
  const selection = scope === 'ticked' ? { handles } : { filter }
  const seen = version && { catalogVersion: Number(version) }
  return {
    body: check(bulkBody, { ...selection, change: parseChange(shop, inputs), ...seen }, 'form'),
    label: describeAction(shop, inputs.action, inputs.value),
    scope,
    // The first submission has no catalog version and only previews. The confirmation form adds the version.
    isPreview: version === undefined,
    key,
  }
}

function skippedHtml({ rejected }: BulkReport): Html | '' {
  if (rejected.length === 0) return ''
  const items = rejected
    .slice(0, previewRowsMax)
    .map(({ handle, reason }) => [productLink(handle), ': ', translateMessage(reason)])
  return html`<h2>${t('Skipped')}</h2>
    ${itemList(items)}`
}

function describeCounts({ updated, unchanged, rejected }: BulkReport, isPreview: boolean): string {
  const counted = [
    isPreview
      ? t('{count, plural, one {# product} other {# products}} to update', { count: updated })
      : t('{count, plural, one {# product} other {# products}} updated', { count: updated }),
    unchanged > 0 && t('{count} unchanged', { count: unchanged }),
    rejected.length > 0 && t('{count} skipped', { count: rejected.length }),
  ]
  return counted.filter(Boolean).join(', ')
}

/**
 * Renders the form in which staff correct an invalid bulk change. The form retains the selected products, and
 * submitting it shows a new preview.
 */
function correctionForm(shop: AppContext, form: FormValues): Html | '' {
  const { scope = 'all' } = form
  if (scope === 'ticked' && selectedIds(form).length === 0) return ''
  return postForm(
    '/admin/bulk',
    html`${hidden(Object.fromEntries(Object.entries(form).filter(([name]) => isTargetField(name))))}
    ${hidden({ scope })} ${actionBar(actionInputs(shop, form), submitButton(t('Update preview')))}`,
    'correction',
  )
}

async function bulkView({ shop, context, staff }: AdminVisit): Promise<View> {
  const form = await readForm(context)
  // Yield to the event loop, because reading, checking and rendering 20,000 fields each take up to 100 ms.
  await setImmediate()
  const filterFields = Object.fromEntries(
    Object.entries(form).filter(([name]) => isTargetField(name) && !name.startsWith('pick.')),
  )
  const back = paragraph(textLink(`/admin/products${toQueryString(filterFields)}`, t('Back to products')))
  try {
    const { body, label, scope, isPreview, key } = parseBulkForm(shop, form, filterFields)
    const report = await applyBulkChange(shop, body, { dryRun: isPreview, key, by: staff.name })
    const { updated, catalogVersion } = report
    const confirmed = { ...form, scope, version: String(catalogVersion), key: randomUUID() }
    const confirmForm = postForm(
      '/admin/bulk',
      html`${hidden(confirmed)}<button>
          ${t('Update {count, plural, one {# product} other {# products}}', { count: updated })}
        </button>`,
      'confirm-form row',
    )
    return {
      title: label,
      body: html`<h1>
          ${isPreview ? t('{action}: preview', { action: label }) : t('{action}: done', { action: label })}
        </h1>
        <p role="status">${describeCounts(report, isPreview)}.</p>
        ${isPreview && updated > 0 && confirmForm} ${skippedHtml(report)} ${warningTable(report, false)}
        ${differenceTable(shop, report)} ${back}`,
    }
  } catch (error) {
    await setImmediate()
    const isInvalid = hasErrorCode(error, 'invalid-request')
    // Retrying with the same idempotency key resumes the change and applies nothing twice.
    const nextForm = isInvalid
      ? correctionForm(shop, form)
      : buttonForm('/admin/bulk', t('Try again'), '', hidden(form))
    const body = html`<h1>${t('Bulk update')}</h1>
      ${alert(describeError(error))} ${nextForm} ${back}`
    return { title: t('Products'), body, status: isInvalid ? 400 : 503 }
  }
}

/** The route that previews and applies a bulk change. */
export const bulkPages = [adminPage('catalog:write').post('/admin/bulk', largeForm, bulkView)]
