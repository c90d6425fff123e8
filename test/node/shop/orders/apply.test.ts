// @module-tag quick

/**
 * Applying order and account commands: one result per order id, and no entry sold twice (guarantees P2 and
 * P4).
 */

import { describe, expect, test } from 'vitest'
import type { OrderIntent } from '#crdt/types.ts'
import type { ApplyOutcome } from '#node/core/log/outcome.ts'
import { publishHistory } from '#node/shop/orders/ledger/published.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { CardShop } from '#test/features/gift-cards/node/card-shop.ts'
import { summarize } from '#test/fixtures/reports.ts'
import {
  createStateMachine,
  intent,
  intentLine,
  merge,
  orderId,
  otherUser,
  replace,
  sku,
  tag,
  user,
  variant,
  variantId,
  type CommandBody,
  type TestStateMachine,
} from '#test/fixtures/stores.ts'
import type { UserId } from '#util/ids.ts'
import { formatMessage } from '#util/message.ts'
import { computeOrdersDigest } from './digest.ts'

function lampShop(): TestStateMachine {
  const shop = createStateMachine()
  shop.change(
    replace('lamp', { variants: [variant('lamp-sku'), { ...variant('lamp-red', 1_500), title: 'Red' }] }),
    replace('draft', { status: 'draft', variants: [variant('draft-sku')] }),
  )
  return shop
}

function toOrder(outcome: ApplyOutcome): OrderRecord {
  if (!outcome.result.ok) throw new Error(formatMessage(outcome.result.message))
  const { tags: _tags, ...order } = outcome.result.value as OrderRecord & { tags?: unknown }
  return order
}

/** Builds a transition of the first order, by staff or by the shopper `by`. */
function transition(to: 'shipped' | 'cancelled', by?: UserId): CommandBody {
  return { kind: 'order.transition', order: orderId(1), to, user: by }
}

describe('placing', () => {
  test('placing creates an order with a number, titles, a total and a history, and marks its cart entries as sold', () => {
    const shop = lampShop()
    const lines = [
      intentLine('lamp-sku', 2, 1_000),
      { ...intentLine('lamp-red', 1, 1_500), sku: sku('old'), title: 'old' },
    ]
    const outcome = shop.place({
      lines,
      tags: [tag('a'), tag('b'), tag('a')],
      contact: { name: 'Ada' },
      note: 'n',
    })
    const order = toOrder(outcome)
    expect(order).toEqual({
      id: orderId(1),
      number: 'S-000001',
      payBy: expect.any(String),
      user,
      status: 'placed',
      bodyHash: 'body',
      currency: 'USD',
      lines: [
        { variant: 'lamp-sku', sku: 'lamp-sku', title: 'lamp', quantity: 2, unitPrice: 1_000 },
        { variant: 'lamp-red', sku: 'lamp-red', title: 'lamp – Red', quantity: 1, unitPrice: 1_500 },
      ],
      total: 3_500,
      catalogVersion: 1,
      createdAt: '2026-01-01T00:00:00.000Z',
      placedAt: '2026-01-01T00:00:03.000Z',
      history: [
        { kind: 'pending', at: '2026-01-01T00:00:00.000Z', by: 'user' },
        {
          kind: 'placed',
          at: '2026-01-01T00:00:03.000Z',
          by: 'system',
          effects: { status: 'placed', units: { toShip: [2, 1], stock: [-2, -1] } },
        },
      ],
    })
    expect(outcome.order).toEqual({ ...order, contact: { name: 'Ada' }, note: 'n' })
    expect(shop.shop.orders.get(orderId(1))).toEqual(outcome.order)
    expect(shop.shop.orders.soldTo(tag('a'))).toEqual(orderId(1))
    expect(shop.shop.orders.soldTo(tag('b'))).toEqual(orderId(1))
    expect(shop.shop.orders.updatesSince(0, 9)).toMatchObject([
      { order: orderId(1), tags: ['a', 'b'], status: 'placed' },
    ])
    expect(toOrder(shop.place({ id: orderId(2), tags: [tag('c')] })).number).toBe('S-000002')
  })

  test('a second attempt to place an order with the same id gets the first result', () => {
    const shop = lampShop()
    const first = toOrder(shop.place())
    const again = shop.place({ bodyHash: 'other', lines: [], tags: [tag('z')] })
    expect(toOrder(again)).toEqual(first)
    expect(again.order).toBeUndefined()
    expect(shop.shop.orders.state().count).toBe(1)
    const refused = toOrder(shop.place({ id: orderId(2) }))
    shop.change(merge('lamp', { title: 'L' }))
    expect(toOrder(shop.place({ id: orderId(2), tags: [tag('new')] }))).toEqual(refused)
  })

  const refusals: [string, Partial<OrderIntent>, Partial<OrderRecord>][] = [
    ['what home refused', { verdict: 'cart-changed', lines: [], tags: [] }, { reason: 'cart-changed' }],
    ['an empty cart as home saw it', { verdict: 'empty-cart' }, { reason: 'empty-cart' }],
    ['no lines', { lines: [] }, { reason: 'empty-cart' }],
    ['no tags', { tags: [] }, { reason: 'empty-cart' }],
    [
      'another price',
      { lines: [intentLine('lamp-sku', 1, 999)] },
      {
        reason: 'price-changed',
        changes: [{ variant: variantId('lamp-sku'), sku: sku('lamp-sku'), old: 999, new: 1_000 }],
        total: 999,
      },
    ],
    [
      'drafts and unknown variants',
      {
        lines: ['draft-sku', 'gone', 'lamp-sku'].map((name) => intentLine(name, 1, 1_000)),
      },
      {
        reason: 'not-for-sale',
        changes: [
          { variant: variantId('draft-sku'), sku: sku('draft-sku'), old: 1_000, new: null },
          { variant: variantId('gone'), sku: sku('gone'), old: 1_000, new: null },
        ],
      },
    ],
    ['another currency', { currency: 'EUR' }, { reason: 'cart-changed' }],
    [
      'sold entries',
      { tags: [tag('sold'), tag('free')] },
      { reason: 'already-sold', soldTo: orderId(9), soldTags: { sold: orderId(9) } },
    ],
    [
      'entries that were sold to a guest before',
      { user: otherUser, tags: [tag('sold')] },
      { reason: 'already-sold', soldTo: orderId(9) },
    ],
  ]
  test.each(refusals)('the state machine refuses an order with %s', (_name, more, expected) => {
    const shop = lampShop()
    shop.place({ id: orderId(9), tags: [tag('sold')] })
    const order = toOrder(shop.place(more))
    expect(order).toMatchObject({ ...expected, status: 'refused', number: null })
    expect(publishHistory(order).map((entry) => entry.status)).toEqual(['pending', 'refused'])
    expect(shop.shop.orders.soldTo(tag('free'))).toBeNull()
    expect(shop.shop.orders.updatesSince(0, 9).at(-1)).toMatchObject({
      order: orderId(1),
      tags: [],
      reason: expected.reason,
    })
  })

  test('an order whose total is not a safe integer is refused', () => {
    const shop = createStateMachine()
    shop.change(replace('gold', { variants: [variant('gold', 1_000_000_000)] }))
    const line = intentLine('gold', 1_000_000, 1_000_000_000)
    expect(toOrder(shop.place({ lines: Array.from({ length: 10 }, () => line) }))).toMatchObject({
      status: 'refused',
      reason: 'too-large',
      total: 0,
    })
    expect(toOrder(shop.place({ id: orderId(2), lines: [line] })).total).toBe(1e15)
  })

  test('the result that is stored to deduplicate retries contains no personal data', () => {
    const shop = lampShop()
    const body: CommandBody = {
      kind: 'order.place',
      intent: intent({ contact: { name: 'Ada' }, note: 'Ada' }),
    }
    const first = shop.run(body, 'same')
    expect(JSON.stringify(first.result)).not.toContain('Ada')
    expect(shop.run(body, 'same').result).toEqual(first.result)
  })
})

describe('status', () => {
  test('an administrator ships a placed order, which is final', () => {
    const shop = lampShop()
    shop.place()
    expect(toOrder(shop.run(transition('shipped')))).toMatchObject({
      status: 'shipped',
      number: 'S-000001',
    })
    for (const body of [transition('cancelled'), transition('shipped'), transition('cancelled', user)])
      expect(shop.run(body).result).toMatchObject({ ok: false, code: 'conflict' })
    expect(shop.shop.orders.get(orderId(1))?.history.at(-1)).toMatchObject({ kind: 'shipped', by: 'admin' })
    expect(shop.shop.orders.updatesSince(0, 9)).toMatchObject([{ status: 'shipped', tags: ['w.1'] }])
  })

  test('a shopper can cancel only their own order, and canceling it twice has no further effect', () => {
    const shop = lampShop()
    shop.place()
    expect(shop.run(transition('cancelled', otherUser)).result).toMatchObject({
      code: 'not-found',
    })
    expect(shop.run(transition('shipped', user)).result).toMatchObject({ code: 'forbidden' })
    const cancelled = toOrder(shop.run(transition('cancelled', user)))
    expect(cancelled.status).toBe('cancelled')
    expect(toOrder(shop.run(transition('cancelled', user)))).toEqual(cancelled)
    expect(shop.run(transition('cancelled')).result).toMatchObject({ ok: false, code: 'conflict' })
    expect(toOrder(shop.place({ id: orderId(2) })).reason).toBe('already-sold')
  })

  test('an order cancelled before it was placed stays cancelled', () => {
    const shop = lampShop()
    expect(shop.run(transition('cancelled')).result).toMatchObject({ code: 'not-found' })
    const cancelled = toOrder(shop.run(transition('cancelled', user)))
    expect(cancelled).toMatchObject({ status: 'cancelled', number: null, lines: [], user })
    expect(toOrder(shop.place())).toEqual(cancelled)
    expect(shop.shop.orders.soldTo(tag('w.1'))).toBeNull()
    expect(toOrder(shop.place({ id: orderId(2) })).status).toBe('placed')
  })

  test('a refused order allows no transition', () => {
    const shop = lampShop()
    shop.place({ lines: [] })
    expect(shop.run(transition('shipped')).result).toMatchObject({
      code: 'conflict',
      data: { status: 'refused' },
    })
    expect(shop.run(transition('cancelled', user)).result).toMatchObject({ code: 'conflict' })
  })
})

describe('shipping', () => {
  const ship = (shipment: object, revision?: number): CommandBody => ({
    kind: 'order.transition',
    order: orderId(1),
    to: 'shipped',
    shipment,
    revision,
  })

  test('shipping stores the tracking number separately from the order, and the number can be corrected', () => {
    const shop = lampShop()
    shop.place()
    const shipped = shop.run(ship({ carrier: 'DHL', tracking: '0034' }))
    expect(toOrder(shipped)).toMatchObject({ status: 'shipped', history: [{}, {}, { kind: 'shipped' }] })
    expect(toOrder(shipped)).not.toHaveProperty('tracking')
    expect(shop.shop.orders.get(orderId(1))?.tracking?.[1]).toEqual({ carrier: 'DHL', tracking: '0034' })
    // A request based on the unshipped order must not overwrite the shipment.
    expect(shop.run(ship({ tracking: 'other' })).result).toMatchObject({ code: 'conflict' })
    shop.run(ship({ carrier: 'DHL', tracking: '0035' }, 3))
    const corrected = shop.shop.orders.get(orderId(1))
    expect(corrected?.tracking?.[1]?.tracking).toBe('0035')
    expect(corrected?.history.length).toBe(4)
    shop.run(ship({}, 4))
    expect(shop.shop.orders.get(orderId(1))).not.toHaveProperty('tracking')
    expect(shop.shop.orders.state()).toEqual(computeOrdersDigest(shop.shop.orders.page({ limit: 9 }).items))
  })

  test('shipping an order is idempotent, and an unknown order is reported as not found', () => {
    const shop = lampShop()
    expect(shop.run(ship({})).result).toMatchObject({ code: 'not-found' })
    shop.place({ contact: { name: 'Ada' } })
    const first = shop.run(ship({ tracking: '1' }), 'same')
    expect(shop.run(ship({ tracking: '1' }), 'same').result).toEqual(first.result)
    expect(shop.shop.orders.get(orderId(1))).toMatchObject({
      contact: { name: 'Ada' },
      tracking: { 1: { tracking: '1' } },
    })
  })
})

test('the summary has hourly counts, without cancelled orders', () => {
  const shop = lampShop()
  const lines = [intentLine('lamp-red', 2, 1_500)]
  shop.place({ lines, tags: [tag('a')] })
  shop.place({ id: orderId(2), tags: [tag('b')] })
  shop.place({ id: orderId(3), lines: [] })
  const before = summarize(shop.shop, '2026-01-01T00')
  expect(before).toMatchObject({
    awaitingPayment: 2,
    hours: [{ hour: '2026-01-01T00', placed: 2, refused: 1, total: 5_000 }],
  })
  shop.run(transition('cancelled', user))
  const { awaitingPayment, hours } = summarize(shop.shop, '2026-01-01T00')
  expect(awaitingPayment).toBe(1)
  expect(hours[0]?.placed).toBe(1)
  expect(hours[0]?.total).toBe(2_000)
  expect(summarize(shop.shop, '2026-01-01T01')).toMatchObject({
    awaitingPayment: 1,
    hours: [],
  })
})

test('orders can be paged oldest first', () => {
  const shop = lampShop()
  for (const number of [1, 2, 3]) shop.place({ id: orderId(number), tags: [tag(`t${number}`)] })
  for (const more of [{}, { from: '2026-01-01' }]) {
    const query = { limit: 2, oldest: true, ...more } as const
    const first = shop.shop.orders.page(query)
    const second = shop.shop.orders.page({ ...query, cursor: first.next ?? '' })
    expect([...first.items, ...second.items].map(({ id }) => id)).toEqual([1, 2, 3].map(orderId))
    expect(() => shop.shop.orders.page({ limit: 2, cursor: first.next ?? '' })).toThrow('cursor')
  }
})

test('the incrementally updated digest of all orders always matches the stored rows', () => {
  const shop = lampShop()
  shop.place()
  shop.place({ id: orderId(2), lines: [] })
  shop.run(transition('cancelled', user))
  shop.run({ ...(transition('cancelled', user) as object), order: orderId(3) } as CommandBody)
  expect(shop.shop.orders.state()).toEqual(computeOrdersDigest(shop.shop.orders.page({ limit: 100 }).items))
  expect(shop.shop.orders.state().count).toBe(3)
})

describe('accounts', () => {
  const account = { id: user, email: 'Ada@Example.com', passwordHash: 'h1', createdAt: 'now' }

  test('two accounts can’t have the same email address, even in different capitalization', () => {
    const shop = createStateMachine()
    expect(shop.run({ kind: 'account.create', account }).result).toEqual({ ok: true, value: { user } })
    const other = { ...account, id: otherUser, email: 'ADA@example.COM' }
    expect(shop.run({ kind: 'account.create', account: other }).result).toMatchObject({ code: 'email-taken' })
    const sameId = { ...account, email: 'b@example.com' }
    expect(shop.run({ kind: 'account.create', account: sameId }).result).toMatchObject({ code: 'conflict' })
    shop.run({ kind: 'account.password', user, previousHash: 'h1', passwordHash: 'h2' })
    expect(shop.shop.accounts.get(user)?.passwordHash).toBe('h2')
    for (const kind of ['account.password', 'account.erase'] as const) {
      const stale = { kind, user, previousHash: 'h1', passwordHash: 'x' } as CommandBody
      expect(shop.run(stale).result).toMatchObject({ code: 'conflict' })
      expect(shop.run({ ...stale, user: otherUser } as CommandBody).result).toMatchObject({
        code: 'not-found',
      })
    }
    expect(shop.shop.accounts.get(user)?.passwordHash).toBe('h2')
  })

  test('erasing an account deletes the contacts of its closed orders, but keeps the orders, and frees its email address', () => {
    const shop = lampShop()
    shop.run({ kind: 'account.create', account })
    shop.place({ contact: { name: 'Ada' }, note: 'n' })
    const cancel = (order: ReturnType<typeof orderId>) =>
      shop.run({ kind: 'order.transition', order, to: 'cancelled' })
    cancel(orderId(1))
    const digest = shop.shop.orders.state()
    shop.run({ kind: 'account.erase', user, previousHash: 'h1' })
    const [erased] = shop.shop.accounts.erasedSince(shop.shop.orders.newestIndex(), 9)
    expect(erased).toEqual({ user, index: shop.shop.accounts.newestIndex() })
    // An order that was in flight keeps its personal data only until it closes.
    shop.place({ id: orderId(2), tags: [tag('late')], contact: { name: 'Ada' }, note: 'late' })
    expect(shop.shop.orders.get(orderId(2))?.erasure).toBe('pending')
    cancel(orderId(2))
    const late = shop.shop.orders.get(orderId(2))
    expect(late?.status).toBe('cancelled')
    expect(late?.contact).toBeUndefined()
    expect(late?.note).toBeUndefined()
    const order = shop.shop.orders.get(orderId(1))
    expect(order?.status).toBe('cancelled')
    expect(order?.contact).toBeUndefined()
    expect(order?.note).toBeUndefined()
    expect(digest.count).toBe(1)
    expect(shop.shop.orders.state()).toEqual(computeOrdersDigest(shop.shop.orders.page({ limit: 100 }).items))
    expect(shop.run({ kind: 'account.create', account: { ...account, id: otherUser } }).result.ok).toBe(true)
  })

  test('the id of an erased account can never be reused', () => {
    const shop = createStateMachine()
    shop.run({ kind: 'account.create', account })
    shop.run({ kind: 'account.erase', user, previousHash: 'h1' })
    expect(shop.run({ kind: 'account.create', account }).result).toMatchObject({ code: 'conflict' })
    expect(shop.run({ kind: 'account.erase', user, previousHash: 'h1' }).result).toMatchObject({
      code: 'not-found',
    })
    expect(shop.shop.accounts.erasedSince(0, 9)).toHaveLength(1)
  })
})

test('an order is refused as a whole if one of its gift cards has less than the shopper saw (P32)', () => {
  const shop = new CardShop()
  const [one, other] = [shop.issue(), shop.issue()]
  shop.spend({ book: 1 }, [other, 2_690])
  expect(shop.spend({ jacket: 1, mug: 1 }, [one, 5_000], [other, 5_000])).toMatchObject({
    status: 'refused',
    reason: 'gift-card-changed',
  })
  expect(shop.card(one).balance).toBe(5_000)
  expect(shop.stock('mug')).toBe(10)
})
