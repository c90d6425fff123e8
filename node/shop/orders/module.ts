import { defineModule } from '../../core/module.ts'
import { accountsModule } from '../accounts/module.ts'
import { cartsModule } from '../carts/module.ts'
import { orderCommands } from './commands.ts'
import { orderOutcomeChanges, orderPlaceRpc, pendingOrdersRpc } from './messages.ts'
import { OrderTable } from './orders-table.ts'
import { OrderService } from './orders.ts'
import { OutboxTable } from './outbox-table.ts'

/** Orders. The log accepts each order exactly once. */
export const ordersModule = defineModule({
  name: 'orders',
  needs: [cartsModule, accountsModule],
  tables: { orders: 'voters', order_contacts: 'voters', order_hours: 'voters', sold: 'voters' },
  meta: { order_number: 'voters', orders_digest: { scope: 'voters', scrub: false } },
  local: { tables: ['outbox'] },
  runningDigest: new URL('./digest.ts', import.meta.url),
  snapshotStats: {
    orders: "SELECT value ->> 'count' FROM meta WHERE key = 'orders_digest'",
    orderNumber: "SELECT value FROM meta WHERE key = 'order_number'",
  },
  rows: ({ connection, meta }, { timelines }) => ({ orders: new OrderTable(connection, meta, timelines) }),
  localRows: ({ connection }) => ({ outbox: new OutboxTable(connection) }),
  rpcs: [orderPlaceRpc, pendingOrdersRpc],
  changes: [orderOutcomeChanges],
  commands: orderCommands,
  digest: ({ orders }) => [orders.state().count, orders.state().digest],
  counters: {
    orders_placed_total: 'Placed orders that this node applied.',
    orders_refused_total: 'Refused orders that this node applied.',
    orders_cancelled_total: 'Order cancellations that this node applied.',
    orders_paid_total: 'Order payments that this node applied.',
    orders_refunded_total: 'Order refunds that this node applied.',
    orders_pending_total: 'Orders accepted with status 202.',
  },
  create: (core, { carts }) => {
    const { outbox } = core.stores.local
    core.metrics.collect(({ gauge }) =>
      gauge('outbox_orders', 'Pending orders in this node’s outbox.', outbox.summary().count),
    )
    return { orders: new OrderService(core, carts) }
  },
})
