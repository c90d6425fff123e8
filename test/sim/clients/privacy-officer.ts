/** Staff who erase the recipients of orders while everything goes wrong. */
import type { OrderId } from '../../../node/kit/ids.ts'
import { isClosed } from '../../../node/orders/order.ts'
import { allOrders, voters } from '../checkers/settled.ts'
import type { Cluster } from '../machines/cluster.ts'
import type { SeededRandom } from '../machines/random.ts'
import type { Client } from './client.ts'
import type { SimShopper } from './shopper.ts'

export class PrivacyOfficer {
  readonly #cluster: Cluster
  readonly #client: Client
  readonly #random: SeededRandom
  readonly #shoppers: readonly SimShopper[]
  readonly #tried = new Set<OrderId>()
  readonly #erased = new Set<OrderId>()

  constructor(cluster: Cluster, client: Client, random: SeededRandom, shoppers: readonly SimShopper[]) {
    this.#cluster = cluster
    this.#client = client
    this.#random = random
    this.#shoppers = shoppers
  }

  async live(goesOn: () => boolean): Promise<void> {
    while (goesOn()) {
      await this.#cluster.sleep(this.#random.between(3_000, 9_000))
      const orders = this.#decidedOrders()
      if (orders.length === 0) continue
      const { id, email } = this.#random.pick(orders)
      this.#tried.add(id)
      const { outcome } = await this.#client.anywhere((api) => api.erasures.erase(email))
      this.#client.count(`erasures ${outcome.kind}`)
      if (outcome.kind === 'done') this.#erased.add(id)
    }
  }

  /** Each order with a contact has an address of its own. */
  #decidedOrders(): { id: OrderId; email: string }[] {
    return this.#shoppers.flatMap(({ orders }) =>
      orders.all.flatMap(({ id, decided, request: { contact } }) =>
        id !== null && decided && contact?.email !== undefined ? [{ id, email: contact.email }] : [],
      ),
    )
  }

  /** When everything has healed: an erased order has its contact exactly while it is open, and no other has lost it. */
  check(): void {
    const [first] = voters(this.#cluster.lives())
    if (first === undefined) return
    const orders = allOrders(first.life)
    for (const { id } of this.#decidedOrders()) {
      const order = orders.get(id)
      // An order that was cancelled before the log saw it never had a contact.
      if (order === undefined || order.bodyHash === '') continue
      const state = order.contact === undefined ? 'erased' : (order.erasure ?? 'kept')
      // A payment after the cancellation opens an erased order again.
      const mayBeErased = isClosed(order) || order.payment === 'refund-due'
      const isRight = {
        kept: !this.#erased.has(id),
        pending: this.#tried.has(id) && !isClosed(order),
        // Most refusals are stored without a contact.
        erased: order.status === 'refused' || (this.#tried.has(id) && mayBeErased),
      }[state]
      if (!isRight)
        this.#cluster.violation(`P10: the contact of ${id}, which is ${order.status}, is ${state}`)
    }
  }
}
