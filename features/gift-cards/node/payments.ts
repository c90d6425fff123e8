/** Pays orders with cards, and takes their refunds. */

import { z } from 'zod'
import type { CardPayment } from '#crdt/types.ts'
import type { EntryPosition } from '#node/core/log/commands.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import { command, failed } from '#node/core/module.ts'
import { auditOrder } from '#node/shop/orders/audit.ts'
import { createEntry } from '#node/shop/orders/changes/entries.ts'
import { transitionBody, type Rejection } from '#node/shop/orders/changes/order-change.ts'
import { checkRevision, reject } from '#node/shop/orders/changes/outcome.ts'
import { update } from '#node/shop/orders/changes/related-orders.ts'
import { resultByReference } from '#node/shop/orders/commands.ts'
import type { GiftCardHooks } from '#node/shop/orders/gift-card-hooks.ts'
import { getAmountPayable } from '#node/shop/orders/ledger/due.ts'
import { findLatest, getLatest, listEventsOf } from '#node/shop/orders/ledger/events.ts'
import { listRelated, splitRefund } from '#node/shop/orders/ledger/exchanges.ts'
import { isCardPurchase } from '#node/shop/orders/ledger/gift-cards.ts'
import { getRevision } from '#node/shop/orders/ledger/history.ts'
import { putInReview } from '#node/shop/orders/ledger/holds.ts'
import {
  changesMax,
  tooManyChanges,
  withEntry,
  countChanges,
} from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { CardShare } from '#node/shop/orders/parts.ts'
import { describeRefusal, getSpendable, issue, spend } from './cards.ts'
import { allocate, codeDigestSchema, toCardId, type StoredCard } from './gift-card.ts'
import type { GiftCardRows, NewMovement } from './gift-cards-table.ts'
import { holdPaidOrders, isHeld } from './holds.ts'
import { checkPurchase, followPurchase, sumDebt } from './purchases.ts'

function checkPayment(rows: GiftCardRows, payments: readonly CardPayment[], currency: string) {
  const shares: CardShare[] = []
  for (const { hash, amount } of payments) {
    const card = rows.giftCards.find(hash)
    // Compare the ids, and not the hashes, because a card may have two codes.
    if (amount > getSpendable(rows, card, currency) || shares.some(({ id }) => id === card!.id)) return null
    shares.push({ id: card!.id, last4: card!.last4, amount })
  }
  return shares
}

function isInReview({ giftCards, orders, timelines }: GiftCardRows, shares: readonly CardShare[]): boolean {
  if (orders.review.throughIndex() === null) return false
  return shares.some(({ id }) => giftCards.get(id)!.restores < timelines.all().length)
}

/** Returns what the buyer of a card owes for it, because its purchase was charged back or refunded. */
function sumBuyersDebt(rows: GiftCardRows, { origin, order }: StoredCard): number {
  return origin === 'sold' && order ? Math.max(0, sumDebt(rows, rows.orders.read(order))) : 0
}

/** Puts a refund on a card. A closed card loses it again, except for what settles its buyer's debt. */
function giveBack(rows: GiftCardRows, card: StoredCard, movement: Omit<NewMovement, 'reason'>): void {
  const lost = card.isClosed ? movement.amount - sumBuyersDebt(rows, card) : 0
  const refunded = rows.giftCards.move(card, { ...movement, reason: 'returned' })
  if (lost > 0) rows.giftCards.move(refunded, { ...movement, amount: -lost, reason: 'closed' })
}

/**
 * Returns how much a void can take off a card. What the card has lost by being closed was never spent, so it
 * counts. It doesn't if the card's purchase was reversed, because a refund may then have paid the buyer's debt.
 */
function sumUnspent({ giftCards }: GiftCardRows, { id, balance, revoked }: StoredCard): number {
  return balance + (revoked === undefined ? giftCards.sumLost(id) : 0)
}

function checkVoid(rows: GiftCardRows, shares: readonly CardShare[]): Rejection | null {
  return shares.every(({ id, amount }) => amount <= sumUnspent(rows, rows.giftCards.get(id)!))
    ? null
    : { problem: 'the gift card or store credit no longer has the amount of this refund', path: 'reference' }
}

/** Takes a refund off a card again. A closed card first gets back what it has lost of that refund. */
function takeBack(
  { giftCards }: GiftCardRows,
  card: StoredCard,
  movement: Omit<NewMovement, 'reason'>,
): void {
  const lacking = Math.max(0, movement.amount - card.balance)
  const restored = giftCards.move(card, { ...movement, amount: lacking, reason: 'closed' })
  giftCards.move(restored, { ...movement, amount: -movement.amount, reason: 'voided' })
}

/**
 * Returns what cards get of a refund, under their current codes. A closed card takes only what its buyer owes,
 * and the rest of its share becomes store credit. `gift-card.attend` then settles that debt, because one command
 * must not change the orders of two customers.
 */
export function planRefund(rows: GiftCardRows, order: OrderRecord, total: number): CardShare[] {
  const { read } = rows.orders
  const debts = new Map<StoredCard['order'], number>()
  return splitRefund(listRelated(read, order), total).flatMap(({ id, amount }) => {
    const card = rows.giftCards.get(id)!
    const { isClosed, order: purchase, last4 } = card
    if (!isClosed) return { id, last4, amount }
    const debt = debts.get(purchase) ?? sumBuyersDebt(rows, card)
    debts.set(purchase, debt - amount)
    const settled = Math.max(0, Math.min(amount, debt))
    const newId = toCardId(order.id, getRevision(order), id)
    const credit = { id: newId, amount: amount - settled, isStoreCredit: true, replaces: id } as const
    const toDebt = {
      id,
      last4,
      amount: settled,
      ...(rows.supports({ level: 5 }) && { paysDebt: true as const }),
    }
    return [toDebt, credit].filter((share) => share.amount > 0)
  })
}

function book(rows: GiftCardRows, order: OrderRecord, { atMs, index }: EntryPosition): void {
  const { kind, name: by, giftCards: shares = [] } = findLatest(order, 'paid', 'refunded', 'refund-voided')!
  const { currency, locale, contact } = order
  const movement = { at: formatInstant(atMs), by, order: order.id }
  const recipient = contact?.email ? { email: contact.email } : undefined
  for (const { id, amount } of shares) {
    const card = rows.giftCards.get(id)
    if (card === null)
      issue(
        rows,
        { id, amount, origin: 'credited', order: order.id, currency, locale, recipient },
        movement,
        index,
      )
    else if (kind === 'paid') spend(rows, card, { ...movement, amount: -amount })
    else if (kind === 'refund-voided') takeBack(rows, card, { ...movement, amount })
    else giveBack(rows, card, { ...movement, amount })
  }
  if (kind === 'refunded') rows.currency.markOwed(currency, index)
}

/** Returns whether the cards in an order's latest change have moved by exactly their shares. */
function hasBookedShares({ giftCards }: GiftCardRows, order: OrderRecord): boolean {
  const { at } = getLatest(order)
  const events = listEventsOf(order, 'paid', 'refunded', 'refund-voided').filter((event) => event.at === at)
  const sums = new Map<CardShare['id'], number>()
  for (const { kind, giftCards: shares = [] } of events)
    for (const { id, amount } of shares)
      sums.set(id, (sums.get(id) ?? 0) + (kind === 'refunded' ? amount : -amount))
  return sums.entries().every(([id, sum]) => giftCards.sumOfOrder(id, order.id, at) === sum)
}

/** Returns the hooks through which orders reach the cards. */
export function createHooks(rows: GiftCardRows): GiftCardHooks {
  return {
    assertions: [
      {
        name: 'the cards’ movements equal the order’s shares',
        isAffected: (event) => 'giftCards' in event,
        holds: (order) => hasBookedShares(rows, order),
      },
    ],
    checkPayment: (payments, currency) => checkPayment(rows, payments, currency),
    isInReview: (shares) => isInReview(rows, shares),
    nameStoreCredit: (order) => toCardId(order.id, getRevision(order)),
    planRefund: (order, amount) => planRefund(rows, order, amount),
    checkVoid: (shares) => checkVoid(rows, shares),
    book: (order, position) => book(rows, order, position),
    checkPurchase: (order, plan) => checkPurchase(rows, order, plan),
    followPurchase(order, position) {
      followPurchase(rows, order, position)
      const isLoss = ['charged-back', 'payment-voided', 'refunded'].includes(getLatest(order).kind)
      holdPaidOrders(rows, order.id, isLoss, position.index)
    },
    isHeld: (order) => isHeld(rows, order),
    holdPaidOrders: (purchase, isNewDoubt, index) => holdPaidOrders(rows, purchase, isNewDoubt, index),
  }
}

const payBody = transitionBody
  .pick({ order: true, by: true, revision: true, amount: true })
  .extend({ hash: codeDigestSchema.shape.hash, restMin: z.int().min(0).optional() })
/** The body of `gift-card.pay`. */
export type PayBody = z.infer<typeof payBody>

/**
 * Pays what is due for an order with a card. Without an `amount`, the card pays as much as it can, but leaves
 * either nothing or at least `restMin`.
 */
export const payOrder = command('gift-card.pay', {
  level: 4,
  body: payBody,
  isRepeatableForDay: true,
  apply(rows: GiftCardRows, body, position) {
    const before = rows.orders.get(body.order)
    if (before === null) return failed('not-found', 'no such order')
    const outdated = checkRevision(before, body.revision)
    if (outdated !== null) return outdated
    if (isCardPurchase(before)) return reject({ problem: 'a gift card can’t pay for gift cards' }, before)
    if (countChanges(before) >= changesMax) return reject({ problem: tooManyChanges }, before)
    const max = getAmountPayable(before)
    const card = rows.giftCards.find(body.hash)
    const balance = getSpendable(rows, card, before.currency)
    const { hash, amount = allocate([balance], max, body.restMin)[0]! } = body
    if (max === 0 || amount > max)
      return reject({ problem: 'less than that is due for the order', path: 'amount', max }, before)
    const giftCards = amount === 0 ? null : checkPayment(rows, [{ hash, amount }], before.currency)
    if (giftCards === null)
      return failed('gift-card-changed', describeRefusal(rows, card, before.currency), { balance })
    const held = isInReview(rows, giftCards) ? putInReview(before) : before
    if (held !== before) rows.deadlines.suspend(before.id)
    // A card that pays only a part leaves the order's deadline running.
    const order = amount < max ? held : { ...held, payBy: undefined, confirmBy: undefined }
    const after = withEntry(order, { ...createEntry('paid', body, position.atMs), amount, giftCards })
    book(rows, after, position)
    return update(rows, before, after, position)
  },
  ...resultByReference,
  audit: auditOrder(),
})
