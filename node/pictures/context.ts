import type { CatalogFeed } from '../catalog/feed.ts'
import type { CatalogRows } from '../catalog/rows.ts'
import type { Context } from '../cluster/context.ts'
import type { PictureDisk } from './disk.ts'

export type PictureContext = Context<{
  readonly shop: Pick<CatalogRows, 'preferences' | 'products' | 'replaced' | 'versions'>
}> & { readonly pictureDisk: PictureDisk; readonly catalogFeed: Pick<CatalogFeed, 'changed' | 'state'> }
