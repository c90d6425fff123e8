/** The orders API: stale reads, filters and exports. */

import { parse } from 'csv-parse/sync'
import { describe, expect, test } from 'vitest'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import {
  asAdmin,
  fetchFrom,
  guest,
  stockedShop,
  type TestResponse,
  type TestNode,
} from '#test/fixtures/shop.ts'
import { dayMs } from '#util/durations.ts'
import type { OrderId } from '#util/ids.ts'

/** Places one order of LAMP per note, as one shopper, a day apart. */
async function placeOrders(app: TestNode, notes: readonly string[]): Promise<string> {
  const { token } = await guest(app)
  for (const [day, note] of notes.entries()) {
    app.host.setClock((day + 0.5) * dayMs)
    app.host.parts.clusterTime.checkClocks()
    const item = { sku: 'LAMP', quantity: day + 1 }
    expect((await fetchFrom(app, '/api/cart/items', { token, json: item })).status).toBe(200)
    const contact = {
      name: '=HYPERLINK("x")',
      address: 'Lane 1\nFloor 2, "A"',
      postalCode: '10117',
      city: 'Berlin',
      country: 'DE',
    }
    const json = { hash: '*', note, contact }
    const response = await fetchFrom(app, '/api/orders', {
      token,
      json,
      headers: { 'idempotency-key': `k${day}` },
    })
    expect(response.status).toBe(201)
  }
  return token
}

const items = ({ json }: TestResponse): { note: string }[] => json['items'] as never

describe('a read without a quorum', () => {
  test('is marked stale in header and body, for shoppers and staff, unlike a linearizable read', async () => {
    const { cluster, app } = await stockedShop({ nodes: 3 })
    const token = await placeOrders(app, ['a'])
    const [order] = app.host.stores.shop.orders.page({ limit: 1 }).items
    const reads = [
      ['/api/orders', { token }],
      [`/api/orders/${order?.id}`, { token }],
      ['/api/admin/orders', { headers: asAdmin }],
      [`/api/admin/orders/${order?.id}`, { headers: asAdmin }],
    ] as const
    for (const stale of [false, true]) {
      if (stale) for (const host of cluster.hosts.slice(1)) host.kill()
      for (const [path, how] of reads) {
        const { status, headers, json } = await fetchFrom(app, path, how)
        expect([path, status, headers.get('souk-stale'), json['stale']]).toEqual(
          stale ? [path, 200, 'true', true] : [path, 200, null, undefined],
        )
      }
      const exported = await fetchFrom(app, '/api/admin/orders/export', { headers: asAdmin })
      expect(exported.headers.get('souk-stale')).toBe(stale ? 'true' : null)
    }
    // An explicit local read is never marked stale.
    const local = await fetchFrom(app, '/api/admin/orders?local=true', { headers: asAdmin })
    expect(local.headers.get('souk-stale')).toBeNull()
    expect(local.json['stale']).toBeUndefined()
    const headers = { cookie: `souk_session=${token}` }
    for (const path of ['/orders', `/orders/${order?.id}`])
      expect((await fetchFrom(app, path, { headers })).text).toContain('may be out of date')
  })
})

describe('the admin order list', () => {
  test('filters by number, text, time, user and status, and returns 400 for invalid filters', async () => {
    const { app } = await stockedShop()
    await placeOrders(app, ['first', 'second', 'third'])
    const find = async (query: string) =>
      await fetchFrom(app, `/api/admin/orders?${query}`, { headers: asAdmin })
    const notes = async (query: string): Promise<string[]> => items(await find(query)).map(({ note }) => note)
    expect(await notes('number=S-000002')).toEqual(['second'])
    expect(await notes('q=ir')).toEqual(['third', 'first'])
    expect(await notes('from=2026-01-02')).toEqual(['third', 'second'])
    expect(await notes('to=2026-01-02')).toEqual(['first'])
    const secondMs = Date.parse(String((await find('number=S-000002')).json['items']![0]!['createdAt']))
    const notesBefore = (atMs: number) =>
      notes(`from=2026-01-01T13:00:00%2B02:00&to=${new Date(atMs).toISOString()}`)
    expect(await notesBefore(secondMs)).toEqual(['first'])
    expect(await notesBefore(secondMs + 1)).toEqual(['second', 'first'])
    expect(await notes('status=shipped')).toEqual([])
    for (const query of [
      'from=yesterday',
      'to=2026-13-01',
      'number=',
      'q=',
      'user=%20',
      `q=${'x'.repeat(300)}`,
    ]) {
      expect((await find(query)).status, query).toBe(400)
    }
  })
})

describe('exports', () => {
  test('CSV has a row per line, exact amounts and escaped formulas; JSON Lines matches the API', async () => {
    const { app } = await stockedShop()
    await placeOrders(app, ['plain', '@note', 'a "b", c\nd'])
    const csv = await fetchFrom(app, '/api/admin/orders/export', { headers: asAdmin })
    expect(csv.headers.get('content-type')).toBe('text/csv; charset=utf-8')
    expect(csv.headers.get('content-disposition')).toContain('orders.csv')
    const rows: Record<string, string>[] = parse(csv.text, { columns: true })
    expect(rows.map((row) => row['Note'])).toEqual(['a "b", c\nd', "'@note", 'plain'])
    expect(rows[0]).toMatchObject({
      Number: 'S-000003',
      Status: 'placed',
      Currency: 'USD',
      'Line SKU': 'LAMP',
      'Line quantity': '3',
      'Line total': rows[0]?.['Total'] ?? '',
      'Contact name': '\'=HYPERLINK("x")',
      'Contact address': 'Lane 1\nFloor 2, "A"',
      'Contact city': 'Berlin',
      'Contact country': 'DE',
    })
    const lines = await fetchFrom(app, '/api/admin/orders/export?format=jsonl&from=2026-01-02', {
      headers: asAdmin,
    })
    expect(lines.headers.get('content-type')).toBe('application/jsonl')
    const documents = lines.text
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as { note: string })
    const listed = await fetchFrom(app, '/api/admin/orders?from=2026-01-02', { headers: asAdmin })
    expect(documents).toEqual(items(listed))
    expect(documents).toHaveLength(2)
  })

  test('span many pages in one file, and require staff access', async () => {
    const { app } = await stockedShop()
    const token = await placeOrders(app, ['one'])
    const [order] = app.host.stores.shop.orders.page({ limit: 1 }).items
    app.host.stores.shop.transaction((tables) => {
      for (let number = 0; number < 450; number += 1) {
        const id = `o${number.toString(16).padStart(32, '0')}` as OrderId
        tables.orders.insert({ ...(order as OrderRecord), id }, 1_000 + number, [])
      }
    })
    const { text } = await fetchFrom(app, '/api/admin/orders/export?format=jsonl', { headers: asAdmin })
    const ids = text
      .trimEnd()
      .split('\n')
      .map((line) => (JSON.parse(line) as { id: string }).id)
    expect(ids.length).toBe(451)
    expect(new Set(ids).size).toBe(451)
    expect((await fetchFrom(app, '/api/admin/orders/export', { token })).status).toBe(403)
    expect((await fetchFrom(app, '/api/admin/orders/export')).status).toBe(401)
    expect((await fetchFrom(app, '/api/admin/orders/export?format=xml', { headers: asAdmin })).status).toBe(
      400,
    )
  })
})
