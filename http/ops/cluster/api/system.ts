import { z } from '@hono/zod-openapi'
import type { AppContext } from '#http/core/context.ts'
import { isRestricted } from '#http/core/routes/audience.ts'
import { administrator, anybody, textResponse } from '#http/core/routes/endpoint.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { cacheBudget } from '#util/cache-budget.ts'
import { SoukError } from '#util/errors.ts'
import type { Collector } from '#util/metrics.ts'
import { logLevelBody } from './schemas.ts'

const readyQuery = z.object({
  orders: z.string().optional().describe('If present, also require that orders can be committed'),
})

/**
 * Returns the metrics collector for the software version, HTTP cache, connections, event streams and logged
 * errors.
 */
function httpCollector(shop: AppContext): Collector {
  const { cache, connections, bodies, streams, loadShedder, logger, version, node } = shop
  return ({ gauge, counter }) => {
    gauge('build_info', 'The running version.', 1, { version, node: node.self.node })
    counter('http_received_bytes_total', 'Bytes received from clients.', connections.traffic.receivedBytes)
    counter('http_sent_bytes_total', 'Bytes sent to clients.', connections.traffic.sentBytes)
    counter('http_cache_hits_total', 'Requests served from the response cache.', cache.counts.hits)
    counter('http_cache_misses_total', 'Cacheable responses that were rendered or read.', cache.counts.misses)
    gauge('cache_size_bytes', 'Estimated memory of the caches that share one budget.', cacheBudget.sizeBytes)
    gauge('http_cache_size_bytes', 'Memory of the response cache.', cache.sizeBytes)
    gauge('http_connections', 'Open connections.', connections.size)
    gauge('http_bodies_coming', 'Requests whose body is still arriving.', bodies.size)
    gauge('http_event_streams', 'Open event streams.', streams.size)
    gauge('http_requests_in_flight', 'Requests without a response yet.', loadShedder.inFlight)
    gauge('http_requests_deferred', 'Requests that wait to be rendered.', loadShedder.deferred)
    counter('logged_errors_total', 'Log lines of level error.', logger.errorCount)
  }
}

/** The endpoints for health checks, metrics, the log level and the OpenAPI document. */
export const systemRoutes = [
  anybody.get('/healthz', {
    summary: 'Liveness probe',
    // Exempt the probe from rate limits, because a 429 would make the load balancer take a healthy node out
    // of service.
    cost: 'free',
    response: z.object({ status: z.literal('ok') }),
    handler: () => ({ status: 'ok' }),
  }),
  anybody.get('/readyz', {
    summary: 'Readiness probe: the node is a member, up to date, and not shutting down',
    cost: 'free',
    query: readyQuery,
    response: z.object({ status: z.literal('ready') }),
    problems: ['no-primary'],
    handler: ({ shop, query }) => {
      const { ready, reason, isRemoved } = shop.node.cluster.ready()
      const isBrief = isRestricted(shop, '/cluster')
      if (!ready && isBrief) throw new SoukError('behind', 'not ready')
      if (!ready) throw new SoukError('behind', `not ready: ${reason}`, isRemoved ? { removed: true } : {})
      if (query.orders !== undefined) {
        const { state, sentence } = shop.node.cluster.health()
        if (state === 'waiting') throw new SoukError('no-primary', isBrief ? 'Orders are waiting.' : sentence)
      }
      return { status: 'ready' }
    },
  }),
  anybody.get('/statusz', {
    summary: 'Probe for an uptime monitor: no live node sees a technical trouble. It never says which',
    cost: 'free',
    response: z.object({ status: z.literal('ok') }),
    problems: ['unhealthy'],
    handler: ({ shop }) => {
      if (shop.node.alerts.hasTrouble()) throw new SoukError('unhealthy', 'the shop needs attention')
      return { status: 'ok' }
    },
  }),
  anybody.get('/metrics', {
    summary: 'Get metrics in the Prometheus text format',
    cost: { budget: 'system', ms: 5 },
    response: textResponse('text/plain'),
    handler: async ({ shop }) => {
      const registry = shop.metrics.scrape(httpCollector(shop))
      return shop.responses.raw(await registry.metrics(), 200, { 'Content-Type': registry.contentType })
    },
  }),
  administrator('system').get('/api/admin/log-level', {
    summary: 'Get this node’s log level',
    response: logLevelBody,
    handler: ({ shop }) => ({ level: shop.logger.level }),
  }),
  administrator('system').put('/api/admin/log-level', {
    summary: 'Set this node’s log level until it restarts or reloads its configuration',
    body: logLevelBody,
    response: logLevelBody,
    problems: [],
    handler: ({ shop, body: { level } }) => {
      shop.logger.level = level
      return { level }
    },
  }),
  anybody.get('/openapi.json', {
    summary: 'Get this document',
    cost: costs.system,
    isDeferrable: true,
    response: z.looseObject({ openapi: z.string() }),
    handler: ({ shop }) => shop.openApiDocument(),
  }),
]
