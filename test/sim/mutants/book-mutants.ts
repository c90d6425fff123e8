/** Mutants of totals, stock, discount codes, refunds and invoices, with their scenarios. */

import assert from 'node:assert/strict'
import { vi } from 'vitest'
import { TimelineTable } from '#node/core/cluster/timelines/timelines-table.ts'
import { Connection } from '#node/core/sqlite/connection.ts'
import * as discountRules from '#node/shop/discounts/discount.ts'
import { DiscountTable } from '#node/shop/discounts/discounts-table.ts'
import { InvoiceTable } from '#node/shop/invoices/invoices-table.ts'
import * as places from '#node/shop/orders/ledger/places.ts'
import * as stateMachine from '#node/shop/orders/ledger/state-machine.ts'
import * as orderApply from '#node/shop/orders/placing/apply.ts'
import * as unpaidLimits from '#node/shop/orders/placing/unpaid-limits.ts'
import { UnpaidTable } from '#node/shop/orders/placing/unpaid-table.ts'
import * as fulfillment from '#node/shop/orders/shipments/fulfillment.ts'
import * as credits from '#node/shop/quotes/credits.ts'
import { PricingTable } from '#node/shop/quotes/pricing-table.ts'
import type { Seller } from '#node/shop/quotes/seller.ts'
import { AvailabilityTable } from '#node/shop/stock/availability-table.ts'
import * as stockRules from '#node/shop/stock/stock.ts'
import { takeBackup } from '#test/fixtures/backups.ts'
import { checkShopBooks, checkUnpaidUnits } from '#test/sim/checkers/book-checks.ts'
import { checkOrders } from '#test/sim/checkers/convergence.ts'
import { hoarderClient } from '#test/sim/clients/hoarder.ts'
import type { Choices } from '#test/sim/clients/shopper.ts'
import { restoreTwice } from '#test/sim/faults/second-restore.ts'
import { hourMs } from '#util/durations.ts'
import type { OrderId } from '#util/ids.ts'
import { mutate } from './mutations.ts'
import { variant, type Mutant, type Scenario, type ScriptedSimulation } from './simulation.ts'

const withCode = { discountCode: 'CODE-1' }
/** The most that cluster time advances across one pause of all nodes. */
const pauseMs = 10 * 60_000
const pausesMax = 20

/** Gives the shop rates, `units` of the variant and a code for one order, and the shopper an empty cart. */
async function openShop(simulation: ScriptedSimulation, units: number): Promise<void> {
  const { manager } = simulation
  assert(await simulation.finish(manager.configure()))
  assert(await simulation.finish(manager.track(variant, units)))
  // Give the code a value that lowers every total. A code that saves nothing, such as free shipping for a
  // cart that has no shipping charge, is not used up.
  assert(await simulation.finish(manager.createCode(1, { value: { type: 'amount', amount: 5_000 } })))
  await simulation.createCart(simulation.primary)
}

/** Adds units to the cart and orders it. The order may be refused. */
async function buy(
  simulation: ScriptedSimulation,
  quantity: number,
  choices: Choices = {},
): Promise<OrderId> {
  await simulation.addToCart(quantity)
  const place = await simulation.beginCheckout(choices)
  const { id } = await simulation.finish(place(`key-${simulation.shopper.orders.all.length + 1}`))
  assert(id !== null, 'the order got no response')
  return id
}

async function check(simulation: ScriptedSimulation): Promise<void> {
  const { cluster, manager, cashier, shopper } = simulation
  await simulation.settle()
  checkOrders(cluster, [shopper])
  checkShopBooks(cluster, manager, cashier.documents)
}

/** The rates change after the shopper has seen the total and before the order is sent. */
const rateChangeDuringCheckout: Scenario = {
  async run(simulation) {
    await openShop(simulation, 5)
    await simulation.addToCart()
    const place = await simulation.beginCheckout()
    assert(await simulation.finish(simulation.manager.configure()))
    await simulation.finish(place('key'))
  },
}

/** Three units are in stock, and two orders want two each. */
const lastUnits: Scenario = {
  async run(simulation) {
    await openShop(simulation, 3)
    await buy(simulation, 2)
    await buy(simulation, 2)
    await check(simulation)
  },
}

/** Two orders want a code for one. */
const lastUse: Scenario = {
  async run(simulation) {
    await openShop(simulation, 5)
    await buy(simulation, 1, withCode)
    await buy(simulation, 1, withCode)
    await check(simulation)
  },
}

/** One client may have three units unpaid. It pays for two, and then orders two more twice. */
const hoarding: Scenario = {
  async run(simulation) {
    const { cashier, cluster, manager, shopper } = simulation
    const hoard = (): Promise<OrderId> => buy(simulation, 2, { client: hoarderClient })
    await openShop(simulation, 20)
    assert(await simulation.finish(cashier.send(await hoard(), { to: 'paid' })))
    await hoard()
    await hoard()
    await check(simulation)
    checkUnpaidUnits(cluster, manager, shopper)
  },
}

/**
 * An order with the last unit and the last use of a code is not paid in time. Paused nodes make the hour
 * cheap to simulate.
 */
const expiry: Scenario = {
  async run(simulation) {
    const { cluster } = simulation
    await openShop(simulation, 1)
    const id = await buy(simulation, 1, withCode)
    const { shop } = simulation.primary.stores
    const readTimeMs = (): number => simulation.primary.parts.clusterTime.nowMs()
    const dueMs = readTimeMs() + hourMs
    for (let pauses = 0; readTimeMs() < dueMs; pauses += 1) {
      assert(pauses < pausesMax, 'cluster time does not advance')
      const beforeMs = readTimeMs()
      for (const host of cluster.hosts) cluster.network.pause(host.id)
      await cluster.runFor(pauseMs)
      for (const host of cluster.hosts) cluster.network.resume(host.id)
      await simulation.settle()
      await simulation.poll('cluster time advances', () => readTimeMs() > beforeMs)
    }
    await simulation.poll('the order expires', () => shop.orders.get(id)?.status === 'cancelled')
    await check(simulation)
  },
}

/**
 * A partitioned home server holds an order. The merchant takes out the last unit, so a retry is refused
 * without a log entry. Then the variant is restocked, and the partition heals.
 */
const restockAfterRefusal: Scenario = {
  async run(simulation) {
    const { cluster, client, manager, primary, shopper } = simulation
    const home = simulation.otherThan(primary)
    assert(await simulation.finish(manager.track(variant, 1)))
    await simulation.createCart(home)
    await simulation.addToCart()
    const place = await simulation.beginCheckout()
    await simulation.settle()
    simulation.isolate(home)
    const order = await simulation.finish(place('key'))
    assert.equal(order.record?.status, 'pending')
    client.target = primary
    await simulation.finish(manager.restock(variant, -1))
    await simulation.finish(shopper.orders.send(order, shopper.model))
    assert.deepEqual(order.soldOut, [variant])
    await simulation.finish(manager.restock(variant, 1))
    cluster.network.heal()
    await simulation.settle()
    await simulation.finish(shopper.resolveOrders())
    await check(simulation)
  },
}

/** An order is paid. One unit is refunded, then the whole total is requested, and then the rest. */
const refundInParts: Scenario = {
  async run(simulation) {
    const { cashier } = simulation
    await openShop(simulation, 5)
    const id = await buy(simulation, 3)
    const amount = simulation.shopper.orders.all[0]?.record?.total
    assert(await simulation.finish(cashier.send(id, { to: 'paid' })))
    assert(await simulation.finish(cashier.send(id, { to: 'refunded', lines: [{ line: 0, quantity: 1 }] })))
    await simulation.finish(cashier.send(id, { to: 'refunded', amount }))
    await simulation.finish(cashier.send(id, { to: 'refunded' }))
    await check(simulation)
  },
}

/**
 * Of four paid units, two ship and that is canceled twice, one ships, and one is refunded. Then three are to
 * ship, and then the rest.
 */
const shipmentInParts: Scenario = {
  async run(simulation) {
    const { cashier } = simulation
    const units = (quantity: number) => [{ line: 0, quantity }]
    await openShop(simulation, 5)
    const id = await buy(simulation, 4)
    assert(await simulation.finish(cashier.send(id, { to: 'paid' })))
    assert(await simulation.finish(cashier.send(id, { to: 'shipped', lines: units(2) })))
    for (let time = 0; time < 2; time += 1)
      await simulation.finish(cashier.send(id, { to: 'shipment-cancelled', shipmentNumber: 1 }))
    assert(await simulation.finish(cashier.send(id, { to: 'shipped', lines: units(1) })))
    assert(await simulation.finish(cashier.send(id, { to: 'refunded', lines: units(1) })))
    await simulation.finish(cashier.send(id, { to: 'shipped', lines: units(3) }))
    await simulation.finish(cashier.send(id, { to: 'shipped' }))
    await check(simulation)
    cashier.check()
  },
}

/**
 * Two orders get their invoices, and the seller changes in between. Then a backup from before both is
 * restored twice.
 */
const invoicing: Scenario = {
  async run(simulation) {
    const { cashier, cluster, manager } = simulation
    await openShop(simulation, 5)
    const file = await simulation.finish(takeBackup(simulation.primary))
    await simulation.finish(cashier.readDocuments(await buy(simulation, 1)))
    assert(await simulation.finish(manager.configure()))
    await simulation.finish(cashier.readDocuments(await buy(simulation, 1)))
    await check(simulation)
    await restoreTwice(cluster, [file, file])
  },
}

/**
 * Mutants that charge an unseen total, or break a guarantee of stock, codes, refunds, invoices or shipments
 * (P7, P17 to P20, P23, P25).
 */
export const bookMutants: readonly Mutant[] = [
  {
    name: 'an order is placed although its total has changed since the shopper saw it',
    scenario: rateChangeDuringCheckout,
    violation: /P7: key costs \d+, the shopper saw/,
    apply: () =>
      mutate(orderApply, 'applyOrderPlace', (apply, tables, intent, position) =>
        apply(tables, { ...intent, terms: { availabilityIndex: 0 } }, position),
      ),
  },
  {
    name: 'an order for several units is placed as long as one unit is in stock',
    scenario: lastUnits,
    violation: /P17: variant-0 is oversold/,
    apply: () => mutate(stockRules, 'canSell', (canSell, level) => canSell(level, 1)),
  },
  {
    name: 'an expired order does not return its units to stock',
    scenario: expiry,
    violation: /P17: variant-0 has 0 in stock and 0 sold, but 1 were supplied/,
    apply: () =>
      mutate(places, 'countPlaces', (count, order) => ({ ...count(order), stock: order.lines.map(() => 0) })),
  },
  {
    name: 'an order that was refused as sold out is placed after a restock, by a delayed earlier attempt',
    scenario: restockAfterRefusal,
    violation: /P17: key was refused as sold out, and is placed/,
    apply: () => mutate(AvailabilityTable.prototype, 'hasChangedSince', () => false),
  },
  {
    name: 'a discount code can be used more often than its limit allows',
    scenario: lastUse,
    violation: /P18: the code CODE-1 is used too often/,
    apply: () =>
      mutate(discountRules, 'checkConditions', (checkConditions, discount, subtotal, at) =>
        checkConditions({ ...discount, usesMax: null }, subtotal, at),
      ),
  },
  {
    name: 'an expired order still counts as a use of its discount code',
    scenario: expiry,
    violation: /P18: the code CODE-1 counts 1 uses, and 0 orders hold it/,
    apply: () => mutate(DiscountTable.prototype, 'release', () => undefined),
  },
  {
    name: 'the limit on the units that one client may reserve without paying is not enforced',
    scenario: hoarding,
    violation: /P23: the hoarder has 4 unpaid units of 3/,
    apply: () => mutate(unpaidLimits, 'checkUnpaidUnits', () => null),
  },
  {
    name: 'a paid order still counts toward its client’s limit on unpaid units',
    scenario: hoarding,
    violation: /P23: the hoarder has 0 unpaid units of 3, and 2 are counted/,
    apply: () => mutate(UnpaidTable.prototype, 'delete', () => undefined),
  },
  {
    name: 'a refund ignores earlier refunds, so more is refunded than was paid',
    scenario: refundInParts,
    violation: /P19: order \S+ is \w+, with payments of/,
    apply: () =>
      mutate(stateMachine, 'planTransition', (plan, change, order) =>
        change.amount === undefined ? plan(change, order) : { amount: change.amount },
      ),
  },
  {
    name: 'a refund records its tax as part of the net amount',
    scenario: refundInParts,
    violation: /P19: order \S+ is of .*, and its credits are/,
    apply: () =>
      mutate(credits, 'computeCredit', (compute, ...values) => {
        const credit = compute(...values)
        return {
          ...credit,
          taxes: credit.taxes.map(({ rate, net, tax }) => ({ rate, net: net + tax, tax: 0 })),
        }
      }),
  },
  {
    name: 'units that were already shipped can be shipped again',
    scenario: shipmentInParts,
    violation: /P25: order \S+ ships 3 of line 0, with 2 left/,
    apply: () =>
      mutate(fulfillment, 'countUnshipped', (count, order) =>
        count(order).map((units, line) => units + places.countPlaces(order).withCustomer[line]!),
      ),
  },
  {
    name: 'units that were refunded can still be shipped',
    scenario: shipmentInParts,
    violation: /P25: order \S+ ships 3 of line 0, with 2 left/,
    apply: () =>
      mutate(fulfillment, 'countUnshipped', (count, order) =>
        count(order).map((units, line) => units + places.countPlaces(order).removed[line]!),
      ),
  },
  {
    name: 'an invoice skips a number',
    scenario: invoicing,
    violation: /P20: the series INV has the numbers 2, 4/,
    apply: () =>
      mutate(Connection.prototype, 'numbers', (numbers, sql, ...values) =>
        numbers(sql, ...values).map((last) => (sql.includes('max(sequence)') ? last + 1 : last)),
      ),
  },
  {
    name: 'an issued invoice changes when the seller’s details change',
    scenario: invoicing,
    violation: /P20: the document INV-000001 is .* and/,
    apply: () => {
      let current: Seller | undefined
      mutate(PricingTable.prototype, 'putSettings', (put, settings, index) => {
        current = settings.seller ?? undefined
        put(settings, index)
      })
      mutate(InvoiceTable.prototype, 'get', (get, number) => {
        const invoice = get(number)
        return invoice && { ...invoice, seller: current ?? invoice.seller }
      })
    },
  },
  {
    name: 'a restored shop continues the old series of invoice numbers, and so issues a number twice',
    scenario: invoicing,
    violation: /P20: after a restore, the document INV-000001 is/,
    apply: () =>
      mutate(InvoiceTable.prototype, 'issue', (issue, draft) => {
        using _current = vi.spyOn(TimelineTable.prototype, 'current').mockReturnValue(null)
        return issue(draft)
      }),
  },
]
