/** The shop with socks, which also sells and takes gift cards. */

import { hash } from 'node:crypto'
import { toGiftCard } from '#features/gift-cards/node/cards.ts'
import { toCardId, type GiftCard } from '#features/gift-cards/node/gift-card.ts'
import { toAttendBody } from '#features/gift-cards/node/job.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { buyerContact } from '#test/fixtures/invoices.ts'
import type { Items, LedgerShop } from '#test/fixtures/ledger-shop.ts'
import { SockShop } from '#test/fixtures/sock-shop.ts'
import { intent, intentLine, orderId, replace, tag, variant } from '#test/fixtures/stores.ts'
import type { OrderId } from '#util/ids.ts'
import type { Metadata } from '#util/metadata.ts'

/** Returns the hash of the code that these tests give a card. */
export const toHash = (card: OrderId): string => hash('sha256', card)

/** Issues a card with a code, and returns its id. */
export function issueCard(shop: LedgerShop, amount: number, currency = 'USD'): OrderId {
  const reference = `till-${shop.voter.index}`
  const id = toCardId(reference)
  const code = { hash: toHash(id), last4: id.slice(-4) }
  shop.run({ kind: 'gift-card.issue', origin: 'sold', cards: [{ reference, amount, currency, code }] })
  return id
}

/** The variant `card` is a gift card of 50.00. Online payments must arrive within 30 minutes. */
export class CardShop extends SockShop {
  constructor(...[codes = [], settings = {}]: Partial<ConstructorParameters<typeof SockShop>>) {
    super(codes, { payOnlineWithinMinutes: 30, ...settings })
    const { shop } = this.voter
    const json = JSON.stringify({ isMultiPurpose: true })
    shop.transaction(() => shop.settings.put('gift-cards', JSON.parse(json), this.voter.index))
    this.voter.change(replace('card', { isGiftCard: true, variants: [variant('card', 5_000)] }))
  }

  issue(amount = 5_000, currency?: string): OrderId {
    return issueCard(this, amount, currency)
  }

  /** Orders cards by bank transfer, and returns the unpaid order. */
  orderCards(quantity = 1, metadata?: Metadata): OrderId {
    const { index } = this.voter
    const terms = { availabilityIndex: index, paymentMethod: 'bank-transfer' }
    const lines = [intentLine('card', quantity, 5_000)]
    const fields = { id: orderId(index), lines, tags: [tag(`w.${index}`)], contact: buyerContact, terms }
    this.run({
      kind: 'order.place',
      intent: intent({ ...fields, ...(metadata && { lineMetadata: [metadata] }) }),
    })
    return fields.id
  }

  /** Buys a card, pays for it by hand or at Stripe, and gives it its code. */
  buyCard(at: 'bank' | 'stripe' = 'bank'): { purchase: OrderId; card: OrderId } {
    const purchase = this.orderCards()
    if (at === 'bank') this.change(purchase, { to: 'paid', reference: 'transfer' })
    else this.payAtStripe(purchase, 5_000)
    const { id } = this.listCards(purchase)[0]!
    this.run({ kind: 'gift-card.add-code', id, seed: 'seed', hash: toHash(id), last4: id.slice(-4) })
    return { purchase, card: id }
  }

  /** Orders items with cards and their amounts. The rest is to be paid online. */
  spend(items: Items, ...cards: [card: OrderId, amount: number][]): OrderRecord {
    const giftCards = cards.map(([card, amount]) => ({ hash: toHash(card), amount }))
    return this.checkOut(items, { giftCards, paymentMethod: 'online', client: 'client' })
  }

  payAtStripe(order: OrderId, amount: number): void {
    const ids = { gateway: 'stripe', provider: 'Stripe', id: order, payment: order }
    this.run({ kind: 'payment.session', order, session: { ...ids, amount, isLive: false, status: 'paid' } })
  }

  /** Requests a refund through Stripe, and lets Stripe confirm it. */
  refundAtStripe(order: OrderId, change: Pick<OrderChange, 'amount' | 'lines'> = {}): void {
    this.run({ kind: 'payment.refund', order, reference: `r${this.voter.index}`, ...change })
    const refunds = this.voter.shop.payments
      .get(order)
      .refunds.filter(({ status }) => status === 'requested')
      .map(
        ({ token, amount }) =>
          ({ id: token!, token: token!, amount, status: 'succeeded', failure: null }) as const,
      )
    this.run({ kind: 'payment.refunds', order, payment: order, refunds })
  }

  listStripeRefunds(order: OrderId): number[] {
    return this.voter.shop.payments.get(order).refunds.map(({ amount }) => amount)
  }

  dispute(order: OrderId, status: 'open' | 'lost' | 'won', amount = 5_000): void {
    const disputes = [{ id: 'dispute', payment: order, amount, status, reason: '' }]
    this.run({ kind: 'payment.disputes', order, disputes })
  }

  card(id: OrderId): GiftCard {
    const { shop } = this.voter
    return toGiftCard(shop, shop.giftCards.get(id)!)
  }

  /** Returns the cards that an order has bought, or has got as store credit. */
  listCards(order: OrderId): GiftCard[] {
    return this.voter.shop.giftCards.page({ order, limit: 200 }).items.map(({ id }) => this.card(id))
  }

  /** Returns a card's movements as `reason amount`, oldest first. */
  listMovements(card: OrderId): string[] {
    const { items } = this.voter.shop.giftCards.pageMovements({ card, limit: 200 })
    return items.toReversed().map(({ reason, amount }) => `${reason} ${amount}`)
  }

  listEvents(subject: OrderId): string[] {
    return this.voter.shop.events.after(0, 1_000).flatMap((one) => (one.subject === subject ? one.type : []))
  }

  /** Lets time pass, and does what the primary's job does for cards. */
  attend(waitMs = 0): void {
    const { shop } = this.voter
    this.voter.extraTimeMs += waitMs
    const now = formatInstant(shop.clusterTimeMs() + waitMs + 1_000)
    for (const id of shop.giftCards.listDue(now, 200, []))
      this.run({ kind: 'gift-card.attend', ...toAttendBody(shop, id) })
  }
}
