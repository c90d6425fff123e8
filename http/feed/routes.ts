/** The feed of what happened in the shop: as pages, and as a stream that goes on. */
import { z } from '@hono/zod-openapi'
import { Fault, isFault } from '../../node/kit/faults.ts'
import type { FeedPage, FeedQuery } from '../../node/feed/event.ts'
import type { PasswordLinks } from '../accounts/password-links.ts'
import type { Endpoint } from '../endpoint.ts'
import { administrator } from '../endpoint.ts'
import type { EventStream } from '../kit/event-streams.ts'
import { check } from '../kit/input.ts'
import { eventsPageDefault, eventsPageMax } from '../kit/limits.ts'
import { openStream, streaming } from '../orders/events.ts'
import type { Shop } from '../shop.ts'
import { eventDocument, eventDocumentOf, placeOf, placeText, wantedType } from './document.ts'

const feedQuery = z.object({
  after: placeText.default('oldest').openapi({
    description:
      'The `id` of an event, or `next` of a page: only what came after it. `latest`: nothing but the place where the feed ends now',
  }),
  types: z
    .string()
    .max(500)
    .transform((types) => types.split(',').filter((type) => type !== ''))
    .pipe(z.array(wantedType))
    .default([])
    .openapi({
      type: 'string',
      description: 'Like `order.placed,product`: only these types, or all of a subject',
    }),
  limit: z
    .string()
    .regex(/^\d{1,4}$/)
    .transform(Number)
    .pipe(z.int().min(1).max(eventsPageMax))
    .default(eventsPageDefault)
    .openapi({ type: 'integer', minimum: 1, maximum: eventsPageMax, default: eventsPageDefault }),
})

/** Full copies of what the feed tells, to begin with. */
const exports = {
  orders: '/api/admin/orders/export?format=jsonl',
  accounts: '/api/admin/accounts/export',
  products: '/api/admin/export?format=jsonl',
}

async function read(shop: Shop, query: FeedQuery): Promise<FeedPage> {
  try {
    return await shop.replica.feed.read(query)
  } catch (error) {
    if (!isFault(error) || !['too-old', 'other-timeline'].includes(error.code)) throw error
    const { newest, fork } = error.data as { newest: number; fork?: number | null }
    const forkMember = fork === undefined ? {} : { fork: fork?.toString() ?? null }
    throw new Fault(error.code, error.message, { ...forkMember, exports, latest: String(newest) })
  }
}

type FollowedQuery = Omit<FeedQuery, 'after'> & { readonly place: number }

/** Sends what comes after `place`, page by page, as fast as the client reads. */
class Follower {
  readonly #shop: Shop
  readonly #stream: EventStream
  readonly #links: PasswordLinks | null
  readonly #query: Omit<FeedQuery, 'after'>
  #place: number
  #isSending = false
  #isMore = false

  constructor(shop: Shop, stream: EventStream, links: PasswordLinks | null, query: FollowedQuery) {
    const { place, ...wanted } = query
    this.#shop = shop
    this.#stream = stream
    this.#links = links
    this.#query = wanted
    this.#place = place
  }

  /** There may be more. */
  look(): void {
    this.#isMore = true
    if (this.#isSending) return
    this.#isSending = true
    this.#send()
      .catch((error: unknown) => {
        // Without a voter within reach the next look tries again. Any other client must come again, and is told why.
        if (!isFault(error) || error.code !== 'no-primary') this.#stream.close()
        if (!isFault(error)) this.#shop.logger.error({ err: error }, 'a stream of the feed failed')
      })
      .finally(() => {
        this.#isSending = false
      })
  }

  async #send(): Promise<void> {
    while (this.#isMore && (await this.#stream.hasRoom())) {
      // An event may come while the page is read.
      this.#isMore = false
      const page = await this.#shop.replica.feed.read({
        ...this.#query,
        after: this.#place,
        isCurrent: false,
      })
      if (!page.isEnd) this.#isMore = true
      this.#place = page.next
      this.send(page)
    }
  }

  send({ events }: FeedPage): void {
    const currency = this.#shop.replica.catalog.currency()
    const documents = events.map((event) => eventDocumentOf(event, currency, this.#links))
    this.#stream.sendAll(
      documents.map((event) => ({ id: event.id, event: event.type, data: JSON.stringify(event) })),
    )
  }
}

export const feedRoutes: readonly Endpoint[] = [
  administrator.get('/api/admin/events', {
    summary:
      'The events of orders, accounts and products, each once and in order. With `Accept: text/event-stream` as server-sent events that go on',
    query: feedQuery,
    headers: streaming.headers,
    answers: {
      200: {
        'application/json': z.object({
          items: z.array(eventDocument),
          next: z.string().openapi({ description: 'For `after`, also when `items` is empty' }),
          more: z.boolean().openapi({ description: 'There is more already' }),
        }),
        ...streaming.answers[200],
      },
    },
    problems: ['too-old', 'other-timeline', 'conflict', 'no-primary', 'overloaded'],
    handler: async ({ shop, context, staff, query: { after: given, types, limit } }) => {
      const links = staff.role === 'operator' ? shop.passwordLinks : null
      const isStream = (context.req.header('accept') ?? '').includes('text/event-stream')
      const last = isStream ? (context.req.header('last-event-id') ?? '') : ''
      const after = placeOf(last === '' ? given : check(placeText, last, 'Last-Event-ID'))
      const wanted = { types, limit }
      const page = await read(shop, { ...wanted, after })
      if (!isStream)
        return shop.answers.json({
          items: page.events.map((event) => eventDocumentOf(event, shop.replica.catalog.currency(), links)),
          next: String(page.next),
          more: !page.isEnd,
        })
      const listener = { kind: 'administrator', subject: 'feed', isGood: () => true } as const
      return openStream(shop, context, listener, [], (stream) => {
        const follower = new Follower(shop, stream, links, { ...wanted, place: page.next })
        follower.send(page)
        const stop = shop.replica.feed.follow(() => follower.look())
        if (!page.isEnd) follower.look()
        return stop
      })
    },
  }),
]
