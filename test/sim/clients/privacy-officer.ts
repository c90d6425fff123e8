/** Erases the personal data of random orders during faults. */

import { listUnfinishedBusiness } from '#node/shop/orders/unfinished-business.ts'
import { allOrders, voters } from '#test/sim/checkers/convergence.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import type { OrderId } from '#util/ids.ts'
import type { Client } from './client.ts'
import type { SimShopper } from './shopper.ts'

export class PrivacyOfficer {
  readonly #cluster: Cluster
  readonly #client: Client
  readonly #random: SeededRandom
  readonly #shoppers: readonly SimShopper[]
  readonly #tried = new Set<OrderId>()
  readonly #erased = new Set<OrderId>()
  /** The orders that had no dispute when their erasure was requested. */
  readonly #undisputed = new Set<OrderId>()

  constructor(cluster: Cluster, client: Client, random: SeededRandom, shoppers: readonly SimShopper[]) {
    this.#cluster = cluster
    this.#client = client
    this.#random = random
    this.#shoppers = shoppers
  }

  async run(shouldContinue: () => boolean): Promise<void> {
    while (shouldContinue()) {
      await this.#cluster.sleep(this.#random.between(3_000, 9_000))
      const orders = this.#decidedOrders()
      if (orders.length === 0) continue
      const { id, email } = this.#random.pick(orders)
      this.#tried.add(id)
      if (!this.#isDisputed(id)) this.#undisputed.add(id)
      const { outcome } = await this.#client.callAnyNode((api) => api.erasures.erase(email))
      this.#client.count(`erasures ${outcome.kind}`)
      if (outcome.kind === 'done') this.#erased.add(id)
    }
  }

  #isDisputed(id: OrderId): boolean {
    return voters(this.#cluster.incarnations()).some(({ incarnation }) =>
      incarnation.stores.shop.orders.get(id)?.holds?.includes('disputed'),
    )
  }

  /** Returns the decided orders that have a contact. Each has a unique email. */
  #decidedOrders(): { id: OrderId; email: string }[] {
    return this.#shoppers.flatMap(({ orders }) =>
      orders.all.flatMap(({ id, decided, request: { contact } }) =>
        id !== null && decided && contact?.email !== undefined ? [{ id, email: contact.email }] : [],
      ),
    )
  }

  /**
   * Checks after healing that an erased order keeps its contact only while it has unfinished business, and
   * that no other order lost it.
   */
  check(): void {
    const [first] = voters(this.#cluster.incarnations())
    if (first === undefined) return
    const orders = allOrders(first.incarnation)
    for (const { id } of this.#decidedOrders()) {
      const order = orders.get(id)
      // An order that was canceled before it reached the log never had a contact.
      if (order === undefined || order.bodyHash === '') continue
      const state = order.contact === undefined ? 'erased' : (order.erasure ?? 'kept')
      const business = listUnfinishedBusiness(first.incarnation.stores.shop, order)
      // Money can move after the erasure, such as a payment for a canceled order or a chargeback. A dispute can
      // begin after it too.
      const mayBeErased = business.every(
        (one) => one === 'refund' || one === 'payment' || (one === 'dispute' && this.#undisputed.has(id)),
      )
      const isRight = {
        kept: !this.#erased.has(id),
        pending: this.#tried.has(id) && business.length > 0,
        // Most refusals are stored without a contact.
        erased: order.status === 'refused' || (this.#tried.has(id) && mayBeErased),
      }[state]
      if (!isRight)
        this.#cluster.violation(`P10: the contact of ${id}, which is ${order.status}, is ${state}`)
    }
  }
}
