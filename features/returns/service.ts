import type { AppContext } from '#http/core/context.ts'
import { returnsModule } from './node/module.ts'

/** Returns the node's service for withdrawals. */
export function withdrawalsOf({ node }: AppContext) {
  return node.servicesOf(returnsModule).withdrawals
}
