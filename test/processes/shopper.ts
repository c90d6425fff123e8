import { randomUUID } from 'node:crypto'
import type { z } from 'zod'
import type { cartResponse } from '#http/shop/carts/schemas.ts'
import type { orderResponse } from '#http/shop/orders/schemas.ts'
import type { ApiResponse, ApiClient, ApiRequest } from './api-client.ts'

/** A cart as the API returns it. */
export type CartBody = z.input<typeof cartResponse>
/** An order as the API returns it. */
export type OrderBody = z.input<typeof orderResponse>

/** A guest who uses the JSON API at any node, and retries with the same idempotency key. */
export class ApiShopper {
  readonly user: string
  readonly #token: string
  readonly #api: ApiClient

  private constructor(api: ApiClient, token: string, user: string) {
    this.#api = api
    this.#token = token
    this.user = user
  }

  static async arrive(api: ApiClient, node = api.nodes[0] as string): Promise<ApiShopper> {
    const { token, user } = await api.guest(node)
    return new ApiShopper(api, token, user)
  }

  /** Sends one request to one node, without retries. */
  async at(node: string, path: string, options: ApiRequest = {}): Promise<ApiResponse> {
    return await this.#api.request(node, path, { ...options, token: this.#token })
  }

  /** Fetches the cart, trying the node at position `first` first. */
  async cart(first = 0): Promise<CartBody> {
    const { status, text } = await this.#api.requestWithRetry('/api/cart', { token: this.#token }, first)
    if (status !== 200) throw new Error(`no cart: ${status} ${text}`)
    return JSON.parse(text) as CartBody
  }

  async add(sku: string, quantity: number, first = 0): Promise<ApiResponse> {
    const request = { method: 'POST', token: this.#token, json: { sku, quantity } }
    return await this.#api.requestWithRetry('/api/cart/items', request, first)
  }

  async order(
    hash: string,
    key: string = randomUUID(),
    first = 0,
  ): Promise<{ status: number; order: OrderBody }> {
    const request = { method: 'POST', token: this.#token, key, json: { hash } }
    const { status, text } = await this.#api.requestWithRetry('/api/orders', request, first)
    return { status, order: JSON.parse(text) as OrderBody }
  }
}

/** Returns a cart's quantities by SKU. */
export function quantities(cart: CartBody): { [sku: string]: number } {
  return Object.fromEntries(cart.items.map(({ sku, quantity }) => [sku, quantity]))
}
