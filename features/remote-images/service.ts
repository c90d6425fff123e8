import type { AppContext } from '#http/core/context.ts'
import { remoteImagesModule } from './node/module.ts'

/** Returns the node's service for remote images. */
export function remoteImagesOf({ node }: AppContext) {
  return node.servicesOf(remoteImagesModule).remoteImages
}
