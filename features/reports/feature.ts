import { defineFeature } from '#http/core/feature.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { catalogFeature } from '#http/shop/catalog/feature.ts'
import { dashboardFeature } from '#http/shop/dashboard/feature.ts'
import { invoicesFeature } from '#http/shop/invoices/feature.ts'
import { ordersFeature } from '#http/shop/orders/feature.ts'
import { bestSellers, reportPages } from './admin.ts'
import { reportRoutes } from './api.ts'
import { earlierCostPages, earlierCostSection } from './earlier-cost-pages.ts'
import { path } from './table.ts'

/** The sales of a period by product, variant, vendor, category or discount. */
export const reportsFeature = defineFeature({
  needs: [catalogFeature, dashboardFeature, invoicesFeature, ordersFeature],
  routes: [reportRoutes, reportPages, earlierCostPages],
  menu: [{ section: 'finances', position: 15, href: path, label: msg('Reports') }],
  assets: [appendTo('admin.css', import.meta.resolve('./admin.css'))],
  fills: [bestSellers, earlierCostSection],
})
