import assert from 'node:assert/strict'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { buyerContact, invoicingSettings } from '#test/fixtures/invoices.ts'
import { checkCredit } from '#test/sim/checkers/credit.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import type { OrderId, UserId, VariantId } from '#util/ids.ts'
import type { Client } from './client.ts'

const email = 'dealer@sim.test'

/** A member who orders on invoice from several devices, and pays or cancels now and then (P33). */
export class Dealer {
  readonly #cluster: Cluster
  readonly #client: Client
  readonly #random: SeededRandom
  readonly #unsettled: OrderId[] = []
  #user = '' as UserId
  #limit = 0
  #keys = 0

  constructor(cluster: Cluster, client: Client, random: SeededRandom) {
    this.#cluster = cluster
    this.#client = client
    this.#random = random
  }

  /** Sets the shop and the account up. The cluster must be healthy. */
  async join(creditLimit: number): Promise<void> {
    this.#limit = creditLimit
    const { outcome } = await this.#client.callAnyNode(async (api) => {
      await api.quotes.configure({ ...invoicingSettings, shippingRates: [] }, api.quotes.settings().revision)
      const method = { enabled: true, instructions: 'Loom Bank' }
      await api.payments.configure({ bankTransfer: method, onDelivery: method }, null)
      await api.groups.put({ id: 'trade', name: 'Trade', creditLimit })
      await api.groups.addMembers('trade', [email])
      const { user } = await api.users.register({ email, password: 'correct horse' })
      await api.customers.verifyEmail(user.id, 0)
      return user.id
    })
    assert(outcome.kind === 'done', 'the dealer could not join')
    this.#user = outcome.value
  }

  /** Adds units to the cart, and orders it on invoice. Returns the order, unless there was no response. */
  async order(variant: VariantId, quantity: number): Promise<OrderRecord | null> {
    const user = this.#user
    const key = `dealer-${(this.#keys += 1)}`
    await this.#client.callHome(user, (api) =>
      api.carts.change(user, { kind: 'add', variant, quantity }, key),
    )
    // Each order names another address, which must not give the dealer another limit.
    const contact = { ...buyerContact, email: `${key}@sim.test` }
    const request = { key, hash: '*', contact, isOnInvoice: true } as const
    const { outcome } = await this.#client.callHome(user, (api) => api.orders.place(user, request))
    if (outcome.kind !== 'done') return null
    const { order } = outcome.value
    if (order.status !== 'refused') this.#unsettled.push(order.id)
    else await this.#client.callHome(user, (api) => api.carts.change(user, { kind: 'clear' }, `${key}-clear`))
    return order
  }

  /** Orders from one device while `shouldContinue` returns true. */
  async runDevice(variant: VariantId, shouldContinue: () => boolean): Promise<void> {
    while (shouldContinue()) {
      await this.order(variant, 1 + this.#random.below(3))
      await this.#cluster.sleep(this.#random.between(100, 1_500))
    }
  }

  /** Pays or cancels the oldest order at intervals. That is slower than the devices order, so the limit is tight. */
  async runPayments(shouldContinue: () => boolean): Promise<void> {
    while (shouldContinue()) {
      await this.#cluster.sleep(this.#random.between(2_000, 4_000))
      const id = this.#unsettled.shift()
      if (id === undefined) continue
      const change = { to: this.#random.pick(['paid', 'cancelled'] as const), reference: id }
      const { outcome } = await this.#client.callAnyNode((api) => api.orders.change(id, change))
      if (outcome.kind !== 'done') this.#unsettled.push(id)
    }
  }

  /** Checks what each running node has applied. Only a new order raises the debt, so this holds at any time. */
  check(): void {
    for (const { host, incarnation } of this.#cluster.incarnations())
      for (const text of checkCredit(incarnation, this.#user, this.#limit))
        this.#cluster.violation(`P33: at ${host.name}, ${text}`)
  }
}
