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
    appendTo(
      'shop.css',
      import.meta.resolve('./storefront/cart.css'),
      import.meta.resolve('./storefront/page.css'),
    ),
    appendTo('shop.js', import.meta.resolve('./storefront/cart.js')),
  ],
  problemFields: cartProblemFields,
})
