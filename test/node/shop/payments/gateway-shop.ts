/** A shop with Stripe, PayPal and Mollie at once, and one interface to their fakes. */

import type { Webhook } from '#node/shop/payments/gateway.ts'
import type { GatewayPort } from '#node/shop/payments/port.ts'
import type { CheckoutPage } from '#node/shop/payments/reconciler.ts'
import { toCents, type Loss } from '#test/fixtures/gateways.ts'
import { connectMollie } from '#test/fixtures/mollie.ts'
import { signEvent } from '#test/fixtures/paypal/account.ts'
import { connectPayPal } from '#test/fixtures/paypal/connection.ts'
import { toWebhook } from '#test/fixtures/stripe/connection.ts'
import { hourMs } from '#util/durations.ts'
import { StripeShop, page } from './stripe-shop.ts'

/** The gateways for which the contract is tested. */
export const gatewayIds = ['stripe', 'paypal', 'mollie'] as const
export type GatewayId = (typeof gatewayIds)[number]

/** What a test does at a provider, and sees there. A session is named by its page. */
export type Provider = {
  readonly port: GatewayPort
  /** Submits the page. A delayed payment then needs `settle`. */
  readonly pay: (url: string, method?: 'delayed') => unknown
  readonly settle: (url: string, outcome: 'paid' | 'failed') => void
  /** Ends an open session, if the shop can't. */
  readonly timeOut: (url: string) => void
  readonly refundInDashboard: (url: string, amount: number) => unknown
  /** Opens or reopens a dispute, if the provider tells of one before its decision. */
  readonly openDispute: (url: string) => void
  /** Loses a dispute, by default with all of the payment. */
  readonly chargeBack: (url: string, amount?: number) => void
  /** Wins a dispute, also one that was lost. */
  readonly winDispute: (url: string) => void
  /** Ends a complaint by agreeing to a refund at the provider. */
  readonly agree: (url: string, amount: number) => unknown
  /** The postal code on the newest session. */
  readonly readPostalCode: () => string | undefined
  /** Decides what the network loses of a request that reads or writes. */
  readonly lose: (decide: (kind: 'read' | 'write') => Loss) => void
  readonly expireKeys: () => void
  readonly listWebhooks: () => Webhook[]
  readonly countSessions: () => number
  /** The amounts that the provider has taken, and those that it has refunded. */
  readonly readBooks: () => { payments: number[]; refunds: number[] }
}

const toKind = (method: string) => (method === 'GET' ? 'read' : 'write')

/** The shop of `StripeShop`, with all three gateways. */
export class GatewayShop extends StripeShop {
  readonly paypal = connectPayPal()
  readonly mollie = connectMollie()
  override others: readonly GatewayPort[] = [this.paypal.port, this.mollie.port]
  readonly providers: Record<GatewayId, Provider> = {
    stripe: this.#atStripe(),
    paypal: this.#atPayPal(),
    mollie: this.#atMollie(),
  }

  constructor() {
    super()
    this.paypal.account.nowMs = this.mollie.account.nowMs = () => this.account.nowMs()
  }

  #atStripe(): Provider {
    const { account } = this
    const getPayment = (url: string): string => account.getSession(url).payment_intent!
    return {
      port: this.gateway,
      pay: (url, method) => account.pay(url, method && 'debit'),
      settle: (url, outcome) => account.settleDebit(url, outcome === 'paid' ? 'succeeded' : 'failed'),
      timeOut: () => undefined,
      refundInDashboard: (url, amount) => account.refundInDashboard(getPayment(url), amount),
      openDispute: (url) => account.dispute(getPayment(url)),
      chargeBack: (url, amount) => account.dispute(getPayment(url), 'lost', amount),
      winDispute: (url) => account.dispute(getPayment(url), 'won'),
      agree: (url, amount) => {
        account.dispute(getPayment(url), 'warning_needs_response')
        account.refundInDashboard(getPayment(url), amount)
        account.dispute(getPayment(url), 'warning_closed')
      },
      readPostalCode: () => {
        const { body } = account.requests.findLast(({ path }) => path === '/v1/checkout/sessions')!
        return (
          new URLSearchParams(body).get('payment_intent_data[shipping][address][postal_code]') ?? undefined
        )
      },
      lose: (decide) => (this.lose = ({ method }) => decide(toKind(method))),
      expireKeys: () => account.expireKeys(),
      listWebhooks: () => account.events.map(toWebhook),
      countSessions: () => account.sessions.length,
      readBooks: () => ({
        payments: account.sessions.flatMap((one) => (one.payment_status === 'paid' ? one.amount_total! : [])),
        refunds: account.refunds.map(({ amount }) => amount),
      }),
    }
  }

  #atPayPal(): Provider {
    const { account, port } = this.paypal
    return {
      port,
      pay: (url, method) => account.approve(url, method && 'PENDING'),
      settle: (url, outcome) => account.settleCapture(url, outcome === 'paid' ? 'COMPLETED' : 'DECLINED'),
      timeOut: () => undefined,
      refundInDashboard: (url, amount) => account.refundInDashboard(url, amount),
      openDispute: (url) => account.dispute(url),
      chargeBack: (url, amount) => account.dispute(url, 'BUYER', amount),
      winDispute: (url) => account.dispute(url, 'SELLER'),
      agree: (url, amount) => account.dispute(url, 'OFFER', amount),
      readPostalCode: () => account.orders.at(-1)!.unit.shipping?.address['postal_code'],
      lose: (decide) => {
        this.paypal.lose = ({ method, url }) =>
          decide(url.pathname.startsWith('/v1/') ? 'read' : toKind(method))
      },
      expireKeys: () => account.expireKeys(),
      listWebhooks: () => account.events.map(signEvent),
      countSessions: () => account.orders.length,
      readBooks: () => ({
        payments: account.listPaid().map(({ capture }) => toCents(capture.amount)),
        refunds: account.orders.flatMap(({ refunds }) => refunds.map(({ amount }) => toCents(amount))),
      }),
    }
  }

  #atMollie(): Provider {
    const { account, port } = this.mollie
    return {
      port,
      pay: (url, method) => account.setStatus(url, method ? 'pending' : 'paid'),
      settle: (url, outcome) => account.setStatus(url, outcome),
      timeOut: (url) => account.setStatus(url, 'expired'),
      refundInDashboard: (url, amount) => account.refund(url, amount),
      openDispute: () => undefined,
      chargeBack: (url, amount) => account.chargeBack(url, amount),
      winDispute: (url) => account.reverseChargebacks(url),
      agree: (url, amount) => account.refund(url, amount),
      readPostalCode: () => account.payments.at(-1)!.shippingAddress?.postalCode,
      lose: (decide) => (this.mollie.lose = ({ method }) => decide(toKind(method))),
      expireKeys: () => account.expireKeys(),
      listWebhooks: () => [...account.webhooks],
      countSessions: () => account.payments.length,
      readBooks: () => ({
        payments: account.payments.flatMap(({ status, amount }) =>
          status === 'paid' ? toCents(amount) : [],
        ),
        refunds: account.payments.flatMap(({ refunds }) => refunds.map(({ amount }) => toCents(amount))),
      }),
    }
  }

  /** Returns the page of a session at a gateway, or an empty text if the shopper should not pay. */
  async open(gateway: string, id = this.id, more: Partial<CheckoutPage> = {}): Promise<string> {
    return (
      (await this.cluster.run(this.node.api.gateways.startCheckout(id, { ...page, ...more }, gateway))) ?? ''
    )
  }

  /** Pays at a gateway, waits until the shop has nothing left to do, and returns the session's page. */
  async payAt(gateway: GatewayId): Promise<string> {
    const url = await this.open(gateway)
    this.providers[gateway].pay(url)
    await this.deliverAll(gateway)
    await this.settle()
    return url
  }

  /** Delivers all webhooks so far, newest first, each to every node at once. */
  async deliverAll(gateway: GatewayId): Promise<void> {
    for (const webhook of this.providers[gateway].listWebhooks().toReversed())
      await this.cluster.run(
        Promise.all(this.cluster.up.map(({ api }) => api.gateways.receiveWebhook(gateway, webhook))),
      )
  }

  /** Moves the cluster's time to some hours after its start. */
  skipHours(hours: number): void {
    this.cluster.setClusterTime(hours * hourMs)
  }
}
