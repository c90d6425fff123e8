import { defineFeature } from '#http/core/feature.ts'
import { tagged } from '#http/core/routes/endpoint.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { accountsFeature } from '#http/shop/accounts/feature.ts'
import { addressesFeature } from '#http/shop/addresses/feature.ts'
import { cartsFeature } from '#http/shop/carts/feature.ts'
import { cartNotices } from '#http/shop/carts/slots.ts'
import { catalogFeature } from '#http/shop/catalog/feature.ts'
import { contentFeature } from '#http/shop/content/feature.ts'
import { discountsFeature } from '#http/shop/discounts/feature.ts'
import { quotesFeature } from '#http/shop/quotes/feature.ts'
import { orderAddressPages } from './admin/address.ts'
import { carrierPages } from './admin/carrier-files.ts'
import { confirmedActionPages, lastUnitsPage } from './admin/confirmed-actions.ts'
import { countOpenOrders } from './admin/count.ts'
import { orderFieldPages } from './admin/fields.ts'
import { orderListPages } from './admin/list.ts'
import { packingPages } from './admin/packing.ts'
import { adminOrderPages } from './admin/page.ts'
import { printPages } from './admin/print.ts'
import { refundPages, unassignedNotice } from './admin/refund.ts'
import { reviewPages } from './admin/review.ts'
import { shipPages } from './admin/ship.ts'
import { adminOrderRoutes } from './api/admin.ts'
import { orderChangeRoutes } from './api/changes.ts'
import { shipmentRoutes } from './api/shipments.ts'
import { orderRoutes } from './api/store.ts'
import { orderMails } from './mail/mails.ts'
import { orderProblemFields } from './problem-fields.ts'
import { orderEvents } from './serializers.ts'
import { orderNotices } from './slots.ts'
import { orderForms } from './storefront/changes.ts'
import { recentOrdersSection } from './storefront/list.ts'
import { orderPages, addressOfOrder } from './storefront/pages.ts'
import { unpaidOrderNotices } from './storefront/unpaid.ts'

/** Orders, for shoppers and staff. */
export const ordersFeature = defineFeature({
  needs: [
    accountsFeature,
    addressesFeature,
    cartsFeature,
    catalogFeature,
    contentFeature,
    discountsFeature,
    quotesFeature,
  ],
  routes: [
    tagged('orders', orderRoutes),
    adminOrderRoutes,
    orderChangeRoutes,
    shipmentRoutes,
    orderPages,
    orderForms,
    orderListPages,
    shipPages,
    packingPages,
    carrierPages,
    confirmedActionPages,
    lastUnitsPage,
    printPages,
    reviewPages,
    adminOrderPages,
    refundPages,
    orderAddressPages,
    orderFieldPages,
  ],
  menu: [
    { section: 'orders', position: 10, href: '/admin/orders', label: msg('Orders'), count: countOpenOrders },
  ],
  assets: [
    appendTo('shop.css', import.meta.resolve('./storefront/orders.css')),
    appendTo(
      'admin.css',
      import.meta.resolve('./admin/orders.css'),
      import.meta.resolve('./admin/print.css'),
    ),
    appendTo('admin.js', import.meta.resolve('./admin/packing.js')),
  ],
  events: orderEvents,
  problemFields: orderProblemFields,
  mails: orderMails,
  fills: [
    cartNotices.fill({ render: (shop, cart) => unpaidOrderNotices(shop, cart, { page: 'cart' }) }),
    addressOfOrder,
    recentOrdersSection,
    orderNotices.fill({ position: 30, permission: 'orders:read', render: unassignedNotice }),
  ],
})
