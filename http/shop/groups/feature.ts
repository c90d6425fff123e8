import { defineFeature } from '#http/core/feature.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { catalogFeature } from '#http/shop/catalog/feature.ts'
import { discountsFeature } from '#http/shop/discounts/feature.ts'
import { memberPages } from './admin/members.ts'
import { groupPages } from './admin/pages.ts'
import { groupsPath } from './admin/paths.ts'
import { groupRoutes } from './api.ts'
import { memberCookie, memberPriceRoutes, memberPricesScript } from './storefront.ts'

/** Customer groups: their members, and the prices that those see. */
export const groupsFeature = defineFeature({
  needs: [catalogFeature, discountsFeature],
  routes: [groupRoutes, groupPages, memberPages, memberPriceRoutes],
  menu: [{ section: 'customers', position: 15, href: groupsPath, label: msg('Customer groups') }],
  fills: [memberCookie],
  assets: [
    memberPricesScript,
    appendTo('shop.css', import.meta.resolve('./storefront.css')),
    appendTo('shop.js', import.meta.resolve('./storefront.js')),
    appendTo('admin.css', import.meta.resolve('./admin/admin.css')),
  ],
})
