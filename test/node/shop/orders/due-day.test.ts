import { expect, test } from 'vitest'
import { hasPassed } from '#node/shop/orders/on-invoice/due-day.ts'
import { hourMs } from '#util/durations.ts'

test.each([
  ['Europe/Berlin', '2026-10-10T22:00:00.000Z', '2026-10-25T23:00:00Z'],
  ['Europe/Berlin', '2026-03-15T22:59:00.000Z', '2026-03-29T22:00:00Z'],
  // Samoa skipped December 30, 2011.
  ['Pacific/Apia', '2011-12-21T09:59:00.000Z', '2012-01-03T10:00:00Z'],
])('in %s, an invoice of %s for 14 days is overdue from %s on', (timeZone, from, end) => {
  for (let hours = -100; hours <= 100; hours += 1)
    expect(hasPassed({ from, days: 14, timeZone }, Date.parse(end) + hours * hourMs)).toBe(hours >= 0)
})
