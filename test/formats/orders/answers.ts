/** Asks a shop everything about its orders, through the HTTP API alone. */

import assert from 'node:assert/strict'
import { parse } from 'csv-parse/sync'
import type { Answer, Question, Reading } from './recording.ts'
import type { RunningShop } from './stored-shop.ts'

type Item = { id: string; number: string; lines: unknown[]; total: { currency: string } }

const toFilters = (name: string, values: string): string[] =>
  values.split(/\s+/).map((value) => `${name}=${value}`)

/** The filters of the lists of orders. */
const filters = [
  ...toFilters('status', 'placed paid shipped cancelled refunded refused'),
  ...toFilters(
    'payment',
    'partially-paid paid refund-due partially-refunded refunded repayment-due written-off',
  ),
  ...toFilters(
    'open',
    'any unpaid paid awaiting-payment to-ship on-hold shipped-unpaid unresolved awaiting-return last-units',
  ),
  ...toFilters('pickup', 'to-collect ready none'),
  ...toFilters('discount', 'QUARTER PAIRS'),
]

/**
 * The reads that sum up all orders. The orders are from January and February, and the shop runs after them.
 */
const summaries = [
  'orders/export',
  'orders/export?items=current',
  'invoices/export',
  'stock',
  'withdrawals?limit=100',
  'month-end?month=2026-01',
  'month-end?month=2026-02',
  ...toFilters('by', 'variant product discount').map(
    (by) => `reports/sales?from=2026-01-01&to=2026-02-28&${by}`,
  ),
  // These come last, because printing a list marks its orders as being packed.
  'shipments/pick-list',
  'shipments/addresses?customs=true',
]

/** Returns the items of all pages of a list. */
async function readList(shop: RunningShop, path: string): Promise<Answer> {
  const items: Item[] = []
  // The feed of events has its own names for paging.
  const parameter = path.startsWith('events') ? 'after' : 'cursor'
  for (let query = ''; ;) {
    const { status, text } = await shop.send({ path: path + query })
    if (status !== 200) return { status, body: text }
    const page = JSON.parse(text) as { items: Item[]; next: string | null; more?: boolean }
    items.push(...page.items)
    if (page.next === null || page.more === false) break
    query = `&${parameter}=${encodeURIComponent(page.next)}`
  }
  return { status: 200, body: path.startsWith('orders?') ? items.map(({ id }) => id) : items }
}

/**
 * Sends a request, and returns the response in a form that two releases can agree on:
 *
 * - A path with `limit` is a list, which becomes the items of all its pages. A list of orders has only their
 *   ids.
 * - A CSV file becomes its `columns` and its `rows`.
 * - A PDF becomes its texts.
 * - An error loses its wording, which is no part of the API.
 */
export async function read(shop: RunningShop, question: Question): Promise<Answer> {
  if (question.path.includes('limit=')) return await readList(shop, question.path)
  const { status, headers, text } = await shop.send(question)
  if (headers.get('content-type')?.includes('csv')) {
    const [columns = [], ...cells] = parse(text, { bom: true })
    const rows = cells.map((row) => Object.fromEntries(columns.map((column, index) => [column, row[index]])))
    return { status, body: { columns, rows } }
  }
  const wording = status === 200 ? [] : ['title', 'detail', 'message', 'instance', 'requestId']
  const body: unknown = JSON.parse(text, (key, value: unknown) => (wording.includes(key) ? undefined : value))
  const etag = question.path.startsWith('orders/') ? headers.get('etag') : null
  return { status, ...(etag !== null && { etag }), body }
}

/**
 * Reads all that a shop says about its orders.
 * @param hasEvents Also reads the published events. Each has its order as it was then, so they take long.
 */
export async function readEverything(shop: RunningShop, hasEvents: boolean): Promise<Reading[]> {
  const readings: Reading[] = []
  const ask = async <Body>(question: Question): Promise<Body> => {
    const answer = await read(shop, question)
    // An order may have nothing left to refund.
    const statuses = question.json === undefined ? [200] : [200, 409]
    assert(statuses.includes(answer.status), `${question.path}: ${JSON.stringify(answer)}`)
    readings.push({ ...question, answer })
    return answer.body as Body
  }
  for (const id of await ask<string[]>({ path: 'orders?limit=100' })) {
    const { lines, total } = await ask<Item>({ path: `orders/${id}` })
    // A preview shows what is left of a line and of the payments, which the order itself does not.
    const path = `orders/${id}/refunds/preview`
    await ask({ path, json: { shipping: true } })
    await ask({ path, json: { manual: true, amount: { amount: 1_000, currency: total.currency } } })
    for (const line of lines.keys())
      await ask({ path, json: { manual: true, lines: [{ line, quantity: 1 }] } })
  }
  for (const { number } of await ask<Item[]>({ path: 'invoices?limit=100' }))
    await ask({ path: `invoices/${number}/pdf` })
  for (const { id } of await ask<Item[]>({ path: 'gift-cards?limit=100' }))
    await ask({ path: `gift-cards/${id}/movements?limit=100` })
  for (const filter of filters) await ask({ path: `orders?limit=100&${filter}` })
  if (hasEvents) await ask({ path: 'events?limit=100' })
  for (const path of summaries) await ask({ path })
  return readings
}
