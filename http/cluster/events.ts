/** Recent cluster events, as a list and as a live stream. */
import type { ClusterEvent } from '../../node/cluster/operators/event.ts'
import type { Endpoint } from '../endpoint.ts'
import { anybody } from '../endpoint.ts'
import { clusterEventList } from './documents.ts'
import type { Frame } from '../kit/event-streams.ts'
import { momentOf, clusterEventsQuery } from '../kit/schemas.ts'
import { openStream, streaming } from '../orders/events.ts'

/** The time of an event is its id, so a client goes on after it at any node. */
function frameOf(event: ClusterEvent): Frame {
  return { id: event.at, event: 'event', data: JSON.stringify(event) }
}

export const clusterEvents: Endpoint = anybody.get('/api/cluster/events', {
  summary:
    'Recent cluster events with their causes, the newest last. With `Accept: text/event-stream` as server-sent events that go on',
  query: clusterEventsQuery,
  headers: streaming.headers,
  answers: { 200: { 'application/json': clusterEventList, ...streaming.answers[200] } },
  problems: ['overloaded', 'too-many-requests'],
  handler: ({ shop, context, query: { after, limit } }) => {
    const { clusterEvents: events } = shop.replica
    const isStream = (context.req.header('accept') ?? '').includes('text/event-stream')
    const since = (isStream ? momentOf(context.req.header('last-event-id')) : undefined) ?? after
    const known = events.after(since)
    // Without a beginning the newest are wanted.
    const items = since === undefined ? known.slice(-limit) : known.slice(0, limit)
    if (!isStream) return shop.answers.json({ items })
    const listener = { kind: 'visitor', subject: 'cluster', isGood: () => true } as const
    const first = (since === undefined ? items : known).map(frameOf)
    return openStream(shop, context, listener, first, (stream) =>
      events.follow((event) => stream.send(frameOf(event))),
    )
  },
})
