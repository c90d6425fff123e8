import { importsFeature } from '#features/imports/feature.ts'
import { defineFeature } from '#http/core/feature.ts'
import { catalogFeature } from '#http/shop/catalog/feature.ts'
import { bulkPages, bulkForm } from './admin.ts'
import { bulkRoutes } from './api.ts'

/** Changes the status, prices or tax of many products, in the batches of an import. */
export const bulkEditsFeature = defineFeature({
  needs: [catalogFeature, importsFeature],
  routes: [bulkRoutes, bulkPages],
  fills: [bulkForm],
})
