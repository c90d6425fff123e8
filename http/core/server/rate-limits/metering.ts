/** Applies the rate limits to route handlers, and charges each request's cost to its client. */

import type { Context } from 'hono'
import type { AppContext } from '#http/core/context.ts'
import { textLength } from '#http/core/server/compression.ts'
import type { Budget } from './budgets.ts'
import type { Cost } from './costs.ts'
import type { Client } from './rate-limiter.ts'

/** The handler of a route. */
export type Handler = (context: Context) => Response | Promise<Response>

/**
 * Charges the fixed cost of a request, and returns the client that was charged. A request with an API key or
 * the admin token is never rejected.
 *
 * @throws `too-many-requests` if the client has used up one of the budgets.
 */
export function admit(
  { limiter, clientIps, auth }: AppContext,
  context: Context,
  { budget, ms, counts }: Cost,
): Client {
  // Authenticate only to find the shopper to charge. The route's handler reports invalid credentials.
  const user = counts && auth.findUser(context)
  const client = { address: clientIps.of(context), user }
  const needed: Budget[] = counts === undefined ? [budget] : [budget, counts]
  const usedUp = needed.find((name) => limiter.waitMs(name, client) > 0)
  if (usedUp !== undefined && auth.tryAuthenticate(context).kind !== 'staff') limiter.require(usedUp, client)
  limiter.charge(budget, client, ms)
  if (counts !== undefined) limiter.charge(counts, client, 1)
  return client
}

/**
 * Wraps a handler with rate limiting. Each request is also charged for its running time and the size of its
 * response.
 */
export function metered(shop: AppContext, cost: Cost, handler: Handler): Handler {
  const { limiter } = shop
  const { budget, failureMs = 0 } = cost
  return (context) => {
    const client = admit(shop, context, cost)
    const chargeSize = (response: Response): Response => {
      limiter.chargeResponse(budget, client, textLength(response))
      return response
    }
    const result = limiter.measure(budget, client, () => handler(context))
    if (!(result instanceof Promise)) return chargeSize(result)
    return result.then(chargeSize, (error: unknown) => {
      limiter.charge(budget, client, failureMs)
      throw error
    })
  }
}
