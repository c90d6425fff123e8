import type { UserId } from '../../node/util/ids.ts'
import type { AppContext } from '../context.ts'

/** Adds Souk-Home, which names the shopper's home server, so that clients can call it directly and save a hop. */
export function withHomeHeader(shop: AppContext, user: UserId, response: Response): Response {
  const home = shop.node.getHomeAddress(user)
  if (home !== null) response.headers.set('Souk-Home', `${home.node} ${home.url}`)
  return response
}
