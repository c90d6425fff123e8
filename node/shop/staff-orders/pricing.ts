/**
 * Prices what a draft adds to its order, and credits what it takes off. The other lines stay as they were
 * agreed.
 */

import { omitUndefined } from '../../util/id-schemas.ts'
import { fullTitle } from '../catalog/product.ts'
import type { AppliedDiscount } from '../discounts/discount.ts'
import { listExcluded } from '../discounts/scope.ts'
import { getQuote, getRemainder, listCredits, listCurrentEntries } from '../orders/ledger/ledger.ts'
import type { OrderItems, OrderRecord } from '../orders/order.ts'
import type { OrderRows } from '../orders/orders-table.ts'
import { hasParcel, planFulfillment } from '../orders/shipments/fulfillment.ts'
import { hasRates } from '../quotes/checkout-settings.ts'
import {
  addCharge,
  computeCredit,
  computeRemainder,
  restate,
  type Credit,
  type Remainder,
} from '../quotes/credits.ts'
import type { Quote, QuoteResult } from '../quotes/quote.ts'
import { allocate, parsePercent, scale, sum, wholePercent } from '../quotes/rounding.ts'
import { computeDiscount, computeTotals, totalsSchema, type Totals } from '../quotes/totals.ts'
import type { Draft } from './draft.ts'
import { planMoves, type Move, type Moves } from './moves.ts'

/** A draft, with the order that it edits or exchanges, and its customer. */
export type Subject = Pick<OrderRecord, 'user' | 'contact'> & {
  readonly draft: Draft
  readonly base: OrderRecord | null
}

/** A draft with its prices. */
export type PricedDraft = Moves &
  Pick<QuoteResult, 'shippingOptions' | 'shippingProblem'> & {
    /** The draft's lines, with their names and prices. */
    readonly lines: OrderRecord['lines']
    /** What the order charges for from now on. `targets` has the index of each of the draft's lines there. */
    readonly items: OrderItems & { readonly quote: Quote }
    readonly targets: readonly number[]
    /** Whether an edit only adds to its order's lines, and takes the units that go off by `credit`. */
    readonly keepsLines: boolean
    readonly credit: Credit | undefined
  }

/** Returns the order that a draft edits, or null. */
export const getEdited = ({ draft, base }: Subject): OrderRecord | null =>
  draft.edit === undefined ? null : base

/**
 * Returns whether an edit leaves its order's shipping as it is. An order that shipped free without a method
 * goes on so.
 */
function keepsShipping({ pricing }: OrderRows, subject: Subject): boolean {
  const order = getEdited(subject)
  const { lines, shippingMethod, shippingPrice } = subject.draft
  if (order === null || !hasParcel(order)) return false
  const name = order.quote?.shippingMethod?.name
  const needsParcel = lines.some(({ variant }) => {
    const old = order.lines.find((line) => line.variant === variant)
    return old === undefined ? pricing.requiresShipping(variant) : old.requiresShipping !== false
  })
  const price = sum(getRemainder(order).shipping)
  return needsParcel && (shippingMethod ?? name) === name && (shippingPrice ?? price) === price
}

/**
 * Returns a code with the variants of a draft that it does not cover. If the edited order holds the code, the
 * variants that it still has stay as they were agreed.
 */
function limitCode(tables: OrderRows, subject: Subject, moves: readonly Move[], code: AppliedDiscount) {
  const edited = getEdited(subject)
  const held = edited?.quote?.discountCode?.id === code.id ? edited : null
  const kept = held === null ? [] : getRemainder(held).quantities
  const agreed = new Set(held?.lines.flatMap(({ variant }, line) => (kept[line]! > 0 ? variant : [])))
  // Prices without the shop's tax are below the catalog's, although they are not reduced.
  const isComparable = subject.base?.quote?.isHomeTaxDeducted !== true
  const added = subject.draft.lines.flatMap(({ variant }, index) =>
    agreed.has(variant) ? [] : { variant, unitPrice: isComparable ? moves[index]!.unitPrice : undefined },
  )
  // Only the stored discount follows a renamed collection.
  const stored = tables.discounts.get(code.code)
  const collections = (code.collections && stored?.id === code.id && stored.collections) || code.collections
  const excluded = [
    ...(code.excluded ?? []).filter((variant) => agreed.has(variant)),
    ...listExcluded(tables, { ...code, collections }, added),
  ]
  return { ...code, excluded: excluded.length === 0 ? undefined : excluded }
}

/**
 * Quotes all lines of a draft at today's rates. A price for which no method has a name is a
 * `shippingProblem`.
 */
function quoteDraft(
  tables: OrderRows,
  subject: Subject,
  moves: readonly Move[],
  discount: AppliedDiscount | undefined,
) {
  const { draft, base, contact: destination } = subject
  const { pricing, variants } = tables
  const lines = draft.lines.map(({ variant, quantity }, index) => {
    const { unitPrice } = moves[index]!
    const listed = variants.get(variant)?.price ?? 0
    return { variant, quantity, unitPrice: unitPrice ?? listed, isPriceFinal: unitPrice !== undefined }
  })
  const placed = base?.quote?.shippingMethod ?? undefined
  const { shippingMethod = placed?.name } = draft
  const choices = { destination, discount, shippingMethod }
  const rated = pricing.quote(lines, choices)
  const price = draft.shippingPrice ?? (draft.exchange || keepsShipping(tables, subject) ? 0 : null)
  if (price === null) return rated
  const own = shippingMethod === undefined ? null : { name: shippingMethod, deliveryDays: null }
  const listed = rated.shippingProblem === null && rated.quote.shippingMethod
  const method = placed !== undefined && placed.name === shippingMethod ? placed : listed || own
  if (method === null) return price === 0 ? rated : { ...rated, shippingProblem: 'no-rate' as const }
  return pricing.quote(lines, { ...choices, ownShipping: { ...method, price } })
}

/**
 * Returns the discount of the units that come: what they take over, and what the others leave of the code's
 * value.
 */
function divideDiscount(
  subject: Subject,
  moves: readonly Move[],
  prices: readonly number[],
  code: AppliedDiscount | null,
): number[] {
  const edited = getEdited(subject)
  const keepCovered = (values: readonly number[]): number[] =>
    values.map((value, index) => (code?.excluded?.includes(subject.draft.lines[index]!.variant) ? 0 : value))
  const old = edited === null ? [] : getQuote(edited).lines
  const staying = moves.map(({ origin, staying: units }) => {
    const { amount = 0, discount = 0, reduction = 0, quantity = 1 } = old[origin] ?? {}
    const listed = scale(amount, units, quantity)
    return { listed, discount: listed - scale(amount - discount + reduction, units, quantity) }
  })
  const amounts = moves.map(({ coming }, index) => coming * prices[index]!)
  const carried = moves.map(({ discount, reduction }, index) =>
    Math.max(0, Math.min(amounts[index]!, discount + reduction)),
  )
  const weights = keepCovered(
    moves.map(({ coming, replacing }, index) =>
      Math.min((coming - replacing) * prices[index]!, amounts[index]! - carried[index]!),
    ),
  )
  const subtotal = sum(keepCovered(staying.map(({ listed }, index) => listed + amounts[index]!)))
  const value = computeDiscount(subtotal, code?.value.type === 'free-shipping' ? undefined : code?.value)
  const rest = value - sum([...staying, ...moves].map(({ discount }) => discount))
  // A percentage is only for the units that come. Others may have shipped before the code was added.
  const own = code?.value.type === 'percent' ? computeDiscount(sum(weights), code.value) : rest
  const left = Math.abs(rest - own) <= 1 ? rest : own
  const shares = allocate(Math.max(0, Math.min(left, sum(weights))), weights)
  return carried.map((amount, index) => amount + shares[index]!)
}

/**
 * Returns whether units can join a line, because they cost what its other units are worth. Otherwise they
 * would take a part of its discount with them when they go.
 */
function canJoin({ values, quantities }: Remainder, { origin, coming }: Move, value: number): boolean {
  const kept = values[origin]!
  const units = quantities[origin]!
  return Math.abs(kept - scale(kept + value, units, units + coming)) <= Math.min(units, coming)
}

/** Returns the totals that a draft adds to. Their prices include tax as those of a taxed order did. */
function getStart(subject: Subject, { pricesIncludeTax: isGrossNow }: Totals): Totals {
  const quote = subject.base && getQuote(subject.base)
  const pricesIncludeTax = quote?.taxes.some(({ rate }) => rate !== '0') ? quote.pricesIncludeTax : isGrossNow
  const totals = getEdited(subject)
    ? totalsSchema.parse(quote)
    : computeTotals({ pricesIncludeTax, lines: [] })
  return { ...totals, pricesIncludeTax }
}

/** Returns a draft's lines with their names, and what needs no parcel or must wait for stock. */
function describeLines(
  tables: OrderRows,
  subject: Subject,
  moves: readonly Move[],
  prices: readonly number[],
) {
  const edited = getEdited(subject)
  const kept = edited === null ? [] : getRemainder(edited).quantities
  const added = subject.draft.lines.map(({ variant, quantity }, index) => {
    const { origin } = moves[index]!
    const info = tables.variants.get(variant)
    const { sku, title } = edited?.lines[origin] ?? {
      sku: info?.sku ?? null,
      title: info === null ? variant : fullTitle(info),
    }
    return {
      variant,
      sku,
      title,
      quantity: Math.max(0, quantity - (kept[origin] ?? 0)),
      unitPrice: prices[index]!,
    }
  })
  return planFulfillment(tables, added).lines.map(
    ({ backordered: late = 0, requiresShipping, ...line }, index) => {
      const { quantity } = subject.draft.lines[index]!
      const { origin } = moves[index]!
      const old = edited?.lines[origin]
      const waiting = Math.max(0, (old?.backordered ?? 0) - Math.max(0, (kept[origin] ?? 0) - quantity))
      const backordered = Math.min(quantity, late + waiting) || undefined
      return {
        ...line,
        quantity,
        ...omitUndefined({ requiresShipping: old ? old.requiresShipping : requiresShipping, backordered }),
      }
    },
  )
}

/** Returns an order's lines with those that an edit adds or lets grow. */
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

const isPickup = (quote: Quote | undefined): boolean => quote?.shippingMethod?.pickup !== undefined

/**
 * Returns a draft's moves and today's quote of it. `isMoved` says that it changes between pickup and
 * delivery.
 */
function planAndQuote(tables: OrderRows, subject: Subject, code: AppliedDiscount | undefined) {
  const edited = getEdited(subject)
  const plan = (isAllRepriced: boolean) => {
    const planned = planMoves(tables, subject.draft, subject.base, isAllRepriced)
    const limited = code && limitCode(tables, subject, planned.moves, code)
    return { ...planned, ...quoteDraft(tables, subject, planned.moves, limited) }
  }
  const first = plan(edited?.quote?.discountCode?.id !== code?.id)
  // A pickup is taxed at the shop's location.
  const isMoved =
    edited !== null && !keepsShipping(tables, subject) && isPickup(first.quote) !== isPickup(edited.quote)
  return { ...(isMoved ? plan(true) : first), isMoved }
}

/** Returns a draft's order with all that comes added to it, and nothing taken off yet. */
function chargeDraft(tables: OrderRows, subject: Subject, code: AppliedDiscount | undefined) {
  const edited = getEdited(subject)
  const { draft } = subject
  const { quote: rated, isMoved, ...planned } = planAndQuote(tables, subject, code)
  const { moves } = planned
  const start = getStart(subject, rated)
  const convert = (amount: number, rate: string): number => {
    const net = wholePercent
    const gross = wholePercent + parsePercent(rate)
    if (start.pricesIncludeTax === rated.pricesIncludeTax) return amount
    return start.pricesIncludeTax ? scale(amount, gross, net) : scale(amount, net, gross)
  }
  const prices = rated.lines.map(
    ({ amount, quantity, rate }, index) => moves[index]!.unitPrice ?? convert(amount / quantity, rate),
  )
  const discounts = divideDiscount(subject, moves, prices, rated.discountCode)
  let count = start.lines.length
  const targets = moves.map((move, index) => {
    const { origin, isNew, coming } = move
    if (coming === 0) return origin
    const value = coming * prices[index]! - discounts[index]!
    return !isNew && canJoin(getRemainder(edited!), move, value) ? origin : count++
  })
  const lines = moves.flatMap(({ origin, coming: quantity }, index) => {
    const isTaxedAnew = origin < 0 || (isMoved && tables.variants.get(draft.lines[index]!.variant) !== null)
    const { rate } = isTaxedAnew ? rated.lines[index]! : start.lines[origin]!
    const amount = quantity * prices[index]!
    const discount = discounts[index]!
    const reduction = Math.min(discount, moves[index]!.reduction)
    return quantity === 0 ? [] : { line: targets[index]!, quantity, amount, discount, reduction, rate }
  })
  const isShippingKept = keepsShipping(tables, subject)
  const shipping = (isShippingKept ? [] : rated.shipping).map(({ rate, amount }) => {
    return { rate, amount: draft.shippingPrice === undefined ? convert(amount, rate) : amount }
  })
  const price = sum(shipping.map(({ amount }) => amount))
  const method = rated.shippingMethod && { ...rated.shippingMethod, price }
  const quote: Quote = {
    ...(edited?.quote === undefined || isMoved ? rated : edited.quote),
    ...addCharge(start, edited === null ? [] : listCredits(edited), { lines, shipping, taxes: rated.taxes }),
    discountCode: rated.discountCode,
    shippingMethod: isShippingKept ? (edited!.quote?.shippingMethod ?? null) : method,
  }
  const shippingProblem = isShippingKept ? null : planned.shippingProblem
  const endedShares = isShippingKept ? 0 : start.shipping.length
  return {
    ...planned,
    shippingProblem,
    lines: describeLines(tables, subject, moves, prices),
    quote,
    targets,
    endedShares,
  }
}

function toItems(quote: Quote, lines: OrderRecord['lines']): PricedDraft['items'] {
  const hasNoParcel = lines.every((line) => line.requiresShipping === false)
  return { lines, ...(hasNoParcel && { requiresShipping: false }), total: quote.total, quote }
}

/**
 * Prices a draft with a discount code. It changes nothing. An edit charges the units that come, and credits
 * those that go. The two are netted into new lines, unless a credit, a shipment or a parcel that is being
 * packed refers to the order's lines, or one of them gets units at another price.
 */
export function priceDraft(
  tables: OrderRows,
  subject: Subject,
  code: AppliedDiscount | undefined,
): PricedDraft {
  const { quote, endedShares, ...charged } = chargeDraft(tables, subject, code)
  const edited = getEdited(subject)
  const { lines, targets, going } = charged
  const netted = { ...charged, targets: [...lines.keys()], keepsLines: false, credit: undefined }
  if (edited === null) return { ...netted, items: toItems(quote, lines) }
  const kept = computeRemainder(quote, listCredits(edited))
  const shippingShares = kept.shipping.map((share, index) => (index < endedShares ? share : 0))
  const shipping = sum(shippingShares) || null
  const credit = computeCredit(quote, kept, { quantities: going, shipping, shippingShares, amount: 0 })
  const isSplit = charged.moves.some(({ origin, staying }, index) => staying > 0 && targets[index] !== origin)
  const isNamed = listCurrentEntries(edited).some((entry) => (entry.credit ?? entry.lines) !== undefined)
  if (isSplit || isNamed || edited.packedAt !== undefined) {
    const shippingMethod = quote.shippingMethod ?? edited.quote?.shippingMethod ?? null
    const items = toItems({ ...quote, shippingMethod }, appendLines(edited, quote, targets, lines))
    const isEmpty = credit.lines.length === 0 && shipping === null
    return { ...charged, items, keepsLines: true, credit: isEmpty ? undefined : credit }
  }
  const { values } = computeRemainder(quote, [credit])
  const priced = lines.map(({ quantity, unitPrice }, index) => {
    const target = targets[index]!
    const amount = quantity * unitPrice
    const { rate, reduction: carried = 0, quantity: units } = quote.lines[target]!
    const discount = amount - values[target]!
    const reduction = Math.min(discount, scale(carried, quantity, units))
    return { quantity, amount, discount, rate, ...(reduction > 0 && { reduction }) }
  })
  const totals = restate(quote, { lines: priced, shipping: quote.shipping.slice(endedShares) })
  return { ...netted, items: toItems({ ...quote, ...totals }, lines) }
}

/** Returns items as an order stores them: without a quote if that says nothing but the sum of the lines. */
export function toStoredItems({ pricing }: OrderRows, { quote, ...items }: PricedDraft['items']): OrderItems {
  const isSum =
    quote.discount === 0 && quote.shipping.length === 0 && quote.taxes.every(({ rate }) => rate === '0')
  const isPlain = isSum && !hasRates(pricing.settings().value) && !quote.discountCode && !quote.shippingMethod
  return isPlain ? items : { ...items, quote }
}
