/**
 * Mixes all that can happen to an order and its exchanges, beside a model with its own arithmetic.
 * `test/http/shop/orders/admin/settling.test.ts` shows that every such state can be settled.
 */

import { sum } from 'es-toolkit/math'
import { expect, test } from 'vitest'
import type { Invoice } from '#node/shop/invoices/invoice.ts'
import { monthReport } from '#node/shop/invoices/month-report.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { getCredit, listEvents } from '#node/shop/orders/ledger/events.ts'
import {
  getAmountDue,
  getCashLedger,
  getLedger,
  isOpenStatus,
  isSale,
  listSteps,
} from '#node/shop/orders/ledger/ledger.ts'
import { publishHistory } from '#node/shop/orders/ledger/published.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderPageQuery } from '#node/shop/orders/requests.ts'
import { getUncollectable } from '#node/shop/orders/shipments/cash-on-delivery.ts'
import { listUnshippedLines } from '#node/shop/orders/shipments/fulfillment.ts'
import { listShipments } from '#node/shop/orders/shipments/shipments.ts'
import { issueCard, toHash } from '#test/features/gift-cards/node/card-shop.ts'
import { reportSales, runReport } from '#test/fixtures/reports.ts'
import { replace, variant, variantId } from '#test/fixtures/stores.ts'
import { cases, seed } from '#test/harness/settings.ts'
import { checkCards, toCardOrder } from '#test/sim/checkers/cards.ts'
import { seededRandom } from '#test/sim/machines/random.ts'
import type { OrderId } from '#util/ids.ts'
import { CostBook, expectMargins, expectReportLikeOrders } from './ledger-report.ts'
import { Story, goodsEvents, moneyEvents, otherEvents, supplied } from './ledger-story.ts'

const workLists: Partial<OrderPageQuery>[] = [
  { open: 'any' },
  { open: 'shipped-unpaid' },
  { open: 'unresolved' },
  { open: 'awaiting-return' },
  { payment: 'refund-due' },
]

/** No line and no rate returns more than it was charged. */
function expectBounds({ history, quote }: OrderRecord): void {
  const credits = listEvents({ history }).flatMap((event) => getCredit(event) ?? [])
  for (const [line, { amount, discount, quantity }] of quote!.lines.entries()) {
    const own = credits.flatMap(({ lines }) => lines).filter((one) => one.line === line)
    expect(sum(own.map((one) => one.amount))).toBeLessThanOrEqual(amount - discount)
    expect(sum(own.map((one) => one.quantity))).toBeLessThanOrEqual(quantity)
  }
  for (const { rate, net, tax } of quote!.taxes) {
    const own = credits.flatMap(({ taxes }) => taxes).filter((one) => one.rate === rate)
    expect(sum(own.map((one) => one.net + one.tax))).toBeLessThanOrEqual(net + tax)
  }
}

function expectLikeModel(story: Story): void {
  const { shop, models } = story
  const all = [...models].map(([id, model]) => ({ order: shop.get(id), model }))
  for (const { order, model } of all) {
    const { credited, paid, refunded } = getCashLedger(order)
    const owed = order.total - credited
    // Each change rounds once.
    expect(Math.abs(owed - model.owed), 'what is owed').toBeLessThan(order.history.length + all.length)
    expect(paid - refunded, 'the money').toBe(model.held)
    const isInvoiced = shop.listDocuments(order.id).length > (order.voidedDocuments ?? 0)
    expect(sum(Object.values(shop.sumDocuments(order.id))), 'the documents').toBe(isInvoiced ? owed : 0)
    expectBounds(order)
    const { lines, total } = getCurrent(order)
    const shown = Object.fromEntries(lines.map(({ variant, quantity }) => [variant, quantity]))
    expect(shown).toEqual(Object.fromEntries(model.lines.entries().map(([name, { units }]) => [name, units])))
    expect(isSale(order.status) ? total : 0, 'the current total').toBe(owed)
  }
  const ledgers = all.map(({ order }) => ({ total: order.total, ...getLedger(order) }))
  const held = sum(all.map(({ model }) => model.held))
  // The offsets cancel each other, and only a bank or Stripe takes more than was paid.
  expect(sum(ledgers.map((one) => one.balance + one.writtenOff - one.total + one.credited)) + held).toBe(0)
  expect(held + sum(all.map(({ model }) => model.taken))).toBeGreaterThanOrEqual(0)
  for (const name of story.names) {
    const taken = all.map(({ order, model }) => model.countTaken(name, isOpenStatus(order.status)))
    expect(shop.stock(name), `the stock of ${name}`).toBe(supplied - sum(taken))
  }
  // An order that needs attention must be on one of the lists for staff.
  const listed = workLists.flatMap((query) => shop.voter.shop.orders.page({ ...query, limit: 100 }).items)
  for (const { order, model } of all) {
    const isAmiss =
      model.awaited.length > 0 ||
      isOpenStatus(order.status) ||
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
function expectCollected({ shop, models }: Story, open: readonly OrderId[]): void {
  for (const [id, { labels }] of models) {
    const order = shop.get(id)
    if (order.paymentMethod !== 'on-delivery' || order.status !== 'shipped') continue
    const excused = open.includes(id) ? 0 : getUncollectable(order)
    expect(getAmountDue(order) - sum(labels), 'money that no parcel collects').toBeLessThanOrEqual(excused)
  }
}

/** No unit is for sale while a customer has it. */
function expectNoneSoldTwice({ shop, models, names }: Story): void {
  for (const name of names) {
    const atCustomer = sum([...models.values()].map((model) => model.countAtCustomer(name)))
    const setAside = [...models].map(([id, model]) =>
      model.countSetAside(name, isOpenStatus(shop.get(id).status)),
    )
    const available = supplied - atCustomer - sum(setAside)
    expect(shop.stock(name), `the units of ${name} for sale`).toBeLessThanOrEqual(available)
  }
}

function listDocuments({ shop, models }: Story): Invoice[] {
  return [...models.keys()].flatMap((id) => shop.listDocuments(id))
}

/** Lets the shopper cancel all that they can. That must credit nothing for which they have received goods. */
function expectNoRefundForGoods({ shop, models }: Story): void {
  for (const id of models.keys()) {
    const order = shop.get(id)
    if (order.exchangeFor === undefined && listShipments(order).length === 0) continue
    shop.voter.run({ kind: 'order.transition', order: id, to: 'cancelled', user: order.user })
    expect(getLedger(shop.get(id))).toEqual(getLedger(order))
  }
}

test('in random order histories, money, goods, documents and sales reports match a reference model, and no payment or departed parcel is refused', () => {
  const missed = new Set([...moneyEvents, ...goodsEvents, ...otherEvents])
  for (let run = seed; run < seed + cases(300, 12); run += 1) {
    const story = new Story(run)
    const costs = new CostBook(story, run)
    for (let step = 0; step < 40; step += 1) {
      const event = story.draw([...moneyEvents, ...goodsEvents, ...goodsEvents, ...otherEvents])
      try {
        const issued = listDocuments(story)
        const open = [...story.models.keys()].filter((id) => isOpenStatus(story.shop.get(id).status))
        if (story.apply(event)) missed.delete(event.name)
        const documents = listDocuments(story)
        expect(documents).toEqual(expect.arrayContaining(issued))
        const edited = event.commands.find((command) => command.kind === 'order.edit')?.draft.edit?.order
        const countOwn = (all: Invoice[]): number => all.filter(({ order }) => order === edited).length
        expect(countOwn(documents) - countOwn(issued), 'the documents of an edit').toBeLessThanOrEqual(2)
        expectCollected(story, ['ship', 'recordParcel', 'edit'].includes(event.name) ? open : [])
        expectNoneSoldTwice(story)
        expectLikeModel(story)
        costs.advance()
        expectReportLikeOrders(story)
        expectMargins(story, costs)
      } catch (error) {
        throw new Error(`seed ${run}: ${JSON.stringify(story.applied.slice(-8))}`, { cause: error })
      }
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
    const story = new Story(run, undefined, true)
    const { shop, models } = story
    const random = seededRandom(run)
    try {
      for (let step = 0; step < 30; step += 1) {
        const [rate, bookRate] = [1, 2].map(() => String((3_000 + random.below(3_000)) / 1_000))
        shop.run({ kind: 'currency.put', change: { code: 'PLN', rate, bookRate }, isConfirmed: true })
        story.apply(story.draw([...moneyEvents, ...goodsEvents, ...goodsEvents, ...otherEvents]))
        expectNoneSoldTwice(story)
        expectLikeModel(story)
      }
      for (const id of [...models.keys()].reverse()) {
        const amount = getCurrent(shop.get(id)).total
        if (amount > 0)
          shop.voter.run({ kind: 'order.transition', order: id, to: 'credited', amount, reference: id })
      }
      if ([...models.keys()].some((id) => Object.values(shop.sumDocuments(id)).some(Boolean))) continue
      expect(runReport(shop.voter.shop, monthReport, { month: '2026' }).total).toMatchObject({
        net: 0,
        tax: 0,
      })
      if (listDocuments(story).length > 0) emptiedCount += 1
    } catch (error) {
      throw new Error(`seed ${run}: ${JSON.stringify(story.applied.slice(-8))}`, { cause: error })
    }
  }
  expect(emptiedCount).toBeGreaterThan(cases(100, 0))
})

test('in random order histories with a gift, no exchange drops the gift, and the gift costs its cost while it is out of stock', () => {
  let movedCount = 0
  for (let run = seed; run < seed + cases(300, 12); run += 1) {
    const story = new Story(run, (shop) => {
      const cap = { ...variant('cap', 900), cost: { amount: 300, currency: 'USD' } }
      shop.run({ kind: 'catalog.write', changes: [replace('cap', { variants: [cap] })], by: 'test' })
      shop.run({ kind: 'stock.update', changes: [{ variant: variantId('cap'), quantity: 1 }] })
      shop.putDiscount('CAP', { value: { type: 'gift', variant: variantId('cap') }, isAutomatic: true })
    })
    const { shop, models } = story
    const listOwing = (): OrderId[] =>
      [...models.keys()].filter((id) => listUnshippedLines(shop.get(id)).some(({ isGift }) => isGift))
    for (let step = 0; step < 30; step += 1) {
      const isEarly = step < 15
      const event = story.draw(
        isEarly
          ? ['pay', 'ship', 'exchange', 'undoExchange']
          : [...moneyEvents, ...goodsEvents, ...otherEvents],
      )
      const before = listOwing()
      story.apply(event)
      const where = `seed ${run}: ${JSON.stringify(story.applied.slice(-4))}`
      const owing = ['exchange', 'undoExchange'].includes(event.name) ? listOwing() : before
      expect(owing, where).toHaveLength(before.length)
      if (owing[0] !== before[0]) movedCount += 1
      const { margin } = reportSales(shop.voter.shop).items.find(({ id }) => id === 'cap')!
      expect(margin, where).toBe(300 * (shop.stock('cap') - 1))
    }
  }
  expect(movedCount).toBeGreaterThanOrEqual(cases(10, 0))
})

/** Returns the story's gift cards, and what its orders say about them. */
function readCardBooks({ shop, models }: Story) {
  const { giftCards } = shop.voter.shop
  const cards = giftCards.page({ limit: 100 }).items.map(({ id, balance }) => {
    return { id, balance, movements: giftCards.pageMovements({ card: id, limit: 100 }).items.toReversed() }
  })
  return {
    cards,
    orders: [...models.keys()].map((id) => toCardOrder({ id, history: publishHistory(shop.get(id)) })),
    debits: [],
  }
}

/** Pays up to `max` of what is due for each order with a new gift card. */
function payWithCards({ shop, models }: Story, max: number): void {
  for (const [order, model] of models) {
    const amount = Math.min(max, getAmountDue(shop.get(order)))
    if (amount === 0) continue
    shop.run({ kind: 'gift-card.pay', order, hash: toHash(issueCard(shop, max, shop.get(order).currency)) })
    model.held += amount
    model.addChargeback(-amount)
  }
}

test('in random order histories with gift cards, the cards match the orders, get a refund only after all money, and never become money', () => {
  // The story expects to withdraw a refund at Stripe, but what has gone to a card stays there.
  const events = [...moneyEvents, ...goodsEvents, ...otherEvents, 'refund', 'refund'] as const
  let returnedCount = 0
  for (let run = seed; run < seed + cases(300, 16); run += 1) {
    const story = new Story(run)
    const sumMoney = (): number =>
      sum([...story.models.values()].map(({ held }) => held)) -
      sum(readCardBooks(story).orders.map(({ paid, refunded }) => paid - refunded))
    for (let step = 0; step < 30; step += 1) {
      if (step % 6 === 0) payWithCards(story, 1_000 * (1 + ((run + step) % 30)))
      const event = story.draw(events.filter((name) => name !== 'refundAtStripe'))
      const [before, money] = [readCardBooks(story).orders, sumMoney()]
      const isRefund = event.name === 'refund'
      story.apply(event)
      try {
        const books = readCardBooks(story)
        expect([...checkCards(books)]).toEqual([])
        for (const [at, { id, refunded }] of books.orders.entries()) {
          const returned = refunded - (before[at]?.refunded ?? 0)
          if (returned === 0) continue
          returnedCount += 1
          if (!isRefund) story.models.get(id as OrderId)!.held -= returned
          // Only a cancellation refunds without being asked. The same event may have undone it since.
          const order = story.shop.get(id as OrderId)
          const index = publishHistory(order).findLastIndex(({ status }) => status === 'refunded')
          const isDue = isRefund ? sumMoney() <= 0 : listSteps(order)[index]!.before === 'cancelled'
          expect(isDue, 'the cards’ turn').toBe(true)
        }
        expect(sumMoney(), 'the money').toBeGreaterThanOrEqual(isRefund ? Math.min(0, money) : -Infinity)
        expectLikeModel(story)
      } catch (error) {
        throw new Error(`seed ${run}: ${JSON.stringify(story.applied.slice(-8))}`, { cause: error })
      }
    }
  }
  expect(returnedCount).toBeGreaterThan(0)
})

test('a payment event and a goods event, such as a chargeback and a shipment, give the same balances in either sequence', () => {
  let compared = 0
  for (let run = seed; run < seed + cases(400, 12); run += 1) {
    const [one, other] = [false, true].map((isSwapped) => {
      const story = new Story(run)
      // An exchange needs a shipment, which few short stories would have by chance.
      const isExchange = run % 3 === 0
      if (isExchange) for (const name of ['ship', 'ship', 'ship'] as const) story.apply(story.draw([name]))
      for (let step = run % 16; step > 0; step -= 1)
        story.apply(story.draw([...moneyEvents, ...goodsEvents, ...goodsEvents, ...otherEvents]))
      const events = [story.draw(moneyEvents), story.draw(isExchange ? ['exchange'] : goodsEvents)]
      const isApplied = (isSwapped ? events.toReversed() : events).every((event) => story.apply(event))
      return (
        isApplied &&
        [...story.models.keys()].map(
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
