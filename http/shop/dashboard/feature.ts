import { defineFeature } from '#http/core/feature.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { cartsFeature } from '#http/shop/carts/feature.ts'
import { catalogFeature } from '#http/shop/catalog/feature.ts'
import { ordersFeature } from '#http/shop/orders/feature.ts'
import { quotesFeature } from '#http/shop/quotes/feature.ts'
import { stockFeature } from '#http/shop/stock/feature.ts'
import { dashboardPages } from './admin.ts'
import { lostRouteProblems } from './lost-routes.ts'
import { menuPages } from './menu.ts'
import { searchPages, ownSearchResults } from './search.ts'
import { taxLimitProblems } from './tax-limits.ts'

/** The admin's first page, its search, and the routes of its menu. */
export const dashboardFeature = defineFeature({
  needs: [cartsFeature, catalogFeature, ordersFeature, quotesFeature, stockFeature],
  routes: [dashboardPages, searchPages, menuPages],
  menu: [{ section: 'home', position: 10, href: '/admin', label: msg('menu|Home') }],
  assets: [appendTo('admin.css', import.meta.resolve('./admin.css'))],
  fills: [...ownSearchResults, taxLimitProblems, lostRouteProblems],
})
