import { defineFeature } from '#http/core/feature.ts'
import { appendTo } from '#http/core/ui/assets/sources.ts'
import { imageUploadPages } from './admin/pages.ts'
import { imageUploadRoute } from './api.ts'
import { imageFiles } from './storefront.ts'

/** Uploads, resizes and serves images. */
export const imagesFeature = defineFeature({
  routes: [imageUploadRoute, imageUploadPages, imageFiles],
  assets: [
    appendTo('admin.css', import.meta.resolve('./admin/images.css')),
    appendTo('admin.js', import.meta.resolve('./admin/focal-point.js')),
  ],
})
