/** What this release does when it rewrites JSON to which a newer one has added a field. */

import { expect, test, vi } from 'vitest'
import { z } from 'zod'
import { canonicalIntent, parseIntent } from '#crdt/intents.ts'
import { declareMember } from '#node/core/cluster/commands.ts'
import { describeSelf } from '#node/core/cluster/member.ts'
import type { DiscountFields } from '#node/shop/discounts/discount.ts'
import { initialCheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { startCluster, stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import {
  createStateMachine,
  handle,
  intent,
  merge,
  orderId,
  remove,
  replace,
  user,
  variant,
} from '#test/fixtures/stores.ts'
import { sell } from '#test/node/ops/backup/bucket-shop.ts'

function openShop() {
  const voter = createStateMachine()
  voter.change(replace('lamp', { variants: [variant('lamp-sku')] }))
  const addField = (table: string, path: string) =>
    voter.shop['connection'].run(`UPDATE ${table} SET json = json_set(json, ?, 'new')`, `$.${path}`)
  return { voter, addField }
}

test.each([
  ['origin', 'origin'],
  ['variants[0].origin', 'variants.0.origin'],
])('a product with the field %s from a newer release can be deleted, but not changed', (path, field) => {
  const { voter, addField } = openShop()
  addField('products', path)
  const stored = voter.shop.products.text(handle('lamp'))
  const refusal = { code: 'conflict', reason: { values: { field } } }
  expect(voter.change(merge('lamp', { title: 'Lamp' }), replace('lamp'), replace('chair'))).toMatchObject({
    result: { value: { outcomes: [refusal, refusal, { outcome: 'created' }] } },
  })
  expect(voter.shop.products.text(handle('lamp'))).toBe(stored)
  voter.change(remove('lamp'))
  expect(voter.shop.products.status(handle('lamp'))).toBeNull()
})

test('a discount with a field from a newer release cannot be changed', () => {
  const { voter, addField } = openShop()
  const fields: DiscountFields = {
    code: 'TEN',
    value: { type: 'percent', percent: '10' },
    isEnabled: true,
    subtotalMin: null,
    startsAt: null,
    endsAt: null,
    usesMax: null,
    isOncePerCustomer: false,
  }
  voter.run({ kind: 'discount.put', fields: { ...fields, excludesReduced: true } })
  expect(voter.run({ kind: 'discount.put', fields }).result.ok).toBe(true)
  addField('discounts', 'value.cap')
  expect(voter.run({ kind: 'discount.put', fields }).result).toMatchObject({
    code: 'conflict',
    message: { values: { field: 'value.cap' } },
  })
})

test('an order and an account keep a field from a newer release when they are changed', () => {
  const { voter, addField } = openShop()
  const account = { id: user, email: 'ada@example.test', passwordHash: 'h1', createdAt: '' }
  voter.run({ kind: 'account.create', account })
  voter.place({ id: orderId(1) })
  addField('orders', 'origin')
  addField('accounts', 'origin')
  voter.run({ kind: 'order.transition', order: orderId(1), to: 'paid', reference: 'p' })
  voter.run({ kind: 'account.password', user, previousHash: 'h1', passwordHash: 'h2' })
  expect(voter.shop.orders.get(orderId(1))).toMatchObject({ status: 'paid', origin: 'new' })
  expect(voter.shop.accounts.get(user)).toMatchObject({ passwordHash: 'h2', origin: 'new' })
})

test('the primary warns once about each field from a newer release that a command drops, and about no other field', async () => {
  const cluster = await stockedCluster(1)
  const { parts, stores } = cluster.hosts[0]!
  const order = await sell(cluster)
  const warn = vi.spyOn(parts.logger, 'warn')
  const addField = (table: string, column: string, path: string) =>
    stores.shop['connection'].run(`UPDATE ${table} SET ${column} = json_set(${column}, ?, 1)`, `$.${path}`)
  const address = { id: 'home', name: 'Ada', country: 'DE' }
  const stored = stores.shop.orders.get(order.id)!
  stores.shop.addresses.putAddress(user, { ...address, city: 'Kiel' })
  addField('members', 'json', 'rack')
  addField('addresses', 'json', 'floor')
  addField('orders', 'json', 'kept')
  addField('orders', 'json', 'lines[0].origin')
  addField('order_contacts', 'contact', 'title')

  const member = describeSelf(parts)
  const definition = parts.commands.get(declareMember)
  const declare = definition.apply
  using _apply = vi.spyOn(definition, 'apply').mockImplementation((...args) => {
    const { addresses, orders } = stores.shop
    addresses.putAddress(user, address)
    orders.rewrite({ ...orders.get(order.id)!, lines: stored.lines }, null)
    orders.setContact(stored)
    return declare(...args)
  })
  const send = (zone: string) => parts.log.submit(declareMember, { member: { ...member, zone } })
  await cluster.run(Promise.all([send('a'), send('b')]))
  expect(warn.mock.calls.map(([data]) => data)).toMatchObject([
    { table: 'members', key: [member.id], field: 'rack' },
    { table: 'addresses', field: 'floor' },
    { table: 'orders', field: 'lines.0.origin' },
    { table: 'order_contacts', column: 'contact', field: 'title' },
  ])
})

test('an order intent with a field from a newer release fails to parse, so it is never proposed without that field', () => {
  const text = canonicalIntent(intent({ tags: [], dots: [] }))
  expect(() => parseIntent(text)).not.toThrow()
  expect(() => parseIntent(text.replace(/}}$/, ',"origin":"new"}}'))).toThrow('not canonical')
})

test('rewriting a setting or the checkout settings drops a field from a newer release, and logs a warning', async () => {
  const cluster = await startCluster({ nodes: 1 })
  const host = cluster.hosts[0]!
  const { quotes, settings } = host.api
  const warn = vi.spyOn(host.parts.logger, 'warn')
  const older = { name: 'greeting', schema: z.object({ text: z.string() }), initial: { text: '' } }
  const newer = { ...older, schema: older.schema.extend({ origin: z.string().optional() }) }
  await cluster.run(settings.write<z.infer<typeof newer.schema>>(newer, { text: 'hi', origin: 'new' }, 0))
  for (const text of ['moin', 'hello']) await cluster.run(settings.update(older, () => ({ text })))

  const checkout = { ...initialCheckoutSettings, origin: 'new' }
  const { shop } = host.stores
  shop.pricing.putSettings(checkout, shop.applied().index)
  shop['connection'].invalidateCaches()
  for (const timeZone of ['Europe/Berlin', 'Europe/Paris'])
    await cluster.run(quotes.update((current) => ({ ...current, timeZone })))
  expect(warn.mock.calls.map(([data]) => data)).toEqual([
    { kind: 'settings', id: 'greeting', field: 'origin' },
    { kind: 'settings', id: 'checkout', field: 'origin' },
  ])
})
