import { defineModule } from '#node/core/module.ts'
import { catalogModule } from '#node/shop/catalog/module.ts'
import { ImageService } from './images.ts'
import { ImageInventory } from './inventory.ts'
import { createImageMaintenance } from './maintenance.ts'
import { imageGetRpc, imageListRpc, imageStoreRpc, imagesHeartbeat } from './messages.ts'
import type { ImageStorage } from './storage.ts'
import { createImageSync } from './sync.ts'

/** Content-addressed image files, replicated to every member. */
export const imagesModule = defineModule({
  name: 'images',
  needs: [catalogModule],
  fields: [imagesHeartbeat],
  rpcs: [imageListRpc, imageStoreRpc, imageGetRpc],
  create: (core, { catalogReplicator }, { imageStorage }: { readonly imageStorage: ImageStorage }) => {
    const context = { ...core, catalogReplicator, imageStorage }
    const inventory = new ImageInventory(context)
    const images = new ImageService(context, inventory)
    const imageSync = createImageSync(context, inventory, images)
    return {
      images,
      imageSync,
      imageInventory: inventory,
      imageMaintenance: createImageMaintenance(context, inventory, images),
    }
  },
})
