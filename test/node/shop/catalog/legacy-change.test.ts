/** The catalog beside release 0.9, which knows only `catalog.change`. */

import { hash } from 'node:crypto'
import { expect, test } from 'vitest'
import { updateMember } from '../../../../node/core/cluster/commands.ts'
import { toLegacyChange, type LegacyChange } from '../../../../node/shop/catalog/legacy-change.ts'
import type { ProductChange, ProductPatch } from '../../../../node/shop/catalog/product.ts'
import { stockedCluster } from '../../../fixtures/simulated-cluster.ts'
import {
  TestStateMachine,
  handle,
  memoryStores,
  merge,
  product,
  replace,
  sku,
  variant,
  variantId,
} from '../../../fixtures/stores.ts'
import type { Host } from '../../../sim/machines/host.ts'

const price = { amount: 5, currency: 'USD' }
const sized = (name: string, Size: string) => ({ sku: sku(name), options: { Size }, price })

const log: [string, ProductPatch | null][] = [
  ['lamp', { title: 'Lamp', variants: [sized('S', 'S'), sized('M', 'M'), { sku: sku('X'), price }] }],
  ['lamp', { variants: [{ sku: sku('M'), title: 'Medium' }, sized('T', 'S'), { sku: sku('X') }] }],
  ['lamp', { variants: [{ sku: sku('X'), price: { ...price, amount: 6 } }, { sku: sku('M') }] }],
  ['lamp', { variants: [sized('M', 'M'), sized('M', 'L')] }],
  ['lamp', { variants: [{ sku: sku('N') }] }],
  ['desk', { title: 'Desk', variants: [sized('M', 'M')] }],
  ['desk', { title: 'Desk', variants: [sized('D', 'M')], options: [] }],
  ['desk', { title: 'Desk', variants: [{ sku: sku('D'), price: { ...price, currency: 'EUR' } }] }],
  ['desk', { title: 'Desk', tags: ['a', 'a'], variants: [sized('D', 'M')] }],
  ['desk', null],
]

test('`catalog.change` writes the rows and stored results that release 0.9 writes', () => {
  const stores = memoryStores()
  const shop = new TestStateMachine(stores.shop).begin()
  for (const [name, fields] of log) {
    const change = fields === null ? { op: 'delete', handle: name } : merge(name, fields)
    shop.run({ kind: 'catalog.change', changes: [change as LegacyChange], by: 'test' })
  }
  const all = (sql: string) => stores.connections.shop.all(sql)
  const rows = [
    ...['products', 'catalog_history', 'catalog_versions', 'day_results'].map((table) =>
      all(`SELECT * FROM ${table}`),
    ),
    all('SELECT sku, handle, title, variant_title, image, price, status FROM variants'),
  ]
  // Release 0.9.0 computed this hash.
  expect(hash('sha256', JSON.stringify(rows))).toBe(
    '6a998bed03e687ceb79c216076b4bdda54c26b0610d275cba366397143b99555',
  )
  // After a rollback, release 0.9 compares these between voters, although only some of them would have written them.
  expect(all('SELECT * FROM former_variants')).toEqual([])
  expect(all('SELECT * FROM variants WHERE merchant_sku IS NOT NULL')).toEqual([])
})

const lamp = product('lamp', 1, { variants: [variant('A'), variant('B')] })
const keeping = (...names: string[]) =>
  ({
    ...merge('lamp', { variants: names.map((name) => variant(name)) }),
    keepsOtherVariants: true,
  }) as ProductChange

test.each<[string, ProductChange, boolean]>([
  ['a product as it was read', replace('lamp'), true],
  [
    'a replacement with defaults',
    { op: 'replace', handle: handle('lamp'), fields: { title: 'x', variants: [sized('A', 'S')] } },
    true,
  ],
  ['all variants, keeping the others', keeping('A', 'B'), true],
  ['some variants, keeping the others', keeping('A'), false],
  ['no SKU', merge('lamp', { variants: [{ price }] }), false],
  ['a repeated SKU', merge('lamp', { variants: [sized('A', 'S'), sized('A', 'M')] }), false],
  ['a changed SKU', merge('lamp', { variants: [{ id: variantId('A'), sku: sku('C') }] }), false],
  ['an attribute', replace('lamp', { variants: [{ ...variant('A'), weightGrams: 0 }] }), false],
  ['an SEO text', merge('lamp', { seoTitle: 'x' }), false],
  [
    '501 variants',
    merge('lamp', { variants: Array.from({ length: 501 }, (_, index) => variant(`${index}`)) }),
    false,
  ],
])('whether release 0.9 can take %s', (_name, change, expected) => {
  expect(toLegacyChange(change, () => lamp) !== null).toBe(expected)
})

test('every id is a SKU until the last member has the new release', async () => {
  const cluster = await stockedCluster(3)
  const host = cluster.primary as Host
  const older = cluster.hosts.find((other) => other !== host) as Host
  const { log: client } = host.parts
  const { catalog } = host.api
  older.kill()
  await cluster.run(client.propose(updateMember, client.freshCommandId(), { id: older.id, level: 9 }))
  await cluster.run(catalog.change([merge('desk', { title: 'Desk', variants: [sized('D', 'S')] })], 'test'))
  expect(catalog.product(handle('desk'))?.variants).toMatchObject([{ id: 'D', sku: 'D' }])
  const repeated = [merge('desk', { variants: [sized('D', 'S'), sized('D', 'M')] })]
  await expect(cluster.run(catalog.change(repeated, 'test'))).rejects.toMatchObject({ code: 'conflict' })
  expect(() => catalog.preview(repeated)).toThrow("not every member's release")
  older.start()
  await cluster.waitFor('the upgrade', () => host.parts.members.list().every(({ level }) => level !== 9))
  await cluster.run(catalog.change(repeated, 'test'))
  expect(catalog.product(handle('desk'))?.variants).toMatchObject([
    { id: 'D' },
    { id: expect.stringMatching(/^var_/) },
  ])
})
