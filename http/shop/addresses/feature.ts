import { defineFeature } from '../../core/feature.ts'
import { tagged } from '../../core/routes/endpoint.ts'
import { addressRoutes } from './api.ts'
import { addressPages, addressScript } from './storefront.ts'

/** Postal addresses, and the address book of an account. */
export const addressesFeature = defineFeature({
  routes: [tagged('users', addressRoutes), addressPages],
  assets: [addressScript],
})
