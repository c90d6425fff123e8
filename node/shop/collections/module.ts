import { defineModule } from '../../core/module.ts'
import { catalogModule } from '../catalog/module.ts'
import { recordsModule } from '../records/module.ts'
import { searchModule } from '../search/module.ts'
import { CollectionService } from './collections.ts'

/** Collections of products, and the home page. */
export const collectionsModule = defineModule({
  name: 'collections',
  needs: [recordsModule, catalogModule, searchModule],
  create: (_core, { records, catalog }) => ({ collections: new CollectionService(records, catalog) }),
})
