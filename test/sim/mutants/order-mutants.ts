/** Mutants of checkout and of the order state machine, with their scenarios. */

import assert from 'node:assert/strict'
import type { OrderIntent } from '#crdt/types.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import * as orderApply from '#node/shop/orders/placing/apply.ts'
import { computeOrderId } from '#node/shop/orders/placing/checkout.ts'
import * as outboxPlan from '#node/shop/orders/placing/outbox-plan.ts'
import { OutboxTable } from '#node/shop/orders/placing/outbox-table.ts'
import { checkOrderPrices } from '#test/sim/checkers/catalog-checks.ts'
import { checkOrders, findUndecidedIntent } from '#test/sim/checkers/convergence.ts'
import { healthyNetwork } from '#test/sim/machines/network.ts'
import { mutate, withOverrides } from './mutations.ts'
import { variant, stepLimitMs, type Mutant, type Scenario } from './simulation.ts'

/** Several times the timeout of one attempt of the outbox. */
const outageMs = 15_000

/** Two devices show the same cart, and each orders it under its own idempotency key. */
const sameCartTwice: Scenario = {
  async run(simulation) {
    await simulation.createCart(simulation.primary)
    await simulation.addToCart()
    const place = await simulation.beginCheckout()
    await simulation.finish(place('first'))
    await simulation.finish(place('second'))
    await simulation.settle()
    checkOrders(simulation.cluster, [simulation.shopper])
  },
}

/**
 * The primary places an order, but its response is lost. The home server, a non-voter, proposes the order
 * again.
 */
const lostResponse: Scenario = {
  cluster: { nodes: 4 },
  async run(simulation) {
    const { cluster, primary, shopper } = simulation
    const home = cluster.host('n4')
    await simulation.createCart(home)
    await simulation.addToCart()
    const place = await simulation.beginCheckout()
    cluster.network.block(primary.id, home.id)
    const placing = place('key')
    const id = computeOrderId(simulation.user, 'key')
    await simulation.until('the order is placed', () => primary.stores.shop.orders.get(id) !== null)
    simulation.isolate(home)
    const order = await simulation.finish(placing)
    assert.equal(order.record?.status, 'pending')
    simulation.client.target = primary
    await simulation.finish(shopper.orders.read(order, shopper.model))
    assert.equal(order.record?.status, 'placed')
    cluster.network.heal()
    await simulation.settle()
    await simulation.finish(shopper.orders.read(order, shopper.model))
  },
}

/** The price changes after the shopper has seen the cart and before the order is sent. */
const priceChangeDuringCheckout: Scenario = {
  async run(simulation) {
    await simulation.createCart(simulation.primary)
    await simulation.addToCart()
    const place = await simulation.beginCheckout()
    await simulation.reprice(variant)
    await simulation.finish(place('key'))
    await simulation.settle()
    checkOrderPrices(simulation.cluster)
  },
}

/**
 * All RPCs are lost for a while after the shopper orders. The primary stays the same and the cart has no
 * other replica, so only the outbox's own retries can get the order decided.
 */
const outageDuringCheckout: Scenario = {
  cluster: { nodeConfig: { serverSetSize: 1, cartAcks: 1 } },
  async run(simulation) {
    const { cluster, shopper } = simulation
    await simulation.createCart(simulation.otherThan(simulation.primary))
    await simulation.addToCart()
    const place = await simulation.beginCheckout()
    cluster.network.nodeConfig = { ...healthyNetwork, requestLoss: 1 }
    const order = await simulation.finish(place('key'))
    assert.equal(order.record?.status, 'pending')
    await cluster.runFor(outageMs)
    cluster.network.nodeConfig = { ...healthyNetwork }
    // If the order stays undecided, checkOrders reports it.
    const isDecided = await cluster.until(
      () => findUndecidedIntent(cluster, shopper.users) === null,
      stepLimitMs,
    )
    if (isDecided) await simulation.settle()
    await simulation.finish(shopper.resolveOrders())
    checkOrders(cluster, [shopper])
  },
}

/** Makes `order.place` and `order.refuse` apply against the tables that `overrides` returns. */
function mutateOrderTables(overrides: (tables: OrderRows, intent: OrderIntent) => Partial<OrderRows>): void {
  for (const name of ['applyOrderPlace', 'applyOrderRefuse'] as const)
    mutate(orderApply, name, (apply, tables, intent, position, ...rest) =>
      apply(withOverrides(tables, overrides(tables, intent)), intent, position, ...(rest as [])),
    )
}

/** Mutants that sell twice, change a decision, charge a wrong price, or drop an order (P2, P3, P4, P7). */
export const orderMutants: readonly Mutant[] = [
  {
    name: 'an order is placed without checking whether its cart entries are already sold',
    scenario: sameCartTwice,
    violation: /P4: entry \S+ was sold to \S+ and to/,
    apply: () =>
      mutateOrderTables(({ orders }) => ({
        orders: withOverrides(orders, {
          soldTo: () => null,
          insertSold: (tag, index) => {
            if (orders.soldTo(tag) === null) orders.insertSold(tag, index)
          },
        }),
      })),
  },
  {
    name: 'a retried order is evaluated again instead of getting its first result',
    scenario: lostResponse,
    violation: /P2: key changed from/,
    apply: () => {
      mutate(orderApply, 'findPlaceResult', () => null)
      mutateOrderTables(({ orders }) => ({
        orders: withOverrides(orders, {
          insert: (order, index, tags) => {
            if (orders.get(order.id) === null) return orders.insert(order, index, tags)
            orders.update(order, index, 'changed')
            return order
          },
        }),
      }))
    },
  },
  {
    name: 'an order is placed at a price that is no longer the catalog’s',
    scenario: priceChangeDuringCheckout,
    violation: /P7: order \S+ takes variant-0 at/,
    apply: () =>
      mutateOrderTables(({ pricing }, intent) => ({
        pricing: withOverrides(pricing, {
          priceVariant: (wanted, context) =>
            intent.lines.find((line) => line.variant === wanted)?.unitPrice ??
            pricing.priceVariant(wanted, context),
        }),
      })),
  },
  {
    name: 'a pending order is not proposed again after one failed attempt',
    scenario: outageDuringCheckout,
    violation: /P3: key got the response 202 and is still pending/,
    apply: () => {
      // The cart also holds the intent, so losing the row alone violates no guarantee. The retries must be
      // disabled too.
      mutate(OutboxTable.prototype, 'put', () => undefined)
      mutate(outboxPlan, 'planOutbox', (plan, entries, nowMs) =>
        plan(
          [...entries].filter(({ stage, dueAtMs }) => stage !== 'open' || dueAtMs === 0),
          nowMs,
        ),
      )
    },
  },
]
