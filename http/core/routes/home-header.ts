import type { AppContext } from '#http/core/context.ts'
import type { UserId } from '#util/ids.ts'
import { toVisibleAddress } from './audience.ts'
import type { HeaderList } from './responses.ts'

/**
 * Returns the Souk-Home header. It names the node that is responsible for the shopper's cart (their home
 * server), so that clients can call that node directly and save a hop.
 */
export function homeHeader(shop: AppContext, user: UserId): HeaderList {
  const home = shop.node.getHomeAddress(user)
  return home === null ? {} : { 'Souk-Home': `${home.node} ${toVisibleAddress(shop, home).url}` }
}

/** Adds `homeHeader` to a finished response. */
export function withHomeHeader(shop: AppContext, user: UserId, response: Response): Response {
  for (const [name, value] of Object.entries(homeHeader(shop, user))) response.headers.set(name, value)
  return response
}
