import { defineFeature } from '#http/core/feature.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { catalogFeature } from '#http/shop/catalog/feature.ts'
import { quotesFeature } from '#http/shop/quotes/feature.ts'
import { discountPages } from './admin.ts'
import { discountRoutes, discountEvents } from './api.ts'
import { discountUsages } from './dependencies.ts'
import { discountLink } from './link.ts'

/** Discount codes and promotions. */
export const discountsFeature = defineFeature({
  needs: [catalogFeature, quotesFeature],
  routes: [discountRoutes, discountPages, discountLink],
  menu: [{ section: 'products', position: 40, href: '/admin/discounts', label: msg('Discounts') }],
  fills: [discountUsages],
  events: discountEvents,
  assets: [appendTo('admin.css', import.meta.resolve('./admin.css'))],
})
