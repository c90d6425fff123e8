/**
 * A shopper who browses, changes the cart, orders, and logs in and out, sequentially. Only the checkers judge
 * the responses.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '#test/chaos/harness/cluster.ts'
import type { Host } from '#test/chaos/harness/host.ts'
import type { RecordedRequest, CartSeen, Kind, OrderSeen } from '#test/chaos/history.ts'
import { countries, methods } from '#test/sim/clients/checkout-settings.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import type { ChaosCatalog } from './catalog.ts'
import type { Client, OperationSpec, OperationResult } from './client.ts'
import type { Request } from './http.ts'
import type { SessionDocument, BodyKind } from './responses.ts'

/** The think time between operations. */
const thinkMinMs = 60
const thinkMaxMs = 420
/**
 * Per-attempt timeouts. An order waits one second for its decision, and a retry must still fit into its
 * two-second limit.
 */
const cartTimeoutMs = 900
const orderTimeoutMs = 1_300
const userTimeoutMs = 4_000
/**
 * A password hash takes up to half a second of CPU time, and runs on after a timeout. Early retries would
 * starve the nodes.
 */
const passwordTimeoutMs = 15_000
/** A revocation reaches every node within a second. */
const revocationDelayMs = 1_100
const quantityMax = 3
const ordersRemembered = 20

export type ChaosShopperOptions = {
  readonly name: string
  readonly client: Client
  readonly random: SeededRandom
  readonly wares: ChaosCatalog
  readonly hasAccount: boolean
  /** The shopper's own IP address. Those without one share that of the test process. */
  readonly ip?: string
  readonly patience: number
  readonly isOver: () => boolean
}

export type Identity = { readonly process: string; readonly user: string; readonly token: string }
type Offer = { readonly hash: string; readonly total: number }
type Ordered = Offer & {
  readonly key: string
  readonly seen: CartSeen
  readonly choices: object
  id: string | null
}

/** Repeated names are more frequent. */
// prettier-ignore
const actions = [
  'add', 'add', 'add', 'add', 'add', 'add', 'add', 'view', 'view', 'view', 'set', 'set', 'remove', 'remove',
  'clear', 'order', 'order', 'order', 'orderAgain', 'readOrder', 'listOrders', 'cancel', 'browse', 'browse',
  'session', 'identity',
] as const
type Action = (typeof actions)[number]

export class ChaosShopper {
  readonly #options: ChaosShopperOptions
  #identities = 0
  #keys = 0
  #token: string | null = null
  #email: string | null = null
  user = ''
  /** The last known home server. */
  home: string | null = null
  #orders: Ordered[] = []
  #lastCart: CartSeen | null = null
  /** Earlier identities, each with its last session. */
  readonly #past: Identity[] = []
  /** Set when an operation's outcome stays unknown. The shopper then continues under a new identity. */
  #isLost = false

  constructor(options: ChaosShopperOptions) {
    this.#options = options
  }

  /** The client's name in the history, which changes with each identity. */
  get process(): string {
    return `${this.#options.name}/${this.#identities}`
  }

  get #address(): string {
    return `${this.process.replace('/', '.')}@chaos.test`
  }

  /** Returns all identities that still have a session. */
  identities(): Identity[] {
    const { process, user } = this
    return [...this.#past, ...(this.#token === null ? [] : [{ process, user, token: this.#token }])]
  }

  /** Places one order, so that even a short run has some. Call it before the faults begin. */
  async open(): Promise<void> {
    await until(`${this.process} has ordered`, async () => {
      if (this.#token === null) await this.#arrive()
      await this.#act('add')
      await this.#order()
      return this.#orders.some(({ id }) => id !== null) ? null : 'no order was accepted'
    })
  }

  /** Adds a line to the cart, as a new guest if there is no session. */
  async addToCart(sku: string, quantity: number): Promise<void> {
    if (this.#isLost) this.#forget()
    if (this.#token === null) await this.#arrive()
    if (this.#token !== null) await this.#change('cart.add', 'POST', '/api/cart/items', { sku, quantity })
  }

  /** Orders the cart. With `at`, sends one request to that node, and does not retry. `more` extends it. */
  async checkOut(at?: Host, more: object = {}): Promise<OrderSeen | null> {
    const seen = this.#lastCart
    if (seen === null) return null
    const choices = { contact: { email: this.#address }, ...more }
    const ordered: Ordered = { key: this.#key(), hash: '*', total: seen.total, seen, choices, id: null }
    const { attempt } = await this.#place(
      ordered,
      at === undefined ? { chases: true } : { at, insists: false },
    )
    return attempt.output.order ?? null
  }

  async cancel(order: string): Promise<void> {
    await this.#send('order.cancel', 'POST', `/api/orders/${order}/cancel`, { order }, 'order', userTimeoutMs)
  }

  async shop(): Promise<void> {
    const { client, isOver, random } = this.#options
    while (!isOver()) {
      await client.pace.pauseShopper(random.between(thinkMinMs, thinkMaxMs))
      if (this.#isLost) this.#forget()
      if (this.#token === null) await this.#arrive()
      else await this.#act(random.pick(actions) as Action)
    }
  }

  async #act(habit: Action): Promise<unknown> {
    const { random, wares } = this.#options
    switch (habit) {
      case 'add': {
        const sku = wares.anySku(random)
        const quantity = 1 + random.below(quantityMax)
        return await this.#change('cart.add', 'POST', '/api/cart/items', { sku, quantity })
      }
      case 'set': {
        const sku = wares.anySku(random)
        const quantity = 1 + random.below(quantityMax)
        return await this.#change('cart.set', 'PUT', `/api/cart/items/${sku}`, { sku, quantity })
      }
      case 'remove': {
        const sku = wares.anySku(random)
        return await this.#change('cart.remove', 'DELETE', `/api/cart/items/${sku}`, { sku })
      }
      case 'clear':
        return await this.#change('cart.clear', 'DELETE', '/api/cart', {})
      case 'view':
        return await this.#view()
      case 'order':
        return await this.#order()
      case 'orderAgain':
        return await this.#orderAgain()
      case 'readOrder':
        return await this.#readOrder('order.read', 'GET', '')
      case 'cancel':
        return random.chance(0.5) ? await this.#readOrder('order.cancel', 'POST', '/cancel') : undefined
      case 'listOrders':
        return await this.#send('order.list', 'GET', '/api/orders', {}, 'orders', userTimeoutMs)
      case 'browse':
        return await this.#browse()
      case 'session':
        return await this.#send('session', 'GET', '/api/session', {}, 'session', userTimeoutMs)
      case 'identity':
        return await this.#changeIdentity()
      default: {
        const never: never = habit
        return never
      }
    }
  }

  #key(): string {
    this.#keys += 1
    return `${this.process}-${this.#keys}`
  }

  async #send(
    kind: Kind,
    method: string,
    path: string,
    input: RecordedRequest,
    reading: BodyKind,
    timeoutMs: number,
    more: Partial<OperationSpec> & { json?: unknown; key?: string } = {},
  ): Promise<OperationResult> {
    const { client, patience, ip } = this.#options
    const { json, key, ...doing } = more
    const request: Request = {
      method,
      timeoutMs: timeoutMs * patience,
      ...(this.#token === null ? {} : { token: this.#token }),
      ...(json === undefined ? {} : { json }),
      ...(key === undefined ? {} : { key }),
      ...(ip === undefined ? {} : { headers: { 'x-forwarded-for': ip } }),
    }
    const who = this.user === '' ? {} : { user: this.user }
    const named = { ...who, ...(key === undefined ? {} : { key }), ...input }
    return await client.operate({
      process: this.process,
      kind,
      path,
      request,
      input: named,
      reading,
      insists: true,
      ...doing,
    })
  }

  async #change(kind: Kind, method: string, path: string, input: RecordedRequest): Promise<void> {
    const { sku, quantity } = input
    const json = method === 'POST' ? { sku, quantity } : method === 'PUT' ? { quantity } : undefined
    const more = { key: this.#key(), ...(json === undefined ? {} : { json }) }
    const done = await this.#send(kind, method, path, input, 'cart', cartTimeoutMs, more)
    this.#noteCart(done)
    if (done.outcome === 'unknown') this.#isLost = true
  }

  #noteCart({ attempt }: OperationResult): CartSeen | null {
    const { cart } = attempt.output
    if (cart === undefined) return null
    this.home = cart.home
    this.#lastCart = cart
    return cart
  }

  async #view(): Promise<CartSeen | null> {
    return this.#noteCart(await this.#send('cart.view', 'GET', '/api/cart', {}, 'cart', cartTimeoutMs))
  }

  /** Places an order, sometimes with a stale cart hash or with the wildcard. */
  async #order(): Promise<void> {
    const { random } = this.#options
    const seen = random.chance(0.8) ? await this.#view() : this.#lastCart
    if (seen === null || (seen.items.length === 0 && random.chance(0.9))) return
    const choices = {
      contact: { email: this.#address, ...(random.chance(0.7) ? { country: random.pick(countries) } : {}) },
      ...(random.chance(0.3) ? { shippingMethod: random.pick(methods) } : {}),
    }
    const { hash, total } = await this.#quote(seen, choices)
    const ordered: Ordered = {
      key: this.#key(),
      hash: random.chance(0.85) ? hash : '*',
      total,
      seen,
      choices,
      id: null,
    }
    this.#orders = [...this.#orders, ordered].slice(-ordersRemembered)
    await this.#place(ordered, { chases: random.chance(0.7) })
  }

  /**
   * Returns the hash and the total of the cart's quote. If there is none for this cart, those of the cart
   * itself.
   */
  async #quote(seen: CartSeen, json: object): Promise<Offer> {
    const { outcome, response } = await this.#send(
      'cart.quote',
      'POST',
      '/api/cart/quote',
      {},
      'nothing',
      userTimeoutMs,
      { json },
    )
    const quote = response.json as { hash: string; total: { amount: number } }
    if (outcome === 'ok' && quote.hash.startsWith(seen.hash))
      return { hash: quote.hash, total: quote.total.amount }
    return { hash: seen.hash, total: seen.total }
  }

  async #place(ordered: Ordered, retries: Partial<OperationSpec>): Promise<OperationResult> {
    const { key, hash, total, seen, choices } = ordered
    const input = { hash, total, seen: seen.items }
    const more = { key, json: { hash, ...choices }, ...retries }
    const timeoutMs = retries.insists === false ? userTimeoutMs : orderTimeoutMs
    const done = await this.#send('order.place', 'POST', '/api/orders', input, 'order', timeoutMs, more)
    ordered.id = done.attempt.output.order?.id ?? ordered.id
    const { shortages = [] } = (done.response.json ?? {}) as { shortages?: { sku: string }[] }
    for (const { sku } of shortages)
      if (!this.#isLost) await this.#change('cart.remove', 'DELETE', `/api/cart/items/${sku}`, { sku })
    if (done.attempt.problem === 'unpaid-limit' && !this.#isLost) await this.#act('clear')
    return done
  }

  /** Resends an earlier order with the same idempotency key, which must not change it. */
  async #orderAgain(): Promise<void> {
    if (this.#orders.length > 0) await this.#place(this.#options.random.pick(this.#orders), { chases: true })
  }

  async #readOrder(kind: Kind, method: string, suffix: string): Promise<void> {
    const known = this.#orders.flatMap(({ id }) => id ?? [])
    if (known.length === 0) return
    const order = this.#options.random.pick(known)
    await this.#send(kind, method, `/api/orders/${order}${suffix}`, { order }, 'order', userTimeoutMs)
  }

  async #browse(): Promise<void> {
    const { client, random, wares } = this.#options
    await wares.browse(client, random, this.process)
  }

  #forget(): void {
    const { process, user } = this
    if (this.#token !== null) this.#past.push({ process, user, token: this.#token })
    this.#identities += 1
    this.#token = null
    this.#email = null
    this.user = ''
    this.home = null
    this.#orders = []
    this.#lastCart = null
    this.#isLost = false
  }

  async #arrive(): Promise<void> {
    const { random, hasAccount } = this.#options
    if (this.#email !== null && random.chance(0.5)) return await this.#logOn(null)
    const done = await this.#send('guest', 'POST', '/api/guests', {}, 'session', userTimeoutMs)
    this.#take(done)
    if (done.outcome !== 'ok' || !hasAccount || this.#email !== null) return
    if (random.chance(0.3)) await this.#register()
  }

  #take({ outcome, response }: OperationResult): void {
    if (outcome !== 'ok') return
    const { token, user, home } = response.json as SessionDocument
    this.#token = token
    this.user = user.id
    this.home = home.node
  }

  async #changeIdentity(): Promise<void> {
    const { hasAccount, random } = this.#options
    if (!hasAccount) return random.chance(0.1) ? this.#forget() : undefined
    if (this.#email === null) return await this.#register()
    if (this.user.startsWith('g')) return await this.#logOn(this.user)
    await this.#logOut()
  }

  async #register(): Promise<void> {
    const email = this.#address
    const json = { email, password: 'correct horse' }
    const more = { json, key: this.#key() }
    const input = { guest: this.user }
    const done = await this.#send(
      'register',
      'POST',
      '/api/accounts',
      input,
      'session',
      passwordTimeoutMs,
      more,
    )
    if (done.outcome === 'ok') this.#email = email
    this.#adoptSession(done)
  }

  async #logOn(guest: string | null): Promise<void> {
    const json = { email: this.#email, password: 'correct horse' }
    const input = guest === null ? {} : { guest }
    const done = await this.#send('login', 'POST', '/api/session', input, 'session', passwordTimeoutMs, {
      json,
    })
    this.#adoptSession(done)
  }

  /**
   * Adopts the session from a login. If the outcome is unknown, the guest's cart may have been merged, so the
   * guest is abandoned.
   */
  #adoptSession(done: OperationResult): void {
    if (done.outcome === 'unknown') this.#token = null
    if (done.outcome !== 'ok') this.#isLost = true
    this.#take(done)
  }

  /** Logs out, and tries the revoked token again a second later. */
  async #logOut(): Promise<void> {
    const mark = this.#key()
    const input = { key: mark }
    const done = await this.#send('logout', 'DELETE', '/api/session', input, 'nothing', userTimeoutMs)
    const { outcome } = done
    if (outcome === 'ok') {
      await sleep(revocationDelayMs * this.#options.patience)
      await this.#send('session', 'GET', '/api/session', input, 'session', userTimeoutMs, { insists: false })
    }
    this.#token = null
    this.user = ''
  }
}
