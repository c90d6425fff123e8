/** An order shares its code with those of its exchanges that have none of their own. */

import type { OrderRecord } from '#node/shop/orders/order.ts'
import { scale, allocate } from '#node/shop/quotes/rounding.ts'
import { computeDiscount, type Reduction, sumByRate } from '#node/shop/quotes/totals.ts'
import type { OrderId } from '#util/ids.ts'
import { ascending, sumBy } from '#util/lists.ts'
import { getCurrent } from './current.ts'
import { listExchanges, listRelated, type ReadOrder, findFirst } from './exchanges.ts'
import { isSale, omitVoided } from './ledger.ts'
import { getOrderAtRevision } from './state-machine.ts'

/** The most minor units that count as rounding. A larger difference has another cause, and stays. */
export const roundingMax = 5

/** Returns the order whose code, if it has one, applies to this order. */
export function findCodeOwner(read: ReadOrder, order: OrderRecord): OrderRecord {
  const { quote, exchangeFor } = order
  return quote?.discountCode || !exchangeFor ? order : findCodeOwner(read, read(exchangeFor.order))
}

/** Returns the orders that share a code with this one, and have not ended. */
export function listSharing(read: ReadOrder, order: OrderRecord): OrderRecord[] {
  const { id } = findCodeOwner(read, order)
  return listRelated(read, order).filter((one) => isSale(one.status) && findCodeOwner(read, one).id === id)
}

/** Units that a code covers, with their `amount` before it, and what it has `given` and can give at `max`. */
export type Covered = {
  readonly quantity: number
  readonly rate: string
  readonly amount: number
  readonly given: number
  readonly max: number
}
/** A covered line of an order. */
export type HeldLine = Covered & { readonly order: OrderId; readonly line: number }

/** Returns what a code has given on these lines. */
export const sumGiven = (lines: readonly Covered[]): number => sumBy(lines, ({ given }) => given)
const sumAmounts = (lines: readonly Covered[]): number => sumBy(lines, ({ amount }) => amount)
const sumUnits = (lines: readonly Covered[]): number => sumBy(lines, ({ quantity }) => quantity)

/** Returns the current lines of an order that its code covers. */
export function listHeld(order: OrderRecord): HeldLine[] {
  const { lines, quote } = getCurrent(order)
  const code = quote.discountCode ?? quote.inheritedCode
  const values = sumByRate(
    quote.lines.map(({ rate, amount, discount }) => ({ rate, amount: amount - discount })),
  )
  // After a credit that names nothing, less may be owed at a rate than its lines are worth.
  const limit = (value: number, rate: string): number => {
    const { net = 0, tax = 0 } = quote.taxes.find((one) => one.rate === rate) ?? {}
    const owed = net + (quote.pricesIncludeTax ? tax : 0)
    const worth = values.find((one) => one.rate === rate)!.amount
    return owed >= worth ? value : Math.max(0, scale(value, Math.max(0, owed), worth) - 1)
  }
  return lines.flatMap(({ line, variant, quantity }, index) => {
    const { amount, discount, reduction = 0, rate } = quote.lines[index]!
    const given = discount - reduction
    const max = given + limit(amount - discount, rate)
    // An exchange of 1.0.0-rc.2 has its part of the discount, but does not name the code.
    const isCovered = code === undefined ? given > 0 : code.excluded?.includes(variant) !== true
    return isCovered ? { order: order.id, line, quantity, rate, amount, given, max } : []
  })
}

/** Returns the covered lines that an order had at an instant, or had when it was canceled before that. */
function listHeldAt(order: OrderRecord, instant: string): HeldLine[] {
  const revision = order.history.findIndex(({ at }) => at > instant)
  if (revision === 0) return []
  return listHeld(revision < 0 ? order : getOrderAtRevision(order, revision))
}

/** Returns the indexes of the history entries that credit units without an edit or an exchange. */
function listRefunds({ history }: OrderRecord): number[] {
  return omitVoided(history).flatMap(({ status, credit, exchange }, index) =>
    status !== 'edited' && !exchange && credit?.lines.some(({ quantity }) => quantity > 0) ? index : [],
  )
}

/** Returns an order around each of its refunds. The end of an exchange whose return stands is one too. */
function listLosses(one: OrderRecord, hasReturn: boolean) {
  const { history, status } = one
  const refunds = listRefunds(one).map((index) => {
    const before = getOrderAtRevision(one, index)
    return { one, at: history[index]!.at, before, after: getOrderAtRevision(one, index + 1) }
  })
  if (isSale(status) || !hasReturn) return refunds
  const end = history.findLast((_, index) => index === 0 || isSale(getOrderAtRevision(one, index).status))!
  return [...refunds, { one, at: end.at, before: one, after: null }]
}

/**
 * Returns the part of a code's amount that has gone with refunded units, if the customer ends up with `units`
 * covered ones. Refund one of two shirts with $30 off: $15 is gone, until there are two items again.
 */
function sumForfeited(read: ReadOrder, order: OrderRecord, units: number): number {
  const owner = findCodeOwner(read, order)
  const related = listRelated(read, order).filter((one) => findCodeOwner(read, one).id === owner.id)
  const standing = related.flatMap(listExchanges).flatMap((one) => (one.isVoided ? [] : one.order))
  let counted = related.filter(({ id }) => id === owner.id || standing.includes(id))
  const losses = related
    .flatMap((one) => listLosses(one, standing.includes(one.id)))
    .sort(ascending(({ at }) => at))
  const gone = { quantity: 0, given: 0 }
  /** The number of units with which nothing is gone. */
  let wholeUnits = 0
  const count = (version: OrderRecord, sign: number): void => {
    const held = listHeld(version)
    gone.quantity += sign * sumUnits(held)
    gone.given += sign * sumGiven(held)
  }
  const replace = (heldUnits: number): void => {
    const missing = Math.max(0, Math.min(gone.quantity, wholeUnits - heldUnits))
    gone.given = missing > 0 && gone.given > 0 ? scale(gone.given, missing, gone.quantity) : 0
    gone.quantity = missing
  }
  for (const { one, at, before, after } of losses) {
    if (before.quote?.discountCode?.id !== one.quote?.discountCode?.id) continue
    const others = counted.filter((other) => other !== one).flatMap((other) => listHeldAt(other, at))
    // Units that were added before a refund take the place only of those that earlier refunds took.
    const heldUnits = sumUnits([...listHeld(before), ...others])
    replace(heldUnits)
    wholeUnits = heldUnits + gone.quantity
    count(before, 1)
    if (after === null) counted = counted.filter((other) => other !== one)
    else count(after, -1)
  }
  replace(units)
  return gone.given
}

/**
 * Returns what a code gives once its customer has the lines `after` instead of those `before`.
 * @param holder An order that has the code already, if there is one.
 */
export function computeCodeValue(
  read: ReadOrder,
  holder: OrderRecord | undefined,
  value: Reduction,
  before: readonly Covered[],
  after: readonly Covered[],
): number {
  // A mere change of size keeps the rounding of earlier credits.
  if (sumAmounts(after) === sumAmounts(before)) return sumGiven(before)
  const whole = computeDiscount(sumAmounts(after), value)
  if (holder === undefined || whole === 0) return whole
  if ('percent' in value) {
    // Any other change keeps it too, or undoing that would cost a cent.
    const rounding = sumGiven(before) - computeDiscount(sumAmounts(before), value)
    return Math.abs(rounding) > roundingMax ? whole : Math.max(0, whole + rounding)
  }
  return Math.max(0, Math.min(whole, value.amount - sumForfeited(read, holder, sumUnits(after))))
}

/** Returns the covered lines of the first related order, as placed or as its last refund left them. */
export function listAgreed(read: ReadOrder, order: OrderRecord): HeldLine[] {
  const first = findFirst(read, order)
  return listHeld(getOrderAtRevision(first, (listRefunds(first).at(-1) ?? 0) + 1))
}

/**
 * Divides a discount among the tax rates of some lines, whatever their sequence and their orders. If one of
 * the `precedents` has the same amounts, its rounding applies, so that an undone change costs no cent.
 */
export function divideByRate(
  whole: number,
  all: readonly Covered[],
  precedents: readonly (readonly Covered[])[],
) {
  const pick = (lines: readonly Covered[], rate: string) => lines.filter((line) => line.rate === rate)
  const rates = [...new Set(all.map(({ rate }) => rate))].sort()
  const precedent = precedents.find(
    (lines) =>
      sumGiven(lines) === whole &&
      sumAmounts(lines) === sumAmounts(all) &&
      rates.every((rate) => sumAmounts(pick(lines, rate)) === sumAmounts(pick(all, rate))),
  )
  // A checkout rounds the share of each line. Here, units with the same price count as one line.
  const sorted = rates.flatMap((rate) => pick(all, rate))
  const groups = [...Map.groupBy(sorted, (line) => `${line.rate} ${line.amount / line.quantity}`).values()]
  const shares = allocate(whole, groups.map(sumAmounts))
  const divided = precedent ?? groups.map(([line], index) => ({ ...line!, given: shares[index]! }))
  return rates.map((rate) => {
    const lines = pick(all, rate)
    return {
      rate,
      lines,
      share: Math.min(
        sumGiven(pick(divided, rate)),
        sumBy(lines, ({ max }) => max),
      ),
    }
  })
}

/**
 * Returns each line's share of a discount. The lines `beside` keep theirs if the `own` ones can take the
 * rest, because a change means a new invoice.
 * @param precedents With net prices, what a discount saves depends on its tax rate, so each rate then gets
 * its exact part; see `divideByRate`. Null ignores the rates.
 */
export function divideCode(
  whole: number,
  own: readonly Covered[],
  beside: readonly Covered[],
  precedents: readonly (readonly Covered[])[] | null,
): Map<Covered, number> {
  const all = [...own, ...beside]
  const shares = new Map(all.map((line) => [line, line.given]))
  const groups = precedents === null ? [{ lines: all, share: whole }] : divideByRate(whole, all, precedents)
  for (const { lines, share } of groups) {
    if (sumGiven(lines) === share) continue
    const first = lines.filter((line) => own.includes(line))
    const rest = share - sumGiven(lines.filter((line) => !first.includes(line)))
    const fits = rest >= 0 && rest <= sumBy(first, ({ max }) => max)
    const changing = fits ? first : lines
    const parts = allocate(
      Math.min(fits ? rest : share, sumAmounts(changing)),
      changing.map(({ amount }) => amount),
    )
    for (const [index, line] of changing.entries()) shares.set(line, Math.min(line.max, parts[index]!))
  }
  return shares
}
