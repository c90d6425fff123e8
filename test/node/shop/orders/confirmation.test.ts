/** Staff have 7 days to confirm an order that is paid on delivery, and for a pre-order from its release on. */

import { expect, test } from 'vitest'
import { parseInstant } from '#node/core/log/outcome.ts'
import { LedgerShop } from '#test/fixtures/ledger-shop.ts'
import { merge, variantId } from '#test/fixtures/stores.ts'
import { dayMs } from '#util/durations.ts'
import type { OrderId } from '#util/ids.ts'

function start() {
  const shop = new LedgerShop()
  const startMs = shop.voter.shop.calendarMs()
  return {
    shop,
    /** Sets the mug's release to some days after the start, and returns noon of that day. */
    release: (days: number): number => {
      const releaseDate = new Date(startMs + days * dayMs).toISOString().slice(0, 10)
      const changes = [merge('mug', { variants: [{ id: variantId('mug'), releaseDate }] })]
      shop.run({ kind: 'catalog.write', changes, by: 'test' })
      return parseInstant(`${releaseDate}T12:00:00Z`)
    },
    /** Lets the primary try to expire an order some days after the start, and returns the order's status. */
    expireAfter: (order: OrderId, days: number): string => {
      shop.voter.extraTimeMs = days * dayMs
      shop.run({ kind: 'order.expire', order })
      return shop.get(order).status
    },
  }
}

test('an order of goods that are released expires after 7 days', () => {
  const { shop, release, expireAfter } = start()
  release(-30)
  const id = shop.place({ mug: 1 })
  expect(expireAfter(id, 6)).toBe('placed')
  expect(expireAfter(id, 8)).toBe('cancelled')
})

test('the time to confirm a pre-order begins at its release', () => {
  const { shop, release, expireAfter } = start()
  const releaseMs = release(50)
  const id = shop.place({ vase: 1, mug: 1 })
  expect(parseInstant(shop.get(id).confirmBy!)).toBe(releaseMs + 7 * dayMs)
  expect(expireAfter(id, 56)).toBe('placed')
  expect(expireAfter(id, 59)).toBe('cancelled')
})

test('a postponed release postpones the expiry, and the order states its new deadline', () => {
  const { shop, release, expireAfter } = start()
  release(10)
  const id = shop.place({ mug: 1 })
  const releaseMs = release(50)
  expect(expireAfter(id, 19)).toBe('placed')
  expect(parseInstant(shop.get(id).confirmBy!)).toBe(releaseMs + 7 * dayMs)
  expect(expireAfter(id, 59)).toBe('cancelled')
})
