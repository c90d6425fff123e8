import { defineFeature } from '#http/core/feature.ts'
import { tagged } from '#http/core/routes/endpoint.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { storefrontNavigation } from '#http/core/ui/layouts/slots.ts'
import { catalogFeature } from '#http/shop/catalog/feature.ts'
import { collectionsFeature } from '#http/shop/collections/feature.ts'
import { contentFeature } from '#http/shop/content/feature.ts'
import { imagesFeature } from '#http/shop/images/feature.ts'
import { archivePages } from './admin/archive.ts'
import { cssPages } from './admin/css.ts'
import { editorScript, publishPages } from './admin/frame.ts'
import { menuPages } from './admin/menus.ts'
import { previewPages } from './admin/preview.ts'
import { productRowPages } from './admin/product-rows.ts'
import { sectionPages } from './admin/sections.ts'
import { stylePages } from './admin/style.ts'
import { homeRoutes, themeRoutes } from './api.ts'
import { storefrontRoutes } from './store-api.ts'
import { navigation } from './storefront/navigation.ts'
import { storefrontPages } from './storefront/pages.ts'
import { productRows } from './storefront/product-rows.ts'
import { themeUsages } from './usages.ts'

/** The look of the storefront: its style, menus, sections and custom CSS, with a draft and its preview. */
export const themeFeature = defineFeature({
  needs: [catalogFeature, collectionsFeature, contentFeature, imagesFeature],
  routes: [
    tagged('catalog', [...homeRoutes, ...storefrontRoutes]),
    themeRoutes,
    storefrontPages,
    stylePages,
    sectionPages,
    productRowPages,
    menuPages,
    cssPages,
    archivePages,
    previewPages,
    publishPages,
  ],
  menu: [
    { section: 'store', position: 14, href: '/admin/theme', label: msg('Theme') },
    { section: 'store', position: 20, href: '/admin/home', label: msg('Home page') },
    { section: 'store', position: 25, href: '/admin/menus', label: msg('Menus') },
  ],
  assets: [
    appendTo('shop.css', import.meta.resolve('./storefront/sections.css')),
    appendTo('admin.css', import.meta.resolve('./admin/editor.css')),
    editorScript,
  ],
  fills: [storefrontNavigation.fill({ read: navigation }), productRows, themeUsages],
})
