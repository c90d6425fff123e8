import type { Cluster } from '#bench/cluster.ts'
import type { Request } from '#bench/http.ts'
import { createOrder, createSearchPath, cycle } from '#bench/shop.ts'
import { toSku, type Size } from './rows.ts'

const visitIntervalMs = 200

/**
 * Shoppers who arrive at a fixed rate, however slow the shop is. Each browses and fills a cart, and every
 * other one orders.
 */
export class Shoppers {
  /** A line for each request that failed. */
  readonly failures: string[] = []
  /** How long each order took, in milliseconds. */
  readonly ordersMs: number[] = []
  readonly #cluster: Cluster
  readonly #size: Size
  readonly #visits = new Set<Promise<void>>()
  readonly #timer: NodeJS.Timeout
  #urls: readonly string[] = []
  #count = 0

  constructor(cluster: Cluster, size: Size) {
    this.#cluster = cluster
    this.#size = size
    this.#timer = setInterval(() => this.#arrive(), visitIntervalMs)
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer)
  }

  /**
   * Sends new visits to these nodes, as a load balancer would. Resolves when the earlier visits have ended.
   */
  async sendTo(urls: readonly string[]): Promise<void> {
    this.#urls = urls
    await Promise.all(this.#visits)
  }

  #arrive(): void {
    if (this.#urls.length === 0) return
    this.#count += 1
    const visit = this.#visit(cycle(this.#urls, this.#count), this.#count)
      .catch((error: unknown) => void this.failures.push(String(error)))
      .finally(() => this.#visits.delete(visit))
    this.#visits.add(visit)
  }

  async #visit(url: string, number: number): Promise<void> {
    const send = async (path: string, request?: Request): Promise<string> => {
      const { status, body } = await this.#cluster.http.send(url, path, request)
      if (status >= 300) throw new Error(`${url}${path} responded with ${status}: ${body.slice(0, 300)}`)
      return body
    }
    const product = (number * 7_919) % this.#size.products
    // Like the storefront, a search accepts partial results while a node builds its index.
    await send(
      number % 5 === 0
        ? `${createSearchPath(number / 5)}&nearest=true`
        : `/?category=Category+${number % 47}`,
    )
    await send(`/products/product-${product}`)
    const { token } = JSON.parse(await send('/api/guests', { method: 'POST' })) as { token: string }
    const headers = { authorization: `Bearer ${token}` }
    await send('/api/cart/items', { method: 'POST', headers, json: { sku: toSku(product), quantity: 1 } })
    await send('/api/cart', { headers })
    if (number % 2 === 1) return
    const startedMs = performance.now()
    await send('/api/orders', createOrder({ token, home: url, quantity: 1 }, number / 2))
    this.ordersMs.push(performance.now() - startedMs)
  }
}
