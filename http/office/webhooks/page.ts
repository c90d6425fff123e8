/** Webhooks for people: which programs hear of the shop, what they answered, and what to do when one fails. */
import { randomUUID } from 'node:crypto'
import { html, raw } from 'hono/html'
import { isFault } from '../../../node/kit/faults.ts'
import { withoutAbsent } from '../../../node/kit/id-schemas.ts'
import { eventTypes } from '../../../node/feed/event.ts'
import type { EventType } from '../../../node/feed/event.ts'
import { webhookNamePattern } from '../../../node/webhooks/webhook.ts'
import type { Delivery, WebhookState, WebhookView } from '../../../node/webhooks/webhook.ts'
import { placeOf, placeText } from '../../feed/document.ts'
import { check, invalidRequest } from '../../kit/input.ts'
import { keyField } from '../../kit/schemas.ts'
import type { Html, View } from '../../page/layout.ts'
import type { Page } from '../../page/pages.ts'
import { readForm, seeOther } from '../../page/pages.ts'
import { alert, hidden, table } from '../../page/parts.ts'
import type { Shop } from '../../shop.ts'
import type { OfficeVisit } from '../guard.ts'
import { office } from '../guard.ts'
import { refused, when } from '../parts.ts'
import { unknownWebhook, webhookBody, webhookName } from './routes.ts'

const subjects = { order: 'Orders', account: 'Accounts', product: 'Products', shop: 'The shop' } as const

type Form = {
  readonly name?: string
  readonly url: string
  readonly events: readonly string[]
  /** Of a new webhook. */
  readonly key?: string
}
type Found = NonNullable<Awaited<ReturnType<Shop['replica']['webhooks']['find']>>>

function labelOf(type: EventType): string {
  const label = type.replace(/^\w+\./, '').replace('-', ' ')
  // "All of these" brings no such link, because it opens the account.
  return type === 'account.password-forgotten' ? `${label}, with a link for a new one` : label
}

const pathOf = (name: string): string => `/admin/webhooks/${name}`

function eventsHtml(chosen: readonly string[]): Html {
  const box = (type: string, label: string): Html =>
    html`<label
      ><input type="checkbox" name="event.${type}" ${raw(chosen.includes(type) ? 'checked' : '')} />
      ${label}</label
    >`
  return html`<div class="event-types">
    ${Object.entries(subjects).map(
      ([subject, title]) =>
        html`<fieldset>
          <legend>${title}</legend>
          ${box(subject, 'all of these')}
          ${eventTypes
            .filter((type) => type.startsWith(`${subject}.`))
            .map((type) => box(type, labelOf(type)))}
        </fieldset>`,
    )}
  </div>`
}

function fieldsHtml({ url, events }: Form): Html {
  return html`<label
      >Address
      <input
        type="url"
        name="url"
        value="${url}"
        required
        maxlength="1000"
        placeholder="https://example.com/souk"
        autocomplete="off"
      />
    </label>
    <p>Choose its events. <small>With nothing ticked, it gets all of them.</small></p>
    ${eventsHtml(events)}`
}

/** Receivers are often away for some minutes. */
const failingMaxMs = 3_600_000

/** Somebody has to look at it. */
export function isFailing({ off, state }: WebhookView, nowMs: number): boolean {
  if (off !== null) return off.why !== null
  const since = state?.failingSince ?? null
  return since !== null && nowMs - Date.parse(since) > failingMaxMs
}

// ---------------------------------------------------------------- all of them

const allWell = html`<span class="badge active">works</span>`

function stateHtml(shop: Shop, { off, state }: Pick<WebhookView, 'off' | 'state'>): Html {
  if (off !== null)
    return html`<span class="badge ${off.why === null ? '' : 'dead'}">off</span> since ${when(shop, off.at)}`
  if (state === null) return html`<span class="badge">not known right now</span>`
  const { waiting, hasMore, oldestAt, failingSince } = state
  if (failingSince !== null)
    return html`<span class="badge dead">fails</span> since ${when(shop, failingSince)}, ${waitingText(state)}`
  return waiting === 0 && !hasMore
    ? allWell
    : html`${allWell}
      ${waitingText(state)}${oldestAt === null ? '' : html`, the oldest from ${when(shop, oldestAt)}`}`
}

function waitingText({ waiting, hasMore }: WebhookState): string {
  return `${waiting}${hasMore ? ' or more' : ''} ${waiting === 1 && !hasMore ? 'event waits' : 'events wait'}`
}

function listView(
  shop: Shop,
  webhooks: readonly WebhookView[],
  form: Form = { url: '', events: [] },
  message: string | null = null,
): View {
  const rows = webhooks.map((webhook) => [
    html`<a href="${pathOf(webhook.name)}">${webhook.name}</a>`,
    html`<span class="receiver">${webhook.url}</span>`,
    stateHtml(shop, webhook),
  ])
  const body = html`<h1>Webhooks</h1>
    <p>
      The shop tells other programs what happens: payment, mail, shipping, bookkeeping, stock.
      <a href="/docs">How they listen</a>
    </p>
    ${rows.length === 0 ? '' : table('list', ['Name', 'Address', 'State'], rows)}
    <details ${raw(rows.length === 0 || message !== null ? 'open' : '')}>
      <summary role="button" class="outline">New webhook</summary>
      ${alert(message)}
      <form method="post" action="/admin/webhooks">
        ${hidden({ key: form.key ?? randomUUID() })}
        <label
          >Name
          <input
            name="name"
            value="${form.name ?? ''}"
            required
            maxlength="40"
            pattern="[a-z0-9][a-z0-9\\-]*"
            placeholder="bookkeeping"
            autocomplete="off"
          />
          <small>Small letters, digits and dashes.</small>
        </label>
        ${fieldsHtml(form)}
        <button>Make the webhook</button>
      </form>
    </details>`
  return { title: 'Webhooks', body }
}

// ---------------------------------------------------------------- one

const notices: { readonly [done: string]: string } = {
  saved: 'Saved.',
  tested: 'A test was sent. Its answer is the first one below.',
  replayed: 'Everything since then is being sent again.',
}

function deliveriesHtml(shop: Shop, name: string, deliveries: readonly Delivery[]): Html {
  const answerOf = ({ status, answer, durationMs }: Delivery): Html => {
    const isGood = status !== null && status >= 200 && status < 300
    return html`<span class="badge ${isGood ? 'active' : 'dead'}">${status ?? 'no answer'}</span>
      <small>after ${durationMs.toLocaleString('en')} ms</small>
      <span class="answer">${answer}</span>`
  }
  const eventOf = ({ event, type, subject }: Delivery): Html => {
    if (event === null) return html`a test`
    const isOrder = type.startsWith('order.')
    return html`${type}
      <small>${isOrder ? html`<a href="/admin/orders/${subject}">order</a>` : subject}</small>`
  }
  const rows = deliveries.map((delivery) => [
    when(shop, delivery.at),
    eventOf(delivery),
    answerOf(delivery),
    delivery.event === null ? '' : replayForm(name, delivery.event - 1),
  ])
  if (rows.length === 0) return html`<p class="nothing">Nothing was sent lately.</p>`
  return table('list deliveries', ['When', 'Event', 'Answer', ''], rows)
}

/** An event alone could overtake a later one of its order. */
function replayForm(name: string, after: number): Html {
  return html`<form method="post" action="${pathOf(name)}/replay">
    ${hidden({ after: String(after) })}<button class="link">Again from here</button>
  </form>`
}

function givenUpHtml(shop: Shop, name: string, { givenUp }: WebhookState): Html | '' {
  if (givenUp.length === 0) return ''
  return html`<section>
    <h2>Given up</h2>
    <p>The program refused these for three days, and accepted others.</p>
    <ul>
      ${givenUp.map(
        ({ event, at }) => html`<li>Event ${event}, ${when(shop, at)} ${replayForm(name, event - 1)}</li>`,
      )}
    </ul>
  </section>`
}

function secretHtml(secret: string): Html {
  return html`<div class="notice done" role="status">
    <p>This secret checks the signatures. Copy it now, because it is not shown again:</p>
    <p><code class="secret">${secret}</code></p>
  </div>`
}

/** `typed`: a change that could not be saved. */
function actionsHtml({ name, off, url, events }: Found, typed?: Form): Html {
  const button = (action: string, label: string): Html =>
    html`<form method="post" action="${pathOf(name)}/${action}">
      <button class="secondary">${label}</button>
    </form>`
  return html`<div class="webhook-actions">
      ${button('test', 'Send a test')}
      ${off === null ? button('off', 'Switch off') : button('on', 'Switch on')}
      ${button('secret', 'Make another secret')}
    </div>
    <details ${raw(typed === undefined ? '' : 'open')}>
      <summary>Change</summary>
      <form method="post" action="${pathOf(name)}">
        ${fieldsHtml(typed ?? { url, events })}
        <button>Save</button>
      </form>
    </details>
    <details>
      <summary>Send everything again</summary>
      <form method="post" action="${pathOf(name)}/replay">
        <label
          >After the event
          <input name="after" value="oldest" required pattern="\\d+|oldest|latest" maxlength="15" />
          <small>
            The number of an event, “oldest” for all that the shop still has, or “latest” to skip what waits.
            Programs know events that they had already by their numbers.
          </small>
        </label>
        <button>Send again</button>
      </form>
    </details>
    <details>
      <summary>Delete</summary>
      <form method="post" action="${pathOf(name)}/delete">
        <p>The program hears nothing more. Its secret is gone for good.</p>
        <button>Delete ${name}</button>
      </form>
    </details>`
}

function oneView(shop: Shop, found: Found, top: Html | '' = '', typed?: Form): View {
  const { name, url, off, state, deliveries } = found
  const body = html`<nav class="crumbs" aria-label="breadcrumb"><a href="/admin/webhooks">Webhooks</a></nav>
    <header class="page-head">
      <h1>${name} <small class="receiver">${url}</small></h1>
    </header>
    ${top}
    <p>${stateHtml(shop, found)}</p>
    ${off === null ? '' : html`<p>${off.why ?? 'An operator switched it off.'} When it is on again, it goes on where it was.</p>`}
    ${actionsHtml(found, typed)} ${state === null ? '' : givenUpHtml(shop, name, state)}
    <h2>Last deliveries</h2>
    ${deliveriesHtml(shop, name, deliveries)}`
  return { title: name, body }
}

async function foundIn({ shop, context }: OfficeVisit): Promise<Found> {
  const found = await shop.replica.webhooks.find(webhookName(context))
  if (found === null) throw unknownWebhook()
  return found
}

// ---------------------------------------------------------------- forms

function formOf(fields: { readonly [name: string]: string }): Form {
  const events = Object.keys(fields).flatMap((name) => (name.startsWith('event.') ? [name.slice(6)] : []))
  const { name = '', url = '', key } = fields
  return { name: name.trim(), url: url.trim(), events, ...withoutAbsent({ key }) }
}

async function make({ shop, context }: OfficeVisit): Promise<View> {
  const { webhooks } = shop.replica
  const form = formOf(await readForm(context))
  const { name = '' } = form
  try {
    if (!webhookNamePattern.test(name)) throw invalidRequest('The name needs small letters, digits or dashes')
    const { url, events } = check(webhookBody, { url: form.url, events: form.events }, 'webhook')
    const secret = await webhooks.save(name, { url, events, isOn: true }, check(keyField, form.key, 'key'))
    const found = await webhooks.find(name)
    if (found === null) throw unknownWebhook()
    return oneView(shop, found, secret === null ? '' : secretHtml(secret))
  } catch (error) {
    const known = await webhooks.list()
    return refused(error, (reason) => listView(shop, known, form, reason))
  }
}

/** Shows the error of a failed action above the unchanged page. */
async function orSay(
  visit: OfficeVisit,
  work: () => Promise<View | Response>,
  typed?: Form,
): Promise<View | Response> {
  try {
    return await work()
  } catch (error) {
    if (isFault(error) && error.code === 'not-found') throw error
    const found = await foundIn(visit)
    return refused(error, (reason) => oneView(visit.shop, found, alert(reason), typed))
  }
}

export const webhookPages: readonly Page[] = [
  office.get('/admin/webhooks', async ({ shop }) => listView(shop, await shop.replica.webhooks.list())),
  office.post('/admin/webhooks', make),
  office.get('/admin/webhooks/:name', async (visit) => {
    const notice = notices[visit.context.req.query('done') ?? '']
    const top = notice === undefined ? '' : html`<p class="notice done" role="status">${notice}</p>`
    return oneView(visit.shop, await foundIn(visit), top)
  }),
  office.post('/admin/webhooks/:name', async (visit) => {
    const form = formOf(await readForm(visit.context))
    const change = async (): Promise<Response> => {
      const { name, off } = await foundIn(visit)
      const { url, events } = check(webhookBody, { url: form.url, events: form.events }, 'webhook')
      await visit.shop.replica.webhooks.save(name, { url, events, isOn: off === null })
      return seeOther(visit.shop, `${pathOf(name)}?done=saved`)
    }
    return await orSay(visit, change, form)
  }),
  office.post('/admin/webhooks/:name/:action', async (visit) => {
    const { shop, context } = visit
    const { after = '' } = await readForm(context)
    return await orSay(visit, async () => {
      const { webhooks } = shop.replica
      const { name, url, events } = await foundIn(visit)
      const action = context.req.param('action')
      const done = (what: string): Response => seeOther(shop, `${pathOf(name)}?done=${what}`)
      switch (action) {
        case 'test':
          await webhooks.test(name)
          return done('tested')
        case 'on':
        case 'off':
          await webhooks.save(name, { url, events, isOn: action === 'on' })
          return done('saved')
        case 'secret': {
          const secret = await webhooks.renewSecret(name)
          return oneView(shop, await foundIn(visit), secretHtml(secret))
        }
        case 'replay':
          if (!placeText.safeParse(after).success) throw invalidRequest('That is no event')
          await webhooks.replay(name, placeOf(after))
          return done('replayed')
        case 'delete':
          await webhooks.delete(name)
          return seeOther(shop, '/admin/webhooks')
        default:
          throw unknownWebhook()
      }
    })
  }),
]
