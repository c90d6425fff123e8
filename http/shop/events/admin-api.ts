import { setImmediate } from 'node:timers/promises'
import { z } from '@hono/zod-openapi'
import { hasPermission, isReadOnly } from '#http/core/auth/roles.ts'
import { type AppContext, hasRoute } from '#http/core/context.ts'
import { administrator } from '#http/core/routes/endpoint.ts'
import type { EventStream } from '#http/core/routes/event-streams.ts'
import { check } from '#http/core/routes/input.ts'
import { createLimitSchema } from '#http/core/routes/request-schemas.ts'
import { openStream, streamEndpoint } from '#http/core/routes/streams.ts'
import type { ShopEvent } from '#node/api.ts'
import type { FeedPage, FeedQuery } from '#node/shop/events/event.ts'
import { hasErrorCode, SoukError, isSoukError, rethrowUnless } from '#util/errors.ts'
import { parseFeedCursor, feedCursorSchema, checkEventFilters } from './schemas.ts'

/** The most events per page of the event feed. A page has fewer if its events are large. */
const eventsPageMax = 1_000
/** The default page size of the event feed. */
const eventsPageDefault = 100

const feedQuery = z.object({
  after: feedCursorSchema
    .default('oldest')
    .describe(
      'An event `id` or a page’s `next`, to resume after it. ' +
        '`latest` returns only the cursor of the feed’s end',
    ),
  types: z
    .string()
    .max(500)
    .transform((types) => types.split(',').filter((type) => type !== ''))
    .pipe(z.array(z.string()).max(100))
    .default([])
    .openapi({
      type: 'string',
      description: 'Comma-separated event types or subjects, such as `order.placed,product`',
    }),
  limit: createLimitSchema(eventsPageMax, eventsPageDefault),
})

/** Export URLs from which a client resynchronizes when its cursor is no longer valid. */
const listExports = (shop: AppContext) => ({
  orders: '/api/admin/orders/export?format=jsonl',
  accounts: '/api/admin/accounts/export',
  products: hasRoute(shop, '/api/admin/export') ? '/api/admin/export?format=jsonl' : '/api/admin/products',
})

async function read(shop: AppContext, query: FeedQuery): Promise<FeedPage> {
  try {
    return await shop.node.feed.read(query)
  } catch (error) {
    rethrowUnless(error, 'too-old', 'other-timeline')
    const { newest, fork } = error.data as { newest: number; fork?: number | null }
    const forkMember = fork === undefined ? {} : { fork: fork?.toString() ?? null }
    const exports = listExports(shop)
    throw new SoukError(error.code, error.source.message, { ...forkMember, exports, latest: String(newest) })
  }
}

/**
 * Streams the event feed to one client: the page `first`, and then every later event. It reads the next page
 * only when the client can take more data. Returns a function that stops the stream.
 */
function streamFeed(
  shop: AppContext,
  stream: EventStream,
  query: Omit<FeedQuery, 'after'>,
  first: FeedPage,
  serialize: (event: ShopEvent) => { id: string; type: string },
): () => void {
  let cursor = first.next
  let isSending = false
  let hasMore = false
  const send = ({ events }: FeedPage): void =>
    stream.sendAll(
      events.map(serialize).map((one) => ({ id: one.id, event: one.type, data: JSON.stringify(one) })),
    )
  // Reads new events and sends them to the client. A call during a read sets `hasMore`, which causes another
  // read.
  const poll = async (): Promise<void> => {
    hasMore = true
    if (isSending) return
    isSending = true
    try {
      while (hasMore && (await stream.waitForCapacity())) {
        // Yield to the event loop. Without this, the loop could block other requests: if the node reads the
        // feed from its own database and the client is fast, nothing else here waits for I/O.
        await setImmediate()
        // Clear `hasMore` before reading, so that an event that arrives during the read sets it again and is
        // not missed.
        hasMore = false
        const page = await shop.node.feed.read({ ...query, after: cursor, isLinearizable: false })
        if (!page.isEnd) hasMore = true
        cursor = page.next
        send(page)
      }
    } catch (error) {
      // After `no-primary`, the next poll retries. Other errors close the stream, and the client gets the
      // error when it reconnects.
      if (!hasErrorCode(error, 'no-primary')) stream.close()
      if (!isSoukError(error)) shop.logger.error({ err: error }, 'an event feed stream failed')
    } finally {
      isSending = false
    }
  }
  send(first)
  const stop = shop.node.feed.follow(() => void poll())
  if (!first.isEnd) void poll()
  return stop
}

/** The endpoint for the shop's event feed, as JSON pages or as server-sent events. */
export const feedRoutes = [
  administrator('customers:read').get('/api/admin/events', {
    summary:
      'Read the event feed of orders, accounts and products, in order. ' +
      'Streams with `Accept: text/event-stream`',
    query: feedQuery,
    headers: streamEndpoint.headers,
    response: ({ events }) => ({
      'application/json': z.object({
        items: z.array(events.schema),
        next: z.string().describe('The next `after`, also if `items` is empty'),
        more: z.boolean().describe('Whether more events are available now'),
      }),
      ...streamEndpoint.response,
    }),
    problems: ['too-old', 'other-timeline', 'conflict', 'no-primary', 'overloaded'],
    handler: async ({ shop, context, staff, query: { after: given, types, limit } }) => {
      checkEventFilters(shop, { types }, 'query')
      const links = hasPermission(staff, 'system') ? shop.passwordLinks : null
      const isStream = (context.req.header('accept') ?? '').includes('text/event-stream')
      const last = isStream ? (context.req.header('last-event-id') ?? '') : ''
      const after = parseFeedCursor(last === '' ? given : check(feedCursorSchema, last, 'Last-Event-ID'))
      const wanted = { types, limit }
      const page = await read(shop, { ...wanted, after })
      // Send an event that fails with empty `data`. The client's cursor could otherwise never pass the event.
      const serialize = (event: ShopEvent) =>
        shop.node.failedItems.attempt(`event feed: event ${event.number}`, () =>
          shop.events.serialize(
            event,
            shop.node.catalog.currency(),
            links,
            isReadOnly(staff, 'customers:read'),
          ),
        ) ?? { id: String(event.number), type: event.type, timestamp: event.at, data: {} }
      if (!isStream) return { items: page.events.map(serialize), next: String(page.next), more: !page.isEnd }
      const client = { kind: 'administrator', subject: 'feed', isAuthorized: () => true } as const
      return openStream(shop, context, client, [], (stream) =>
        streamFeed(shop, stream, wanted, page, serialize),
      )
    },
  }),
]
