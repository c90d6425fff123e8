import { defineModule } from '../../core/module.ts'
import { catalogModule } from '../catalog/module.ts'
import { searchModule } from '../search/module.ts'
import { settingsModule } from '../settings/module.ts'
import { CollectionService } from './collections.ts'

/** Collections of products, and the home page. */
export const collectionsModule = defineModule({
  name: 'collections',
  needs: [settingsModule, catalogModule, searchModule],
  digest: null,
  create: (_core, { settings, catalog }) => ({ collections: new CollectionService(settings, catalog) }),
})
