import { importsFeature } from '#features/imports/feature.ts'
import { defineFeature } from '#http/core/feature.ts'
import { catalogFeature } from '#http/shop/catalog/feature.ts'
import { bulkPages } from './admin.ts'
import { bulkRoutes } from './api.ts'
import { bulkForm } from './bar.ts'

/**
 * The feature that changes or deletes many products at once. It commits the changes in
 * batches, using the same code as a catalog import.
 */
export const bulkEditsFeature = defineFeature({
  needs: [catalogFeature, importsFeature],
  routes: [bulkRoutes, bulkPages],
  fills: [bulkForm],
})
