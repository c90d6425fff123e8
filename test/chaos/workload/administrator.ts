/**
 * An admin client that changes prices with and without preconditions, deletes and recreates products, and
 * ships orders.
 */

import type { RecordedRequest, Kind } from '#test/chaos/history.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import type { ChaosCatalog } from './catalog.ts'
import type { Client, OperationResult } from './client.ts'
import type { Request } from './http.ts'
import type { OrderDocument, BodyKind } from './responses.ts'

const thinkMinMs = 150
const thinkMaxMs = 900
const timeoutMs = 3_000
const ordersListed = 20

type AdministratorOptions = {
  readonly name: string
  readonly token: string
  readonly client: Client
  readonly random: SeededRandom
  readonly wares: ChaosCatalog
  readonly patience: number
  readonly isOver: () => boolean
}

export class Administrator {
  readonly #options: AdministratorOptions
  #keys = 0

  constructor(options: AdministratorOptions) {
    this.#options = options
  }

  async work(): Promise<void> {
    const { random, isOver } = this.#options
    while (!isOver()) {
      await this.#options.client.pace.pause(random.between(thinkMinMs, thinkMaxMs))
      const draw = random.next()
      if (draw < 0.55) await this.#reprice()
      else if (draw < 0.7) await this.#patch(this.#anyHandle(), undefined)
      else if (draw < 0.8) await this.put(this.#anyHandle())
      else if (draw < 0.86) await this.#comeAndGo()
      else await this.#handleOrder()
    }
  }

  #anyHandle(): string {
    return this.#options.random.pick(this.#options.wares.steady)
  }

  async #send(
    kind: Kind,
    method: string,
    path: string,
    input: RecordedRequest,
    reading: BodyKind,
    more: { json?: unknown; ifMatch?: number } = {},
  ): Promise<OperationResult> {
    const { name, token, client, patience, wares } = this.#options
    const { json, ifMatch } = more
    this.#keys += 1
    const key = `${name}-${this.#keys}`
    const request: Request = {
      method,
      token,
      timeoutMs: timeoutMs * patience,
      ...(method === 'GET' ? {} : { key }),
      ...(json === undefined ? {} : { json }),
      ...(ifMatch === undefined ? {} : { headers: { 'if-match': `"${ifMatch}"` } }),
    }
    const done = await client.operate({ process: name, kind, path, request, input, reading, insists: true })
    wares.note(done.attempt.output.version)
    return done
  }

  /** Creates or replaces a product. */
  async put(handle: string): Promise<OperationResult> {
    const amount = this.#options.wares.nextAmount()
    const sku = this.#options.wares.toSku(handle)
    // The checkers follow variants by SKU, so a product that is created again must get its earlier id.
    const json = { title: handle, variants: [{ id: sku, sku, price: { amount, currency: 'USD' } }] }
    const path = `/api/admin/products/${handle}`
    return await this.#send('product.put', 'PUT', path, { handle, amount }, 'product', { json })
  }

  async #patch(handle: string, ifMatch: number | undefined): Promise<void> {
    const amount = this.#options.wares.nextAmount()
    const sku = this.#options.wares.toSku(handle)
    const json = { variants: [{ sku, price: { amount, currency: 'USD' } }] }
    const condition = ifMatch === undefined ? {} : { ifMatch }
    const path = `/api/admin/products/${handle}`
    const input = { handle, amount, ...condition }
    await this.#send('product.patch', 'PATCH', path, input, 'product', { json, ...condition })
  }

  /** Changes a price by compare-and-set. */
  async #reprice(): Promise<void> {
    const handle = this.#anyHandle()
    const path = `/api/admin/products/${handle}`
    const { attempt } = await this.#send('product.read', 'GET', path, { handle }, 'product')
    const version = attempt.output.products?.[0]?.version
    if (version !== undefined) await this.#patch(handle, version)
  }

  async #comeAndGo(): Promise<void> {
    const { random, wares } = this.#options
    const handle = random.pick(wares.fleeting)
    const path = `/api/admin/products/${handle}`
    await this.#send('product.delete', 'DELETE', path, { handle }, 'nothing')
    await this.put(handle)
  }

  async #handleOrder(): Promise<void> {
    const { random } = this.#options
    const path = `/api/admin/orders?status=placed&limit=${ordersListed}`
    const { response } = await this.#send('order.list', 'GET', path, {}, 'orders')
    const items = (response.json as { items?: OrderDocument[] } | null)?.items ?? []
    if (items.length === 0) return
    const order = random.pick(items).id
    const status = random.pick(['shipped', 'cancelled'])
    const input = { order, status }
    await this.#send('order.status', 'PATCH', `/api/admin/orders/${order}`, input, 'order', {
      json: { status },
    })
  }
}
