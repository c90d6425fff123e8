import { sum } from 'es-toolkit/math'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { Invoice } from '#node/shop/invoices/invoice.ts'
import { monthReport } from '#node/shop/invoices/month-report.ts'
import { getWidestRange, toPeriod } from '#node/shop/invoices/periods.ts'
import { balancePageReport } from '#node/shop/orders/balances/balance-page-report.ts'
import { balanceReport } from '#node/shop/orders/balances/balance-report.ts'
import { withRepricing } from '#node/shop/orders/changes/related-orders.ts'
import { storeChange } from '#node/shop/orders/changes/store-change.ts'
import { getAmountDue, getLedger } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { CheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { computeTotals } from '#node/shop/quotes/totals.ts'
import { buyerContact, exportingSettings } from '#test/fixtures/invoices.ts'
import { indexAllOrders, runReport } from '#test/fixtures/reports.ts'
import {
  createStateMachine,
  intentLine,
  orderId,
  replace,
  tag,
  variant,
  type TestStateMachine,
} from '#test/fixtures/stores.ts'
import { cases } from '#test/harness/settings.ts'
import type { OrderId } from '#util/ids.ts'

const goods = [
  variant('lamp', 999),
  { ...variant('book', 1_333), taxClass: 'reduced' },
  { ...variant('stamp', 85), taxable: false },
]
const lines = goods.map(({ id, price }) => intentLine(id, 3, price.amount))
const timeZones = ['Europe/Berlin', 'Asia/Kathmandu', 'America/St_Johns', 'Pacific/Kiritimati', 'Etc/GMT+12']
const always = { from: '2000', to: '3000', before: '3000' }

function createShop(): TestStateMachine {
  const voter = createStateMachine()
  voter.change(...goods.map((one) => replace(one.id, { variants: [one] })))
  return voter
}

function place(voter: TestStateMachine, country: string, changes: Partial<CheckoutSettings> = {}) {
  voter.shop.transaction(({ pricing }) =>
    pricing.putSettings({ ...exportingSettings, ...changes }, voter.index),
  )
  const id = orderId(voter.index)
  voter.place({ id, lines, tags: [tag(`w.${voter.index}`)], contact: { ...buyerContact, country } })
  return id
}

const toMonth = ({ issuedAt, timeZone }: Pick<Invoice, 'issuedAt' | 'timeZone'>): string =>
  new Date(issuedAt).toLocaleDateString('sv', { timeZone }).slice(0, 7)
const signOf = ({ kind }: Invoice): number => (kind === 'invoice' ? 1 : -1)

/** Sums amounts by their key, and leaves out sums of 0. */
function sumByKey(pairs: readonly (readonly [unknown[], number])[]): Record<string, number> {
  const sums = Array.from(
    Map.groupBy(pairs, ([key]) => key.join()),
    ([key, own]) => [key, sum(own.map(([, amount]) => amount))] as const,
  )
  return Object.fromEntries(sums.filter(([, amount]) => amount !== 0))
}

function listAmounts(document: Invoice): [unknown[], number][] {
  const { kind, taxCountry, destinationCountry, exemption, isReversal, isRepeat, replaces } = document
  const column = (isReversal ?? isRepeat ?? replaces) ? 'reissues' : kind === 'invoice' ? 'sales' : 'refunds'
  const amounts = document.taxes.flatMap<[unknown[], number]>(({ rate, net, tax, parts }) => {
    const reason = rate === '0' ? exemption?.reason : null
    const row = [destinationCountry, taxCountry, rate, reason]
    return [
      [[...row, column], net],
      [[...row, 'net'], net],
      [[...row, 'tax'], tax],
      [[...row, 'gross'], net + tax],
      ...(parts ?? [{ name: null, rate, tax }]).flatMap<[unknown[], number]>((part) => [
        [[taxCountry, part.name, part.rate, reason, 'base'], net],
        [[taxCountry, part.name, part.rate, reason, 'owed'], part.tax],
      ]),
    ]
  })
  return [
    [[column], 1],
    ...amounts.map<[unknown[], number]>(([key, amount]) => [key, signOf(document) * amount]),
  ]
}

function expectSums({ shop }: TestStateMachine, documents: readonly Invoice[], month: string): void {
  const { rows, taxes, total, months, documents: counts } = runReport(shop, monthReport, { month })
  const own = documents.filter((document) => toMonth(document) === month)
  const fields = ['sales', 'refunds', 'reissues', 'net', 'tax', 'gross'] as const
  const reported = sumByKey([
    ...Object.entries(counts).map<[unknown[], number]>(([column, count = 0]) => [[column], count]),
    ...rows.flatMap((row) =>
      fields.map<[unknown[], number]>((field) => [
        [row.destinationCountry, row.taxCountry, row.rate, row.exemption, field],
        row[field],
      ]),
    ),
    ...taxes.flatMap<[unknown[], number]>(({ taxCountry, name, rate, exemption, net, tax }) => [
      [[taxCountry, name, rate, exemption, 'base'], net],
      [[taxCountry, name, rate, exemption, 'owed'], tax],
    ]),
  ])
  expect(reported).toEqual(sumByKey(own.flatMap(listAmounts)))
  expect(total.gross).toBe(sum(own.map((document) => signOf(document) * document.total)))
  expect(sumByKey(months.map((one) => [[one.month], one.gross]))).toEqual(
    sumByKey(
      documents
        .filter((one) => toMonth(one) <= month)
        .map((one) => [[toMonth(one)], signOf(one) * one.total]),
    ),
  )
}

function readBalances({ shop }: TestStateMachine, before: string) {
  const { uninvoiced: _uninvoiced, ...sums } = runReport(shop, balanceReport, { ...always, before })
  return { ...sums, ...runReport(shop, balancePageReport, { before, after: 0 }) }
}

function expectBalances({ shop }: TestStateMachine, orders: readonly OrderRecord[]): void {
  const owing = (status: string) =>
    orders.filter((order) => order.status === status && getAmountDue(order) > 0)
  const toSum = (own: readonly OrderRecord[]) => ({
    orders: own.length,
    amount: sum(own.map((order) => Math.abs(getLedger(order).balance))),
  })
  expect(runReport(shop, balanceReport, always)).toMatchObject({
    unpaid: toSum(owing('placed')),
    shippedUnpaid: toSum(owing('shipped')),
    refundsDue: toSum(orders.filter((order) => getLedger(order).balance < 0)),
    uninvoiced: { orders: 0 },
  })
  const listed = shop.orders.page({ open: 'shipped-unpaid', oldest: true, limit: 200 }).items
  expect(listed.map(({ id }) => id)).toEqual(owing('shipped').map(({ id }) => id))
}

const amount = fc.integer({ min: 1, max: 900 })
const line = fc.nat(2)
const credit = fc.oneof(
  fc.constant({}),
  fc.record({ amount }),
  fc.record({ shippingAmount: fc.integer({ min: 1, max: 400 }) }),
  fc.record({ lines: fc.tuple(fc.record({ line, quantity: fc.constant(0), amount })) }),
  fc.record(
    {
      lines: fc.tuple(fc.record({ line, quantity: fc.constantFrom(1, 3) })),
      shipping: fc.boolean(),
      fee: amount,
      alreadyCredited: fc.boolean(),
    },
    { requiredKeys: ['lines'] },
  ),
)
const step = fc.oneof(
  fc.record({ to: fc.constantFrom('paid', 'paid', 'shipped', 'shipped', 'cancelled', 'reissue') }),
  fc.record({ to: fc.constant('paid' as const), amount }),
  fc.tuple(fc.constantFrom('credited', 'refunded'), credit).map(([to, change]) => ({ to, ...change })),
)
const sale = fc.record({
  country: fc.constantFrom('DE', 'AT', 'FR', 'CH', 'CA'),
  timeZone: fc.constantFrom(...timeZones),
  steps: fc.array(fc.tuple(step, fc.nat(3_600_000)), { minLength: 3, maxLength: 9 }),
})

test.each([true, false])(
  'a month’s sums match its invoices and credit notes, and the open balances match the orders (prices include tax: %s)',
  async (pricesIncludeTax) => {
    const seen = new Set<string>()
    const check = fc.property(fc.array(sale, { minLength: 4, maxLength: 8 }), fc.nat(30), (sales, hours) => {
      const voter = createShop()
      voter.extraTimeMs = (30 * 24 + hours) * 3_600_000
      const past: [before: string, balances: object][] = []
      const ids = sales.map(({ country, timeZone, steps }) => {
        voter.extraTimeMs += 1
        const order = place(voter, country, { timeZone, pricesIncludeTax })
        for (const [index, [{ to, ...change }, waitMs]] of steps.entries()) {
          const before = new Date(
            Date.parse(voter.shop.orders.get(order)!.history.at(-1)!.at) + 1,
          ).toISOString()
          if (index === 2) past.push([before, readBalances(voter, always.before)])
          voter.extraTimeMs += waitMs + 1
          const invoice =
            voter.shop.invoices.listNumbers(order).findLast((number) => number.startsWith('INV')) ?? ''
          if (to === 'reissue') voter.run({ kind: 'order.reissue-invoice', order, invoice })
          else voter.run({ kind: 'order.transition', order, to, reference: String(index), ...change })
        }
        return order
      })
      const documents = ids.flatMap((order) => voter.shop.invoices.page({ order, limit: 200 }).items)
      for (const month of ['2026-01', '2026-02']) expectSums(voter, documents, month)
      for (const [before, balances] of past) expect(readBalances(voter, before)).toEqual(balances)
      const year = runReport(voter.shop, monthReport, { month: '2026' })
      const gross = sum(documents.map((document) => signOf(document) * document.total))
      expect(year.total.gross).toEqual(gross)
      expect(sum(year.months.map((one) => one.gross))).toEqual(gross)
      expectBalances(
        voter,
        ids.map((id) => voter.shop.orders.get(id)!),
      )
      // A withdrawn invoice and its credit notes add up to nothing, so only the current documents have
      // shipping.
      const current = documents.filter(
        ({ number, corrects }) => !documents.some(({ replaces }) => replaces === (corrects ?? number)),
      )
      const { months } = runReport(voter.shop, monthReport, { month: '2026-02' })
      expect(sum(months.map((one) => (pricesIncludeTax ? one.shippingGross : one.shippingNet)))).toBe(
        sum(current.map((document) => signOf(document) * (document.shipping?.amount ?? 0))),
      )
      for (const document of documents)
        seen.add(toMonth(document)).add(document.kind).add(document.destinationCountry!)
    })
    await fc.assert(check, { numRuns: cases(100, 15) })
    expect([...seen].toSorted().join(' ')).toBe('2026-01 2026-02 AT CA CH DE FR credit-note invoice')
  },
)

test('reissuing an invoice in the next month changes neither month’s sums, and does not count as a refund', () => {
  const voter = createShop()
  const order = place(voter, 'DE')
  voter.run({ kind: 'order.transition', order, to: 'shipped' })
  voter.run({ kind: 'order.transition', order, to: 'credited', reference: 'late', shippingAmount: 200 })
  const january = runReport(voter.shop, monthReport, { month: '2026-01' })
  expect(january.total).toMatchObject({ gross: 7_541, shippingGross: 290 })
  voter.extraTimeMs = 40 * 24 * 3_600_000
  voter.run({ kind: 'order.reissue-invoice', order, invoice: 'INV-000001' })
  const { documents, total, rows } = runReport(voter.shop, monthReport, { month: '2026-02' })
  expect(documents).toEqual({ sales: 0, refunds: 0, reissues: 2 })
  expect(new Set(Object.values(total))).toEqual(new Set([0]))
  expect(rows).toEqual([])
  expect(runReport(voter.shop, monthReport, { month: '2026-01' })).toEqual(january)
})

test('the credit note and the new invoice of a reissue fall into the same month, even if the shop’s time zone has changed', () => {
  const voter = createShop()
  const order = place(voter, 'DE', { timeZone: 'America/New_York' })
  voter.run({ kind: 'order.transition', order, to: 'shipped' })
  voter.shop.transaction(({ pricing }) => pricing.putSettings(exportingSettings, voter.index))
  voter.extraTimeMs = 31 * 24 * 3_600_000
  voter.run({ kind: 'order.reissue-invoice', order, invoice: 'INV-000001' })
  const { documents, total } = runReport(voter.shop, monthReport, { month: '2026-02' })
  expect(documents.reissues).toBe(2)
  expect(total.gross).toBe(0)
})

test('the balance report lists shipped orders without an invoice, and counts the orders whose documents are held back', () => {
  const voter = createShop()
  const invoiced = place(voter, 'DE')
  const unpaid = place(voter, 'DE')
  const shipped = place(voter, 'DE', { seller: null })
  voter.run({ kind: 'order.invoice', order: invoiced, shopName: 'Souk' })
  for (const order of [invoiced, shipped]) voter.run({ kind: 'order.transition', order, to: 'shipped' })
  voter.shop.transaction(({ invoices, orders }) => {
    invoices.hold(unpaid)
    orders.rewrite({ ...orders.get(shipped)!, withheldDocuments: [0] }, null)
  })
  expect(runReport(voter.shop, balanceReport, always)).toMatchObject({
    uninvoiced: { orders: 1, amount: 7_741, first: [{ id: shipped, number: 'S-000003' }] },
    awaitingTrustedDate: 1,
    withheldAfterRestore: 1,
  })
  expect(runReport(voter.shop, balanceReport, { ...always, from: '2026-02' }).uninvoiced.orders).toBe(0)
})

test('an order in the search index is reported as uninvoiced from its shipment until it gets an invoice', () => {
  const voter = createShop()
  const ship = (order: OrderId) => voter.run({ kind: 'order.transition', order, to: 'shipped' })
  const listUninvoiced = () =>
    runReport(voter.shop, balanceReport, always).uninvoiced.first.map(({ id }) => id)
  const early = place(voter, 'DE', { seller: null })
  const late = place(voter, 'DE', { seller: null })
  ship(early)
  indexAllOrders(voter.shop)
  expect(listUninvoiced()).toEqual([early])
  ship(late)
  expect(listUninvoiced()).toEqual([early, late])
  voter.shop.transaction(({ pricing }) => pricing.putSettings(exportingSettings, voter.index))
  voter.run({ kind: 'order.invoice', order: early, shopName: 'Souk' })
  expect(listUninvoiced()).toEqual([late])
  expect(voter.shop['connection'].all('SELECT 1 FROM uninvoiced_orders')).toHaveLength(1)
})

test('thousands of open orders are each counted and listed once, and canceled orders that still owe money are summed separately', () => {
  const voter = createShop()
  place(voter, 'DE')
  const connection = voter.shop['connection']
  const copies = 'WITH RECURSIVE n(i) AS (SELECT 100 UNION ALL SELECT i + 1 FROM n WHERE i < 2599)'
  connection.run(`${copies} INSERT INTO orders SELECT i, i, user, status, i, tags, json FROM n, orders`)
  connection.run(`${copies} INSERT INTO order_balances
    SELECT i, placed_at, changed_at, 'cancelled', iif(i % 2, 5, NULL) FROM n, order_balances`)
  expect(runReport(voter.shop, balanceReport, always)).toMatchObject({
    unpaid: { orders: 1_251, amount: 1_251 * 7_741 },
    cancelledUnpaid: { orders: 1_250, amount: 1_250 * 5 },
  })
  const first = runReport(voter.shop, balancePageReport, { ...always, after: 0 })
  const rest = runReport(voter.shop, balancePageReport, { ...always, after: first.next! })
  expect(first.items.length).toBe(2_000)
  expect(rest.items.length).toBe(501)
  expect(rest.next).toBeNull()
})

/** Returns a shop with one free order that needs no parcel, so that the order is closed at once. */
function placeFreeOrder(): TestStateMachine {
  const voter = createStateMachine()
  voter.change(replace('guide', { variants: [{ ...variant('guide', 0), requiresShipping: false }] }))
  voter.shop.transaction(({ pricing }) => pricing.putSettings(exportingSettings, voter.index))
  voter.place({ lines: [intentLine('guide', 1, 0)], tags: [tag('w.1')], contact: buyerContact })
  return voter
}

test('a free order without a parcel gets no invoice, and is not reported as missing one', () => {
  const voter = placeFreeOrder()
  expect(voter.shop.orders.get(orderId(1))!.status).toBe('shipped')
  expect(voter.shop.invoices.listNumbers(orderId(1))).toEqual([])
  expect(runReport(voter.shop, balanceReport, always).uninvoiced.orders).toBe(0)
})

test('a free order without a parcel gets an invoice when it is repriced and is no longer free', () => {
  const voter = placeFreeOrder()
  const free = voter.shop.orders.get(orderId(1))!
  const totals = computeTotals({
    pricesIncludeTax: true,
    lines: [{ unitPrice: 30, quantity: 1, rate: '19' }],
  })
  const position = { index: voter.index + 1, atMs: Date.parse(free.createdAt) }
  const repriced = withRepricing(
    free,
    [{ ...free, quote: { ...free.quote!, ...totals }, total: 30 }],
    position.atMs,
  )
  voter.shop.transaction((tables) => storeChange(tables, free, repriced, position))
  const invoices = voter.shop.invoices.listNumbers(free.id).map((number) => voter.shop.invoices.get(number))
  expect(invoices).toMatchObject([{ kind: 'invoice', total: 30 }])
})

test('toPeriod maps an instant to a period in the same month, in every time zone', async () => {
  const nearEnd = fc.tuple(fc.nat(47), fc.integer({ min: -1_000, max: 1_000 }), fc.constantFrom(-1, 0, 1))
  const check = fc.property(
    nearEnd,
    fc.constantFrom(...timeZones, ...Intl.supportedValuesOf('timeZone')),
    ([months, minutes, ms], timeZone) => {
      const issuedAt = new Date(Date.UTC(2026, months, 1, 0, minutes, 0, ms)).toISOString()
      const month = toMonth({ issuedAt, timeZone })
      const period = toPeriod(issuedAt)
      const { from, to } = getWidestRange(month)
      expect(toMonth({ issuedAt: period, timeZone })).toEqual(month)
      expect(from <= period && period < to).toBe(true)
    },
  )
  await fc.assert(check, { numRuns: cases(5_000, 300) })
})
