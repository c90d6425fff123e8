import { defineFeature } from '../../core/feature.ts'
import { appendTo } from '../../core/ui/assets/sources.ts'
import { msg } from '../../core/ui/i18n/admin.ts'
import { accountsFeature } from '../accounts/feature.ts'
import { addressesFeature } from '../addresses/feature.ts'
import { dashboardFeature } from '../dashboard/feature.ts'
import { ordersFeature } from '../orders/feature.ts'
import { accountOrdersBlocks } from '../orders/slots.ts'
import { customerPages, customerOfOrder, foundCustomers } from './admin.ts'
import { customerRoutes } from './api.ts'
import { noteRoutes, orderNotes } from './notes.ts'
import { verificationMail, verificationRoutes, verificationOffer } from './verification.ts'

/**
 * Customers by e-mail address, the notes of staff, and the verification that gives an account its guests'
 * orders.
 */
export const customersFeature = defineFeature({
  needs: [accountsFeature, addressesFeature, dashboardFeature, ordersFeature],
  routes: [customerRoutes, customerPages, noteRoutes, verificationRoutes],
  menu: [{ section: 'customers', position: 10, href: '/admin/customers', label: msg('Customers') }],
  assets: [appendTo('admin.css', new URL('./admin.css', import.meta.url))],
  mails: [verificationMail],
  fills: [
    accountOrdersBlocks.fill({ render: verificationOffer }),
    orderNotes,
    customerOfOrder,
    foundCustomers,
  ],
})
