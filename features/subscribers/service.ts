import type { AppContext } from '#http/core/context.ts'
import { subscribersModule } from './node/module.ts'

/** Returns the node's service for the mailing list. */
export function subscribersOf({ node }: AppContext) {
  return node.servicesOf(subscribersModule).subscribers
}
