import { defineFeature } from '../../core/feature.ts'
import { tagged } from '../../core/routes/endpoint.ts'
import { paymentPages } from './admin/methods.ts'
import { paymentMethodRoutes } from './api/methods.ts'
import { paymentRoutes } from './api/store.ts'
import { stripeWebhookRoutes } from './api/stripe-webhook.ts'
import { stripeRoutes } from './api/stripe.ts'
import { payPages, paymentStyles } from './storefront.ts'

/** Payment methods, and paying online. */
export const paymentsFeature = defineFeature({
  routes: [
    ...tagged('orders', paymentRoutes, stripeWebhookRoutes),
    ...stripeRoutes,
    ...paymentMethodRoutes,
    ...payPages,
    ...paymentPages,
  ],
  menu: [{ section: 'settings', position: 50, href: '/admin/payments', label: 'Payments' }],
  assets: [paymentStyles],
})
