/** A shop with ten jackets, two more in the store Hamburg, five caps, and an untracked mug. */

import { randomUUID } from 'node:crypto'
import { asAdmin, fetchFrom, guest, type TestNode } from '#test/fixtures/shop.ts'
import { contact } from '#test/http/shop/mail/mailbox.ts'

export const jacketBarcode = '4006381333931'

export function callAdmin(app: TestNode, method: string, path: string, json?: object) {
  return fetchFrom(app, `/api/admin/${path}`, {
    method,
    headers: { ...asAdmin, 'idempotency-key': randomUUID() },
    json,
  })
}

export async function fillStockroom(app: TestNode, hasStore = false): Promise<void> {
  for (const [title, barcode] of [
    ['Jacket', jacketBarcode],
    ['Cap', '012345000065'],
    ['Mug', null],
  ] as const) {
    const variants = [{ sku: title.toUpperCase(), barcode, price: { amount: 1_000, currency: 'USD' } }]
    await callAdmin(app, 'PUT', `products/${title.toLowerCase()}`, { title, variants })
  }
  await callAdmin(app, 'PUT', 'payment-methods', { onDelivery: { enabled: true } })
  await callAdmin(app, 'PATCH', 'stock/JACKET', { quantity: 10, expectedQuantity: null })
  await callAdmin(app, 'PATCH', 'stock/CAP', { quantity: 5, expectedQuantity: null })
  if (!hasStore) return
  await app.node.stock.setStores([{ id: 'hamburg', name: 'Hamburg' }], app.node.stock.readStores().revision)
  await callAdmin(app, 'POST', 'stock', { changes: [{ sku: 'JACKET', store: 'hamburg', delta: 2 }] })
}

/** Places an order, and returns a function that ships it. */
export async function order(app: TestNode, sku: string, quantity: number) {
  const { token } = await guest(app)
  await fetchFrom(app, '/api/cart/items', { token, json: { sku, quantity } })
  const request = { token, headers: { 'idempotency-key': 'k' }, json: { hash: '*', contact } }
  const { json } = await fetchFrom(app, '/api/orders', request)
  const body = `Reference,Tracking number\n${String(json['number'])},1Z1\n`
  return (at = app) =>
    fetchFrom(at, '/api/admin/shipments/tracking', { headers: asAdmin, type: 'text/csv', body })
}

/** Returns the quantity of a variant in the main stock, or in a store. */
export async function readQuantity(app: TestNode, sku: string, store?: string): Promise<unknown> {
  const { json } = await callAdmin(app, 'GET', `stock?sku=${sku}${store ? `&store=${store}` : ''}`)
  return json['items']?.[0]?.['quantity']
}
