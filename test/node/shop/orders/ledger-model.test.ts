/**
 * Properties of one order and its exchanges that the shop's model does not check by itself: the sales reports, the
 * cash on delivery, the lists for staff, and gifts. Each step also checks the invariants of `model/README.md`.
 */

import { sum } from 'es-toolkit/math'
import { expect, test } from 'vitest'
import type { Invoice } from '#node/shop/invoices/invoice.ts'
import { monthReport } from '#node/shop/invoices/month-report.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { getAmountDue, getLedger } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderPageQuery } from '#node/shop/orders/requests.ts'
import { getUncollectable } from '#node/shop/orders/shipments/cash-on-delivery.ts'
import { listUnshippedLines } from '#node/shop/orders/shipments/fulfillment.ts'
import { listShipments } from '#node/shop/orders/shipments/shipments.ts'
import { reportSales, runReport } from '#test/fixtures/reports.ts'
import { cases, seed } from '#test/harness/settings.ts'
import type { OrderId } from '#util/ids.ts'
import { goodsEvents, moneyEvents, otherEvents } from './model/order-events.ts'
import { CostBook, expectMargins, expectReportLikeOrders } from './model/report.ts'
import { Story } from './model/story.ts'

const events = [...moneyEvents, ...goodsEvents, ...goodsEvents, ...otherEvents]

const workLists: Partial<OrderPageQuery>[] = [
  { open: 'any' },
  { open: 'shipped-unpaid' },
  { open: 'unresolved' },
  { open: 'awaiting-return' },
  { payment: 'refund-due' },
]

/** An order that needs attention must be on one of the lists for staff. */
function expectListed({ shop, books }: Story): void {
  const listed = workLists.flatMap((query) => shop.voter.shop.orders.page({ ...query, limit: 100 }).items)
  for (const model of books.orders.values()) {
    const order = shop.get(model.id)
    const isAmiss =
      model.credited.some(({ place }) => place === 'awaited') ||
      model.isOpen ||
      getLedger(order).balance !== 0 ||
      order.holds !== undefined
    expect(
      listed.some(({ id }) => id === order.id),
      'on a list',
    ).toBe(isAmiss)
  }
}

/**
 * No order on delivery is fully shipped with money due that no parcel collects. A chargeback or a void can
 * make money due after the last parcel. That money must be marked as uncollectable, so that the customer is
 * asked to pay it in another way.
 * @param open The orders that were open before a shipment or an edit, which must leave nothing uncollectable.
 */
function expectCollected({ shop, books }: Story, open: readonly OrderId[]): void {
  for (const [id, { labels }] of books.orders) {
    const order = shop.get(id)
    if (order.paymentMethod !== 'on-delivery' || order.status !== 'shipped') continue
    const excused = open.includes(id) ? 0 : getUncollectable(order)
    expect(getAmountDue(order) - sum(labels), 'money that no parcel collects').toBeLessThanOrEqual(excused)
  }
}

function listDocuments({ shop, books }: Story): Invoice[] {
  return [...books.orders.keys()].flatMap((id) => shop.listDocuments(id))
}

/** Lets the shopper cancel all that they can. That must credit nothing for which they have received goods. */
function expectNoRefundForGoods({ shop, books }: Story): void {
  for (const id of books.orders.keys()) {
    const order = shop.get(id)
    if (order.exchangeFor === undefined && listShipments(order).length === 0) continue
    shop.voter.run({ kind: 'order.transition', order: id, to: 'cancelled', user: order.user })
    expect(getLedger(shop.get(id))).toEqual(getLedger(order))
  }
}

test('in random order histories, money, goods, documents and sales reports match a reference model, and no payment or departed parcel is refused', () => {
  const missed = new Set<string>(events)
  for (let run = seed; run < seed + cases(300, 12); run += 1) {
    const story = new Story(run)
    const costs = new CostBook(story, run)
    for (let step = 0; step < 40; step += 1) {
      const event = story.draw(events)
      const issued = listDocuments(story)
      const open = [...story.books.orders.values()].filter(({ isOpen }) => isOpen).map(({ id }) => id)
      if (story.apply(event)) missed.delete(event.name)
      story.explain(() => {
        const documents = listDocuments(story)
        expect(documents).toEqual(expect.arrayContaining(issued))
        const countOwn = (all: Invoice[]): number => all.filter(({ order }) => order === event.order).length
        const byEdit = event.name === 'edit' ? countOwn(documents) - countOwn(issued) : 0
        expect(byEdit, 'the documents of an edit').toBeLessThanOrEqual(2)
        expectCollected(story, ['ship', 'recordParcel', 'edit'].includes(event.name) ? open : [])
        expectListed(story)
        costs.advance()
        expectReportLikeOrders(story)
        expectMargins(story, costs)
      })
    }
    expectNoRefundForGoods(story)
    const billed = listDocuments(story).map(({ kind, total }) => (kind === 'invoice' ? total : -total))
    expect(runReport(story.shop.voter.shop, monthReport, { month: '2026' }).total.gross).toBe(sum(billed))
  }
  // The few runs of the gate may miss some.
  expect([...missed].slice(cases(0, 3))).toEqual([])
})

test('in random histories of an order in złoty, money, goods and documents match the model while the rates change, and full credits leave nothing in the books', () => {
  let emptiedCount = 0
  for (let run = seed; run < seed + cases(300, 8); run += 1) {
    const story = new Story(run, { isInZloty: true })
    const { shop, books } = story
    for (let step = 0; step < 30; step += 1) {
      story.apply(story.draw(['changeRates']))
      story.apply(story.draw(events))
    }
    story.explain(() => {
      for (const id of [...books.orders.keys()].reverse()) {
        const amount = getCurrent(shop.get(id)).total
        if (amount > 0)
          shop.voter.run({ kind: 'order.transition', order: id, to: 'credited', amount, reference: id })
      }
      if ([...books.orders.keys()].some((id) => Object.values(shop.sumDocuments(id)).some(Boolean))) return
      expect(runReport(shop.voter.shop, monthReport, { month: '2026' }).total).toMatchObject({
        net: 0,
        tax: 0,
      })
      if (listDocuments(story).length > 0) emptiedCount += 1
    })
  }
  expect(emptiedCount).toBeGreaterThan(cases(100, 0))
})

test('in random order histories with a gift, no exchange drops the gift, and the gift costs its cost while it is out of stock', () => {
  let movedCount = 0
  for (let run = seed; run < seed + cases(300, 12); run += 1) {
    const story = new Story(run, { gifts: 1 })
    const { shop, books } = story
    const listOwing = (): OrderId[] =>
      [...books.orders.keys()].filter((id) => listUnshippedLines(shop.get(id)).some(({ isGift }) => isGift))
    for (let step = 0; step < 30; step += 1) {
      const isEarly = step < 15
      const event = story.draw(
        isEarly
          ? ['pay', 'ship', 'ship', 'ship', 'exchange', 'exchange', 'undoExchange']
          : [...moneyEvents, ...goodsEvents, ...otherEvents],
      )
      // Only an unshipped gift can move to an exchange, so ship no gift at first.
      const { command } = event.plan ?? {}
      const shipped = command?.kind === 'order.transition' ? (command.lines ?? []) : []
      if (isEarly && shipped.some(({ line }) => shop.get(event.order).lines[line]!.isGift)) continue
      const before = listOwing()
      story.apply(event)
      const where = `seed ${run}, step ${step}`
      const owing = ['exchange', 'undoExchange'].includes(event.name) ? listOwing() : before
      expect(owing, where).toHaveLength(before.length)
      if (owing[0] !== before[0]) movedCount += 1
      const { margin } = reportSales(shop.voter.shop).items.find(({ id }) => id === 'cap')!
      expect(margin, where).toBe(300 * (shop.stock('cap') - 1))
    }
  }
  expect(movedCount).toBeGreaterThanOrEqual(cases(10, 0))
})

test('a payment event and a goods event, such as a chargeback and a shipment, give the same balances in either sequence', () => {
  let compared = 0
  for (let run = seed; run < seed + cases(400, 12); run += 1) {
    const [one, other] = [false, true].map((isSwapped) => {
      const story = new Story(run)
      // An exchange needs a shipment, which few short stories would have by chance.
      const isExchange = run % 3 === 0
      if (isExchange) for (const name of ['ship', 'ship', 'ship'] as const) story.apply(story.draw([name]))
      for (let step = run % 16; step > 0; step -= 1) story.apply(story.draw(events))
      const pair = [story.draw(moneyEvents), story.draw(isExchange ? ['exchange'] : goodsEvents)]
      const isApplied = (isSwapped ? pair.toReversed() : pair).every((event) => story.apply(event))
      return (
        isApplied &&
        [...story.books.orders.keys()].map(
          (id) => story.shop.balance(id) + getLedger(story.shop.get(id)).writtenOff,
        )
      )
    })
    if (!one || !other) continue
    expect(one, `seed ${run}`).toEqual(other)
    compared += 1
  }
  expect(compared).toBeGreaterThan(cases(40, 0))
})
