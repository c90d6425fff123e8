import type { PictureContext } from './context.ts'
import { picturesIn } from './picture.ts'
import type { PictureName } from './picture.ts'

/** Products that are read in one turn of the event loop. */
const productsPerTurn = 200

/** A use of an image. `readOwner` returns the handle of the product or the name of the setting. */
export type ImageReference = { readonly name: PictureName; readonly readOwner: () => string }

/** Yields every use of an image in the settings and in the catalog, without blocking the event loop. */
export async function* findReferences({
  clock,
  stores: { shop },
}: Pick<PictureContext, 'clock' | 'stores'>): AsyncGenerator<ImageReference> {
  for (const setting of shop.preferences.since(0, Number.MAX_SAFE_INTEGER))
    for (const name of picturesIn(setting.json)) yield { name, readOwner: () => setting.name }
  let count = 0
  for (const text of shop.products.texts()) {
    const readOwner = (): string => (JSON.parse(text) as { handle: string }).handle
    for (const name of picturesIn(text)) yield { name, readOwner }
    count += 1
    if (count % productsPerTurn === 0) await new Promise<void>((resolve) => clock.defer(resolve))
  }
}
