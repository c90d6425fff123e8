import type { AppContext } from '#http/core/context.ts'
import type { UserId } from '#util/ids.ts'
import { toVisibleAddress } from './audience.ts'
import type { HeaderList } from './responses.ts'

/**
 * Returns Souk-Home, which names the shopper's home server, so that clients can call it directly and save a
 * hop.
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
