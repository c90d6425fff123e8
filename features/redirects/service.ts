import type { AppContext } from '#http/core/context.ts'
import { redirectsModule } from './node/module.ts'

/** Returns the node's service for redirects. */
export function redirectsOf({ node }: AppContext) {
  return node.servicesOf(redirectsModule).redirects
}
