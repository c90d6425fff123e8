/** Prices and checks a draft. The same function serves its preview and the state machine. */

import { sum } from 'es-toolkit/math'
import { orderLinesMax } from '#node/shop/carts/cart.ts'
import { sumValue } from '#node/shop/carts/pricing.ts'
import { checkConditions, type AppliedDiscount, type DiscountRefusal } from '#node/shop/discounts/discount.ts'
import type { Rejection } from '#node/shop/orders/changes/order-change.ts'
import { findReissueProblem, checkRepricing } from '#node/shop/orders/changes/reissue.ts'
import { checkCustomer } from '#node/shop/orders/changes/reopening.ts'
import { getQuote, sumCredits } from '#node/shop/orders/ledger/credits.ts'
import { getCurrent, withCredit } from '#node/shop/orders/ledger/current.ts'
import { listEventsOf } from '#node/shop/orders/ledger/events.ts'
import {
  listExchanges,
  listRelated,
  relatedOrdersMax,
  withVersions,
} from '#node/shop/orders/ledger/exchanges.ts'
import { getAmountDue, getExpectedLedger, isSale, getCashLedger } from '#node/shop/orders/ledger/ledger.ts'
import { countReturnable } from '#node/shop/orders/ledger/places.ts'
import { alignTax, sumTotals, withShares } from '#node/shop/orders/ledger/repricing.ts'
import { planTransition, toEntry, withEntry, withItems } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { toCustomer } from '#node/shop/orders/placing/pricing.ts'
import { getAmountToCollect } from '#node/shop/orders/shipments/cash-on-delivery.ts'
import { listUnshippedLines } from '#node/shop/orders/shipments/fulfillment.ts'
import { hasShipment } from '#node/shop/orders/shipments/shipments.ts'
import { checkRestocking } from '#node/shop/orders/stock/restocking.ts'
import { getStore } from '#node/shop/quotes/shipping.ts'
import { canSell } from '#node/shop/stock/stock.ts'
import type { StockUnits } from '#node/shop/stock/units.ts'
import type { OrderId } from '#util/ids.ts'
import { withValues } from '#util/message.ts'
import { orderTotalMax } from '#util/money.ts'
import { findInheritedCode, isCovered } from './discount.ts'
import type { Draft, Preview, Subject } from './draft.ts'
import { withMovedGifts } from './gifts.ts'
import { getEdited } from './lines.ts'
import { priceDraft, type PricedDraft, deductShortfall } from './pricing.ts'
import { findEditProblem, findExchangeProblem, findEditLimit } from './problems.ts'
import { countUnits } from './stock.ts'

/**
 * A priced draft, with everything that the state machine needs to apply it. For an exchange, `credit` is the
 * credit for the returned items.
 */
export type DraftPlan = PricedDraft &
  Pick<Preview, 'current' | 'credited' | 'balance' | 'difference'> & {
    readonly rejection: Rejection | null
    /**
     * The related orders (the original order and its exchanges) whose prices the draft changes, with their
     * new prices.
     */
    readonly repriced: readonly OrderRecord[]
    /** The units of each variant to take from each stock. A negative number puts units back. */
    readonly units: readonly StockUnits[]
  }

const tooLarge = {
  problem: withValues('the total of an order is at most {max} minor units', { max: orderTotalMax }),
  path: 'lines',
}

const notExempt = {
  problem:
    'the tax exemption does not cover this order; a pickup is taxed, and a sale in the EU needs a VAT ID and an address in another EU country, and the right reason for goods or services',
  path: 'taxExemption',
}

const otherTaxCountry = {
  problem:
    'goods are taxed by the shipping address, and an order without goods by the billing address; cancel the order, and place a new one',
  path: 'lines',
}

function checkBase(tables: OrderRows, subject: Subject): Rejection | null {
  const { base, draft } = subject
  if (draft.lines.some(({ variant }) => tables.pricing.isGiftCard(variant)))
    return { problem: 'staff issue gift cards without an order', path: 'lines' }
  if (base === null && draft.group !== undefined && tables.groups.find(draft.group) === undefined)
    return { problem: 'there is no such customer group', path: 'group' }
  if (base === null)
    return draft.currency === undefined || tables.currency.findOffered(draft.currency) !== null
      ? null
      : { problem: 'the shop takes no orders in this currency', path: 'currency' }
  const isFull = (): boolean => listRelated(tables.orders.read, base).length >= relatedOrdersMax
  const problem =
    getEdited(subject) === null
      ? (findExchangeProblem(base) ??
        (isFull()
          ? withValues('an order has at most {count} exchanges', { count: relatedOrdersMax - 1 })
          : null))
      : (findEditProblem(base) ?? findReissueProblem(tables, base))
  return problem === null ? checkCustomer(tables, base) : { problem }
}

/**
 * Rejects an edit that removes shipped units or changes their price. Returns null if the edit does neither.
 */
function checkShipped(order: OrderRecord, { lines }: Draft, { parts }: PricedDraft): Rejection | null {
  for (const [index, { unitPrice }] of lines.entries()) {
    if (
      unitPrice !== undefined &&
      !parts.some((part) => part.row === index && part.unitPrice === unitPrice)
    ) {
      const old = order.lines[parts[index]!.origin]!
      const problem = withValues('{title} has shipped; keep its price here, and refund or credit an amount', {
        title: old.title,
      })
      return { problem, path: `lines.${index}.unitPrice` }
    }
  }
  for (const [line, shipped] of countReturnable(order).entries())
    if (shipped > 0 && !parts.some(({ origin, staying }) => origin === line && staying >= shipped)) {
      const problem = withValues('{count} × {title} has shipped; keep it here, and exchange or refund it', {
        count: shipped,
        title: order.lines[line]!.title,
      })
      return { problem, path: 'lines' }
    }
  return null
}

/**
 * Rejects an edit that changes the discount code of an order with exchanges, because those exchanges were
 * priced with the current code.
 */
function checkCodeChange(
  { orders }: OrderRows,
  order: OrderRecord,
  { items }: PricedDraft,
): Rejection | null {
  const isShared = listExchanges(order).some((one) => !one.isVoided || isSale(orders.get(one.order)!.status))
  return isShared && order.quote?.discountCode?.id !== items.quote.discountCode?.id
    ? { problem: 'an order with an exchange keeps its code; credit an amount instead', path: 'discountCode' }
    : null
}

function checkLines(
  tables: OrderRows,
  { draft, base }: Subject,
  { lines, parts, items }: PricedDraft,
  units: DraftPlan['units'],
) {
  if (lines.length === 0) return { problem: 'an order needs at least one item', path: 'lines' }
  const isGiftAlone =
    lines.some(({ isGift }) => isGift) &&
    lines.every((line) => line.isGift || line.requiresShipping === false)
  if (draft.edit !== undefined && !base!.exchangeFor && isGiftAlone)
    return { problem: 'a gift can’t ship alone; remove the gift, or cancel the order', path: 'lines' }
  if (items.lines.length > orderLinesMax)
    return {
      problem: withValues('an order has at most {count} lines', { count: orderLinesMax }),
      path: 'lines',
    }
  for (const [index, { variant, title }] of lines.entries()) {
    const { row, origin: line } = parts[index]!
    const path = `lines.${row}`
    if (line >= (base?.lines.length ?? 0))
      return { problem: withValues('the order has no line {line}', { line }), path: `${path}.line` }
    const { store, units: needed = 0 } = units.find((one) => one.variant === variant && one.units > 0) ?? {}
    if ((needed > 0 || base?.lines[line]?.variant !== variant) && tables.variants.get(variant) === null)
      return { problem: withValues('{title} is not in the catalog', { title }), path: `${path}.variant` }
    const level = tables.stock.get(variant, store)
    if (needed > 0 && !canSell(level, needed)) {
      const stock = Math.max(0, level!.quantity)
      return {
        problem: withValues('the order needs {count} × {title}, and the stock is {stock}', {
          count: needed,
          title,
          stock,
        }),
        path: `${path}.quantity`,
      }
    }
  }
  return null
}

const refusalMessages: Record<DiscountRefusal['reason'] | 'group-price', string> = {
  unknown: 'there is no such discount code',
  'not-started': 'the code is not valid yet',
  expired: 'the code is no longer valid',
  'used-up': 'the code is used up',
  'below-minimum': 'the subtotal is below the minimum of the code',
  'already-used': 'the customer has used the code already',
  'no-eligible-items': 'the code covers none of these items',
  'group-price':
    'the code saves nothing beside the prices of the customer group; remove the code, or the group',
  'email-required': 'the code needs the email address of the customer',
  automatic: 'a promotion applies only at the checkout; enter lower prices instead',
}

/**
 * Returns the discount for a draft's code, why the code is refused, or undefined if the draft has no code of
 * its own. A code that the edited order already has keeps its agreed terms, and is not checked again.
 */
function findDiscount(
  tables: OrderRows,
  subject: Subject,
  at: string,
): AppliedDiscount | DiscountRefusal | undefined {
  const { discounts } = tables
  const edited = getEdited(subject)
  const held = edited?.quote?.discountCode
  const { discountCode: code = held?.code ?? null } = subject.draft
  if (code === null) return undefined
  if (code === held?.code) return held
  if (code === findInheritedCode(tables, subject)?.code) return undefined
  const stored = discounts.get(code)
  if (stored === null) return { reason: 'unknown' }
  // If an earlier edit removed this code from the order, restore it with the terms agreed then, even if it
  // has since expired or been disabled. Its limits on uses still apply.
  const earlier = edited && listEventsOf(edited, 'edited').map(({ previous }) => previous.quote?.discountCode)
  const agreed = earlier?.findLast((one) => one?.id === stored.id)
  const discount = agreed
    ? { ...stored, ...agreed, isEnabled: true, endsAt: null, subtotalMin: null }
    : discounts.findCode(code, at, subject.conversion)
  if ('reason' in discount) return discount
  const refusal = checkConditions(discount, sumValue(priceDraft(tables, subject, undefined).lines), at)
  if (refusal !== null || !discount.isOncePerCustomer) return refusal ?? discount
  const customer = toCustomer(tables, subject)
  if (customer.email === undefined) return { reason: 'email-required' }
  const isUsed = discounts.hasUsed(discount, customer.user) || discounts.hasEmailUsed(discount, customer)
  return isUsed ? { reason: 'already-used' } : discount
}

/**
 * Rejects a newly added code that covers none of the lines. A code that the order already has may stay, even
 * if the edit removes the last item that it covers.
 */
function checkCoverage(subject: Subject, { items, parts }: PricedDraft) {
  const code = items.quote.discountCode
  if (code === null || code.value.type === 'free-shipping') return null
  const isHeld = code.id === getEdited(subject)?.quote?.discountCode?.id
  if (isHeld || parts.length === 0 || parts.some((part) => isCovered(subject, code, part))) return null
  return parts.some(({ promotion }) => promotion) ? 'group-price' : 'no-eligible-items'
}

type Settlement = Omit<DraftPlan, 'units'>

/**
 * Prices the draft's order together with its related orders (the original order and its exchanges), which
 * share one balance. Returns that balance, and the related orders whose prices change.
 * @param versions The draft's order as it would be saved. For an exchange, it is followed by the original
 * order with the return credited.
 * @param quote The quote to store for the draft's order, if it has a further deduction. The rounding of tax
 * is still computed from the undeducted prices.
 */
function settle(
  tables: OrderRows,
  base: OrderRecord,
  priced: PricedDraft,
  versions: readonly OrderRecord[],
  quote = priced.items.quote,
) {
  const { read } = tables.orders
  const own = versions[0]!
  const before = listRelated(read, base).filter(({ id, status }) => isSale(status) || id === base.id)
  const others = before.flatMap(({ id }) => (id === own.id ? [] : withVersions(read, versions)(id)))
  const shared = others.map((order) => withShares(order, priced.beside))
  const after = alignTax(read, before, [{ ...own, quote, total: quote.total }, ...shared], [own, ...shared])
  const repriced = after.slice(1).filter((order) => !others.includes(order))
  const balances = listRelated(read, base).map((order) => getExpectedLedger(order).balance)
  const difference = sumTotals(after) - sumTotals(before)
  return {
    ...priced,
    items: { ...priced.items, quote: getQuote(after[0]!), total: after[0]!.total },
    current: getCurrent(after[0]!).quote,
    balance: sum(balances) + difference,
    difference,
    repriced,
    rejection: checkRepricing(tables, repriced),
  }
}

function settleAlone(priced: PricedDraft, rejection: Rejection | null = null): Settlement {
  const { quote, total } = priced.items
  return { ...priced, current: quote, credited: 0, balance: total, repriced: [], rejection }
}

/**
 * For a partially shipped order with payment on delivery, returns whether an edit would leave nothing to
 * ship, but more to pay than the shipped parcels collect. The order would then be completed without its
 * money.
 */
function leavesUncollected(order: OrderRecord, edited: OrderRecord): boolean {
  if (order.paymentMethod !== 'on-delivery' || !hasShipment(order)) return false
  const inTransit = getAmountDue(order) - getAmountToCollect(order)
  return listUnshippedLines(edited).length === 0 && getAmountDue(edited) > inTransit
}

function settleEdit(tables: OrderRows, order: OrderRecord, priced: PricedDraft): Settlement {
  const edited = withCredit(withItems(order, priced.items), priced.credit)
  const settled = { ...settle(tables, order, priced, [edited]), credited: sumCredits(edited) }
  const { paid, refunded } = getCashLedger(order, getExpectedLedger(order))
  // Reject an edit that reduces the total to 0 if the order has a credit or an unrefunded payment. The ledger
  // treats an order as ended once nothing is owed and all is refunded, so the free items would never ship.
  if (settled.current.total === 0 && (settled.credited > 0 || paid > refunded))
    return { ...settled, rejection: { problem: 'an order with a payment or a credit can’t become free' } }
  const problem = leavesUncollected(order, edited)
    ? 'no parcel would be left to collect the amount due; change the payment method, or create another order'
    : findEditLimit(order, getCurrent(edited))
  return problem === null ? settled : { ...settled, rejection: { problem } }
}

function settleExchange(
  tables: OrderRows,
  order: OrderRecord,
  { exchange }: Draft,
  priced: PricedDraft,
): Settlement {
  const { lines = [] } = exchange!
  const plan = lines.some(({ quantity }) => quantity > 0)
    ? planTransition({ to: 'credited', lines, isReturn: true }, order)
    : { problem: 'select the items that come back', path: 'lines' }
  if ('problem' in plan)
    return settleAlone(priced, { ...plan, path: plan.path?.replace(/^lines/, 'returns') ?? 'returns' })
  const credit = plan.credit!
  const misplaced = checkRestocking(tables, order, exchange!, () =>
    withEntry(order, toEntry({ to: 'credited', restock: exchange!.restock }, plan)),
  )
  if (misplaced !== null) return settleAlone(priced, misplaced)
  const created = withItems({ ...order, id: '' as OrderId, history: [] }, priced.items)
  const quote = deductShortfall(priced.items.quote, credit)
  const settled = settle(tables, order, priced, [created, withCredit(order, credit)], quote)
  return { ...settled, credit, credited: credit.total }
}

/**
 * Prices a draft at the instant `at`, and finds the first reason to refuse it, if any. It changes nothing.
 */
export function planDraft(tables: OrderRows, entered: Subject, at: string): DraftPlan {
  // The checks and the credit use the draft as staff entered it. A gift that moves is already out of stock,
  // and the credit for the last paid item includes it.
  const { draft, base } = entered
  const subject = withMovedGifts(entered)
  const edited = getEdited(subject)
  const found = findDiscount(tables, subject, at)
  const priced = priceDraft(tables, subject, found === undefined || 'reason' in found ? undefined : found)
  const refusal = found !== undefined && 'reason' in found ? found.reason : checkCoverage(subject, priced)
  const settled: Settlement =
    base === null
      ? settleAlone(priced)
      : edited === null
        ? settleExchange(tables, base, draft, priced)
        : settleEdit(tables, base, priced)
  const { subtotal, total } = settled.items.quote
  // A gift that moves to an exchange needs no further unit, unless the exchange has another stock.
  const checked = getStore(priced.items) === getStore(base ?? {}) ? draft : subject.draft
  const noRate = 'no shipping rate covers this order; enter a method and a price of your own'
  const rejection =
    checkBase(tables, subject) ??
    (edited === null
      ? settled.rejection
      : (checkShipped(edited, draft, priced) ?? checkCodeChange(tables, edited, priced))) ??
    checkLines(tables, subject, priced, countUnits(tables, checked, priced, edited)) ??
    (refusal && { problem: refusalMessages[refusal], path: 'discountCode' }) ??
    (priced.shippingProblem && { problem: noRate, path: 'shippingMethod' }) ??
    (priced.lacksExemption ? notExempt : null) ??
    (priced.changesTaxCountry ? otherTaxCountry : null) ??
    (Math.max(subtotal, total) > orderTotalMax ? tooLarge : settled.rejection)
  return { ...settled, rejection, units: countUnits(tables, subject.draft, priced, edited) }
}
