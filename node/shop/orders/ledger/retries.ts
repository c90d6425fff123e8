/** Tells a retry from another change with the same reference, by what the recorded history entry has done. */

import type { OrderChange, Plan } from '#node/shop/orders/changes/order-change.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { describeTracking } from '#node/shop/orders/shipments/shipment-rules.ts'
import type { EntryFields } from './entry.ts'
import { listEvents } from './events.ts'
import { replacesClosedCard, sumCards } from './gift-cards.ts'
import { listEntries } from './history.ts'
import { getOrderAtRevision, namesGoods, planTransition } from './state-machine.ts'

/** The changes whose amount or units have a default, which only planning them reveals. */
const plannedChanges = new Set<OrderChange['to']>([
  'paid',
  'refunded',
  'charged-back',
  'credited',
  'shipped',
  'return-received',
  'return-waived',
])

/** Returns whether a plan moves the same money and units as a recorded one. */
function isSamePlan(plan: EntryFields, recorded: EntryFields): boolean {
  const fields = [
    'amount',
    'credit',
    'lines',
    'overshipped',
    'isReturn',
    'isUncollected',
    'awaited',
    'returned',
    'returnOf',
  ] as const
  return fields.every((field) => JSON.stringify(plan[field]) === JSON.stringify(recorded[field]))
}

/** Returns whether a change names no other stock than the one in which an entry has put returned units. */
function hasSameStock({ store }: Pick<EntryFields, 'store'>, entry: EntryFields): boolean {
  return store === undefined || !entry.effects?.units?.restocked || store === (entry.store ?? null)
}

/** Returns whether a refund sends its money the same way as an entry: back, or to a new card. */
function hasSameRoute({ isStoreCredit, keepsClosedShares }: OrderChange, entry: EntryFields): boolean {
  if (keepsClosedShares && entry.giftCards?.some(replacesClosedCard)) return false
  const wasCredit = entry.giftCards?.some((share) => share.isStoreCredit && share.replaces === undefined)
  return wasCredit ? isStoreCredit === true : !isStoreCredit || sumCards(entry) === entry.amount
}

/** Returns whether a shipment has the tracking of an entry, unless that was corrected or erased since. */
function hasSameTracking(change: OrderChange, order: OrderRecord, index: number, isErased: boolean): boolean {
  const [event, ...later] = listEvents(order).slice(index)
  if (!event || !('shipment' in event)) return true
  if (event.shipment !== (change.shipmentNumber ?? event.shipment)) return false
  if (change.to !== 'shipped' || isErased) return true
  if (later.some((one) => one.kind === 'tracking-changed' && one.shipment === event.shipment)) return true
  return describeTracking(order.tracking?.[event.shipment] ?? {}) === describeTracking(change.shipment ?? {})
}

/** Returns whether a change asks for just what the history entry at `index` has done. */
export function isRetryOf(
  change: OrderChange,
  order: OrderRecord,
  index: number,
  isErased: boolean,
): boolean {
  const entry: EntryFields = listEntries(order)[index]!
  // Units that were to be awaited are restocked instead if they never left the counter.
  if (change.restock !== entry.restock && !(change.awaitsReturn && entry.restock)) return false
  if (!hasSameStock(change, entry)) return false
  if (change.receivedOn !== undefined && change.receivedOn !== entry.receivedOn) return false
  if (change.to === 'refunded' && !hasSameRoute(change, entry)) return false
  if (!hasSameTracking(change, order, index, isErased)) return false
  if (change.to === 'voided') return change.entry === entry.voids
  // A provider's payment or refund follows other rules, so only its amount can be compared.
  const isAtProvider = entry.by === 'system' || entry.kind === 'refund-requested'
  // A reference names a transaction, so a change that states only the same money has nothing more to book.
  const isOnlyMoney = change.to !== 'credited' && change.amount !== undefined
  if (!namesGoods(change) && (isAtProvider || isOnlyMoney || !plannedChanges.has(change.to)))
    return change.amount === undefined || change.amount === entry.amount
  const plan = planTransition({ ...change, ignoreHolds: true }, getOrderAtRevision(order, index))
  return !('problem' in plan) && isSamePlan(plan, entry)
}

/**
 * Returns whether a refund through a gateway asks for just what the request at `index` has done.
 * @param total The amount of that request. Its entry has only the part that the gateway sends.
 */
export function isRetryOfRequest(plan: Plan, order: OrderRecord, index: number, total = 0): boolean {
  const entry: EntryFields = listEntries(order)[index]!
  return (
    plan.restock === entry.restock &&
    hasSameStock(plan, entry) &&
    isSamePlan(plan, { ...entry, amount: total })
  )
}
