import type { LineKey } from '#crdt/lines.ts'
import type { NodeApi } from '#node/api.ts'
import type { CartView } from '#node/shop/carts/cart.ts'
import { priceVariant } from '#node/shop/currency/prices.ts'
import { listEventsOf } from '#node/shop/orders/ledger/events.ts'
import { withLineMetadata } from '#node/shop/orders/metadata.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRequest } from '#node/shop/orders/requests.ts'
import type { Shortage } from '#node/shop/stock/stock.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'
import type { SimIncarnation } from '#test/sim/machines/host.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import { isSoukError } from '#util/errors.ts'
import type { NodeName, OrderId, UserId, VariantId } from '#util/ids.ts'
import { isOfVariant, nameLine, type CartModel } from './cart-model.ts'
import type { Client, ServedBy } from './client.ts'
import type { Merchant } from './merchant.ts'

/** What a shopper knows about one order request. */
export type PlacedOrder = {
  readonly user: UserId
  readonly request: OrderRequest
  /** The cart as the shopper saw it before ordering, with the `total` and `hash` of its quote. */
  readonly seen: CartView
  id: OrderId | null
  /** The latest response. */
  record: OrderRecord | null
  /** Whether a response (201, 202 or 409) guaranteed that the order will be decided. */
  acknowledged: boolean
  decided: boolean
  cancelRequested: boolean
  /** The requests that have reached a node. */
  readonly attempts: { readonly incarnation: SimIncarnation; isRunning: boolean }[]
  /**
   * The variants that the latest attempt found sold out, if it ran alone and got no log entry. No earlier
   * attempt may buy them (P17).
   */
  soldOut: readonly VariantId[]
}

type OrderBookOptions = {
  name: string
  cluster: Cluster
  client: Client
  shop: Merchant
  random: SeededRandom
}

/** Returns whether the order was ever placed, whatever its current status. */
export function wasPlaced(record: OrderRecord): boolean {
  return record.number !== null
}

/** Returns an order with the items that it had before any edit. */
export function toUnedited(order: OrderRecord): OrderRecord {
  const first = listEventsOf(order, 'edited', 'repriced')[0]?.previous
  return first === undefined ? order : { ...order, quote: undefined, lineMetadata: undefined, ...first }
}

/** Returns the lines that an order has taken from its shopper's cart, which are all but its gifts. */
export function listCartLines(order: OrderRecord): OrderRecord['lines'] {
  return toUnedited(order).lines.filter(({ isGift }) => !isGift)
}

/**
 * Tracks one shopper's orders, and checks that each idempotency key gets one order and one final decision
 * (P2, P3, P4, P7).
 */
export class OrderBook {
  readonly #options: OrderBookOptions
  readonly all: PlacedOrder[] = []
  /** The orders that were sent again after their decision. */
  readonly #resent = new Set<OrderId | null>()

  constructor(options: OrderBookOptions) {
    this.#options = options
  }

  async place(user: UserId, request: OrderRequest, model: CartModel, seen: CartView): Promise<PlacedOrder> {
    const order: PlacedOrder = {
      user,
      request,
      seen,
      id: null,
      record: null,
      acknowledged: false,
      decided: false,
      cancelRequested: false,
      attempts: [],
      soldOut: [],
    }
    this.all.push(order)
    await this.send(order, model)
    // Read-your-writes: any node must find a decided order at once, even before it has applied the entry.
    if (order.decided && this.#options.random.chance(0.5)) await this.read(order, model)
    return order
  }

  /** Resends or reads a random earlier order, which must not change it. */
  async retryOne(user: UserId, model: CartModel): Promise<void> {
    const mine = this.all.filter((order) => order.user === user)
    if (mine.length === 0) return
    const order = this.#options.random.pick(mine)
    if (order.id !== null && this.#options.random.chance(0.5)) await this.read(order, model)
    else await this.send(order, model)
  }

  async cancelOne(user: UserId, model: CartModel): Promise<void> {
    const { client, random, cluster } = this.#options
    const mine = this.all.filter((order) => order.user === user && order.id !== null)
    if (mine.length === 0) return
    const order = random.pick(mine)
    order.cancelRequested = true
    const { outcome } = await client.callAnyNode((api) => api.orders.cancel(user, order.id as OrderId))
    client.count(`cancellations ${outcome.kind}`)
    cluster.note(`${order.request.key} cancelled: ${outcome.kind}`)
    if (outcome.kind === 'done') this.#recordResponse(order, outcome.value, model, null)
  }

  /** Polls every undecided order, and resends those whose id is unknown. Call it after healing. */
  async resolveAll(model: CartModel): Promise<void> {
    for (const order of this.all) {
      if (order.decided || (order.id === null && order.soldOut.length > 0)) continue
      if (order.id !== null) await this.read(order, model)
      else await this.send(order, model)
      if (!order.decided && order.id !== null) await this.read(order, model)
    }
  }

  /**
   * Returns the units of a line that the cart shows as reserved for the retry of a decided order. A home
   * server that reaches no primary can't know the decision, and releases them when it learns it. The cart
   * names only the variant of a reserved line, and not its metadata.
   */
  countReservedByRetries({ ordering }: CartView, line: VariantId): number {
    return ordering
      .flatMap(({ order, items }) => (this.#resent.has(order) ? items : []))
      .reduce((sum, item) => sum + (isOfVariant({ variant: line }, item.variant) ? item.quantity : 0), 0)
  }

  /** Sends or resends an order. */
  async send(order: PlacedOrder, model: CartModel): Promise<void> {
    const { client, cluster } = this.#options
    const { user, request } = order
    if (order.decided) this.#resent.add(order.id)
    const ending = order.decided ? null : model.beginRemoval('all', request.key as OrderId)
    cluster.note(`${request.key} order ${request.hash.slice(0, 6)} …`)
    const { outcome, ended, sole, servedBy } = await client.callHome(user, (api, incarnation) =>
      this.#attempt(order, api, incarnation),
    )
    client.count(`orders ${outcome.kind}`)
    if (outcome.kind === 'done') {
      const { value: record } = outcome
      const where = servedBy === null ? 'somewhere' : `at ${servedBy.node} epoch ${servedBy.epoch}`
      cluster.note(`${request.key} ${where}: ${record?.status ?? 'sold out'} ${record?.reason ?? ''}`)
      if (record !== null) this.#recordResponse(order, record, model, servedBy)
      // No other attempt can have reserved the entries, so the cart must be intact.
      else if (sole && order.attempts.length === 1) return model.orderUndone(request.key as OrderId, false)
    } else {
      const why = outcome.kind === 'refused' ? outcome.fault.code : outcome.reason
      cluster.note(`${request.key}: ${outcome.kind}, ${why}`)
      if (outcome.kind === 'refused') this.#checkRefusal(order, outcome.fault.code)
    }
    if (ending !== null && !order.decided) model.trackInFlight('all', ending.ending, ended)
  }

  /** Runs one request at a node. Returns null if it was refused as sold out, without a log entry. */
  async #attempt(order: PlacedOrder, api: NodeApi, incarnation: SimIncarnation): Promise<OrderRecord | null> {
    const { client, cluster } = this.#options
    const { attempts, decided, user, request } = order
    const isAlone = attempts.every((other) => !other.isRunning || !other.incarnation.alive)
    const attempt = { incarnation, isRunning: true }
    attempts.push(attempt)
    order.soldOut = []
    try {
      return (await api.orders.place(user, request)).order
    } catch (error) {
      if (!isSoukError(error) || error.code !== 'out-of-stock') throw error
      if (decided) cluster.violation(`P4: ${request.key} was decided, and a retry finds it sold out`)
      const shortages = (error.data['shortages'] as Shortage[]).filter(({ available }) => available === 0)
      if (isAlone && attempts.at(-1) === attempt) order.soldOut = shortages.map(({ variant }) => variant)
      client.count('orders sold out without a log entry')
      return null
    } finally {
      attempt.isRunning = false
    }
  }

  #checkRefusal(order: PlacedOrder, code: string): void {
    const allowedCodes = ['no-home', 'no-primary', 'overloaded', 'behind', 'disk-full']
    if (!allowedCodes.includes(code))
      this.#options.cluster.violation(
        `P4: ${order.request.key} was refused with ${code}, which is no decision`,
      )
  }

  /** Reads an order whose id is known, and checks the response against all earlier ones. */
  async read(order: PlacedOrder, model: CartModel): Promise<void> {
    const { client, cluster } = this.#options
    const { outcome } = await client.callAnyNode((api) => api.orders.get(order.id as OrderId))
    if (outcome.kind === 'done') this.#recordResponse(order, outcome.value.order, model, null)
    else if (outcome.kind === 'refused' && outcome.fault.code === 'not-found' && order.acknowledged) {
      // A pending order may be unknown to the node. A decided one must be found, or the read must fail with
      // another code.
      const text = `P2: ${order.request.key} got the response ${order.record?.status}, and is not found later`
      if (order.decided) cluster.violation(text)
      else client.count('pending orders not found')
    }
  }

  /** Checks a response against the earlier responses for the order, and updates the cart model. */
  #recordResponse(order: PlacedOrder, response: OrderRecord, model: CartModel, served: ServedBy): void {
    const record = toUnedited(response)
    const { cluster, client } = this.#options
    const { key } = order.request
    const before = order.record
    if (order.id !== null && order.id !== record.id)
      cluster.violation(`P4: ${key} is two orders, ${order.id} and ${record.id}`)
    if (record.user !== order.user) cluster.violation(`P10: ${key} is an order of another user`)
    if (before !== null && order.decided) this.#checkUnchanged(key, before, record)
    const wasDecided = order.decided
    // A delayed response can be older than the one already recorded.
    if (order.decided && record.status === 'pending') return
    order.id = record.id
    order.record = record
    order.acknowledged = true
    if (record.status === 'pending') return client.count('orders reported pending')
    order.decided = true
    if (wasDecided) return
    client.count(`orders decided ${record.status} ${record.reason ?? ''}`.trim())
    const orderKey = key as OrderId
    if (!wasPlaced(record)) {
      const isEmpty = record.reason === 'cart-changed' || record.reason === 'empty-cart'
      // The previous home server may have reserved the entries before it failed, and missed the refusal.
      const isElsewhere = served?.node !== order.seen.home.node
      model.orderUndone(orderKey, !isEmpty || isElsewhere)
      return
    }
    const lines = listCartLines(record)
    if (record.conversion !== undefined) client.count('orders in a further currency')
    this.#checkPlaced(order, { ...record, lines })
    const stamp = { node: served?.node ?? ('none' as NodeName), epoch: served?.epoch ?? 0 }
    model.orderPlaced(orderKey, lines, {
      ...stamp,
      atMs: cluster.nowMs,
      strong: false,
    })
  }

  /** Checks that a decision is immutable: number, lines, total, reason and time never change. */
  #checkUnchanged(key: string, before: OrderRecord, now: OrderRecord): void {
    if (now.status === 'pending') {
      this.#options.client.count('decided orders read as pending')
      return
    }
    const facts = ({ number, lines, total, quote, reason, placedAt }: OrderRecord): string =>
      JSON.stringify({ number, lines, total, taxes: quote?.taxes, reason, placedAt })
    if (facts(before) !== facts(now))
      this.#options.cluster.violation(`P2: ${key} changed from ${facts(before)} to ${facts(now)}`)
  }

  /** Checks that the order charges the prices and the total that the shopper saw (P7). */
  #checkPlaced(order: PlacedOrder, record: OrderRecord): void {
    const { cluster, shop } = this.#options
    const { key, hash } = order.request
    if (record.conversion?.code !== order.request.currency)
      cluster.violation(`P7: ${key} is in ${record.currency}, which the shopper did not choose`)
    for (const { variant, unitPrice } of record.lines)
      if (
        ![...(shop.prices.get(variant) ?? [])].some(
          (price) =>
            priceVariant({ price, isGiftCard: false }, { currency: record.conversion }) === unitPrice,
        )
      )
        cluster.violation(`P7: ${key} charges ${unitPrice} for ${variant}, a price that was never set`)
    if (hash === '*') return
    if (record.total !== order.seen.total)
      cluster.violation(`P7: ${key} costs ${record.total}, the shopper saw ${order.seen.total}`)
    const lines = (items: readonly { variant: string; quantity: number; unitPrice: number }[]): string =>
      JSON.stringify(
        items
          .map(({ variant, quantity, unitPrice }) => JSON.stringify([variant, quantity, unitPrice]))
          .sort((a, b) => (a < b ? -1 : 1)),
      )
    const names = (items: readonly LineKey[]): string => items.map(nameLine).sort().join()
    if (
      record.lineMetadata !== undefined &&
      names(withLineMetadata(record).lines) !== names(order.seen.items)
    )
      cluster.violation(`P7: ${key} has other metadata than ${names(order.seen.items)}`)
    if (lines(record.lines) !== lines(order.seen.items))
      cluster.violation(`P7: ${key} is of ${lines(record.lines)}, the shopper saw ${lines(order.seen.items)}`)
  }
}
