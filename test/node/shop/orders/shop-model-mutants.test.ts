// @module-tag isolated

/** Plants an error for each invariant of the shop's model, and sees that the model finds it. */

import { afterEach, expect, test, vi } from 'vitest'
import { GiftCardTable } from '#features/gift-cards/node/gift-cards-table.ts'
import * as returns from '#features/returns/node/returns.ts'
import * as returnCards from '#http/shop/orders/admin/returns.ts'
import * as cardRefunds from '#node/shop/orders/changes/card-refunds.ts'
import * as pendingErasure from '#node/shop/orders/changes/pending-erasure.ts'
import * as current from '#node/shop/orders/ledger/current.ts'
import * as decideUnits from '#node/shop/orders/ledger/decide-units.ts'
import * as stateMachine from '#node/shop/orders/ledger/state-machine.ts'
import { OrderTable } from '#node/shop/orders/orders-table.ts'
import * as fulfillment from '#node/shop/orders/shipments/fulfillment.ts'
import * as shipmentRules from '#node/shop/orders/shipments/shipment-rules.ts'
import * as business from '#node/shop/orders/unfinished-business.ts'
import { CommittedTable } from '#node/shop/stock/committed-table.ts'
import { DeliveryTable } from '#node/shop/stock/deliveries-table.ts'
import { StockTable } from '#node/shop/stock/stock-table.ts'
import { mutate } from '#test/sim/mutants/mutations.ts'
import type { Invariant } from './model/violation.ts'
import { settleStory, tellStory } from './model/whole-shop.ts'

/** The errors by invariant, each with a description and the function that plants it. */
const errors: Record<Invariant, Record<string, () => void>> = {
  past: {
    'an earlier revision has today’s items': () =>
      mutate(stateMachine, 'getOrderAtRevision', (original, order, revision) => {
        const then = original(order, revision)
        return then.lines.length === order.lines.length ? { ...then, lines: order.lines } : then
      }),
  },
  places: {
    'a unit that arrives damaged counts as kept by the customer': () =>
      mutate(decideUnits, 'moveUnits', (original, order, lines, entry) => {
        const isDamaged = entry.kind === 'return-received' && !entry.restock
        return original(order, lines, isDamaged ? { ...entry, kind: 'return-waived' } : entry)
      }),
  },
  stock: {
    'committed units never fall': () =>
      mutate(CommittedTable.prototype, 'add', (original, change) =>
        original({ ...change, units: Math.max(0, change.units) }),
      ),
    'returns always go to the main stock': () =>
      mutate(StockTable.prototype, 'add', (original, change, cause, index) =>
        original(cause.reason === 'return' ? { ...change, store: undefined } : change, cause, index),
      ),
    'a delivery is not remembered': () => mutate(DeliveryTable.prototype, 'insert', () => undefined),
    'units are never restocked': () =>
      mutate(StockTable.prototype, 'add', (original, change, cause, index) =>
        original({ ...change, units: Math.min(0, change.units) }, cause, index),
      ),
  },
  status: {
    'the last parcel hands over a download before its release': () =>
      mutate(fulfillment, 'awaitsDownload', () => false),
  },
  requests: {
    'a shipment is canceled although a request claims its units': () =>
      mutate(shipmentRules, 'checkRequestedStay', () => null),
    'a credit settles no request': () =>
      mutate(returns, 'countSettled', (_original, { lines }) => lines.map(() => 0)),
  },
  business: {
    'goods at the counter are no business': () =>
      mutate(business, 'listUnfinishedBusiness', (original, ...values) =>
        original(...values).filter((one) => one !== 'pickup'),
      ),
  },
  erasure: {
    'an erasure does not wait': () =>
      mutate(pendingErasure, 'eraseOrder', (_original, { orders }, id) => {
        orders.erasePersonalData(id)
        return true
      }),
    'a pending erasure is never completed': () =>
      mutate(OrderTable.prototype, 'isErasurePending', () => false),
  },
  money: {
    'a payment is recorded with a cent less': () =>
      mutate(stateMachine, 'planTransition', (original, change, order) =>
        original(change.to === 'paid' ? { ...change, amount: change.amount! - 1 } : change, order),
      ),
  },
  sums: {
    'a rate loses its tax with the first credit': () =>
      mutate(current, 'getCurrent', (original, order) => {
        const items = original(order)
        const taxes = items.quote.taxes.map((one) => ({ ...one, tax: 0 }))
        return items.total === order.total ? items : { ...items, quote: { ...items.quote, taxes } }
      }),
  },
  cards: {
    'a voided refund stays on its card': () =>
      mutate(GiftCardTable.prototype, 'move', (original, card, movement) =>
        original(
          movement.reason === 'voided' ? { ...card, balance: card.balance - movement.amount } : card,
          movement,
        ),
      ),
  },
  facts: {
    'the payment of a canceled order is refused': () =>
      mutate(stateMachine, 'planTransition', (original, change, order) =>
        change.to === 'paid' && order.status === 'cancelled'
          ? { problem: 'canceled' }
          : original(change, order),
      ),
  },
  refusals: {
    'a refused change has already restocked a unit': () =>
      mutate(cardRefunds, 'withCards', (original, tables, order, change, plan) => {
        if ('problem' in plan)
          tables.stock.add(
            { variant: order.lines[0]!.variant, units: 1 },
            { reason: 'order', order: order.id },
            1,
          )
        return original(tables, order, change, plan)
      }),
  },
  buttons: {
    'the page has no form for an awaited return': () => mutate(returnCards, 'returnCards', () => []),
  },
}

/** Most errors show in the first story. The seeds are fixed, because other ones may need more stories. */
const storiesMax = 40

afterEach(() => vi.restoreAllMocks())

test.for(
  Object.entries(errors).flatMap(([invariant, own]) =>
    Object.entries(own).map(([error, plant]) => [invariant, error, plant] as const),
  ),
)('the invariant “%s” fails if %s', async ([invariant, , plant]) => {
  plant()
  async function tellStories(): Promise<void> {
    for (let seed = 1; seed < 2 * storiesMax; seed += 2) {
      const story = tellStory(seed)
      if (invariant === 'buttons') await settleStory(story, 'insists')
    }
  }
  await expect(tellStories()).rejects.toThrow(new RegExp(`^Error: ${invariant}: `))
})
