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
  tables: {},
  meta: {},
  local: { tables: ['carts'], meta: ['sold_watermark'] },
  localRows: ({ connection, meta }) => ({ carts: new CartTable(connection, meta) }),
  rpcs: [cartViewRpc, cartChangeRpc, cartUpdateRpc, cartPushRpc, cartPullRpc, cartSyncRpc, guestMergeRpc],
  digest: null,
  eraseUser: ({ carts }, user) => carts.delete(user),
  forgetMembers: ({ carts }) => carts.clearDelivered(),
  create: (core) => {
    const carts = new CartService(core, core.homes)
    return { carts, cartSubscriptions: new CartSubscriptions(core, core.homes, carts) }
  },
})
