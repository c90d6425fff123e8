import { storeIdSchema } from '#node/shop/stock/stores.ts'

/** The field of a request that says where returned goods are. */
export const returnStoreField = storeIdSchema
  .nullable()
  .optional()
  .describe(
    'The store that gets the returned units, or null for the main stock. By default, the order’s stock',
  )
