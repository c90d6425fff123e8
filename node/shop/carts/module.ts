import { defineModule } from '../../core/module.ts'
import { catalogModule } from '../catalog/module.ts'
import { CartTable } from './carts-table.ts'
import { CartService } from './carts.ts'
import { CartSubscriptions } from './subscriptions.ts'
import {
  cartChangeRpc,
  cartPullRpc,
  cartPushRpc,
  cartSyncRpc,
  cartUpdateRpc,
  cartViewRpc,
  cartsHeartbeat,
  guestMergeRpc,
} from './messages.ts'

/** Shopping carts: one CRDT per shopper, served by the home server and replicated to its server set. */
export const cartsModule = defineModule({
  name: 'carts',
  needs: [catalogModule],
  fields: [cartsHeartbeat],
  localRows: ({ connection, meta }) => ({ carts: new CartTable(connection, meta) }),
  rpcs: [cartViewRpc, cartChangeRpc, cartUpdateRpc, cartPushRpc, cartPullRpc, cartSyncRpc, guestMergeRpc],
  create: (core) => {
    const carts = new CartService(core, core.homes)
    return { carts, cartSubscriptions: new CartSubscriptions(core, core.homes, carts) }
  },
})
