/**
 * Prices the lines of a draft. Where an edit can't simply replace the order's lines, it is expressed as a
 * charge for the added units and a credit for the removed units.
 */

import { sum } from 'es-toolkit/math'
import type { AppliedDiscount } from '#node/shop/discounts/discount.ts'
import { listCredits, listStoredCredits } from '#node/shop/orders/ledger/credits.ts'
import { listEvents } from '#node/shop/orders/ledger/events.ts'
import type { HeldLine } from '#node/shop/orders/ledger/shared-code.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import type { OrderItems } from '#node/shop/orders/parts.ts'
import { isShipment } from '#node/shop/orders/shipments/shipments.ts'
import { hasRates } from '#node/shop/quotes/checkout-settings.ts'
import {
  addCharge,
  computeCredit,
  computeRemainder,
  restate,
  valueKept,
  type Credit,
} from '#node/shop/quotes/credits.ts'
import type { Quote, QuoteResult } from '#node/shop/quotes/quote.ts'
import { allocate, scale } from '#node/shop/quotes/rounding.ts'
import { getDiscounted, sumGross, type Totals } from '#node/shop/quotes/totals.ts'
import { priceParts } from './amounts.ts'
import type { Subject } from './draft.ts'
import { getEdited } from './lines.ts'
import { dropsTerms, type Part } from './parts.ts'

/** A draft with its prices. */
export type PricedDraft = Pick<QuoteResult, 'shippingOptions' | 'shippingProblem'> & {
  readonly parts: readonly Part[]
  /** The indexes of the parts whose shipping class has no route with the method. Staff are only warned of them. */
  readonly unrouted: number[]
  /** The parts with their names and prices. */
  readonly lines: OrderRecord['lines']
  /** The items to store in the order. `targets` has the index of each part in `items.lines`. */
  readonly items: OrderItems & { readonly quote: Quote }
  readonly targets: readonly number[]
  /**
   * True if the items begin anew. Otherwise an edit keeps all stored lines: it only appends lines or increases
   * quantities, and removes units through `credit`.
   */
  readonly replacesLines: boolean
  readonly credit: Credit | undefined
  /** The lines outside the draft that share its discount code, with their new shares of the discount. */
  readonly beside: readonly HeldLine[]
  /** True if the draft does not meet the conditions of a tax exemption that it must have. */
  readonly lacksExemption: boolean
  /**
   * True if an edit moves the order's tax between its shipping address and a billing address in another
   * country. That happens if the edit replaces all goods with services, or adds the first goods.
   */
  readonly changesTaxCountry: boolean
}

/**
 * Returns an order's stored lines after an edit that keeps them: with the increased quantities, and with the
 * new lines appended.
 */
function appendLines(
  order: OrderRecord,
  { lines: charged }: Totals,
  targets: readonly number[],
  lines: OrderRecord['lines'],
) {
  return charged.map(({ quantity, amount }, index) => {
    const { backordered = 0, ...line } = lines[targets.indexOf(index)] ?? order.lines[index]!
    const waiting = Math.min(backordered, quantity)
    return { ...line, quantity, unitPrice: amount / quantity, ...(waiting > 0 && { backordered: waiting }) }
  })
}

function toItems(quote: Quote, lines: OrderRecord['lines']): PricedDraft['items'] {
  const hasNoParcel = lines.every((line) => line.requiresShipping === false)
  return { lines, ...(hasNoParcel && { requiresShipping: false }), total: quote.total, quote }
}

/**
 * Expresses an edit as a charge and a credit that together leave the order with the wanted lines. Removed
 * units are credited at their value before the edit. The remaining units get their new share of the discount
 * code.
 */
function amend(order: OrderRecord, { parts, lines, start, wanted }: ReturnType<typeof priceParts>) {
  const credits = listCredits(order)
  const before = computeRemainder(start, credits)
  let count = start.lines.length
  const targets = parts.map(({ origin, staying }) => (staying > 0 ? origin : count++))
  const going = before.quantities.map((units, line) => units - (parts[targets.indexOf(line)]?.staying ?? 0))
  const stayingValues = valueKept(start, before, going)
  const values = wanted.lines.map(getDiscounted)
  const charges = wanted.lines.map((priced, index) => {
    const line = targets[index]!
    const { staying } = parts[index]!
    if (staying === 0) return { ...priced, line }
    const quantity = priced.quantity - staying
    const amount = quantity * lines[index]!.unitPrice
    return {
      line,
      quantity,
      amount,
      discount: stayingValues[line]! + amount - values[index]!,
      rate: priced.rate,
    }
  })
  const totals = addCharge(start, credits, { ...wanted, lines: charges, shipping: wanted.shipping ?? [] })
  const shippingShares = totals.shipping.map(
    (_share, index) => (wanted.shipping && before.shipping[index]) ?? 0,
  )
  const credit = computeCredit(totals, computeRemainder(totals, credits), {
    quantities: going,
    values: totals.lines.map((_line, line) => values[targets.indexOf(line)] ?? 0),
    shipping: sum(shippingShares) || null,
    shippingShares,
    amount: 0,
  })
  const shippingMethod = start.shippingMethod ?? order.quote?.shippingMethod ?? null
  const items = toItems({ ...start, ...totals, shippingMethod }, appendLines(order, totals, targets, lines))
  const isEmpty = credit.lines.length === 0 && credit.shipping === null && credit.unassigned === undefined
  return { items, targets, replacesLines: false, credit: isEmpty ? undefined : credit }
}

/**
 * Prices a draft, and changes nothing. `code` is the draft's own discount code, if it has one.
 *
 * An edit normally replaces the order's lines. It becomes a charge and a credit instead if the old lines must
 * stay stored: because a credit, a shipment or a parcel being packed refers to them, or because undoing the
 * edit would need them. The total is the same either way.
 */
export function priceDraft(
  tables: OrderRows,
  subject: Subject,
  code: AppliedDiscount | undefined,
): PricedDraft {
  const priced = priceParts(tables, subject, code)
  const { start, wanted, ...rest } = priced
  const edited = getEdited(subject)
  const isNamed = edited && (listStoredCredits(edited).length > 0 || listEvents(edited).some(isShipment))
  if (edited !== null && (isNamed || edited.packedAt !== undefined || dropsTerms(edited, rest.parts)))
    return { ...rest, ...amend(edited, priced) }
  const added = wanted.taxes.filter(({ rate }) => start.taxes.every((one) => one.rate !== rate))
  const totals = restate(
    { ...start, taxes: [...start.taxes, ...added] },
    { lines: wanted.lines, shipping: wanted.shipping ?? start.shipping },
  )
  const items = toItems({ ...start, ...totals }, rest.lines)
  return { ...rest, items, targets: [...rest.lines.keys()], replacesLines: true, credit: undefined }
}

/**
 * Returns an exchange's quote, reduced by the amount that earlier refunds have cut from the `credit` for the
 * returned items. For example, an order has only a $30 shirt, and got a $5 goodwill refund. Returning the
 * shirt then credits only $25. The $30 replacement gets $5 off, so that an even exchange still costs nothing.
 */
export function deductShortfall(totals: Quote, credit: Credit): Quote {
  const goods = restate(totals, { lines: totals.lines, shipping: [] })
  const values = totals.lines.map(getDiscounted)
  const shortfall = Math.max(0, -sumGross(credit.unassigned ?? []))
  const shares = allocate(
    Math.min(sum(values), scale(shortfall, sum(values), goods.total, totals.amountStep)),
    values,
    totals.amountStep,
  )
  const lines = totals.lines.map((line, index) => {
    const share = shares[index]!
    return share === 0
      ? line
      : { ...line, discount: line.discount + share, reduction: (line.reduction ?? 0) + share }
  })
  return { ...totals, ...restate(totals, { lines, shipping: totals.shipping }) }
}

/**
 * Returns items in the form in which an order stores them. The quote is omitted if the total is just the sum
 * of the lines, without discount, shipping or tax.
 */
export function toStoredItems({ pricing }: OrderRows, { quote, ...items }: PricedDraft['items']): OrderItems {
  const isSum =
    quote.discount === 0 && quote.shipping.length === 0 && quote.taxes.every(({ rate }) => rate === '0')
  const isPlain = isSum && !hasRates(pricing.checkoutSettings) && !quote.discountCode && !quote.shippingMethod
  return isPlain && !quote.isBuyerExempt && !quote.promotions ? items : { ...items, quote }
}
