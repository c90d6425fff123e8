/** The catalog history: how it is written, trimmed and served. */

import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { diffProducts } from '#node/shop/catalog/diff.ts'
import { HistoryTable, historyEntriesMax } from '#node/shop/catalog/history-table.ts'
import type { CatalogHistoryEntry, ProductChange } from '#node/shop/catalog/product.ts'
import { asAdmin, fetchFrom, stockedShop } from '#test/fixtures/shop.ts'
import {
  createStateMachine,
  copySnapshot,
  handle,
  memoryStores,
  product,
  variant,
} from '#test/fixtures/stores.ts'
import { fieldChangesMax, type FieldChange } from '#util/audit.ts'
import type { Handle } from '#util/ids.ts'

const lampFields = { title: 'Lamp', vendor: 'Brass & Co', variants: [variant('LAMP', 100)] }

function merge(name: string, fields: object, more: object = {}): ProductChange {
  return { op: 'merge', handle: handle(name), fields, ...more } as ProductChange
}

describe('applying', () => {
  test('a history entry records the author, node, time and changed fields', () => {
    const shop = createStateMachine()
    const run = (changes: ProductChange[], by: string) =>
      shop.run({ kind: 'catalog.write', changes, by, node: 'n2' as never })
    run([merge('lamp', lampFields)], 'Ada')
    run([merge('lamp', { vendor: 'Lee', variants: [variant('LAMP', 120), variant('LAMP-2', 5)] })], 'Zoë')
    run([merge('lamp', { vendor: 'Lee' })], 'nobody: nothing changes')
    run([merge('lamp', { title: 'x' }, { ifMatch: 1 })], 'nobody: rejected')
    run([{ op: 'delete', handle: handle('lamp') }], 'Ada')
    const { items } = shop.shop.history.page({ limit: 10 })
    expect(items).toMatchObject([
      { version: 3, by: 'Ada', change: 'deleted', fields: [] },
      {
        version: 2,
        by: 'Zoë',
        node: 'n2',
        handle: 'lamp',
        change: 'updated',
        fields: [
          { field: 'vendor', before: 'Brass & Co', after: 'Lee' },
          { field: 'variants.LAMP.price', before: '100 USD', after: '120 USD' },
          { field: 'variants.LAMP-2', before: null },
        ],
      },
      { version: 1, by: 'Ada', change: 'created', fields: [] },
    ])
    expect(items[0]?.at).toMatch(/^\d{4}-.*Z$/)
  })

  test('a history entry may lack a node, and a product that is created and deleted in one batch leaves no entry', () => {
    const shop = createStateMachine()
    shop.change(merge('a', { ...lampFields, variants: [variant('A', 1)] }), merge('b', lampFields), {
      op: 'delete',
      handle: handle('b'),
    })
    expect(shop.shop.history.page({ limit: 10 }).items).toMatchObject([{ handle: 'a', node: null }])
  })

  test('the change history is paginated newest first, for all products or for one', () => {
    const shop = createStateMachine()
    for (const title of ['1', '2', '3']) {
      shop.change(merge('a', { title, variants: [variant('A', 1)] }))
      shop.change(merge('b', { title, variants: [variant('B', 1)] }))
    }
    const versions: number[] = []
    for (let cursor: string | undefined; ;) {
      const page = shop.shop.history.page({
        handle: handle('a'),
        limit: 2,
        ...(cursor === undefined ? {} : { cursor }),
      })
      versions.push(...page.items.map(({ version }) => version))
      if (page.next === null) break
      cursor = page.next
    }
    expect(versions).toEqual([5, 3, 1])
    expect(shop.shop.history.page({ limit: 3 }).items.map(({ version }) => version)).toEqual([6, 5, 4])
    expect(() => shop.shop.history.page({ limit: 3, cursor: 'x' })).toThrow('cursor')
  })

  test('the change history drops its oldest entries at the size limit', () => {
    const statements: unknown[][] = []
    const table = new HistoryTable(
      { connection: { run: (...all: unknown[]) => statements.push(all) } } as never,
      () => undefined,
    )
    table.append([{ handle: 'a' } as CatalogHistoryEntry])
    expect(statements.at(-1)).toEqual([
      expect.stringContaining('DELETE FROM catalog_history'),
      historyEntriesMax,
    ])
  })

  test('the change history is included in full snapshots but not in catalog-only snapshots', async () => {
    const shop = createStateMachine()
    shop.change(merge('a', lampFields))
    for (const [kind, count] of [
      ['full', 1],
      ['catalog', 0],
    ] as const) {
      const other = memoryStores()
      await copySnapshot(shop.shop, other.shop, kind)
      expect(other.shop.history.page({ limit: 5 }).items).toHaveLength(count)
    }
  })
})

describe('product diff', () => {
  const fields = (change: FieldChange): string => change.field

  test('is empty for equal products, and truncates long texts at character boundaries', () => {
    const one = product('a', 1)
    expect(diffProducts(one, structuredClone(one))).toEqual([])
    const [change] = diffProducts(one, { ...one, description: '😀'.repeat(300) })
    expect(change?.after).toHaveLength(200)
    expect(change?.after?.isWellFormed()).toBe(true)
  })

  test('lists removed and reordered variants, and ends with a marker when truncated', () => {
    const one = { ...product('a', 1), variants: [variant('A', 1), variant('B', 1), variant('C', 1)] }
    const two = { ...one, variants: [variant('C', 1), variant('A', 1)] }
    expect(diffProducts(one, two).map(fields)).toEqual(['variants.B', 'variants'])
    const many = Array.from({ length: 50 }, (_, index) => variant(`S${index}`, 1))
    const found = diffProducts(
      { ...one, variants: many },
      { ...one, variants: many.map((each) => ({ ...each, price: { ...each.price, amount: 2 } })) },
    )
    expect(found.length).toEqual(fieldChangesMax)
    expect(found.at(-1)?.field).toBe('…')
  })

  test('is never empty for different products', async () => {
    const text = fc.constantFrom('', 'a', 'b')
    const shape = fc.record({
      title: text,
      description: text,
      tags: fc.array(text, { maxLength: 2 }),
      variants: fc.uniqueArray(fc.record({ sku: text, amount: fc.nat(2) }), {
        selector: ({ sku }) => sku,
        maxLength: 3,
      }),
    })
    await fc.assert(
      fc.property(shape, shape, (a, b) => {
        const full = ({ variants, ...rest }: typeof a) => ({
          ...product('p', 1),
          ...rest,
          variants: variants.map(({ sku, amount }) => variant(sku, amount)),
        })
        const one = full(a)
        const two = full(b)
        expect(diffProducts(one, two).length > 0).toBe(JSON.stringify(one) !== JSON.stringify(two))
      }),
    )
  })
})

describe('over HTTP', () => {
  test('the API returns the change history of all products or of one, with the author’s name from the Souk-Admin header', async () => {
    const { app } = await stockedShop()
    await fetchFrom(app, '/api/admin/products/lamp', {
      method: 'PATCH',
      headers: { ...asAdmin, 'souk-admin': 'Zo%C3%AB' },
      json: { vendor: 'V' },
    })
    await fetchFrom(app, '/api/admin/products/lamp', { method: 'DELETE', headers: asAdmin })
    const get = async (path: string) => await fetchFrom(app, path, { headers: asAdmin })
    expect((await get('/api/admin/products/lamp/history')).json['items']).toMatchObject([
      { change: 'deleted', by: 'admin' },
      { change: 'updated', by: 'Zoë', fields: [{ field: 'vendor', before: '', after: 'V' }] },
      { change: 'created', version: 2 },
    ])
    const first = await get('/api/admin/history?limit=2')
    expect(first.json['items']).toHaveLength(2)
    const rest = await get(`/api/admin/history?limit=20&cursor=${String(first.json['next'])}`)
    expect(rest.json['items']?.length).toBe(3)
    expect(rest.json['next']).toBeNull()
    expect((await get('/api/admin/history?handle=A%20B')).status).toBe(400)
    expect((await get('/api/admin/history?handle=shirt')).json['items']).toMatchObject([
      { handle: 'shirt' as Handle },
    ])
    expect((await fetchFrom(app, '/api/admin/history')).status).toBe(401)
  })
})
