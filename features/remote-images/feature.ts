import { defineFeature } from '#http/core/feature.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { catalogFeature } from '#http/shop/catalog/feature.ts'
import { remoteImagePages } from './admin.ts'
import { remoteImageRoutes } from './api.ts'

/** Copies product images from other hosts. */
export const remoteImagesFeature = defineFeature({
  needs: [catalogFeature],
  routes: [remoteImageRoutes, remoteImagePages],
  menu: [{ section: 'products', position: 60, href: '/admin/images', label: msg('Images') }],
})
