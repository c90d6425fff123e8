import type { AppContext } from '#http/core/context.ts'
import { customersModule } from './node/module.ts'

/** Returns the node's service for customers and notes. */
export function customersOf({ node }: AppContext) {
  return node.servicesOf(customersModule).customers
}
