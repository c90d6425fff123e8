import { defineFeature } from '../../core/feature.ts'
import { tagged } from '../../core/routes/endpoint.ts'
import { appendTo } from '../../core/ui/assets/sources.ts'
import { msg } from '../../core/ui/i18n/admin.ts'
import { orderAddressPages } from './admin/address.ts'
import { carrierPages } from './admin/carrier-files.ts'
import { confirmedActionPages } from './admin/confirmed-actions.ts'
import { countOpenOrders } from './admin/count.ts'
import { orderListPages } from './admin/list.ts'
import { adminOrderPages } from './admin/page.ts'
import { printPages } from './admin/print.ts'
import { refundPages } from './admin/refund.ts'
import { reviewPages } from './admin/review.ts'
import { shipPages } from './admin/ship.ts'
import { adminOrderRoutes } from './api/admin.ts'
import { orderChangeRoutes } from './api/changes.ts'
import { shipmentRoutes } from './api/shipments.ts'
import { orderRoutes } from './api/store.ts'
import { orderMails } from './mail/mails.ts'
import { orderProblemFields } from './schemas.ts'
import { orderEvents } from './serializers.ts'
import { orderPages } from './storefront/pages.ts'

/** Orders, for shoppers and staff. */
export const ordersFeature = defineFeature({
  routes: [
    tagged('orders', orderRoutes),
    adminOrderRoutes,
    orderChangeRoutes,
    shipmentRoutes,
    orderPages,
    orderListPages,
    shipPages,
    carrierPages,
    confirmedActionPages,
    printPages,
    reviewPages,
    adminOrderPages,
    refundPages,
    orderAddressPages,
  ],
  menu: [
    { section: 'orders', position: 10, href: '/admin/orders', label: msg('Orders'), count: countOpenOrders },
  ],
  assets: [
    appendTo('shop.css', new URL('./storefront/orders.css', import.meta.url)),
    appendTo('admin.css', new URL('./admin/orders.css', import.meta.url)),
    appendTo('admin.css', new URL('./admin/print.css', import.meta.url)),
  ],
  events: orderEvents,
  problemFields: orderProblemFields,
  mails: orderMails,
})
