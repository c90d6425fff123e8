import type { ClusterEvent } from '../../../node/shop/monitoring/event.ts'
import type { Endpoint } from '../endpoint.ts'
import { anybody } from '../endpoint.ts'
import { clusterEventsResponse } from './response-schemas.ts'
import type { ServerSentEvent } from '../../common/event-streams.ts'
import { parseTimestamp, clusterEventsQuery } from '../../common/request-schemas.ts'
import { openStream, streamEndpoint } from '../streams.ts'

/** Uses the timestamp as the event id, so that a client can resume the stream at any node. */
function toServerSentEvent(event: ClusterEvent): ServerSentEvent {
  return { id: event.at, event: 'event', data: JSON.stringify(event) }
}

/** The endpoint for recent cluster events, as JSON or as server-sent events. */
export const clusterEvents: Endpoint = anybody.get('/api/cluster/events', {
  summary:
    'Recent cluster events with their causes, the newest last. With `Accept: text/event-stream` as server-sent events that go on',
  query: clusterEventsQuery,
  headers: streamEndpoint.headers,
  responses: { 200: { 'application/json': clusterEventsResponse, ...streamEndpoint.responses[200] } },
  problems: ['overloaded', 'too-many-requests'],
  handler: ({ shop, context, query: { after, limit } }) => {
    const { clusterEvents: events } = shop.node
    const isStream = (context.req.header('accept') ?? '').includes('text/event-stream')
    const since = (isStream ? parseTimestamp(context.req.header('last-event-id')) : undefined) ?? after
    const known = events.after(since)
    // Without a cursor, return the newest events.
    const items = since === undefined ? known.slice(-limit) : known.slice(0, limit)
    if (!isStream) return shop.responses.json({ items })
    const listener = { kind: 'visitor', subject: 'cluster', isGood: () => true } as const
    const first = (since === undefined ? items : known).map(toServerSentEvent)
    return openStream(shop, context, listener, first, (stream) =>
      events.follow((event) => stream.send(toServerSentEvent(event))),
    )
  },
})
