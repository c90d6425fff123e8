/** An HTTP client for real nodes that checks the API's general guarantees on every response. */

import assert, { AssertionError } from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { TestCluster } from '#test/fixtures/real-cluster.ts'

/** A parsed JSON object. */
type Json = { readonly [name: string]: unknown }
/** An HTTP response with its parsed body. */
export type ApiResponse = {
  readonly status: number
  readonly headers: Headers
  readonly text: string
  /** Empty if the body is not a JSON object. */
  readonly json: Json
}
/** The options of one API request. */
export type ApiRequest = {
  readonly method?: string
  readonly token?: string
  readonly key?: string
  readonly json?: unknown
  readonly body?: string
  readonly type?: string
  readonly headers?: { readonly [name: string]: string }
}

/** A healthy cluster always responds within this time. */
const requestTimeoutMs = 10_000
const retryForMs = 20_000
const retryDelayMs = 50
/** Statuses after which the request had no effect or an unknown one, and may be retried. */
const retryableStatuses: ReadonlySet<number> = new Set([429, 503, 504])

function toHeaders({ token, key, json, type, headers }: ApiRequest): Headers {
  const all = new Headers(headers)
  if (token !== undefined) all.set('authorization', `Bearer ${token}`)
  if (key !== undefined) all.set('idempotency-key', key)
  if (json !== undefined) all.set('content-type', 'application/json')
  if (type !== undefined) all.set('content-type', type)
  return all
}

function checkProblem({ status, headers, json }: ApiResponse, method: string): void {
  assert.equal(headers.get('content-type'), 'application/problem+json')
  if (status === 503 || status === 429) assert.match(headers.get('retry-after') ?? '', /^[1-9]\d*$/)
  if (method === 'HEAD') return
  assert.match(String(json['type']), /^\/problems\/[a-z-]+$/)
  assert.deepEqual(
    [json['status'], typeof json['title'], typeof json['detail']],
    [status, 'string', 'string'],
  )
}

/** Summarizes a response as its status and problem code, such as `409 empty-cart`. */
export function outcome({ status, json }: ApiResponse): string {
  const type = json['type']
  return typeof type === 'string' ? `${status} ${type.replace('/problems/', '')}` : String(status)
}

/** Sends API requests to the nodes of a test cluster. */
export class ApiClient {
  readonly cluster: TestCluster
  readonly nodes: readonly string[]

  constructor(cluster: TestCluster, nodes: readonly string[]) {
    this.cluster = cluster
    this.nodes = nodes
  }

  get admin(): string {
    return this.cluster.adminToken()
  }

  async request(node: string, path: string, options: ApiRequest = {}): Promise<ApiResponse> {
    const { method = 'GET', json, body } = options
    const payload = json === undefined ? body : JSON.stringify(json)
    const headers = toHeaders(options)
    // Keep-alive is off, because tests kill nodes.
    headers.set('connection', 'close')
    const response = await fetch(this.cluster.url(node, path), {
      method,
      headers,
      redirect: 'manual',
      signal: AbortSignal.timeout(requestTimeoutMs),
      ...(payload === undefined ? {} : { body: payload }),
    })
    const text = await response.text()
    const result = {
      status: response.status,
      headers: response.headers,
      text,
      json: /^application\/(problem\+)?json$/.test(response.headers.get('content-type') ?? '')
        ? parsed(text)
        : {},
    }
    assert.equal(result.headers.get('souk-node'), node)
    assert.match(result.headers.get('souk-catalog-version') ?? '', /^\d+$/)
    if (result.status >= 400) checkProblem(result, method)
    return result
  }

  /** Retries a request across the nodes, with one idempotency key, until it gets a final response. */
  async requestWithRetry(path: string, options: ApiRequest = {}, first = 0): Promise<ApiResponse> {
    const keyed = options.method === undefined ? options : { key: randomUUID(), ...options }
    const deadlineMs = performance.now() + retryForMs
    for (let attempt = first; ; attempt += 1) {
      const node = this.nodes[attempt % this.nodes.length] as string
      let last: string
      try {
        const response = await this.request(node, path, keyed)
        if (!retryableStatuses.has(response.status)) return response
        last = `${response.status} ${response.text}`
      } catch (error) {
        if (error instanceof AssertionError) throw error
        last = String(error)
      }
      if (performance.now() > deadlineMs) throw new Error(`${path} had no luck, at last at ${node}: ${last}`)
      await sleep(retryDelayMs)
    }
  }

  /** Sends a request to several nodes and returns each node's `outcome`. */
  async outcomes(path: string, options: ApiRequest = {}, nodes = this.nodes): Promise<string[]> {
    return await Promise.all(nodes.map(async (node) => outcome(await this.request(node, path, options))))
  }

  async guest(node: string): Promise<{ token: string; user: string; home: string; away: string[] }> {
    const { json } = await this.request(node, '/api/guests', { method: 'POST' })
    const { token, user, home } = json as { token: string; user: { id: string }; home: { node: string } }
    return {
      token,
      user: user.id,
      home: home.node,
      away: this.nodes.filter((other) => other !== home.node),
    }
  }

  async putProduct(node: string, handle: string, amount: number, status = 'active'): Promise<ApiResponse> {
    const variants = [{ sku: handle.toUpperCase(), price: { amount, currency: 'USD' } }]
    const json = { title: `Product ${handle}`, status, variants }
    const response = await this.request(node, `/api/admin/products/${handle}`, {
      method: 'PUT',
      token: this.admin,
      json,
    })
    assert.equal(response.status, 200)
    return response
  }

  async add(node: string, token: string, sku: string, quantity = 1, key?: string): Promise<ApiResponse> {
    const json = { sku, quantity }
    const request = { method: 'POST', token, json, ...(key === undefined ? {} : { key }) }
    return await this.request(node, '/api/cart/items', request)
  }

  async order(node: string, token: string, key: string, json: unknown): Promise<ApiResponse> {
    return await this.request(node, '/api/orders', { method: 'POST', token, key, json })
  }
}

function parsed(text: string): Json {
  return text === '' ? {} : (JSON.parse(text) as Json)
}
