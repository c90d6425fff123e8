import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { publishHistory } from '#node/shop/orders/ledger/published.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRequest } from '#node/shop/orders/requests.ts'
import type { GatewayPort } from '#node/shop/payments/port.ts'
import { initialCheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { openGateway } from '#test/fixtures/gateways.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Event } from '#test/fixtures/stripe/account.ts'
import { StripeConnection, toWebhook } from '#test/fixtures/stripe/connection.ts'
import { Customer } from '#test/node/shop/orders/customer.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { wallStartMs } from '#test/sim/machines/scheduler.ts'
import type { OrderId } from '#util/ids.ts'

/** The page of every session in these tests. */
export const page = {
  title: 'Order',
  email: 'ada@example.com',
  recipient: null,
  locale: 'en',
  paidUrl: 'https://shop.example/paid',
  unpaidUrl: 'https://shop.example/unpaid',
}

/** A cluster with Stripe, and one order of two lamps for 2,000 that must be paid in an hour. */
export class StripeShop extends StripeConnection {
  cluster!: SimulatedCluster
  id!: OrderId
  /** The gateways besides Stripe. */
  others: readonly GatewayPort[] = []

  /**
   * Starts one node, or with `hasOwnVoters` a non-voter and three voters. Four nodes take several times as
   * long, so use them only for a rule that involves more than one node.
   */
  async start({ hasOwnVoters = false } = {}): Promise<this> {
    await this.gateway.load()
    this.account.nowMs = () => wallStartMs + (this.cluster?.scheduler.nowMs ?? 0)
    this.cluster = await stockedCluster(1, {
      hasOwnVoters,
      stripe: this.gateway,
      gateways: this.others,
    })
    await this.cluster.run(this.node.api.quotes.configure({ ...initialCheckoutSettings, payWithinHours: 1 }))
    this.id = await this.place()
    return this
  }

  async backUp(): Promise<Buffer> {
    return await this.cluster.run(takeBackup(this.cluster.primary!))
  }

  /**
   * Replaces the cluster with one node that is restored from a backup. The account at Stripe stays as it is.
   */
  async restore(file: Buffer): Promise<void> {
    for (const host of this.cluster.up) host.kill()
    this.cluster = await restoredCluster(file, { nodes: 1, stripe: this.gateway, gateways: this.others })
  }

  /** Ends the review after a restore. */
  async release(): Promise<void> {
    await this.cluster.run(this.node.api.review.finish({ issueDocuments: false, notify: false }))
  }

  /** Returns the ids of the orders under "To ship". */
  async listToShip(): Promise<OrderId[]> {
    const query = { open: 'to-ship', limit: 10 } as const
    return (await this.cluster.run(this.node.api.orders.list(query))).items.map(({ id }) => id)
  }

  /** The node that takes all requests. With `hasOwnVoters`, this node is the non-voter. */
  get node(): Host {
    return this.cluster.hosts[0]!
  }

  /** The order, as the most advanced running voter has it. */
  get order(): OrderRecord {
    const orders = this.cluster.up.flatMap(({ stores }) => stores.shop.orders.get(this.id) ?? [])
    return orders.toSorted((one, other) => other.history.length - one.history.length)[0]!
  }

  /** The history after the order was placed, as `status amount`. */
  get steps(): string[] {
    return publishHistory(this.order)
      .slice(2)
      .map(({ status, amount = '' }) => `${status} ${amount}`.trim())
  }

  async place(more: Partial<OrderRequest> = {}): Promise<OrderId> {
    const customer = new Customer(this.cluster, 1)
    await customer.add('LAMP', 2)
    return (await customer.place('key', more)).order.id
  }

  async checkOut(at = this.node, id = this.id): Promise<string> {
    return (await this.cluster.run(at.api.gateways.startCheckout(id, page, 'stripe'))) ?? ''
  }

  /** Pays by card, waits until the primary has found the payment, and returns its id. */
  async pay(): Promise<string> {
    const payment = this.account.pay(await this.checkOut())!
    await this.waitFor(() => publishHistory(this.order).some(({ reference }) => reference === payment))
    return payment
  }

  async change(change: OrderChange): Promise<OrderRecord> {
    return await this.cluster.run(this.node.api.orders.change(this.id, change))
  }

  async refund(reference: string, more: Partial<OrderChange> = {}, isManual = false): Promise<OrderRecord> {
    return await this.cluster.run(
      this.node.api.refunds.create(this.id, { to: 'refunded', reference, ...more }, isManual),
    )
  }

  async deliver(event: Event, at = this.node): Promise<void> {
    await this.cluster.run(at.api.gateways.receiveWebhook('stripe', toWebhook(event)))
  }

  /** Creates a session at Stripe that the log does not have. */
  async createSession(
    fields: { shop: string; order: string; amount: number; currency?: string },
    key: string,
  ) {
    return await openGateway(this.gateway).createSession(
      { ...page, currency: 'USD', ...fields, payByMs: null },
      key,
    )
  }

  /** Returns what fails at any node and gateway. */
  async listProblems() {
    return (await this.status()).nodes.flatMap(({ gateways }) => gateways.flatMap(({ problems }) => problems))
  }

  async status() {
    return await this.cluster.run(this.node.api.gateways.status())
  }

  /**
   * Waits for up to six virtual minutes, which is longer than any polling interval. After ten seconds, checks
   * `condition` only once a second, because most conditions read the order from the database.
   */
  async waitFor(condition: () => boolean): Promise<void> {
    const endMs = this.cluster.nowMs + 360_000
    if (await this.cluster.until(condition, 10_000)) return
    while (!condition()) {
      if (this.cluster.nowMs >= endMs) throw new Error(`timed out at: ${this.steps.join(', ')}`)
      await this.cluster.runFor(1_000)
    }
  }

  /** Waits until the primary has nothing left to ask Stripe about. */
  async settle(): Promise<void> {
    await this.waitFor(() => this.cluster.primary?.stores.shop.payments.countOpen().length === 0)
  }

  /** Lets virtual time pass. */
  async pass(durationMs: number): Promise<void> {
    await this.cluster.until(() => false, durationMs)
  }
}
