import { defineFeature } from '#http/core/feature.ts'
import { tagged } from '#http/core/routes/endpoint.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { catalogFeature } from '#http/shop/catalog/feature.ts'
import { dashboardFeature } from '#http/shop/dashboard/feature.ts'
import { paymentsFeature } from '#http/shop/payments/feature.ts'
import { currencyRoutes } from './admin-api.ts'
import { currencyPages, currencyTasks } from './admin.ts'
import { currencyListRoute, currencySwitch } from './storefront.ts'

/** The currencies in which the shop sells. */
export const currencyFeature = defineFeature({
  needs: [catalogFeature, dashboardFeature, paymentsFeature],
  routes: [tagged('catalog', [currencyListRoute]), currencyRoutes, currencyPages],
  menu: [{ section: 'settings', position: 55, href: '/admin/currencies', label: msg('Currencies') }],
  fills: [currencySwitch, currencyTasks],
})
