/**
 * The rules for what an entry does to its order's money and status. They run once, when the entry is made, and the
 * entry stores the result. So a change of these rules changes no stored order.
 */

import { sumBy } from 'es-toolkit/math'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderItems, OrderStatus } from '#node/shop/orders/parts.ts'
import { hasShipment, isUnshipping } from '#node/shop/orders/shipments/shipments.ts'
import { getStore } from '#node/shop/quotes/shipping.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { sumCredits } from './credits.ts'
import { followStatus, moveUnits } from './decide-units.ts'
import { createSums, subtractStates, type Counts, type Effects, type Sums } from './effects.ts'
import type { EntryFields, EntryKind, HistoryEntry } from './entry.ts'
import { getCredit, listEvents } from './events.ts'
import { listEntries, type LedgerOrder } from './history.ts'
import { findEnd, findFirstCurrent, isOpenStatus, isSale, listSteps, findCancellation } from './ledger.ts'
import { addUpUnits } from './places.ts'

/** The kinds of entries that can have an amount of money. */
type MoneyKind<Entry = HistoryEntry> = Entry extends { kind: infer Kind }
  ? 'amount' extends keyof Entry
    ? Kind
    : never
  : never

/**
 * The sum to which each kind of entry adds its amount, with its sign. A new kind with an `amount` does not
 * compile until it is listed here.
 */
const postings: { readonly [kind in MoneyKind]: readonly [keyof Sums, 1 | -1] } = {
  paid: ['paid', 1],
  'payment-voided': ['paid', -1],
  // An offset that the order gives is negative, and counts as a refund instead.
  offset: ['paid', 1],
  exchanged: ['refunded', 1],
  'refund-requested': ['refunding', 1],
  'refund-failed': ['refunding', -1],
  'refund-withdrawn': ['refunding', -1],
  refunded: ['refunded', 1],
  'refund-reversed': ['refunded', -1],
  'refund-voided': ['refunded', -1],
  'charged-back': ['refunded', 1],
  'chargeback-reversed': ['refunded', -1],
  'chargeback-voided': ['refunded', -1],
  'written-off': ['writtenOff', 1],
}

/** The kinds of entries that give an order a status, whatever its state. */
const fixedStatuses: { readonly [kind in EntryKind]?: OrderStatus } = {
  pending: 'pending',
  placed: 'placed',
  refused: 'refused',
  cancelled: 'cancelled',
  expired: 'cancelled',
  shipped: 'shipped',
  ready: 'shipped',
  completed: 'shipped',
}

/** An entry that is being decided. `order` is from before the entry, and all other fields are from after it. */
type Decision = {
  readonly order: LedgerOrder
  readonly entry: HistoryEntry
  readonly total: number
  readonly money: Sums
  readonly units: Counts
}

function postAmount({ entry, money }: Decision): void {
  if (!('amount' in entry)) return
  const { kind, amount = 0 } = entry
  const [sum, sign] = kind === 'offset' && amount < 0 ? (['refunded', -1] as const) : postings[kind]
  money[sum] += sign * amount
  if (kind === 'refunded' && 'request' in entry) money.refunding -= amount
  if (amount === 0) money.zeroPayments += sum === 'paid' ? sign : -sign
}

/**
 * Returns what is written off once the write-off or the credit at `index` is voided. A write-off has shrunk to
 * the lowest debt since, but what a voided credit has covered of it comes back.
 */
function sumWriteOffs(order: LedgerOrder, index: number): number {
  let left = 0
  let voidedCredits = 0
  for (const event of listEvents(order)) {
    const isVoided = event.isVoided || event.index === index
    if (event.kind === 'written-off' && !isVoided) left += event.amount
    if ('credit' in event && isVoided) voidedCredits += event.credit!.total
    if ('voids' in event && 'credit' in event.voids!) voidedCredits -= event.voids.credit!.total
    const { status, balance, writtenOff } = listSteps(order)[event.index]!
    left = isOpenStatus(status) ? 0 : Math.min(left, Math.max(0, balance + writtenOff + voidedCredits))
  }
  return left
}

function postCredits({ order, entry, total, money }: Decision): void {
  const { kind } = entry
  if ('previous' in entry) money.zeroPayments = 0
  if ('replacesLines' in entry) money.credited = 0
  if ('credit' in entry) money.credited += entry.credit!.total
  if (kind === 'cancelled' || kind === 'expired' || kind === 'refused') money.credited = total
  if (kind === 'reopened') money.credited = sumCredits(order)
  if ('voids' in entry) money.writtenOff = sumWriteOffs(order, entry.voids!)
  if ('voids' in entry && entry.voids! >= findFirstCurrent(order) && !findCancellation(order))
    money.credited -= getCredit(listEvents(order)[entry.voids!]!)?.total ?? 0
}

/**
 * Returns whether an entry makes a canceled or refunded order a sale again. A refunded order stays so while its
 * whole total is credited, unless the customer keeps items that were to be exchanged.
 */
function isRestoring({ order, entry, total, money }: Decision, before: OrderStatus): boolean {
  const voidsCredit = 'voids' in entry && 'credit' in listEvents(order)[entry.voids!]!
  if (entry.kind !== 'reopened' && (!voidsCredit || findCancellation(order))) return false
  return before !== 'refunded' || money.credited < total || entry.kind === 'return-voided'
}

/** Returns the order's status after an entry. Whether an open order is `placed` or `paid` depends on its balance. */
function decideStatus(decision: Decision, before: OrderStatus, refundedBefore: number): OrderStatus {
  const { order, entry, total, money, units } = decision
  const { paid, refunded, credited, zeroPayments } = money
  const fixed = fixedStatuses[entry.kind]
  if (fixed !== undefined) return fixed
  // A canceled order gives its gift cards their share back by itself, and still counts as canceled or expired.
  if (before === 'cancelled' && 'giftCards' in entry && entry.by === 'system') return before
  const isRefund = refunded > refundedBefore || entry.kind === 'refunded'
  const hasUnits = sumBy([units.toShip, units.atCounter, units.withCustomer].flat(), Number) > 0
  // Money that moves to an exchange does not end an order that still has items. They may be free, so that the
  // order's whole total is credited.
  const isPassing = 'exchange' in entry && isSale(before) && hasUnits
  if (isRefund && credited === total && paid === refunded && zeroPayments === 0 && !isPassing)
    return 'refunded'
  const resumed = !isSale(before) && isRestoring(decision, before) ? findEnd(order)!.before : before
  if (!isOpenStatus(resumed) && !(isSale(resumed) && isUnshipping(entry))) return resumed
  const isCrediting =
    isRefund || 'credit' in entry || 'previous' in entry || entry.kind === 'refund-requested'
  if (isCrediting && credited === total && !hasUnits && !hasShipment(order)) return 'cancelled'
  return total - credited - paid + refunded <= 0 && total + zeroPayments + paid > 0 ? 'paid' : 'placed'
}

/** Returns the effects of a new entry. `items` are those of `order`, unless the entry changes them. */
function decideEffects(
  order: LedgerOrder,
  { lines, total }: OrderItems,
  entry: HistoryEntry,
): Effects | undefined {
  const { status: before, ...sums } = listSteps(order).at(-1) ?? { status: 'pending', ...createSums() }
  const money = { ...sums }
  const decision = { order, entry, total, money, units: moveUnits(order, lines, entry) }
  postAmount(decision)
  postCredits(decision)
  const status = decideStatus(decision, before, sums.refunded)
  followStatus(decision.units, order, lines, entry, status)
  // Shrink the write-off to what is still owed. A new debt then needs a new write-off.
  const debt = isOpenStatus(status) ? 0 : total - money.credited - money.paid + money.refunded
  money.writtenOff = Math.min(money.writtenOff, Math.max(0, debt))
  return subtractStates(
    { status, money, units: decision.units },
    { status: before, money: sums, units: addUpUnits(order) },
  )
}

/**
 * Returns an order's history with a new entry and its effects. For an edit, `order` has the new items already. An
 * order of the old shape gets today's shape.
 */
export function extendHistory(order: LedgerOrder, given: HistoryEntry): HistoryEntry[] {
  const { store = getStore(order), ...fields }: EntryFields = given
  const entry = omitUndefined(fields) as HistoryEntry
  const before = 'previous' in entry ? { ...order, quote: undefined, ...entry.previous } : order
  const effects = decideEffects(before, order, entry)
  const isInStore = store && effects?.units?.restocked?.some((units) => units > 0)
  return [...listEntries(before), effects ? { ...entry, ...(isInStore && { store }), effects } : entry]
}

type Anonymous<Entry> = Entry extends unknown ? Omit<Entry, 'at' | 'by'> : never

/**
 * Returns the order with a hypothetical entry appended, to compute what the entry would leave. The order's
 * derived fields, such as its status, stay as they are. Never store the result.
 */
export function withPlanned(order: OrderRecord, entry: Anonymous<HistoryEntry>): OrderRecord {
  return { ...order, history: extendHistory(order, { at: '', by: 'admin', ...entry }) }
}
