import { defineFeature } from '../../core/feature.ts'
import { tagged } from '../../core/routes/endpoint.ts'
import { accountExportRoutes } from './admin-api.ts'
import { accountMails } from './mail.ts'
import { accountEvents } from './schemas.ts'
import { accountRoutes } from './store-api.ts'
import { accountPages } from './storefront/pages.ts'

/** Guests, accounts and their sessions. */
export const accountsFeature = defineFeature({
  routes: [tagged('users', accountRoutes), accountExportRoutes, accountPages],
  events: accountEvents,
  mails: accountMails,
})
