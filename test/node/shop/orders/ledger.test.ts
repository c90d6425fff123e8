/**
 * The money and the stock of an order, over random histories and in the cases that need a rule of their own.
 */

import { readFileSync } from 'node:fs'
import { sum } from 'es-toolkit/math'
import { expect, test } from 'vitest'
import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { getQuote, listCredits } from '#node/shop/orders/ledger/credits.ts'
import type { HistoryEntry } from '#node/shop/orders/ledger/entry.ts'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { countReturned, listShippedLines } from '#node/shop/orders/ledger/places.ts'
import { publishHistory } from '#node/shop/orders/ledger/published.ts'
import { getOrderAtRevision, planRefund, withEntry } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { computeRemainder } from '#node/shop/quotes/credits.ts'
import { allocateTaxes, type TotalsInput } from '#node/shop/quotes/totals.ts'
import { summarize } from '#test/fixtures/reports.ts'
import { createStateMachine } from '#test/fixtures/stores.ts'
import { cases } from '#test/harness/settings.ts'
import { Units } from '#test/sim/checkers/units.ts'
import { seededRandom, type SeededRandom } from '#test/sim/machines/random.ts'
import { computeOrdersDigest } from './digest.ts'
import { PricedOrder } from './priced-order.ts'

/** Three units of 1,000 and shipping of 490, with 19% tax included. */
const vases: TotalsInput = {
  pricesIncludeTax: true,
  lines: [{ unitPrice: 1_000, quantity: 3, rate: '19' }],
  shipping: { price: 490, rate: '19' },
}
const units = (quantity: number) => [{ line: 0, quantity }]

function walk(...changes: OrderChange[]): PricedOrder {
  const order = new PricedOrder(createStateMachine(), vases)
  for (const change of changes) expect(order.change(change).result).toMatchObject({ ok: true })
  return order
}

function randomInput(random: SeededRandom): TotalsInput {
  const rates = ['0', '7', '19', '8.875']
  const lines = Array.from({ length: 1 + random.below(3) }, () => ({
    unitPrice: random.pick([0, 1, 3, 999, random.below(5_000)]),
    quantity: 1 + random.below(3),
    rate: random.pick(rates),
  }))
  const shipping = { price: random.pick([0, 1, 595]), rate: random.pick([...rates, 'goods']) }
  return {
    pricesIncludeTax: random.chance(0.5),
    lines,
    discount: random.pick([{ amount: 0 }, { percent: '15' }, { percent: '100' }, { amount: 101 }]),
    shipping: random.chance(0.7) ? shipping : undefined,
    names: new Map([
      [
        '8.875',
        [
          { name: 'State', rate: '4' },
          { name: 'City', rate: '4.875' },
        ],
      ],
    ]),
  }
}

function randomChange(random: SeededRandom, order: OrderRecord): OrderChange {
  const { paid, refunded, credited, balance } = getLedger(order)
  const amounts = [
    1,
    1 + random.below(order.total + 9),
    paid - refunded,
    order.total - credited,
    Math.abs(balance),
  ]
  const amount = random.chance(0.5) ? { amount: Math.max(1, random.pick(amounts)) } : {}
  const restock = random.pick([{}, { restock: true }, { restock: false }])
  const lines = order.lines.map(({ quantity }, line) => ({ line, quantity: 1 + random.below(quantity) }))
  const goods = { lines: lines.filter(() => random.chance(0.5)), shipping: random.chance(0.2) }
  const part = 1 + random.below(random.pick([3, 600]))
  const parts = random.pick([
    { lines: [{ line: random.below(lines.length), quantity: random.below(2), amount: part }] },
    { shippingAmount: part },
    goods,
  ])
  return random.pick<OrderChange>([
    { to: random.pick(['credited', 'refunded']), ...parts },
    { to: 'credited', ...parts, ...restock, alreadyCredited: true },
    { to: 'paid', ...amount },
    { to: 'paid' },
    { to: 'refunded' },
    { to: 'refunded', ...amount, ...restock },
    { to: 'refunded', ...amount, ...restock, ...goods },
    { to: 'credited', ...amount, ...restock },
    { to: 'credited', ...restock, ...goods },
    random.pick<OrderChange>([{ to: 'shipped' }, { to: 'cancelled', ...restock }]),
    { to: 'shipped', lines: goods.lines },
    { to: 'shipped', lines: [{ line: random.below(lines.length), quantity: 1 }] },
    { to: 'shipment-cancelled', shipmentNumber: 1 + random.below(2) },
    {
      to: 'credited',
      lines: [{ line: random.below(lines.length), quantity: 1 }],
      isReturn: true,
      ...restock,
    },
  ])
}

function expectConsistent(priced: PricedOrder): void {
  const order = priced.record
  const { status, paid, refunded, credited, balance } = getLedger(order)
  const credits = listCredits(order)
  const left = computeRemainder(getQuote(order), credits)
  const isEnded = status === 'cancelled' || status === 'refunded'
  const returned = countReturned(order)
  const taxes = allocateTaxes(getQuote(order))
  const followed = new Units(order.lines)
  for (const [index, entry] of publishHistory(order).entries()) {
    followed.record(entry)
    if (['cancelled', 'refunded'].includes(getOrderAtRevision(order, index + 1).status))
      followed.end(entry.restock)
  }
  const holds = {
    shippedOnce: followed.check(status).length === 0,
    restockedAsFollowed: priced.restocked.every(
      (count, line) => count === order.lines[line]!.quantity - followed.taken[line]!,
    ),
    canceledHasNoShipment: status !== 'cancelled' || !followed.hasShipment(),
    status: status === order.status,
    refundsWithinPayments: refunded <= paid,
    creditsSum: sum(credits.map(({ total }) => total)) === credited,
    noNegativeCredit: credits.every(({ total }) => total >= 0),
    creditsWithinOrder: left.taxes.every(({ net, tax }) =>
      isEnded ? net === 0 && tax === 0 : net >= 0 && tax >= 0,
    ),
    creditedAtEachRate: left.taxes.every(({ net, tax }, rate) => {
      const charged = getQuote(order).taxes[rate]!
      return net <= charged.net && tax <= charged.tax
    }),
    unitsOnce: order.lines.every(
      ({ quantity }, line) =>
        left.quantities[line]! >= 0 && returned[line] === quantity - left.quantities[line]!,
    ),
    restockedOnce: priced.restocked.every((count, line) => count >= 0 && count <= returned[line]!),
    paidOwesNothing: status !== 'paid' || balance <= 0,
    placedAwaitsPayment: status !== 'placed' || balance > 0 || order.total === 0,
    refundDue: order.total === 0 || (order.payment === 'refund-due') === balance < 0,
    taxesSum: sum(taxes.lines) + taxes.shipping === sum(getQuote(order).taxes.map(({ tax }) => tax)),
  }
  const broken = Object.entries(holds).filter(([, isTrue]) => !isTrue)
  expect(broken.length === 0 ? null : { broken, order }).toBeNull()
}

test('random histories keep money, tax, stock, shipments, past revisions and the sales figures consistent', () => {
  const voter = createStateMachine()
  const states = new Set<OrderRecord['payment']>()
  const orders = Array.from({ length: cases(400, 80) }, (_, seed) => {
    const random = seededRandom(seed)
    const order = new PricedOrder(voter, randomInput(random))
    const results: OrderRecord[] = []
    for (let step = 0; step < 15; step += 1) {
      const { result } = order.change(randomChange(random, order.record))
      if (result.ok) results.push(result.value as OrderRecord)
      // A command that throws also fails with `conflict`, but its error has no status.
      expect(result.ok || 'status' in result.data).toBe(true)
      expectConsistent(order)
      states.add(order.record.payment)
    }
    // What the invoice deducts is no part of the history.
    const { invoicedRevision } = order.record
    for (const result of results)
      expect(getOrderAtRevision(order.record, result.history.length)).toEqual({
        ...result,
        invoicedRevision,
      })
    return order.record
  })
  const active = orders.filter(({ status }) => ['placed', 'paid', 'shipped'].includes(status))
  const owed = sum(active.map((order) => order.total - getLedger(order).credited))
  expect(summarize(voter.shop, '2026').hours).toMatchObject([{ placed: active.length, total: owed }])
  expect(voter.shop.orders.state()).toEqual(computeOrdersDigest(orders))
  expect(states.size).toBe(6)
})

type Case = Omit<TotalsInput, 'pricesIncludeTax'> & {
  name: string
  prices: 'gross' | 'net'
  refunds?: { lines?: number[]; shipping?: boolean }[]
  expected: { refunds?: { taxes: object[]; total: number }[] }
}
const file = new URL('../../../cases/totals.json', import.meta.url)
const { cases: totalsCases } = JSON.parse(readFileSync(file, 'utf8')) as { cases: Case[] }

test.for(totalsCases.filter(({ refunds }) => refunds !== undefined))(
  'the refunds match the expected amounts for: $name',
  ({ prices, refunds = [], expected, ...input }) => {
    const order = new PricedOrder(createStateMachine(), { ...input, pricesIncludeTax: prices === 'gross' })
    order.change({ to: 'paid' })
    for (const { lines: quantities = [], shipping } of refunds) {
      const lines = quantities
        .map((quantity, line) => ({ line, quantity }))
        .filter(({ quantity }) => quantity > 0)
      order.change({ to: 'refunded', lines, shipping })
    }
    expect(order.record.history.slice(3)).toMatchObject(
      expected.refunds!.map((credit) => ({ amount: credit.total, credit })),
    )
  },
)

test('a refund without an amount returns one payment at a time', () => {
  const order = walk({ to: 'paid' }, { to: 'paid' }, { to: 'paid' }, { to: 'refunded' })
  expect(order.record).toMatchObject({ status: 'paid', payment: 'refund-due' })
  order.change({ to: 'refunded' })
  expect(order.record).toMatchObject({ status: 'paid', payment: 'paid' })
  order.change({ to: 'refunded' })
  expect(order.record.status).toBe('refunded')
  expect(order.restocked).toEqual([3])
})

test('units that a cancellation restocked can’t be returned again, even if a goodwill credit had covered their value', () => {
  const order = walk({ to: 'paid' }, { to: 'credited', amount: 3_490 }, { to: 'cancelled' })
  expect(order.change({ to: 'refunded', lines: units(3), restock: true }).result).toMatchObject({
    data: { max: 0 },
  })
  expect(order.restocked).toEqual([3])
})

test('a credit that cancels an order or makes it fully paid also publishes an event for that status', () => {
  expect(walk({ to: 'credited', lines: units(3), shipping: true }).listEvents()).toEqual([
    'credited',
    'cancelled',
  ])
  const settled = walk(
    { to: 'paid', amount: 3_000 },
    { to: 'credited', amount: 1 },
    { to: 'credited', amount: 489 },
  )
  expect(settled.listEvents()).toEqual(['paid', 'credited', 'credited', 'paid'])
  expect(settled.record).toMatchObject({ status: 'paid', payment: 'paid' })
})

test('refunding a partial payment leaves the order’s full total due', () => {
  const { record } = walk({ to: 'paid', amount: 500 }, { to: 'refunded', amount: 500 })
  expect(getLedger(record)).toMatchObject({ status: 'placed', credited: 0, balance: 3_490 })
})

test('reusing a reference for other items or another amount is a conflict', () => {
  const refund = { to: 'refunded', reference: 're', lines: units(1) } as const
  const credit = { to: 'credited', reference: 'cr', amount: 5 } as const
  const order = walk({ to: 'paid' }, refund, credit, refund, credit, {
    to: 'refunded',
    reference: 're',
    amount: 1_000,
  })
  for (const other of [
    { ...refund, lines: units(2) },
    { ...refund, amount: 999 },
    { ...credit, amount: 6 },
  ])
    expect(order.change(other).result).toMatchObject({ data: { errors: [{ path: 'reference' }] } })
  expect(order.record.history).toHaveLength(5)
})

test('an order whose history has reached its limit can still be refunded in full', () => {
  const order = walk({ to: 'paid' }, ...Array<OrderChange>(97).fill({ to: 'refunded', amount: 1 }))
  expect(order.change({ to: 'refunded', amount: 1 }).result.ok).toBe(false)
  expect(order.change({ to: 'refunded', amount: 3_393 }).order).toMatchObject({ status: 'refunded' })
})

test('an order’s shipped lines exclude units that were credited before shipping, but include units that were returned later', () => {
  const { record } = walk(
    { to: 'credited', lines: units(1) },
    { to: 'shipped' },
    { to: 'credited', lines: units(1) },
  )
  expect(listShippedLines(record)[0]?.quantity).toBe(2)
  expect(countReturned(record)).toEqual([2])
})

test('if an erased customer’s contact is corrected, it is still erased once a refund closes the order', () => {
  const voter = createStateMachine()
  const order = new PricedOrder(voter, vases)
  const correct = (country: string) =>
    voter.run({ kind: 'order.correct', order: order.id, contact: { name: 'Eve', country } })
  order.change({ to: 'paid' })
  voter.run({ kind: 'orders.erase', orders: [order.id] })
  expect(correct('FR').result).toMatchObject({ data: { errors: [{ path: 'country' }] } })
  expect(JSON.stringify([correct('DE').result, correct('DE').result])).not.toContain('Eve')
  expect(order.listEvents()).toEqual(['paid', 'changed'])
  order.change({ to: 'credited', lines: units(3), shipping: true })
  expect(order.record).toMatchObject({ status: 'cancelled', erasure: 'pending', contact: { name: 'Eve' } })
  order.change({ to: 'refunded' })
  expect(order.record.contact).toBeUndefined()
  expect(voter.shop.accounts.erasedIndex()).toEqual(voter.index)
  expect(correct('DE').result.ok).toBe(false)
})

/** Returns a shipped free order with a payment of 0. A payment by mistake was refunded, and also charged back. */
function chargeBackFreeOrder(): OrderRecord {
  const lines = [{ unitPrice: 0, quantity: 1, rate: '19' }]
  const { record } = new PricedOrder(createStateMachine(), { pricesIncludeTax: true, lines })
  const made = { at: record.createdAt, by: 'admin' } as const
  const entries: HistoryEntry[] = [
    { ...made, kind: 'paid', amount: 0 },
    { ...made, kind: 'shipped', shipment: 1, lines: [{ line: 0, quantity: 1 }] },
    { ...made, kind: 'paid', amount: 500 },
    { ...made, kind: 'refunded', amount: 500 },
    { ...made, kind: 'charged-back', amount: 500 },
  ]
  return withEntry(record, ...entries)
}

test('a free order that owes money after a chargeback is not paid', () => {
  const order = chargeBackFreeOrder()
  expect(getLedger(order)).toMatchObject({ status: 'shipped', balance: 500, zeroPayments: 1 })
  expect(order.payment).toBeUndefined()
})

test('a free order that owes money after a chargeback can’t be refunded', () => {
  expect(planRefund({ to: 'refunded' }, chargeBackFreeOrder())).toHaveProperty('problem')
})

test('a free order shows that its debt from a chargeback was written off', () => {
  const order = chargeBackFreeOrder()
  const entry = { kind: 'written-off', at: order.createdAt, by: 'admin', amount: 500 } as const
  expect(withEntry(order, entry).payment).toBe('written-off')
})
