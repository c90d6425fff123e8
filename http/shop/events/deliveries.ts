/**
 * Renders the delivery status and the recent attempts of a consumer of the event feed (a webhook, or the
 * sending of emails), for their admin pages.
 */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { relativeTime } from '#http/core/ui/admin-components.ts'
import { listTable } from '#http/core/ui/admin-lists.ts'
import { badge, textLink, smallText } from '#http/core/ui/components.ts'
import { msg, t, tHtml } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import type { Delivery, ReaderState } from '#node/shop/events/delivery/delivery.ts'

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

/** Renders the health and backlog of a consumer of the event feed. `noun` says what it delivers. */
export function readerStateHtml(shop: AppContext, state: ReaderState | null, noun: 'email' | 'event'): Html {
  if (state === null) return badge(t('unknown'))
  const { waiting, hasMore, oldestAt, failingSince } = state
  const pending = t(pendingTexts[noun][hasMore ? 'atLeast' : 'exact'], { count: waiting })
  const healthyBadge = badge(t('healthy'), 'active')
  if (failingSince !== null)
    return html`${badge(t('failing'), 'dead')}
    ${tHtml('since {time}', { time: relativeTime(shop, failingSince) })}, ${pending}`
  if (waiting === 0 && !hasMore) return healthyBadge
  const oldest =
    oldestAt === null ? '' : html`, ${tHtml('oldest: {time}', { time: relativeTime(shop, oldestAt) })}`
  return html`${healthyBadge} ${pending}${oldest}`
}

function responseCell({ status, answer, durationMs, node }: Delivery): Html {
  const isSuccess = status !== null && status >= 200 && status < 300
  return html`${badge(status ?? t('no response'), isSuccess ? 'active' : 'dead')}
    ${smallText(t('after {durationMs, number} ms, at {node}', { durationMs, node }), 'nowrap')}
    <span class="answer muted breakable">${answer}</span>`
}

function eventCell({ event, type, subject }: Delivery): Html {
  if (event === null) return html`${t('test event')}`
  const isOrder = type.startsWith('order.')
  return html`${type}
  ${smallText(isOrder ? textLink(`/admin/orders/${subject}`, t('order')) : subject, 'nowrap')}`
}

/**
 * Renders a table of delivery attempts. `action` renders the last cell of each row, except for test
 * deliveries, which have no event.
 */
export function deliveriesHtml<Attempt extends Delivery>(
  shop: AppContext,
  deliveries: readonly Attempt[],
  action: (event: number, delivery: Attempt) => Html,
): Html {
  const rows = deliveries.map((delivery) => [
    relativeTime(shop, delivery.at),
    eventCell(delivery),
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
