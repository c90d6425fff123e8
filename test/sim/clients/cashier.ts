import { isDeepStrictEqual } from 'node:util'
import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { publishHistory } from '#node/shop/orders/ledger/published.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { recordDisputes } from '#node/shop/payments/commands.ts'
import type { Dispute } from '#node/shop/payments/payment.ts'
import { toBookedDocument } from '#test/sim/checkers/book-checks.ts'
import type { BookedDocument } from '#test/sim/checkers/books.ts'
import { allOrders, voters } from '#test/sim/checkers/convergence.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import type { OrderId } from '#util/ids.ts'
import type { Client, Outcome } from './client.ts'
import { wasPlaced } from './order-book.ts'
import type { SimShopper } from './shopper.ts'
import { drawTransition } from './transitions.ts'

type SentTransition = {
  readonly order: OrderId
  readonly change: OrderChange
  outcome: Outcome<unknown>['kind']
}

/** A dispute, with the outcome of the report of each status. */
type SentDispute = Pick<Dispute, 'id' | 'amount'> & {
  readonly order: OrderId
  readonly outcomes: Partial<Record<Dispute['status'], Outcome<unknown>['kind']>>
}

/**
 * Acts as payment provider, bank and warehouse: pays, ships, credits, refunds and disputes orders, and checks
 * that each applies once (P2, P21).
 */
export class Cashier {
  /** The invoices and credit notes as they were read during the run. */
  readonly documents: BookedDocument[] = []
  readonly #cluster: Cluster
  readonly #client: Client
  readonly #random: SeededRandom
  readonly #shoppers: readonly SimShopper[]
  readonly #sent: SentTransition[] = []
  readonly #disputes: SentDispute[] = []

  constructor(cluster: Cluster, client: Client, random: SeededRandom, shoppers: readonly SimShopper[]) {
    this.#cluster = cluster
    this.#client = client
    this.#random = random
    this.#shoppers = shoppers
  }

  async run(shouldContinue: () => boolean): Promise<void> {
    const random = this.#random
    while (shouldContinue()) {
      await this.#cluster.sleep(random.between(300, 2_500))
      const placed = this.#shoppers.flatMap(({ orders }) =>
        orders.all.flatMap(({ record }) => (record !== null && wasPlaced(record) ? [record] : [])),
      )
      await this.#refundToCards(placed)
      if (placed.length > 0) await this.#handle(random.pick(placed), shouldContinue)
    }
  }

  /** Refunds a cent of an order that gift cards have paid. Drawn transitions seldom reach one of those. */
  async #refundToCards(placed: readonly OrderRecord[]): Promise<void> {
    const order = placed.find(
      (one) =>
        publishHistory(one).some(({ giftCards }) => giftCards) &&
        !this.#sent.some((sent) => sent.order === one.id),
    )
    if (order !== undefined) await this.send(order.id, { to: 'refunded', amount: 1 })
  }

  /** Sends a few transitions in a row, so that histories grow long enough for refunds in parts. */
  async #handle(order: OrderRecord, shouldContinue: () => boolean): Promise<void> {
    for (let left = 1 + this.#random.below(4); left > 0 && shouldContinue(); left -= 1)
      await this.send(order.id, drawTransition(this.#random, order))
    if (shouldContinue() && this.#random.chance(0.2)) await this.#split(order.id)
    if (shouldContinue() && this.#random.chance(0.15)) await this.#assign(order.id)
    if (shouldContinue() && this.#random.chance(0.3)) await this.readDocuments(order.id)
    if (shouldContinue() && this.#random.chance(0.15)) await this.#reissue(order.id)
    if (shouldContinue() && this.#random.chance(0.15)) await this.dispute(order)
    if (shouldContinue() && this.#random.chance(0.1)) await this.#void(order.id)
  }

  /** Pays an order, and voids that payment. */
  async #void(order: OrderId): Promise<void> {
    const reference = `paid ${this.#sent.length + 1}`
    if (await this.send(order, { to: 'paid' })) await this.send(order, { to: 'payment-voided', reference })
  }

  /**
   * Pays an order and disputes that. Staff go on changing it meanwhile, and the reports may come in any
   * sequence.
   */
  async dispute(order: OrderRecord): Promise<void> {
    const random = this.#random
    if (!(await this.send(order.id, { to: 'paid' }))) return
    const id = `dp_${this.#disputes.length}`
    const amount = 1 + random.below(order.total + 1)
    const sent: SentDispute = { order: order.id, id, amount, outcomes: {} }
    this.#disputes.push(sent)
    const reports = random.pick<Dispute['status'][]>([
      ['open', 'lost'],
      ['lost', 'open'],
      ['open', 'won'],
      ['lost', 'won'],
    ])
    for (const status of reports) {
      const updatedMs = ['open', 'lost', 'won'].indexOf(status)
      const disputes = [{ id, payment: 'pi', amount, status, reason: '', updatedMs }]
      const body = { order: order.id, payment: 'pi', disputes }
      sent.outcomes[status] = 'unknown'
      const { outcome } = await this.#client.callAnyNode((_api, _host, { replica }) =>
        replica.parts.log.submit(recordDisputes, body),
      )
      sent.outcomes[status] = outcome.kind
      this.#client.count(`disputes ${status} ${outcome.kind}`)
      if (random.chance(0.5)) await this.send(order.id, drawTransition(random, order))
    }
    if (random.chance(0.7))
      await this.#client.callAnyNode(({ orders }) => orders.releaseHold(order.id, 'disputed'))
  }

  /** Checks that a lost dispute has taken all its money, once, unless it was won. */
  #checkDisputes(orders: ReadonlyMap<OrderId, OrderRecord>): void {
    for (const { order, id, amount, outcomes } of this.#disputes) {
      const entries = readHistory(orders, order).filter(({ reference }) => reference === id)
      const taken = entries.reduce(
        (total, entry) => total + (entry.status === 'refunded' ? 1 : -1) * entry.amount!,
        0,
      )
      const mayBeTaken = outcomes.won !== 'done' && (outcomes.lost === 'done' || outcomes.lost === 'unknown')
      const mayBeLeft = outcomes.lost !== 'done' || outcomes.won === 'done' || outcomes.won === 'unknown'
      if (!((taken === amount && mayBeTaken) || (taken === 0 && mayBeLeft)))
        this.#cluster.violation(
          `P21: ${id} of ${amount} was ${JSON.stringify(outcomes)}, and has taken ${taken}`,
        )
    }
  }

  /** Ships one unit, and may cancel the first shipment. Drawn transitions seldom come in that order. */
  async #split(order: OrderId): Promise<void> {
    const isSent = await this.send(order, { to: 'shipped', lines: [{ line: 0, quantity: 1 }] })
    if (isSent && this.#random.chance(0.5))
      await this.send(order, { to: 'shipment-cancelled', shipmentNumber: 1 })
  }

  /**
   * Credits a small amount, and then says that it was for a line. Drawn transitions seldom come in that
   * order.
   */
  async #assign(order: OrderId): Promise<void> {
    const amount = 1 + this.#random.below(100)
    if (await this.send(order, { to: 'credited', amount }))
      await this.send(order, {
        to: 'credited',
        lines: [{ line: 0, quantity: 0, amount }],
        alreadyCredited: true,
      })
  }

  /**
   * Has an order's invoice issued anew, twice as by a double click. The second must find the first one's
   * invoice.
   */
  async #reissue(order: OrderId): Promise<void> {
    const { outcome } = await this.#client.callAnyNode(async ({ orders }) => {
      const [number] = await orders.issueInvoice(order, 'Sim')
      return number === undefined
        ? []
        : await Promise.all([1, 2].map(() => orders.reissueInvoice(order, number)))
    })
    this.#client.count(`invoices issued anew ${outcome.kind}`)
    if (outcome.kind === 'done' && new Set(outcome.value).size > 1)
      this.#cluster.violation(`P20: an invoice of ${order} was replaced by ${outcome.value.join(' and ')}`)
  }

  /** Sends a transition, by default with a new reference. Returns true if it was acknowledged. */
  async send(order: OrderId, transition: OrderChange): Promise<boolean> {
    const change = { reference: `${transition.to} ${this.#sent.length + 1}`, ...transition }
    const sent: SentTransition = { order, change, outcome: 'unknown' }
    this.#sent.push(sent)
    sent.outcome = (await this.#client.callAnyNode((api) => api.orders.change(order, change))).outcome.kind
    this.#client.count(`orders ${change.to} ${sent.outcome}`)
    this.#cluster.note(`${order} ${JSON.stringify(change)}: ${sent.outcome}`)
    return sent.outcome === 'done'
  }

  /** Issues an order's invoice unless it has one, and reads all its documents. */
  async readDocuments(order: OrderId): Promise<void> {
    const { outcome } = await this.#client.callAnyNode(async ({ orders, invoices }) => {
      const numbers = await orders.issueInvoice(order, 'Sim')
      return await Promise.all(numbers.map((number) => invoices.get(number)))
    })
    for (const invoice of outcome.kind === 'done' ? outcome.value : [])
      if (invoice === null)
        this.#cluster.violation(`P20: a document of ${order} was issued, and is not found`)
      else this.documents.push(toBookedDocument(invoice))
  }

  /**
   * Checks the order histories after healing: acknowledged transitions appear once, refused or unsent ones
   * never.
   */
  check(): void {
    const [first] = voters(this.#cluster.incarnations())
    if (first === undefined) return
    const orders = allOrders(first.incarnation)
    for (const { order, change, outcome } of this.#sent) {
      const { to, reference, amount, restock } = change
      const history = readHistory(orders, order)
      const entries = history.filter((entry) => entry.status.endsWith(to) && entry.reference === reference)
      // Canceling a canceled shipment succeeds without an entry.
      const isRepeat =
        outcome === 'done' &&
        history.some(
          (entry) =>
            entry.status === to &&
            entry.shipment !== undefined &&
            entry.shipment === change.shipmentNumber &&
            entry.reference !== reference,
        )
      const count = entries.length + Number(isRepeat)
      const isRight = outcome === 'unknown' ? count <= 1 : count === (outcome === 'done' ? 1 : 0)
      if (!isRight)
        this.#cluster.violation(`P2: ${reference} of ${order} was ${outcome}, and is there ${count} times`)
      if (
        to === 'shipped' &&
        change.lines !== undefined &&
        entries.some(({ lines }) => !isDeepStrictEqual(lines, change.lines))
      )
        this.#cluster.violation(`P25: ${JSON.stringify(change)} is recorded as ${JSON.stringify(entries)}`)
      const movesAmount = amount !== undefined && to !== 'credited'
      for (const entry of entries)
        if (entry.restock !== restock || (movesAmount && entry.amount !== amount))
          this.#cluster.violation(`P19: ${JSON.stringify(change)} is recorded as ${JSON.stringify(entry)}`)
    }
    this.#checkDisputes(orders)
    const references = new Set([
      ...this.#sent.map(({ change }) => change.reference),
      ...this.#disputes.map(({ id }) => id),
    ])
    for (const id of orders.keys())
      for (const { status, reference, exchange, giftCards } of readHistory(orders, id))
        if (
          ['paid', 'refunded', 'credited'].includes(status) &&
          // The till checks the entries of gift cards.
          (exchange ?? giftCards) === undefined &&
          !references.has(reference)
        )
          this.#cluster.violation(`P2: ${id} is ${status} without a request`)
  }
}

/** Returns an order's history as the API has it. It is empty if there is no such order. */
function readHistory(orders: ReadonlyMap<OrderId, OrderRecord>, id: OrderId) {
  return orders.has(id) ? publishHistory(orders.get(id)!) : []
}
