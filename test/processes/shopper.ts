/** A guest who asks any node, and repeats with one key what was not answered. */
import { randomUUID } from 'node:crypto'
import type { z } from 'zod'
import type { cartDocument, orderDocument } from '../../http/kit/documents.ts'
import type { ApiAnswer, ApiClient, Ask } from './api-client.ts'

export type CartAnswer = z.infer<typeof cartDocument>
export type OrderAnswer = z.infer<typeof orderDocument>

export class ApiShopper {
  readonly user: string
  readonly #token: string
  readonly #api: ApiClient

  private constructor(api: ApiClient, token: string, user: string) {
    this.#api = api
    this.#token = token
    this.user = user
  }

  static async arrive(api: ApiClient): Promise<ApiShopper> {
    const { token, user } = await api.guest(api.nodes[0] as string)
    return new ApiShopper(api, token, user)
  }

  /** One attempt at one node. */
  async at(node: string, path: string, ask: Ask = {}): Promise<ApiAnswer> {
    return await this.#api.ask(node, path, { ...ask, token: this.#token })
  }

  /** `first`: number of the node that is asked first. */
  async cart(first = 0): Promise<CartAnswer> {
    const { status, text } = await this.#api.insist('/api/cart', { token: this.#token }, first)
    if (status !== 200) throw new Error(`no cart: ${status} ${text}`)
    return JSON.parse(text) as CartAnswer
  }

  async add(sku: string, quantity: number, first = 0): Promise<ApiAnswer> {
    const ask = { method: 'POST', token: this.#token, json: { sku, quantity } }
    return await this.#api.insist('/api/cart/items', ask, first)
  }

  async order(
    hash: string,
    key: string = randomUUID(),
    first = 0,
  ): Promise<{ status: number; order: OrderAnswer }> {
    const ask = { method: 'POST', token: this.#token, key, json: { hash } }
    const { status, text } = await this.#api.insist('/api/orders', ask, first)
    return { status, order: JSON.parse(text) as OrderAnswer }
  }
}

export function quantities(cart: CartAnswer): { [sku: string]: number } {
  return Object.fromEntries(cart.items.map(({ sku, quantity }) => [sku, quantity]))
}
