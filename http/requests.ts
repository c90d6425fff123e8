/** Every request that is let in passes here: it is timed, and logged at level debug. */
import type { Context } from 'hono'
import { traceIdOf } from '../node/kit/trace.ts'
import type { Trace } from '../node/kit/trace.ts'
import type { Incoming } from './guard/clients.ts'
import { metered } from './guard/metering.ts'
import { routeCosts } from './guard/route-costs.ts'
import type { Route } from './kit/metrics.ts'
import { inTrace, newTrace, traceOf } from './kit/trace.ts'
import { afterListsPrepared, atVersion } from './kit/versions.ts'
import type { Shop } from './shop.ts'
import { packed } from './kit/compression.ts'

/** The data that travels through the framework beside a request. */
type Passage = { readonly incoming?: Incoming; route?: Route }
export type Answering = (request: Request, passage?: Passage) => Response | Promise<Response>

/** Serves a route, within the client's budgets and at the catalog version that it asks for. `path` has parameters as `{name}` or `:name`. */
export function serve(
  shop: Shop,
  method: string,
  path: string,
  handler: (context: Context<{ Bindings: Passage }>) => Response | Promise<Response>,
): void {
  const { app, metrics } = shop
  const route = metrics.route(method.toUpperCase(), path.replace(/:(\w+)/g, '{$1}'))
  const cost = routeCosts.get(`${route.method} ${route.path}`) ?? 'free'
  const charged = cost === 'free' ? handler : metered(shop, cost, handler)
  // Staff have no budget, and their pages list products too.
  const mayList = cost === 'free' ? route.path.includes('/admin') : cost.budget === 'search'
  const respond = atVersion(shop, mayList ? afterListsPrepared(shop, charged) : charged)
  app.on(route.method, path.replace(/\{(\w+)\}/g, ':$1'), (context: Context<{ Bindings: Passage }>) => {
    context.env.route = route
    return respond(context)
  })
}

/** Never the address itself: it may be personal. */
export function logAnswer(
  { logger }: Shop,
  { method, path }: Route,
  answer: { status: number; durationMs: number; trace: Trace | undefined; home?: string | undefined },
): void {
  const { status, durationMs, trace, home } = answer
  const rounded = Math.round(durationMs * 10) / 10
  const traceId = trace && traceIdOf(trace)
  logger.debug(
    { method, route: path, status, durationMs: rounded, trace: traceId, home },
    'answered a request',
  )
}

export function answering(shop: Shop): Answering {
  const { app, load, logger, metrics } = shop
  return (request, passage = {}) => {
    const beganMs = performance.now()
    const isLogged = logger.level === 'debug'
    // A new one joins the log lines of the asked node and of the home.
    const trace = traceOf(passage.incoming?.headers['traceparent']) ?? (isLogged ? newTrace() : undefined)
    const measured = (answer: Response): Response => {
      const { route = metrics.noRoute } = passage
      const { status } = answer
      const durationMs = performance.now() - beganMs
      route.answered(status, durationMs)
      if (isLogged) {
        const home = answer.headers.get('souk-home')?.split(' ')[0]
        logAnswer(shop, route, { status, durationMs, trace, home })
      }
      return packed(answer, passage.incoming?.headers['accept-encoding'])
    }
    const made = inTrace(trace, () => app.fetch(request, passage))
    return made instanceof Promise ? load.count(made).then(measured) : measured(made)
  }
}
