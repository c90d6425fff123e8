/** Checks before each write that the new entries leave their order adding up. */

import { sumBy } from 'es-toolkit/math'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { isShipment } from '#node/shop/orders/shipments/shipments.ts'
import { getAdjustment, sumGross } from '#node/shop/quotes/totals.ts'
import { getQuote, getRemainder, listStoredCredits } from './credits.ts'
import { placeSchema } from './effects.ts'
import { listEvents, listEventsOf, type HistoryEvent } from './events.ts'
import { sumCards } from './gift-cards.ts'
import { getLedger } from './ledger.ts'
import { hasOldShape } from './old-shape/reader.ts'
import { countPlaces } from './places.ts'

/** Something that must hold for a placed order. */
export type Assertion = {
  /** Says what holds. */
  readonly name: string
  /** Whether a new event can break it. By default, each can. */
  readonly isAffected?: (event: HistoryEvent) => boolean
  readonly holds: (order: OrderRecord) => boolean
}

function hasRightPrices(order: OrderRecord): boolean {
  const quote = getQuote(order)
  const isPriced = ({ quantity, unitPrice }: OrderRecord['lines'][number], line: number): boolean => {
    const priced = quote.lines[line]
    return priced?.quantity === quantity && priced.amount === quantity * unitPrice
  }
  return (
    order.lines.length === quote.lines.length &&
    order.lines.every(isPriced) &&
    quote.subtotal === sumBy(quote.lines, ({ amount }) => amount) &&
    quote.discount === sumBy(quote.lines, ({ discount }) => discount) &&
    getAdjustment(quote) === 0 &&
    order.total === sumGross(quote.taxes)
  )
}

function hasRightCredits(order: OrderRecord): boolean {
  const { quantities, taxes } = getRemainder(order)
  return (
    listStoredCredits(order).every((credit) => credit.total === sumGross(credit.taxes)) &&
    quantities.every((units) => units >= 0) &&
    getLedger(order).credited === order.total - sumGross(taxes)
  )
}

function hasRightUnits(order: OrderRecord): boolean {
  const counts = countPlaces(order)
  return order.lines.every(({ quantity }, line) => {
    const units = placeSchema.options.map((place) => counts[place][line]!)
    return Math.min(...units, counts.overshipped[line]!) >= 0 && sumBy(units, Number) === quantity
  })
}

const assertions: readonly Assertion[] = [
  {
    name: 'the lines, the shipping and the taxes add up to the total',
    isAffected: (event) => event.kind === 'placed' || 'previous' in event,
    holds: hasRightPrices,
  },
  {
    name: 'the credits and what is left add up to the total',
    isAffected: (event) => 'credit' in event || 'voids' in event || 'previous' in event,
    holds: hasRightCredits,
  },
  {
    name: 'no sum is negative',
    holds(order) {
      const { paid, refunded, refunding, credited, writtenOff } = getLedger(order)
      return Math.min(paid, refunded, refunding, credited, writtenOff) >= 0
    },
  },
  { name: 'each unit is in exactly one place', holds: hasRightUnits },
  {
    name: 'the gift cards’ shares are part of their payment or refund',
    isAffected: (event) => 'giftCards' in event,
    holds: (order) =>
      listEventsOf(order, 'paid', 'refunded').every((event) => sumCards(event) <= event.amount),
  },
]

/**
 * Returns the name of an assertion that an order's new entries break, or undefined. What the stored order has
 * already broken is not their fault.
 * @param others Further assertions, which need other tables.
 */
export function findBroken(
  order: OrderRecord,
  stored: OrderRecord | undefined,
  others: readonly Assertion[] = [],
) {
  // A new entry gives its order today's shape.
  if (order.number === null || hasOldShape(order.history)) return undefined
  const added = listEvents(order).slice(stored?.history.length)
  return [...assertions, ...others].find(
    ({ isAffected = () => true, holds }) =>
      added.some(isAffected) && !holds(order) && (!stored || holds(stored)),
  )?.name
}

/**
 * Returns whether an event records something that has already happened, so that it must not be refused. What the
 * shop adds by itself counts too, because it may follow such an event in the same command.
 */
export function hasHappened(event: HistoryEvent): boolean {
  if (event.kind === 'placed' || 'giftCards' in event)
    return event.kind === 'refunded' && event.by === 'system'
  return (
    event.by === 'system' || isShipment(event) || ['paid', 'charged-back', 'collected'].includes(event.kind)
  )
}
