import { defineFeature } from '#http/core/feature.ts'
import { tagged } from '#http/core/routes/endpoint.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { accountsFeature } from '#http/shop/accounts/feature.ts'
import { addressesFeature } from '#http/shop/addresses/feature.ts'
import { cartsFeature } from '#http/shop/carts/feature.ts'
import { catalogFeature } from '#http/shop/catalog/feature.ts'
import { contentFeature } from '#http/shop/content/feature.ts'
import { discountsFeature } from '#http/shop/discounts/feature.ts'
import { ordersFeature } from '#http/shop/orders/feature.ts'
import { paymentsFeature } from '#http/shop/payments/feature.ts'
import { quotesFeature } from '#http/shop/quotes/feature.ts'
import { checkoutRoutes } from './api.ts'
import { checkoutPages } from './pages.ts'
import { quoteRoutes } from './quote-api.ts'
import { checkoutScript } from './view.ts'

/**
 * The checkout feature, which turns a cart into an order: the price quote, the choice of a payment method,
 * and the checkout form.
 */
export const checkoutFeature = defineFeature({
  needs: [
    accountsFeature,
    addressesFeature,
    cartsFeature,
    catalogFeature,
    contentFeature,
    discountsFeature,
    ordersFeature,
    paymentsFeature,
    quotesFeature,
  ],
  routes: [tagged('cart', quoteRoutes), tagged('orders', checkoutRoutes), checkoutPages],
  assets: [checkoutScript, appendTo('shop.css', import.meta.resolve('./checkout-form.css'))],
})
