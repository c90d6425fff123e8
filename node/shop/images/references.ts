import { TimeSlice } from '../../util/timing.ts'
import { findImageNames, type ImageName } from '../../util/image.ts'
import type { ImageContext } from './inventory.ts'

/** Most products searched for image references before yielding to the event loop. */
const productsPerTick = 200

/** A reference to an image. `readOwner` returns the product's handle or the setting's name. */
export type ImageReference = { readonly name: ImageName; readonly readOwner: () => string }

/** Yields every image reference in the settings and the catalog, without blocking the event loop. */
export async function* findReferences({ clock, shop }: ImageContext): AsyncGenerator<ImageReference> {
  for (const setting of shop.settings.since(0, Number.MAX_SAFE_INTEGER))
    for (const name of findImageNames(setting.json)) yield { name, readOwner: () => setting.name }
  const slice = new TimeSlice(clock, productsPerTick)
  for (const text of shop.products.texts()) {
    const readOwner = (): string => (JSON.parse(text) as { handle: string }).handle
    for (const name of findImageNames(text)) yield { name, readOwner }
    await slice.step()
  }
}
