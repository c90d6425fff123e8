import { defineFeature } from '../../core/feature.ts'
import { tagged } from '../../core/routes/endpoint.ts'
import { addressesFeature } from '../addresses/feature.ts'
import { cartsFeature } from '../carts/feature.ts'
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
