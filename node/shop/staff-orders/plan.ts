/** Prices and checks a draft. The same function serves its preview and the state machine. */

import type { VariantId } from '../../util/ids.ts'
import { withValues } from '../../util/message.ts'
import { orderTotalMax } from '../../util/money.ts'
import { orderLinesMax } from '../carts/cart.ts'
import { checkConditions, type AppliedDiscount, type DiscountRefusal } from '../discounts/discount.ts'
import { findReissueProblem } from '../orders/changes/reissue.ts'
import { deductCredits } from '../orders/ledger/current.ts'
import { listExchanges, listRelated, relatedOrdersMax } from '../orders/ledger/exchanges.ts'
import { listDocuments } from '../orders/ledger/invoicing.ts'
import {
  countReturnable,
  getExpectedLedger,
  getRemainder,
  isSale,
  listStoredCredits,
} from '../orders/ledger/ledger.ts'
import { planTransition, type Rejection } from '../orders/ledger/state-machine.ts'
import type { OrderRecord } from '../orders/order.ts'
import type { OrderRows } from '../orders/orders-table.ts'
import { isErased, toCustomer } from '../orders/placing/apply.ts'
import { sum } from '../quotes/rounding.ts'
import { canSell } from '../stock/stock.ts'
import { findInheritedCode } from './discount.ts'
import type { Draft, Preview, Subject } from './draft.ts'
import { alignExchange, getEdited, priceDraft, type PricedDraft } from './pricing.ts'
import { findEditProblem, findExchangeProblem } from './problems.ts'

/**
 * A priced draft, with what the state machine needs to apply it. Of an exchange, `credit` is for the returned
 * items.
 */
export type DraftPlan = PricedDraft &
  Pick<Preview, 'current' | 'credited' | 'balance'> & {
    readonly rejection: Rejection | null
    /** The units of each variant to take from stock. Below 0, they go back. */
    readonly units: ReadonlyMap<VariantId, number>
  }

const tooLarge = {
  problem: withValues('the total of an order is at most {max} minor units', { max: orderTotalMax }),
  path: 'lines',
}

function checkBase(tables: OrderRows, subject: Subject): Rejection | null {
  const { base } = subject
  if (base === null) return null
  const [invoice] = listDocuments(tables, base)
  const isFull = (): boolean => listRelated((id) => tables.orders.get(id)!, base).length >= relatedOrdersMax
  const problem =
    base.erasure !== undefined || isErased(tables, base.user)
      ? 'the customer was erased'
      : getEdited(subject) === null
        ? (findExchangeProblem(base) ??
          (isFull()
            ? withValues('an order has at most {count} exchanges', { count: relatedOrdersMax - 1 })
            : null))
        : (findEditProblem(base) ??
          (invoice === undefined ? null : findReissueProblem(tables, base, invoice)))
  return problem === null ? null : { problem }
}

/** Returns why a draft's lines don't fit what has shipped of the order that it edits, or null. */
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

/** Refuses another code for an order whose exchanges were priced with the one that it has. */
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
  { base }: Subject,
  { lines, parts, items }: PricedDraft,
  units: DraftPlan['units'],
) {
  if (lines.length === 0) return { problem: 'an order needs at least one item', path: 'lines' }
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
    const needed = units.get(variant)!
    if ((needed > 0 || base?.lines[line]?.variant !== variant) && tables.variants.get(variant) === null)
      return { problem: withValues('{title} is not in the catalog', { title }), path: `${path}.variant` }
    const level = tables.stock.get(variant)
    if (needed > 0 && !canSell(level, needed)) {
      const max = Math.max(0, level!.quantity)
      return {
        problem: withValues('the order needs {count} × {title}, and the stock is {stock}', {
          count: needed,
          title,
          stock: max,
        }),
        path: `${path}.quantity`,
      }
    }
  }
  return null
}

function sumPrices({ lines }: PricedDraft): number {
  return sum(lines.map(({ unitPrice, quantity }) => unitPrice * quantity))
}

const refusalMessages: Record<DiscountRefusal['reason'], string> = {
  unknown: 'there is no such discount code',
  'not-started': 'the code is not valid yet',
  expired: 'the code is no longer valid',
  'used-up': 'the code is used up',
  'below-minimum': 'the subtotal is below the minimum of the code',
  'already-used': 'the customer has used the code already',
  'no-eligible-items': 'the code covers none of these items',
  'email-required': 'the code needs the email address of the customer',
}

/** Returns the discount of a draft. A code that the edited order holds stays as it was agreed. */
function findDiscount(
  tables: OrderRows,
  subject: Subject,
  at: string,
): AppliedDiscount | DiscountRefusal | undefined {
  const { discounts } = tables
  const held = getEdited(subject)?.quote?.discountCode
  const { discountCode: code = held?.code ?? null } = subject.draft
  if (code === null) return undefined
  if (code === held?.code) return held
  if (code === findInheritedCode(tables, subject)?.code) return undefined
  const stored = discounts.get(code)
  if (stored === null) return { reason: 'unknown' }
  // A code that an edit has removed comes back as it was agreed, if a use is left.
  const earlier = getEdited(subject)?.history.map(({ previous }) => previous?.quote?.discountCode)
  const agreed = earlier?.findLast((one) => one?.id === stored.id)
  const discount = agreed
    ? { ...stored, ...agreed, isEnabled: true, endsAt: null, subtotalMin: null }
    : stored
  const refusal = checkConditions(discount, sumPrices(priceDraft(tables, subject, undefined)), at)
  if (refusal !== null || !discount.isOncePerCustomer) return refusal ?? discount
  const customer = toCustomer(tables, subject)
  if (customer.email === undefined) return { reason: 'email-required' }
  const isUsed = discounts.hasUsed(discount, customer.user) || discounts.hasEmailUsed(discount, customer)
  return isUsed ? { reason: 'already-used' } : discount
}

/** Refuses a new code that covers no line. A code that the order holds stays when its last item goes. */
function checkCoverage(subject: Subject, { items, lines }: PricedDraft): 'no-eligible-items' | null {
  const { id, excluded } = items.quote.discountCode ?? {}
  if (excluded === undefined || id === getEdited(subject)?.quote?.discountCode?.id) return null
  return lines.every(({ variant }) => excluded.includes(variant)) ? 'no-eligible-items' : null
}

type Settlement = Omit<DraftPlan, 'units'>

function settleEdit(order: OrderRecord, priced: PricedDraft): Settlement {
  const { paid, refunded, credited: earlier } = getExpectedLedger(order)
  const credited = earlier + (priced.credit?.total ?? 0)
  const owed = priced.items.total - credited
  // The ledger ends an order of which nothing is owed and everything is refunded.
  const isEmptied = owed === 0 && (credited > 0 || paid > refunded)
  const rejection = isEmptied ? { problem: 'an order with a payment or a credit can’t become free' } : null
  const { quote: current } = deductCredits(priced.items, listStoredCredits(order).concat(priced.credit ?? []))
  return { ...priced, current, credited, balance: owed - paid + refunded, rejection }
}

function settleExchange(order: OrderRecord, { exchange }: Draft, priced: PricedDraft): Settlement {
  const { lines = [] } = exchange!
  const plan = lines.some(({ quantity }) => quantity > 0)
    ? planTransition({ to: 'credited', lines, isReturn: true }, order)
    : { problem: 'select the items that come back', path: 'lines' }
  const { balance } = getExpectedLedger(order)
  if ('problem' in plan) {
    const rejection = { ...plan, path: plan.path?.replace(/^lines/, 'returns') ?? 'returns' }
    return {
      ...priced,
      current: priced.items.quote,
      credited: 0,
      balance: balance + priced.items.total,
      rejection,
    }
  }
  const credit = priced.passedOn.get(order.id) ?? plan.credit!
  const quote = { ...priced.items.quote, ...alignExchange(order, credit, priced.items.quote) }
  const items = { ...priced.items, quote, total: quote.total }
  return {
    ...priced,
    items,
    current: quote,
    credit,
    credited: credit.total,
    balance: balance + quote.total - credit.total,
    rejection: null,
  }
}

/** Returns the units of each variant that lines need beyond those that the edited order has. */
function countUnits({ lines }: Draft, edited: OrderRecord | null): Map<VariantId, number> {
  const kept = edited === null ? [] : getRemainder(edited).quantities
  const released = edited?.lines.map(({ variant }, line) => ({ variant, quantity: -kept[line]! })) ?? []
  const units = new Map<VariantId, number>()
  for (const { variant, quantity } of [...lines, ...released])
    units.set(variant, (units.get(variant) ?? 0) + quantity)
  return units
}

/**
 * Returns what a draft becomes at the instant `at`, and the first reason to refuse it. It changes nothing.
 */
export function planDraft(tables: OrderRows, subject: Subject, at: string): DraftPlan {
  const { draft, base } = subject
  const edited = getEdited(subject)
  const found = findDiscount(tables, subject, at)
  const priced = priceDraft(tables, subject, found === undefined || 'reason' in found ? undefined : found)
  const refusal = found !== undefined && 'reason' in found ? found.reason : checkCoverage(subject, priced)
  const units = countUnits(draft, edited)
  const settled: Settlement =
    base === null
      ? { ...priced, current: priced.items.quote, credited: 0, balance: priced.items.total, rejection: null }
      : edited === null
        ? settleExchange(base, draft, priced)
        : settleEdit(base, priced)
  const { subtotal, total } = settled.items.quote
  const noRate = 'no shipping rate covers this order; enter a method and a price of your own'
  const rejection =
    checkBase(tables, subject) ??
    (edited === null
      ? settled.rejection
      : (checkShipped(edited, draft, priced) ?? checkCodeChange(tables, edited, priced))) ??
    checkLines(tables, subject, priced, units) ??
    (refusal && { problem: refusalMessages[refusal], path: 'discountCode' }) ??
    (priced.shippingProblem && { problem: noRate, path: 'shippingMethod' }) ??
    (Math.max(subtotal, total) > orderTotalMax ? tooLarge : settled.rejection)
  const elsewhere = [...priced.passedOn].map(([id, credit]) => (id === base?.id ? 0 : credit.total))
  return { ...settled, balance: settled.balance - sum(elsewhere), rejection, units }
}
