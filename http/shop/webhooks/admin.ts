import { randomUUID } from 'node:crypto'
import { html, raw } from 'hono/html'
import { eventTypes, type EventType } from '../../../node/api.ts'
import type { ReaderState } from '../../../node/shop/events/delivery/delivery.ts'
import { webhookNamePattern, type WebhookView } from '../../../node/shop/webhooks/webhook.ts'
import { isSoukError } from '../../../node/util/errors.ts'
import { invalidRequest } from '../../../node/util/field-errors.ts'
import type { AppContext } from '../../core/context.ts'
import { adminPage, type AdminVisit } from '../../core/routes/admin-page.ts'
import { check } from '../../core/routes/input.ts'
import { readForm, seeOther } from '../../core/routes/page.ts'
import { keyField } from '../../core/routes/request-schemas.ts'
import { breadcrumb, renderWithError, relativeTime } from '../../core/ui/admin-components.ts'
import { alert, hidden, table } from '../../core/ui/components.ts'
import type { Html, View } from '../../core/ui/layouts/layout.ts'
import { deliveriesHtml, readerStateHtml } from '../events/deliveries.ts'
import { parseFeedCursor, feedCursorSchema } from '../events/schemas.ts'
import { requireWebhook, unknownWebhook, webhookBody, webhookName } from './actions.ts'

const subjects = { order: 'Orders', account: 'Accounts', product: 'Products', shop: 'Shop' } as const

type Form = {
  readonly name?: string
  readonly url: string
  readonly events: readonly string[]
  /** The idempotency key of the form that creates a webhook. */
  readonly key?: string | undefined
}
type WebhookDetails = Awaited<ReturnType<typeof requireWebhook>>

function eventLabel(type: EventType): string {
  const label = type.replace(/^\w+\./, '').replace('-', ' ')
  // The password reset link is a credential, so a webhook gets it only by selecting this event, not "all events".
  return type === 'account.password-forgotten' ? `${label}, including the reset link` : label
}

const webhookHref = (name: string): string => `/admin/webhooks/${name}`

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
          ${box(subject, 'all events')}
          ${eventTypes
            .filter((type) => type.startsWith(`${subject}.`))
            .map((type) => box(type, eventLabel(type)))}
        </fieldset>`,
    )}
  </div>`
}

function fieldsHtml({ url, events }: Form): Html {
  return html`<label
      >Endpoint URL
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
    <p>Events to send <small>Select none to receive all events.</small></p>
    ${eventsHtml(events)}`
}

/** How long a webhook must keep failing to count as a problem. Short outages of its receiver are normal. */
const failingMaxMs = 3_600_000

/** Returns whether a webhook needs attention: it was disabled automatically, or has been failing for over an hour. */
export function isFailing({ disabled, state }: WebhookView, nowMs: number): boolean {
  if (disabled !== null) return disabled.why !== null
  const since = state?.failingSince ?? null
  return since !== null && nowMs - Date.parse(since) > failingMaxMs
}

function stateHtml(shop: AppContext, { disabled, state }: Pick<WebhookView, 'disabled' | 'state'>): Html {
  if (disabled !== null)
    return html`<span class="badge ${disabled.why === null ? '' : 'dead'}">disabled</span> since
      ${relativeTime(shop, disabled.at)}`
  return readerStateHtml(shop, state, 'event')
}

function listView(
  shop: AppContext,
  webhooks: readonly WebhookView[],
  form: Form = { url: '', events: [] },
  message: string | null = null,
): View {
  const rows = webhooks.map((webhook) => [
    html`<a href="${webhookHref(webhook.name)}">${webhook.name}</a>`,
    html`<span class="receiver">${webhook.url}</span>`,
    stateHtml(shop, webhook),
  ])
  const body = html`<h1>Webhooks</h1>
    <p>
      Webhooks send shop events to your integrations, such as payments, shipping, accounting and inventory.
      <a href="/docs">API reference</a>
    </p>
    ${rows.length === 0 ? '' : table('list', ['Name', 'URL', 'Status'], rows)}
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
            placeholder="accounting"
            autocomplete="off"
          />
          <small>Lowercase letters, numbers and hyphens.</small>
        </label>
        ${fieldsHtml(form)}
        <button>Create webhook</button>
      </form>
    </details>`
  return { title: 'Webhooks', body }
}

const notices: { readonly [done: string]: string } = {
  saved: 'Saved.',
  tested: 'Test event sent. See the response below.',
  replayed: 'Replaying events.',
}

/**
 * Renders the button that redelivers an event and all later events. Resending a single event would deliver a purchase's
 * events out of sequence.
 */
function replayForm(name: string, after: number): Html {
  return html`<form method="post" action="${webhookHref(name)}/replay">
    ${hidden({ after: String(after) })}<button class="link">Replay from here</button>
  </form>`
}

function failedEventsHtml(shop: AppContext, name: string, { givenUp }: ReaderState): Html | '' {
  if (givenUp.length === 0) return ''
  return html`<section>
    <h2>Failed events</h2>
    <p>
      The endpoint rejected these events for three days while accepting others, so they are no longer retried.
    </p>
    <ul>
      ${givenUp.map(
        ({ event, at }) =>
          html`<li>Event ${event}, ${relativeTime(shop, at)} ${replayForm(name, event - 1)}</li>`,
      )}
    </ul>
  </section>`
}

function secretHtml(secret: string): Html {
  return html`<div class="notice done" role="status">
    <p>Use this signing secret to verify deliveries. Copy it now; it won’t be shown again:</p>
    <p><code class="secret">${secret}</code></p>
  </div>`
}

/** Renders a webhook's action buttons and edit form. `typed` is the input of a failed edit, which is shown again. */
function actionsHtml({ name, disabled, url, events }: WebhookDetails, typed?: Form): Html {
  const button = (action: string, label: string): Html =>
    html`<form method="post" action="${webhookHref(name)}/${action}">
      <button class="secondary">${label}</button>
    </form>`
  return html`<div class="webhook-actions">
      ${button('test', 'Send test event')}
      ${disabled === null ? button('off', 'Disable') : button('on', 'Enable')}
      ${button('secret', 'Rotate secret')}
    </div>
    <details ${raw(typed === undefined ? '' : 'open')}>
      <summary>Edit</summary>
      <form method="post" action="${webhookHref(name)}">
        ${fieldsHtml(typed ?? { url, events })}
        <button>Save</button>
      </form>
    </details>
    <details>
      <summary>Replay events</summary>
      <form method="post" action="${webhookHref(name)}/replay">
        <label
          >Start after event
          <input name="after" value="oldest" required pattern="\\d+|oldest|latest" maxlength="15" />
          <small>
            An event ID, “oldest” for all retained events, or “latest” to skip pending events. Receivers can
            detect duplicates by event ID.
          </small>
        </label>
        <button>Replay</button>
      </form>
    </details>
    <details>
      <summary>Delete</summary>
      <form method="post" action="${webhookHref(name)}/delete">
        <p>No more events will be sent, and the signing secret will be permanently deleted.</p>
        <button>Delete ${name}</button>
      </form>
    </details>`
}

function detailView(shop: AppContext, found: WebhookDetails, top: Html | '' = '', typed?: Form): View {
  const { name, url, disabled, state, deliveries } = found
  const body = html`${breadcrumb('/admin/webhooks', 'Webhooks')}
    <header class="page-head">
      <h1>${name} <small class="receiver">${url}</small></h1>
    </header>
    ${top}
    <p>${stateHtml(shop, found)}</p>
    ${disabled === null ? '' : html`<p>${disabled.why ?? 'Disabled by an operator.'} Delivery resumes where it stopped when you enable it.</p>`}
    ${actionsHtml(found, typed)} ${state === null ? '' : failedEventsHtml(shop, name, state)}
    <h2>Recent deliveries</h2>
    ${deliveriesHtml(shop, deliveries, (event) => replayForm(name, event - 1))}`
  return { title: name, body }
}

function loadWebhook({ shop, context }: AdminVisit): Promise<WebhookDetails> {
  return requireWebhook(shop, webhookName(context))
}

function parseForm(fields: { readonly [name: string]: string }): Form {
  const events = Object.keys(fields).flatMap((name) => (name.startsWith('event.') ? [name.slice(6)] : []))
  const { name = '', url = '', key } = fields
  return { name: name.trim(), url: url.trim(), events, key }
}

async function create({ shop, context }: AdminVisit): Promise<View> {
  const { webhooks } = shop.node
  const form = parseForm(await readForm(context))
  const { name = '' } = form
  try {
    if (!webhookNamePattern.test(name))
      throw invalidRequest('The name can contain only lowercase letters, numbers and hyphens')
    const { url, events } = check(webhookBody, { url: form.url, events: form.events }, 'webhook')
    const secret = await webhooks.save(name, { url, events, isOn: true }, check(keyField, form.key, 'key'))
    return detailView(shop, await requireWebhook(shop, name), secret === null ? '' : secretHtml(secret))
  } catch (error) {
    const known = await webhooks.list()
    return renderWithError(error, (reason) => listView(shop, known, form, reason))
  }
}

/** Runs an action. If it fails, renders the webhook's page with the error. */
async function withErrorNotice(
  visit: AdminVisit,
  work: () => Promise<View | Response>,
  typed?: Form,
): Promise<View | Response> {
  try {
    return await work()
  } catch (error) {
    if (isSoukError(error) && error.code === 'not-found') throw error
    const found = await loadWebhook(visit)
    return renderWithError(error, (reason) => detailView(visit.shop, found, alert(reason), typed))
  }
}

/** The admin pages that manage webhooks and show their deliveries. */
export const webhookPages = [
  adminPage('system').get('/admin/webhooks', async ({ shop }) =>
    listView(shop, await shop.node.webhooks.list()),
  ),
  adminPage('system').post('/admin/webhooks', create),
  adminPage('system').get('/admin/webhooks/:name', async (visit) => {
    const notice = notices[visit.context.req.query('done') ?? '']
    const top = notice === undefined ? '' : html`<p class="notice done" role="status">${notice}</p>`
    return detailView(visit.shop, await loadWebhook(visit), top)
  }),
  adminPage('system').post('/admin/webhooks/:name', async (visit) => {
    const form = parseForm(await readForm(visit.context))
    const change = async (): Promise<Response> => {
      const { name, disabled } = await loadWebhook(visit)
      const { url, events } = check(webhookBody, { url: form.url, events: form.events }, 'webhook')
      await visit.shop.node.webhooks.save(name, { url, events, isOn: disabled === null })
      return seeOther(visit.shop, `${webhookHref(name)}?done=saved`)
    }
    return await withErrorNotice(visit, change, form)
  }),
  adminPage('system').post('/admin/webhooks/:name/:action', async (visit) => {
    const { shop, context } = visit
    const { after = '' } = await readForm(context)
    return await withErrorNotice(visit, async () => {
      const { webhooks } = shop.node
      const { name, url, events } = await loadWebhook(visit)
      const action = context.req.param('action')
      const done = (what: string): Response => seeOther(shop, `${webhookHref(name)}?done=${what}`)
      switch (action) {
        case 'test':
          await webhooks.test(name)
          return done('tested')
        case 'on':
        case 'off':
          await webhooks.save(name, { url, events, isOn: action === 'on' })
          return done('saved')
        case 'secret': {
          const secret = await webhooks.rotateSecret(name)
          return detailView(shop, await loadWebhook(visit), secretHtml(secret))
        }
        case 'replay':
          if (!feedCursorSchema.safeParse(after).success) throw invalidRequest('Enter a valid event ID')
          await webhooks.replay(name, parseFeedCursor(after))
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
