import { defineFeature } from '#http/core/feature.ts'
import { tagged } from '#http/core/routes/endpoint.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { addressesFeature } from '#http/shop/addresses/feature.ts'
import { catalogFeature } from '#http/shop/catalog/feature.ts'
import { discountsFeature } from '#http/shop/discounts/feature.ts'
import { quotesFeature } from '#http/shop/quotes/feature.ts'
import { cartRoutes } from './api.ts'
import { cartProblemFields } from './schemas.ts'
import { cartPages } from './storefront/pages.ts'

/** The shopping cart. */
export const cartsFeature = defineFeature({
  needs: [addressesFeature, catalogFeature, discountsFeature, quotesFeature],
  routes: [tagged('cart', cartRoutes), cartPages],
  assets: [
    appendTo('shop.css', new URL('./storefront/cart.css', import.meta.url)),
    appendTo('shop.css', new URL('./storefront/page.css', import.meta.url)),
    appendTo('shop.js', new URL('./storefront/cart.js', import.meta.url)),
  ],
  problemFields: cartProblemFields,
})
