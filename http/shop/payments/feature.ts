import { defineFeature } from '../../core/feature.ts'
import { tagged } from '../../core/routes/endpoint.ts'
import { appendTo } from '../../core/ui/assets/sources.ts'
import { msg } from '../../core/ui/i18n/admin.ts'
import { stripeRoutes, paymentMethodRoutes } from './admin-api.ts'
import { paymentPages } from './admin/methods.ts'
import { paymentRoutes } from './store-api.ts'
import { payPages } from './storefront.ts'

/** Payment methods, and paying online. */
export const paymentsFeature = defineFeature({
  routes: [tagged('orders', paymentRoutes), stripeRoutes, paymentMethodRoutes, payPages, paymentPages],
  menu: [{ section: 'settings', position: 50, href: '/admin/payments', label: msg('Payments') }],
  assets: [appendTo('shop.css', new URL('./storefront.css', import.meta.url))],
})
