/** The state and the recent attempts of a reader of the feed, for the webhook and email pages. */

import { html } from 'hono/html'
import type { Delivery, ReaderState } from '../../../node/shop/events/delivery/delivery.ts'
import type { AppContext } from '../../core/context.ts'
import { relativeTime } from '../../core/ui/admin-components.ts'
import { listTable } from '../../core/ui/admin-lists.ts'
import type { Html } from '../../core/ui/layouts/layout.ts'

const healthyBadge = html`<span class="badge active">healthy</span>`

/** Renders a reader's health and backlog. `noun` is what it delivers, in the singular. */
export function readerStateHtml(shop: AppContext, state: ReaderState | null, noun: string): Html {
  if (state === null) return html`<span class="badge">unknown</span>`
  const { waiting, hasMore, oldestAt, failingSince } = state
  const pending = `${waiting}${hasMore ? ' or more' : ''} ${noun}${waiting === 1 && !hasMore ? '' : 's'} pending`
  if (failingSince !== null)
    return html`<span class="badge dead">failing</span> since ${relativeTime(shop, failingSince)}, ${pending}`
  return waiting === 0 && !hasMore
    ? healthyBadge
    : html`${healthyBadge}
      ${pending}${oldestAt === null ? '' : html`, oldest: ${relativeTime(shop, oldestAt)}`}`
}

function responseCell({ status, answer, durationMs }: Delivery): Html {
  const isSuccess = status !== null && status >= 200 && status < 300
  return html`<span class="badge ${isSuccess ? 'active' : 'dead'}">${status ?? 'no response'}</span>
    <small class="nowrap">after ${durationMs.toLocaleString('en')} ms</small>
    <span class="answer muted breakable">${answer}</span>`
}

function eventCell({ event, type, subject }: Delivery): Html {
  if (event === null) return html`test event`
  const isOrder = type.startsWith('order.')
  return html`${type}
    <small class="nowrap">${isOrder ? html`<a href="/admin/orders/${subject}">order</a>` : subject}</small>`
}

/** Renders delivery attempts. `action` renders the last cell of an attempt that is not a test. */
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
  return listTable('list deliveries', ['Time', 'Event', 'Response', ''], rows, 'No recent deliveries.')
}
