/**
 * The rules of an order that buys cards. Its cards are issued once it is paid, and from then on, whatever is
 * credited on the order is taken off its cards.
 */

import { sumBy } from 'es-toolkit/math'
import { z } from 'zod'
import type { EntryPosition } from '#node/core/log/commands.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import { bySystem } from '#node/shop/orders/changes/entries.ts'
import type { Plan, Rejection } from '#node/shop/orders/changes/order-change.ts'
import { completeErasure } from '#node/shop/orders/changes/pending-erasure.ts'
import { appendEntry } from '#node/shop/orders/changes/related-orders.ts'
import { listStoredCredits } from '#node/shop/orders/ledger/credits.ts'
import { getCredit, listEvents } from '#node/shop/orders/ledger/events.ts'
import { isInReview } from '#node/shop/orders/ledger/holds.ts'
import { getExpectedLedger, getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { planTransition } from '#node/shop/orders/ledger/state-machine.ts'
import { sumChargedBack } from '#node/shop/orders/ledger/voids.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { listPreorderedDownloads } from '#node/shop/orders/shipments/fulfillment.ts'
import type { Credit } from '#node/shop/quotes/credits.ts'
import { descending } from '#util/comparators.ts'
import { dayMs } from '#util/durations.ts'
import { withValues } from '#util/message.ts'
import { issue } from './cards.ts'
import { batchMax, deliveryKeys, toCardId, type StoredCard } from './gift-card.ts'
import type { GiftCardRows } from './gift-cards-table.ts'

/** How long a card can wait for its day. */
const waitMsMax = 366 * dayMs

function listCards({ giftCards }: GiftCardRows, { id }: OrderRecord): StoredCard[] {
  return giftCards.page({ order: id, limit: batchMax }).items
}

/** Returns whether a credit is for a card's line. A credit of a plain amount is for every line. */
function isFor(credit: Credit | undefined, card: StoredCard): boolean {
  return !credit?.lines.length || credit.lines.some(({ line }) => line === card.line)
}

/**
 * Returns the fields of a card that waits for a day, or none unless `day` is one. A command knows no time
 * zones, so `sendAt` is noon in UTC until the primary's job corrects it.
 */
function toSchedule(day: string | undefined, atMs: number): Pick<StoredCard, 'sendAt' | 'sendDay'> {
  if (!z.iso.date().safeParse(day).success) return {}
  const lastDay = formatInstant(atMs + waitMsMax).slice(0, 10)
  const sendDay = day! < lastDay ? day : lastDay
  return { sendDay, sendAt: `${sendDay}T12:00:00.000Z` }
}

function issueCards(rows: GiftCardRows, order: OrderRecord, { atMs, index }: EntryPosition): void {
  const { id, currency, locale, contact } = order
  const from = (contact?.billingAddress ?? contact)?.name
  for (const [line, { quantity, unitPrice: amount }] of order.lines.entries()) {
    const metadata = order.lineMetadata?.[line] ?? {}
    const email = metadata[deliveryKeys.to] || contact?.email
    const recipient = email ? { email, message: metadata[deliveryKeys.message], from } : undefined
    const schedule = toSchedule(metadata[deliveryKeys.day], atMs)
    const card = {
      origin: 'sold',
      order: id,
      line,
      currency,
      amount,
      locale,
      recipient,
      ...schedule,
    } as const
    for (let unit = 0; unit < quantity; unit += 1)
      issue(rows, { ...card, id: toCardId(id, line, unit) }, { at: formatInstant(atMs) }, index)
  }
}

/** Returns what the buyer owes because of chargebacks, even if staff have written it off. */
function sumChargebackDebt(order: OrderRecord): number {
  const { balance, writtenOff } = getExpectedLedger(order)
  return Math.max(0, Math.min(sumChargedBack(order), balance + writtenOff))
}

/** Returns what is credited on a purchase, and has not been taken off its cards. */
function sumUntaken(order: OrderRecord, cards: readonly StoredCard[]): number {
  return getLedger(order).credited - sumBy(cards, ({ revoked = 0 }) => revoked)
}

/** Returns how much the cards of a purchase have spent of money that the shop has lost or paid back since. */
export function sumDebt(rows: GiftCardRows, order: OrderRecord): number {
  const cards = listCards(rows, order)
  return sumChargebackDebt(order) + sumUntaken(order, cards) - sumBy(cards, (card) => card.balance)
}

/** Rejects a credit beyond what is unspent, and the void of a credit whose cards are gone. */
export function checkPurchase(rows: GiftCardRows, order: OrderRecord, plan: Plan): Rejection | null {
  const cards = listCards(rows, order)
  if (cards.length === 0) return null
  const { credit, voids } = plan
  if (voids !== undefined && getCredit(listEvents(order)[voids]!))
    return { problem: 'this credit was taken off a gift card; issue a new card instead' }
  const max = sumBy(cards, (card) => (isFor(credit, card) ? card.balance : 0))
  if ((credit?.total ?? 0) <= max) return null
  const problem = withValues('at most {max} minor units are unspent on the gift cards', { max })
  return { problem, path: 'amount', max }
}

/** Brings the cards of a purchase in line with its ledger. Idempotent. */
export function followPurchase(rows: GiftCardRows, { id }: OrderRecord, position: EntryPosition): void {
  const order = rows.orders.read(id)
  const { paid, refunded, credited } = getExpectedLedger(order)
  const isPaid = credited < order.total && paid - refunded >= order.total - credited
  // An order in review may already have had its cards, in the data that a restore lost.
  const isWaiting = isInReview(order) || listPreorderedDownloads(order).length > 0
  if (isPaid && !isWaiting && listCards(rows, order).length === 0) {
    // An erasure deletes the recipients of the order's cards. So complete a pending one first, or the cards
    // would never be mailed.
    completeErasure(rows, order.id, position.index)
    issueCards(rows, order, position)
  }

  // Take the credits off the cards: first off those that the latest credit names, and off the fullest.
  const cards = listCards(rows, order)
  const debt = sumChargebackDebt(order)
  const credit = listStoredCredits(order).at(-1)
  cards.sort(descending(({ balance }) => balance)).sort(descending((card) => Number(isFor(credit, card))))
  let left = sumUntaken(order, cards)
  let unspent = 0
  for (const card of cards) {
    const amount = Math.min(left, card.balance)
    unspent += card.balance - amount
    const isEnded = amount === card.balance && left + debt > 0
    if (amount > 0 || isEnded)
      rows.giftCards.move(
        {
          ...card,
          revoked: (card.revoked ?? 0) + amount,
          ...(isEnded && { isClosed: true, sendAt: undefined }),
        },
        { amount: -amount, reason: 'revoked', order: order.id, at: formatInstant(position.atMs) },
      )
    left -= amount
  }

  // After a chargeback, credit what is unspent, so that the buyer owes only the rest. Storing that credit
  // calls this function again, which takes it off the cards.
  if (Math.min(debt, unspent) === 0) return
  const plan = planTransition({ to: 'credited', amount: Math.min(debt, unspent) }, order)
  if (!('problem' in plan))
    appendEntry(rows, order, { ...bySystem('credited', position.atMs), credit: plan.credit! }, position)
}
