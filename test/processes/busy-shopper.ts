/**
 * A shopper who changes a cart through random nodes or a load balancer, and compares each response with a
 * model. Every acknowledged change must survive node failures (guarantee P5).
 */

import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { inspect } from 'node:util'
import type { WebClient } from '#test/fixtures/web-client.ts'
import { seededRandom, type SeededRandom } from '#test/sim/machines/random.ts'

/** The SKUs that test shoppers buy. */
export const sampleSkus = ['LAMP', 'RUG', 'TRAY'] as const

type BusyShopperOptions = {
  readonly seed: number
  /** Treats any status other than 200, 201 and 202, and any broken connection, as a failure. */
  readonly isStrict: boolean
  /** Sends the session in a cookie, like a browser, instead of the Authorization header. */
  readonly byCookie?: boolean
  /**
   * The pause between changes, which leaves CPU time for the nodes. It grows up to fourfold while responses
   * are slow.
   */
  readonly pauseMs: number
}

type CartResponse = { status: number; body: Record<string, unknown>; acks: string | null }
type Cart = {
  items: { sku: string; quantity: number }[]
  complete: boolean
  home: { node: string }
  hash: string
}
type Order = { id: string; number: string | null; status: string; lines: { sku: string; quantity: number }[] }

/** The cart must be available again within this time. */
const retryForMs = 30_000

/**
 * Waits before a retry, longer with each attempt. At a fixed short interval, 200 waiting shoppers would send
 * 50 times their usual load, and keep a slow machine from ever recovering.
 */
function backOff(attempt: number): Promise<void> {
  return sleep(Math.min(20 * 2 ** attempt, 1_000))
}

/** A simulated shopper who keeps changing a cart and verifies every response. */
export class BusyShopper {
  readonly name: string
  /** The home server in the latest response. */
  home = ''
  /** The number of acknowledged changes. */
  changes = 0
  /**
   * The number of responses marked incomplete, because a new home server missed its read quorum for two
   * seconds.
   */
  incomplete = 0
  readonly statuses = new Set<number>()
  #addresses: readonly WebClient[]
  readonly #options: BusyShopperOptions
  readonly #random: SeededRandom
  readonly #expected = new Map<string, number>()
  #session: { readonly [header: string]: string } = {}
  #hasLeft = false

  constructor(name: string, addresses: readonly WebClient[], options: BusyShopperOptions) {
    this.name = name
    this.#addresses = addresses
    this.#options = options
    this.#random = seededRandom(options.seed)
  }

  async arrive(): Promise<void> {
    const { status, body } = await this.#requestWithRetry('POST', '/api/guests')
    assert.equal(status, 201, `${this.name} is no guest: ${JSON.stringify(body)}`)
    this.home = (body['home'] as { node: string }).node
  }

  /** Keeps shopping until `leave` is called. */
  async shop(): Promise<void> {
    const { pauseMs } = this.#options
    while (!this.#hasLeft) {
      const startedAtMs = performance.now()
      await this.#change()
      await sleep(Math.min(4 * pauseMs, pauseMs + 10 * (performance.now() - startedAtMs)))
    }
  }

  /** Sends all further requests through these nodes. */
  goThrough(addresses: readonly WebClient[]): void {
    this.#addresses = addresses
  }

  leave(): void {
    this.#hasLeft = true
  }

  /** Reads the cart until it is complete, and asserts that it holds exactly the acknowledged changes. */
  async check(): Promise<void> {
    await this.#untilComplete(({ status }, cart) => void this.#verify('GET', status, cart))
  }

  /** Places an order, and asserts that a retry returns the same order and creates no other. */
  async order(): Promise<void> {
    await this.#do('POST', sampleSkus[0], 1)
    let hash = ''
    await this.#untilComplete(({ status }, cart) => {
      this.#verify('GET', status, cart)
      ;({ hash } = cart)
    })
    const key = randomUUID()
    const first = await this.#requestWithRetry('POST', '/api/orders', { hash }, key)
    const order = await this.#untilPlaced(first)
    assert.deepEqual(quantities(order.lines), this.#wanted(), `${this.name}: the order is not the cart`)
    const { body: again } = await this.#requestWithRetry('POST', '/api/orders', { hash }, key)
    assert.deepEqual([again['id'], again['number']], [order.id, order.number], `${this.name}: another order`)
    this.#expected.clear()
    await this.check()
    const { body: orders } = await this.#requestWithRetry('GET', '/api/orders')
    const ids = (orders['items'] as Order[]).map(({ id }) => id)
    assert.deepEqual(ids, [order.id], `${this.name}: other orders`)
  }

  async #untilPlaced(first: CartResponse): Promise<Order> {
    const deadlineMs = performance.now() + retryForMs
    for (let attempt = 0, response = first; ; attempt += 1) {
      const words = `${this.name}: ${response.status} ${JSON.stringify(response.body)}`
      assert.ok([200, 201, 202].includes(response.status) && performance.now() < deadlineMs, words)
      if (response.body['status'] === 'placed') return response.body as unknown as Order
      assert.equal(response.body['status'], 'pending', words)
      await backOff(attempt)
      response = await this.#requestWithRetry('GET', `/api/orders/${String(first.body['id'])}`)
    }
  }

  #wanted(): { [sku: string]: number } {
    return Object.fromEntries([...this.#expected].filter(([, quantity]) => quantity > 0))
  }

  async #change(): Promise<void> {
    const sku = this.#random.pick(sampleSkus)
    const quantity = 1 + this.#random.below(3)
    const dice = this.#random.below(6)
    if (dice === 0) await this.#do('DELETE', sku, 0)
    else if (dice === 1) await this.#do('PUT', sku, quantity)
    else await this.#do('POST', sku, quantity)
  }

  async #do(method: 'DELETE' | 'PUT' | 'POST', sku: string, quantity: number): Promise<void> {
    const path = method === 'POST' ? '/api/cart/items' : `/api/cart/items/${sku}`
    const json = { DELETE: undefined, PUT: { quantity }, POST: { sku, quantity } }[method]
    const { status, body } = await this.#requestWithRetry(method, path, json)
    const before = method === 'POST' ? (this.#expected.get(sku) ?? 0) : 0
    this.#expected.set(sku, before + quantity)
    this.changes += 1
    if (this.#verify(`${method} ${sku}`, status, body as unknown as Cart)) return
    // A removal misses the entries that an incomplete cart lacked, so repeat it once the cart is complete.
    this.incomplete += 1
    if (method === 'POST') return await this.check()
    await this.#untilComplete(() => undefined)
    await this.#do(method, sku, quantity)
  }

  async #untilComplete(look: (response: CartResponse, cart: Cart) => void): Promise<void> {
    const deadlineMs = performance.now() + retryForMs
    for (let attempt = 0; ; attempt += 1) {
      const response = await this.#requestWithRetry('GET', '/api/cart')
      const cart = response.body as unknown as Cart
      if (cart.complete || response.status !== 200) return look(response, cart)
      assert.ok(performance.now() < deadlineMs, `${this.name}: the cart does not become complete`)
      await backOff(attempt)
    }
  }

  /** Compares a cart with the model. Returns false if it is marked incomplete, and throws if it is wrong. */
  #verify(what: string, status: number, cart: Cart): boolean {
    const where = `at ${cart.home?.node}, before that at ${this.home}`
    const words = `${this.name}, change ${this.changes}, ${what} ${where}`
    assert.equal(status, 200, `${words}: ${JSON.stringify(cart)}`)
    this.home = cart.home.node
    if (!cart.complete) return false
    assert.deepEqual(quantities(cart.items), this.#wanted(), words)
    return true
  }

  /** Retries a request at random nodes, with one idempotency key, until it gets a final response. */
  async #requestWithRetry(
    method: string,
    path: string,
    json?: unknown,
    key: string = randomUUID(),
  ): Promise<CartResponse> {
    const deadlineMs = performance.now() + retryForMs
    for (let attempt = 0; ; attempt += 1) {
      const address = this.#random.pick(this.#addresses)
      let failure: string
      try {
        const response = await this.#send(address, method, path, key, json)
        const isOnOneDisk = response.acks !== null && response.acks.startsWith('1/')
        // A change with only one ack is not guaranteed. Retrying replicates it further.
        if (response.status !== 503 && response.status !== 504 && !isOnOneDisk) return response
        failure = `${response.status} ${response.acks} ${JSON.stringify(response.body)}`
      } catch (error) {
        failure = inspect(error, { depth: 3 })
      }
      if ((this.#options.isStrict && !failure.startsWith('200 1/')) || performance.now() > deadlineMs)
        throw new Error(`${this.name}: ${method} ${path} through ${address.name}: ${failure}`)
      await backOff(attempt)
    }
  }

  async #send(
    address: WebClient,
    method: string,
    path: string,
    key: string,
    json: unknown,
  ): Promise<CartResponse> {
    const { status, headers, text } = await address.request(path, {
      method,
      headers: {
        ...this.#session,
        ...(method === 'GET' ? {} : { 'idempotency-key': key }),
        ...(json === undefined ? {} : { 'content-type': 'application/json' }),
      },
      ...(json === undefined ? {} : { body: JSON.stringify(json) }),
    })
    this.statuses.add(status)
    // The load balancer's own error pages are HTML.
    const body = (text.startsWith('{') ? JSON.parse(text) : { text }) as CartResponse['body']
    const acks = headers['souk-cart-acks']
    const [cookie] = headers['set-cookie'] ?? []
    if (cookie !== undefined && this.#options.byCookie === true)
      this.#session = { cookie: cookie.split(';')[0] ?? '' }
    else if (typeof body['token'] === 'string') this.#session = { authorization: `Bearer ${body['token']}` }
    return { status, body, acks: typeof acks === 'string' ? acks : null }
  }
}

/** Runs `task` while the shoppers shop. Rejects if any shopper fails. */
export async function shopWhile(shoppers: readonly BusyShopper[], task: () => Promise<void>): Promise<void> {
  const shopping = Promise.all(shoppers.map((shopper) => shopper.shop()))
  try {
    await Promise.race([task(), shopping.then(() => Promise.reject(new Error('nobody shops any more')))])
  } finally {
    for (const shopper of shoppers) shopper.leave()
  }
  await shopping
}

function quantities(items: readonly { sku: string; quantity: number }[]): { [sku: string]: number } {
  return Object.fromEntries(items.map(({ sku, quantity }) => [sku, quantity]))
}
