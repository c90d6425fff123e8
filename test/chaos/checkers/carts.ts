/**
 * Checks carts (P4, P5, P6): acknowledged additions survive, removals stay removed, and nothing is
 * duplicated. Replays each client's operations against the simulator's `CartModel`.
 */

import {
  cartChangeKinds,
  type CartSeen,
  type History,
  type NodeLine,
  type Operation,
  type OrderSeen,
} from '#test/chaos/history.ts'
import type { Timeline } from '#test/chaos/timeline.ts'
import { CartModel, type Entry, type Stamp } from '#test/sim/clients/cart-model.ts'
import type { NodeName, OrderId, VariantId } from '#util/ids.ts'
import { finalOrders, getOrder, wasPlaced } from './orders.ts'
import type { Checker, Violation } from './violation.ts'

/**
 * How long two home servers can coexist. A node that was unresponsive serves until it learns of the takeover,
 * and the next anti-entropy round merges their changes.
 */
const twoHomesMs = 15_000

type Removal = ReturnType<CartModel['beginRemoval']>
type PendingOrder = { readonly id: string; readonly operation: Operation }

/**
 * Whether an order may have reserved the entry. A home server hides it until it learns the decision, and it
 * may then return.
 */
function mayBeReserved({ removals, wasReserved }: Entry): boolean {
  return wasReserved || removals.some(({ order, sold }) => order !== null && !sold)
}

/** Whether the response shows the quantity of `sku` that the removal should leave. */
function showsRequestedQuantity({ kind, input, output }: Operation, sku: VariantId): boolean {
  const left = output.cart?.items.find((item) => item.sku === sku)?.quantity ?? 0
  return left === (kind === 'cart.set' ? input.quantity : 0)
}

/** Replays the sequential operations of one client, as a guest and possibly later as an account. */
class Replay {
  readonly #name: string
  readonly #timeline: Timeline
  readonly #stored: Map<string, OrderSeen>
  readonly #found: Violation[] = []
  readonly #models = new Map<string, CartModel>()
  /** Orders that were sent and have no known decision. */
  readonly #open = new Map<string, PendingOrder>()
  /** Orders with a known decision. */
  readonly #known = new Set<string>()
  #home = ''
  /** Counts the changes of home server, because cart responses do not include the real epoch. */
  #epoch = 0
  readonly #beganMs = new Map<number, number | null>()
  #lastMs = 0

  constructor(name: string, timeline: Timeline, stored: Map<string, OrderSeen>) {
    this.#name = name
    this.#timeline = timeline
    this.#stored = stored
  }

  get found(): Violation[] {
    return this.#found
  }

  run(operations: readonly Operation[], losses: readonly NodeLine[]): void {
    let lost = 0
    for (const operation of operations) {
      for (; (losses[lost]?.atMs ?? Number.POSITIVE_INFINITY) < operation.calledMs; lost += 1)
        for (const model of this.#models.values()) model.forgetUnderReplicated()
      this.#take(operation)
    }
    for (; lost < losses.length; lost += 1)
      for (const model of this.#models.values()) model.forgetUnderReplicated()
  }

  #model(user: string | undefined): CartModel {
    const known = this.#models.get(user ?? '')
    if (known !== undefined) return known
    const model = new CartModel((epoch) => this.#beganMs.get(epoch) ?? null)
    this.#models.set(user ?? '', model)
    return model
  }

  #take(operation: Operation): void {
    const { kind, outcome, input, output } = operation
    if ((cartChangeKinds as readonly string[]).includes(kind)) return this.#change(operation)
    switch (kind) {
      case 'cart.view':
        if (outcome === 'ok') this.#see(operation, output.cart)
        return
      case 'order.place':
        return this.#order(operation)
      case 'register':
      case 'login':
        if (outcome === 'ok' && input.guest !== undefined)
          this.#model(output.user).mergeGuest(this.#model(input.guest))
        return
      case 'order.read':
      case 'order.list':
      case 'order.cancel':
        for (const order of [output.order, ...(output.orders ?? [])])
          if (order !== undefined && outcome === 'ok') this.#learn(order, input.user, operation.returnedMs)
        return
      default:
        return
    }
  }

  #change(operation: Operation): void {
    const { kind, outcome, input, output, number } = operation
    const model = this.#model(input.user)
    const skus = kind === 'cart.clear' ? 'all' : ((input.sku ?? '') as VariantId)
    const removal: Removal | null = kind === 'cart.add' ? null : model.beginRemoval(skus)
    const adds = (kind === 'cart.add' || kind === 'cart.set') && (input.quantity ?? 0) > 0
    const entry =
      adds && skus !== 'all'
        ? model.beginAddition(skus, input.quantity ?? 0, input.key ?? String(number))
        : null
    if (outcome === 'fail') {
      if (entry !== null) entry.refused = true
      if (removal !== null) removal.ending.undone = true
      return
    }
    if (outcome === 'unknown') {
      // A paused node can execute the request whenever it resumes, so it stays in flight forever.
      if (removal !== null) model.trackInFlight(skus, removal.ending, () => false)
      return
    }
    const stamp = this.#stamp(operation)
    if (removal !== null) model.confirmRemoval(this.#narrowRemoval(operation, removal), stamp, true)
    if (entry !== null) entry.stamp = stamp
    this.#see(operation, output.cart)
  }

  /**
   * Narrows a removal to the entries that it certainly removed. A home server with an incomplete cart may
   * have executed it, and the retry at the next one was deduplicated. If that is possible, only entries
   * missing from the response count.
   */
  #narrowRemoval(operation: Operation, { ending, entries }: Removal): Removal {
    const { output, calledMs, returnedMs } = operation
    if (output.cart?.complete !== true) return { ending, entries: [] }
    if (this.#hadSingleCompleteHome(calledMs, returnedMs)) return { ending, entries }
    return {
      ending,
      entries: entries.filter(
        (entry) => showsRequestedQuantity(operation, entry.variant) && !mayBeReserved(entry),
      ),
    }
  }

  /**
   * Whether there was a single home server with the complete cart: recently no node was unresponsive, and no
   * two were down.
   */
  #hadSingleCompleteHome(calledMs: number, returnedMs: number): boolean {
    const sinceMs = calledMs - twoHomesMs
    return (
      !this.#timeline.wasDisturbed(sinceMs, returnedMs) &&
      this.#timeline.hasAtMostUnavailable(1, sinceMs, returnedMs)
    )
  }

  #stamp(operation: Operation): Stamp {
    const { output, calledMs, returnedMs } = operation
    const home = output.cart?.home ?? ''
    const strong = (output.acks ?? 0) >= 2
    const before = this.#epoch
    if (home !== this.#home) {
      this.#epoch += 1
      const wasDisturbed = this.#timeline.wasDisturbed(this.#lastMs - twoHomesMs, returnedMs)
      this.#beganMs.set(this.#epoch, wasDisturbed ? null : calledMs)
      this.#home = home
    }
    this.#lastMs = returnedMs
    // A home server that learns of a takeover before it responds names its successor and marks the cart
    // incomplete. Either of them may have the change.
    if (operation.kind !== 'cart.view' && output.cart?.complete !== true)
      return { epoch: before, node: '' as NodeName, atMs: returnedMs, strong }
    return { epoch: this.#epoch, node: home as NodeName, atMs: returnedMs, strong }
  }

  #see(operation: Operation, cart: CartSeen | undefined): void {
    if (cart === undefined) return
    const { input, calledMs, returnedMs, number } = operation
    const { epoch, node } = this.#stamp(operation)
    const isChange = operation.kind !== 'cart.view'
    // A change's response reflects the state at its return, a read only the state at its call.
    const view = { epoch, node, complete: cart.complete, requestedAtMs: isChange ? returnedMs : calledMs }
    const what = `operation ${number} of ${this.#name}`
    this.#compare(input.user, cart, returnedMs, what, (model, sku) => model.limits(sku, view))
  }

  #compare(
    user: string | undefined,
    cart: CartSeen,
    atMs: number,
    what: string,
    computeBounds: (model: CartModel, sku: VariantId) => { least: number; most: number },
  ): void {
    const model = this.#model(user)
    const shown = new Map(cart.items.map(({ sku, quantity }) => [sku as VariantId, quantity]))
    for (const sku of new Set([...model.variants(), ...shown.keys()])) {
      const quantity = shown.get(sku) ?? 0
      const { least, most } = computeBounds(model, sku)
      const where = `${what}: ${quantity} of ${sku} at ${cart.home}`
      if (quantity < least)
        this.#found.push({ guarantee: 'P5', text: `${where}, at least ${least} were acknowledged`, atMs })
      if (quantity > most)
        this.#found.push({ guarantee: 'P6', text: `${where}, at most ${most} can be there`, atMs })
    }
  }

  #order(operation: Operation): void {
    const { input, output, outcome, returnedMs } = operation
    const id = getOrder(operation)
    if (!this.#known.has(id)) {
      // On every attempt: if one has no effect, the next orders whatever is in the cart by then.
      const model = this.#model(input.user)
      const { ending } = model.beginRemoval('all', id as OrderId)
      // A request without a response can arrive later, and the wildcard then also orders what was added since.
      if (outcome === 'unknown' && input.hash === '*')
        model.trackInFlight('all', ending, () => this.#known.has(id))
      this.#open.set(id, { id, operation })
    }
    if (outcome === 'ok' && output.order !== undefined)
      return this.#learn(output.order, input.user, returnedMs)
    const { status, problem } = operation.last
    // `out-of-stock` may have no log entry, so the key may still be placed.
    if (status === 409 && problem !== 'out-of-stock') this.#undone(id, problem ?? '')
  }

  #learn(order: OrderSeen, user: string | undefined, atMs: number): void {
    if (order.status === 'pending' || !this.#open.has(order.id)) return
    if (!wasPlaced(order)) return this.#undone(order.id, order.reason ?? '')
    this.#open.delete(order.id)
    this.#known.add(order.id)
    const lines = order.lines.map(({ sku, quantity }) => ({ variant: sku as VariantId, quantity }))
    // An order's response does not name the home server, so the removal is checked only after convergence.
    const stamp = { epoch: Number.POSITIVE_INFINITY, node: '' as NodeName, atMs, strong: false }
    this.#model(user).orderPlaced(order.id as OrderId, lines, stamp)
  }

  #undone(id: string, reason: string): void {
    const outgoing = this.#open.get(id)
    if (outgoing === undefined) return
    this.#open.delete(id)
    this.#known.add(id)
    const held = reason !== 'cart-changed' && reason !== 'empty-cart'
    this.#model(outgoing.operation.input.user).orderUndone(id as OrderId, held)
  }

  /** Checks the final cart after convergence, when only unacknowledged operations remain uncertain. */
  end(user: string, cart: CartSeen, atMs: number): void {
    for (const { id, operation } of this.#open.values()) {
      const stored = this.#stored.get(id)
      if (stored === undefined || stored.status === 'pending') this.#undone(id, 'never decided')
      else this.#learn(stored, operation.input.user, atMs)
    }
    if (!cart.complete)
      this.#found.push({
        guarantee: 'P5',
        text: `in the end the cart of ${this.#name} is not complete`,
        atMs,
      })
    this.#compare(user, cart, atMs, `in the end, ${this.#name}`, (model, sku) => model.limits(sku, null))
    this.#conserve(user, cart, atMs)
  }

  /** Checks that the quantity ordered plus the quantity left never exceeds the quantity added (P4). */
  #conserve(user: string, cart: CartSeen, atMs: number): void {
    const sums = new Map<string, number>()
    const add = (sku: string, quantity: number): void => void sums.set(sku, (sums.get(sku) ?? 0) + quantity)
    for (const { sku, quantity } of cart.items) add(sku, quantity)
    const users = new Set([...this.#models.keys(), user])
    for (const order of this.#stored.values())
      if (users.has(order.user) && wasPlaced(order))
        for (const { sku, quantity } of order.lines) add(sku, quantity)
    // A merged guest's entries are in both models.
    const entries = new Set([...this.#models.values()].flatMap((model) => model.entries))
    for (const [sku, quantity] of sums) {
      const mine = [...entries].filter((entry) => entry.variant === sku && !entry.refused)
      const most = mine.reduce((sum, entry) => sum + entry.quantity, 0)
      if (quantity > most) {
        const text = `${this.#name} ordered or has ${quantity} of ${sku}, and put in ${most} at most`
        this.#found.push({ guarantee: 'P4', text, atMs })
      }
    }
  }
}

function check(history: History, timeline: Timeline): Violation[] {
  const stored = finalOrders(history)
  // A change with a single replica may be lost with its disk.
  const losses = history.nodes.filter(({ condition }) => condition === 'wiped' || condition === 'removed')
  const ends = new Map(history.final('cart').map((line) => [line.process, line]))
  const found: Violation[] = []
  for (const [name, operations] of Map.groupBy(history.operations, ({ process }) => process)) {
    const replay = new Replay(name, timeline, stored)
    replay.run(operations, losses)
    const end = ends.get(name)
    if (end !== undefined) replay.end(end.user, end.cart, end.atMs)
    found.push(...replay.found)
  }
  return [...found, ...unequalReplicas(history)]
}

/** Checks that all replicas of a cart in its server set are equal (P6). */
function unequalReplicas(history: History): Violation[] {
  return history.final('replicas').flatMap(({ user, copies, atMs }) => {
    if (new Set(Object.values(copies)).size <= 1) return []
    const reported = Object.entries(copies).map(([node, content]) => `${node}: ${content}`)
    return [{ guarantee: 'P6', text: `replicas of the cart of ${user} differ: ${reported.join('; ')}`, atMs }]
  })
}

export const carts: Checker = { name: 'carts', check }
