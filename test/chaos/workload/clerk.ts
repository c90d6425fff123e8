/**
 * An admin client that creates, edits and exchanges orders. Each request is a double click, and is retried at
 * other nodes.
 */

import type { Draft } from '../../../node/shop/staff-orders/draft.ts'
import type { OrderId, VariantId } from '../../../node/util/ids.ts'
import { drawDraft, drawEdit, drawExchange, type Range } from '../../sim/clients/drafts.ts'
import { formatUnits } from '../checkers/staff-orders.ts'
import type { Kind, OrderSeen, RecordedRequest } from '../history.ts'
import type { OperationResult } from './client.ts'
import { omitHoarded } from './hoarder.ts'
import type { Request } from './http.ts'
import { toMoney, type BodyKind, type OrderDocument } from './responses.ts'
import type { StaffOptions } from './store-manager.ts'

const thinkMinMs = 500
const thinkMaxMs = 2_000
const timeoutMs = 3_000

type Draw = (order: Parameters<typeof drawEdit>[2]) => Draft

/** Returns a draft as the API takes it. Its variants are SKUs. */
function toBody({ lines, shippingPrice, exchange, ...rest }: Draft) {
  const money = (value: number | undefined) => (value === undefined ? undefined : toMoney(value))
  return {
    ...rest,
    lines: lines.map(({ variant: sku, quantity, unitPrice }) => ({
      sku,
      quantity,
      unitPrice: money(unitPrice),
    })),
    shippingPrice: money(shippingPrice),
    returns: exchange?.lines,
    restock: exchange?.restock,
  }
}

export class Clerk {
  readonly #options: StaffOptions
  readonly #getRange: () => Range
  #requests = 0

  constructor(options: StaffOptions, getRange: () => Range) {
    this.#options = options
    this.#getRange = getRange
  }

  /**
   * Takes one order through a canceled shipment, an edit, two shipments and an exchange, so that even a short
   * run has them.
   */
  async open(sku: string): Promise<void> {
    const line = { variant: sku as VariantId, quantity: 1, unitPrice: 100 }
    const { id } = (await this.#create('', { lines: [line], ...this.#createContact() }))!
    const first = [{ line: 0, quantity: 1 }]
    await this.#change(id, 'shipments', { reference: 'canceled' })
    await this.#change(id, 'shipments/1/cancel')
    await this.#edit(id, () => ({ lines: [line, line] }))
    await this.#change(id, 'shipments', { reference: 'first', lines: first })
    await this.#exchange(id, (order) => ({ lines: [line], exchange: { order: order.id, lines: first } }))
  }

  async work(): Promise<void> {
    const { random, isOver } = this.#options
    while (!isOver()) {
      await this.#options.client.pace.pause(random.between(thinkMinMs, thinkMaxMs))
      let id = await this.#findOrCreate()
      for (let left = 1 + random.below(3); left > 0 && id !== undefined && !isOver(); left -= 1)
        if (random.chance(0.5)) await this.#edit(id, (order) => drawEdit(random, this.#getRange(), order))
        else id = await this.#exchange(id, (order) => drawExchange(random, this.#getRange(), order))
    }
  }

  #createContact() {
    const address = {
      name: 'Caller',
      address: 'Main Street 1',
      postalCode: '10115',
      city: 'Berlin',
      country: 'DE',
    }
    return { contact: { ...address, email: `caller-${this.#requests}@phone.test` } }
  }

  async #findOrCreate(): Promise<string | undefined> {
    const { random } = this.#options
    if (random.chance(0.6))
      return (await this.#create('', { ...drawDraft(random, this.#getRange()), ...this.#createContact() }))
        ?.id
    const { attempt } = await this.#send(
      'order.list',
      '/api/admin/orders?status=placed&limit=10',
      {},
      'orders',
    )
    const placed = omitHoarded(attempt.output.orders)
    return placed.length === 0 ? undefined : random.pick(placed).id
  }

  /** Returns an order with its current lines, or null. */
  async #read(id: string) {
    const { outcome, response } = await this.#send('order.read', `/api/admin/orders/${id}`, {}, 'order')
    if (outcome !== 'ok') return null
    const lines = (response.json as OrderDocument).lines.map(({ sku, quantity }) => ({
      variant: sku as VariantId,
      quantity,
    }))
    return { id: id as OrderId, lines, etag: String(response.headers['etag']) }
  }

  async #create(path: string, draft: Draft): Promise<OrderSeen | undefined> {
    this.#requests += 1
    const key = `clerk-${this.#requests}`
    const request = { method: 'POST', key, json: toBody(draft) }
    const results = await Promise.all(
      [1, 2].map(() => this.#send('order.create', `/api/admin/orders${path}`, request, 'order', { key })),
    )
    return results.find(({ outcome }) => outcome === 'ok')?.attempt.output.order
  }

  async #edit(id: string, draw: Draw): Promise<void> {
    const order = await this.#read(id)
    if (order === null) return
    const draft = draw(order)
    const request = { method: 'PUT', headers: { 'if-match': order.etag }, json: toBody(draft) }
    const input = { order: id, key: order.etag, what: formatUnits(draft.lines) }
    await Promise.all(
      [1, 2].map(() => this.#send('order.edit', `/api/admin/orders/${id}/lines`, request, 'order', input)),
    )
  }

  /** Pays and ships an order, and exchanges items of it. Returns the id of the exchange. */
  async #exchange(id: string, draw: Draw): Promise<string | undefined> {
    await this.#change(id, 'payments', { reference: 'clerk', amount: toMoney(2_000) })
    await this.#change(id, 'shipments', { reference: 'clerk' })
    const order = await this.#read(id)
    return order === null ? undefined : (await this.#create(`/${id}/exchanges`, draw(order)))?.id
  }

  async #change(id: string, resource: string, json?: object): Promise<void> {
    await this.#send('order.change', `/api/admin/orders/${id}/${resource}`, { method: 'POST', json }, 'order')
  }

  async #send(
    kind: Kind,
    path: string,
    request: Request,
    reading: BodyKind,
    input: RecordedRequest = {},
  ): Promise<OperationResult> {
    const { cluster, client, patience } = this.#options
    return await client.operate({
      process: 'clerk',
      kind,
      path,
      request: { ...request, token: cluster.adminToken, timeoutMs: timeoutMs * patience },
      input: { what: `${path} ${JSON.stringify(request.json ?? {})}`, ...input },
      reading,
      insists: true,
    })
  }
}
