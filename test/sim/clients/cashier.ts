/** A payment program and a warehouse in one: it tells the shop what was paid, shipped and refunded, until it has an answer (P2). */
import type { OrderChange } from '../../../node/orders/order.ts'
import type { OrderId } from '../../../node/kit/ids.ts'
import { allOrders, voters } from '../checkers/settled.ts'
import type { Cluster } from '../machines/cluster.ts'
import type { SeededRandom } from '../machines/random.ts'
import type { Client, Outcome } from './client.ts'
import { wasPlaced } from './order-book.ts'
import type { SimShopper } from './shopper.ts'

type Told = {
  readonly order: OrderId
  readonly to: OrderChange['to']
  readonly reference: string
  readonly outcome: Outcome<unknown>['kind']
}

/** Most are paid, and some twice or back. */
const steps = ['paid', 'paid', 'paid', 'shipped', 'shipped', 'refunded'] as const

export class Cashier {
  readonly #cluster: Cluster
  readonly #client: Client
  readonly #random: SeededRandom
  readonly #shoppers: readonly SimShopper[]
  readonly #told: Told[] = []

  constructor(cluster: Cluster, client: Client, random: SeededRandom, shoppers: readonly SimShopper[]) {
    this.#cluster = cluster
    this.#client = client
    this.#random = random
    this.#shoppers = shoppers
  }

  async live(goesOn: () => boolean): Promise<void> {
    while (goesOn()) {
      await this.#cluster.sleep(this.#random.between(300, 2_500))
      const placed = this.#shoppers.flatMap(({ orders }) =>
        orders.all.flatMap(({ id, record }) => (id !== null && record && wasPlaced(record) ? [id] : [])),
      )
      if (placed.length > 0) await this.#tell(this.#random.pick(placed), this.#random.pick(steps))
    }
  }

  async #tell(order: OrderId, to: OrderChange['to']): Promise<void> {
    const reference = `${to} ${this.#told.length + 1}`
    const { outcome } = await this.#client.anywhere((api) => api.orders.change(order, { to, reference }))
    this.#client.count(`orders ${to} ${outcome.kind}`)
    this.#cluster.note(`${order} ${reference}: ${outcome.kind}`)
    this.#told.push({ order, to, reference, outcome: outcome.kind })
  }

  /** When everything has healed: what was answered is there once, what was refused is not, and nothing else is. */
  check(): void {
    const [first] = voters(this.#cluster.lives())
    if (first === undefined) return
    const orders = allOrders(first.life)
    for (const { order, to, reference, outcome } of this.#told) {
      const history = orders.get(order)?.history ?? []
      const count = history.filter((entry) => entry.status === to && entry.reference === reference).length
      const isRight = outcome === 'unknown' ? count <= 1 : count === (outcome === 'done' ? 1 : 0)
      if (!isRight)
        this.#cluster.violation(`P2: ${reference} of ${order} was ${outcome}, and is there ${count} times`)
    }
    const references = new Set(this.#told.map(({ reference }) => reference))
    for (const { id, history } of orders.values())
      for (const { status, reference } of history)
        if ((status === 'paid' || status === 'refunded') && !references.has(reference ?? ''))
          this.#cluster.violation(`P2: nobody told that ${id} is ${status}`)
  }
}
