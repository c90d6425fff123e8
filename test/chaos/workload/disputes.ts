import type { ProviderTransfer } from '#test/chaos/provider-records.ts'
import type { PayPalAccount } from '#test/fixtures/paypal/account.ts'
import type { StripeAccount } from '#test/fixtures/stripe/account.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'

type Step = () => void

/** Shoppers who dispute payments, and the banks that decide. */
export class ChaosDisputes {
  readonly #stripe: StripeAccount
  readonly #paypal: PayPalAccount
  readonly #random: SeededRandom
  /** The steps that are left, by payment. */
  readonly #stories = new Map<string, Step[]>()

  constructor(stripe: StripeAccount, paypal: PayPalAccount, random: SeededRandom) {
    this.#stripe = stripe
    this.#paypal = paypal
    this.#random = random
    paypal.disputeListDelayMs = 5_000
  }

  /** Advances some disputes. Only every second payment of a gateway gets one, so others can be refunded. */
  advance(payments: readonly ProviderTransfer[]): void {
    for (const [gateway, own] of Map.groupBy(payments, (one) => one.gateway)) {
      const undisputed = own.filter(({ id }) => !this.#stories.has(id))
      if (2 * (undisputed.length - 1) < own.length) continue
      const payment = this.#random.pick(undisputed.slice(0, -1))
      this.#stories.set(payment.id, gateway === 'stripe' ? this.#atStripe(payment) : this.#atPayPal(payment))
    }
    for (const steps of this.#stories.values()) if (this.#random.chance(0.4)) steps.shift()?.()
  }

  /** Ends every dispute. */
  finish(): void {
    for (const steps of this.#stories.values()) for (const step of steps.splice(0)) step()
  }

  #atStripe({ id, amount }: ProviderTransfer): Step[] {
    const to = (status: string, kept?: number) => () => this.#stripe.dispute(id, status, kept)
    return this.#random.pick([
      [to('warning_needs_response'), to('warning_closed')],
      [to('warning_needs_response'), to('needs_response'), to('lost')],
      [to('needs_response'), to('under_review'), to('won')],
      [to('needs_response'), to('lost'), to('lost', Math.ceil(amount / 2))],
      [to('lost'), to('appeal_under_review'), to('won')],
    ])
  }

  #atPayPal({ id: capture, amount }: ProviderTransfer): Step[] {
    const paypal = this.#paypal
    const { id } = paypal.orders.find((order) => order.capture?.id === capture)!
    const open = () => paypal.dispute(id)
    const end = (outcome: 'SELLER' | 'BUYER' | 'PAYOUT' | 'OFFER', cents?: number): Step[] => {
      let resolve: Step
      return [() => (resolve = paypal.decideDispute(id, outcome, cents)), () => resolve()]
    }
    return this.#random.pick([
      [open, ...end('PAYOUT')],
      [open, ...end('BUYER', Math.ceil(amount / 2))],
      [open, ...end('OFFER', Math.ceil(amount / 10))],
      [open, ...end('SELLER'), open, ...end('BUYER')],
      [...end('BUYER'), open, ...end('SELLER')],
    ])
  }

  /** Returns the disputes of the payments, each with what it has taken. */
  list(payments: readonly ProviderTransfer[]): ProviderTransfer[] {
    const find = (payment: string) => payments.find(({ id }) => id === payment)!
    const atStripe = this.#stripe.disputes.map(({ id, payment_intent: payment }) => {
      return { ...find(payment), id, amount: this.#stripe.withdrawn.get(id)! }
    })
    const atPayPal = this.#paypal.disputes.map(({ dispute_id: id, disputed_transactions: [one] }) => {
      const { chargedBack } = this.#paypal.orders.find(
        ({ capture }) => capture?.id === one.seller_transaction_id,
      )!
      return { ...find(one.seller_transaction_id), id, amount: chargedBack }
    })
    return [...atStripe, ...atPayPal]
  }
}
