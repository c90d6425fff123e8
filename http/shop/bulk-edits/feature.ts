import { defineFeature } from '../../core/feature.ts'
import { bulkPages } from './admin.ts'
import { bulkRoutes } from './api.ts'

/** Changes the status, prices or tax of many products, in the batches of an import. */
export const bulkEditsFeature = defineFeature({
  routes: [bulkRoutes, bulkPages],
})
