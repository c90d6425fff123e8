import { subscribersFeature } from '#features/subscribers/feature.ts'
import { defineFeature } from '#http/core/feature.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { accountsFeature } from '#http/shop/accounts/feature.ts'
import { addressesFeature } from '#http/shop/addresses/feature.ts'
import { dashboardFeature } from '#http/shop/dashboard/feature.ts'
import { groupsFeature } from '#http/shop/groups/feature.ts'
import { ordersFeature } from '#http/shop/orders/feature.ts'
import { accountOrdersBlocks } from '#http/shop/orders/slots.ts'
import { customerPages, customerOfOrder, foundCustomers } from './admin.ts'
import { customerRoutes } from './api.ts'
import { noteRoutes, orderNotes } from './notes.ts'
import { firstVerification, verificationMail, verificationRoutes, verificationOffer } from './verification.ts'

/**
 * The customers feature. It groups orders and accounts into customers by email address, and lets staff write
 * notes. It also lets a shopper verify their account's address, after which the account shows the guest
 * orders placed with that address.
 */
export const customersFeature = defineFeature({
  needs: [
    accountsFeature,
    addressesFeature,
    dashboardFeature,
    groupsFeature,
    ordersFeature,
    subscribersFeature,
  ],
  routes: [customerRoutes, customerPages, noteRoutes, verificationRoutes],
  menu: [{ section: 'customers', position: 10, href: '/admin/customers', label: msg('Customers') }],
  assets: [appendTo('admin.css', import.meta.resolve('./admin.css'))],
  mails: [verificationMail],
  fills: [
    accountOrdersBlocks.fill({ render: verificationOffer }),
    firstVerification,
    orderNotes,
    customerOfOrder,
    foundCustomers,
  ],
})
