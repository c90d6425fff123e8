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
  orders: z.string().optional().openapi({
    description: 'If given, with or without a value: 200 only while orders can be decided',
  }),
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
    counter('http_received_bytes_total', 'Bytes that clients sent.', receivedBytes),
    counter('http_sent_bytes_total', 'Bytes sent to clients.', sentBytes),
    gauge('http_connections', 'Open connections.', connections.size),
    gauge('http_bodies_coming', 'Requests whose body is still arriving.', bodies.size),
    gauge('http_event_streams', 'Open event streams.', streams.size),
    gauge('http_requests_in_flight', 'Requests without an answer.', load.inFlight),
    counter('logged_errors_total', 'Lines of level error in the log of this node.', logger.errorCount),
  ]
}

/** The endpoints for health checks, metrics, the log level and the OpenAPI document. */
export const systemRoutes: readonly Endpoint[] = [
  anybody.get('/healthz', {
    summary: 'The process answers',
    responses: { 200: z.object({ status: z.literal('ok') }) },
    handler: ({ shop }) => shop.responses.json({ status: 'ok' }),
  }),
  anybody.get('/readyz', {
    summary: 'A balancer may send requests to this node: it is a member, up to date, and not being stopped',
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
    summary: 'Metrics in the Prometheus text format',
    responses: { 200: { 'text/plain': z.string() } },
    handler: async ({ shop }) => {
      const { text, contentType } = await shop.metrics.text(collectHttpMetrics(shop))
      return shop.responses.raw(text, 200, { 'Content-Type': contentType, 'Cache-Control': 'no-store' })
    },
  }),
  administrator('system').get('/api/admin/log-level', {
    summary: 'The log level of this node',
    responses: { 200: logLevelBody },
    handler: ({ shop }) => shop.responses.json({ level: shop.logger.level }),
  }),
  administrator('system').put('/api/admin/log-level', {
    summary: 'Changes the log level of this node, until it ends or reads its files again',
    body: logLevelBody,
    responses: { 200: logLevelBody },
    handler: ({ shop, body: { level } }) => {
      shop.logger.level = level
      return shop.responses.json({ level })
    },
  }),
  anybody.get('/openapi.json', {
    summary: 'This document',
    responses: { 200: z.looseObject({ openapi: z.string() }) },
    handler: ({ shop }) => shop.responses.json(openApiDocument(shop)),
  }),
]
