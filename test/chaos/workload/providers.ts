/**
 * A fake Stripe and a fake PayPal, which drop, double, delay and reorder webhooks, lose responses, and settle
 * some transfers late.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { compareWithProviders } from '#test/chaos/checkers/payments.ts'
import { noteStuck, readPlacedOrders } from '#test/chaos/final.ts'
import { until, type ChaosCluster } from '#test/chaos/harness/cluster.ts'
import type { PaymentRecord, ProviderRefund, ProviderTransfer } from '#test/chaos/provider-records.ts'
import { toCents } from '#test/fixtures/gateways.ts'
import { PayPalServer } from '#test/fixtures/paypal/server.ts'
import { StripeServer } from '#test/fixtures/stripe/server.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import { ChaosDisputes } from './disputes.ts'

const delayMinMs = 300
const delayMaxMs = 4_000
const bankPauseMinMs = 300
const bankPauseMaxMs = 2_000
const lostResponseShare = 0.1
/** The share of refunds that are pending at first, and of pending refunds and debits that fail. */
const pendingShare = 0.3
const failedShare = 0.25
/** The primary finds the end of a dispute whose webhook was dropped within five minutes, mostly in one. */
const agreementTimeoutMs = 330_000

/** The gateways of a run. */
export const chaosGateways = ['stripe', 'paypal'] as const

/** Stripe, PayPal, and the banks behind them. */
export class ChaosProviders {
  readonly #cluster: ChaosCluster
  readonly #random: SeededRandom
  readonly #disputes: ChaosDisputes
  readonly #stripe = new StripeServer()
  readonly #paypal = new PayPalServer()
  readonly #servers = [this.#stripe, this.#paypal]
  readonly #faults = { dropped: 0, doubled: 0, delayed: 0, reordered: 0 }
  /** The sessions whose direct debit is processing. */
  readonly #debits: string[] = []
  /** When the last of the webhooks so far is due. */
  #lastDueMs = 0

  constructor(cluster: ChaosCluster, random: SeededRandom) {
    this.#cluster = cluster
    this.#random = random
    this.#disputes = new ChaosDisputes(this.#stripe.account, this.#paypal.account, random.fork('disputes'))
  }

  /** Starts the servers. Returns the environment variables that point a node at them. */
  async start(): Promise<{ readonly [name: string]: string }> {
    const environment = {}
    for (const server of this.#servers) {
      await server.start(this.#cluster.network.clients)
      server.chooseNode = () => this.#random.pick(this.#cluster.hosts).url
      server.planDeliveries = () => this.#planDeliveries()
      server.losesResponse = () => this.#random.chance(lostResponseShare)
      Object.assign(environment, server.writeEnvironment(this.#cluster.directory))
    }
    return environment
  }

  #planDeliveries(): number[] {
    const drawDelayMs = (): number => this.#random.between(delayMinMs, delayMaxMs)
    const delaysMs = this.#random.pick([[], [0], [0], [0, 0], [0, drawDelayMs()], [drawDelayMs()]])
    const dueMs = delaysMs.map((delayMs) => performance.now() + delayMs)
    if (delaysMs.length === 0) this.#faults.dropped += 1
    if (delaysMs.length > 1) this.#faults.doubled += 1
    if (delaysMs.some((delayMs) => delayMs > 0)) this.#faults.delayed += 1
    if (dueMs.some((ms) => ms < this.#lastDueMs)) this.#faults.reordered += 1
    this.#lastDueMs = Math.max(this.#lastDueMs, ...dueMs)
    return delaysMs
  }

  /** Submits the page of a session. Returns where the shopper is sent, or null if it is no longer open. */
  pay(url: string, method: 'card' | 'debit'): string | null {
    const { account } = this.#stripe
    if (!url.startsWith(this.#stripe.url)) {
      const outcome =
        method === 'card' ? 'COMPLETED' : this.#random.pick(['PENDING', 'PENDING', 'refused'] as const)
      return this.#paypal.account.approve(url, outcome)
    }
    if (account.pay(url, method) === null) return null
    if (method === 'debit') this.#debits.push(url)
    return account.getSession(url).success_url
  }

  /** Ends debits and pending refunds, and advances disputes, from time to time. */
  async work(isOver: () => boolean): Promise<void> {
    const setPending = (isPending: boolean): void => {
      this.#stripe.account.refundStatus = isPending ? 'pending' : 'succeeded'
      this.#paypal.account.refundStatus = isPending ? 'PENDING' : 'COMPLETED'
    }
    while (!isOver()) {
      await sleep(this.#random.between(bankPauseMinMs, bankPauseMaxMs))
      this.#endTransfers()
      this.#disputes.advance(this.listPayments())
      setPending(this.#random.chance(pendingShare))
    }
    this.#disputes.finish()
    setPending(false)
  }

  #endTransfers(): void {
    const stripe = this.#stripe.account
    const paypal = this.#paypal.account
    const fails = (): boolean => this.#random.chance(failedShare)
    for (const url of this.#debits.splice(0)) stripe.settleDebit(url, fails() ? 'failed' : 'succeeded')
    for (const refund of stripe.refunds)
      if (refund.status === 'pending') stripe.settleRefund(refund, fails() ? 'failed' : 'succeeded')
    for (const { id, capture, refunds } of paypal.orders) {
      if (capture?.status === 'PENDING') paypal.settleCapture(id, fails() ? 'DECLINED' : 'COMPLETED')
      for (const refund of refunds)
        if (refund.status === 'PENDING') paypal.settleRefund(refund, fails() ? 'FAILED' : 'COMPLETED')
    }
  }

  /**
   * Waits until the shop agrees with both providers. Orders change until then, so call it before the final
   * state is recorded.
   */
  async settle(): Promise<void> {
    for (const server of this.#servers) server.losesResponse = () => false
    // A capture would otherwise change the books after they were seen to agree.
    this.#paypal.account.discardOrders()
    this.#endTransfers()
    const findDifference = async (): Promise<string | null> =>
      compareWithProviders(await this.#read())[0] ?? null
    await noteStuck(this.#cluster, () =>
      until(
        'the shop agrees with Stripe and PayPal',
        () => findDifference().catch(String),
        agreementTimeoutMs,
      ),
    )
  }

  /** Returns the payments that have succeeded, oldest first at each provider. */
  listPayments(): ProviderTransfer[] {
    const atStripe = this.#stripe.account.sessions
      .filter((session) => session.payment_status === 'paid')
      .map(({ payment_intent: id, metadata, amount_total: amount }) => {
        return { gateway: 'stripe', id: id ?? '', order: metadata?.['souk_order'] ?? '', amount: amount ?? 0 }
      })
    const atPayPal = this.#paypal.account.listPaid().map(({ capture: { id, custom_id: owner, amount } }) => {
      return { gateway: 'paypal', id, order: owner.split('.')[2] ?? '', amount: toCents(amount) }
    })
    return [...atStripe, ...atPayPal]
  }

  /** Returns all refunds at both providers. */
  listRefunds(): ProviderRefund[] {
    const orders = new Map(this.listPayments().map(({ id, order }) => [id, order]))
    const atStripe = this.#stripe.account.refunds.map(({ id, amount, status, payment_intent: payment }) => {
      const order = orders.get(payment) ?? ''
      return { gateway: 'stripe', id, amount, status: status ?? '', order }
    })
    const atPayPal = this.#paypal.account.listPaid().flatMap(({ capture, refunds }) =>
      refunds.map(({ id, amount, status: name, custom_id: mark }) => {
        const order = orders.get(capture.id) ?? ''
        const isAgreed = mark === capture.custom_id
        const status = name === 'COMPLETED' ? 'succeeded' : name.toLowerCase()
        return { gateway: 'paypal', id, amount: toCents(amount), status, order, isAgreed }
      }),
    )
    return [...atStripe, ...atPayPal]
  }

  async #read(): Promise<PaymentRecord> {
    const orders = await readPlacedOrders(this.#cluster)
    const entries = orders.flatMap(({ id: order, history }) =>
      history.flatMap(({ status, by, reference = '', amount, isChargeback, giftCards }) =>
        // What the shop returns to gift cards by itself passes no provider.
        amount === undefined || (giftCards && by === 'system')
          ? []
          : [{ order, status, by, reference, amount: amount.amount, isChargeback }],
      ),
    )
    const deliveries = this.#servers.flatMap((server) => server.deliveries)
    const count = (status: number): number => deliveries.filter((one) => one === status).length
    return {
      payments: this.listPayments(),
      refunds: this.listRefunds(),
      disputes: this.#disputes.list(this.listPayments()),
      held: orders.filter((one) => one.holds?.includes('disputed')).map(({ id }) => id),
      entries,
      webhooks: { ...this.#faults, accepted: count(200), crashed: count(500) },
    }
  }

  /** Records the books of both sides. */
  async record(): Promise<void> {
    const { recorder } = this.#cluster
    recorder.add({ type: 'final', of: 'payments', record: await this.#read(), atMs: recorder.nowMs() })
  }

  close(): void {
    for (const server of this.#servers) server.close()
  }
}
