/** Prices and checks a draft. The same function serves its preview and the state machine. */

import type { VariantId } from '../../util/ids.ts'
import { orderTotalMax } from '../../util/money.ts'
import { fullTitle } from '../catalog/product.ts'
import { checkConditions, type AppliedDiscount, type DiscountRefusal } from '../discounts/discount.ts'
import { isErased, toCustomer, withQuotedPrices } from '../orders/apply.ts'
import { listDocuments } from '../orders/invoicing.ts'
import { countReturned, getExpectedLedger, getQuote, getRemainder } from '../orders/ledger.ts'
import type { OrderRecord } from '../orders/order.ts'
import type { OrderRows } from '../orders/orders-table.ts'
import { findReissueProblem } from '../orders/reissue.ts'
import { planTransition, type Rejection } from '../orders/state-machine.ts'
import { computeCredit, computeRemainder, type Credit } from '../quotes/credits.ts'
import type { PricedLine } from '../quotes/pricing-table.ts'
import type { QuoteResult } from '../quotes/quote.ts'
import { sum } from '../quotes/rounding.ts'
import { canSell } from '../stock/stock.ts'
import type { Draft, Preview } from './draft.ts'
import { findEditProblem, findExchangeProblem } from './problems.ts'

/** A draft, with the order that it edits or exchanges, and its customer. */
export type Subject = Pick<OrderRecord, 'user' | 'contact'> & {
  readonly draft: Draft
  readonly base: OrderRecord | null
}

/** A preview, with what the state machine needs to apply it. */
export type DraftPlan = Omit<Preview, 'rejection'> & {
  readonly rejection: Rejection | null
  /** For each line, the index of the edited order's line that it continues, or -1. */
  readonly origins: readonly number[]
  /** The units of each variant to take from stock. Below 0, they go back. */
  readonly units: ReadonlyMap<VariantId, number>
  /** Of an exchange: the credit for the returned items. Of an edit: the goodwill that stays. */
  readonly credit: Credit | undefined
}

const tooLarge = { problem: `the total of an order is at most ${orderTotalMax} minor units`, path: 'lines' }

const getEdited = ({ draft, base }: Subject): OrderRecord | null => (draft.edit === undefined ? null : base)

function checkBase(tables: OrderRows, subject: Subject): Rejection | null {
  const { base } = subject
  if (base === null) return null
  const [invoice] = listDocuments(tables, base)
  const problem =
    base.erasure !== undefined || isErased(tables, base.user)
      ? 'the customer was erased'
      : getEdited(subject) === null
        ? findExchangeProblem(base)
        : (findEditProblem(base) ??
          (invoice === undefined ? null : findReissueProblem(tables, base, invoice)))
  return problem === null ? null : { problem }
}

/** Returns the index of the edited order's line that each line continues, or -1. */
function findOrigins({ lines }: Draft, edited: OrderRecord | null): number[] {
  const used = new Set(lines.map(({ line }) => line))
  return lines.map(({ variant, line }) => {
    const origin =
      line ?? edited?.lines.findIndex((old, index) => old.variant === variant && !used.has(index))
    used.add(origin)
    return origin ?? -1
  })
}

function checkLines(
  tables: OrderRows,
  subject: Subject,
  plan: Pick<DraftPlan, 'lines' | 'origins' | 'units'>,
) {
  const { lines, origins, units } = plan
  if (lines.length === 0) return { problem: 'an order needs at least one item', path: 'lines' }
  for (const [index, { variant, title }] of lines.entries()) {
    const [path, origin, needed] = [`lines.${index}`, origins[index]!, units.get(variant)!]
    if (
      origin >= 0 &&
      (getEdited(subject)?.lines[origin]?.variant !== variant || origins.indexOf(origin) < index)
    )
      return { problem: `line ${origin} has another variant, or is named twice`, path: `${path}.line` }
    // Its tax class and its weight are unknown.
    if (tables.variants.get(variant) === null)
      return { problem: `${title} is not in the catalog`, path: `${path}.variant` }
    const level = tables.stock.get(variant)
    if (needed > 0 && !canSell(level, needed)) {
      const max = Math.max(0, level!.quantity)
      return {
        problem: `the order needs ${needed} × ${title}, and the stock is ${max}`,
        path: `${path}.quantity`,
      }
    }
  }
  return null
}

const refusalMessages: Record<DiscountRefusal['reason'], string> = {
  unknown: 'there is no such discount code',
  'not-started': 'the code is not valid yet',
  expired: 'the code is no longer valid',
  'used-up': 'the code is used up',
  'below-minimum': 'the subtotal is below the minimum of the code',
  'already-used': 'the customer has used the code already',
  'email-required': 'the code needs the email address of the customer',
}

/** Returns the discount of a draft. A code that the edited order holds needs only its minimum subtotal. */
function findDiscount(
  tables: OrderRows,
  subject: Subject,
  subtotal: number,
  at: string,
): AppliedDiscount | DiscountRefusal | undefined {
  const { discounts } = tables
  const held = getEdited(subject)?.quote?.discountCode
  const { discountCode: code = held?.code ?? null } = subject.draft
  if (code === null) return undefined
  const discount = discounts.get(code)
  if (code === held?.code)
    return discount?.id === held.id && subtotal < (discount.subtotalMin ?? 0)
      ? { reason: 'below-minimum' }
      : held
  if (discount === null) return { reason: 'unknown' }
  const refusal = checkConditions(discount, subtotal, at)
  if (refusal !== null || !discount.isOncePerCustomer) return refusal ?? discount
  const customer = toCustomer(tables, subject)
  if (customer.email === undefined) return { reason: 'email-required' }
  const isUsed = discounts.hasUsed(discount, customer.user) || discounts.hasEmailUsed(discount, customer)
  return isUsed ? { reason: 'already-used' } : discount
}

/** Prices lines with the draft's shipping. A price for which no method has a name is a `shippingProblem`. */
function priceDraft(
  { pricing }: OrderRows,
  subject: Subject,
  lines: readonly PricedLine[],
  discount: AppliedDiscount | undefined,
): QuoteResult {
  const { draft, base, contact: destination } = subject
  const placed = base?.quote?.shippingMethod ?? undefined
  const { shippingMethod = placed?.name } = draft
  const choices = { destination, discount, shippingMethod }
  const rated = pricing.quote(lines, choices)
  const isKept = base !== null && placed !== undefined && placed.name === shippingMethod
  const price = draft.shippingPrice ?? (draft.exchange ? 0 : isKept ? sum(getRemainder(base).shipping) : null)
  if (price === null) return rated
  const own = shippingMethod === undefined ? null : { name: shippingMethod, deliveryDays: null }
  const method = isKept ? placed : (rated.shippingProblem === null && rated.quote.shippingMethod) || own
  if (method === null) return price === 0 ? rated : { ...rated, shippingProblem: 'no-rate' }
  return pricing.quote(lines, { ...choices, ownShipping: { ...method, price } })
}

/** Returns what an order's credits have taken off besides whole units and shipping, with tax. */
function sumGoodwill(order: OrderRecord): number {
  const quote = getQuote(order)
  const whole = computeRemainder(quote, [])
  const shipping = sum(whole.shipping) - sum(getRemainder(order).shipping)
  const goods = computeCredit(quote, whole, { quantities: countReturned(order), shipping, amount: 0 })
  return Math.max(0, getExpectedLedger(order).credited - goods.total)
}

type Settlement = Pick<DraftPlan, 'credit' | 'balance' | 'rejection'>

function settleEdit(order: OrderRecord, { quote }: QuoteResult): Settlement {
  const { paid, refunded } = getExpectedLedger(order)
  const amount = sumGoodwill(order)
  const request = { quantities: [], shipping: null, amount }
  // The ledger ends an order of which nothing is owed and everything is refunded.
  const isEmptied = quote.total <= amount && (amount > 0 || paid > refunded)
  return {
    credit: amount === 0 ? undefined : computeCredit(quote, computeRemainder(quote, []), request),
    balance: quote.total - amount - paid + refunded,
    rejection: isEmptied ? { problem: 'an order with a payment or a credit can’t become free' } : null,
  }
}

function settleExchange(order: OrderRecord, { exchange }: Draft, { quote }: QuoteResult): Settlement {
  const { lines = [] } = exchange!
  const plan = lines.some(({ quantity }) => quantity > 0)
    ? planTransition({ to: 'credited', lines, isReturn: true }, order)
    : { problem: 'select the items that come back', path: 'lines' }
  const owed = quote.total + getExpectedLedger(order).balance
  if (!('problem' in plan))
    return { credit: plan.credit, balance: owed - plan.credit!.total, rejection: null }
  const path = plan.path?.replace(/^lines/, 'returns') ?? 'returns'
  return { credit: undefined, balance: owed, rejection: { ...plan, path } }
}

/** Returns the units of each variant that lines need beyond those that the edited order has. */
function countUnits(lines: readonly PricedLine[], edited: OrderRecord | null): Map<VariantId, number> {
  const kept = edited === null ? [] : getRemainder(edited).quantities
  const released = edited?.lines.map(({ variant }, line) => ({ variant, quantity: -kept[line]! })) ?? []
  const units = new Map<VariantId, number>()
  for (const { variant, quantity } of [...lines, ...released])
    units.set(variant, (units.get(variant) ?? 0) + quantity)
  return units
}

/** Returns what a draft becomes at the instant `at`, and the first reason to refuse it. It changes nothing. */
export function planDraft(tables: OrderRows, subject: Subject, at: string): DraftPlan {
  const { draft, base } = subject
  const edited = getEdited(subject)
  const origins = findOrigins(draft, edited)
  const priced = draft.lines.map(({ variant, quantity, unitPrice: own }, index) => {
    const [old, info] = [edited?.lines[origins[index]!], tables.variants.get(variant)]
    const names = old ?? { sku: info?.sku ?? null, title: info === null ? variant : fullTitle(info) }
    const agreed = own ?? old?.unitPrice
    const line = {
      variant,
      sku: names.sku,
      title: names.title,
      quantity,
      unitPrice: agreed ?? info?.price ?? 0,
    }
    return { ...line, isPriceFinal: agreed !== undefined }
  })
  const subtotal = sum(priced.map((line) => line.unitPrice * line.quantity))
  const found = findDiscount(tables, subject, subtotal, at)
  const refusal = found !== undefined && 'reason' in found ? found.reason : null
  const result = priceDraft(
    tables,
    subject,
    priced,
    found === undefined || 'reason' in found ? undefined : found,
  )
  const { quote, shippingOptions, shippingProblem } = result
  const lines = withQuotedPrices(
    priced.map(({ isPriceFinal: _isPriceFinal, ...line }) => line),
    quote,
  )
  const units = countUnits(lines, edited)
  const { credit, balance, ...settled }: Settlement =
    base === null
      ? { credit: undefined, balance: quote.total, rejection: null }
      : edited === null
        ? settleExchange(base, draft, result)
        : settleEdit(base, result)
  const noRate = 'no shipping rate covers this order; enter a method and a price of your own'
  const rejection =
    checkBase(tables, subject) ??
    (edited === null ? settled.rejection : null) ??
    checkLines(tables, subject, { lines, origins, units }) ??
    (refusal && { problem: refusalMessages[refusal], path: 'discountCode' }) ??
    (shippingProblem && { problem: noRate, path: 'shippingMethod' }) ??
    (Math.max(subtotal, quote.total) > orderTotalMax ? tooLarge : settled.rejection)
  const preview = {
    lines,
    quote,
    shippingOptions: [...shippingOptions],
    credited: credit?.total ?? 0,
    balance,
  }
  return { ...preview, rejection, origins, units, credit }
}
