/** The expected figures were worked out from the merchant's guides, and not taken from Souk's answers. */

import { parse } from 'csv-parse/sync'
import { expect, test } from 'vitest'
import { contact, euros, switchMailOn } from '#test/features/gift-cards/card-shop.ts'
import { restoreShop } from '#test/fixtures/restored-shop.ts'
import { asAdmin, fetchFrom, startShop } from '#test/fixtures/shop.ts'
import { TradingMonth, zlotys } from './trading-month.ts'

/** The quantity and the committed units of each variant in each stock. */
const stocks = {
  '': { GAS: [6, 0], JACKET: [7, 0], MUG: [14, 0], PADDLE: [1, 0] },
  'store=hamburg': { GAS: [3, 0], JACKET: [0, 1], MUG: [3, 1], PADDLE: [2, 0] },
  'store=munich': { GAS: [0, 0], JACKET: [3, 0], MUG: [0, 0], PADDLE: [0, 0] },
}

const monthEnd = {
  documents: { sales: 4, refunds: 4, giftCards: 1 },
  total: { net: euros(58_724), tax: euros(11_935), gross: euros(70_659) },
  rows: [
    // The orders of 291.55, 390.32 and 130.90, less the returns of 238.00, 11.90 and 95.20.
    {
      rate: '19',
      sales: euros(68_300),
      refunds: euros(-29_000),
      tax: euros(7_467),
      shippingNet: euros(2_500),
    },
    // The order of PLN 1,057.76, with shipping of 43.99 and a surcharge of 132.99, less the return of 42.39.
    { rate: '23', sales: euros(20_235), refunds: euros(-811), tax: euros(4_468) },
  ],
  currencies: [{ gross: euros(46_767) }, { net: zlotys(82_550), tax: zlotys(18_987) }],
  giftCards: [
    { sold: euros(5_000), spent: euros(-5_835), returned: euros(1_670), closing: euros(835) },
    { sold: zlotys(20_000), spent: zlotys(-20_000), closing: zlotys(0) },
  ],
  balances: {
    shippedUnpaid: { orders: 2, amount: euros(16_932) },
    currencies: [{ shippedUnpaid: { amount: euros(9_512) } }, { shippedUnpaid: { amount: zlotys(31_537) } }],
    refundsDue: { orders: 0 },
    uninvoiced: { orders: 0 },
  },
}

const paymentColumns = ['Order', 'Kind', 'Method', 'Currency', 'Amount', 'Book amount']
const payments = [
  'S-000001 payment bank-transfer EUR 50.00 50.00',
  'S-000002 payment gift-card EUR 50.00 50.00',
  'S-000002 payment bank-transfer EUR 241.55 241.55',
  'S-000002 refund bank-transfer EUR -238.00 -238.00',
  'S-000002 refund bank-transfer EUR -3.55 -3.55',
  'S-000002 refund gift-card EUR -8.35 -8.35',
  'S-000003 payment bank-transfer EUR 200.00 200.00',
  'S-000004 payment gift-card PLN 200.00 47.06',
  'S-000004 payment bank-transfer PLN 500.00 117.65',
  'S-000005 payment bank-transfer EUR 130.90 130.90',
  'S-000006 payment gift-card EUR 8.35 8.35',
  'S-000006 refund gift-card EUR -8.35 -8.35',
]

async function expectBooks(month: TradingMonth): Promise<void> {
  for (const [query, expected] of Object.entries(stocks)) {
    const { items } = await month.call(`GET admin/stock?${query}`)
    const tracked = items!.filter((item) => item['tracked'] === true)
    const levels = tracked.map(({ sku, quantity, committed }) => [sku, [quantity, committed]])
    expect(Object.fromEntries(levels)).toEqual(expected)
  }
  expect(await month.call('GET admin/month-end')).toMatchObject(monthEnd)
  const { text } = await fetchFrom(month.app, '/api/admin/month-end/export?table=payments', {
    headers: asAdmin,
  })
  const rows = parse<Record<string, string>>(text, { bom: true, columns: true })
  expect(rows.map((row) => paymentColumns.map((title) => row[title]).join(' '))).toEqual(payments)
  expect(JSON.stringify(await month.call('GET admin/orders'))).not.toMatch(/erika/i)
}

async function expectClasses(month: TradingMonth): Promise<void> {
  const parcel = { contact, shippingMethod: 'Standard' }
  await expect(month.order({ GAS: 1 }, parcel)).rejects.toThrow('/problems/not-shippable')
}

test('stock and books add up when all features share orders, through a failover, an erasure and a restore', async () => {
  const shop = await startShop({
    nodes: 3,
    nodeConfig: { currency: 'EUR' },
    http: { publicUrl: 'https://shop.example' },
  })
  const { mails } = shop.cluster.network.mailServer
  const month = new TradingMonth(shop.app, async (address, pattern) => {
    const find = () => mails.find(({ to, text }) => to === address && pattern.test(text))
    await expect.poll(find).toBeDefined()
    return pattern.exec(find()!.text)![1]!
  })
  const primary = shop.cluster.primary!
  month.app = shop.apps.find(({ host }) => host === primary)!
  await month.configure()
  await switchMailOn(shop)
  await month.stock()
  await month.sellWithCard()
  await month.sellOnInvoice()

  primary.kill()
  await expect.poll(() => shop.cluster.primary).not.toBeNull()
  month.app = shop.apps.find(({ host }) => host.isUp)!
  await expectClasses(month)
  await month.sellInZloty()
  await month.sellPickups()
  // Hamburg should have five mugs, of which Paul has bought one, and two cans of gas.
  await month.count('hamburg', { MUG: 4, JACKET: 1, PADDLE: 2, GAS: 3 })
  await month.call('POST admin/erasures', { email: 'erika@example.org' })
  await expectBooks(month)

  month.app = await restoreShop(month.app)
  await expectBooks(month)
  await expectClasses(month)
})
