import type { CatalogReplicator } from '../catalog/replicator.ts'
import type { CatalogRows } from '../catalog/rows.ts'
import type { Context } from '../../core/cluster/context.ts'
import type { ImageStorage } from './storage.ts'

/** The dependencies shared by the image services. */
export type ImageContext = Context<{
  readonly shop: Pick<CatalogRows, 'settings' | 'products' | 'replaced' | 'versions'>
}> & {
  readonly imageStorage: ImageStorage
  readonly catalogReplicator: Pick<CatalogReplicator, 'changed' | 'state'>
}
