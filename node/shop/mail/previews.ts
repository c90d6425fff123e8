import { matchesTypeFilter, type FeedEvent } from '#node/shop/events/event.ts'
import { isSoukError, notFound } from '#util/errors.ts'
import { yieldToEventLoop } from '#util/timing.ts'
import type { MailContext } from './channel.ts'
import { redactAddresses } from './classify.ts'
import { audiences, type Audience, type Mail } from './mail.ts'
import { defineMailEventsQuery, eventsPerQuery } from './messages.ts'

/** Feed rows that one query scans, which takes a few milliseconds. */
const rowsPerQuery = 2_000
/**
 * A page ends after this many queries, even if it is still empty. That happens when a large import has filled
 * the feed with events that have no email.
 */
const queriesPerPageMax = 25
/** A page ends once it has this many emails. */
const mailsPerPageMin = 15

/** An email as it would be sent now, with its event. */
type Preview = { readonly event: FeedEvent; readonly audience: Audience; readonly mail: Mail }
type PreviewPage = { readonly items: Preview[]; readonly next: number | null }
type EventPage = { readonly events: FeedEvent[]; readonly next: number | null }

/**
 * Renders the emails of past events on demand, at any node. Nothing is stored, so erased data never appears.
 */
export function createMailPreviews(context: MailContext) {
  const { clock, composeMail, failedItems, feed, log, mailedEvents, shop } = context
  const eventsQuery = defineMailEventsQuery(feed.eventSchema)
  log.handleQuery(eventsQuery, ({ before, limit }) => readLocal(before, limit))

  /**
   * Like `render`, but reports an email that fails and returns null, so that the list has the other emails.
   */
  async function tryRender(event: FeedEvent, audience: Audience): Promise<Preview | null> {
    try {
      return await render(event, audience)
    } catch (error) {
      if (isSoukError(error)) throw error
      // Report the redacted text, because the error may quote an email address.
      failedItems.report(`email preview: event ${event.number}`, redactAddresses(String(error)))
      return null
    }
  }

  async function render(event: FeedEvent, audience: Audience): Promise<Preview | null> {
    if (!matchesTypeFilter(mailedEvents[audience], event.type)) return null
    const mail = await composeMail(event, audience, 'preview')
    return mail && { event, audience, mail }
  }

  function readLocal(before: number, limit: number): EventPage {
    const types = Object.values(mailedEvents).flat()
    const rows = shop.events.before(before, rowsPerQuery)
    const wanted = rows.filter(({ type }) => matchesTypeFilter(types, type))
    const found = wanted.slice(0, limit)
    const last = wanted.length > limit ? found.at(-1) : rows[rowsPerQuery - 1]
    return { events: found.flatMap((row) => feed.toEvent(row) ?? []), next: last?.number ?? null }
  }

  return {
    /**
     * Returns the emails of the events before the number `before`, newest first. Pass the result's `next` to
     * get the following page.
     *
     * @throws SoukError `no-primary`
     */
    async list(before = Number.MAX_SAFE_INTEGER): Promise<PreviewPage> {
      const items: Preview[] = []
      let next: number | null = before
      for (
        let count = 0;
        next !== null && count < queriesPerPageMax && items.length < mailsPerPageMin;
        count += 1
      ) {
        const page: EventPage = await log.query(eventsQuery, { before: next, limit: eventsPerQuery })
        for (const event of page.events) {
          const previews = await Promise.all(audiences.map((audience) => tryRender(event, audience)))
          items.push(...previews.filter((preview) => preview !== null))
          await yieldToEventLoop(clock)
        }
        await yieldToEventLoop(clock)
        next = page.next
      }
      return { items, next }
    },

    /**
     * Returns one email.
     * @throws SoukError `not-found` if the event has none for the audience, or `no-primary`.
     */
    async get(number: number, audience: Audience): Promise<Preview> {
      const [event] = (await log.query(eventsQuery, { before: number + 1, limit: 1 })).events
      const preview = event?.number === number ? await render(event, audience) : null
      if (preview !== null) return preview
      throw notFound('there is no such email, or its link has expired or its recipient was erased')
    },
  }
}
