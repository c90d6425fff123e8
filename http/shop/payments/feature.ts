import { defineFeature } from '#http/core/feature.ts'
import { tagged } from '#http/core/routes/endpoint.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { storefrontNavigation } from '#http/core/ui/layouts/slots.ts'
import { dashboardFeature } from '#http/shop/dashboard/feature.ts'
import { ordersFeature } from '#http/shop/orders/feature.ts'
import { orderNotices, orderCards } from '#http/shop/orders/slots.ts'
import { gatewayRoutes, paymentMethodRoutes } from './admin-api.ts'
import { gatewayProblems } from './admin/gateways.ts'
import { paymentPages } from './admin/methods.ts'
import { gatewayNotices, withdrawRefundsPage, gatewayCard } from './admin/order-card.ts'
import { paymentRoutes } from './store-api.ts'
import { footerBrands, payPages } from './storefront.ts'

/** Payment methods, and paying online. */
export const paymentsFeature = defineFeature({
  needs: [dashboardFeature, ordersFeature],
  routes: [
    tagged('orders', paymentRoutes),
    gatewayRoutes,
    paymentMethodRoutes,
    payPages,
    paymentPages,
    withdrawRefundsPage,
  ],
  menu: [{ section: 'settings', position: 50, href: '/admin/payments', label: msg('Payments') }],
  assets: [appendTo('shop.css', import.meta.resolve('./storefront.css'))],
  fills: [
    orderNotices.fill({ position: 10, permission: 'orders:read', render: gatewayNotices }),
    orderCards.fill({ permission: 'finances:read', render: gatewayCard }),
    gatewayProblems,
    storefrontNavigation.fill({ read: footerBrands }),
  ],
})
