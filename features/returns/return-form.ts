/** The form in which a customer asks for a return. */

import { randomUUID } from 'node:crypto'
import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { check } from '#http/core/routes/input.ts'
import { readForm, seeOther, type Visit } from '#http/core/routes/page.ts'
import { keyField } from '#http/core/routes/request-schemas.ts'
import {
  alert,
  factList,
  finePrint,
  hidden,
  narrowView,
  paragraph,
  smallText,
  textLink,
} from '#http/core/ui/components.ts'
import { createMoneyFormat } from '#http/core/ui/format.ts'
import {
  field,
  hasErrors,
  type Content,
  type Errors,
  type FormState,
  type FormValues,
} from '#http/core/ui/forms/fields.ts'
import { readTypedUnits } from '#http/core/ui/forms/numbers.ts'
import { shopperFormHtml } from '#http/core/ui/forms/shopper-form.ts'
import { privateThumbnail } from '#http/core/ui/image.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { withProblemStatus } from '#http/core/ui/problem-view.ts'
import { translateItemTitle, translateTitle } from '#http/shop/catalog/titles.ts'
import { translateOrder } from '#http/shop/orders/language.ts'
import { orderPath, type OrderAccess } from '#http/shop/orders/storefront/access.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { dayMs } from '#util/durations.ts'
import { rethrowUnless } from '#util/errors.ts'
import type { VariantId } from '#util/ids.ts'
import { listDeadlinesMs } from './node/returns.ts'
import { returnReasons } from './node/withdrawal.ts'
import { findUnitDifference, priceReturn, type ReturnCost } from './return-cost.ts'
import { describeWish, listOffered, listOfOrder, submitReturn } from './returns.ts'
import { returnBody, returnsSetting } from './schemas.ts'

type Offer = Awaited<ReturnType<typeof listOffered>>[number]

/** Returns a page about a return, which leads back to its order. */
export function returnView({ i18n }: AppContext, access: OrderAccess, title: string, content: Content): View {
  const back = textLink(orderPath(access), i18n.t('mail.viewOrder'))
  const body = html`${content} ${paragraph(back, 'no-print')}`
  return narrowView(title, body, 'narrow withdrawal')
}

/** Returns the items for which the customer has made any choice: a quantity, a reason or an exchange. */
function readItems({ lines }: OrderRecord, typed: FormValues) {
  return lines
    .map((_, line) => ({
      line,
      // `findErrors` reports a quantity that is no number.
      quantity: readTypedUnits(typed[`quantity-${line}`] ?? '', Infinity) ?? Number.NaN,
      reason: typed[`reason-${line}`] || undefined,
      exchangeFor: typed[`exchangeFor-${line}`] || undefined,
    }))
    .filter(({ quantity, reason, exchangeFor }) => quantity !== 0 || reason || exchangeFor)
}

/** Returns the error of each field that a chosen item lacks, or that asks for more than is `offered`. */
function findErrors(
  { i18n }: AppContext,
  items: ReturnType<typeof readItems>,
  offered: readonly Offer[],
): Errors {
  const errors: Record<string, string> = {}
  const offers = new Map(offered.map((offer) => [offer.line, offer]))
  for (const { line, quantity, reason, exchangeFor } of items) {
    const offer = offers.get(line)
    if (offer === undefined) continue
    if (!Number.isInteger(quantity) || quantity < 1 || quantity > offer.quantity)
      errors[`quantity-${line}`] = i18n.t('withdraw.quantityWrong', { max: offer.quantity })
    if (!returnReasons.some((known) => known === reason))
      errors[`reason-${line}`] = i18n.t('withdraw.reasonMissing')
    if (exchangeFor && !offer.exchangeFor.some((variant) => variant === exchangeFor))
      errors[`exchangeFor-${line}`] = i18n.t('withdraw.variantGone')
  }
  return errors
}

/** Compares the typed values with what the order offers, and prices the items whose quantity and wish are valid. */
async function readChoice(shop: AppContext, order: OrderRecord, typed: FormValues) {
  const withdrawals = await listOfOrder(shop, order)
  // Read the clock before the offer does, so that each offered line has a deadline.
  const { days } = shop.node.settings.read(returnsSetting).value
  const deadlines = listDeadlinesMs(order, withdrawals, days, shop.node.clusterTime.calendarMs())
  const offered = await listOffered(shop, order, withdrawals)
  const items = readItems(order, typed)
  const errors = findErrors(shop, items, offered)
  const lines = new Set(offered.map(({ line }) => line))
  const valid = items
    .filter(({ line }) => lines.has(line) && !errors[`quantity-${line}`] && !errors[`exchangeFor-${line}`])
    .map((item) => ({ ...item, exchangeFor: item.exchangeFor as VariantId | undefined }))
  const isOffered = valid.length === items.length && !hasErrors(errors)
  return { offered, deadlines, typed, items, errors, isOffered, cost: await priceReturn(shop, order, valid) }
}
type Choice = Awaited<ReturnType<typeof readChoice>>

/** Renders the amounts. The hidden field `cost` says which price of the exchange the customer has seen. */
function costHtml({ i18n }: AppContext, order: OrderRecord, { refund, exchange }: ReturnCost): Html {
  const money = createMoneyFormat(i18n, order)
  const isPriced = typeof exchange === 'number'
  const amounts = factList('totals', [
    refund !== undefined && [i18n.t('withdraw.refundValue'), money(refund)],
    isPriced && [
      i18n.t(exchange < 0 ? 'withdraw.exchangeCredit' : 'withdraw.exchangeCost'),
      money(Math.abs(exchange)),
    ],
  ])
  return html`<div id="return-cost" role="status">
    ${amounts} ${isPriced && hidden({ cost: String(exchange) })}
    ${exchange === null && paragraph(i18n.t('withdraw.costUnknown'))}
    ${(isPriced || refund !== undefined) && finePrint(i18n.t('withdraw.estimate'))}
  </div>`
}

/**
 * Returns the text of an exchange's option, with the difference in price for each unit. It leaves out the product's
 * title, or a phone would cut off the size and the price.
 */
function describeSize(shop: AppContext, order: OrderRecord, line: number, variant: VariantId): string {
  const { i18n, node } = shop
  const difference = findUnitDifference(shop, order, line, variant)
  const product = node.catalog.lines.getForLine(variant)
  const title = translateItemTitle(shop, { variant, ...node.catalog.variantLabel(variant) })
  const size = product ? title.replace(`${translateTitle(i18n, product)} – `, '') : title
  const wish = i18n.t('withdraw.wantExchange', { title: size })
  if (!difference) return wish
  return `${wish} (${difference < 0 ? '−' : '+'}${i18n.money(Math.abs(difference), order.currency)})`
}

/** Renders the fields of one line. `order` has the customer's titles. */
function itemHtml(
  shop: AppContext,
  order: OrderRecord,
  state: FormState,
  offer: Offer,
  deadlineMs: number,
): Html {
  const { i18n, node } = shop
  const { line, quantity, exchangeFor } = offer
  const { title, variant, unitPrice, isGift } = order.lines[line]!
  const price = isGift ? i18n.t('totals.gift') : i18n.money(unitPrice, order.currency)
  // The period ends during a day, so name the last day that it covers in full.
  const day = i18n.day(new Date(deadlineMs - dayMs).toISOString())
  const reasons = returnReasons.map((reason) => [reason, i18n.t(`withdraw.reason.${reason}`)] as const)
  const sizes = exchangeFor.map((size) => [size, describeSize(shop, order, line, size)] as const)
  const fields = [
    field(state, {
      name: `quantity-${line}`,
      label: i18n.t('product.quantity'),
      marker: `(0–${quantity})`,
      type: 'number',
      isOptional: true,
      placeholder: '0',
      attributes: html`min="0" max="${quantity}"`,
    }),
    field(state, { name: `reason-${line}`, label: i18n.t('withdraw.why'), choices: [['', ''], ...reasons] }),
    field(state, {
      name: `exchangeFor-${line}`,
      label: i18n.t('withdraw.want'),
      isOptional: true,
      choices: [['', describeWish(shop)], ...sizes],
    }),
  ]
  return html`<li>
    ${privateThumbnail(node.catalog.variant(variant)?.image)}
    <span class="item-details">
      <strong id="line-${line}">${title}</strong>
      ${[price, i18n.t('withdraw.until', { day })].map((text) => smallText(text, 'subline'))}
    </span>
    <div class="return-fields" role="group" aria-labelledby="line-${line}">${fields}</div>
  </li>`
}

async function formView(
  { shop, context }: Visit,
  access: OrderAccess,
  choice: Choice,
  message?: string,
): Promise<View> {
  const { i18n, node } = shop
  const { order } = access.found
  const { offered, deadlines, typed } = choice
  const title = i18n.t('withdraw.returnTitle')
  if (offered.length === 0) return returnView(shop, access, title, paragraph(i18n.t('withdraw.nothingLeft')))
  await node.catalog.preloadInSlices(
    offered.flatMap(({ line, exchangeFor }) => [
      order.lines[line]!,
      ...exchangeFor.map((variant) => ({ variant })),
    ]),
  )
  const translated = translateOrder(shop, order)
  // Keep a language that the customer has switched to, or the amounts would arrive in that of the order.
  const query = { translated: context.req.query('translated') ?? '' }
  const items = html`<ul
    class="lines plain-list return-offers"
    hx-post="${orderPath(access, '/return/cost', query)}"
    hx-trigger="input delay:200ms"
    hx-sync="this:replace"
    hx-target="#return-cost"
    hx-select="#return-cost"
    hx-swap="outerMorph"
  >
    ${offered.map((offer) => itemHtml(shop, translated, choice, offer, deadlines[offer.line]!))}
  </ul>`
  const form = shopperFormHtml(
    orderPath(access, '/return', query),
    i18n.t('withdraw.request'),
    hidden({ key: typed['key'] ?? randomUUID() }),
    items,
    costHtml(shop, order, choice.cost),
  )
  return returnView(shop, access, title, [
    alert(message ?? null),
    paragraph(i18n.t('withdraw.returnIntro')),
    form,
  ])
}

/** Renders the empty form. */
export async function showForm(visit: Visit, access: OrderAccess): Promise<View> {
  return await formView(visit, access, await readChoice(visit.shop, access.found.order, {}))
}

/** Renders the amounts for what the customer has entered so far. The form's script asks for them. */
export async function showCost({ shop, context }: Visit, { found: { order } }: OrderAccess): Promise<View> {
  const { cost } = await readChoice(shop, order, await readForm(context))
  return { title: shop.i18n.t('withdraw.returnTitle'), body: costHtml(shop, order, cost) }
}

/**
 * Records the return, and leads to its slip. If an exchange has a price that the form did not show, as without
 * scripts, it first shows the form again with that price.
 */
export async function submitForm(visit: Visit, access: OrderAccess): Promise<View | Response> {
  const { shop, context } = visit
  const { i18n } = shop
  const { order } = access.found
  const typed = await readForm(context)
  const choice = await readChoice(shop, order, typed)
  const { data } = returnBody.safeParse({ items: choice.items })
  if (!data) return { ...(await formView(visit, access, choice, i18n.t('withdraw.choose'))), status: 400 }
  const { exchange } = choice.cost
  // A repeated submission names items that are no longer offered, and must reach `submitReturn` to get its slip.
  if (choice.isOffered && typeof exchange === 'number' && String(exchange) !== (typed['cost'] ?? '0'))
    return await formView(visit, access, choice, i18n.t('withdraw.checkCost'))
  try {
    const slip = await submitReturn(visit, order, data, check(keyField, typed['key'], 'form'))
    return seeOther(shop, orderPath(access, '/return', { slip }))
  } catch (error) {
    rethrowUnless(error, 'conflict', 'invalid-request')
    const current = await readChoice(shop, order, typed)
    return withProblemStatus(await formView(visit, access, current, i18n.t('withdraw.changed')), error)
  }
}
