/** A guest with a cart, and staff, as clients of the API. */

import { randomUUID } from 'node:crypto'
import { asAdmin, fetchFrom, guest, type TestNode } from '#test/fixtures/shop.ts'
import { contact } from '#test/http/shop/mail/mailbox.ts'

/** Creates a guest whose cart has one `item`, by default a shirt at $49. */
export async function newBuyer(app: TestNode, item: object = {}) {
  const { token, home } = await guest(app)
  const add = (more: object) =>
    fetchFrom(app, '/api/cart/items', { token, json: { sku: 'SHIRT-S', quantity: 1, ...more } })
  await add(item)
  return {
    token,
    home,
    add,
    quote: async (more: object = {}) =>
      (await fetchFrom(app, '/api/cart/quote', { token, json: { contact, ...more } })).json,
    order: (more: object = {}, key: string = randomUUID(), at = app) =>
      fetchFrom(at, '/api/orders', {
        token,
        headers: { 'idempotency-key': key },
        json: { hash: '*', contact, ...more },
      }),
  }
}

/** Calls `/api/admin/PATH`. */
export function callAdmin(app: TestNode, method: string, path: string, json?: object, headers: object = {}) {
  return fetchFrom(app, `/api/admin/${path}`, { method, json, headers: { ...asAdmin, ...headers } })
}

/** Replaces the lines of an order. */
export async function editOrder(app: TestNode, id: string, lines: readonly object[]) {
  const { headers } = await fetchFrom(app, `/api/orders/${id}`, { headers: asAdmin })
  return await callAdmin(app, 'PUT', `orders/${id}/lines`, { lines }, { 'if-match': headers.get('etag') })
}
