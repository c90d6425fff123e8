import { defineFeature } from '#http/core/feature.ts'
import { tagged } from '#http/core/routes/endpoint.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { storefrontNavigation } from '#http/core/ui/layouts/slots.ts'
import { addressesFeature } from '#http/shop/addresses/feature.ts'
import { brandPages, logoScript } from './admin/brand.ts'
import { adminContentPages, legalUsages } from './admin/content-pages.ts'
import { legalPages } from './admin/legal.ts'
import { textPages } from './admin/texts.ts'
import { brandRoutes, contentPageRoutes, legalRoutes, legalTextRoutes } from './api.ts'
import { contentLinks } from './storefront.ts'

/** The merchant's branding, content pages and legal texts. */
export const contentFeature = defineFeature({
  needs: [addressesFeature],
  routes: [
    brandRoutes,
    contentPageRoutes,
    legalRoutes,
    tagged('orders', legalTextRoutes),
    brandPages,
    textPages,
    adminContentPages,
    legalPages,
  ],
  menu: [
    { section: 'store', position: 10, href: '/admin/shop', label: msg('Storefront') },
    { section: 'store', position: 30, href: '/admin/pages', label: msg('Pages') },
    { section: 'store', position: 40, href: '/admin/legal', label: msg('Legal') },
    { section: 'store', position: 50, href: '/admin/texts', label: msg('Storefront text') },
  ],
  assets: [logoScript, appendTo('admin.css', import.meta.resolve('./admin/content.css'))],
  fills: [storefrontNavigation.fill({ read: contentLinks }), legalUsages],
})
