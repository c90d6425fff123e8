/**
 * Entries from before an edit refer to other lines, and an exchange's to no money. Every view of an order
 * must cope.
 */

import { parse } from 'csv-parse/sync'
import { sum } from 'es-toolkit/math'
import { expect, test } from 'vitest'
import { getLatest } from '#node/shop/orders/ledger/events.ts'
import { getLedger, isSale } from '#node/shop/orders/ledger/ledger.ts'
import { getPublishedName } from '#node/shop/orders/ledger/published.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { featureParts } from '#server/features.ts'
import { putCode } from '#test/fixtures/checkout.ts'
import { asAdmin, fetchFrom } from '#test/fixtures/shop.ts'
import { cases, seed } from '#test/harness/settings.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { contact, mailingShop, readMails } from '#test/http/shop/mail/mailbox.ts'
import { drawDraft, drawEdit, drawExchange } from '#test/sim/clients/drafts.ts'
import { drawTransition } from '#test/sim/clients/transitions.ts'
import { seededRandom } from '#test/sim/machines/random.ts'
import { ignoreExpected } from '#util/errors.ts'
import type { Sku } from '#util/ids.ts'

const toPlain = (page: string): string => page.replaceAll(/(<[^>]+>|\s)+/g, ' ')
const toCents = (text: string): number => Number(text.replace('−', '-').replaceAll(/[$,.]/g, ''))

/** Returns the total in a text, after checking that its items, and the rows below them, add up to it. */
function readTotal(text: string): number | null {
  const [, items = '', rows = '', total] = /^(.*?) Subtotal:? (.*?) Total:? (\S+)/.exec(text) ?? []
  if (total === undefined) return null
  const amounts = rows.match(/−?\$[\d,.]+/g)!.map(toCents)
  const lines = [...items.matchAll(/(\d+) × (\$[\d,.]+)/g)]
  expect(sum(lines.map(([, units, price]) => Number(units) * toCents(price!))), text).toBe(amounts[0])
  expect(sum(amounts), text).toBe(toCents(total))
  return toCents(total)
}

type Row = Record<string, string>

/** Returns an order's amounts in an export, after checking that its rows add up to the total. */
function readExported(rows: readonly Row[], { id }: OrderRecord) {
  const own = rows.filter((row) => row['Id'] === id)
  const read = (name: string): number => toCents(own[0]![name] ?? '')
  const goods = sum(own.map((row) => toCents(row['Line total']!) - toCents(row['Line discount']!)))
  expect(goods + read('Shipping') + read('Adjustment') + read('Tax')).toBe(read('Total'))
  return { total: read('Total'), credited: read('Credited') }
}

test('after random changes to orders, the amounts on their pages, emails and exports add up, and none is undefined or NaN', async () => {
  const app = await mailingShop()
  const { catalog, orders, staffOrders, feed } = app.node
  const admin = await AdminClient.at(app)
  const random = seededRandom(seed)
  const variants = ['LAMP', 'SHIRT-S'].map((sku) => catalog.variantsBySku(sku as Sku, 1)[0]!.id)
  const range = { variants, codes: ['TEN'] }
  await putCode(app.node, 'TEN')
  const texts: string[] = []
  const show = async (path: string): Promise<string> => {
    const { status, text } = await (path.startsWith('/api')
      ? fetchFrom(app, path, { headers: asAdmin })
      : admin.get(path))
    // The order may not allow an edit or an exchange.
    expect(`${status} ${path}`).toMatch(/^(200|303|409) /)
    texts.push(text)
    return text
  }
  const change = (order: OrderRecord, key: string): Promise<OrderRecord> => {
    const { id, history, status, lines } = order
    if (random.chance(0.3)) return orders.change(id, { ...drawTransition(random, order), reference: key })
    if (status === 'shipped') return staffOrders.create(drawExchange(random, range, order), key, 'Zoë')
    if (getPublishedName(order) !== 'edited')
      return staffOrders.edit(
        { ...drawEdit(random, range, order), edit: { order: id, revision: history.length } },
        'Zoë',
      )
    const last = [{ line: lines.length - 1, quantity: 1 }]
    return orders.change(id, {
      to: random.pick(['paid', 'credited', 'shipped']),
      reference: key,
      lines: last,
    })
  }
  for (let run = 0; run < cases(30, 3); run += 1) {
    let order = await staffOrders.create({ ...drawDraft(random, range), contact }, `${run}`, 'Zoë')
    for (let step = 0; step < 12; step += 1) {
      if ('lines' in getLatest(order) && random.chance(0.4))
        await orders.change(order.id, { to: 'shipment-cancelled', shipmentNumber: 1 }).catch(ignoreExpected)
      order =
        (await change(order, `${run} ${step}`).catch(ignoreExpected)) ?? (await orders.get(order.id)).order
    }
  }
  for (const { id } of (await orders.list({ limit: 200 })).items)
    for (const page of ['', '/refund', '/edit', '/exchange']) await show(`/admin/orders/${id}${page}`)
  const readCsv = async (query: string) =>
    parse<Row>(await show(`/admin/orders/export?format=csv${query}`), { columns: true, bom: true })
  const ordered = await readCsv('')
  const current = await readCsv('&items=current')
  expect(Object.keys(ordered[0]!).at(-4), 'the last column of 1.0.0-rc.2').toBe('Exchange offset')
  const sales = (await orders.list({ limit: 200 })).items.filter(({ status }) => isSale(status))
  for (const order of sales) {
    const owed = order.total - getLedger(order).credited
    expect(readTotal(toPlain(await show(`/admin/orders/${order.id}`))) ?? 0).toBe(owed)
    expect(readExported(current, order)).toEqual({ total: owed, credited: 0 })
    const { total, credited } = readExported(ordered, order)
    expect(total - credited).toBe(owed)
  }
  const staffTexts = texts.length
  await show('/api/admin/events?limit=100')
  for (let after: number | null = null, isEnd = false; !isEnd;) {
    const page = await feed.read({ after, types: featureParts.mailedEvents.customer, limit: 100 })
    for (const event of page.events) texts.push((await app.app.composeMail(event, 'customer'))?.text ?? '')
    ;[after, isEnd] = [page.next, page.isEnd]
  }
  const links = (await readMails(app)).flatMap(
    ({ text }) => /shop\.example(\/orders\/\S+)/.exec(text)?.[1] ?? [],
  )
  for (const link of new Set(links)) await show(link)
  const totals = texts.slice(staffTexts).flatMap((text) => readTotal(toPlain(text)) ?? [])
  expect(totals.length).toBeGreaterThan(sales.length)
  expect(links.length).toBeGreaterThan(0)
  expect(texts.filter((text) => /undefined|NaN/.test(text))).toEqual([])
})
