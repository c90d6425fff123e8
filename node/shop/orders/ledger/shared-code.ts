/**
 * Divides a discount code among an order and its exchanges. An exchange without a code of its own shares the
 * code of the original order, so a $10 code takes $10 off all these orders together.
 */

import { sumBy } from 'es-toolkit/math'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { scale, allocate } from '#node/shop/quotes/rounding.ts'
import { computeDiscount, type Reduction, sumByRate, toTaxable } from '#node/shop/quotes/totals.ts'
import { ascending } from '#util/comparators.ts'
import type { OrderId } from '#util/ids.ts'
import { getCurrent } from './current.ts'
import { listEventsOf, listEvents, getCredit } from './events.ts'
import { listExchanges, listRelated, type ReadOrder, findFirst } from './exchanges.ts'
import { isSale, findEnd } from './ledger.ts'
import { getOrderAtRevision } from './state-machine.ts'

/**
 * The largest difference, in minor units, that is treated as a rounding error. A larger difference has
 * another cause, and is not corrected.
 */
export const roundingMax = 5

/**
 * Returns the order whose discount code applies to `order`. That is `order` itself, unless it is an exchange
 * without a code of its own. Then the search continues with the order that it replaces.
 */
export function findCodeOwner(read: ReadOrder, order: OrderRecord): OrderRecord {
  const { quote, exchangeFor } = order
  return quote?.discountCode || !exchangeFor ? order : findCodeOwner(read, read(exchangeFor.order))
}

/**
 * Returns the related orders that share this order's discount code, and are neither canceled nor refunded.
 */
export function listSharing(read: ReadOrder, order: OrderRecord): OrderRecord[] {
  const { id } = findCodeOwner(read, order)
  return listRelated(read, order).filter((one) => isSale(one.status) && findCodeOwner(read, one).id === id)
}

/**
 * Units that a discount code covers. `amount` is their price before the discount, `given` is the discount
 * that they get, and `max` is the most discount that they could get.
 */
export type Covered = {
  readonly quantity: number
  readonly rate: string
  readonly amount: number
  readonly given: number
  readonly max: number
}
/** An order's line that the discount code covers. */
export type HeldLine = Covered & { readonly order: OrderId; readonly line: number }

/** Returns the total discount that a code gives on these lines. */
export const sumGiven = (lines: readonly Covered[]): number => sumBy(lines, (line) => line.given)
const sumAmounts = (lines: readonly Covered[]): number => sumBy(lines, (line) => line.amount)
const sumUnits = (lines: readonly Covered[]): number => sumBy(lines, (line) => line.quantity)

/**
 * Returns an order's current lines that its discount code covers, each with its share of the discount. A code
 * never covers a line that has a promotion.
 */
export function listHeld(order: OrderRecord): HeldLine[] {
  const { lines, quote } = getCurrent(order)
  const code = quote.discountCode ?? quote.inheritedCode
  const step = quote.amountStep ?? 1
  const values = new Map(sumByRate(quote.lines.map(toTaxable)).map((item) => [item.rate, item]))
  const taxes = new Map(quote.taxes.map((tax) => [tax.rate, tax]))
  // Limit how much more discount a line can take, so that the amount owed can't become negative. After a
  // credit that names no items, such as goodwill, the customer owes less at a tax rate than the lines with
  // that rate are worth. The limit then shrinks in the same proportion.
  const limit = (value: number, rate: string): number => {
    const { net = 0, tax = 0 } = taxes.get(rate) ?? {}
    const owed = net + (quote.pricesIncludeTax ? tax : 0)
    const worth = values.get(rate)!.amount
    return owed >= worth ? value : Math.max(0, scale(value, Math.max(0, owed), worth, step) - step)
  }
  return lines.flatMap(({ line, variant, quantity }, index) => {
    const { amount, discount, reduction = 0, rate, promotion } = quote.lines[index]!
    const given = discount - reduction
    const max = given + limit(amount - discount, rate)
    // If the order names no code, treat its discounted lines as covered. The oldest stored exchanges have
    // their share of the discount, but not the code.
    const isCovered = code === undefined ? given > 0 : !code.excluded?.includes(variant)
    return isCovered && promotion === undefined
      ? { order: order.id, line, quantity, rate, amount, given, max }
      : []
  })
}

/**
 * Returns the lines of an order that the code covered at an instant. If the order was canceled before then,
 * returns the lines that it had when it was canceled.
 */
function listHeldAt(order: OrderRecord, instant: string): HeldLine[] {
  const revision = listEvents(order).findIndex(({ at }) => at > instant)
  if (revision === 0) return []
  return listHeld(revision < 0 ? order : getOrderAtRevision(order, revision))
}

/** Returns the events that credit units without an edit or an exchange. */
function listRefunds(order: OrderRecord) {
  return listEventsOf(order, 'credited', 'refunded', 'refund-requested').filter((event) =>
    getCredit(event)?.lines.some(({ quantity }) => quantity > 0),
  )
}

/**
 * Returns each occasion on which an order lost units, with the order `before` and `after` it. Every credit
 * for units is such an occasion, except in an edit or an exchange. So is the end of an exchange that was
 * canceled or refunded, if its return was not voided (`hasReturn`).
 */
function listLosses(one: OrderRecord, hasReturn: boolean) {
  const refunds = listRefunds(one).map(({ index, at }) => {
    const before = getOrderAtRevision(one, index)
    return { one, at, before, after: getOrderAtRevision(one, index + 1) }
  })
  if (isSale(one.status) || !hasReturn) return refunds
  const end = listEvents(one)[findEnd(one)?.index ?? 0]!
  return [...refunds, { one, at: end.at, before: one, after: null }]
}

/**
 * Returns how much of a fixed-amount code the customer has forfeited by returning items. `units` is the
 * number of covered units that the customer ends up with.
 *
 * For example, two shirts of the same price were bought with a $30 code, and one was refunded at its
 * discounted price. Its $15 share is forfeited, until the customer has two covered items again.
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
  /** How many units the customer must have for nothing to be forfeited. */
  let wholeUnits = 0
  const count = (version: OrderRecord, sign: number): void => {
    const held = listHeld(version)
    gone.quantity += sign * sumUnits(held)
    gone.given += sign * sumGiven(held)
  }
  const replace = (heldUnits: number): void => {
    const missing = Math.max(0, Math.min(gone.quantity, wholeUnits - heldUnits))
    gone.given =
      missing > 0 && gone.given > 0 ? scale(gone.given, missing, gone.quantity, owner.quote?.amountStep) : 0
    gone.quantity = missing
  }
  for (const { one, at, before, after } of losses) {
    if (before.quote?.discountCode?.id !== one.quote?.discountCode?.id) continue
    const others = counted.filter((other) => other !== one).flatMap((other) => listHeldAt(other, at))
    // Before counting this refund, let the units that were added since earlier refunds make up for the units
    // lost in those refunds. Only units that are added later can make up for this refund.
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
 * Returns the total discount that a code gives once the customer has the covered lines `after` instead of
 * `before`.
 * @param holder An order that already has the code, if there is one.
 */
export function computeCodeValue(
  read: ReadOrder,
  holder: OrderRecord | undefined,
  value: Reduction,
  before: readonly Covered[],
  after: readonly Covered[],
  step = 1,
): number {
  // If the covered amount is unchanged, as after a change of size, keep the discount exactly. Computing it
  // again could differ by the cents that earlier credits rounded.
  if (sumAmounts(after) === sumAmounts(before)) return sumGiven(before)
  const whole = computeDiscount(sumAmounts(after), value, step)
  if (holder === undefined || whole === 0) return whole
  if ('percent' in value) {
    // Carry the existing rounding difference over to the new discount. Otherwise a change and its reversal
    // could together cost a cent.
    const rounding = sumGiven(before) - computeDiscount(sumAmounts(before), value, step)
    return Math.abs(rounding) > roundingMax * step ? whole : Math.max(0, whole + rounding)
  }
  return Math.max(0, Math.min(whole, value.amount - sumForfeited(read, holder, sumUnits(after))))
}

/**
 * Returns the lines that the discount code covered in the original order of a chain of exchanges. They are
 * read from that order as it was placed. If units of it were refunded or credited since, they are read from
 * right after the last such credit.
 */
export function listAgreed(read: ReadOrder, order: OrderRecord): HeldLine[] {
  const first = findFirst(read, order)
  return listHeld(getOrderAtRevision(first, (listRefunds(first).at(-1)?.index ?? 0) + 1))
}

/**
 * Divides the discount `whole` among the tax rates of some lines. The result does not depend on the sequence
 * of the lines, or on which order each is in. If one of the `precedents` (earlier sets of lines) has the same
 * amounts, its rounding is reused, so that undoing a change restores the price to the cent.
 */
export function divideByRate(
  whole: number,
  all: readonly Covered[],
  precedents: readonly (readonly Covered[])[],
  step?: number,
) {
  const pick = (lines: readonly Covered[], rate: string) => lines.filter((line) => line.rate === rate)
  const rates = [...new Set(all.map((covered) => covered.rate))].sort()
  const precedent = precedents.find(
    (lines) =>
      sumGiven(lines) === whole &&
      sumAmounts(lines) === sumAmounts(all) &&
      rates.every((rate) => sumAmounts(pick(lines, rate)) === sumAmounts(pick(all, rate))),
  )
  // Group the units by tax rate and price, and round one share per group. The checkout rounds one share per
  // line, and edits may have split those lines since. Grouping gives the checkout's result again.
  const sorted = rates.flatMap((rate) => pick(all, rate))
  const groups = [...Map.groupBy(sorted, (line) => `${line.rate} ${line.amount / line.quantity}`).values()]
  const shares = allocate(whole, groups.map(sumAmounts), step)
  const divided = precedent ?? groups.map(([line], index) => ({ ...line!, given: shares[index]! }))
  return rates.map((rate) => {
    const lines = pick(all, rate)
    return {
      rate,
      lines,
      share: Math.min(
        sumGiven(pick(divided, rate)),
        sumBy(lines, (line) => line.max),
      ),
    }
  })
}

/**
 * Divides the discount `whole` among lines, and returns each line's share. `own` are the lines that are being
 * changed, and `beside` the other lines that share the code. Those other lines keep their shares if `own` can
 * absorb the difference, because changing another order's share means reissuing its invoice.
 * @param precedents If not null, the discount is first divided among the tax rates (see `divideByRate`). Net
 * prices need that, because the tax that a discount saves depends on the rate.
 */
export function divideCode(
  whole: number,
  own: readonly Covered[],
  beside: readonly Covered[],
  precedents: readonly (readonly Covered[])[] | null,
  step?: number,
): Map<Covered, number> {
  const all = [...own, ...beside]
  const shares = new Map(all.map((line) => [line, line.given]))
  const groups =
    precedents === null ? [{ lines: all, share: whole }] : divideByRate(whole, all, precedents, step)
  for (const { lines, share } of groups) {
    if (sumGiven(lines) === share) continue
    const first = lines.filter((line) => own.includes(line))
    const rest = share - sumGiven(lines.filter((line) => !first.includes(line)))
    const fits = rest >= 0 && rest <= sumBy(first, (covered) => covered.max)
    const changing = fits ? first : lines
    const parts = allocate(
      Math.min(fits ? rest : share, sumAmounts(changing)),
      changing.map((covered) => covered.amount),
      step,
    )
    for (const [index, line] of changing.entries()) shares.set(line, Math.min(line.max, parts[index]!))
  }
  return shares
}
