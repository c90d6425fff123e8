import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import type { AppContext } from '#http/core/context.ts'
import { textResponse } from './endpoint.ts'
import type { Channel, EventStream, ServerSentEvent, StreamClient } from './event-streams.ts'

/** The part of an endpoint definition that all event streams share. */
export const streamEndpoint = {
  headers: z.object({ 'Last-Event-ID': z.string().optional() }),
  response: textResponse('text/event-stream'),
} as const

/**
 * Opens an event stream that starts with `first`. `listen` attaches the source and returns its unsubscribe
 * function.
 */
export function openStream(
  shop: AppContext,
  context: Context,
  client: Omit<StreamClient, 'address'>,
  first: readonly ServerSentEvent[],
  listen: (stream: EventStream) => () => void,
): Response {
  const headers = {
    'Content-Type': 'text/event-stream',
    'Cache-Control': 'no-store',
    'X-Accel-Buffering': 'no',
  }
  // Open no stream for HEAD: the response has no body, so nothing would ever close the stream.
  if (context.req.method === 'HEAD') return shop.responses.raw(null, 200, headers)
  const address = shop.clientIps.of(context)
  const isAuthorized =
    client.kind === 'administrator' ? shop.auth.createStaffCheck(context) : client.isAuthorized
  const stream = shop.streams.open({ ...client, isAuthorized, address }, () => end())
  const end = listen(stream)
  for (const frame of first) stream.send(frame)
  if (first.length === 0) stream.sendKeepAlive()
  return shop.responses.raw(stream.body, 200, headers)
}

type Source = Omit<StreamClient, 'address'> & {
  readonly subscribe: (channel: Channel) => () => void
  readonly snapshot: () => Promise<Omit<ServerSentEvent, 'id'>[]>
}

/** Opens an event stream that starts with the events missed since Last-Event-ID, or else with a snapshot. */
export async function eventStreamResponse(
  shop: AppContext,
  context: Context,
  source: Source,
): Promise<Response> {
  const { channels } = shop
  const { subject, subscribe, snapshot } = source
  const channel = channels.get(subject, subscribe)
  // Read the newest event id before taking the snapshot, so that an event in between is sent twice instead of
  // lost.
  const id = channel.newest
  const current = await snapshot()
  const missed = channel.since(context.req.header('last-event-id') ?? '')
  const first = missed ?? [
    ...current.map((frame) => ({ ...frame, id })),
    ...(channel.since(id) ?? channel.buffered),
  ]
  return openStream(shop, context, source, first, (stream) => {
    channel.add(stream)
    channels.touch(subject)
    return () => {
      channel.remove(stream)
      channels.touch(subject)
    }
  })
}
