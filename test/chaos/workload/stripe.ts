/**
 * A fake Stripe that drops, doubles, delays and reorders webhooks, loses responses, and settles some
 * transfers late.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import type { StripeAccount } from '../../fixtures/stripe/account.ts'
import { StripeServer } from '../../fixtures/stripe/server.ts'
import type { SeededRandom } from '../../sim/machines/random.ts'
import { compareWithStripe } from '../checkers/payments.ts'
import { noteStuck, readPlacedOrders } from '../final.ts'
import { until, type ChaosCluster } from '../harness/cluster.ts'
import type { PaymentRecord } from '../provider-records.ts'

const [delayMinMs, delayMaxMs] = [300, 4_000]
const [bankPauseMinMs, bankPauseMaxMs] = [300, 2_000]
const lostResponseShare = 0.1
/** The share of refunds that are pending at first, and of pending refunds and debits that fail. */
const [pendingShare, failedShare] = [0.3, 0.25]

/** Stripe, and the banks behind it. */
export class ChaosStripe {
  readonly #cluster: ChaosCluster
  readonly #random: SeededRandom
  readonly #server = new StripeServer()
  readonly #faults = { dropped: 0, doubled: 0, delayed: 0, reordered: 0 }
  /** The sessions whose direct debit is processing. */
  readonly #debits: string[] = []
  /** When the last of the webhooks so far is due. */
  #lastDueMs = 0

  constructor(cluster: ChaosCluster, random: SeededRandom) {
    this.#cluster = cluster
    this.#random = random
  }

  get account(): StripeAccount {
    return this.#server.account
  }

  /** Starts the server. Returns the environment variables that point a node at it. */
  async start(): Promise<{ readonly [name: string]: string }> {
    const server = await this.#server.start(this.#cluster.network.clients)
    server.chooseNode = () => this.#random.pick(this.#cluster.hosts).url
    server.planDeliveries = () => this.#planDeliveries()
    server.losesResponse = () => this.#random.chance(lostResponseShare)
    return server.writeEnvironment(this.#cluster.directory)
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

  /** Submits the page of a session. Returns false if the session is no longer open. */
  pay(url: string, method: 'card' | 'debit'): boolean {
    if (this.account.pay(url, method) === null) return false
    if (method === 'debit') this.#debits.push(url)
    return true
  }

  /** Ends debits and pending refunds from time to time. */
  async work(isOver: () => boolean): Promise<void> {
    while (!isOver()) {
      await sleep(this.#random.between(bankPauseMinMs, bankPauseMaxMs))
      this.#endTransfers()
      this.account.refundStatus = this.#random.chance(pendingShare) ? 'pending' : 'succeeded'
    }
    this.account.refundStatus = 'succeeded'
  }

  #endTransfers(): void {
    const drawOutcome = () => (this.#random.chance(failedShare) ? 'failed' : 'succeeded')
    for (const url of this.#debits.splice(0)) this.account.settleDebit(url, drawOutcome())
    for (const refund of this.account.refunds)
      if (refund.status === 'pending') this.account.settleRefund(refund, drawOutcome())
  }

  /**
   * Waits until the shop agrees with Stripe. Orders change until then, so call it before the final state is
   * recorded.
   */
  async settle(): Promise<void> {
    this.#server.losesResponse = () => false
    this.#endTransfers()
    const findDifference = async (): Promise<string | null> =>
      compareWithStripe(await this.#read())[0] ?? null
    await noteStuck(this.#cluster, () =>
      until('the shop agrees with Stripe', () => findDifference().catch(String)),
    )
  }

  /** Returns the token of each refund that the shop requested, by the refund's id. */
  listRefundTokens(): Map<string, string | undefined> {
    return new Map(this.account.refunds.map(({ id, metadata }) => [id, metadata?.['souk_request']]))
  }

  async #read(): Promise<PaymentRecord> {
    const entries = (await readPlacedOrders(this.#cluster)).flatMap(({ id: order, history }) =>
      history.flatMap(({ status, by, reference = '', amount, exchange }) =>
        amount === undefined || exchange !== undefined
          ? []
          : [{ order, status, by, reference, amount: amount.amount }],
      ),
    )
    const payments = this.account.sessions
      .filter((session) => session.payment_status === 'paid')
      .map((session) => ({
        id: session.payment_intent ?? '',
        order: session.metadata?.['souk_order'] ?? '',
        amount: session.amount_total ?? 0,
      }))
    const refunds = this.account.refunds.map(({ id, amount, status, payment_intent: payment }) => {
      return {
        id,
        amount,
        status: status ?? '',
        order: payments.find((one) => one.id === payment)?.order ?? '',
      }
    })
    const count = (status: number): number => this.#server.deliveries.filter((one) => one === status).length
    return {
      payments,
      refunds,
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
    this.#server.close()
  }
}
