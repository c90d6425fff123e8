import { defineFeature } from '#http/core/feature.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { catalogFeature } from '#http/shop/catalog/feature.ts'
import { contentFeature } from '#http/shop/content/feature.ts'
import { redirectPages } from './admin.ts'
import { redirectRoutes } from './api.ts'
import { similarProducts } from './missing-product.ts'
import { oldUrls } from './resolve.ts'

/** Redirects from old URLs, and the list of broken links. */
export const redirectsFeature = defineFeature({
  needs: [catalogFeature, contentFeature],
  routes: [redirectRoutes, redirectPages],
  menu: [{ section: 'store', position: 65, href: '/admin/redirects', label: msg('Redirects') }],
  oldUrls,
  fills: [similarProducts],
})
