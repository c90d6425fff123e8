import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { check, toSenderKey } from '#http/core/routes/input.ts'
import { readForm } from '#http/core/routes/page.ts'
import { keyField } from '#http/core/routes/request-schemas.ts'
import { seeSecret } from '#http/core/routes/shown-once.ts'
import { breadcrumb, relativeTime, capitalize } from '#http/core/ui/admin-components.ts'
import { pageHead } from '#http/core/ui/admin-lists.ts'
import {
  badge,
  hidden,
  hiddenWithKey,
  paragraph,
  submitButton,
  table,
  textLink,
  itemList,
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
import { deliveriesHtml, readerStateHtml } from '#http/shop/events/deliveries.ts'
import {
  parseFeedCursor,
  feedCursorSchema,
  checkEventFilters,
  listEventSubjects,
} from '#http/shop/events/schemas.ts'
import type { ReaderState } from '#node/shop/events/delivery/delivery.ts'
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

function stateHtml(shop: AppContext, { disabled, state }: Pick<WebhookView, 'disabled' | 'state'>): Html {
  if (disabled !== null)
    return html`${badge(t('disabled'), disabled.why === null ? '' : 'dead')}
    ${tHtml('since {time}', { time: relativeTime(shop, disabled.at) })}`
  return readerStateHtml(shop, state, 'event')
}

function listHtml(shop: AppContext, webhooks: readonly WebhookView[], form: Html, message: Content): Html {
  const rows = webhooks.map((webhook) => [
    textLink(webhookHref(webhook.name), webhook.name),
    html`<span class="receiver breakable">${webhook.url}</span>`,
    stateHtml(shop, webhook),
  ])
  const intro = t(
    'Webhooks send shop events to your integrations, such as payments, shipping, accounting and inventory.',
  )
  return html`<h1>${t('Webhooks')}</h1>
    <p>${intro} ${textLink('/docs', t('API reference'))}</p>
    ${rows.length > 0 && table('list', [t('Name'), 'URL', t('Status')], rows)}
    <details class="box" ${(rows.length === 0 || message !== '') && 'open'}>
      <summary>${t('New webhook')}</summary>
      ${message} ${form}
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

function failedEventsHtml(shop: AppContext, name: string, { givenUp }: ReaderState): Html | '' {
  if (givenUp.length === 0) return ''
  const intro = t(
    'The endpoint rejected these events for three days while accepting others, so they are no longer retried.',
  )
  return html`<section>
    <h2>${t('Failed events')}</h2>
    <p>${intro}</p>
    ${itemList(givenUp.map(({ event, at }) => html`${t('Event {event}', { event })}, ${relativeTime(shop, at)} ${replayForm(name, event - 1)}`))}
  </section>`
}

function seeSigningSecret(visit: AdminVisit, name: string, secret: string): Response {
  const text = t('Use this signing secret to verify deliveries. Copy it now; it won’t be shown again:')
  return seeSecret(visit, { path: webhookHref(name), text, label: t('Signing secret'), secret })
}

/** Renders a webhook's action buttons and its edit form. */
function actionsHtml({ name, disabled }: WebhookDetails, form: Html, isEditing: boolean): Html {
  const href = webhookHref(name)
  const button = (action: string, label: string): Html => buttonForm(`${href}/${action}`, label, 'secondary')
  const state = { typed: { after: 'oldest' } }
  const after = field(state, {
    name: 'after',
    label: t('Start after event'),
    lengthMax: 15,
    attributes: html`pattern="\\d+|oldest|latest"`,
    hint: t(
      'An event ID, “oldest” for all retained events, or “latest” to skip pending events. Receivers can detect duplicates by event ID.',
    ),
  })
  const warning = t('No more events will be sent, and the signing secret will be permanently deleted.')
  const deleteForm = buttonForm(`${href}/delete`, t('Delete {name}', { name }), '', paragraph(warning))
  return html`<div class="webhook-actions chips nowrap">
      ${button('test', t('Send test event'))}
      ${disabled === null ? button('off', t('Disable')) : button('on', t('Enable'))}
      ${buttonForm(`${href}/secret`, t('Rotate secret'), 'secondary', hiddenWithKey())}
    </div>
    <div class="box">
      ${disclosure(t('Edit'), form, isEditing)}
      ${disclosure(t('Replay events'), buttonForm(`${href}/replay`, t('Replay'), '', after))}
      ${disclosure(t('Delete'), deleteForm)}
    </div>`
}

function detailHtml(shop: AppContext, found: WebhookDetails, actions: Html, message: Content): Html {
  const { name, url, disabled, state, deliveries } = found
  const resumption = t('Delivery resumes where it stopped when you enable it.')
  const disabledNote =
    disabled === null
      ? ''
      : html`<p>${translateMessage(disabled.why ?? t('Disabled by an owner.'))} ${resumption}</p>`
  return html`${breadcrumb(path, t('Webhooks'))}
    ${pageHead(html`${name} ${smallText(url, 'receiver breakable')}`)} ${message}
    <p>${stateHtml(shop, found)}</p>
    ${disabledNote} ${actions} ${state && failedEventsHtml(shop, name, state)}
    <h2>${t('Recent deliveries')}</h2>
    ${deliveriesHtml(shop, deliveries, (event) => replayForm(name, event - 1))}`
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
    tested: msg('Test event sent. See the response below.'),
    replayed: msg('Replaying events.'),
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
      return { ...page, title: t('Webhooks'), body: (...parts) => listHtml(shop, webhooks, ...parts) }
    }
    const { value } = stored
    const body = (form: Html, message: Content) =>
      detailHtml(shop, value, actionsHtml(value, form, isRejected), message)
    return { ...page, title: value.name, action: webhookHref(value.name), body }
  },
})

async function runAction(visit: AdminVisit): Promise<Outcome> {
  const { shop, context } = visit
  const { webhooks } = shop.node
  const { after = '', key } = await readForm(context)
  const { name, url, events } = await requireWebhook(shop, webhookName(context))
  const action = context.req.param('action')
  const done = (what: string): string => `${webhookHref(name)}?done=${what}`
  switch (action) {
    case 'test':
      await webhooks.test(name)
      return done('tested')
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
      if (!feedCursorSchema.safeParse(after).success) throw invalidRequest(t('Enter a valid event ID'))
      await webhooks.replay(name, parseFeedCursor(after))
      return done('replayed')
    case 'delete':
      await webhooks.delete(name)
      return path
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
