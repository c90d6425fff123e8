import { defineFeature } from '../../core/feature.ts'
import { appendTo } from '../../core/ui/assets/sources.ts'
import { addressesFeature } from '../addresses/feature.ts'
import { cartsFeature } from '../carts/feature.ts'
import { catalogFeature } from '../catalog/feature.ts'
import { ordersFeature } from '../orders/feature.ts'
import { orderActions, orderNotices } from '../orders/slots.ts'
import { quotesFeature } from '../quotes/feature.ts'
import { stockFeature } from '../stock/feature.ts'
import { staffOrderRoutes } from './api.ts'
import { staffOrderMails } from './mail.ts'
import { staffOrderActions, staffOrderNotices } from './order-page.ts'
import { staffOrderPages } from './pages.ts'

/** Orders that staff create, edit and exchange. */
export const staffOrdersFeature = defineFeature({
  needs: [addressesFeature, cartsFeature, catalogFeature, ordersFeature, quotesFeature, stockFeature],
  routes: [staffOrderRoutes, staffOrderPages],
  assets: [appendTo('admin.css', new URL('./admin.css', import.meta.url))],
  mails: staffOrderMails,
  fills: [
    orderActions.fill({ permission: 'orders:write', render: staffOrderActions }),
    orderNotices.fill({ position: 40, permission: 'orders:read', render: staffOrderNotices }),
  ],
})
