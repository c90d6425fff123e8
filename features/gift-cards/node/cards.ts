/** The rules of one card, whoever asks: staff, a till or an order. */

import { formatInstant, parseInstant } from '#node/core/log/outcome.ts'
import { hasHold } from '#node/shop/orders/ledger/holds.ts'
import { dayMs } from '#util/durations.ts'
import type { LogIndex, OrderId } from '#util/ids.ts'
import { withValues, type Message } from '#util/message.ts'
import type { GiftCard, StoredCard } from './gift-card.ts'
import type { GiftCardRows, NewMovement } from './gift-cards-table.ts'

/** The name of the `settings` row that tells every node that the shop has a card. Its dot protects it. */
export const usedSettingName = 'gift-cards.used'
/** How long a code can be shown after its delivery. That outlasts an outage of the mail server. */
const revealPeriodMs = 30 * dayMs

/** Returns a card's status. It follows the card's purchase, so no change of that order can forget the card. */
function getStatus(
  { orders }: Pick<GiftCardRows, 'orders'>,
  { isClosed, origin, order }: StoredCard,
): GiftCard['status'] {
  if (isClosed) return 'closed'
  if (origin !== 'sold' || order === undefined) return 'active'
  return isInDoubt(orders, order) ? 'frozen' : 'active'
}

/** Returns whether a purchase of cards is disputed, or lacks its payment. */
export function isInDoubt(orders: GiftCardRows['orders'], purchase: OrderId): boolean {
  const head = orders.getHead(purchase)!
  return [null, 'partially-paid', 'written-off'].includes(head.payment) || hasHold(head, 'disputed')
}

/** Returns a card without its secret, as queries and events have it. */
export function toGiftCard(rows: Pick<GiftCardRows, 'orders'>, card: StoredCard): GiftCard {
  const { secret: _secret, codeRequest: _codeRequest, ...rest } = card
  return { ...rest, status: getStatus(rows, card) }
}

/** Returns what a card can pay in a currency. */
export function getSpendable(rows: GiftCardRows, card: StoredCard | null, currency: string): number {
  return card?.currency === currency && getStatus(rows, card) === 'active' ? card.balance : 0
}

/** Returns why a card can't pay an amount in a currency. */
export function describeRefusal(rows: GiftCardRows, card: StoredCard | null, currency: string): Message {
  if (card === null) return 'no gift card has this code'
  const status = getStatus(rows, card)
  if (status === 'closed') return 'the gift card is closed'
  if (card.currency !== currency)
    return withValues('the gift card is in {own}, and can’t pay in {currency}', {
      own: card.currency,
      currency,
    })
  if (status === 'frozen') return 'the gift card is frozen, because its purchase is disputed or unpaid'
  return card.balance === 0
    ? 'the gift card has no balance left'
    : 'the gift card’s balance is less than this amount'
}

/** Returns when the seed of a code that is made or mailed at `at` is deleted. */
export function getForgetAt({ sendAt }: StoredCard, at: string): string {
  return formatInstant(parseInstant(sendAt ?? at) + revealPeriodMs)
}

/** Stores a card, and has its code mailed if it has a recipient. */
export function deliver({ giftCards }: GiftCardRows, card: StoredCard, at: string): void {
  const sent = { ...card, sendAt: undefined }
  if (card.recipient === undefined) return void giftCards.put(sent)
  giftCards.put({ ...sent, forgetAt: getForgetAt(sent, at) })
  giftCards.appendEvent('gift-card.delivery-requested', card.id)
}

/** Stores a new card with its first movement. Unless the card has a code or a day, it is delivered. */
export function issue(
  rows: GiftCardRows,
  fields: Omit<StoredCard, 'balance' | 'issuedAt' | 'restores'>,
  movement: Omit<NewMovement, 'amount' | 'reason'>,
  index: LogIndex,
): void {
  const { currency, giftCards, settings, timelines } = rows
  const { amount, origin, order } = fields
  const empty = { ...fields, balance: 0, issuedAt: movement.at, restores: timelines.all().length }
  const card = giftCards.move(empty, { ...movement, amount, reason: origin, order })
  if ((card.sendAt ?? card.last4) === undefined) deliver(rows, card, movement.at)
  currency.markUsed(card.currency, index)
  currency.markOwed(card.currency, index)
  if (settings.get(usedSettingName) === null) settings.put(usedSettingName, true, index)
}

/** Takes an amount off a card. Whoever pays has got the code, so the card's seed is deleted. */
export function spend({ giftCards }: GiftCardRows, card: StoredCard, movement: Omit<NewMovement, 'reason'>) {
  // A card that waits for its day keeps the seed, because the email of that day needs the code.
  const secret = card.sendAt === undefined ? undefined : card.secret
  giftCards.move({ ...card, secret }, { ...movement, reason: 'spent' })
}
