/** A client that pays the newest orders through Stripe and PayPal, and refunds parts of them as staff. */

import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '#test/chaos/harness/cluster.ts'
import type { Kind, RecordedRequest } from '#test/chaos/history.ts'
import type { OperationResult } from './client.ts'
import type { Request } from './http.ts'
import { chaosGateways, type ChaosProviders } from './providers.ts'
import { toMoney, type OrderDocument } from './responses.ts'
import type { StaffOptions } from './store-manager.ts'

const thinkMinMs = 200
const thinkMaxMs = 1_200
/** The longest time on a provider's page, during which staff may change the order. */
const typingMaxMs = 400
const timeoutMs = 3_000
const refundableOrdersMax = 5

function toPath(url: string): string {
  const { pathname, search } = new URL(url)
  return pathname + search
}

/** Pays and refunds orders. */
export class Payer {
  readonly #options: StaffOptions
  readonly #providers: ChaosProviders
  #references = 0

  constructor(options: StaffOptions, providers: ChaosProviders) {
    this.#options = options
    this.#providers = providers
  }

  /**
   * Pays an order at each gateway, so that even a short run has both. Call it just before the faults begin.
   */
  async open(): Promise<void> {
    for (const gateway of chaosGateways)
      await until(`an order is paid at ${gateway}`, async () => {
        if (this.#providers.listPayments().some((one) => one.gateway === gateway)) return null
        return (await this.#pay('card', gateway)) ?? 'it is not captured yet'
      })
  }

  async work(): Promise<void> {
    const { random, isOver } = this.#options
    const repeat = async (act: () => Promise<unknown>): Promise<void> => {
      while (!isOver()) {
        await act()
        await this.#options.client.pace.pause(random.between(thinkMinMs, thinkMaxMs))
      }
    }
    await Promise.all([
      repeat(() => this.#pay(random.chance(0.25) ? 'debit' : 'card')),
      repeat(() => this.#refund(random.pick(chaosGateways))),
    ])
    // The faults can leave a short run no time for a refund.
    for (const gateway of chaosGateways)
      await until(`a refund is made at ${gateway}`, async () => {
        if (this.#providers.listRefunds().some((one) => one.gateway === gateway && !one.isAgreed)) return null
        await this.#refund(gateway)
        return 'there is none'
      })
  }

  /** Pays an order. Returns why it did not, or null. */
  async #pay(method: 'card' | 'debit', gateway?: string): Promise<string | null> {
    const { random, cluster } = this.#options
    const staff = { token: cluster.adminToken }
    const list = await this.#send('order.list', '/api/admin/orders?status=placed&limit=10', staff)
    const orders = (list.response.json as { items?: OrderDocument[] } | null)?.items ?? []
    if (orders.length === 0) return 'no order is unpaid'
    const { id } = random.pick(orders)
    const { response } = await this.#send('order.read', `/api/admin/orders/${id}`, staff)
    const link = (response.json as { paymentUrl?: string } | null)?.paymentUrl
    if (link === undefined) return `order ${id} has no payment link`
    // Some shoppers open the link in two tabs, maybe for two gateways, and submit both.
    const tabs = Array.from({ length: random.chance(0.3) ? 2 : 1 }, () =>
      this.#checkOut(id, `${link}&gateway=${gateway ?? random.pick(chaosGateways)}`, method),
    )
    return (await Promise.all(tabs)).includes(true) ? null : `order ${id} was not paid`
  }

  /** Follows a payment link, and submits the provider's page. Returns whether that was still open. */
  async #checkOut(id: string, link: string, method: 'card' | 'debit'): Promise<boolean> {
    const { random } = this.#options
    const { response } = await this.#openLink(id, link)
    const url = /^0; url=(.*\/(c\/pay\/|checkoutnow).*)$/.exec(String(response.headers['refresh']))?.[1]
    if (url === undefined || random.chance(0.1)) return false
    await sleep(random.between(0, typingMaxMs))
    const returnUrl = this.#providers.pay(url, method)
    if (returnUrl === null) return false
    // The others close the tab, so that only a webhook or polling finds their payment.
    if (random.chance(0.3)) await this.#openLink(id, returnUrl)
    return true
  }

  /**
   * Refunds at most a third of a payment, because the provider would refuse to repeat a refund of all of it.
   */
  async #refund(gateway: string): Promise<void> {
    const { random, cluster } = this.#options
    const payments = this.#providers.listPayments().filter((one) => one.gateway === gateway)
    const { order: id, amount } = random.pick(payments.slice(-refundableOrdersMax))
    this.#references += 1
    const reference = `payer-${this.#references}`
    const json = { reference, amount: toMoney(1 + random.below(Math.floor(amount / 3))) }
    const request = { method: 'POST', token: cluster.adminToken, json }
    const send = (): Promise<OperationResult> =>
      this.#send('order.refund', `/api/admin/orders/${id}/refunds`, request, { order: id, key: reference })
    await Promise.all(random.chance(0.3) ? [send(), send()] : [send()])
  }

  /** Follows the redirect that moves a link's token into a cookie. */
  async #openLink(order: string, link: string): Promise<OperationResult> {
    const first = await this.#send('order.pay', toPath(link), {}, { order })
    const { location, 'set-cookie': cookies } = first.response.headers
    if (location === undefined || cookies === undefined) return first
    const [cookie = ''] = String(cookies).split(';')
    return await this.#send('order.pay', String(location), { headers: { cookie } }, { order })
  }

  async #send(
    kind: Kind,
    path: string,
    request: Request,
    input: RecordedRequest = {},
  ): Promise<OperationResult> {
    const { client, patience } = this.#options
    return await client.operate({
      process: 'payer',
      kind,
      path,
      request: { ...request, timeoutMs: timeoutMs * patience },
      input,
      reading: 'nothing',
      insists: true,
    })
  }
}
