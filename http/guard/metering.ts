/** Charges requests to the budgets of their clients. */
import type { Context } from 'hono'
import { isFault } from '../../node/kit/faults.ts'
import { textLength } from '../kit/compression.ts'
import type { Shop } from '../shop.ts'
import type { Credentials } from './auth.ts'
import type { Budget } from './budgets.ts'
import { incomingOf } from './clients.ts'
import type { Client } from './rate-limiter.ts'
import type { Cost } from './route-costs.ts'

type Handler = (context: Context) => Response | Promise<Response>

/** The route itself reports what is wrong with the credentials. */
function readCredentials({ gate }: Shop, context: Context): Credentials {
  try {
    return gate.credentials(context)
  } catch (error) {
    if (!isFault(error)) throw error
    return { kind: 'invalid' }
  }
}

/**
 * Charges the fixed cost of a request, and returns who pays. A request with a staff key is never refused.
 *
 * @throws `too-many-requests` if the client has used up one of the budgets.
 */
export function admit(shop: Shop, context: Context, { budget, ms, counts }: Cost): Client {
  const { limiter, clients } = shop
  const given = counts === undefined ? null : readCredentials(shop, context)
  const user = given?.kind === 'session' ? given.claims.user : undefined
  const client = { address: clients.addressOf(incomingOf(context)), user }
  const needed: Budget[] = counts === undefined ? [budget] : [budget, counts]
  const usedUp = needed.find((name) => limiter.waitMs(name, client) > 0)
  if (usedUp !== undefined && readCredentials(shop, context).kind !== 'staff') limiter.require(usedUp, client)
  limiter.charge(budget, client, ms)
  if (counts !== undefined) limiter.charge(counts, client, 1)
  return client
}

/** Wraps a handler, so that each request is admitted first, and is charged for its time and for the size of its response. */
export function metered(shop: Shop, cost: Cost, handler: Handler): Handler {
  const { limiter } = shop
  const { budget, failureMs = 0 } = cost
  const run = (context: Context, client: Client): Response | Promise<Response> => {
    const chargeSize = (response: Response): Response => {
      limiter.chargeResponse(budget, client, textLength(response))
      return response
    }
    const made = limiter.measure(budget, client, () => handler(context))
    if (!(made instanceof Promise)) return chargeSize(made)
    return made.then(chargeSize, (error: unknown) => {
      limiter.charge(budget, client, failureMs)
      throw error
    })
  }
  if (budget !== 'search') return (context) => run(context, admit(shop, context, cost))
  return (context) => {
    admit(shop, context, cost)
    // The client's earlier searches may use up the budget while this one waits.
    return shop.searches.run(() => run(context, admit(shop, context, { budget, ms: 0 })))
  }
}
