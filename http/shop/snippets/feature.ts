import { defineFeature } from '../../core/feature.ts'
import { msg } from '../../core/ui/i18n/admin.ts'
import { storefrontNavigation, sharedViews } from '../../core/ui/layouts/slots.ts'
import { cartsFeature } from '../carts/feature.ts'
import { catalogFeature } from '../catalog/feature.ts'
import { contentFeature } from '../content/feature.ts'
import { ordersFeature } from '../orders/feature.ts'
import { shopperOrderViews } from '../orders/slots.ts'
import { themeFeature } from '../theme/feature.ts'
import { snippetPages } from './admin.ts'
import { snippetRoutes } from './api.ts'
import { snippetsInArchive } from './archive.ts'
import { productSnippetData, additionMark } from './events.ts'
import { isolate, tokenScript } from './isolation.ts'
import { consentLink, framePage, snippetAssets, withSnippets, withPurchase } from './storefront.ts'

/** The owner's own HTML in the storefront, the consent to it, and the events for trackers. */
export const snippetsFeature = defineFeature({
  needs: [cartsFeature, catalogFeature, contentFeature, ordersFeature, themeFeature],
  routes: [snippetRoutes, snippetPages, framePage],
  menu: [{ section: 'store', href: '/admin/snippets', label: msg('Snippets') }],
  assets: [...Object.values(snippetAssets), tokenScript],
  wrapPage: isolate,
  fills: [
    storefrontNavigation.fill({ read: consentLink }),
    sharedViews.fill({ extend: withSnippets }),
    productSnippetData,
    additionMark,
    snippetsInArchive,
    shopperOrderViews.fill({ extend: withPurchase }),
  ],
})
