/** Dates follow the shop's time zone, and never that of the process. */

import { expect, onTestFinished, test, vi } from 'vitest'
import { resolvePeriod, toStartOfDay } from '#http/core/ui/i18n/days.ts'
import { groupByDay, toSummaryQuery } from '#http/shop/dashboard/days.ts'
import { summaryReport } from '#node/shop/orders/reads/order-summary.ts'
import { buyLamps, configure } from '#test/fixtures/invoices.ts'
import { LedgerShop } from '#test/fixtures/ledger-shop.ts'
import { reportSales, runReport } from '#test/fixtures/reports.ts'
import { asAdmin, fetchFrom, stock, startShop } from '#test/fixtures/shop.ts'
import { orderId } from '#test/fixtures/stores.ts'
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
])('in the time zone %s, the dashboard counts %s as a day of %i hours', (timeZone, day, count, first) => {
  const firstMs = Date.parse(`${first}:00Z`)
  const hours = Array.from({ length: 72 }, (_, index) => {
    const hour = new Date(firstMs + (index - 12) * 3_600_000).toISOString().slice(0, 13)
    return { hour, placed: 1, refused: 0, total: hour === first ? 1 : 0 }
  })
  const days = groupByDay(hours, firstMs + 36 * 3_600_000, 3, timeZone)
  expect(days[1]).toEqual({ day, placed: count, total: 1 })
  expect(days.map(({ placed }) => placed)).toEqual([12, count, 60 - count])
})

test.for(['Asia/Kolkata', 'Asia/Kathmandu', 'America/St_Johns', 'Australia/Lord_Howe', 'Europe/Berlin'])(
  'in the time zone %s, the dashboard and the report count each order around midnight on its own day',
  (timeZone) => {
    const shop = new LedgerShop()
    const { orders } = shop.voter.shop
    const [first, midnight, end] = [-1, 0, 1].map((days) => toStartOfDay('2027-06-01', timeZone, days))
    const mug = shop.get(shop.change(shop.create({ mug: 1 }), { to: 'credited', amount: 680 }))
    for (const [index, offsetMs] of [-600_000, -1, 0, 1, 600_000].entries()) {
      const createdAt = new Date(Date.parse(midnight!) + offsetMs).toISOString()
      shop.voter.shop.transaction(() =>
        orders.insert({ ...mug, id: orderId(900 + index), createdAt }, 900 + index, []),
      )
    }
    const nowMs = Date.parse(end!) - 1
    const { hours } = runReport(shop.voter.shop, summaryReport, {
      ...toSummaryQuery(nowMs, 2, timeZone),
      nowMs,
    })
    expect(groupByDay(hours, nowMs, 2, timeZone)).toEqual([
      { day: '2027-05-31', placed: 2, total: 2_000 },
      { day: '2027-06-01', placed: 3, total: 3_000 },
    ])
    const report = reportSales(shop.voter.shop, { bounds: [midnight!, end!], previousFrom: first! })
    expect(report).toMatchObject({ previous: { grossSales: 2_000 }, totals: { grossSales: 3_000 } })
  },
)

test('a date filter starts at the first instant of that day in the shop’s time zone, and a timestamp keeps its own offset', () => {
  expect(resolvePeriod({ from: '2026-09-06', to: '2026-09-07T00:00:00+02:00' }, 'America/Santiago')).toEqual({
    from: '2026-09-06T04:00:00.000Z',
    to: '2026-09-06T22:00:00.000Z',
  })
})
