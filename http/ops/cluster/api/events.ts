import { z } from '@hono/zod-openapi'
import { isRestricted } from '#http/core/routes/audience.ts'
import { anybody, type Endpoint } from '#http/core/routes/endpoint.ts'
import type { ServerSentEvent } from '#http/core/routes/event-streams.ts'
import { pageQuery } from '#http/core/routes/request-schemas.ts'
import { openStream, streamEndpoint } from '#http/core/routes/streams.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import type { ClusterEvent } from '#node/ops/monitoring/event.ts'
import { clusterEventsResponse } from './schemas.ts'

/**
 * A date (midnight UTC) or a timestamp, normalized to the ISO format in which cluster events store their
 * time.
 */
const timestampSchema = z
  .union([z.iso.date(), z.iso.datetime({ offset: true })])
  .transform((text) => new Date(text).toISOString())
  .openapi({ type: 'string', description: 'An RFC 3339 date (UTC) or timestamp' })

const clusterEventsQuery = z.object({
  after: timestampSchema.optional().describe('Only events after this `at`'),
  limit: pageQuery.shape.limit,
})

/**
 * Converts a cluster event for streaming. Its timestamp is the id, so that a client can resume at any node.
 */
function toServerSentEvent(event: ClusterEvent): ServerSentEvent {
  return { id: event.at, event: 'event', data: JSON.stringify(event) }
}

/** The endpoint for recent cluster events, as JSON or as server-sent events. */
export const clusterEvents: Endpoint = anybody.get('/api/cluster/events', {
  summary: 'List recent cluster events, newest last. Streams with `Accept: text/event-stream`',
  cost: costs.system,
  query: clusterEventsQuery,
  headers: streamEndpoint.headers,
  response: { 'application/json': clusterEventsResponse, ...streamEndpoint.response },
  problems: ['overloaded', 'too-many-requests'],
  handler: ({ shop, context, query: { after, limit } }) => {
    const { clusterEvents: events } = shop.node
    const isStream = (context.req.header('accept') ?? '').includes('text/event-stream')
    const since =
      (isStream ? timestampSchema.safeParse(context.req.header('last-event-id')).data : undefined) ?? after
    const known = events.after(since)
    // Without `since`, return the newest `limit` events. With `since`, return the first `limit` events after
    // that time.
    const items = since === undefined ? known.slice(-limit) : known.slice(0, limit)
    if (!isStream) return shop.responses.json({ items })
    const kind = isRestricted(shop, '/cluster') ? 'administrator' : 'visitor'
    const client = { kind, subject: 'cluster', isAuthorized: () => true } as const
    const first = (since === undefined ? items : known).map(toServerSentEvent)
    return openStream(shop, context, client, first, (stream) =>
      events.follow((event) => stream.send(toServerSentEvent(event))),
    )
  },
})
