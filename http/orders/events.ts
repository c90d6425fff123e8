/** Opens event streams; the endpoint of a shopper’s own. */
import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import { isGuest } from '../../node/kit/ids.ts'
import type { Endpoint } from '../endpoint.ts'
import { shopper } from '../endpoint.ts'
import { incomingOf } from '../guard/clients.ts'
import type { Channel, EventStream, Frame, Listener } from '../kit/event-streams.ts'
import type { Shop } from '../shop.ts'
import { cartDocumentOf, ownOrderDocumentOf } from '../kit/views.ts'

/** Every endpoint of a stream declares these. */
export const streaming = {
  headers: z.object({ 'Last-Event-ID': z.string().optional() }),
  answers: { 200: { 'text/event-stream': z.string() } },
} as const

/** Opens a stream that begins with `first`. `listen` feeds it, and returns how to stop that. */
export function openStream(
  shop: Shop,
  context: Context,
  listener: Omit<Listener, 'address'>,
  first: readonly Frame[],
  listen: (stream: EventStream) => () => void,
): Response {
  const headers = {
    'Content-Type': 'text/event-stream',
    'Cache-Control': 'no-store',
    'X-Accel-Buffering': 'no',
  }
  // Nobody would ever end the stream of a HEAD request.
  if (context.req.method === 'HEAD') return shop.answers.raw(null, 200, headers)
  const address = shop.clients.addressOf(incomingOf(context))
  const isGood = listener.kind === 'administrator' ? shop.gate.keyCheck(context) : listener.isGood
  const stream = shop.streams.open({ ...listener, isGood, address }, () => end())
  const end = listen(stream)
  for (const frame of first) stream.send(frame)
  if (first.length === 0) stream.comment()
  return shop.answers.raw(stream.body, 200, headers)
}

type Source = Omit<Listener, 'address'> & {
  readonly subscribe: (channel: Channel) => () => void
  readonly snapshot: () => Promise<Omit<Frame, 'id'>[]>
}

/** Opens a stream: it begins with what the client missed, or with a snapshot. */
export async function streamAnswer(shop: Shop, context: Context, source: Source): Promise<Response> {
  const { channels } = shop
  const { subject, subscribe, snapshot } = source
  const channel = channels.get(subject, subscribe)
  // Read before the snapshot: an event that arrives meanwhile is sent twice rather than lost.
  const id = channel.newest
  const now = await snapshot()
  const missed = channel.since(context.req.header('last-event-id') ?? '')
  const first = missed ?? [...now.map((frame) => ({ ...frame, id })), ...(channel.since(id) ?? channel.kept)]
  return openStream(shop, context, source, first, (stream) => {
    channel.add(stream)
    channels.touched(subject)
    return () => {
      channel.remove(stream)
      channels.touched(subject)
    }
  })
}

function frameOf(event: string, data: unknown): Omit<Frame, 'id'> {
  return { event, data: JSON.stringify(data) }
}

export const eventRoutes: readonly Endpoint[] = [
  shopper.get('/api/events', {
    ...streaming,
    summary: 'Server-sent events of the user: cart, order. The first is the cart as it is',
    problems: ['no-home', 'overloaded', 'too-many-requests'],
    handler: ({ shop, context, user, session }) => {
      const { catalog, carts } = shop.replica
      return streamAnswer(shop, context, {
        kind: isGuest(user) ? 'guest' : 'account',
        subject: user,
        isGood: () => shop.gate.isGood(session.claims),
        subscribe: (channel) =>
          shop.replica.onUserEvent(user, ({ kind, data }) =>
            channel.publish(
              kind,
              JSON.stringify(
                kind === 'cart'
                  ? cartDocumentOf(data, catalog.currency())
                  : ownOrderDocumentOf(data, catalog.currency()),
              ),
            ),
          ),
        snapshot: async () => [frameOf('cart', cartDocumentOf(await carts.view(user), catalog.currency()))],
      })
    },
  }),
]
