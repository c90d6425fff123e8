import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { check, toSenderKey } from '#http/core/routes/input.ts'
import { bestEffort, readForm } from '#http/core/routes/page.ts'
import { keyField } from '#http/core/routes/request-schemas.ts'
import { seeSecret } from '#http/core/routes/shown-once.ts'
import { breadcrumb, relativeTime, capitalize } from '#http/core/ui/admin-components.ts'
import { pageHead } from '#http/core/ui/admin-lists.ts'
import {
  alert,
  badge,
  hidden,
  hiddenWithKey,
  paragraph,
  submitButton,
  table,
  textLink,
  smallText,
} from '#http/core/ui/components.ts'
import { Editor } from '#http/core/ui/forms/editor.ts'
import {
  type FormState,
  checkbox,
  fieldGroup,
  fieldError,
  field,
  disclosure,
  toChecked,
  listChecked,
  type Content,
} from '#http/core/ui/forms/fields.ts'
import { buttonForm, type FormPage } from '#http/core/ui/forms/form-page.ts'
import { Input, Invalid } from '#http/core/ui/forms/input.ts'
import { InputTypes } from '#http/core/ui/forms/inputs.ts'
import type { Outcome } from '#http/core/ui/forms/submission.ts'
import { msg, t, tHtml } from '#http/core/ui/i18n/admin.ts'
import { translateMessage } from '#http/core/ui/i18n/errors.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { deliveriesHtml, isAccepted, loadEventNames, readerStateHtml } from '#http/shop/events/deliveries.ts'
import { checkEventFilters, listEventSubjects } from '#http/shop/events/schemas.ts'
import { webhookNamePattern, type WebhookView } from '#node/shop/webhooks/webhook.ts'
import { isSoukError, notFound } from '#util/errors.ts'
import { getFieldErrors, invalidRequest, invalidField } from '#util/field-errors.ts'
import { atField } from '#util/message.ts'
import { requireWebhook, webhookBody, webhookName } from './actions.ts'

type WebhookDetails = Awaited<ReturnType<typeof requireWebhook>>

function eventLabel(type: string): string {
  const label = type.slice(type.indexOf('.') + 1).replaceAll('-', ' ')
  // Point out that this event can include the password reset link. The link is a credential, so a webhook
  // gets it only by selecting this event explicitly, and not through "all events".
  return type === 'account.password-forgotten'
    ? t('{event}, including the reset link', { event: label })
    : label
}

const path = '/admin/webhooks'
const webhookHref = (name: string): string => `${path}/${name}`

function eventsHtml(shop: AppContext, form: FormState, name: string): Html {
  const groups = listEventSubjects(shop)
    .sort()
    .map((subject) => {
      const title = capitalize(subject.replaceAll('-', ' '))
      const types = shop.events.types.filter((type) => type.startsWith(`${subject}.`))
      const boxes = types.map((type) => checkbox(form, `event.${type}`, eventLabel(type)))
      return fieldGroup(form, subject, title, [checkbox(form, `event.${subject}`, t('all events')), boxes])
    })
  return html`<p>${t('Events to send')} <small>${t('Select none to receive all events.')}</small></p>
    ${fieldError(`${name}-error`, form.errors?.[name])}
    <div class="event-types" translate="no">${groups}</div>`
}

function stateHtml(shop: AppContext, { disabled, state, lastDelivery }: WebhookView): Html {
  if (disabled !== null)
    return html`${badge(t('disabled'), disabled.why === null ? '' : 'dead')}
    ${tHtml('since {time}', { time: relativeTime(shop, disabled.at) })}`
  return readerStateHtml(shop, state, lastDelivery, 'event')
}

function listHtml(
  shop: AppContext,
  webhooks: readonly WebhookView[],
  isRejected: boolean,
  form: Html,
  message: Content,
): Html {
  const rows = webhooks.map((webhook) => [
    textLink(webhookHref(webhook.name), webhook.name),
    html`<span class="receiver breakable">${webhook.url}</span>`,
    stateHtml(shop, webhook),
  ])
  const intro = t(
    'Webhooks send shop events to your integrations, such as payments, shipping, accounting and inventory.',
  )
  return html`<h1>${t('Webhooks')}</h1>
    ${!isRejected && message}
    <p>${intro} ${textLink('/docs', t('API reference'))}</p>
    ${rows.length > 0 && table('list', [t('Name'), 'URL', t('Status')], rows)}
    <details class="box" ${(rows.length === 0 || isRejected) && 'open'}>
      <summary>${t('New webhook')}</summary>
      ${isRejected && message} ${form}
    </details>`
}

/**
 * Renders the button that redelivers an event and all later events. There is no button to resend a single
 * event, because the receiver would then get an order's events out of sequence.
 */
function replayForm(name: string, after: number): Html {
  return buttonForm(
    `${webhookHref(name)}/replay`,
    t('Replay from here'),
    'link',
    hidden({ after: `${after}` }),
  )
}

async function failedEventsHtml(shop: AppContext, { name, state }: WebhookView): Promise<Html | ''> {
  if (state === null || state.givenUp.length === 0) return ''
  const lookups = state.givenUp.map(async ({ event, at }) => {
    const page = await bestEffort(shop.node.feed.read({ after: event - 1, types: [], limit: 1 }))
    // The event may have expired from the feed.
    const { type = '', subject = '' } = page?.events[0] ?? {}
    return { event, at, type, subject }
  })
  const failed = await Promise.all(lookups)
  const nameEvent = await loadEventNames(shop, failed)
  const rows = failed.map((one) => [
    relativeTime(shop, one.at),
    nameEvent(one),
    replayForm(name, one.event - 1),
  ])
  const intro = t(
    'The endpoint rejected these events for three days while accepting others, so they are no longer retried.',
  )
  return html`<section>
    <h2>${t('Failed events')}</h2>
    <p>${intro}</p>
    ${table('list deliveries', [t('Time'), t('Event'), ''], rows)}
  </section>`
}

async function historyHtml(shop: AppContext, webhook: WebhookDetails): Promise<Html> {
  const [failed, deliveries] = await Promise.all([
    failedEventsHtml(shop, webhook),
    deliveriesHtml(shop, webhook.deliveries, (event) => replayForm(webhook.name, event - 1)),
  ])
  return html`${failed}
    <h2>${t('Recent deliveries')}</h2>
    ${deliveries}`
}

function seeSigningSecret(visit: AdminVisit, name: string, secret: string): Response {
  const text = t('Use this signing secret to verify deliveries. Copy it now; it won’t be shown again:')
  return seeSecret(visit, { path: webhookHref(name), text, label: t('Signing secret'), secret })
}

/** Renders a webhook's action buttons and its edit form. */
function actionsHtml({ name, disabled, state }: WebhookDetails, form: Html, isEditing: boolean): Html {
  const href = webhookHref(name)
  const button = (action: string, label: string): Html => buttonForm(`${href}/${action}`, label, 'secondary')
  const typed = { after: 'oldest' }
  const after = field(
    { typed },
    {
      name: 'after',
      label: t('Start after event'),
      lengthMax: 15,
      attributes: html`pattern="\\d+|oldest"`,
      hint: t(
        'An event ID, or “oldest” for all retained events. Pending events are never skipped. Receivers can detect duplicates by event ID.',
      ),
    },
  )
  const warning = t('No more events will be sent, and the signing secret will be permanently deleted.')
  const deleteForm = buttonForm(`${href}/delete`, t('Delete {name}', { name }), '', paragraph(warning))
  const skipWarning = paragraph(t('The events that are pending will not be sent.'))
  const skipForm = buttonForm(`${href}/skip`, t('Skip pending events'), '', skipWarning)
  const isWaiting = state !== null && state.waiting > 0
  return html`<div class="webhook-actions chips nowrap">
      ${isWaiting && disabled === null && buttonForm(`${href}/retry`, t('Retry now'))}
      ${button('test', t('Send test event'))}
      ${disabled === null ? button('off', t('Disable')) : button('on', t('Enable'))}
      ${buttonForm(`${href}/secret`, t('Rotate secret'), 'secondary', hiddenWithKey())}
    </div>
    <div class="box">
      ${disclosure(t('Edit'), form, isEditing)}
      ${disclosure(t('Replay events'), buttonForm(`${href}/replay`, t('Replay'), '', after))}
      ${(isWaiting || state?.hasMore) && disclosure(t('Skip pending events'), skipForm)}
      ${disclosure(t('Delete'), deleteForm)}
    </div>`
}

function detailHtml(shop: AppContext, found: WebhookDetails, content: Content, message: Content): Html {
  const { name, url, disabled } = found
  const resumption = t('Delivery resumes where it stopped when you enable it.')
  const disabledNote =
    disabled === null
      ? ''
      : html`<p>${translateMessage(disabled.why ?? t('Disabled by an owner.'))} ${resumption}</p>`
  return html`${breadcrumb(path, t('Webhooks'))}
    ${pageHead(html`${name} ${smallText(url, 'receiver breakable')}`)} ${message}
    <p>${stateHtml(shop, found)}</p>
    ${disabledNote} ${content}`
}

function nameInput(input: InputTypes): Input<string> {
  const error = new Invalid(t('The name can contain only lowercase letters, numbers and hyphens.'))
  return input
    .text(t('Name'), {
      lengthMax: 40,
      placeholder: t('example|accounting'),
      attributes: html`pattern="[a-z0-9][a-z0-9\\-]*"`,
      hint: t('Lowercase letters, numbers and hyphens.'),
    })
    .refine<string>((name) => (webhookNamePattern.test(name) ? name : error))
}

/**
 * Rethrows an error from saving a webhook. If the URL was refused, the message is prefixed with "this URL
 * can't receive events".
 */
function explainRefusal(error: unknown): never {
  const refusal = isSoukError(error) ? getFieldErrors(error).find((error) => error.path === 'url') : undefined
  if (refusal === undefined) throw error
  throw invalidField('url', atField(t('this URL can’t receive events'), refusal.message))
}

const editor = new Editor({
  route: { path: `${path}/:name`, addPath: path, listPath: path },
  noun: msg('webhook'),
  notices: {
    saved: msg('Saved.'),
    tested: msg('The endpoint accepted the test event.'),
    replayed: msg('Replaying events.'),
    queued: msg('The events will be replayed when you enable the webhook.'),
    retried: msg('Retrying the pending events. Reload this page to see the responses.'),
    idle: msg('No event is pending, so there was nothing to retry.'),
    skipped: msg('Pending events skipped.'),
  },
  load: async ({ shop, context }) => {
    const value = await shop.node.webhooks.find(webhookName(context))
    return value && { value }
  },
  inputs: (input, { shop, stored }) => ({
    key: input.idempotencyKey(),
    name: stored ? input.fixed(stored.value.name) : nameInput(input),
    url: input.text(t('Endpoint URL'), {
      type: 'url',
      lengthMax: 1_000,
      placeholder: 'https://example.com/souk',
    }),
    events: new Input<string[]>({
      format: (events) => toChecked(events, 'event.'),
      parse: (typed) => listChecked(typed, 'event.'),
      render: (form, name) => eventsHtml(shop, form, name),
    }),
  }),
  save: async ({ key, name, ...fields }, { shop, staff, stored }) => {
    const { url, events } = check(webhookBody, fields, 'webhook')
    checkEventFilters(shop, { events }, 'webhook')
    const requestKey = stored ? undefined : toSenderKey(staff, check(keyField, key, 'key'))
    const secret = await shop.node.webhooks
      .save(name, { url, events, isOn: !stored?.value.disabled }, requestKey)
      .catch(explainRefusal)
    return { name, secret }
  },
  next: ({ name, secret }, submit) =>
    secret === null ? `${webhookHref(name)}?done=saved` : seeSigningSecret(submit, name, secret),
  layout: async (fields, { shop, stored, isRejected }): Promise<FormPage> => {
    const button = submitButton(stored ? t('Save') : t('Create webhook'))
    const page = { fields: [Object.values(fields), button], buttons: '' }
    if (stored === null) {
      const webhooks = await shop.node.webhooks.list()
      return {
        ...page,
        title: t('Webhooks'),
        body: (...parts) => listHtml(shop, webhooks, isRejected, ...parts),
      }
    }
    const { value } = stored
    const history = await historyHtml(shop, value)
    const body = (form: Html, message: Content) =>
      detailHtml(shop, value, [actionsHtml(value, form, isRejected), history], message)
    return { ...page, title: value.name, action: webhookHref(value.name), body }
  },
})

/** Sends a test event. Returns the URL of the confirmation, or the page with the reason if it fails. */
async function sendTest(visit: AdminVisit, name: string): Promise<Outcome> {
  const delivery = await visit.shop.node.webhooks.test(name)
  if (isAccepted(delivery)) return `${webhookHref(name)}?done=tested`
  const { status, answer } = delivery
  const failure =
    status === null
      ? t('The test failed: the endpoint did not respond.')
      : t('The test failed: the endpoint responded with status {status}.', { status })
  return await editor.show(visit, alert(html`${failure} ${smallText(answer, 'breakable')}`))
}

async function runAction(visit: AdminVisit): Promise<Outcome> {
  const { shop, context } = visit
  const { webhooks } = shop.node
  const { after = '', key } = await readForm(context)
  const { name, url, events, disabled } = await requireWebhook(shop, webhookName(context))
  const action = context.req.param('action')
  const done = (what: string): string => `${webhookHref(name)}?done=${what}`
  switch (action) {
    case 'test':
      return await sendTest(visit, name)
    case 'retry':
      return done((await webhooks.retry(name)) > 0 ? 'retried' : 'idle')
    case 'skip':
      await webhooks.skipPending(name)
      return done('skipped')
    case 'on':
    case 'off':
      await webhooks.save(name, { url, events, isOn: action === 'on' })
      return done('saved')
    case 'secret': {
      const secret = await webhooks.rotateSecret(
        name,
        toSenderKey(visit.staff, check(keyField.optional(), key, 'key')),
      )
      return seeSigningSecret(visit, name, secret)
    }
    case 'replay':
      if (!/^(\d{1,15}|oldest)$/.test(after)) throw invalidRequest(t('Enter a valid event ID'))
      await webhooks.replay(name, after === 'oldest' ? null : Number(after))
      return done(disabled === null ? 'replayed' : 'queued')
    case 'delete':
      await webhooks.delete(name)
      return `${path}?done=deleted`
    default:
      throw notFound('there is no such webhook')
  }
}

/** The admin pages that manage webhooks and show their deliveries. */
export const webhookPages = [
  ...editor.routes({ read: 'system', write: 'system', isSensitive: true }),
  adminPage('system').post(`${path}/:name/:action`, { isSensitive: true }, (visit) =>
    editor.act(visit, () => runAction(visit)),
  ),
]
