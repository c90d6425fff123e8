/**
 * Computes the effects of entries of the old shape, which stored none. It is a frozen copy of the rules with which
 * 1.0.0 replayed a history, so never change it for a new rule, and call none of today's rules from it.
 *
 * That release replayed a history as if voided credits and undone cancellations had never happened. So an entry's
 * effects are the difference between the replays of the history up to it, with and without that entry.
 */

import { sumBy } from 'es-toolkit/math'
import {
  createCounts,
  createSums,
  subtractStates,
  type Counts,
  type Effects,
  type State,
  type Sums,
} from '#node/shop/orders/ledger/effects.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderItems, OrderStatus } from '#node/shop/orders/parts.ts'
import type { OldEntry } from './schema.ts'

type Units = NonNullable<OldEntry['lines']>
type Shipment = { readonly lines: Units; overshipped: Units; isCancelled: boolean; isWaiting: boolean }

const isOpen = (status: OrderStatus): boolean => status === 'placed' || status === 'paid'
const countUnits = (lines: readonly { quantity: number }[] = []): number =>
  sumBy(lines, (one) => one.quantity)

function createTally() {
  return { removed: 0, cancelled: 0, returned: 0, awaited: 0, restocked: 0, discarded: 0, givenBack: 0 }
}

/** The state of one replay of a history. */
type Replay = {
  status: OrderStatus
  readonly money: Sums
  creditedUnits: number
  /** The order's current items, followed by those after each later edit. */
  readonly versions: OrderItems[]
  readonly shipments: Shipment[]
  /** For each line. `returned` counts all units that were credited after they shipped, wherever they are now. */
  tallies: ReturnType<typeof createTally>[]
  /** Whether a shipment waits until it is collected. */
  readonly hasCounter: boolean
}

function startReplay(versions: readonly OrderItems[], hasCounter: boolean): Replay {
  return {
    status: 'pending',
    money: createSums(),
    creditedUnits: 0,
    versions: [...versions],
    shipments: [],
    tallies: [],
    hasCounter,
  }
}

function getTally({ tallies }: Replay, line: number) {
  return (tallies[line] ??= createTally())
}

function countShipped(replay: Replay, pick: (shipment: Shipment) => Units): number[] {
  const counts = replay.versions[0]!.lines.map(() => 0)
  for (const shipment of replay.shipments)
    if (!shipment.isCancelled) for (const { line, quantity } of pick(shipment)) counts[line]! += quantity
  return counts
}

function post(replay: Replay, { status, amount, credit, wasPending }: OldEntry): void {
  const money = replay.money
  const { total } = replay.versions[0]!
  money.credited =
    status === 'cancelled' || status === 'refused' ? total : money.credited + (credit?.total ?? 0)
  replay.creditedUnits += countUnits(credit?.lines)
  if (amount === undefined) return
  if (status === 'paid' || status === 'payment-voided') money.paid += status === 'paid' ? amount : -amount
  if (status === 'refunded') money.refunded += amount
  if (status === 'refund-failed' && !wasPending) money.refunded -= amount
  if (status === 'refund-requested') money.refunding += amount
  if (wasPending) money.refunding -= amount
  if (status === 'written-off') money.writtenOff += amount
  if (amount === 0) money.zeroPayments += status === 'paid' || status === 'refund-failed' ? 1 : -1
}

function deriveStatus(replay: Replay, entry: OldEntry, balance: number): OrderStatus {
  const { status: name } = entry
  const before = replay.status
  const { paid, refunded, credited, zeroPayments } = replay.money
  const { total, lines } = replay.versions[0]!
  const hasUnits = replay.creditedUnits < countUnits(lines)
  const isPassing = entry.exchange && (before === 'shipped' || entry.keepsLines) && hasUnits
  const isAllRefunded = name === 'refunded' && paid === refunded && zeroPayments === 0
  if (before === 'cancelled' && entry.giftCards !== undefined && entry.by === 'system') return before
  if (credited === total && isAllRefunded && !isPassing) return 'refunded'
  if (name === 'pending' || name === 'placed' || name === 'refused') return name
  if (name === 'shipped' || name === 'cancelled') return name
  const isUnshipping = entry.isUnshipping ?? (name === 'shipment-cancelled' && !entry.overshipped)
  if (!isOpen(before) && !isUnshipping) return before
  const isCrediting = ['credited', 'refunded', 'refund-requested', 'edited'].includes(name)
  const hasShipment = replay.shipments.some((one) => !one.isCancelled && one.lines.length > 0)
  if (isCrediting && credited === total && !hasUnits && !hasShipment) return 'cancelled'
  return balance <= 0 && total + zeroPayments + paid > 0 ? 'paid' : 'placed'
}

function creditUnits(
  replay: Replay,
  { credit, restock, isReturn }: OldEntry,
  wasOpen: boolean,
  isEnd: boolean,
): void {
  const shipped = countShipped(replay, ({ lines }) => lines)
  const named = shipped.map(() => 0)
  for (const { line, quantity } of credit?.lines ?? []) named[line]! += quantity
  for (const [line, { quantity, isGift }] of replay.versions[0]!.lines.entries()) {
    const tally = getTally(replay, line)
    const left = quantity - tally.removed - tally.cancelled - Math.max(tally.returned, shipped[line]!)
    const unshipped = wasOpen ? Math.max(0, left) : 0
    const returned = isReturn && !isGift ? named[line]! : Math.max(0, named[line]! - unshipped)
    const removed = named[line]! - returned
    const cancelled = isEnd ? unshipped - removed : 0
    tally.removed += removed
    tally.cancelled += cancelled
    tally.returned += returned
    if (restock) tally.restocked += returned
    if (restock !== false || (isReturn && isGift)) tally.givenBack += removed + cancelled
  }
}

function moveGoods(replay: Replay, entry: OldEntry): void {
  const { status, lines, overshipped, restock } = entry
  for (const { line, quantity } of entry.awaited ?? []) getTally(replay, line).awaited += quantity
  for (const { line, quantity } of entry.returned ?? []) {
    getTally(replay, line).awaited -= quantity
    if (status === 'return-received') getTally(replay, line)[restock ? 'restocked' : 'discarded'] += quantity
  }
  if (lines)
    replay.shipments.push({
      lines,
      overshipped: overshipped ?? [],
      isCancelled: false,
      isWaiting: replay.hasCounter,
    })
  if (entry.isCollected) for (const shipment of replay.shipments) shipment.isWaiting = false
  if (status !== 'shipment-cancelled') return
  const shipment = replay.shipments[entry.shipment! - 1]!
  if (overshipped) shipment.overshipped = []
  else shipment.isCancelled = true
}

/** Applies the next entry. Returns whether it may have changed a count of units. */
function apply(replay: Replay, entry: OldEntry): boolean {
  const money = replay.money
  const before = replay.status
  if (entry.status === 'edited') {
    replay.versions.shift()
    money.zeroPayments = 0
    if (!entry.keepsLines) [money.credited, replay.creditedUnits, replay.tallies] = [0, 0, []]
  }
  post(replay, entry)
  const balance = replay.versions[0]!.total - money.credited - money.paid + money.refunded
  const status = (replay.status = deriveStatus(replay, entry, balance))
  money.writtenOff = isOpen(status) ? 0 : Math.min(money.writtenOff, Math.max(0, balance))
  const isEnd = isOpen(before) && (status === 'cancelled' || status === 'refunded')
  if (isEnd || entry.credit) creditUnits(replay, entry, isOpen(before), isEnd)
  moveGoods(replay, entry)
  return isOpen(before) !== isOpen(status) || entry.credit !== undefined || entry.amount === undefined
}

function count(replay: Replay): Counts {
  const { lines } = replay.versions[0]!
  const counts = createCounts(lines.length)
  const shipped = countShipped(replay, (one) => one.lines)
  const waiting = countShipped(replay, (one) => (one.isWaiting ? one.lines : []))
  counts.overshipped = countShipped(replay, (one) => one.overshipped)
  for (const [line, { quantity, requiresShipping }] of lines.entries()) {
    const { removed, cancelled, returned, awaited, restocked, discarded, givenBack } = getTally(replay, line)
    const left = quantity - removed - cancelled - returned
    // A void could make a canceled order open again. Its units stayed credited and restocked, so none are to ship.
    const unshipped =
      requiresShipping === false ? left : Math.max(0, quantity - removed - cancelled - shipped[line]!)
    const toShip = (counts.toShip[line] = isOpen(replay.status) ? unshipped : 0)
    counts.atCounter[line] = Math.min(waiting[line]!, left - toShip)
    counts.withCustomer[line] = left - toShip - counts.atCounter[line]
    counts.awaited[line] = awaited
    counts.removed[line] = removed
    counts.cancelled[line] = cancelled
    counts.restocked[line] = restocked
    counts.discarded[line] = discarded
    counts.kept[line] = returned - awaited - restocked - discarded
    counts.stock[line] = givenBack + restocked - quantity - counts.overshipped[line]!
  }
  return counts
}

/** Returns the entries as a replay of exactly these entries saw them, without what a later one has undone. */
function omitUndone(history: readonly OldEntry[]): OldEntry[] {
  const voided = new Set(history.flatMap(({ voids }) => voids ?? []))
  const reopened = history.findLastIndex(({ status }) => status === 'reopened')
  return history.map((entry, index) => {
    const { status, at, by, returnOf = -1 } = entry
    const isVoided = voided.has(index) || voided.has(returnOf)
    if (status === 'cancelled' ? index < reopened : isVoided && !entry.credit)
      return { status: 'changed', at, by }
    return isVoided ? { ...entry, credit: undefined, awaited: undefined } : entry
  })
}

/** Returns the state after each entry. With `hasCounter`, a shipment waits until it is collected. */
function listStates(order: OrderItems, history: readonly OldEntry[], hasCounter: boolean): State[] {
  const versions = [...history.flatMap(({ previous }) => previous ?? []), order]
  let replay = startReplay(versions, hasCounter)
  let units = createCounts(0)
  let isPlaced = false
  return history.map((entry, index) => {
    isPlaced ||= entry.status === 'placed'
    const isUndoing = entry.voids !== undefined || entry.status === 'reopened'
    if (isUndoing) {
      replay = startReplay(versions, hasCounter)
      for (const earlier of omitUndone(history.slice(0, index + 1)).slice(0, -1)) apply(replay, earlier)
    }
    const hasMoved = apply(replay, entry) || isUndoing
    if (hasMoved && isPlaced) units = count(replay)
    return { status: replay.status, money: { ...replay.money }, units }
  })
}

/** Returns the effects of each entry of `history`, which is that of `order`. */
export function readOldEffects(
  order: OrderItems & Pick<OrderRecord, 'awaitsPickup'>,
  history: readonly OldEntry[],
): (Effects | undefined)[] {
  let states = listStates(order, history, order.quote?.shippingMethod?.pickup !== undefined)
  const { status, units } = states.at(-1)!
  // Below feature level 4, nobody could record that a pickup was collected, and no order got the mark
  // `awaitsPickup`. Such goods are with the customer.
  const isWaiting = (isOpen(status) || status === 'shipped') && units.atCounter.some(Boolean)
  if (isWaiting && !order.awaitsPickup) states = listStates(order, history, false)
  const first: State = { status: 'pending', money: createSums(), units: createCounts(0) }
  return states.map((state, index) => subtractStates(state, states[index - 1] ?? first))
}
