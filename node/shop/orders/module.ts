import { defineModule } from '../../core/module.ts'
import { TimelineTable } from '../../core/cluster/timelines/timelines-table.ts'
import { accountsModule } from '../accounts/module.ts'
import { cartsModule } from '../carts/module.ts'
import { OrderTable } from './orders-table.ts'
import { OrderService } from './orders.ts'
import { OutboxTable } from './outbox-table.ts'
import { orderOutcomeChanges, orderPlaceRpc, pendingOrdersRpc } from './messages.ts'
import { orderCommands } from './commands.ts'

/** Orders. The log accepts each order exactly once. */
export const ordersModule = defineModule({
  name: 'orders',
  needs: [cartsModule, accountsModule],
  rows: ({ connection, meta }) => ({ orders: new OrderTable(connection, meta, new TimelineTable(meta)) }),
  localRows: ({ connection }) => ({ outbox: new OutboxTable(connection) }),
  rpcs: [orderPlaceRpc, pendingOrdersRpc],
  changes: [orderOutcomeChanges],
  commands: orderCommands,
  create: (core, { carts }) => ({ orders: new OrderService(core, carts, core.homes) }),
})
