/** Dates follow the shop's time zone, and never that of the process. */

import { expect, onTestFinished, test, vi } from 'vitest'
import { resolvePeriod } from '#http/core/ui/i18n/days.ts'
import { groupByDay } from '#http/shop/dashboard/days.ts'
import { buyLamps, configure } from '#test/fixtures/invoices.ts'
import { asAdmin, fetchFrom, stock, startShop } from '#test/fixtures/shop.ts'
import { AdminClient } from './admin-client.ts'

test('every node shows, filters and exports dates in the shop’s time zone, also after that is changed', async () => {
  vi.stubEnv('TZ', 'Pacific/Kiritimati')
  onTestFinished(() => void vi.unstubAllEnvs())
  const { app, apps } = await startShop({ nodes: 2 })
  await stock(app)
  // The simulation begins at midnight UTC on January 1, 2026.
  const { id, token } = await buyLamps(app)
  const other = apps[1]!
  const clerk = await AdminClient.at(other)
  const expectDay = async (timeZone: string, day: string, text: string, offset: string): Promise<void> => {
    await configure(app, { timeZone })
    await vi.waitFor(() => expect(other.node.quotes.settings().value.timeZone).toBe(timeZone), 20_000)
    await vi.waitFor(
      async () => expect((await fetchFrom(other, '/orders', { token })).text).toContain(text),
      20_000,
    )
    for (const path of ['/admin', `/admin/orders/${id}/slip`])
      expect((await clerk.get(path)).text).toContain(text)
    const count = async (query: string) =>
      (await fetchFrom(other, `/api/admin/orders?${query}`, { headers: asAdmin })).json['items']!.length
    expect(await count(`from=${day}`)).toBe(1)
    expect(await count(`to=${day}`)).toBe(0)
    expect(await count('to=2026-01-01')).toBe(day < '2026' ? 1 : 0)
    expect((await clerk.get('/admin/orders/export')).text).toMatch(
      new RegExp(`,${day}T[\\d:.]+[${offset[0]}]${offset.slice(1)},`),
    )
  }
  await expectDay('America/Los_Angeles', '2025-12-31', 'December 31, 2025', '-08:00')
  await expectDay('Asia/Kathmandu', '2026-01-01', 'January 1, 2026', '+05:45')
})

test.each([
  ['Europe/Berlin', '2026-03-29', 23, '2026-03-28T23'],
  ['Europe/Berlin', '2026-10-25', 25, '2026-10-24T22'],
  ['America/Santiago', '2026-09-06', 23, '2026-09-06T04'],
  ['Asia/Kolkata', '2026-06-01', 24, '2026-05-31T18'],
  ['Asia/Kathmandu', '2026-06-01', 24, '2026-05-31T18'],
  ['America/St_Johns', '2026-06-01', 24, '2026-06-01T02'],
])('in the time zone %s, the dashboard counts %s as a day of %i hours', (timeZone, day, count, first) => {
  const firstMs = Date.parse(`${first}:00Z`)
  const hours = Array.from({ length: 72 }, (_, index) => {
    const hour = new Date(firstMs + (index - 12) * 3_600_000).toISOString().slice(0, 13)
    return { hour, placed: 1, refused: 0, total: hour === first ? 1 : 0 }
  })
  const days = groupByDay(hours, firstMs + 36 * 3_600_000, 3, timeZone)
  expect(days[1]).toEqual({ day, placed: count, refused: 0, total: 1 })
  expect(days.map(({ placed }) => placed)).toEqual([12, count, 60 - count])
})

test('a date filter starts at the first instant of that day in the shop’s time zone, and a timestamp keeps its own offset', () => {
  expect(resolvePeriod({ from: '2026-09-06', to: '2026-09-07T00:00:00+02:00' }, 'America/Santiago')).toEqual({
    from: '2026-09-06T04:00:00.000Z',
    to: '2026-09-06T22:00:00.000Z',
  })
})
