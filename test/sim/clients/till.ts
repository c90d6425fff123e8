import { hash } from 'node:crypto'
import type { CardPayment } from '#crdt/types.ts'
import { giftCardsModule } from '#features/gift-cards/node/module.ts'
import { publishHistory } from '#node/shop/orders/ledger/published.ts'
import { checkCards, toCardOrder } from '#test/sim/checkers/cards.ts'
import { allOrders, voters } from '#test/sim/checkers/convergence.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import type { OrderId } from '#util/ids.ts'
import type { Client } from './client.ts'

const cardsOf = (api: Host['api']) => api.servicesOf(giftCardsModule).giftCards
const everything = { limit: 10_000 }

/** Sells and debits gift cards in a store. All shoppers share its cards, and so compete for them (P32). */
export class Till {
  readonly #cluster: Cluster
  readonly #client: Client
  readonly #random: SeededRandom
  /** The cards, with the balance that a shopper has last seen. */
  readonly #cards: { readonly id: OrderId; readonly hash: string; balance: number }[] = []
  readonly #debits: { readonly reference: string; isDone: boolean | null }[] = []
  #sales = 0

  constructor(cluster: Cluster, client: Client, random: SeededRandom) {
    this.#cluster = cluster
    this.#client = client
    this.#random = random
  }

  async run(shouldContinue: () => boolean): Promise<void> {
    while (shouldContinue()) {
      if (this.#cards.length === 0 || this.#random.chance(0.25)) await this.#sell()
      else await this.#debit()
      await this.#cluster.sleep(this.#random.between(1_000, 5_000))
    }
  }

  async #sell(): Promise<void> {
    const reference = `card ${(this.#sales += 1)}`
    const code = { hash: hash('sha256', reference), last4: '' }
    const amount = 500 + this.#random.below(10_000)
    const { outcome } = await this.#client.callAnyNode((api) =>
      cardsOf(api).issue({
        origin: 'sold',
        cards: [{ reference, amount, currency: api.currency.own().code, code }],
      }),
    )
    if (outcome.kind === 'done')
      this.#cards.push({ id: outcome.value[0]!.id, hash: code.hash, balance: amount })
  }

  async #debit(): Promise<void> {
    const { id } = this.#random.pick(this.#cards.slice(-2))
    const debit = { reference: `receipt ${this.#debits.length}`, isDone: null as boolean | null }
    this.#debits.push(debit)
    const move = {
      id,
      reason: 'spent',
      amount: -1 - this.#random.below(2_000),
      reference: debit.reference,
    } as const
    const { outcome } = await this.#client.callAnyNode((api) => cardsOf(api).move(move))
    debit.isDone = outcome.kind === 'unknown' ? null : outcome.kind === 'done'
    this.#client.count(`till debits ${outcome.kind}`)
  }

  /** Returns the cards with which a shopper pays a total, if any. Half of the balances are outdated. */
  async drawPayments(total: number): Promise<CardPayment[] | undefined> {
    const random = this.#random
    if (!random.chance(0.8)) return undefined
    const payments: CardPayment[] = []
    let left = total
    for (const card of this.#cards.slice(-1 - random.below(2))) {
      const found =
        random.chance(0.5) && (await this.#client.callAnyNode((api) => cardsOf(api).find(card.hash)))
      if (found && found.outcome.kind === 'done') card.balance = found.outcome.value?.balance ?? 0
      const amount = Math.min(left, card.balance)
      if (amount > 0) payments.push({ hash: card.hash, amount })
      left -= amount
    }
    return payments.length === 0 ? undefined : payments
  }

  /** Checks the cards of every voter of a healed cluster. */
  check(): void {
    const cluster = this.#cluster
    for (const { incarnation } of voters(cluster.incarnations())) {
      const { giftCards } = incarnation.stores.shop
      const cards = giftCards.page(everything).items.map(({ id, balance }) => {
        return {
          id,
          balance,
          movements: giftCards.pageMovements({ card: id, ...everything }).items.toReversed(),
        }
      })
      const orders = [...allOrders(incarnation).values()].map((order) =>
        toCardOrder({ id: order.id, history: publishHistory(order) }),
      )
      for (const text of checkCards({ cards, orders, debits: this.#debits }))
        cluster.violation(`P32: ${text}`)
      if (orders.some(({ paid }) => paid > 0)) cluster.count('orders paid by gift card')
      if (orders.some(({ refunded }) => refunded > 0)) cluster.count('refunds to gift cards')
    }
  }
}
