/** What the scripted faults at the end of a run share. They use a healed shop, without the workload. */

import { randomUUID } from 'node:crypto'
import { until, type ChaosCluster } from '#test/chaos/harness/cluster.ts'
import type { Host } from '#test/chaos/harness/host.ts'
import { sendRequest, type Request } from '#test/chaos/workload/http.ts'
import { dayMs } from '#util/durations.ts'

/** An order as staff get it. */
export type PlacedOrder = {
  readonly id: string
  readonly number: string
  readonly status: string
  readonly placedAt: string
  readonly payBy?: string
  readonly total: object
}

/** How long all nodes of a shop are off. */
export const downtimeDays = 3

/** Returns in how many days an instant is, by the clock of this process. */
export function toDay(instant: string | undefined): number {
  // Adding 0 turns -0 into 0.
  return Math.round((Date.parse(instant ?? '') - Date.now()) / dayMs) + 0
}

/** The admin API of the shop that a host belongs to. */
export class ShopClient {
  readonly #cluster: ChaosCluster
  readonly #host: Host

  constructor(cluster: ChaosCluster, host: Host) {
    this.#cluster = cluster
    this.#host = host
  }

  /** Sends a request to a path under `/api/admin/` until it succeeds, and returns the response's body. */
  async send<T>(path: string, request: Request = {}): Promise<T> {
    const { name, url } = this.#host
    let body: unknown
    await until(`${path} succeeds at ${name}`, async () => {
      const response = await sendRequest(`${url}/api/admin/${path}`, {
        ...request,
        token: this.#cluster.adminToken,
      })
      body = response.json
      const { status, problem, detail } = response
      return status !== null && status < 300 ? null : `${status} ${problem} ${detail}`
    })
    return body as T
  }

  /** Places an order as a new guest, who has this long to pay. */
  async order(payWithinHours = 1): Promise<PlacedOrder> {
    const { name, url } = this.#host
    const settings = await this.send<object>('checkout-settings')
    await this.send('checkout-settings', {
      method: 'PUT',
      json: { ...settings, payWithinHours, payOnlineWithinMinutes: payWithinHours * 60 },
    })
    const variants = [{ sku: 'VASE', price: { amount: 100, currency: 'USD' } }]
    await this.send('products/vase', { method: 'PUT', json: { title: 'Vase', variants } })
    let body: unknown
    await until(`${name} sells`, async () => {
      const guest = await sendRequest(`${url}/api/guests`, { method: 'POST' })
      const post = { method: 'POST', token: (guest.json as { token?: string } | null)?.token ?? '' }
      await sendRequest(`${url}/api/cart/items`, { ...post, json: { sku: 'VASE', quantity: 1 } })
      const json = { hash: '*', contact: { email: `${randomUUID()}@chaos.test` } }
      const order = await sendRequest(`${url}/api/orders`, { ...post, key: randomUUID(), json })
      body = order.json
      return order.status === 201 ? null : `${order.status} ${order.problem}`
    })
    return body as PlacedOrder
  }

  /** Returns the current state of an order. */
  async read({ id }: PlacedOrder): Promise<PlacedOrder> {
    return await this.send(`orders/${id}`)
  }

  /** Records the full payment of an order. */
  async pay({ id, total }: PlacedOrder): Promise<void> {
    await this.send(`orders/${id}/payments`, {
      method: 'POST',
      json: { reference: 'transfer', amount: total },
    })
  }

  /** Returns when each invoice and credit note of an order was issued. */
  async listDocumentDates({ id }: PlacedOrder): Promise<string[]> {
    const { items } = await this.send<{ items: { issuedAt: string }[] }>(`invoices?order=${id}`)
    return items.map(({ issuedAt }) => issuedAt)
  }

  /** Waits until an order whose deadline has passed is canceled. */
  async awaitExpiry(order: PlacedOrder): Promise<void> {
    await until(`order ${order.number} expires at ${this.#host.name}`, async () => {
      const { status, payBy } = await this.read(order)
      return status === 'cancelled' ? null : `it is ${status}, and due by ${payBy}`
    })
  }
}

/** Kills all hosts of a shop, and starts them again with clocks that are `downtimeDays` ahead. */
export async function restartAfterDowntime(hosts: readonly Host[]): Promise<void> {
  await Promise.all(hosts.map((host) => host.kill()))
  for (const host of hosts) host.setClock(downtimeDays * dayMs)
  await Promise.all(hosts.map((host) => host.launch(hosts.map(({ p2p }) => p2p))))
  await Promise.all(hosts.map((host) => host.ready()))
}
