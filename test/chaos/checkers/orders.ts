/**
 * Checks orders (P2, P3, P4, P7, P17): each one acknowledged with 201 or 202 is finally on every voter, once
 * and unchanged. No rejected or unrequested order exists, and prices and totals are those that the shopper
 * saw.
 */

import { computeOrderId } from '#node/shop/orders/placing/checkout.ts'
import type { Attempt, History, Line, Operation, OrderSeen } from '#test/chaos/history.ts'
import type { UserId } from '#util/ids.ts'
import type { Checker, Violation } from './violation.ts'

/** Returns whether the order was ever placed, whatever its current status. */
export function wasPlaced(order: OrderSeen): boolean {
  return order.number !== null
}

/** Returns the order id, which follows from the user and the idempotency key. */
export function getOrder({ input }: Pick<Operation, 'input'>): string {
  return computeOrderId((input.user ?? '') as UserId, input.key ?? '')
}

/** Returns the first voter's final orders. Another check compares the voters. */
export function finalOrders(history: History): Map<string, OrderSeen> {
  const [first] = history.final('orders')
  return new Map(first?.orders.map((order) => [order.id, order]))
}

function formatLines(lines: readonly Line[]): string {
  const texts = lines.map(({ sku, quantity, unitPrice }) => `${quantity} ${sku} at ${unitPrice}`)
  return texts.sort().join(', ')
}

/** Formats the immutable fields of a decision, which shipping or canceling must not change. */
function formatDecision(order: OrderSeen): string {
  const { number, reason, total, lines } = order
  return JSON.stringify([number, reason, total, formatLines(lines)])
}

/**
 * Returns whether an attempt got `out-of-stock`, and no other may have placed the order anew. One may that
 * reached a node later, or that ordered another cart with the wildcard.
 */
function isFinalShortage(refused: Attempt, attempts: readonly Attempt[]): boolean {
  if (refused.problem !== 'out-of-stock') return false
  const ended = attempts.filter(
    ({ status, outcome, returnedMs }) =>
      returnedMs <= refused.calledMs && (status !== null || outcome === 'fail'),
  )
  if (ended.some(({ status }) => status === 201)) return true
  return ended.length === attempts.length - 1 && (refused.input.hash !== '*' || ended.length === 0)
}

type ReportedOrder = { readonly order: OrderSeen; readonly atMs: number; readonly where: string }

class OrderCheck {
  readonly #history: History
  readonly #stored: Map<string, OrderSeen>
  readonly #endMs: number
  readonly #found: Violation[] = []
  /** Guests who logged in, and whose orders now belong to their accounts. */
  readonly #linkedGuests: ReadonlySet<string | undefined>

  constructor(history: History) {
    this.#history = history
    this.#linkedGuests = new Set(history.operations.map(({ input }) => input.guest))
    this.#stored = finalOrders(history)
    this.#endMs = history.final('orders')[0]?.atMs ?? 0
  }

  run(): Violation[] {
    if (this.#history.final('orders').length === 0) return []
    const placing = this.#history.operations.filter(({ kind }) => kind === 'order.place')
    this.#checkVoters()
    for (const operations of Map.groupBy(placing, getOrder).values()) this.#checkResponses(operations)
    this.#checkUnrequested(placing)
    this.#checkUnchanged()
    this.#checkShipped()
    return this.#found
  }

  #violation(guarantee: string, text: string, atMs = this.#endMs): void {
    this.#found.push({ guarantee, text, atMs })
  }

  #checkVoters(): void {
    const [first, ...others] = this.#history.final('orders')
    for (const { node, orders } of this.#history.final('orders')) {
      const ids = orders.map(({ id }) => id)
      const twice = ids.filter((id, index) => ids.indexOf(id) !== index)
      for (const id of twice) this.#violation('P2', `order ${id} is there twice at ${node}`)
    }
    for (const { node, orders } of others) {
      const theirs = new Map(orders.map((order) => [order.id, JSON.stringify(order)]))
      for (const id of new Set([...theirs.keys(), ...this.#stored.keys()])) {
        const mine = this.#stored.get(id)
        if (theirs.get(id) !== (mine === undefined ? undefined : JSON.stringify(mine)))
          this.#violation('P2', `order ${id} at ${node} differs from the one at ${first?.node}`)
      }
    }
    const numbers = new Map<string, string>()
    for (const { id, number } of this.#stored.values()) {
      if (number === null) continue
      const other = numbers.get(number)
      if (other !== undefined) this.#violation('P2', `orders ${other} and ${id} have number ${number}`)
      numbers.set(number, id)
    }
  }

  /** Checks all requests with one idempotency key against the final order. */
  #checkResponses(operations: readonly Operation[]): void {
    const id = getOrder(operations[0] as Operation)
    const attempts = operations.flatMap((operation) => operation.attempts)
    const stored = this.#stored.get(id)
    for (const attempt of attempts) this.#checkResponse(id, attempt, stored)
    const isRefusal = ({ outcome, status }: Attempt): boolean => outcome === 'fail' && status !== 409
    if (attempts.every(isRefusal) && stored !== undefined && wasPlaced(stored))
      this.#violation('P2', `order ${id} was always refused, and is placed as ${stored.number}`)
    if (stored !== undefined && wasPlaced(stored) && attempts.some((one) => isFinalShortage(one, attempts)))
      this.#violation('P17', `order ${id} was refused (out-of-stock), and is placed as ${stored.number}`)
    for (const operation of operations) this.#checkPrices(operation, stored)
  }

  #checkResponse(id: string, attempt: Attempt, stored: OrderSeen | undefined): void {
    const { outcome, status, problem, output, returnedMs } = attempt
    const reported = output.order
    if (outcome === 'ok' && reported?.id !== id)
      this.#violation('P4', `the key of order ${id} returned order ${reported?.id}`, returnedMs)
    if (outcome === 'ok' && stored === undefined)
      this.#violation('P2', `order ${id} got ${status}, and is lost`)
    if (outcome === 'ok' && status === 201 && stored !== undefined && !wasPlaced(stored))
      this.#violation('P2', `order ${id} got 201, and is ${stored.status} in the end`)
    if (outcome === 'ok' && status === 202 && stored?.status === 'pending')
      this.#violation('P3', `order ${id} got 202, and is pending in the end`)
    if (status === 409 && problem !== 'out-of-stock' && stored !== undefined && wasPlaced(stored))
      this.#violation('P4', `order ${id} was refused (${problem}), and is placed as ${stored.number}`)
    if (problem === 'key-reused')
      this.#violation('P4', `the same request with the key of ${id} got key-reused`, returnedMs)
  }

  /** Checks that the order charges the prices and the total that the shopper saw (P7). */
  #checkPrices({ input }: Operation, stored: OrderSeen | undefined): void {
    if (stored === undefined || !wasPlaced(stored) || input.hash === '*' || input.seen === undefined) return
    const charged = formatLines(stored.lines)
    const seen = formatLines(input.seen)
    if (charged !== seen)
      this.#violation('P7', `order ${stored.id} is of ${charged}; the shopper saw ${seen}`)
    if (stored.total !== input.total)
      this.#violation('P7', `order ${stored.id} costs ${stored.total}; the shopper saw ${input.total}`)
  }

  #checkUnrequested(placing: readonly Operation[]): void {
    const input = new Set(placing.map(getOrder))
    for (const { id, number } of this.#stored.values())
      if (!input.has(id)) this.#violation('P4', `no client sent order ${id} (${number})`)
  }

  /** Checks that every read of a decided order matches its final state (P2). */
  #checkUnchanged(): void {
    for (const { order, atMs, where } of listReportedOrders(this.#history)) {
      if (order.status === 'pending') continue
      const stored = this.#stored.get(order.id)
      if (stored === undefined) this.#violation('P2', `order ${order.id}, read at ${where}, is lost`, atMs)
      else if (formatDecision(stored) !== formatDecision(order)) {
        const text =
          `order ${order.id} was ${formatDecision(order)} at ${where}, ` +
          `and is ${formatDecision(stored)} in the end`
        this.#violation('P2', text, atMs)
      } else if (stored.user !== order.user && !this.#linkedGuests.has(stored.user))
        this.#violation(
          'P2',
          `order ${order.id} of ${stored.user} belonged to ${order.user} at ${where}`,
          atMs,
        )
    }
  }

  #checkShipped(): void {
    for (const { kind, outcome, input, returnedMs } of this.#history.operations) {
      if (kind !== 'order.status' || outcome !== 'ok') continue
      const stored = this.#stored.get(input.order ?? '')
      if (stored?.status !== input.status && stored?.status !== 'refunded')
        this.#violation(
          'P2',
          `order ${input.order} became ${input.status}, and is ${stored?.status}`,
          returnedMs,
        )
    }
  }
}

function listReportedOrders({ attempts }: History): ReportedOrder[] {
  return attempts.flatMap(({ outcome, output, returnedMs, node }) => {
    if (outcome !== 'ok') return []
    const orders = [...(output.orders ?? []), ...(output.order === undefined ? [] : [output.order])]
    return orders.map((order) => ({ order, atMs: returnedMs, where: node }))
  })
}

export const orders: Checker = { name: 'orders', check: (history) => new OrderCheck(history).run() }
