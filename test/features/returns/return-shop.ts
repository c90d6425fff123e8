/** A shop that offers returns, and its customers. */

import { randomUUID } from 'node:crypto'
import { expect } from 'vitest'
import { returnsSetting } from '#features/returns/schemas.ts'
import { toWords } from '#test/features/gift-cards/card-shop.ts'
import { fetchFrom, guest, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { contact, mailingShop } from '#test/http/shop/mail/mailbox.ts'
import type { OrderId, Sku } from '#util/ids.ts'

export const address = 'Loom <Returns>\n5 River Street'
export const one = { line: 0, quantity: 1, reason: 'too-small' }
export const units = [{ line: 0, quantity: 1 }]

export const offerReturns = (app: TestNode) =>
  app.node.settings.write(returnsSetting, { days: 30, address }, 0)
export const variantOf = (app: TestNode, sku: string) => app.node.catalog.variantsBySku(sku as Sku, 1)[0]!.id

/** Returns what a customer with this session can do with an order. */
export function asCustomer(app: TestNode, id: OrderId, token: string) {
  const path = `/api/orders/${id}/returns`
  const read = async () => (await fetchFrom(app, path, { token })).json
  return {
    id,
    token,
    read,
    ask: (items: object[], key: string = randomUUID(), at = app) =>
      fetchFrom(at, path, { token, json: { items }, headers: { 'idempotency-key': key } }),
    cancel: (withdrawal: unknown) =>
      fetchFrom(app, `${path}/${String(withdrawal)}/cancel`, { token, method: 'POST' }),
    post: (page: string, fields: Record<string, string>) =>
      fetchFrom(app, `/orders/${id}${page}`, {
        token,
        body: new URLSearchParams(fields).toString(),
        type: 'application/x-www-form-urlencoded',
      }),
    /** Returns the states of the order's returns, oldest first. */
    states: async () => (await read())['items']!.map((item) => item['state']).reverse(),
  }
}

/** Orders and pays two shirts in size S, and ships `shipped` of them with any gift. */
export async function buy(
  app: TestNode,
  { shipped = 2, query = '', ...more }: Record<string, string | number> = {},
) {
  const { token } = await guest(app)
  await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'SHIRT-S', quantity: 2 } })
  const request = { token, headers: { 'idempotency-key': 'k' }, json: { hash: '*', contact, ...more } }
  const placed = await fetchFrom(app, `/api/orders${query}`, request)
  expect(placed.status, placed.text).toBe(201)
  const id = String(placed.json['id']) as OrderId
  await app.node.orders.change(id, { to: 'paid', reference: 'paid' })
  if (shipped !== 0)
    await app.node.orders.change(id, { to: 'shipped', ...(shipped === 1 && { lines: units }) })
  return asCustomer(app, id, token)
}

export async function start(options: Record<string, string | number> = {}) {
  const app = await mailingShop()
  await offerReturns(app)
  return { app, ...(await buy(app, options)) }
}

export const refund = (app: TestNode, id: OrderId, reference = 'refund') =>
  app.node.orders.change(id, { to: 'refunded', reference, lines: units })

export function exchange(app: TestNode, order: OrderId, sku: string) {
  const draft = { lines: [{ variant: variantOf(app, sku), quantity: 1 }], exchange: { order, lines: units } }
  return app.node.staffOrders.create(draft, randomUUID(), 'Zoë')
}

/**
 * Opens the filled-in form to which a return's page links, without saying that the parcel is here, unless it
 * `isReceived`. Returns the function that confirms it.
 */
export async function review(
  app: TestNode,
  withdrawal: unknown,
  page: 'refund' | 'exchange',
  isReceived = false,
) {
  const clerk = await AdminClient.at(app)
  const { text } = await clerk.get(`/admin/returns/${String(withdrawal)}`)
  const href = Array.from(text.matchAll(new RegExp(`href="([^"]+/${page}\\?[^"]+)"`, 'g')))
    .map(([, link]) => link!.replaceAll('&amp;', '&'))
    .find((link) => link.includes('arrived=true') === isReceived)!
  const form = (await clerk.get(href)).text
  const fields = readFormFields(form, /<form[^>]*class="((?:refund|draft)[^"]*)"/.exec(form)![1]!)
  const confirm = /name="confirm"\s+value="([^"]*)"/.exec(form)![1]!
  return {
    clerk,
    href,
    words: toWords({ text: form }),
    confirm: () => clerk.post(href.split('?')[0]!, { ...fields, confirm, reference: 'bank' }),
  }
}
