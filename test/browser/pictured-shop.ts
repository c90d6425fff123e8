/** The shop that the manual's pictures show: the launcher's sample, after a month of sales. */

import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, vi } from 'vitest'
import { ClusterClient } from '#cli/client.ts'
import { addSampleCollections } from '#cli/local/sample/collections.ts'
import { addSampleLanguage } from '#cli/local/sample/language.ts'
import { addSampleCheckout, importSampleCatalog } from '#cli/local/sample/shop.ts'
import { adminToken, fetchFrom, guest, type TestNode } from '#test/fixtures/shop.ts'
import { contact } from '#test/http/shop/mail/mailbox.ts'
import { dayMs } from '#util/durations.ts'
import type { OrderId } from '#util/ids.ts'

const names = [
  'Ada Lovelace',
  'Jane Doe',
  'Erika Mustermann',
  'John Doe',
  'Jean Dupont',
  'Mario Rossi',
  'Jan Jansen',
]
/** The number of orders on each day, oldest first. */
const ordersPerDay = [
  2, 1, 3, 2, 1, 2, 3, 2, 2, 4, 1, 2, 3, 3, 2, 1, 3, 4, 2, 3, 2, 4, 3, 3, 5, 3, 4, 3, 5, 7,
]

/** Loads the launcher's sample into the shop at `url`. */
export async function loadSample(url: string): Promise<void> {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'souk-pictures-'))
  const tokenFile = join(directory.path, 'admin-token')
  writeFileSync(tokenFile, adminToken)
  const client = new ClusterClient(url, tokenFile, 60_000)
  await importSampleCatalog(client, 'USD')
  await addSampleCheckout(client)
  await addSampleCollections(client)
  await addSampleLanguage(client)
}

async function placeOrder(app: TestNode, skus: readonly string[], name: string): Promise<OrderId> {
  const { token } = await guest(app)
  for (const sku of skus) await fetchFrom(app, '/api/cart/items', { token, json: { sku, quantity: 1 } })
  const email = `${name.toLowerCase().replace(' ', '.')}@example.org`
  const json = { hash: '*', contact: { ...contact, name, email }, paymentMethod: 'bank-transfer' }
  const placed = await fetchFrom(app, '/api/orders', { token, headers: { 'idempotency-key': 'k' }, json })
  expect(placed.status, placed.text).toBe(201)
  return String(placed.json['id']) as OrderId
}

async function passDay({ host, node }: TestNode): Promise<void> {
  // A cluster follows a jump of its clocks only if that is at most a day.
  const stepMs = dayMs - 10 * 60_000
  const afterMs = node.clusterTime.calendarMs() + stepMs
  host.running.clock.jumpWall(stepMs)
  await vi.waitUntil(() => node.clusterTime.calendarMs() >= afterMs - 60_000, { timeout: 60_000 })
}

/** Sells for 30 days. The last day's orders have not shipped, and two of them are unpaid. Returns all orders. */
export async function sellForMonth(app: TestNode): Promise<OrderId[]> {
  const { json } = await fetchFrom(app, '/api/products?limit=100')
  // The sample tracks the stock of its amber jewelry, which would sell out.
  const skus = json['items']!.map((item) => String(item['variants']![0]!['sku'])).filter(
    (sku) => !sku.includes('AMB'),
  )
  const orders: OrderId[] = []
  for (const [day, count] of ordersPerDay.entries()) {
    const isToday = day === ordersPerDay.length - 1
    for (let left = count; left > 0; left -= 1) {
      const at = orders.length
      const ordered = [at * 37, at * 11 + 5].slice(0, 1 + (at % 2)).map((index) => skus[index % skus.length]!)
      const id = await placeOrder(app, ordered, names[at % names.length]!)
      orders.push(id)
      if (!isToday || left > 2)
        await app.node.orders.change(id, { to: 'paid', reference: `Transfer ${at + 1}` })
      if (!isToday) await app.node.orders.change(id, { to: 'shipped' })
    }
    if (!isToday) await passDay(app)
  }
  return orders
}
