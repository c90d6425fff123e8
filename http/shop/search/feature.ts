import { defineFeature } from '#http/core/feature.ts'
import { tagged } from '#http/core/routes/endpoint.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { catalogFeature } from '#http/shop/catalog/feature.ts'
import { synonymPages } from './admin.ts'
import { synonymRoutes, suggestionsRoute } from './api.ts'
import { suggestionsPage } from './storefront.ts'

/** The search feature: suggestions while typing, and synonyms. */
export const searchFeature = defineFeature({
  needs: [catalogFeature],
  routes: [tagged('catalog', [suggestionsRoute]), suggestionsPage, synonymRoutes, synonymPages],
  menu: [{ section: 'store', position: 60, href: '/admin/synonyms', label: msg('Synonyms') }],
  assets: [
    appendTo('shop.css', import.meta.resolve('./search.css')),
    appendTo('shop.js', import.meta.resolve('./search.js')),
  ],
})
