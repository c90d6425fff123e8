/** A visit: 10 catalog reads, a new guest, 3 cart changes, 2 cart reads, and an order in one of ten. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '#bench/cluster.ts'
import { getHeader, type Request, type Response } from '#bench/http.ts'
import { createAddition, createOrder, type Guest } from '#bench/shop.ts'
import { seededRandom } from '#test/sim/machines/random.ts'

/** The size of the catalog that visitors read. */
export const productsCount = 100
/** How often a visit does each operation. */
export const operationsPerVisit = { browse: 10, enter: 1, add: 3, readCart: 2, order: 0.1 } as const
/** The mean pause between the steps of a visit. */
const pauseMs = 1_000

/** A guest, and the URL of the node that created it. */
export type Visitor = Guest & { readonly enteredAt: string }

/**
 * Sends each request of a visit to a random node. Failed requests are counted, because a starved run has
 * some.
 */
export class Visits {
  /** The nodes that get requests. */
  urls: readonly string[] = []
  failures = 0
  /** For each cart change, the node that created the guest and the home server that applied the change. */
  changes: { readonly enteredAt: string; readonly home: string }[] = []
  readonly #cluster: Cluster
  readonly #random = seededRandom(1)

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  async #send(path: string, request: Request, url = this.#random.pick(this.urls)): Promise<Response | null> {
    const response = await this.#cluster.http.send(url, path, request).catch(String)
    if (typeof response !== 'string' && response.status < 300) return response
    console.error(`${url}${path} failed: ${typeof response === 'string' ? response : response.body}`)
    this.failures += 1
    return null
  }

  async browse(): Promise<void> {
    const number = this.#random.below(productsCount)
    const path = this.#random.chance(0.5) ? `/product-${number}` : `?limit=24&q=${number}`
    await this.#send(`/api/products${path}`, {})
  }

  async enter(): Promise<Visitor | null> {
    const enteredAt = this.#random.pick(this.urls)
    const response = await this.#send('/api/guests', { method: 'POST' }, enteredAt)
    if (response === null) return null
    const { token, home } = JSON.parse(response.body) as { token: string; home: { url: string } }
    return { token, home: home.url, quantity: 0, enteredAt }
  }

  async add(visitor: Visitor): Promise<void> {
    const response = await this.#send('/api/cart/items', createAddition(visitor, 0))
    if (response === null) return
    visitor.quantity += 1
    const home = getHeader(response, 'souk-home')?.split(' ')[1] ?? visitor.home
    this.changes.push({ enteredAt: visitor.enteredAt, home })
  }

  async readCart({ token }: Visitor): Promise<void> {
    await this.#send('/api/cart', { headers: { authorization: `Bearer ${token}` } })
  }

  async order(visitor: Visitor): Promise<void> {
    await this.#send('/api/orders', createOrder(visitor))
  }

  /** Makes one visit. `pause` runs between its steps, and ends the visit by returning false. */
  async visit(number: number, pause = async (): Promise<boolean> => true): Promise<void> {
    const visitor = await this.enter()
    if (visitor === null) return
    for (const step of ['add', 'add', 'add', 'readCart', 'readCart'] as const) {
      await this.browse()
      await this.browse()
      if (!(await pause())) return
      await this[step](visitor)
    }
    if (number % 10 === 0) await this.order(visitor)
  }

  /** Starts `perSecond` visits a second, with pauses between their steps, until `during` ends. */
  async whileArriving<T>(perSecond: number, during: () => Promise<T>): Promise<T> {
    const over = new AbortController()
    const pause = async (): Promise<boolean> => {
      await sleep(pauseMs * this.#random.between(0.5, 1.5))
      return !over.signal.aborted
    }
    const visits: Promise<unknown>[] = []
    const startedMs = performance.now()
    const timer = setInterval(() => {
      while (visits.length < (perSecond * (performance.now() - startedMs)) / 1_000)
        visits.push(this.visit(visits.length, pause).catch(() => (this.failures += 1)))
    }, 20)
    try {
      return await during()
    } finally {
      clearInterval(timer)
      over.abort()
      await Promise.all(visits)
    }
  }
}
