import { z } from '@hono/zod-openapi'
import { SoukError } from '../../../node/util/errors.ts'
import { counter, gauge } from '../../../node/util/metric.ts'
import type { Metric } from '../../../node/util/metric.ts'
import type { Endpoint } from '../endpoint.ts'
import { administrator, anybody } from '../endpoint.ts'
import { logLevelBody } from '../../common/request-schemas.ts'
import { openApiDocument } from '../openapi.ts'
import type { AppContext } from '../../context.ts'

const readyQuery = z.object({
  orders: z.string().optional().describe('If present, also require that orders can be committed'),
})

/** Returns the metrics for connections, streams and logged errors. */
function collectHttpMetrics({
  connections,
  bodies,
  streams,
  loadShedder: load,
  logger,
}: AppContext): Metric[] {
  const { receivedBytes, sentBytes } = connections.traffic
  return [
    counter('http_received_bytes_total', 'Bytes received from clients.', receivedBytes),
    counter('http_sent_bytes_total', 'Bytes sent to clients.', sentBytes),
    gauge('http_connections', 'Open connections.', connections.size),
    gauge('http_bodies_coming', 'Requests whose body is still arriving.', bodies.size),
    gauge('http_event_streams', 'Open event streams.', streams.size),
    gauge('http_requests_in_flight', 'Requests whose response has not begun.', load.inFlight),
    counter('logged_errors_total', 'Log lines at level error.', logger.errorCount),
  ]
}

/** The endpoints for health checks, metrics, the log level and the OpenAPI document. */
export const systemRoutes: readonly Endpoint[] = [
  anybody.get('/healthz', {
    summary: 'Liveness probe',
    responses: { 200: z.object({ status: z.literal('ok') }) },
    handler: ({ shop }) => shop.responses.json({ status: 'ok' }),
  }),
  anybody.get('/readyz', {
    summary: 'Readiness probe: the node is a member, up to date, and not shutting down',
    query: readyQuery,
    responses: { 200: z.object({ status: z.literal('ready') }) },
    problems: ['no-primary'],
    handler: ({ shop, query }) => {
      const { ready, reason } = shop.node.cluster.ready()
      if (!ready) throw new SoukError('behind', `not ready: ${reason}`)
      if (query.orders !== undefined) {
        const { state, sentence } = shop.node.cluster.view().condition
        if (state === 'waiting') throw new SoukError('no-primary', sentence)
      }
      return shop.responses.json({ status: 'ready' })
    },
  }),
  anybody.get('/metrics', {
    summary: 'Get metrics in the Prometheus text format',
    responses: { 200: { 'text/plain': z.string() } },
    handler: async ({ shop }) => {
      const { text, contentType } = await shop.metrics.text(collectHttpMetrics(shop))
      return shop.responses.raw(text, 200, { 'Content-Type': contentType, 'Cache-Control': 'no-store' })
    },
  }),
  administrator('system').get('/api/admin/log-level', {
    summary: 'Get this node’s log level',
    responses: { 200: logLevelBody },
    handler: ({ shop }) => shop.responses.json({ level: shop.logger.level }),
  }),
  administrator('system').put('/api/admin/log-level', {
    summary: 'Set this node’s log level until it restarts or reloads its configuration',
    body: logLevelBody,
    responses: { 200: logLevelBody },
    handler: ({ shop, body: { level } }) => {
      shop.logger.level = level
      return shop.responses.json({ level })
    },
  }),
  anybody.get('/openapi.json', {
    summary: 'Get this document',
    responses: { 200: z.looseObject({ openapi: z.string() }) },
    handler: ({ shop }) => shop.responses.json(openApiDocument(shop)),
  }),
]
