import { defineFeature } from '../../core/feature.ts'
import { msg } from '../../core/ui/i18n/admin.ts'
import { snippetPages } from './admin.ts'
import { snippetRoutes } from './api.ts'
import { isolate, tokenScript } from './isolation.ts'
import { consentLink, framePage, snippetAssets, withSnippets } from './storefront.ts'

/** The owner's own HTML in the storefront, the consent to it, and the events for trackers. */
export const snippetsFeature = defineFeature({
  routes: [snippetRoutes, snippetPages, framePage],
  menu: [{ section: 'store', href: '/admin/snippets', label: msg('Snippets') }],
  assets: [...Object.values(snippetAssets), tokenScript],
  storefront: consentLink,
  extendSharedView: withSnippets,
  wrapPage: isolate,
})
