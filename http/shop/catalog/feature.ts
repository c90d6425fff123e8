import { defineFeature } from '#http/core/feature.ts'
import { tagged } from '#http/core/routes/endpoint.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { addressesFeature } from '#http/shop/addresses/feature.ts'
import { contentFeature } from '#http/shop/content/feature.ts'
import { imagesFeature } from '#http/shop/images/feature.ts'
import { quotesFeature } from '#http/shop/quotes/feature.ts'
import { productRoutes } from './admin-api.ts'
import { attributePages, attributeRoutes, vendorPages } from './admin/attributes.ts'
import { productPages, productFormScript } from './admin/editor/page.ts'
import { historyPages } from './admin/history.ts'
import { productListPages } from './admin/list.ts'
import { productOfferPages } from './admin/products-input.ts'
import { feedPages } from './feed/admin.ts'
import { productFeed } from './feed/feed.ts'
import { productEvents } from './serializers.ts'
import { catalogRoutes } from './store-api.ts'
import { galleryScript } from './storefront/gallery.ts'
import { catalogPages } from './storefront/pages.ts'
import { searchEngineFiles } from './storefront/sitemap.ts'

/** Products: their pages, their editor and history, and the files for search engines. */
export const catalogFeature = defineFeature({
  needs: [addressesFeature, contentFeature, imagesFeature, quotesFeature],
  routes: [
    tagged('catalog', catalogRoutes),
    productRoutes,
    attributeRoutes,
    catalogPages,
    searchEngineFiles,
    productFeed,
    productListPages,
    productOfferPages,
    productPages,
    historyPages,
    feedPages,
    attributePages,
    vendorPages,
  ],
  menu: [
    {
      section: 'products',
      position: 10,
      href: '/admin/products',
      label: msg('Products'),
      otherPaths: ['/admin/new', '/admin/bulk'],
    },
    { section: 'products', position: 64, href: '/admin/attributes', label: msg('Filters') },
    { section: 'products', position: 66, href: '/admin/vendors', label: msg('Vendors') },
    { section: 'products', position: 70, href: '/admin/history', label: msg('History') },
    { section: 'store', position: 70, href: '/admin/feed', label: msg('Product feed') },
  ],
  assets: [
    productFormScript,
    galleryScript,
    appendTo(
      'shop.css',
      import.meta.resolve('./storefront/catalog.css'),
      import.meta.resolve('./storefront/filters.css'),
      import.meta.resolve('./storefront/gallery.css'),
      import.meta.resolve('./storefront/product.css'),
    ),
    appendTo('shop.js', import.meta.resolve('./storefront/catalog.js')),
    appendTo(
      'admin.js',
      import.meta.resolve('./admin/attributes.js'),
      import.meta.resolve('./admin/products-input.js'),
    ),
    appendTo(
      'admin.css',
      import.meta.resolve('./admin/attributes.css'),
      import.meta.resolve('./admin/list.css'),
      import.meta.resolve('./admin/products-input.css'),
      import.meta.resolve('./admin/editor/product-form.css'),
    ),
  ],
  events: productEvents,
})
