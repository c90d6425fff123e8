/** Deduplication: a repeated command changes nothing and returns the stored result. */

import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { DeduplicationTable } from '#node/core/log/deduplication.ts'
import { Connection } from '#node/core/sqlite/connection.ts'
import { openFile } from '#node/core/sqlite/open.ts'
import { runCommand } from '#node/core/state/apply.ts'
import type { AccountRecord } from '#node/shop/accounts/account.ts'
import { application } from '#server/modules.ts'
import {
  createStateMachine,
  handle,
  intent,
  merge,
  orderId,
  replace,
  withStubs,
  tag,
  temporaryDirectory,
  user,
  variant,
  type TestStateMachine,
  type CommandBody,
  variantId,
} from '#test/fixtures/stores.ts'
import { hourMs } from '#util/durations.ts'
import type { CommandId } from '#util/ids.ts'

/** More entries than a result without an idempotency key is retained for. */
const manyEntries = 210_000

function getPrice(shop: TestStateMachine): number | undefined {
  return shop.shop.variants.get(variantId('lamp-sku'))?.price
}

function priced(amount: number): CommandBody {
  const changes = [merge('lamp', { variants: [variant('lamp-sku', amount)] })]
  return { kind: 'catalog.write', by: 'test', changes }
}

/** Advances the log index and cluster time. */
function later(shop: TestStateMachine, ms: number): void {
  shop.index += manyEntries
  shop.extraTimeMs += ms - manyEntries * 1_000
  shop.run({ kind: 'state.check' }, 'c:later')
}

describe('a change with an idempotency key', () => {
  test('does not restore an old price when it is retried a day later', () => {
    const shop = createStateMachine()
    shop.change(replace('lamp'))
    const first = shop.run(priced(5_000), 'product:first')
    shop.run(priced(6_000), 'product:second')
    later(shop, 23 * hourMs)
    const again = shop.run(priced(5_000), 'product:first')
    expect(again.result).toEqual(first.result)
    expect(again.version).toBeUndefined()
    expect(getPrice(shop)).toBe(6_000)
  })

  test('is forgotten after a day of cluster time, at the same log entry on every voter', () => {
    const voters = [createStateMachine(), createStateMachine()]
    for (const shop of voters) {
      shop.change(replace('lamp'))
      shop.run(priced(5_000), 'product:first')
      later(shop, 25 * hourMs)
      expect(shop.shop.results.get('product:first' as CommandId)).not.toBeNull()
      shop.run(priced(6_000), 'product:second')
      expect(shop.shop.results.get('product:first' as CommandId)).toBeNull()
      shop.run(priced(5_000), 'product:first')
      expect(getPrice(shop)).toBe(5_000)
    }
  })

  test('is rejected without effect while the deduplication table is full', () => {
    const path = join(temporaryDirectory(), 'shop.db')
    const connection = new Connection(path, openFile(path, application.layout.schemas.shop, true))
    const results = new DeduplicationTable(connection, 3)
    const kept = { ok: true, value: null } as const
    const dayMs = 24 * hourMs
    for (let hour = 1; hour <= 3; hour += 1) {
      expect(results.hasDayCapacity(hour * hourMs)).toBe(true)
      results.putForDay(`product:${hour}` as CommandId, hour * hourMs, kept)
    }
    expect(results.hasDayCapacity(dayMs)).toBe(false)
    expect(results.hasDayCapacity(dayMs + hourMs)).toBe(true)
    results.putForDay('product:4' as CommandId, dayMs + hourMs, kept)
    expect(results.hasDayCapacity(dayMs + hourMs)).toBe(false)
    connection.close()

    const shop = createStateMachine()
    shop.change(replace('lamp'))
    const refused = shop.shop.transaction((tables) => {
      const full = withStubs(tables, { results: withStubs(tables.results, { hasDayCapacity: () => false }) })
      const id = 'product:first' as CommandId
      return runCommand(
        application.commands,
        full,
        { id, atMs: 0, clusterTimeMs: 0, body: priced(5_000) },
        shop.index + 1,
      )
    })
    expect(refused.result).toMatchObject({ ok: false, code: 'overloaded' })
    expect(getPrice(shop)).toBe(1_000)
    expect(shop.shop.results.get('product:first' as CommandId)).toBeNull()
  })
})

describe('a repeated command', () => {
  const account: AccountRecord = { id: user, email: 'a@b.org', passwordHash: 'x', createdAt: '' }
  const change = (...changes: Extract<CommandBody, { kind: 'catalog.write' }>['changes']): CommandBody => ({
    kind: 'catalog.write',
    by: 'test',
    changes,
  })
  const commands: [string, CommandBody][] = [
    [
      'batch:a',
      change(replace('lamp'), replace('chair'), merge('none', {}), merge('lamp', {}), replace('table')),
    ],
    ['batch:b', change({ op: 'delete', handle: handle('chair') }, { op: 'delete', handle: handle('none') })],
    ['order:1', { kind: 'order.place', intent: intent({ tags: [tag('w.1')], note: 'secret' }) }],
    ['order:2', { kind: 'order.place', intent: intent({ id: orderId(2), tags: [tag('w.1')] }) }],
    ['c:ship', { kind: 'order.transition', order: orderId(1), to: 'shipped' }],
    ['c:cancel', { kind: 'order.transition', order: orderId(1), to: 'cancelled', user }],
    ['c:pay', { kind: 'order.transition', order: orderId(1), to: 'paid', reference: 'pi_1' }],
    ['c:refund', { kind: 'order.transition', order: orderId(1), to: 'refunded', reference: 're_1' }],
    ['account:a', { kind: 'account.create', account }],
    ['account:b', { kind: 'account.create', account }],
  ]

  test('returns its first result regardless of later changes, although only a small record of it is stored', () => {
    const shop = createStateMachine()
    const first = commands.map(([id, body]) => shop.run(body, id).result)
    const again = commands.map(([id, body]) => shop.run(body, id).result)
    expect(again).toEqual(first)
    // Orders are permanent, so their results are derived from them and not stored.
    expect([1, 2].map((order) => shop.shop.results.get(`order:${order}` as CommandId))).toEqual([null, null])
    const kept = commands.map(([id]) => JSON.stringify(shop.shop.results.get(id as CommandId)))
    expect(kept.join()).not.toContain('secret')
    const products = Array.from({ length: 200 }, (_, place) => replace(`a-product-with-a-name-${place}`))
    shop.run(change(...products), 'batch:large')
    expect(JSON.stringify(shop.shop.results.get('batch:large' as CommandId)).length).toBeLessThan(80)
  })
})
