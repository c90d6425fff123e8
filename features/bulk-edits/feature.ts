import { importsFeature } from '#features/imports/feature.ts'
import { defineFeature } from '#http/core/feature.ts'
import { catalogFeature } from '#http/shop/catalog/feature.ts'
import { bulkPages, bulkForm } from './admin.ts'
import { bulkRoutes } from './api.ts'

/**
 * The feature that changes the status, prices or tax of many products at once. It commits the changes in
 * batches, using the same code as a catalog import.
 */
export const bulkEditsFeature = defineFeature({
  needs: [catalogFeature, importsFeature],
  routes: [bulkRoutes, bulkPages],
  fills: [bulkForm],
})
