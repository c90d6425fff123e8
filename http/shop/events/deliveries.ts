/**
 * Renders the delivery status and the recent attempts of a consumer of the event feed (a webhook, or the
 * sending of emails), for their admin pages.
 */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { bestEffort } from '#http/core/routes/page.ts'
import { relativeTime } from '#http/core/ui/admin-components.ts'
import { listTable } from '#http/core/ui/admin-lists.ts'
import { badge, textLink, smallText } from '#http/core/ui/components.ts'
import { msg, t, tHtml } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { nameOrder, orderHref } from '#http/shop/orders/admin/components.ts'
import type { Delivery, ReaderState } from '#node/shop/events/delivery/delivery.ts'
import type { OrderId } from '#util/ids.ts'

const pendingTexts = {
  email: {
    exact: msg('{count, plural, one {{count} email} other {{count} emails}} pending'),
    atLeast: msg('{count} or more emails pending'),
  },
  event: {
    exact: msg('{count, plural, one {{count} event} other {{count} events}} pending'),
    atLeast: msg('{count} or more events pending'),
  },
}

/** How long a page waits for the numbers of the orders that it names. */
const lookupTimeoutMs = 2_000

/** Returns whether the receiver has accepted an attempt. */
export function isAccepted({ status }: Delivery): boolean {
  return status !== null && status >= 200 && status < 300
}

/** Renders what the newest attempt, which may be a test, says about the receiver. */
function lastAttemptBadge(last: Delivery | null): Html {
  if (last === null) return badge(t('no recent deliveries'))
  if (isAccepted(last)) return badge(t('healthy'), 'active')
  return badge(last.event === null ? t('test failed') : t('last attempt failed'), 'dead')
}

/**
 * Renders the health and backlog of a consumer of the event feed. `noun` says what it delivers. `last` is the
 * newest attempt that says something about the receiver, which is healthy only if it has accepted that one.
 */
export function readerStateHtml(
  shop: AppContext,
  state: ReaderState | null,
  last: Delivery | null,
  noun: 'email' | 'event',
): Html {
  if (state === null) return badge(t('unknown'))
  const { waiting, hasMore, oldestAt, failingSince } = state
  const pending = t(pendingTexts[noun][hasMore ? 'atLeast' : 'exact'], { count: waiting })
  if (failingSince !== null)
    return html`${badge(t('failing'), 'dead')}
    ${tHtml('since {time}', { time: relativeTime(shop, failingSince) })}, ${pending}`
  if (waiting === 0 && !hasMore) return lastAttemptBadge(last)
  const oldest =
    oldestAt === null ? '' : html`, ${tHtml('oldest: {time}', { time: relativeTime(shop, oldestAt) })}`
  return html`${lastAttemptBadge(last)} ${pending}${oldest}`
}

function responseCell(delivery: Delivery): Html {
  const { status, answer, durationMs, node } = delivery
  return html`${badge(status ?? t('no response'), isAccepted(delivery) ? 'active' : 'dead')}
    ${smallText(t('after {durationMs, number} ms, at {node}', { durationMs, node }), 'nowrap')}
    <span class="answer muted breakable">${answer}</span>`
}

/** What names an event on a page. `event` is null for a test. */
type NamedEvent = Pick<Delivery, 'event' | 'type' | 'subject'>

/**
 * Looks up the orders of `events`, and returns a function that renders one of the events: its type, its id,
 * and its order or other subject.
 */
export async function loadEventNames(
  shop: AppContext,
  events: readonly NamedEvent[],
): Promise<(event: NamedEvent) => Html> {
  const ids = new Set(events.filter(({ type }) => type.startsWith('order.')).map(({ subject }) => subject))
  const lookups = Array.from(ids, async (id) => {
    const found = await bestEffort(shop.node.orders.get(id as OrderId), lookupTimeoutMs)
    return [id, textLink(orderHref(id as OrderId), found ? nameOrder(found.order) : t('order'))] as const
  })
  const links = new Map(await Promise.all(lookups))
  return ({ event, type, subject }) =>
    event === null
      ? html`${t('test event')}`
      : html`${type} ${smallText(links.get(subject) ?? subject, 'nowrap')}
        ${smallText(t('Event {event}', { event: String(event) }), 'nowrap')}`
}

/**
 * Renders a table of delivery attempts. `action` renders the last cell of each row, except for test
 * deliveries, which have no event.
 */
export async function deliveriesHtml<Attempt extends Delivery>(
  shop: AppContext,
  deliveries: readonly Attempt[],
  action: (event: number, delivery: Attempt) => Html,
): Promise<Html> {
  const nameEvent = await loadEventNames(shop, deliveries)
  const rows = deliveries.map((delivery) => [
    relativeTime(shop, delivery.at),
    nameEvent(delivery),
    responseCell(delivery),
    delivery.event === null ? '' : action(delivery.event, delivery),
  ])
  return listTable(
    'list deliveries',
    [t('Time'), t('Event'), t('Response'), ''],
    rows,
    t('No recent deliveries.'),
  )
}
