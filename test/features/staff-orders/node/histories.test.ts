/** Random histories of orders that staff create, edit and exchange, checked by the simulator's books. */

import { sum } from 'es-toolkit/math'
import { expect, test } from 'vitest'
import { balanceReport } from '#node/shop/orders/balances/balance-report.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { sumOffset } from '#node/shop/orders/ledger/exchanges.ts'
import { getLedger, isSale } from '#node/shop/orders/ledger/ledger.ts'
import { getOrderAtRevision } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { omitPersonalData } from '#node/shop/orders/personal-data.ts'
import { isReadyToComplete } from '#node/shop/orders/shipments/fulfillment.ts'
import { RandomShop } from '#test/fixtures/random-shop.ts'
import { runReport, summarize } from '#test/fixtures/reports.ts'
import { cases, seed } from '#test/harness/settings.ts'
import { checkBooks, countCoverage } from '#test/sim/checkers/books.ts'

function findBroken(order: OrderRecord): string[] {
  const { status, balance, paid, refunded } = getLedger(order)
  const { lines, taxes } = getCurrent(order).quote
  const holds = {
    discountsWithinLines: lines.every(({ amount, discount }) => discount >= 0 && discount <= amount),
    noNegativeRate: taxes.every(({ net, tax }) => net + tax >= 0),
    status: status === order.status,
    paidOwesNothing: status !== 'paid' || balance <= 0,
    placedAwaitsPayment: status !== 'placed' || balance > 0 || order.total === 0,
    refundDue: order.total === 0 || (order.payment === 'refund-due') === balance < 0,
    endedOwesNothing: isSale(status) || balance === refunded - paid,
    completed: !isReadyToComplete(order),
    owedWherePaid: balance >= 0 || sumOffset(order) <= 0,
    backordersWithinLines: order.lines.every(({ quantity, backordered = 0 }) => backordered <= quantity),
  }
  return Object.entries(holds).flatMap(([name, isTrue]) =>
    isTrue ? [] : `${name}: ${JSON.stringify(order)}`,
  )
}

function expectSums({ voter: { shop }, orders }: RandomShop): void {
  const all = orders.map((order) => ({ ...order, ...getLedger(order) }))
  const sales = all.filter(({ status }) => isSale(status))
  const { hours } = summarize(shop, '2026')
  const continuesSale = ({ exchangeFor }: Pick<OrderRecord, 'exchangeFor'>): boolean =>
    all.some((one) => one.id === exchangeFor?.order && (isSale(one.status) || continuesSale(one)))
  expect(sum(hours.map(({ placed }) => placed))).toEqual(sales.filter((one) => !continuesSale(one)).length)
  expect(sum(hours.map(({ total }) => total))).toEqual(
    sum(sales.map(({ total, credited }) => total - credited)),
  )
  const total = (list: typeof all) => {
    return { orders: list.length, amount: sum(list.map(({ balance }) => Math.abs(balance))) }
  }
  const owing = (name: string) => all.filter(({ status, balance }) => status === name && balance > 0)
  expect(runReport(shop, balanceReport, { from: '2026', to: '2027', before: '2027' })).toMatchObject({
    unpaid: total(owing('placed')),
    shippedUnpaid: total(owing('shipped')),
    cancelledUnpaid: total([...owing('cancelled'), ...owing('refunded')]),
    refundsDue: total(all.filter(({ balance }) => balance < 0)),
    uninvoiced: { orders: 0 },
  })
  const listed = shop.orders.page({ open: 'shipped-unpaid', limit: 200 }).items
  expect(listed.map(({ id }) => id).sort()).toEqual(
    owing('shipped')
      .map(({ id }) => id)
      .sort(),
  )
}

/** Backorders are counted anew at a reopening, and deadlines and holds are no part of the history. */
function pickPast({
  lines,
  holds: _holds,
  payBy: _payBy,
  paymentMethod: _method,
  voidedDocuments: _voided,
  invoicedRevision: _invoiced,
  ...order
}: OrderRecord) {
  return { ...order, lines: lines.map(({ backordered: _backordered, ...line }) => line) }
}

test('after random edits and exchanges, the accounts, the past revisions of orders and the running sums are all exact', () => {
  const missed = new Set([
    'edited orders',
    'edits after a credit or a shipment',
    'exchanges paid by their return',
    'exchanges that gave money back',
  ])
  for (let run = seed; run < seed + cases(30, 3); run += 1) {
    const shop = new RandomShop(run)
    const past: OrderRecord[] = []
    for (let step = 0; step < 150; step += 1) {
      const changed = shop.step()
      past.push(...changed)
      expect(changed.flatMap(findBroken), `seed ${run}`).toEqual([])
    }
    const books = shop.readBooks()
    expect(checkBooks(books, []), `seed ${run}`).toEqual([])
    for (const order of past) {
      const replayed = getOrderAtRevision(shop.get(order.id), order.history.length)
      expect(pickPast(replayed), `seed ${run}`).toEqual(pickPast(omitPersonalData(order)))
    }
    expectSums(shop)
    for (const [name, count] of Object.entries(countCoverage(books))) if (count > 0) missed.delete(name)
  }
  expect([...missed]).toEqual([])
})
