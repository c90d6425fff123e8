/** The shape of entries below feature level 5. `test/formats/orders.test.ts` compares it with 1.0.0 itself. */

import { expect, test } from 'vitest'
import { getRemainder } from '#node/shop/orders/ledger/credits.ts'
import { entrySchema } from '#node/shop/orders/ledger/entry.ts'
import { listEntries } from '#node/shop/orders/ledger/history.ts'
import { toOldShape } from '#node/shop/orders/ledger/old-shape/encoder.ts'
import { oldEntrySchema } from '#node/shop/orders/ledger/old-shape/schema.ts'
import { countPlaces } from '#node/shop/orders/ledger/places.ts'
import { publishHistory } from '#node/shop/orders/ledger/published.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { LedgerShop } from '#test/fixtures/ledger-shop.ts'
import { cases, seed } from '#test/harness/settings.ts'
import { Story, type EventName } from './model/story.ts'
import { weights } from './model/whole-shop.ts'

const lines = [{ line: 0, quantity: 1 }]

function setLevel({ voter: { shop } }: LedgerShop, level: number): void {
  shop.setClusterLevel({ ...shop.clusterLevel()!, level })
}

test('below level 5, an order is stored and returned in the old shape, and takes today’s with its next entry', () => {
  const shop = new LedgerShop()
  setLevel(shop, 4)
  const order = shop.change(shop.create({ S: 2 }), 'paid', 'shipped')
  const { result } = shop.voter.run({
    kind: 'order.transition',
    order,
    to: 'refunded',
    lines,
    reference: 'a',
  })
  const old = shop.get(order)
  expect(oldEntrySchema.array().parse(old.history)).toEqual(old.history)
  expect((result as { value: OrderRecord }).value.history).toEqual(old.history)

  setLevel(shop, 5)
  const changed = shop.get(shop.change(order, { to: 'voided', entry: 4 }))
  expect(entrySchema.array().parse(changed.history)).toEqual(changed.history)
  expect(publishHistory(changed).slice(0, -1)).toEqual(old.history)
})

test('a canceled order that a void has made open again in 1.0.0 has nothing to ship, and goes to staff', () => {
  const shop = new LedgerShop()
  setLevel(shop, 4)
  const id = shop.change(shop.create({ S: 2 }), { to: 'credited', lines }, 'cancelled')
  expect(() => shop.change(id, { to: 'voided', entry: 2 })).toThrow('can’t be voided')
  const order = shop.get(id)
  const voided = { status: 'voided', at: order.createdAt, by: 'admin', voids: 2, isUnshipping: true } as const
  const history = [...publishHistory(order), voided]
  shop.voter.shop.transaction(({ orders }) => orders.rewrite({ ...order, status: 'paid', history }, null))
  expect(countPlaces(shop.get(id))).toMatchObject({ toShip: [0], withCustomer: [0], cancelled: [2] })
  expect(getRemainder(shop.get(id)).quantities).toEqual([0])

  setLevel(shop, 5)
  shop.run({ kind: 'orders.fill-facts' })
  expect(shop.get(id).holds).toContain('inconsistent')
  expect([shop.get(shop.change(id, 'cancelled')).status, shop.stock('S')]).toEqual(['cancelled', 10])
})

test('random histories keep their kinds and effects in the old shape, and match the schema', () => {
  // The old shape has no entries for requests.
  const names = (Object.keys(weights) as EventName[]).filter((name) => name !== 'requestReturn')
  for (let run = seed; run < seed + cases(100, 5); run += 1) {
    const story = new Story(run)
    for (let step = 0; step < 200; step += 1) story.apply(story.draw(names))
    for (const id of story.books.orders.keys()) {
      const order = story.shop.get(id)
      expect(entrySchema.array().parse(order.history), `seed ${run}`).toEqual(order.history)
      expect(listEntries(toOldShape(order)), `seed ${run}`).toEqual(order.history)
    }
  }
})
