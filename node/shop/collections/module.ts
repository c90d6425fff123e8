import { defineModule } from '#node/core/module.ts'
import { catalogModule } from '#node/shop/catalog/module.ts'
import { recordsModule } from '#node/shop/records/module.ts'
import { searchModule } from '#node/shop/search/module.ts'
import { CollectionService } from './collections.ts'

/** Collections of products. */
export const collectionsModule = defineModule({
  name: 'collections',
  needs: [recordsModule, catalogModule, searchModule],
  create: (_core, { records, catalog }) => ({ collections: new CollectionService(records, catalog) }),
})
