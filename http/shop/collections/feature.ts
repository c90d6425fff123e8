import { defineFeature } from '#http/core/feature.ts'
import { tagged } from '#http/core/routes/endpoint.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { catalogFeature } from '#http/shop/catalog/feature.ts'
import { imagesFeature } from '#http/shop/images/feature.ts'
import { adminCollectionRoutes } from './admin-api.ts'
import { collectionFormPages } from './admin/form.ts'
import { collectionListPages } from './admin/list.ts'
import { collectionProductPages } from './admin/products.ts'
import { collectionRoutes } from './store-api.ts'
import { collectionBreadcrumbs, collectionsInSitemap } from './storefront/fills.ts'
import { collectionPages } from './storefront/pages.ts'

/**
 * The collections feature. A collection is a group of products with its own page, either chosen by hand or
 * defined by a saved filter.
 */
export const collectionsFeature = defineFeature({
  needs: [catalogFeature, imagesFeature],
  routes: [
    tagged('catalog', collectionRoutes),
    adminCollectionRoutes,
    collectionPages,
    collectionListPages,
    collectionFormPages,
    collectionProductPages,
  ],
  menu: [
    {
      section: 'products',
      position: 20,
      href: '/admin/collections',
      label: msg('Collections'),
      otherPaths: ['/admin/add-collection'],
    },
  ],
  assets: [
    appendTo('admin.css', import.meta.resolve('./admin/collections.css')),
    appendTo('shop.css', import.meta.resolve('./storefront/collections.css')),
  ],
  fills: [collectionBreadcrumbs, collectionsInSitemap],
})
