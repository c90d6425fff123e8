/** Where the staff's day begins: what to ship, how sales go, what sells, and what went wrong. */
import { setTimeout } from 'node:timers/promises'
import { html } from 'hono/html'
import { isFault } from '../../../node/kit/faults.ts'
import { countedMax } from '../../../node/orders/order.ts'
import type { OpenOrders, OrderRecord, OrderSummary } from '../../../node/orders/order.ts'
import type { WebhookView } from '../../../node/webhooks/webhook.ts'
import type { ImportJob } from '../../kit/documents.ts'
import { queryText } from '../../page/format.ts'
import { unnamed } from '../../guard/staff.ts'
import type { Html, View } from '../../page/layout.ts'
import type { Page } from '../../page/pages.ts'
import { table } from '../../page/parts.ts'
import type { Shop } from '../../shop.ts'
import type { OfficeVisit } from '../guard.ts'
import { isFailing } from '../webhooks/page.ts'
import { office } from '../guard.ts'
import { customerOf, itemsHtml, openToShip, orderLink, refusals } from '../orders/parts.ts'
import { when } from '../parts.ts'
import { barsHtml } from './bars.ts'
import type { Day } from './days.ts'
import { daysOf, firstHour, sumOf } from './days.ts'

const daysShown = 30
const week = 7
const ordersShown = 6
const refusedShown = 3
/** The page does not wait longer for what other nodes know. */
const waitMs = 400
const recentMs = 2 * 86_400_000

type Sales = { readonly days: readonly Day[]; readonly summary: OrderSummary }
type Today = {
  readonly sales: Sales | null
  readonly waiting: readonly OrderRecord[] | null
  readonly refused: readonly OrderRecord[]
  readonly imports: readonly ImportJob[]
  readonly webhooks: readonly WebhookView[]
}

/** Null when no server that knows it can be reached. */
async function orNull<T>(asked: Promise<T>): Promise<T | null> {
  try {
    return await asked
  } catch (error) {
    if (isFault(error)) return null
    throw error
  }
}

async function ordersToShip(shop: Shop): Promise<readonly OrderRecord[]> {
  const query = { open: openToShip(shop), oldest: true, limit: ordersShown } as const
  return (await shop.replica.orders.list(query)).items
}

async function lookAt(shop: Shop): Promise<Today> {
  const { orders } = shop.replica
  const nowMs = shop.now()
  const [summary, waiting, refused, imports, webhooks] = await Promise.all([
    orNull(orders.summary(firstHour(nowMs, daysShown))),
    orNull(ordersToShip(shop)),
    orNull(orders.list({ status: 'refused', limit: refusedShown })),
    Promise.race([orNull(shop.imports.newestFirst()), setTimeout(waitMs, null, { ref: false })]),
    Promise.race([shop.replica.webhooks.list(), setTimeout(waitMs, null, { ref: false })]),
  ])
  const isRecent = (iso: string): boolean => nowMs - Date.parse(iso) < recentMs
  return {
    sales: summary === null ? null : { summary, days: daysOf(summary.hours, nowMs, daysShown) },
    waiting,
    refused: (refused?.items ?? []).filter(({ createdAt }) => isRecent(createdAt)),
    imports: (imports ?? []).filter(
      ({ state, rejectedLines, dryRun, startedAt }) =>
        !dryRun && isRecent(startedAt) && (state === 'failed' || rejectedLines > 0),
    ),
    webhooks: (webhooks ?? []).filter((webhook) => isFailing(webhook, nowMs)),
  }
}

const listHref = (open: OpenOrders): string => `/admin/orders?open=${open}&sort=oldest`

/** Counting ends somewhere. */
function countText(count: number): string {
  return `${count.toLocaleString('en')}${count >= countedMax ? '+' : ''}`
}

function ordersText(count: number): string {
  return `${count.toLocaleString('en')} ${count === 1 ? 'order' : 'orders'}`
}

/** Against the week before, when there was one. */
function changeText(now: number, before: number): string {
  if (before === 0) return ''
  const percent = Math.round((now / before - 1) * 100)
  return `${percent < 0 ? '−' : '+'}${Math.abs(percent)} % on the week before`
}

function figuresHtml(shop: Shop, { days, summary }: Sales): Html {
  const money = (amount: number): string => shop.words.money(amount, shop.replica.catalog.currency().code)
  const today = sumOf(days.slice(-1))
  const thisWeek = sumOf(days.slice(-week))
  const lastWeek = sumOf(days.slice(-2 * week, -week))
  const { payments } = shop
  const toShip = summary.paid + (payments.isFirst ? 0 : summary.toShip)
  const toPay = payments.isFirst ? summary.toShip : 0
  const figure = (name: string, value: string, more: string | Html): Html =>
    html`<div>
      <dt>${name}</dt>
      <dd>${value} <small>${more}</small></dd>
    </div>`
  return html`<dl class="figures">
    ${figure(
      'To ship',
      countText(toShip),
      html`${toShip === 0 ? 'nothing waits' : html`<a href="${listHref(openToShip(shop))}">Ship them</a>`}
      ${toPay === 0 ? '' : html`· <a href="${listHref('unpaid')}">${countText(toPay)} to pay</a>`}`,
    )}
    ${figure('Today', money(today.total), ordersText(today.placed))}
    ${figure('Last 7 days', money(thisWeek.total), html`${ordersText(thisWeek.placed)} ${changeText(thisWeek.total, lastWeek.total)}`)}
  </dl>`
}

function chartsHtml(shop: Shop, { days }: Sales): Html {
  const currency = shop.replica.catalog.currency().code
  const turnover = days.map(({ at, total }) => ({
    at,
    value: total,
    text: shop.words.money(total, currency),
  }))
  const orders = days.map(({ at, placed }) => ({ at, value: placed, text: ordersText(placed) }))
  return html`<div class="columns even">${barsHtml('Turnover', turnover)} ${barsHtml('Orders', orders)}</div>`
}

function waitingHtml(shop: Shop, waiting: Today['waiting']): Html {
  const rows = (waiting ?? []).map((order) => [
    html`${orderLink(order)}<small>${when(shop, order.createdAt)}</small>`,
    customerOf(order),
    itemsHtml(order),
  ])
  const nothing = waiting === null ? 'The orders can’t be reached right now.' : 'Nothing waits to be shipped.'
  return html`<section>
    <h2>To ship <small>the oldest first</small></h2>
    ${rows.length === 0 ? html`<p class="nothing">${nothing}</p>` : table('list brief', [], rows)}
  </section>`
}

function bestHtml(shop: Shop, { best, lookedAt }: OrderSummary): Html {
  const currency = shop.replica.catalog.currency().code
  const rows = best.map(({ sku, title, quantity, total }) => [
    html`<a href="/admin/products${queryText({ q: sku })}">${title}</a>`,
    quantity,
    shop.words.money(total, currency),
  ])
  return html`<section>
    <h2>
      What sells
      ${lookedAt === 0 ? '' : html`<small>in the last ${lookedAt === 1 ? 'order' : ordersText(lookedAt)}</small>`}
    </h2>
    ${rows.length === 0 ? html`<p class="nothing">No sales yet.</p>` : table('list amounts', [], rows)}
  </section>`
}

function troublesHtml(shop: Shop, { refused, imports, webhooks, sales }: Today): Html {
  const { condition } = shop.replica.cluster.view()
  const troubles: Html[] = refused.map(
    (order) =>
      html`<li>
        Order ${orderLink(order)} was refused, ${when(shop, order.createdAt)}.
        ${order.reason === undefined ? '' : refusals[order.reason]}
      </li>`,
  )
  const refundDue = sales?.summary.refundDue ?? 0
  if (refundDue > 0)
    troubles.unshift(
      html`<li>
        The money of <a href="/admin/orders?status=&payment=refund-due">${ordersText(refundDue)}</a> must go
        back
      </li>`,
    )
  const count = sumOf(sales?.days.slice(-2) ?? []).refused
  if (count > refused.length)
    troubles.push(
      html`<li><a href="/admin/orders?status=refused">${ordersText(count)} refused since yesterday</a></li>`,
    )
  for (const { id, state, rejectedLines, startedAt } of imports)
    troubles.push(
      html`<li>
        <a href="/admin/imports/${id}"
          >${state === 'failed' ? 'An import failed' : `An import left out ${rejectedLines} lines`}</a
        >, ${when(shop, startedAt)}
      </li>`,
    )
  for (const { name, off } of webhooks)
    troubles.push(
      html`<li>
        <a href="/admin/webhooks/${name}"
          >The webhook ${name} ${off === null ? 'fails' : 'was switched off'}</a
        >, so another program does not hear of the shop
      </li>`,
    )
  // "All is well" is about the servers, and would deny what stands below it.
  const isQuiet = troubles.length > 0 && condition.state === 'well'
  const servers = html`<p class="condition-line ${condition.state}">
    <a href="/cluster">${condition.sentence}</a> ${condition.remedy ?? ''}
  </p>`
  return html`<section>
    <h2>What went wrong</h2>
    ${isQuiet ? '' : servers}
    ${
      troubles.length === 0
        ? html`<p class="nothing">No order was refused, and no import failed.</p>`
        : html`<ul class="troubles">
            ${troubles}
          </ul>`
    }
  </section>`
}

/** For a shop that never had a product. */
const firstSteps = html`<p class="notice">
  Welcome! <a href="/admin/new">Make your first product</a>, or <a href="/admin/import">import many</a>. Then
  give the shop <a href="/admin/shop">its name and colours</a>.
</p>`

async function todayView({ shop, staff }: OfficeVisit): Promise<View> {
  const today = await lookAt(shop)
  const { sales, waiting } = today
  const date = new Intl.DateTimeFormat('en', { dateStyle: 'full' }).format(shop.now())
  const noSales = html`<p class="notice" role="status">
    The servers that count the orders can’t be reached right now, or run an earlier version.
  </p>`
  const body = html`<header class="page-head">
      <h1>Today <small>${date}${staff.name === unnamed ? '' : html` · ${staff.name}`}</small></h1>
    </header>
    ${shop.replica.catalog.version() === 0 ? firstSteps : ''}
    ${sales === null ? noSales : html`${figuresHtml(shop, sales)} ${chartsHtml(shop, sales)}`}
    <div class="columns even">
      ${waitingHtml(shop, waiting)}
      <div>${troublesHtml(shop, today)} ${sales === null ? '' : bestHtml(shop, sales.summary)}</div>
    </div>`
  return { title: 'Today', body }
}

export const todayPages: readonly Page[] = [office.get('/admin', todayView)]
