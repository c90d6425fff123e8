import type { Services } from '#http/core/context.ts'
import { giftCardsModule } from './node/module.ts'

/** Returns the node's service for gift cards. */
export function giftCardsOf({ node }: Services) {
  return node.servicesOf(giftCardsModule).giftCards
}
