/**
 * The admin page on which staff credit items of an order (take their value off its total), and refund the
 * money that the shop then owes.
 */

import { sum, sumBy } from 'es-toolkit/math'
import { html } from 'hono/html'
import type { Staff } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { computeCommandId } from '#http/core/routes/input.ts'
import { readForm, seeOther } from '#http/core/routes/page.ts'
import { getQueryValues } from '#http/core/routes/query.ts'
import { breadcrumb } from '#http/core/ui/admin-components.ts'
import {
  alert,
  factList,
  hidden,
  hiddenWithKey,
  smallText,
  strongText,
  table,
  textLink,
  warningNotice,
  withDetail,
  outlineLink,
} from '#http/core/ui/components.ts'
import { createMoneyFormat, formatSignedMoney } from '#http/core/ui/format.ts'
import {
  fieldError,
  flagBox,
  type FormState,
  type FormValues,
  hasErrors,
  untitledSection,
} from '#http/core/ui/forms/fields.ts'
import { readTrimmed } from '#http/core/ui/forms/form-input.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { loadPathOrder, loadOrder } from '#http/shop/orders/actions.ts'
import { lineMetadataHtml } from '#http/shop/orders/metadata.ts'
import { offersStoreCredit, previewCardRefund } from '#http/shop/orders/payment/gift-cards.ts'
import {
  getRefundable,
  isGatewayRefund,
  loadPaymentRecord,
  toRefundReference,
  mustAwaitDispute,
  type Refundable,
} from '#http/shop/orders/payment/refunds.ts'
import { canChange } from '#http/shop/orders/permissions.ts'
import { pathOrder } from '#http/shop/orders/schemas.ts'
import { formatRevision } from '#http/shop/orders/serializers.ts'
import { prefills, type AdminOrder } from '#http/shop/orders/slots.ts'
import { getQuote, getRemainder } from '#node/shop/orders/ledger/credits.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { sumOffset } from '#node/shop/orders/ledger/exchanges.ts'
import { sumCardPayments, sumCards, isCardPurchase } from '#node/shop/orders/ledger/gift-cards.ts'
import { getRevision } from '#node/shop/orders/ledger/history.ts'
import { getExpectedLedger, isOpenStatus } from '#node/shop/orders/ledger/ledger.ts'
import { getOrderAtRevision } from '#node/shop/orders/ledger/state-machine.ts'
import { referenceLengthMax, type OrderRecord } from '#node/shop/orders/order.ts'
import type { CardShare } from '#node/shop/orders/parts.ts'
import { isFullyShipped, isPartiallyShipped } from '#node/shop/orders/shipments/fulfillment.ts'
import { hasShipment } from '#node/shop/orders/shipments/shipments.ts'
import { isPaidAtGateway } from '#node/shop/payments/payment.ts'
import { listCurrentSurcharges } from '#node/shop/quotes/quote.ts'
import { sumTax } from '#node/shop/quotes/totals.ts'
import { cardSharesHtml, describeStoreCredit } from './card-refunds.ts'
import {
  cellAttributes,
  describeFailure,
  type Failure,
  nameOrder,
  orderHref,
  readRevision,
  restockCheckbox,
  staleMessage,
  unitsInput,
} from './components.ts'
import { packingNotice } from './holds.ts'
import { amountField, disputedAdvice, referenceField } from './payment.ts'
import {
  createRefundValues,
  isCreditable,
  listDroppedGifts,
  readRefundDraft,
  sumUnassigned,
  type RefundDraft,
} from './refund-draft.ts'
import { restockChoice, stockChoice } from './returns.ts'

/**
 * The revision of an order that has just been placed. A revision is the number of entries in the order's
 * history, here `pending` and `placed`.
 */
const placedRevision = 2

const refundHref = ({ id }: OrderRecord): string => `${orderHref(id)}/refund`

/**
 * Returns the title of the refund page: "Refund" for a paid order, or "Return or credit" if the customer
 * still owes money, which a credit reduces first.
 */
function nameAction(order: OrderRecord): string {
  const { paid, refunded, balance } = getExpectedLedger(order)
  return paid > refunded && balance <= 0 ? t('action|Refund') : t('Return or credit')
}

/**
 * Renders the links to the refund page, if anything is left to refund or credit. A partially shipped order
 * with items left to ship also gets a link that preselects those, because crediting them closes the order.
 */
export function refundLinks(staff: Staff, order: OrderRecord): Html | '' {
  if (!isCreditable(order) || !canChange(staff, 'credited')) return ''
  const link = (query: string, label: string): Html => outlineLink(refundHref(order) + query, label)
  return html`${link('', nameAction(order))}
  ${isPartiallyShipped(order) && !isFullyShipped(order) && link('?unshipped=true', t('Cancel remaining items'))}`
}

/**
 * Renders a reminder if staff have credited an amount on this order without saying which items it was for. It
 * links to the form that assigns the amount to items.
 */
export function unassignedNotice({ shop: { i18n }, staff }: AdminVisit, { order }: AdminOrder): Html | '' {
  const amount = isCreditable(order) && !isCardPurchase(order) ? sumUnassigned(order) : 0
  if (amount <= 0) return ''
  const assignLink = textLink(`${refundHref(order)}?assign=true`, t('Say what it was for'))
  return html`<p class="muted">
    ${t('{amount} of the credits names no item.', { amount: i18n.money(amount, order.currency) })}
    ${canChange(staff, 'credited') && assignLink}
  </p>`
}

function typedBox(typed: FormValues, name: string, label: string): Html {
  return flagBox(name, label, typed[name] === 'true')
}

/**
 * Renders an input for the amount to take off one item or off the shipping, for a cell of the refund table.
 */
function reductionInput(state: FormState, name: string, label: string): Html {
  return html`<input
      class="reduction"
      inputmode="decimal"
      maxlength="20"
      ${cellAttributes(state, name, label)}
    />
    ${fieldError(`${name}-error`, state.errors?.[name])}`
}

function amountFields(state: FormState, order: OrderRecord): Html {
  const optional = (name: string, label: string, hint: string): Html =>
    amountField(state, order, { name, label, hint, isOptional: true })
  const feeHint = getQuote(order).pricesIncludeTax
    ? t('The part of the items’ value that you keep, including tax.')
    : t('The part of the items’ value that you keep, before tax.')
  const isUnshipped = isOpenStatus(order.status) && !isPartiallyShipped(order)
  const amountHint = t('Goodwill that is for no item. It includes tax, and does not shorten a later return.')
  return html`${isUnshipped ? '' : optional('fee', t('Restocking fee'), feeHint)}
  ${optional('amount', t('Additional amount'), amountHint)}`
}

function choicesHtml(shop: AppContext, order: OrderRecord, state: FormState): Html {
  const { i18n } = shop
  const { quantities, values, shipping: shares } = getRemainder(order)
  const quote = getQuote(order)
  const money = createMoneyFormat(i18n, order)
  const details = order.lines.map(({ sku, unitPrice, isGift }, line) =>
    [
      sku,
      isGift ? t('A gift. If it has not shipped, it is credited with the last paid item.') : money(unitPrice),
      quote.lines[line]!.discount > 0 && t('discounted'),
    ]
      .filter(Boolean)
      .join(' · '),
  )
  const rows = getCurrent(order).lines.map(({ title, line }) => [
    withDetail([title, lineMetadataHtml(shop, order, line)], details[line]),
    unitsInput(state, `quantity-${line}`, title, quantities[line]!),
    values[line] === 0 ? '' : reductionInput(state, `reduction-${line}`, t('Amount off {title}', { title })),
  ])
  const surcharges = listCurrentSurcharges(getCurrent(order).quote).map(({ name, amount }) =>
    t('includes {amount} for {name}', { amount: money(amount), name }),
  )
  if (sum(shares) > 0)
    rows.push([
      withDetail(t('Shipping'), [money(sum(shares)), ...surcharges].join(' · ')),
      typedBox(state.typed, 'shipping', t('All shipping')),
      reductionInput(state, 'shippingAmount', t('Amount off shipping')),
    ])
  const unassigned = sumUnassigned(order)
  const assignment = t('The {amount} that was credited earlier was for this. Don’t credit it again.', {
    amount: money(unassigned),
  })
  const returnLabel = t(
    'These items came back from a shipment. Otherwise, items that have not shipped are removed first.',
  )
  const heads = [
    t('Item'),
    t('Quantity'),
    quote.pricesIncludeTax ? t('Amount off') : t('Amount off, before tax'),
  ]
  return html`<section class="box">
      <h2>${t('Items')} ${smallText(textLink(`${refundHref(order)}?all=true`, t('Select all')))}</h2>
      ${table('list amounts returns', heads, rows)}
      ${hasShipment(order) ? restockChoice(state.typed, order, shop.node.supports({ level: 5 })) : restockCheckbox(state.typed)}
      ${stockChoice(shop, order, state)}
      ${isPartiallyShipped(order) && typedBox(state.typed, 'isReturn', returnLabel)}
      ${hidden({ settles: state.typed['settles'] })}
      ${unassigned > 0 && typedBox(state.typed, 'alreadyCredited', assignment)}
    </section>
    ${untitledSection(amountFields(state, order))}`
}

/**
 * Renders the checkbox for recording a refund that was sent outside the payment gateway. If the gateway has
 * nothing left to refund, any refund must be sent that way, so a hidden field replaces the checkbox.
 */
function manualField(
  order: OrderRecord,
  typed: FormValues,
  { amount: refundable, provider }: Refundable,
): Html | '' {
  if (!isPaidAtGateway(order)) return ''
  if (refundable === 0) return html`${hidden({ manual: 'true' })}`
  const label = t('I’ve sent the money another way. Don’t refund it through {provider}.', { provider })
  return untitledSection(typedBox(typed, 'manual', label))
}

function listRows(order: OrderRecord, { goods, extra, rounding, refund }: RefundDraft): [string, number][] {
  const items = sumBy(goods.lines, (line) => line.amount)
  const shipping = goods.shipping ?? 0
  const fee = goods.fee ?? 0

  const tax = getQuote(order).pricesIncludeTax ? 0 : sumTax(goods.taxes) - sumTax(goods.unassigned ?? [])
  const balance = refund > 0 ? getExpectedLedger(order).balance : 0
  const rows: [string, number][] = [
    [t('Items'), items],
    [t('Shipping'), shipping],
    [t('Restocking fee'), -fee],
    [t('Tax'), tax],
    [t('Credited earlier'), goods.total - items - shipping + fee - tax],
    [t('Additional amount'), extra],
    [balance > 0 ? t('Not paid') : t('Already due'), -balance],
    [t('Rounding'), rounding],
  ]
  return rows.filter(([, amount], index) => amount !== 0 || index === 0)
}

/**
 * Returns a hash of the change that the summary shows. The confirm button submits it, so that the server can
 * reject the form if its fields now describe a different change.
 */
function describeDraft({ change }: RefundDraft, isAtGateway: boolean): string {
  if (change === null) return ''
  const {
    restock: _restock,
    store: _store,
    awaitsReturn: _awaitsReturn,
    isUncollected: _isUncollected,
    ...money
  } = change
  return computeCommandId('draft', [money, isAtGateway])
}

/** Where a refund goes: the shares of `giftCards`, the `money` that is left, and what gateways can refund. */
type Route = Refundable & { readonly giftCards: CardShare[]; readonly money: number }

async function splitDraft(shop: AppContext, order: OrderRecord, { refund, change }: RefundDraft) {
  const giftCards: CardShare[] = await previewCardRefund(shop, order, refund)
  const money = refund - sumCards({ giftCards })
  if (!change?.isStoreCredit || money === 0) return { giftCards, money }
  return {
    giftCards: [...giftCards, { id: order.id, amount: money, isStoreCredit: true as const }],
    money: 0,
  }
}

/** Renders how a refund reaches the customer. A refund that staff send themselves needs its reference. */
function methodHtml(shop: AppContext, order: OrderRecord, state: FormState, route: Route): Html {
  const { amount: refundable, provider, giftCards, money } = route
  const format = createMoneyFormat(shop.i18n, order)
  const isManual = money > 0 && (refundable === 0 || !isGatewayRefund(order, state.typed))
  const cards = cardSharesHtml(shop, order, giftCards, isManual ? money : 0)
  if (isManual || money === 0) return html`${cards} ${isManual && referenceField(state, 'refunded')}`
  const rest = t('Send the other {amount} yourself, and then record it on the order.', {
    amount: format(money - refundable),
  })
  const gatewayRefund = t(
    '{provider} returns {amount} to the original payment method. This can’t be undone.',
    { provider, amount: format(Math.min(money, refundable)) },
  )
  return html`<p>${gatewayRefund} ${money > refundable && rest}</p>
    ${cards}`
}

function summaryHtml(
  shop: AppContext,
  order: OrderRecord,
  draft: RefundDraft,
  state: FormState,
  route: Route,
): Html {
  const { i18n } = shop
  const { change, goods, extra, refund, errors } = draft
  // Pressing Enter triggers a form's first button. Put this harmless "Update summary" button before the
  // button that confirms the refund.
  const update = html`<button class="secondary outline" formnovalidate>${t('Update summary')}</button>`
  if (hasErrors(errors) || change === null)
    return html`<p role="status">
        ${Object.values(errors)[0] ?? t('Select items or shipping, or enter an amount.')}
      </p>
      ${update}`
  const money = (amount: number): string => formatSignedMoney(i18n, amount, order.currency)
  const total = refund > 0 ? refund : goods.total + extra
  const balance = getExpectedLedger(order).balance - total
  const outcome =
    balance < 0
      ? t('A refund of {amount} is then due.', { amount: money(-balance) })
      : t('The customer then owes {amount}.', { amount: money(balance) })
  const transfer =
    sumOffset(order) > 0
      ? t('What came from order {number} goes back there, and you refund it there.', order.exchangeFor)
      : ''
  const isAtGateway = route.amount > 0 && isGatewayRefund(order, state.typed)
  const method = methodHtml(shop, order, state, route)
  const rows = listRows(order, draft).map(([label, amount]) => [label, money(amount)] as const)
  const action =
    refund === 0
      ? msg('Credit {amount}')
      : isAtGateway || route.money === 0
        ? msg('Refund {amount}')
        : msg('Record refund of {amount}')
  const noRefund = html`<p>${t('No money is sent back.')} ${total !== 0 && outcome} ${transfer}</p>`
  const gifts = listDroppedGifts(order, change).map((title) =>
    warningNotice(t('The gift {title} will not ship.', { title })),
  )
  return html`${factList('totals', rows)}
    <p class="total" role="status">
      ${refund > 0 ? t('Refund total') : t('Credit total')} ${strongText(money(total))}
    </p>
    ${gifts} ${refund > 0 ? method : noRefund} ${update}
    <button name="confirm" value="${describeDraft(draft, isAtGateway)}">
      ${total === 0 ? t('Save') : t(action, { amount: money(total) })}
    </button>`
}

async function refundView(shop: AppContext, order: OrderRecord, typed: FormValues, failure: Failure = {}) {
  const record = await loadPaymentRecord(shop, order)
  const refundable = getRefundable(record)
  const draft = readRefundDraft(shop, order, typed)
  const state = { typed, errors: { ...draft.errors, ...failure.errors }, optional: t('(optional)') }
  const route = { ...refundable, ...(await splitDraft(shop, order, draft)) }
  const storeCredit = offersStoreCredit(shop, order) && getExpectedLedger(order).paid > sumCardPayments(order)
  const title = nameAction(order)
  const back = breadcrumb(orderHref(order.id), nameOrder(order))
  const body = html`${back}
    <h1>${title}</h1>
    ${alert(failure.message ?? null)} ${packingNotice(shop, order)}
    ${mustAwaitDispute(order, record) && warningNotice(t(disputedAdvice))}
    <form class="refund" method="post" action="${refundHref(order)}" autocomplete="off">
      ${hiddenWithKey({ revision: formatRevision(shop, order) })}
      <div class="columns">
        <div
          hx-post="${refundHref(order)}"
          hx-trigger="input delay:200ms"
          hx-sync="this:replace"
          hx-target="#summary"
          hx-select="#summary"
          hx-swap="outerMorph"
        >
          ${choicesHtml(shop, order, state)} ${manualField(order, typed, refundable)}
          ${storeCredit && untitledSection(typedBox(typed, 'isStoreCredit', describeStoreCredit(shop)))}
        </div>
        <section id="summary" class="box">
          <h2>${t('Summary')}</h2>
          ${summaryHtml(shop, order, draft, state, route)}
        </section>
      </div>
    </form>`
  return { title, body, status: failure.status ?? 200 }
}

async function submit({ shop, context, staff }: AdminVisit): Promise<View | Response> {
  const { orders, refunds } = shop.node
  const id = pathOrder(context)
  const typed = await readForm(context)
  const revision = readRevision(shop, typed['revision'])
  const { order } = await orders.get(id)
  if (order.number === null) return seeOther(shop, orderHref(id))
  if (typed['confirm'] === undefined)
    return refundView(shop, order, typed, revision === getRevision(order) ? {} : { message: t(staleMessage) })
  // Compute the refund against the order as it was when the form was rendered (`revision`), not as it is now.
  // If staff submit the form twice, the first submission has already changed the order. The second must still
  // yield the same change, so that it is recognized as a retry.
  const shown = getOrderAtRevision(order, Math.max(revision, placedRevision))
  const draft = readRefundDraft(shop, shown, typed)
  const isAtGateway = isGatewayRefund(order, typed)
  const isConfirmed = !hasErrors(draft.errors) && typed['confirm'] === describeDraft(draft, isAtGateway)
  const message = t('Your selection has changed. Check it, and confirm again.')
  if (draft.change === null || !isConfirmed) return refundView(shop, order, typed, { status: 400, message })
  const isAutomatic = isAtGateway || (await splitDraft(shop, shown, draft)).money === 0
  const reference = isAutomatic ? toRefundReference(typed) : readTrimmed(typed, 'reference')
  if (draft.refund > 0 && (reference === '' || reference.length > referenceLengthMax)) {
    const errors = {
      reference: t('Enter the refund’s reference, in at most {max} characters.', { max: referenceLengthMax }),
    }
    return refundView(shop, order, typed, { status: 400, errors })
  }
  const change = { ...draft.change, ...(draft.refund > 0 && { reference }), revision, by: staff.name }
  try {
    const command = computeCommandId('refund', [typed['key'], id, change])
    await (draft.refund > 0
      ? refunds.create(id, change, !isAtGateway, command)
      : orders.change(id, change, command))
    if (isAtGateway) await refunds.awaitResponses(id)
    return seeOther(shop, orderHref(id))
  } catch (error) {
    return refundView(shop, await loadOrder(shop, id), typed, describeFailure(shop, error, order))
  }
}

/** The refund page of an order. */
export const refundPages = [
  adminPage('payments:write').get('/admin/orders/:id/refund', async (visit) => {
    const { shop, context } = visit
    const order = await loadPathOrder(visit)
    if (!isCreditable(order)) return seeOther(shop, orderHref(order.id))
    return refundView(shop, order, {
      ...createRefundValues(order, getQueryValues(context)),
      ...(await prefills.list(shop)[0]?.read(visit, order, 'refund')),
    })
  }),
  adminPage('payments:write').post('/admin/orders/:id/refund', submit),
]
