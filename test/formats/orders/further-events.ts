/**
 * What can happen to an order besides the events of the ledger's model. These events ignore the order's
 * state, so the release refuses many of their commands. The model does not follow them, so they come last in
 * a story.
 */

import type { SeededRandom } from '#test/sim/machines/random.ts'
import { released, type Command, type Order, type Shop } from './released-code.ts'

/** One further event of one order. */
export class FurtherEvent {
  readonly #shop: Shop
  readonly #random: SeededRandom
  readonly #order: Order
  /** A reference that no other event has. */
  readonly #key: string
  readonly #amount: number
  readonly #lines: { line: number; quantity: number }[]

  constructor(shop: Shop, random: SeededRandom, id: string) {
    this.#shop = shop
    this.#random = random
    this.#order = shop.get(id)
    this.#key = `f${shop.voter.index}`
    this.#amount = 1 + random.below(3_000)
    this.#lines = [{ line: random.below(this.#order.lines.length), quantity: 1 }]
  }

  /** Draws the event, and runs its commands. */
  happen(hasCards: boolean): void {
    const events = [...this.#listMoney(), ...this.#listGoods(), ...this.#listOthers()]
    if (hasCards) events.push(...this.#listCards())
    this.#random.pick(events)()
  }

  #run({ kind, ...fields }: Command): boolean {
    return this.#shop.voter.run({ kind, order: this.#order.id, ...fields }).result.ok
  }

  #change(to: string, fields: object = {}): boolean {
    return this.#run({ kind: 'order.transition', to, reference: this.#key, ...fields })
  }

  /** Voids the order's latest event of one of these kinds. */
  #void(...kinds: string[]): boolean {
    const event = released
      .listEvents(this.#shop.get(this.#order.id))
      .findLast(({ kind }) => kinds.includes(kind))
    return event !== undefined && this.#change('voided', { entry: event.index })
  }

  #reportSession(status: string, fields: object = {}): boolean {
    const [id, amount] = [this.#key, Math.max(this.#shop.balance(this.#order.id), this.#amount)]
    const session = { gateway: 'stripe', provider: 'Stripe', id, payment: id, amount, isLive: false, status }
    return this.#run({ kind: 'payment.session', session: { ...session, ...fields } })
  }

  /** Pays at Stripe, and requests a refund, for which Stripe then reports these states. */
  #refundAtStripe(...statuses: string[]): void {
    const payment = this.#key
    this.#reportSession('paid')
    const refunded = this.#random.pick([{ amount: this.#amount }, { lines: this.#lines }])
    if (!this.#run({ kind: 'payment.refund', reference: `${payment}r`, ...refunded })) return
    const { token, amount } = this.#shop.voter.shop.payments.get(this.#order.id).refunds.at(-1) ?? {}
    for (const status of token ? statuses : []) {
      const refund = {
        id: `${payment}r`,
        token,
        amount,
        status,
        failure: status === 'failed' ? 'closed' : null,
      }
      this.#run({ kind: 'payment.refunds', payment, refunds: [refund] })
    }
  }

  #listMoney(): (() => unknown)[] {
    const [random, amount, lines] = [this.#random, this.#amount, this.#lines]
    const dispute = { id: this.#key, payment: this.#key, amount, status: 'open', reason: '' }
    return [
      () => this.#change('paid'),
      // The bank takes back what the shop has refunded already.
      () =>
        this.#change('refunded', { reference: `${this.#key}r` }) && this.#change('charged-back', { amount }),
      () => this.#change('refunded', random.pick([{}, { restock: true }, { amount }])),
      () => this.#change('refunded', { lines, ...random.pick([{ shipping: true }, { fee: 100 }]) }),
      () =>
        this.#change('credited', random.pick([{ shippingAmount: 100 }, { lines, alreadyCredited: true }])),
      () =>
        this.#change('refunded', { amount }) &&
        this.#change('refund-voided', { keepsCredit: amount % 2 === 0 }),
      () => this.#change('charged-back', { amount }) && this.#change('refund-voided'),
      () => {
        this.#change('shipped', { ignoreHolds: true, reference: `${this.#key}s` })
        if (this.#change('written-off') && random.chance(0.7)) this.#void('written-off')
      },
      () => this.#void('credited', 'exchanged'),
      () =>
        this.#reportSession('processing', { turn: 'provider' }) &&
        random.chance(0.8) &&
        this.#reportSession('failed'),
      () => this.#reportSession('paid') && this.#run({ kind: 'payment.disputes', disputes: [dispute] }),
      () => this.#refundAtStripe(random.pick(['succeeded', 'pending'])),
      () => {
        this.#refundAtStripe()
        this.#run({ kind: 'payment.refund-withdraw', by: 'Zoë' })
      },
      () => this.#refundAtStripe('pending', 'failed'),
      () => this.#refundAtStripe('succeeded', 'failed'),
      () =>
        this.#run({
          kind: 'order.set-payment-method',
          paymentMethod: random.pick(['bank-transfer', 'on-delivery']),
        }),
    ]
  }

  #listGoods(): (() => unknown)[] {
    const [random, lines] = [this.#random, this.#lines]
    const shipment = { carrier: 'DHL', tracking: `T-${this.#key}` }
    const ship = (): boolean => this.#change('shipped', { ignoreHolds: true, reference: `${this.#key}s` })
    const countShipments = (): number =>
      released.listEvents(this.#shop.get(this.#order.id)).filter(({ kind }) => kind.endsWith('shipped'))
        .length
    return [
      () => this.#change('shipped', { shipment, ignoreHolds: true }),
      () => this.#change('shipped', { shipment, shipmentNumber: 1 }),
      () => this.#change('shipment-cancelled', { shipmentNumber: 1 + random.below(2) }),
      () => {
        // The second parcel has the first one's unit again, and all units that were left to ship.
        const { lines: ordered } = this.#order
        this.#change('shipped', { lines, ignoreHolds: true, reference: `${this.#key}s` })
        const all = ordered.map(({ quantity }, line) => ({ line, quantity }))
        if (this.#change('shipped', { hasLeft: true, lines: all }) && random.chance(0.7))
          this.#change('shipment-cancelled', { shipmentNumber: countShipments(), onlyOvershipped: true })
      },
      () => {
        ship()
        const entry = this.#shop.get(this.#order.id).history.length
        if (!this.#change('credited', { lines, awaitsReturn: true })) return
        if (this.#change(random.pick(['return-received', 'return-waived']), { entry }))
          this.#void('return-received', 'return-waived')
      },
      () => {
        ship()
        const items = [{ ...lines[0], reason: 'too-small' }]
        if (this.#run({ kind: 'withdrawal.request-return', ...this.#toStatement(), items, days: 30 }))
          if (random.chance(0.5)) this.#change('refunded', { lines, isReturn: true, restock: true })
      },
      () => this.#run({ kind: 'order.pack', orders: [this.#order.id] }),
      () => this.#change('cancelled', { user: this.#order.user }),
    ]
  }

  #toStatement(): object {
    const { name, email } = released.buyerContact
    const id = released.orderId(100_000 + this.#shop.voter.index)
    return { id, statement: { name, email, order: this.#order.id }, emailKey: email }
  }

  #listOthers(): (() => unknown)[] {
    const contact = { ...released.buyerContact, address: 'Ringstraße 2' }
    const invoice = this.#shop.listDocuments(this.#order.id).at(-1)?.number ?? ''
    return [
      () => this.#run({ kind: 'order.correct', contact, ignoreShippingRates: true }),
      () => this.#run({ kind: 'order.invoice', shopName: 'Basar' }),
      () => this.#run({ kind: 'order.reissue-invoice', invoice }),
      () => this.#run({ kind: 'withdrawal.receive', ...this.#toStatement(), account: null, periodDays: 14 }),
      () => this.#run({ kind: 'orders.erase', orders: [this.#order.id] }),
    ]
  }

  #listCards(): (() => unknown)[] {
    return [
      () => this.#change('refunded', { isStoreCredit: true, lines: this.#lines }),
      () => this.#change('refunded', { isStoreCredit: true, amount: this.#amount }),
      () =>
        payWithCard(this.#shop, this.#order.id, this.#amount) &&
        this.#run({ kind: 'order.invoice', shopName: 'Basar' }),
    ]
  }
}

/** Pays up to `amount` of an order with a new gift card. Returns whether the order has taken the card. */
export function payWithCard(shop: Shop, order: string, amount: number): boolean {
  if (shop.balance(order) <= 0) return false
  const hash = released.toHash(released.issueCard(shop, amount, shop.get(order).currency))
  return shop.voter.run({ kind: 'gift-card.pay', order, hash }).result.ok
}
