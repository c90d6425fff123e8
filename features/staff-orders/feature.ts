import { customersFeature } from '#features/customers/feature.ts'
import { defineFeature } from '#http/core/feature.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { addressesFeature } from '#http/shop/addresses/feature.ts'
import { cartsFeature } from '#http/shop/carts/feature.ts'
import { catalogFeature } from '#http/shop/catalog/feature.ts'
import { ordersFeature } from '#http/shop/orders/feature.ts'
import { orderActions, orderNotices } from '#http/shop/orders/slots.ts'
import { quotesFeature } from '#http/shop/quotes/feature.ts'
import { stockFeature } from '#http/shop/stock/feature.ts'
import { staffOrderRoutes } from './api.ts'
import { staffOrderMails } from './mail.ts'
import { staffOrderActions, staffOrderNotices } from './order-page.ts'
import { staffOrderPages } from './pages.ts'

/** Orders that staff create, edit and exchange. */
export const staffOrdersFeature = defineFeature({
  needs: [
    addressesFeature,
    cartsFeature,
    catalogFeature,
    customersFeature,
    ordersFeature,
    quotesFeature,
    stockFeature,
  ],
  routes: [staffOrderRoutes, staffOrderPages],
  assets: [appendTo('admin.css', import.meta.resolve('./admin.css'))],
  mails: staffOrderMails,
  fills: [
    orderActions.fill({ permission: 'orders:write', render: staffOrderActions }),
    orderNotices.fill({ position: 40, permission: 'orders:read', render: staffOrderNotices }),
  ],
})
