import { giftCardsFeature } from '#features/gift-cards/feature.ts'
import { defineFeature } from '#http/core/feature.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { addressesFeature } from '#http/shop/addresses/feature.ts'
import { dashboardFeature } from '#http/shop/dashboard/feature.ts'
import { invoicesFeature } from '#http/shop/invoices/feature.ts'
import { ordersFeature } from '#http/shop/orders/feature.ts'
import { quotesFeature } from '#http/shop/quotes/feature.ts'
import { monthEndPages } from './admin.ts'
import { monthEndRoutes } from './api.ts'

/** The sums of a month's invoices and credit notes, the open balances, and the archive of the documents. */
export const monthEndFeature = defineFeature({
  needs: [
    addressesFeature,
    dashboardFeature,
    giftCardsFeature,
    invoicesFeature,
    ordersFeature,
    quotesFeature,
  ],
  routes: [monthEndRoutes, monthEndPages],
  menu: [{ section: 'finances', position: 20, href: '/admin/month-end', label: msg('Month-end') }],
  assets: [appendTo('admin.css', import.meta.resolve('./admin.css'))],
})
