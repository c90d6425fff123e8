import { defineFeature } from '../../core/feature.ts'
import { appendTo } from '../../core/ui/assets/sources.ts'
import { synonymRoutes } from './admin-api.ts'
import { synonymPages } from './admin.ts'
import { suggestionsPage } from './storefront.ts'

/** Suggestions and synonyms. */
export const searchFeature = defineFeature({
  routes: [suggestionsPage, ...synonymRoutes, ...synonymPages],
  menu: [{ section: 'settings', position: 90, href: '/admin/synonyms', label: 'Synonyms' }],
  assets: [
    appendTo('shop.css', new URL('./search.css', import.meta.url)),
    appendTo('shop.js', new URL('./search.js', import.meta.url)),
  ],
})
