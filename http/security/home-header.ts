import type { Context } from 'hono'
import { isSoukError } from '../../node/util/errors.ts'
import type { UserId } from '../../node/util/ids.ts'
import type { AppContext } from '../context.ts'

/** Adds Souk-Home, which names the shopper's home server, so that clients can call it directly and save a hop. */
export function withHomeHeader(shop: AppContext, user: UserId, response: Response): Response {
  const home = shop.node.getHomeAddress(user)
  if (home !== null) response.headers.set('Souk-Home', `${home.node} ${home.url}`)
  return response
}

/** Adds Souk-Home if the request has a session. For responses that were created before authentication. */
export function withHomeHeaderIfAuthenticated(
  shop: AppContext,
  context: Context,
  response: Response,
): Response {
  try {
    const credentials = shop.auth.authenticate(context)
    return credentials.kind === 'session' ? withHomeHeader(shop, credentials.claims.user, response) : response
  } catch (error) {
    if (isSoukError(error)) return response
    throw error
  }
}
