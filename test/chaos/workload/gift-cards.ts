/** Two shoppers and a till, who compete for one small gift card until it is empty, and then for the next. */

import { allPages, noteStuck, readPlacedOrders } from '#test/chaos/final.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { toCardOrder, type CardBooks } from '#test/sim/checkers/cards.ts'
import { staple, type Buyers } from './buyers.ts'
import type { OperationResult } from './client.ts'
import { toMoney } from './responses.ts'
import type { StaffOptions } from './store-manager.ts'

const path = '/api/admin/gift-cards'
const holdersCount = 2
/** In cents. A card lasts for about ten payments, and each is less than the price of the staple. */
const cardAmount = 500
const paymentMax = 100
const thinkMinMs = 600
const thinkMaxMs = 2_000
const timeoutMs = 3_000

type Money = { amount: number }
type Card = { readonly id: string; readonly code: string }

/** Issues, spends and finally reads gift cards. */
export class CardHolders {
  readonly #options: StaffOptions
  readonly #buyers: Buyers
  readonly #debits: CardBooks['debits'][number][] = []
  #card!: Card
  #requests = 0

  constructor(options: StaffOptions, buyers: Buyers) {
    this.#options = options
    this.#buyers = buyers
  }

  /** Allows cards, and issues the first. Call it before the faults begin. */
  async open(): Promise<void> {
    await this.#options.cluster.administer('/api/admin/gift-card-settings', {
      method: 'PUT',
      headers: { 'if-match': '*' },
      json: { isMultiPurpose: true },
    })
    // The request may go to a node that does not have the setting yet.
    await until('a gift card is issued', () => this.#issue())
  }

  async work(): Promise<void> {
    const { client, random, isOver } = this.#options
    const repeat = async (act: () => Promise<unknown>): Promise<void> => {
      while (!isOver()) {
        await act()
        await client.pace.pause(random.between(thinkMinMs, thinkMaxMs))
      }
    }
    const keepOrdering = async (): Promise<void> => {
      const holder = await this.#buyers.prepare()
      await repeat(async () => {
        const giftCards = [{ code: this.#card.code, amount: this.#drawAmount() }]
        const order = await holder.checkOut(undefined, { giftCards })
        if (order === null) return
        if (random.chance(0.3)) await holder.cancel(order.id)
        await holder.addToCart(staple.sku, 1)
      })
    }
    await Promise.all([repeat(() => this.#debit()), ...Array.from({ length: holdersCount }, keepOrdering)])
  }

  #drawAmount() {
    return toMoney(1 + this.#options.random.below(paymentMax))
  }

  async #issue(): Promise<boolean> {
    const json = { reference: `card-${(this.#requests += 1)}`, amount: toMoney(cardAmount) }
    const { outcome, response } = await this.#send(path, json)
    if (outcome === 'ok') this.#card = response.json as Card
    return outcome === 'ok'
  }

  /** Debits the card, sometimes at two nodes at once, and replaces a card that has too little. */
  async #debit(): Promise<void> {
    const json = { reference: `receipt-${(this.#requests += 1)}`, amount: this.#drawAmount() }
    const send = () => this.#send(`${path}/${this.#card.id}/debits`, json)
    const results = await Promise.all(this.#options.random.chance(0.3) ? [send(), send()] : [send()])
    const outcomes = new Set(results.map(({ outcome }) => outcome))
    const isDone = outcomes.has('ok') || (outcomes.has('unknown') ? null : false)
    this.#debits.push({ reference: json.reference, isDone })
    if (results.some(({ attempt }) => attempt.problem === 'gift-card-changed')) await this.#issue()
  }

  async #send(to: string, json: object): Promise<OperationResult> {
    const { client, cluster, patience } = this.#options
    return await client.operate({
      process: 'till',
      kind: 'card.change',
      path: to,
      request: { method: 'POST', json, token: cluster.adminToken, timeoutMs: timeoutMs * patience },
      input: { what: `${to} ${JSON.stringify(json)}` },
      reading: 'nothing',
      insists: true,
    })
  }

  async #read(): Promise<CardBooks> {
    const { cluster } = this.#options
    const list = <Item>(from: string) => allPages<Item>(cluster, cluster.hosts[0]!, `${from}?`)
    const cards = []
    for (const { id, balance } of await list<{ id: string; balance: Money }>(path)) {
      const movements = await list<{ reason: string; amount: Money }>(`${path}/${id}/movements`)
      const oldestFirst = movements.toReversed().map((one) => ({ ...one, amount: one.amount.amount }))
      cards.push({ id, balance: balance.amount, movements: oldestFirst })
    }
    const orders = (await readPlacedOrders(cluster)).map(({ id, history }) => {
      const entries = history.map(({ status, giftCards }) => ({
        status,
        giftCards: giftCards?.map(({ amount }) => amount),
      }))
      return toCardOrder({ id, history: entries })
    })
    return { cards, orders, debits: this.#debits }
  }

  /** Records the cards, their movements, and what the orders say about them. Call it after `recordEnd`. */
  async record(): Promise<void> {
    const { cluster } = this.#options
    const { recorder } = cluster
    await noteStuck(cluster, async () => {
      recorder.add({ type: 'final', of: 'cards', record: await this.#read(), atMs: recorder.nowMs() })
    })
  }
}
