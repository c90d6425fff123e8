import { defineFeature } from '#http/core/feature.ts'
import { tagged } from '#http/core/routes/endpoint.ts'
import { currencyListRoute, currencySwitch } from './storefront.ts'

/** The currencies in which the shop sells. */
export const currencyFeature = defineFeature({
  routes: [tagged('catalog', [currencyListRoute])],
  fills: [currencySwitch],
})
