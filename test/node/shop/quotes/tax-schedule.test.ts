import { expect, test } from 'vitest'
import { startDueRates, type TaxRate } from '#node/shop/quotes/tax-rate.ts'
import { normalizeSettings } from '#node/shop/quotes/validation.ts'
import { buyerContact, invoicingSettings } from '#test/fixtures/invoices.ts'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'

const standard = invoicingSettings.taxRates[0]!
const schedule = (rates: TaxRate[], timeZone = 'Europe/Berlin') =>
  normalizeSettings({ ...invoicingSettings, pricesIncludeTax: false, timeZone, taxRates: rates })

test('a scheduled tax rate starts at midnight in the shop’s time zone, and replaces only the rate of its own place and class', () => {
  const reduced = { ...standard, taxClass: 'reduced', rate: '7' }
  const { taxRates } = schedule([
    { ...standard, rate: '22', firstDay: '2031-01-01' },
    standard,
    reduced,
    { ...standard, rate: '21', firstDay: '2030-07-01' },
  ])
  const listAt = (now: string) => startDueRates(taxRates, now).map(({ rate, firstDay }) => firstDay ?? rate)
  expect(listAt('2030-06-30T21:59:59.999Z')).toEqual(['2031-01-01', '19', '7', '2030-07-01'])
  expect(listAt('2030-06-30T22:00:00.000Z')).toEqual(['2031-01-01', '21', '7'])
  expect(listAt('2030-12-31T23:00:00.000Z')).toEqual(['22', '7'])
  expect(schedule(taxRates, 'America/New_York').taxRates[0]!.startsAt).toBe('2031-01-01T05:00:00.000Z')
})

test('every node switches to a scheduled tax rate despite a failover, and each order has the total that its shopper saw', async () => {
  const cluster = await stockedCluster(3)
  const primary = cluster.primary!
  const guest = cluster.guest()
  const startsAt = new Date(primary.api.clusterTime.calendarMs() + 15_000).toISOString()
  const next = { ...standard, rate: '21', firstDay: startsAt.slice(0, 10), startsAt }
  const settings = { ...schedule([]), taxRates: [standard, next] }
  await cluster.run(primary.api.quotes.configure(settings))
  const host = cluster.up.find((one) => one !== primary)!
  const { api } = host
  await cluster.add(guest, host)
  const quoteCart = async () => api.quotes.estimate(await cluster.run(api.carts.view(guest)))
  const place = async (key: string, hash: string) =>
    (await cluster.run(api.orders.place(guest, { key, hash, contact: buyerContact }))).order
  await cluster.waitFor('it has the rates', () => api.quotes.settings().value.taxRates.length === 2)
  const early = await quoteCart()
  expect(early.quote.taxes).toMatchObject([{ rate: '19' }])

  primary.kill()
  await cluster.waitFor('all have switched', () =>
    cluster.up.every((one) => one.api.quotes.homeTaxRate(null) === '21'),
  )
  expect(api.clusterTime.calendarMs() - Date.parse(startsAt)).toSatisfy(
    (ms: number) => ms > -100 && ms < 3_000,
  )
  expect(await place('early', early.hash)).toMatchObject({ status: 'refused', reason: 'total-changed' })
  const late = await place('late', (await quoteCart()).hash)
  expect(late).toMatchObject({ status: 'placed', quote: { taxes: [{ rate: '21' }] } })

  await cluster.run(api.quotes.configure(settings))
  expect(api.quotes.settings().value.taxRates).toEqual([{ ...standard, rate: '21' }])
})
