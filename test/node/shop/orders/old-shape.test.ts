/** The shape of entries below feature level 5. `test/formats/orders.test.ts` compares it with 1.0.0 itself. */

import { expect, test } from 'vitest'
import { entrySchema } from '#node/shop/orders/ledger/entry.ts'
import { listEntries } from '#node/shop/orders/ledger/history.ts'
import { toOldShape } from '#node/shop/orders/ledger/old-shape/encoder.ts'
import { oldEntrySchema } from '#node/shop/orders/ledger/old-shape/schema.ts'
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

test('an undo that the old shape can’t express waits until the upgrade is finalized', () => {
  const shop = new LedgerShop()
  setLevel(shop, 4)
  const id = shop.change(shop.create({ S: 2 }), 'shipped', 'written-off', { to: 'credited', lines })
  // The old shape would write off the voided credit too, although nobody has decided that.
  expect(() => shop.change(id, { to: 'voided', entry: 4 })).toThrow('once the upgrade is finalized')
  setLevel(shop, 5)
  expect(shop.balance(shop.change(id, { to: 'voided', entry: 4 }))).toBe(4_000)
})

test('random histories keep their kinds and effects in the old shape, and match the schema', () => {
  // The old shape has no entries for requests, and the test above shows how it differs after a write-off.
  const names = (Object.keys(weights) as EventName[]).filter(
    (name) => !['requestReturn', 'writeOff'].includes(name),
  )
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
