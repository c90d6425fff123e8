import { defineFeature } from '../../core/feature.ts'
import { tagged } from '../../core/routes/endpoint.ts'
import { appendTo } from '../../core/ui/assets/sources.ts'
import { checkoutRoutes } from './api.ts'
import { checkoutPages } from './pages.ts'
import { quoteRoutes } from './quote-api.ts'
import { checkoutScript } from './view.ts'

/** From a cart to an order: its quote, the choice of a payment method, and the checkout's form. */
export const checkoutFeature = defineFeature({
  routes: [tagged('cart', quoteRoutes), tagged('orders', checkoutRoutes), checkoutPages],
  assets: [checkoutScript, appendTo('shop.css', new URL('./checkout-form.css', import.meta.url))],
})
