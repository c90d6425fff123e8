import type { AppContext } from '#http/core/context.ts'
import { staffOrdersModule } from './node/module.ts'

/** Returns the service that previews, creates and edits the orders of staff. */
export function staffOrdersOf({ node }: AppContext) {
  return node.servicesOf(staffOrdersModule).staffOrders
}
