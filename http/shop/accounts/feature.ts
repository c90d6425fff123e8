import { defineFeature } from '#http/core/feature.ts'
import { tagged } from '#http/core/routes/endpoint.ts'
import { addressesFeature } from '#http/shop/addresses/feature.ts'
import { cartsFeature } from '#http/shop/carts/feature.ts'
import { addressRoutes } from './address-api.ts'
import { accountExportRoutes } from './admin-api.ts'
import { accountMails } from './mail.ts'
import { accountEvents } from './schemas.ts'
import { accountRoutes } from './store-api.ts'
import { addressPages } from './storefront/address-book.ts'
import { accountPages } from './storefront/pages.ts'

/** Guests, accounts, their sessions and their address books. */
export const accountsFeature = defineFeature({
  needs: [addressesFeature, cartsFeature],
  routes: [tagged('users', accountRoutes, addressRoutes), accountExportRoutes, accountPages, addressPages],
  events: accountEvents,
  mails: accountMails,
})
