import { defineFeature } from '../../core/feature.ts'
import { tagged } from '../../core/routes/endpoint.ts'
import { msg } from '../../core/ui/i18n/admin.ts'
import { adminCollectionRoutes } from './admin-api.ts'
import { adminCollectionStyles } from './admin/components.ts'
import { collectionFormPages } from './admin/form.ts'
import { homePagePages } from './admin/home.ts'
import { collectionListPages } from './admin/list.ts'
import { collectionProductPages } from './admin/products.ts'
import { collectionRoutes } from './store-api.ts'
import { homePages } from './storefront/home.ts'
import { collectionStyles, collectionMenu } from './storefront/menu.ts'
import { collectionPages } from './storefront/pages.ts'

/** Collections and the home page. */
export const collectionsFeature = defineFeature({
  routes: [
    tagged('catalog', collectionRoutes),
    adminCollectionRoutes,
    homePages,
    collectionPages,
    collectionListPages,
    collectionFormPages,
    collectionProductPages,
    homePagePages,
  ],
  menu: [
    {
      section: 'products',
      position: 20,
      href: '/admin/collections',
      label: msg('Collections'),
      otherPaths: ['/admin/add-collection'],
    },
    { section: 'store', position: 20, href: '/admin/home', label: msg('Home page') },
  ],
  assets: [adminCollectionStyles, collectionStyles],
  storefront: collectionMenu,
})
