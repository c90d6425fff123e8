/** Renders the form with which staff create, edit or exchange an order. */

import { html } from 'hono/html'
import { nameCustomer } from '#features/customers/admin.ts'
import type { Customer } from '#features/customers/node/customer.ts'
import type { AppContext } from '#http/core/context.ts'
import { listLanguages } from '#http/core/languages.ts'
import { queryTextLengthMax } from '#http/core/limits.ts'
import { breadcrumb } from '#http/core/ui/admin-components.ts'
import {
  alert,
  factList,
  finePrint,
  hidden,
  itemList,
  mutedText,
  quietNotice,
  warningNotice,
} from '#http/core/ui/components.ts'
import { formatEmail } from '#http/core/ui/email.ts'
import { formatSignedMoney } from '#http/core/ui/format.ts'
import {
  checkable,
  type Choice,
  type Content,
  disclosure,
  field,
  type Field,
  type FormState,
  section,
} from '#http/core/ui/forms/fields.ts'
import { nameLanguage, t } from '#http/core/ui/i18n/admin.ts'
import { productImage } from '#http/core/ui/image.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { addressFields } from '#http/shop/addresses/address.ts'
import { billingInput } from '#http/shop/addresses/billing.ts'
import { describeField, listFields } from '#http/shop/carts/fields.ts'
import { getAdminFormats, nameOrder, orderHref } from '#http/shop/orders/admin/components.ts'
import { packingNotice } from '#http/shop/orders/admin/holds.ts'
import { restockChoice, stockChoice } from '#http/shop/orders/admin/returns.ts'
import { lineMetadataHtml } from '#http/shop/orders/metadata.ts'
import { totalsHtml } from '#http/shop/quotes/totals.ts'
import { nameStock } from '#http/shop/stock/admin/stocks.ts'
import { toBookAmount, type SellingCurrency } from '#node/shop/currency/conversion.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { getExpectedLedger } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { hasParcel } from '#node/shop/orders/shipments/fulfillment.ts'
import { canSell, type StockItem } from '#node/shop/stock/stock.ts'
import type { StoreId } from '#node/shop/stock/stores.ts'
import type { VariantId } from '#util/ids.ts'
import { metadataValueLengthMax } from '#util/metadata.ts'
import { listMethodChoices } from './actions.ts'
import { creditNotice } from './credit.ts'
import { createDraftInputs, formatPriceField, listTextFields, noGroup, readGroup, type Task } from './form.ts'
import type { Preview } from './node/draft.ts'
import { countExchangeable } from './node/problems.ts'

/** What the form shows. */
export type DraftPage = {
  readonly shop: AppContext
  readonly task: Task
  readonly currency: SellingCurrency
  readonly form: FormState
  readonly rows: readonly number[]
  readonly preview: Preview
  /** The store that the draft's items come from. */
  readonly store: StoreId | undefined
  /** The variants that can be added, with their units in that stock. */
  readonly results: readonly StockItem[]
  /** The results of the customer search. */
  readonly customers: readonly Customer[]
  /** Whether the form holds input from an earlier step. */
  readonly isUnsaved: boolean
  /** Why the form can't be confirmed yet. */
  readonly obstacle: string | null
  readonly message: string | null
}

/**
 * Returns the htmx attributes that make an event inside an element post the form, and re-render the element
 * `id` from the response. A newer request for the same `id` cancels an older one.
 */
function refreshes(id: string, trigger = 'input delay:200ms', swap = 'outerMorph'): Html {
  return html`hx-post="" hx-trigger="${trigger}" hx-sync="#${id}:replace" hx-target="#${id}"
  hx-select="#${id}" hx-swap="${swap}"`
}

/** Renders a search field with its results, in an element `id` that is refreshed while staff type. */
function liveSearch(form: FormState, input: Field, id: string, items: Html[], empty: string): Html {
  const isEmpty = items.length === 0 && Boolean(form.typed[input.name]?.trim())
  const search = field(form, {
    ...input,
    type: 'search',
    isOptional: true,
    marker: '',
    lengthMax: queryTextLengthMax,
  })
  return html`<div ${refreshes(id)}>${search}</div>
    <div id="${id}" aria-live="polite">${isEmpty ? mutedText(empty) : itemList(items, 'draft-results')}</div>`
}

function photo({ node }: AppContext, variant: VariantId): Html {
  return html`<div class="thumb">${productImage(node.catalog.variant(variant)?.image, '', 'thumbnail')}</div>`
}

function returnsHtml({ shop, form }: DraftPage, order: OrderRecord): Html {
  const quantities = countExchangeable(order)
  const rows = order.lines.flatMap(({ variant, title, sku }, line) => {
    const max = quantities[line]!
    const input = createDraftInputs(shop).returned(t('Returned, of {max}', { max }), max)
    const name = html`<span>${title}<small>${sku}</small>${lineMetadataHtml(shop, order, line)}</span>`
    return max === 0
      ? []
      : [html`${photo(shop, variant)}${name}${input.definition.render(form, `returned-${line}`)}`]
  })
  return section(
    t('Items that come back'),
    html`${itemList(rows, 'draft-lines')} ${restockChoice(form.typed, order)}
    ${stockChoice(shop, order, form)}`,
  )
}

/** Renders the warning about an order that is being packed, with the confirmation that its edit needs. */
function packingHtml({ shop, form }: DraftPage, order: OrderRecord): Html | '' {
  if (order.packedAt === undefined) return ''
  const label = t('The parcel has not left, and I will pack it anew')
  return html`<section class="box">
    ${packingNotice(shop, order)}
    ${checkable('checkbox', 'ignorePacking', ['true', label], form.typed['ignorePacking'] === 'true')}
  </section>`
}

/**
 * The maximum number of variants in a line's dropdown. For a product with more variants, staff use the
 * search.
 */
const variantChoicesMax = 100

/**
 * Renders the dropdown that changes a row to another size or color. The row still continues the same order
 * line, and keeps its custom texts.
 */
function variantField({ shop, task, form }: DraftPage, variant: VariantId, row: number): Content {
  const { catalog } = shop.node
  const name = `variant-${row}`
  const variants = task.kind === 'edit' ? catalog.lines.listSiblings(variant) : []
  if (variants.length < 2 || variants.length > variantChoicesMax) return hidden({ [name]: variant })
  const choices = variants.map(({ id }): Choice => [id, catalog.variant(id)!.variantTitle])
  return html`<div ${refreshes('lines', 'change')}>
    ${field(form, { name, label: t('Variant'), choices })}
  </div>`
}

/**
 * Renders the fields for the custom texts, such as an engraving, of a row that continues the order line
 * `origin`.
 */
function textFields(
  { shop, task, form }: DraftPage,
  variant: VariantId,
  origin: number,
  row: number,
): Html | '' {
  const fields = listTextFields(shop, task.order, variant, origin, row).map(({ name, key, stored }) => {
    const { label } = describeField(shop, 'line', key, stored)
    const spec = { name, label, lengthMax: metadataValueLengthMax, isOptional: true, marker: '' }
    const typed = { [name]: form.typed[name] ?? stored }
    return field({ ...form, typed }, /[\r\n]/.test(stored) ? { ...spec, rows: 2 } : spec)
  })
  return fields.length === 0
    ? ''
    : html`<div class="texts">${hidden({ [`texts-${row}`]: String(origin) })}${fields}</div>`
}

async function linesHtml(page: DraftPage) {
  const { shop, currency, form, rows, preview } = page
  const inputs = createDraftInputs(shop, currency)
  const items = await shop.node.createTimeSlice().map(rows, (row, index) => {
    const { variant, title, sku, unitPrice, isGift } = preview.lines[index]!
    const price = inputs.price(formatPriceField(shop, unitPrice, currency))
    return html`${photo(shop, variant)}<span>${title}<small>${sku} ${isGift && t('Gift')}</small></span>
      ${hidden({ [`line-${row}`]: form.typed[`line-${row}`] })} ${variantField(page, variant, row)}
      ${inputs.quantity.definition.render(form, `quantity-${row}`)}
      ${price.definition.render(form, `price-${row}`)}
      <button class="link" name="remove" value="${row}" aria-label="${t('Remove {title}', { title })}">
        ${t('Remove')}
      </button>
      ${textFields(page, variant, preview.origins[index]!, row)}`
  })
  // The lines that follow the form's rows are those that the draft has added by itself.
  const gifts = preview.lines
    .slice(rows.length)
    .filter(({ isGift }) => isGift && page.task.kind === 'exchange')
    .map(({ title }) =>
      quietNotice(t('The gift {title} has not shipped yet, and ships with the new items.', { title })),
    )
  // A catalog price depends on the tax of the destination, so follow the fields that decide that tax.
  const sources = ['#customer', '#euSale', '#summary'].map((id) => `change from:${id}`).join(', ')
  return html`<div id="lines" ${refreshes('lines', sources)}>
    ${items.length > 0 && itemList(items, 'draft-lines')}${gifts}
  </div>`
}

/** Renders the choice of a new order's currency, in a shop that has several. */
function currencyHtml({ shop, task, form, currency }: DraftPage): Html | '' {
  const choices = shop.node.currency.listOffered().map((code): Choice => [code, code])
  if (task.order !== null || (choices.length === 1 && form.typed['currency'] === undefined)) return ''
  // Replace the fields, because morphing would keep a typed price that the response has cleared.
  return html`<div ${refreshes('draft', 'change', 'outerHTML')}>
    ${hidden({ currencyShown: currency.code })}
    ${field(form, { name: 'currency', label: t('Currency'), choices })}
  </div>`
}

function searchHtml({ shop, currency, form, store, results }: DraftPage): Html {
  const prefix = shop.node.stock.listStores().length > 0 ? `${nameStock(shop, store)}: ` : ''
  const items = results.map(({ variant, title, sku, level }) => {
    const price = shop.i18n.money(shop.node.quotes.priceVariant(variant, { currency }), currency.code)
    const stock =
      level && prefix + (canSell(level) ? t('{count} in stock', { count: level.quantity }) : t('Sold out'))
    return html`${photo(shop, variant)}<span
        >${title}<small>${[sku, price, stock].filter(Boolean).join(' · ')}</small></span
      >
      <button
        class="secondary outline"
        name="add"
        value="${variant}"
        aria-label="${t('Add {title}', { title })}"
      >
        ${t('Add')}
      </button>`
  })
  const input = { name: 'q', label: t('Add an item'), placeholder: t('Search by title or SKU') }
  return liveSearch(form, input, 'results', items, t('No products found.'))
}

function customerSearchHtml({ form, customers }: DraftPage): Html {
  const items = customers.map((customer) => {
    const { id, name, email, addresses } = customer
    const details = [name && formatEmail(email), addresses[0]?.city].filter(Boolean).join(' · ')
    const title = nameCustomer(customer)
    return html`<span>${title}<small>${details}</small></span>
      <button
        class="secondary outline"
        name="customer"
        value="${id}"
        aria-label="${t('Choose {title}', { title })}"
      >
        ${t('Choose')}
      </button>`
  })
  const input = {
    name: 'customerQuery',
    label: t('Find a customer'),
    placeholder: t('Search by name or email'),
  }
  return liveSearch(form, input, 'customers', items, t('No customers found.'))
}

/** Renders the choice of a new order's customer group, in a shop that has any. */
function groupField({ shop, form }: DraftPage): Html | '' {
  const groups = shop.node.groups.list().map(({ id, name }): Choice => [id, name])
  if (groups.length === 0) return ''
  const choices: Choice[] = [['', t('That of the email address')], [noGroup, t('No group')], ...groups]
  return field(form, { name: 'group', label: t('Customer group'), choices, isOptional: true, marker: '' })
}

/** Says which customer group prices the new items. */
function groupNote({ shop, task: { order }, form }: DraftPage): Html | '' {
  const group = order === null ? readGroup(shop, form.typed) : shop.node.groups.find(order.group)
  if (group === undefined) return ''
  return mutedText(t('New items get the prices of {name}, unless you enter a price.', { name: group.name }))
}

function customerHtml(page: DraftPage): Html {
  const { shop, form } = page
  const { admin } = shop.branding
  const { email, note, euSale, proof } = createDraftInputs(shop)
  const hasBilling = ['company', 'vatId', 'hasBilling', 'euSale'].some((name) => form.typed[name])
  const billing = html`${billingInput(admin).definition.render(form, '')}
  ${euSale.definition.render(form, 'euSale')} ${proof.definition.render(form, 'proof')}`
  const choices = listLanguages(shop).map(({ i18n: { locale } }): Choice => [locale, nameLanguage(locale)])
  return section(t('Customer'), [
    customerSearchHtml(page),
    email.definition.render(form, 'email'),
    groupField(page),
    choices.length > 1 ? field(form, { name: 'locale', label: t('Language'), choices }) : '',
    html`<div id="customer" ${refreshes('customer', 'change from:#country')}>
      ${addressFields(admin, form)}
    </div>`,
    disclosure(t('Company and billing address'), billing, hasBilling),
    note.definition.render(form, 'note'),
    ...listFields(shop, 'checkout').map(({ render }) => render(admin, form)),
  ])
}

/**
 * Renders a dropdown of the shipping methods available for the draft. If there are none, renders a text field
 * in which staff name their own method.
 */
function shippingHtml({ shop, task, form, preview }: DraftPage): Content {
  const { shippingOptions, quote } = preview
  const placed = task.order?.quote?.shippingMethod?.name
  const names = [
    ...new Set([...(placed === undefined ? [] : [placed]), ...shippingOptions.map((option) => option.name)]),
  ]
  if (names.length === 0)
    return createDraftInputs(shop).shippingMethod.definition.render(form, 'shippingMethod')
  const typed = { shippingMethod: quote.shippingMethod?.name ?? '' }
  // If the edited order was placed without a shipping method, offer "None" as the first choice, so that an
  // edit adds no shipping cost by default.
  const none: Choice[] =
    task.kind === 'edit' && placed === undefined && hasParcel(task.order) ? [['', t('None')]] : []
  const choices = [...none, ...names.map((name): Choice => [name, name])]
  return field({ ...form, typed }, { name: 'shippingMethod', label: t('Shipping method'), choices })
}

/** Warns of the items whose shipping class has no route with the method. Staff may save the draft anyway. */
function unroutedHtml({ preview: { unrouted, lines } }: DraftPage): Html | '' {
  if (unrouted === undefined) return ''
  const items = [...new Set(unrouted.map((line) => lines[line]!.title))].join(', ')
  return warningNotice(
    t(
      'Their shipping class does not allow this method to this country: {items}. A shopper could not order this.',
      { items },
    ),
  )
}

/** Renders the choice of a payment method, even if there is only one, so that staff see how the order is paid. */
function paymentHtml({ shop, form, message, currency: { code: currency } }: DraftPage): Html {
  const methods = listMethodChoices(shop, { currency })
  if (methods.length === 0)
    return finePrint(t('No payment method takes {currency}, so tell the customer how to pay.', { currency }))
  const offered = methods.map((method): Choice => [method, shop.branding.admin.t(`pay.method.${method}`)])
  const choices: Choice[] = form.errors?.['paymentMethod'] ? [['', ''], ...offered] : offered
  // Until staff confirm, only the summary asks for the choice. It is refreshed when they choose, unlike this field.
  const state = message === null ? { ...form, errors: {} } : form
  return field(state, { name: 'paymentMethod', label: t('Payment method'), choices })
}

function termsHtml(page: DraftPage): Html {
  const { shop, task, form } = page
  const { shippingPrice, discountCode } = createDraftInputs(shop, page.currency)
  const fields = [
    shippingPrice.definition.render(form, 'shippingPrice'),
    discountCode.definition.render(form, 'discountCode'),
    task.kind === 'edit' ? '' : paymentHtml(page),
  ]
  return section(t('Shipping and payment'), fields)
}

function balanceHtml({ shop, task, preview }: DraftPage): Html | '' {
  if (task.order === null) return ''
  const { current, balance } = preview
  const money = (amount: number): string => formatSignedMoney(shop.i18n, amount, task.order.currency)
  const isEdit = task.kind === 'edit'
  const credited = isEdit ? 0 : preview.credited
  const rest = balance - current.total + credited
  return html`${factList('totals', [
      credited !== 0 && [t('Returned items'), money(-credited)],
      rest !== 0 && [isEdit ? t('Paid') : t('Open balance of the order'), money(rest)],
    ])}
    <p class="total" role="status">
      ${balance < 0 ? t('Refund due') : t('The customer owes')} <strong>${money(Math.abs(balance))}</strong>
    </p>`
}

/** Returns what a draft on invoice adds to its customer's debt, in its own currency. */
function getAddedDebt({
  task: { kind, order },
  preview: { current, balance, difference = 0 },
}: DraftPage): number {
  if (order === null) return current.total
  const due = Math.max(0, balance)
  if (!order.isOnInvoice) return Math.min(current.total, due)
  const change = kind === 'edit' ? current.total - getCurrent(order).total : difference
  return due - Math.max(0, balance - change)
}

/**
 * Renders the customer's credit, if the draft can be on invoice. Don't wait for that choice, because without
 * scripts it is sent only with the confirmation.
 */
async function creditHtml(page: DraftPage): Promise<Html | ''> {
  const { shop, task, form, currency } = page
  const isEdit = task.kind === 'edit'
  const isChosen = isEdit ? task.order.isOnInvoice === true : form.typed['paymentMethod'] === 'on-invoice'
  const isOffered = !isEdit && listMethodChoices(shop, { currency: currency.code }).includes('on-invoice')
  if (!isChosen && !isOffered) return ''
  const debtor = task.order ?? { contact: { email: form.typed['email'] ?? '' } }
  return await creditNotice(shop, debtor, toBookAmount(getAddedDebt(page), currency), isChosen)
}

function describeOutcome({ shop, form, task: { kind, order } }: DraftPage): {
  warning: string
  action: string
} {
  const email = order ? order.contact?.email : form.typed['email']?.trim()
  const sendsMail = Boolean(email) && shop.node.mail.isConfigured()
  if (order === null) {
    const warning = sendsMail
      ? t('This takes the stock, and emails the confirmation.')
      : t('This takes the stock. The customer gets no email, so tell them how to pay.')
    return { warning, action: t('Create order') }
  }
  if (kind === 'exchange')
    return {
      warning: t('This credits the returned items, and creates a new order. Cancel that to undo it.'),
      action: t('Confirm exchange'),
    }
  if (!sendsMail)
    return {
      warning: t('The customer gets no email, so tell them of the change. No money moves.'),
      action: t('Save changes'),
    }
  const warning =
    getExpectedLedger(order).paid > 0
      ? t('This emails the customer, and corrects the invoice. No money moves.')
      : t('This emails the customer the changed order.')
  return { warning, action: t('Save changes') }
}

function summaryHtml(page: DraftPage, credit: Html | ''): Html {
  const { shop, preview, obstacle } = page
  const { warning, action } = describeOutcome(page)
  const formats = getAdminFormats(shop)
  const totals = html`${shippingHtml(page)} ${unroutedHtml(page)}
  ${totalsHtml(formats, preview.current, page.currency.code)} ${balanceHtml(page)} ${credit}`
  const confirm = html`${finePrint(warning)}
    <button name="confirm" value="${preview.current.total}">${action}</button>`
  return html`<section id="summary" class="box" ${refreshes('summary', 'change')}>
    <h2>${t('Summary')}</h2>
    ${groupNote(page)} ${preview.lines.length > 0 && totals}
    ${obstacle === null ? confirm : html`<p role="status">${obstacle}</p>`}
  </section>`
}

/** Renders the page of the form. */
export async function draftView(page: DraftPage): Promise<View> {
  const { task, form, message } = page
  const { kind, order } = task
  const title = { create: t('Create order'), edit: t('Edit items'), exchange: t('Exchange items') }[kind]
  const back =
    order === null
      ? breadcrumb('/admin/orders', t('Orders'))
      : breadcrumb(orderHref(order.id), nameOrder(order))
  const priced = (content: Content): Html => html`<div ${refreshes('summary')}>${content}</div>`
  const itemsTitle = kind === 'exchange' ? t('New items') : t('Items')
  const body = html`${back}
    <h1>${title}</h1>
    ${alert(message)}
    <form class="draft" method="post" autocomplete="off" novalidate data-unsaved="${String(page.isUnsaved)}">
      ${hidden({ key: form.typed['key'], revision: form.typed['revision'], settles: form.typed['settles'] })}
      <button class="visually-hidden" tabindex="-1" aria-hidden="true">${t('Update summary')}</button>
      <div id="draft" class="columns">
        <div>
          ${kind === 'edit' && packingHtml(page, order)}
          ${kind === 'exchange' && priced(returnsHtml(page, order))}
          ${section(itemsTitle, [currencyHtml(page), priced(await linesHtml(page)), searchHtml(page)])}
          ${priced([order ? '' : customerHtml(page), termsHtml(page)])}
        </div>
        ${summaryHtml(page, await creditHtml(page))}
      </div>
    </form>`
  return { title, body }
}
