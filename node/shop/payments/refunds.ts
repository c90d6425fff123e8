import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import type { EntryKind } from '#node/shop/orders/ledger/entry.ts'
import { listEventsOf } from '#node/shop/orders/ledger/events.ts'
import { sumOffset } from '#node/shop/orders/ledger/exchanges.ts'
import { sumCardPayments } from '#node/shop/orders/ledger/gift-cards.ts'
import { getCashLedger } from '#node/shop/orders/ledger/ledger.ts'
import { toErrorData } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderService } from '#node/shop/orders/orders.ts'
import { withContact } from '#node/shop/orders/placing/checkout.ts'
import { conflict, ignoreExpected } from '#util/errors.ts'
import type { CommandId, OrderId } from '#util/ids.ts'
import { withValues } from '#util/message.ts'
import { pause } from '#util/timing.ts'
import { requestRefund, withdrawRefunds } from './commands.ts'
import { orderStateQuery } from './messages.ts'
import type { Session } from './payment.ts'
import type { PaymentContext } from './payments-table.ts'
import type { GatewayService } from './payments.ts'

/** How many times `awaitResponses` checks the refunds, and how long it waits after each check. */
const responseWait = { count: 10, ms: 200 }

/** Refunds orders, however they were paid. */
export function createRefundService(
  { clock, log }: PaymentContext,
  orders: OrderService,
  gateways: GatewayService,
) {
  return {
    /**
     * Refunds an order. If it was paid through a gateway, the refund is requested there, unless `isManual` is
     * set. Any other refund is only recorded, and staff send the money themselves.
     *
     * An exchange that was paid with money from its original order can be refunded only with `isManual`. That
     * money may have come through a gateway, and would not go back through it.
     *
     * Idempotent per reference, and throws like `OrderService.change`.
     */
    async create(
      id: OrderId,
      change: OrderChange,
      isManual: boolean,
      command?: CommandId,
    ): Promise<OrderRecord> {
      const {
        to: _to,
        shipment: _shipment,
        shipmentNumber: _number,
        ignoreHolds: _ignoreHolds,
        hasLeft: _hasLeft,
        ignoreLimits: _ignoreLimits,
        reference = '',
        ...fields
      } = change
      // Read the order linearizably. A stale read could miss its payment at a gateway, and the refund would
      // then be recorded without any money being sent.
      const recordOnly = () => orders.change(id, change, command)
      const state = await log.query(orderStateQuery, { order: id })
      if (state === null) return await recordOnly()
      const current = state.order
      const has = (...kinds: EntryKind[]): boolean =>
        listEventsOf(current, ...kinds).some((event) => event.reference === reference)
      if (change.isStoreCredit || has('refunded', 'charged-back')) return await recordOnly()
      if (!state.record.sessions.some(({ status }) => status === 'paid')) {
        if (isManual || !(await isPaidWithMoney(orders, current))) return await recordOnly()
        const problem = withValues(
          'order {number} paid for this one; credit or cancel the items here and refund that order, or record a manual refund',
          { number: String(current.exchangeFor?.number) },
        )
        throw conflict(problem, toErrorData({ problem, path: 'manual' }, current.status))
      }
      const isProviderId = ({ gateway, status }: Session): boolean =>
        status === 'paid' && reference.search(gateways.get(gateway)?.refundIdPattern ?? /(?!)/) >= 0
      if (state.record.sessions.some(isProviderId)) {
        const problem = 'a refund that was made at the provider is recorded automatically'
        throw conflict(problem, toErrorData({ problem, path: 'reference' }, current.status))
      }
      if (isManual && !has('refund-requested')) return await recordOnly()
      const body = { ...fields, order: id, reference }
      const after = await log.propose(requestRefund, command, body)
      return withContact(after, (await orders.get(id).catch(ignoreExpected))?.order ?? {})
    },

    /**
     * Withdraws an order's refunds that were not sent yet, and its pending refunds at gateways that no node has
     * any more.
     * @throws `conflict` if the provider may already have all of them, `not-found`, `no-primary`
     */
    async withdraw(order: OrderId, by: string): Promise<void> {
      const { sessions = [] } = (await gateways.find(order)) ?? {}
      const lacking = new Set(sessions.map((session) => session.gateway).filter((id) => !gateways.get(id)))
      const { nodes = [] } = lacking.size === 0 ? {} : await gateways.status()
      // Treat a gateway as removed only if the primary is among the nodes that responded. The primary sends the
      // refunds, so it must confirm that it lacks the gateway.
      const isKnown = nodes.some(({ isPrimary }) => isPrimary)
      const present = new Set(nodes.flatMap(({ gateways }) => gateways.map(({ gateway }) => gateway)))
      const removed = isKnown ? [...lacking.difference(present)] : []
      await log.submit(withdrawRefunds, { order, by, removed })
    },

    /**
     * Waits up to two seconds for the provider to respond to an order's requested refunds, so that the next
     * page can show their outcome.
     */
    async awaitResponses(id: OrderId): Promise<void> {
      for (let count = 0; count < responseWait.count; count += 1) {
        const record = await gateways.find(id).catch(ignoreExpected)
        if (!record?.refunds.some(({ status }) => status === 'requested')) return
        await pause(clock, responseWait.ms)
      }
    },
  }
}

/** Returns whether an exchange has an offset that may be money, and not only the balance of gift cards. */
async function isPaidWithMoney(orders: OrderService, exchange: OrderRecord): Promise<boolean> {
  if (sumOffset(exchange) <= 0) return false
  const { order } = await orders.get(exchange.exchangeFor!.order)
  return getCashLedger(order).paid > sumCardPayments(order) || (await isPaidWithMoney(orders, order))
}
