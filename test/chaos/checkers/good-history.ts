/**
 * Generates correct histories from a seed, with lost responses and crashes but without a cluster. Any
 * violation found in them is a false positive.
 */

import { cartHash } from '#node/shop/carts/pricing.ts'
import { computeOrderId } from '#node/shop/orders/placing/checkout.ts'
import type {
  RecordedResponse,
  RecordedRequest,
  Attempt,
  CartSeen,
  HistoryLine,
  Kind,
  OrderSeen,
  ProductSeen,
  View,
} from '#test/chaos/history.ts'
import { seededRandom, type SeededRandom } from '#test/sim/machines/random.ts'
import type { UserId } from '#util/ids.ts'

const nodes = ['n1', 'n2', 'n3', 'n4', 'n5']
const skus = ['A', 'B', 'C']
const serverSet = ['n1', 'n2', 'n3']
const operationsCount = 150
const clients = 3

type Shopper = { process: string; user: string; cart: Map<string, number>; orders: OrderSeen[]; keys: number }
type PlannedOperation = {
  kind: Kind
  process: string
  input: RecordedRequest
  perform: () => OperationResult
}
type OperationResult = { status: number; problem?: string; output: RecordedResponse }

export class PerfectShop {
  readonly lines: HistoryLine[] = []
  readonly #random: SeededRandom
  readonly #products = new Map<string, ProductSeen>()
  readonly #orders = new Map<string, OrderSeen>()
  readonly #shoppers: Shopper[]
  #version = 0
  #term = 1
  #nowMs = 0
  #operations = 0
  #amounts = 1_000
  #seenVersion = 0

  constructor(seed: number) {
    this.#random = seededRandom(seed)
    this.#shoppers = Array.from({ length: clients }, (_, index) => ({
      process: `s${index + 1}`,
      user: `a${String(index + 1).repeat(32)}`,
      cart: new Map<string, number>(),
      orders: [],
      keys: 0,
    }))
  }

  run(): HistoryLine[] {
    this.lines.push({ type: 'run', seed: 1, nodes: 5, minutes: 1, command: '', patience: 1, atMs: 0 })
    for (const node of nodes) this.lines.push({ type: 'node', node, condition: 'live', atMs: 0 })
    this.#views()
    for (const sku of skus) this.#do(this.#put(sku), 'always')
    for (const { process, user } of this.#shoppers) {
      const output = { user, serverSet }
      this.#do({ kind: 'guest', process, input: {}, perform: () => ({ status: 201, output }) }, 'always')
    }
    for (let count = 0; count < operationsCount; count += 1) this.#step()
    this.#end()
    return this.lines
  }

  #step(): void {
    const draw = this.#random.below(20)
    const shopper = this.#random.pick(this.#shoppers)
    if (draw === 0) this.#kill()
    else if (draw === 1) this.#views()
    else if (draw === 2) this.#do(this.#put(this.#random.pick(skus)), 'maybe')
    else if (draw === 3) this.#do(this.#patch(this.#random.pick(skus)), 'maybe')
    else if (draw < 6) this.#do(this.#browse(), 'always')
    else if (draw === 6) this.#do(this.#order(shopper), 'maybe')
    else if (draw === 7) this.#retryOrder(shopper)
    else if (draw < 10) this.#do(this.#readCart(shopper), 'maybe')
    else this.#do(this.#change(shopper), 'maybe')
  }

  /**
   * Records an operation. If its response is lost, it may or may not have taken effect, and may be retried.
   */
  #do(doing: PlannedOperation, how: 'always' | 'maybe'): void {
    this.#operations += 1
    this.#nowMs += this.#random.between(1, 40)
    const draw = how === 'always' ? 9 : this.#random.below(12)
    if (draw === 0) return this.#attempt(doing, { status: 503, problem: 'no-primary', output: {} }, 'fail')
    if (draw === 1) {
      const done = doing.perform()
      this.#attempt(doing, { status: 0, output: {} }, 'unknown')
      return this.#attempt(doing, done)
    }
    if (draw === 2) {
      if (this.#random.chance(0.5)) doing.perform()
      return this.#attempt(doing, { status: 0, output: {} }, 'unknown')
    }
    this.#attempt(doing, doing.perform())
  }

  #attempt(
    { kind, process, input }: PlannedOperation,
    { status, problem, output }: OperationResult,
    outcome: Attempt['outcome'] = status < 400 ? 'ok' : 'fail',
  ): void {
    const calledMs = this.#nowMs
    this.#nowMs += this.#random.between(1, 60)
    const node = this.#random.pick(nodes)
    this.lines.push({
      type: 'attempt',
      process,
      operation: this.#operations,
      kind,
      node,
      calledMs,
      returnedMs: this.#nowMs,
      outcome,
      status: status === 0 ? null : status,
      problem: problem ?? null,
      input,
      output: status === 0 ? {} : { version: this.#version, ...output },
    })
  }

  #put(sku: string): PlannedOperation {
    const handle = sku.toLowerCase()
    this.#amounts += 1
    const amount = this.#amounts
    const perform = (): OperationResult => this.#write(handle, amount)
    return { kind: 'product.put', process: 'admin', input: { handle, amount }, perform }
  }

  /** Builds a conditional write, sometimes against a stale version. */
  #patch(sku: string): PlannedOperation {
    const handle = sku.toLowerCase()
    this.#amounts += 1
    const amount = this.#amounts
    const current = this.#products.get(handle)?.version ?? 0
    const ifMatch = this.#random.chance(0.3) ? current - 1 : current
    const perform = (): OperationResult => {
      if (this.#products.get(handle)?.version === ifMatch) return this.#write(handle, amount)
      return { status: 412, problem: 'precondition-failed', output: {} }
    }
    return { kind: 'product.patch', process: 'admin', input: { handle, amount, ifMatch }, perform }
  }

  #write(handle: string, amount: number): OperationResult {
    const known = this.#products.get(handle)
    if (known?.amount === amount) return { status: 200, output: { products: [known] } }
    this.#version += 1
    const product = { handle, version: this.#version, amount }
    this.#products.set(handle, product)
    return { status: 200, output: { products: [product] } }
  }

  #browse(): PlannedOperation {
    const input = this.#random.chance(0.5) ? { seenVersion: this.#seenVersion } : {}
    this.#seenVersion = this.#version
    const perform = (): OperationResult => ({
      status: 200,
      output: { products: [...this.#products.values()] },
    })
    return { kind: 'catalog.list', process: 'reader', input, perform }
  }

  #getCart({ user, cart }: Shopper): CartSeen {
    const items = [...cart]
      .filter(([, quantity]) => quantity > 0)
      .map(([sku, quantity]) => ({
        sku,
        quantity,
        unitPrice: this.#products.get(sku.toLowerCase())?.amount ?? 0,
      }))
    const hash = cartHash(
      items.map((item) => ({ ...item, variant: item.sku })),
      'USD',
    )
    const total = items.reduce((sum, { quantity, unitPrice }) => sum + quantity * unitPrice, 0)
    return { user, home: 'n1', complete: true, hash, items, total }
  }

  #readCart(shopper: Shopper): PlannedOperation {
    const { process, user } = shopper
    const perform = (): OperationResult => ({ status: 200, output: { cart: this.#getCart(shopper) } })
    return { kind: 'cart.view', process, input: { user }, perform }
  }

  #change(shopper: Shopper): PlannedOperation {
    const { process, user, cart } = shopper
    shopper.keys += 1
    const sku = this.#random.pick(skus)
    const quantity = 1 + this.#random.below(4)
    const kind = this.#random.pick([
      'cart.add',
      'cart.add',
      'cart.add',
      'cart.set',
      'cart.remove',
      'cart.clear',
    ] as const)
    let isDone = false
    const perform = (): OperationResult => {
      if (!isDone && kind === 'cart.add') cart.set(sku, (cart.get(sku) ?? 0) + quantity)
      if (!isDone && kind === 'cart.set') cart.set(sku, quantity)
      if (!isDone && kind === 'cart.remove') cart.delete(sku)
      if (!isDone && kind === 'cart.clear') cart.clear()
      isDone = true
      return { status: 200, output: { cart: this.#getCart(shopper), acks: 2 } }
    }
    const input = { user, sku, quantity, key: `${process}-${shopper.keys}` }
    return { kind, process, input, perform }
  }

  #order(shopper: Shopper): PlannedOperation {
    const { process, user, cart } = shopper
    shopper.keys += 1
    const key = `${process}-order-${shopper.keys}`
    const seen = this.#getCart(shopper)
    const total = seen.items.reduce((sum, line) => sum + line.quantity * line.unitPrice, 0)
    const id = computeOrderId(user as UserId, key)
    const perform = (): OperationResult => {
      const isEmpty = seen.items.length === 0
      const order: OrderSeen = {
        id,
        number: isEmpty ? null : `S-${this.#orders.size + 1}`,
        user,
        status: isEmpty ? 'refused' : 'placed',
        reason: isEmpty ? 'empty-cart' : null,
        lines: seen.items,
        total,
      }
      if (!this.#orders.has(id)) {
        this.#orders.set(id, order)
        if (!isEmpty) cart.clear()
        shopper.orders.push(order)
      }
      if (isEmpty) return { status: 409, problem: 'empty-cart', output: {} }
      return { status: 201, output: { order: this.#orders.get(id) as OrderSeen } }
    }
    const input = { user, key, hash: seen.hash, seen: seen.items, total }
    return { kind: 'order.place', process, input, perform }
  }

  #retryOrder({ process, user, orders }: Shopper): void {
    const placed = orders.filter(({ number }) => number !== null)
    if (placed.length === 0) return
    const order = this.#random.pick(placed)
    const perform = (): OperationResult => ({ status: 200, output: { order } })
    this.#do({ kind: 'order.read', process, input: { user, order: order.id }, perform }, 'maybe')
  }

  #kill(): void {
    const node = this.#random.pick(['n4', 'n5'])
    const fault = this.#operations
    const names = { type: 'fault', fault, kind: 'kill', nodes: [node] } as const
    this.lines.push({ ...names, phase: 'begin', atMs: this.#nowMs })
    this.lines.push({ type: 'node', node, condition: 'dead', atMs: this.#nowMs })
    this.lines.push({ type: 'exit', node, code: null, signal: 'SIGKILL', expected: true, atMs: this.#nowMs })
    this.#nowMs += this.#random.between(100, 900)
    this.lines.push({ type: 'node', node, condition: 'live', atMs: this.#nowMs })
    this.lines.push({ ...names, phase: 'end', atMs: this.#nowMs })
    this.#term += 1
    this.#views()
  }

  #view(node: string): View {
    return {
      node,
      term: this.#term,
      primary: nodes[this.#term % nodes.length] ?? null,
      catalog: { version: this.#version, digest: `digest ${this.#version}` },
      orders: { count: this.#orders.size, digest: `orders ${this.#orders.size}` },
      settled: true,
      halted: null,
      members: nodes,
      voters: nodes,
      oldestMs: 0,
    }
  }

  #views(): void {
    for (const node of nodes) {
      const calledMs = this.#nowMs
      this.#nowMs += 1
      this.lines.push({ type: 'view', calledMs, atMs: this.#nowMs, ...this.#view(node) })
    }
  }

  #end(): void {
    this.#nowMs += 5_000
    const final = { type: 'final', atMs: this.#nowMs } as const
    this.lines.push({ ...final, of: 'views', views: nodes.map((node) => this.#view(node)) })
    const stored = [...this.#orders.values()]
    for (const node of nodes) {
      this.lines.push({ ...final, of: 'orders', node, orders: stored })
      this.lines.push({ ...final, of: 'products', node, products: [...this.#products.values()] })
    }
    this.lines.push({
      ...final,
      of: 'stock',
      sku: 'A',
      supplied: 6,
      sold: 5,
      left: 1,
      lowest: 0,
      committed: 2,
      open: 2,
    })
    const received = stored.map(({ id, status }, index) => ({ id: index + 1, order: id, status }))
    for (const consumer of ['reader', 'webhook'] as const)
      this.lines.push({ ...final, of: 'program', program: consumer, received })
    for (const shopper of this.#shoppers) {
      const { process, user } = shopper
      const cart = this.#getCart(shopper)
      this.lines.push({ ...final, of: 'cart', process, user, cart })
      const content = JSON.stringify(cart.items)
      this.lines.push({ ...final, of: 'replicas', user, copies: { n1: content, n2: content } })
    }
  }
}
