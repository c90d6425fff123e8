/**
 * An admin client that pays, ships in parts, credits and refunds the newest orders, and reads their invoices.
 */

import type { OrderChange } from '../../../node/shop/orders/changes/order-change.ts'
import type { BookedDocument } from '../../sim/checkers/books.ts'
import { drawTransition } from '../../sim/clients/transitions.ts'
import type { Kind, OrderSeen } from '../history.ts'
import type { OperationResult } from './client.ts'
import { omitHoarded } from './hoarder.ts'
import type { Request } from './http.ts'
import { toBookedDocument, toMoney, type BodyKind, type InvoiceDocument } from './responses.ts'
import type { StaffOptions } from './store-manager.ts'

const thinkMinMs = 150
const thinkMaxMs = 900
const timeoutMs = 3_000
const resources = {
  paid: 'payments',
  refunded: 'refunds',
  credited: 'credits',
  shipped: 'shipments',
} as const

/** Returns a change as the API takes it. One that names nothing is for the order's total. */
export function toChangeBody(
  { to: _to, amount, lines, shippingAmount, ...rest }: OrderChange,
  total: number,
) {
  const money = (value: number | undefined) => (value === undefined ? undefined : toMoney(value))
  return {
    ...rest,
    amount: money(amount ?? ((lines ?? shippingAmount) === undefined ? Math.max(1, total) : undefined)),
    lines: lines?.map((one) => ({
      line: one.line,
      quantity: one.quantity || undefined,
      amount: money(one.amount),
    })),
    shippingAmount: money(shippingAmount),
  }
}

export class Cashier {
  /** The invoices and credit notes as they were read during the run. */
  readonly documents: BookedDocument[] = []
  /** What each reference asked for, because an order's history does not show it. */
  readonly restocks = new Map<string, boolean | undefined>()
  readonly #options: StaffOptions

  constructor(options: StaffOptions) {
    this.#options = options
  }

  async work(): Promise<void> {
    const { random, isOver } = this.#options
    while (!isOver()) {
      await this.#options.client.pace.pause(random.between(thinkMinMs, thinkMaxMs))
      const { attempt } = await this.#send('order.list', '/api/admin/orders?limit=20', {}, 'orders')
      const placed = omitHoarded(attempt.output.orders).filter(({ number }) => number !== null)
      if (placed.length === 0) continue
      const order = random.pick(placed)
      for (let left = 1 + random.below(4); left > 0 && !isOver(); left -= 1) await this.#change(order)
      if (!isOver()) await this.#readDocuments(order)
    }
  }

  async #change(order: OrderSeen): Promise<void> {
    const change = drawTransition(this.#options.random, order)
    const { to } = change
    const orderPath = `/api/admin/orders/${order.id}`
    if (to === 'shipment-cancelled') {
      const path = `${orderPath}/shipments/${change.shipmentNumber}/cancel`
      await this.#send('order.change', path, { method: 'POST' }, 'order')
      return
    }
    // The administrators cancel.
    if (to !== 'paid' && to !== 'refunded' && to !== 'credited' && to !== 'shipped') return
    const reference = `${to}-${this.restocks.size + 1}`
    this.restocks.set(reference, change.restock)
    const json = {
      reference,
      ...(to === 'shipped' ? { lines: change.lines } : toChangeBody(change, order.total)),
    }
    await this.#send('order.change', `${orderPath}/${resources[to]}`, { method: 'POST', json }, 'order')
  }

  async #readDocuments({ id }: OrderSeen): Promise<void> {
    const { outcome, response } = await this.#send(
      'invoice.list',
      `/api/admin/invoices?order=${id}`,
      {},
      'nothing',
    )
    if (outcome !== 'ok') return
    this.documents.push(...(response.json as { items: InvoiceDocument[] }).items.map(toBookedDocument))
  }

  async #send(kind: Kind, path: string, request: Request, reading: BodyKind): Promise<OperationResult> {
    const { cluster, client, patience } = this.#options
    return await client.operate({
      process: 'cashier',
      kind,
      path,
      request: { ...request, token: cluster.adminToken, timeoutMs: timeoutMs * patience },
      input: { what: `${path} ${JSON.stringify(request.json ?? {})}` },
      reading,
      insists: true,
    })
  }
}
