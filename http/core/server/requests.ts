import type { IncomingMessage, ServerResponse } from 'node:http'
import type { AppContext } from '#http/core/context.ts'
import type { RouteRecorder } from '#http/core/routes/options.ts'
import type { RequestEnv } from '#http/core/routes/serve.ts'
import { getTraceId, type Trace } from '#util/trace.ts'
import { compressResponse } from './compression.ts'
import { inTrace, newTrace, parseTraceparent } from './trace.ts'

type Served = { status: number; durationMs: number; trace: Trace | undefined; home?: string | undefined }

/**
 * Logs a response at level debug. It logs the route pattern, never the URL, which may contain personal data.
 */
function logResponse(
  { logger }: AppContext,
  { method, path }: RouteRecorder,
  { status, durationMs, trace, home }: Served,
): void {
  const rounded = Math.round(durationMs * 10) / 10
  const traceId = trace && getTraceId(trace)
  logger.debug({ method, route: path, status, durationMs: rounded, trace: traceId, home }, 'served a request')
}

/**
 * Serves a request from the response cache, with metrics and logging. Returns false to leave it to the
 * router.
 */
export function serveCached(shop: AppContext, request: IncomingMessage, response: ServerResponse): boolean {
  // Skip the fast path for the admin's host name. The cache is keyed by path alone, and only the router knows
  // which paths that host may serve.
  if (shop.hosts.isAdmin(request.headers.host)) return false
  const beganMs = performance.now()
  const route = shop.cache.serve(request, response)
  if (route === null) return false
  const status = response.statusCode
  const durationMs = performance.now() - beganMs
  route.recorder.observe(status, durationMs)
  if (shop.logger.level === 'debug') {
    const trace = parseTraceparent(request.headers['traceparent'])
    logResponse(shop, route.recorder, { status, durationMs, trace })
  }
  return true
}

/** Returns the app's entry point, which adds tracing, metrics, logging and compression to every request. */
export function createFetchHandler(shop: AppContext) {
  const { app, loadShedder, logger, metrics } = shop
  return (request: Request, env: RequestEnv = {}): Response | Promise<Response> => {
    const beganMs = performance.now()
    const isLogged = logger.level === 'debug'
    // Use the request's trace id. At level debug, generate one if there is none, so that this node's log
    // lines can be matched with those of the shopper's home server.
    const trace =
      parseTraceparent(env.incoming?.headers['traceparent']) ?? (isLogged ? newTrace() : undefined)
    const measured = (response: Response): Response => {
      const route = env.route?.recorder ?? metrics.noRoute
      const { status } = response
      const durationMs = performance.now() - beganMs
      route.observe(status, durationMs)
      if (isLogged) {
        const home = response.headers.get('souk-home')?.split(' ')[0]
        logResponse(shop, route, { status, durationMs, trace, home })
      }
      return compressResponse(response, env.incoming?.headers['accept-encoding'])
    }
    const result = inTrace(trace, () => app.fetch(request, env))
    return result instanceof Promise ? loadShedder.count(result).then(measured) : measured(result)
  }
}
