/**
 * An order and its exchanges together cost what a single order with all their items would. So a change to one
 * of these orders can change the prices of the others, which is called repricing. It moves shares of a
 * discount code between the orders, and with net prices also cents of tax rounding.
 */

import { sumBy } from 'es-toolkit/math'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { addCharge, computeRemainder } from '#node/shop/quotes/credits.ts'
import { computeTaxes, sumGross, toTaxable } from '#node/shop/quotes/totals.ts'
import type { OrderId } from '#util/ids.ts'
import { getQuote, listStoredCredits, sumCredits } from './credits.ts'
import { getCurrent } from './current.ts'
import { getLatest } from './events.ts'
import { listExchanges, listRelated, listWithExchanges, withVersions, type ReadOrder } from './exchanges.ts'
import { getCashLedger, isSale } from './ledger.ts'
import {
  computeCodeValue,
  divideByRate,
  divideCode,
  findCodeOwner,
  listAgreed,
  listHeld,
  listSharing,
  sumGiven,
  type HeldLine,
  roundingMax,
} from './shared-code.ts'

/**
 * Returns the order with each line's share of the discount code changed to the `given` of that line in
 * `held`.
 */
export function withShares(order: OrderRecord, held: readonly HeldLine[]): OrderRecord {
  const lines = listHeld(order).flatMap(({ line, rate, given }) => {
    const share = held.find((one) => one.order === order.id && one.line === line)?.given ?? given
    return share === given ? [] : { line, rate, quantity: 0, amount: 0, discount: share - given }
  })
  if (lines.length === 0) return order
  const before = getQuote(order)
  const quote = {
    ...before,
    ...addCharge(before, listStoredCredits(order), { lines, shipping: [], taxes: [] }),
  }
  // Keep the old prices if the new ones would make the order's remaining items free. The ledger would then
  // treat the order as fully credited, and end it with its next refund or credit. Edits have the same rule.
  const couldEnd = getCashLedger(order).paid > 0 || (quote.total > 0 && order.status !== 'shipped')
  const isEmptied = couldEnd && quote.total === sumCredits(order)
  return isEmptied ? order : { ...order, quote, total: quote.total }
}

/** Returns the sum of the orders' current totals. */
export function sumTotals(orders: readonly OrderRecord[]): number {
  return sumBy(orders, (order) => order.total - sumCredits(order))
}

/**
 * Returns what the items and the shipping of several orders with net prices would cost as a single order,
 * whose tax is rounded only once.
 */
function priceAsOne(orders: readonly OrderRecord[], agreed: readonly HeldLine[]): number {
  const quotes = orders.map((order) => getCurrent(order).quote)
  const taxable = quotes.flatMap(({ lines, shipping }) => [...lines.map(toTaxable), ...shipping])
  const step = quotes[0]?.amountStep
  const byCode = Map.groupBy(orders, ({ quote }) => (quote?.discountCode ?? quote?.inheritedCode)?.id)
  for (const sharing of byCode.values()) {
    const held = sharing.flatMap(listHeld)
    for (const { rate, lines, share } of divideByRate(sumGiven(held), held, [agreed], step))
      taxable.push({ rate, amount: sumGiven(lines) - share })
  }
  const names = new Map(quotes.flatMap(({ taxes }) => taxes.map(({ rate, parts }) => [rate, parts])))
  return sumGross(computeTaxes(taxable, false, names, step))
}

/**
 * Returns the order with `amount` added to its tax and total, as a rounding correction. Returns null if no
 * tax rate of the order has at least that much tax.
 */
function withRounding(order: OrderRecord, amount: number): OrderRecord | null {
  const { taxRounding: earlier, ...quote } = getQuote(order)
  const taxed = computeRemainder(quote, listStoredCredits(order)).taxes.filter(
    ({ tax, parts }) => (parts?.[0]?.tax ?? tax) >= Math.abs(amount),
  )
  const rate = (taxed.find((one) => one.rate === earlier?.rate) ?? taxed[0])?.rate
  if (rate === undefined) return null
  const add = <Tax extends { tax: number }>(one: Tax): Tax => ({ ...one, tax: one.tax + amount })
  const taxes = quote.taxes.map((one) =>
    one.rate === rate
      ? { ...add(one), ...(one.parts && { parts: one.parts.with(0, add(one.parts[0]!)) }) }
      : one,
  )
  const taxRounding = { rate, amount: amount + (earlier?.rate === rate ? earlier.amount : 0) }
  const total = order.total + amount
  return { ...order, total, quote: { ...quote, taxes, total, taxRounding } }
}

/**
 * Corrects the tax rounding of related orders with net prices, so that a change costs exactly what it would
 * in a single order. Each order rounds its own tax, so their sum can be off by a cent. Returns the orders
 * `after` the change, with that difference added to the first order that has enough tax.
 * @param priced The orders from which the change's cost is computed. They differ from `after` only if `after`
 * has a further deduction.
 */
export function alignTax(
  read: ReadOrder,
  before: readonly OrderRecord[],
  after: readonly OrderRecord[],
  priced = after,
): readonly OrderRecord[] {
  if (after.some((order) => getQuote(order).pricesIncludeTax)) return after
  const agreed = listAgreed(read, before[0]!)
  const cost = priceAsOne(priced, agreed) - priceAsOne(before, agreed)
  const amount = sumTotals(before) + cost - sumTotals(after)
  if (amount === 0 || Math.abs(amount) > roundingMax * (after[0]?.quote?.amountStep ?? 1)) return after
  const rounded = after.map((order) => withRounding(order, amount)).find(Boolean)
  return after.map((order) => (order.id === rounded?.id ? rounded : order))
}

/**
 * Returns the orders whose prices change when an order gets items back, because it is reopened or a credit is
 * voided. Those items' share of the discount code may have moved to other items meanwhile, and the code must
 * not be given twice.
 * @param versions The restored order as it will be, followed by the exchange that is canceled with it, if
 * any.
 */
export function repriceRestored(read: ReadOrder, versions: readonly OrderRecord[]): OrderRecord[] {
  const restored = versions[0]!
  const related = listRelated(read, read(restored.id))
  if (related.length === 1) return []
  const readAfter = withVersions((id) => related.find((item) => item.id === id)!, versions)
  const latest = getLatest(restored)
  const voids = latest.kind === 'return-voided' ? latest.voids.index : undefined
  const exchange = listExchanges(restored).find((exchange) => exchange.entry === voids)?.order
  // When a return is voided, count its exchange in `before`, even if that exchange was already canceled.
  // Canceling an exchange and then voiding its return thus restores the original prices exactly.
  const before = related.filter(({ id, status }) => isSale(status) || id === exchange || id === restored.id)
  const others = before.map(({ id }) => readAfter(id)).filter((one) => one !== restored && isSale(one.status))
  const shares = divideRestored(read, readAfter, restored, exchange)
  const shared = [restored, ...others].map((order) => withShares(order, shares))
  const after = exchange === undefined ? shared : alignTax(read, before, shared)
  return after.filter((order) => order !== readAfter(order.id))
}

/**
 * Divides a discount code again among all lines that share it, and returns those lines with their new shares.
 * If the return for an `exchange` is being voided, a fixed-amount code is adjusted on that exchange's lines
 * first. In all other cases, the lines of `order` are adjusted first.
 */
function divideRestored(read: ReadOrder, readAfter: ReadOrder, order: OrderRecord, exchange?: OrderId) {
  const owner = findCodeOwner(read, order)
  const value = owner.quote?.discountCode?.value
  if (value === undefined || value.type === 'free-shipping') return []
  const before = listSharing(read, read(order.id)).flatMap(listHeld)
  const held = listSharing(readAfter, order).flatMap(listHeld)
  const max = value.type === 'amount' ? Math.max(value.amount, sumGiven(before)) : Infinity
  if (exchange === undefined && sumGiven(held) <= max) return []
  const exchanges = exchange === undefined ? [] : listWithExchanges(read, read(exchange))
  const cancelled = exchanges
    .slice(0, 1)
    .filter((one) => !isSale(one.status) && findCodeOwner(read, one).id === owner.id)
  before.push(...cancelled.flatMap(listHeld))
  const whole = Math.min(
    max,
    exchange === undefined
      ? max
      : computeCodeValue(readAfter, order, value, before, held, order.quote?.amountStep),
  )
  // With a percentage code, dividing again changes only the rounding. Put that difference on the restored
  // order, which gets a new invoice anyway.
  const isPercent = value.type === 'percent'
  const first = exchange === undefined || isPercent ? [order] : exchanges
  const own = held.filter((line) => first.some(({ id }) => id === line.order))
  const beside = held.filter((line) => !own.includes(line))
  const precedents = isPercent || getQuote(order).pricesIncludeTax ? null : [before, listAgreed(read, order)]
  const shares = divideCode(whole, own, beside, precedents, order.quote?.amountStep)
  return held.map((line) => ({ ...line, given: shares.get(line)! }))
}
