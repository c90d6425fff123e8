/**
 * A shopper who adds, sets and removes through random nodes or one balancer, and compares each answer with an obvious
 * cart of its own: what was acknowledged must be there, whatever happens to the nodes meanwhile (promise P5).
 */
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { inspect } from 'node:util'
import { seededRandom } from '../sim/machines/random.ts'
import type { SeededRandom } from '../sim/machines/random.ts'
import type { WebClient } from '../worlds/web-client.ts'

export const sampleSkus = ['LAMP', 'RUG', 'TRAY'] as const

type BusyShopperOptions = {
  readonly seed: number
  /** Every status other than 200, 201 and 202 is an error, and so is a broken connection. */
  readonly isStrict: boolean
  /** The session is in the cookie, as in a browser; else in the Authorization header. */
  readonly byCookie?: boolean
  /** Between two changes: the nodes share their processor with the shoppers. */
  readonly pauseMs: number
}

type Answer = { status: number; body: Record<string, unknown>; acks: string | null }
type Cart = {
  items: { sku: string; quantity: number }[]
  complete: boolean
  home: { node: string }
  hash: string
}
type Order = { id: string; number: string | null; status: string; lines: { sku: string; quantity: number }[] }

/** Somebody must serve the cart again within this. */
const retryForMs = 30_000
const retryDelayMs = 20

export class BusyShopper {
  readonly name: string
  /** Node whose cart was shown last. */
  home = ''
  /** Acknowledged changes. */
  changes = 0
  /**
   * Answers that said themselves that something may be missing: a member did not answer its new home within two seconds.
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
    const { status, body } = await this.#insist('POST', '/api/guests')
    assert.equal(status, 201, `${this.name} is no guest: ${JSON.stringify(body)}`)
    this.home = (body['home'] as { node: string }).node
  }

  /** Until `leave`. */
  async shop(): Promise<void> {
    while (!this.#hasLeft) {
      await this.#change()
      await sleep(this.#options.pauseMs)
    }
  }

  /** From now on only through these nodes. */
  goThrough(addresses: readonly WebClient[]): void {
    this.#addresses = addresses
  }

  leave(): void {
    this.#hasLeft = true
  }

  /** Looks at the cart at a random node, until it is complete: exactly what was acknowledged is in it. */
  async check(): Promise<void> {
    await this.#untilComplete(({ status }, cart) => void this.#isRight('GET', status, cart))
  }

  /** Orders what is in the cart. The same request again is the same order, and there is no other. */
  async order(): Promise<void> {
    await this.#do('POST', sampleSkus[0], 1)
    let hash = ''
    await this.#untilComplete(({ status }, cart) => {
      this.#isRight('GET', status, cart)
      ;({ hash } = cart)
    })
    const key = randomUUID()
    const first = await this.#insist('POST', '/api/orders', { hash }, key)
    const order = await this.#untilPlaced(first)
    assert.deepEqual(quantities(order.lines), this.#wanted(), `${this.name}: the order is not the cart`)
    const { body: again } = await this.#insist('POST', '/api/orders', { hash }, key)
    assert.deepEqual([again['id'], again['number']], [order.id, order.number], `${this.name}: another order`)
    this.#expected.clear()
    await this.check()
    const { body: orders } = await this.#insist('GET', '/api/orders')
    const ids = (orders['items'] as Order[]).map(({ id }) => id)
    assert.deepEqual(ids, [order.id], `${this.name}: other orders`)
  }

  async #untilPlaced(first: Answer): Promise<Order> {
    const deadlineMs = performance.now() + retryForMs
    for (
      let answer = first;
      ;
      answer = await this.#insist('GET', `/api/orders/${String(first.body['id'])}`)
    ) {
      const words = `${this.name}: ${answer.status} ${JSON.stringify(answer.body)}`
      assert.ok([200, 201, 202].includes(answer.status) && performance.now() < deadlineMs, words)
      if (answer.body['status'] === 'placed') return answer.body as unknown as Order
      assert.equal(answer.body['status'], 'pending', words)
      await sleep(retryDelayMs)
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
    const { status, body } = await this.#insist(method, path, json)
    const before = method === 'POST' ? (this.#expected.get(sku) ?? 0) : 0
    this.#expected.set(sku, before + quantity)
    this.changes += 1
    if (this.#isRight(`${method} ${sku}`, status, body as unknown as Cart)) return
    // A removal misses the entries that an incomplete cart did not show, so repeat it when the cart is whole.
    this.incomplete += 1
    if (method === 'POST') return await this.check()
    await this.#untilComplete(() => undefined)
    await this.#do(method, sku, quantity)
  }

  async #untilComplete(look: (answer: Answer, cart: Cart) => void): Promise<void> {
    const deadlineMs = performance.now() + retryForMs
    for (;;) {
      const answer = await this.#insist('GET', '/api/cart')
      const cart = answer.body as unknown as Cart
      if (cart.complete || answer.status !== 200) return look(answer, cart)
      assert.ok(performance.now() < deadlineMs, `${this.name}: the cart does not become complete`)
      await sleep(retryDelayMs)
    }
  }

  /** False when the answer says itself that something may be missing; throws when it is wrong. */
  #isRight(what: string, status: number, cart: Cart): boolean {
    const words = `${this.name}, change ${this.changes}, ${what} at ${cart.home?.node}, before that at ${this.home}`
    assert.equal(status, 200, `${words}: ${JSON.stringify(cart)}`)
    this.home = cart.home.node
    if (!cart.complete) return false
    assert.deepEqual(quantities(cart.items), this.#wanted(), words)
    return true
  }

  /** With one key, at one random address after the other, until there is an answer. */
  async #insist(method: string, path: string, json?: unknown, key: string = randomUUID()): Promise<Answer> {
    const deadlineMs = performance.now() + retryForMs
    for (;;) {
      const address = this.#random.pick(this.#addresses)
      let failure: string
      try {
        const answer = await this.#ask(address, method, path, key, json)
        const isOnOneDisk = answer.acks !== null && answer.acks.startsWith('1/')
        // On one disk only is no promise: the same request again brings it to more.
        if (answer.status !== 503 && answer.status !== 504 && !isOnOneDisk) return answer
        failure = `${answer.status} ${answer.acks} ${JSON.stringify(answer.body)}`
      } catch (error) {
        failure = inspect(error, { depth: 3 })
      }
      if ((this.#options.isStrict && !failure.startsWith('200 1/')) || performance.now() > deadlineMs)
        throw new Error(`${this.name}: ${method} ${path} through ${address.name}: ${failure}`)
      await sleep(retryDelayMs)
    }
  }

  async #ask(address: WebClient, method: string, path: string, key: string, json: unknown): Promise<Answer> {
    const { status, headers, text } = await address.ask(path, {
      method,
      headers: {
        ...this.#session,
        ...(method === 'GET' ? {} : { 'idempotency-key': key }),
        ...(json === undefined ? {} : { 'content-type': 'application/json' }),
      },
      ...(json === undefined ? {} : { body: JSON.stringify(json) }),
    })
    this.statuses.add(status)
    // A balancer's own words are HTML.
    const body = (text.startsWith('{') ? JSON.parse(text) : { text }) as Answer['body']
    const acks = headers['souk-cart-acks']
    const [cookie] = headers['set-cookie'] ?? []
    if (cookie !== undefined && this.#options.byCookie === true)
      this.#session = { cookie: cookie.split(';')[0] ?? '' }
    else if (typeof body['token'] === 'string') this.#session = { authorization: `Bearer ${body['token']}` }
    return { status, body, acks: typeof acks === 'string' ? acks : null }
  }
}

/** They shop until `task` is done; whatever goes wrong for one of them ends it. */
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
