import { html } from 'hono/html'
import { roles } from '#http/core/auth/roles.ts'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { adminPage } from '#http/core/routes/admin-page.ts'
import { check, pathParameter } from '#http/core/routes/input.ts'
import { keyField } from '#http/core/routes/request-schemas.ts'
import { seeSecret } from '#http/core/routes/shown-once.ts'
import { breadcrumb, relativeTime } from '#http/core/ui/admin-components.ts'
import { listTable, pageHead } from '#http/core/ui/admin-lists.ts'
import { badge, submitButton, textLink, warningNotice } from '#http/core/ui/components.ts'
import { Editor } from '#http/core/ui/forms/editor.ts'
import { section, untitledSection, type Content } from '#http/core/ui/forms/fields.ts'
import { confirmButton, confirmDeletion } from '#http/core/ui/forms/form-page.ts'
import { getAdminLanguage, msg, t, tHtml, tLink } from '#http/core/ui/i18n/admin.ts'
import { toLastInstant } from '#http/core/ui/i18n/days.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import type { ApiKey, PutKeyResult } from '#node/shop/staff/api-key.ts'
import { dayMs } from '#util/durations.ts'
import { isOrphaned, parseNewName, putKey } from './actions.ts'
import { dependentsNotice } from './dependents.ts'
import { nameRole, toRoleChoices } from './role-texts.ts'

const path = '/admin/keys'

function keyHref({ name }: Pick<ApiKey, 'name'>): string {
  return `${path}/${encodeURIComponent(name)}`
}

/**
 * Returns the last day (UTC) on which the key is valid. For an expiry at midnight, that is the day before.
 */
function lastValidDay(ends: string): string {
  return toLastInstant(ends).slice(0, 10)
}

function dayText(iso: string): string {
  return new Date(iso).toLocaleDateString(getAdminLanguage(), { dateStyle: 'medium', timeZone: 'UTC' })
}

function expiryText({ apiKeys }: AppContext, key: ApiKey): Html | string {
  if (key.ends === null) return t('never')
  const day = html`<time datetime="${key.ends}" title="${key.ends}">${dayText(lastValidDay(key.ends))}</time>`
  return apiKeys.isExpired(key)
    ? html`<span class="error">${tHtml('expired {day}', { day })}</span>`
    : tHtml('after {day}', { day })
}

function lastUseText({ apiKeys }: AppContext, key: ApiKey): string {
  const used = apiKeys.lastUsed(key)
  if (used === null) return t('never')
  return used === apiKeys.today() ? t('today') : dayText(used)
}

function creatorHtml(shop: AppContext, key: ApiKey): Html {
  const text = tHtml('created by {name}, {time}', { name: key.by, time: relativeTime(shop, key.createdAt) })
  const warning = html`<small class="error"
    >${t('{name} is no longer an owner, but may still know this key. Replace it.', { name: key.by })}</small
  >`
  return html`<small>${text}</small> ${isOrphaned(shop, key) && warning}`
}

/** Shows a new API key's secret. The secret is not stored, so it cannot be shown again later. */
function seeNewKey(request: AppRequest, { key: { name }, secret }: PutKeyResult): Response {
  const text = t('Created an API key for {name}. Copy it now; it won’t be shown again.', { name })
  return seeSecret(request, { path, text, label: t('API key for {name}', { name }), secret: secret ?? '' })
}

function listHtml(shop: AppContext, form: Html, message: Content): Html {
  const suspended = new Set(shop.people.listSuspendedKeys().map(({ name }) => name))
  const notice = tLink(
    'The shop was restored. The suspended keys work again when you <a>confirm the staff and the API keys</a>.',
    '/admin/staff',
  )
  const rows = shop.apiKeys
    .list()
    .toSorted((one, other) => one.name.localeCompare(other.name, 'en'))
    .map((key) => [
      html`${textLink(keyHref(key), key.name)}
      ${suspended.has(key.name) && badge(t('Suspended'))}${creatorHtml(shop, key)}`,
      nameRole(key.role),
      lastUseText(shop, key),
      expiryText(shop, key),
    ])
  const heads = [t('Name'), t('Role'), t('Last used'), t('Expires')]
  return html`<h1>${t('API keys')}</h1>
    ${message} ${suspended.size > 0 && warningNotice(notice)}
    <div class="columns">
      <section>${listTable('list', heads, rows, t('No API keys yet.'))}</section>
      ${section(t('New key'), form)}
    </div>
    <p>${tHtml('Send the key with every request to the {api}:', { api: textLink('/docs', 'API') })}</p>
    <pre><code>curl -H "Authorization: Bearer $KEY" ${shop.adminUrl}/api/admin/orders</code></pre>`
}

function keyHtml(shop: AppContext, key: ApiKey, form: Html, message: Content): Html {
  const { name } = key
  const revokeButton = confirmDeletion(
    `${keyHref(key)}/revoke`,
    [t('Revoke key'), t('Yes, revoke key')],
    t('The key stops working within a second. {name} will need a new one.', { name }),
  )
  const adoptButton = confirmButton(
    `${keyHref(key)}/adopt`,
    [t('Take over key'), t('Yes, take over key')],
    t('The key then counts as created by you. Whoever knows its secret can still use it.'),
  )
  return html`${breadcrumb(path, t('API keys'))}
  ${pageHead(html`${name} ${creatorHtml(shop, key)}`, revokeButton)} ${message}
  ${dependentsNotice(shop, { kind: 'key', id: key.id })} ${untitledSection(form)}
  ${key.byPerson === undefined && key.grantedBy === undefined ? '' : adoptButton}`
}

const editor = new Editor({
  route: { path: `${path}/:name`, addPath: path, listPath: path },
  noun: msg('API key'),
  notices: { deleted: msg('API key revoked.') },
  load: ({ shop, context }) => {
    const value = shop.apiKeys.list().find(({ name }) => name === context.req.param('name'))
    return value === undefined ? null : { value }
  },
  initial: () => ({ value: { role: 'reader' } }),
  inputs: (input, { stored }) => ({
    key: input.idempotencyKey(),
    name: stored
      ? input.fixed(stored.value.name)
      : input.text(t('Name of the integration'), {
          lengthMax: 60,
          hint: t('Shown in the change history.'),
        }),
    // Offer the role `owner` only if the key already has it. New keys use `operator`, which has the same
    // permissions.
    role: input.radios(
      t('Role'),
      toRoleChoices(roles.toReversed().filter((role) => role !== 'owner' || role === stored?.value.role)),
    ),
    ends: input
      .day(t('Valid through'), { marker: t('(UTC). Leave empty for no expiration.') })
      .convert((last) => new Date(Date.parse(last) + dayMs).toISOString(), lastValidDay)
      .optional(),
  }),
  save: ({ key, ...fields }, submit) => {
    if (submit.stored) return putKey(submit, fields)
    const name = parseNewName(fields.name)
    return putKey(
      submit,
      { ...fields, name },
      {
        requestKey: check(keyField, key, 'key'),
        isNew: true,
      },
    )
  },
  next: (result, submit) => (submit.stored ? path : seeNewKey(submit, result)),
  remove: ({ shop, context }) => shop.apiKeys.revoke(pathParameter(context, 'name')),
  layout: (fields, { shop, stored }) => ({
    title: stored ? t('API key for {name}', { name: stored.value.name }) : t('API keys'),
    fields: [Object.values(fields), submitButton(stored ? t('Save') : t('Create key'))],
    buttons: '',
    body: (...parts) => (stored ? keyHtml(shop, stored.value, ...parts) : listHtml(shop, ...parts)),
  }),
})

/** The admin pages on which owners create, edit and revoke API keys. */
export const keyPages = [
  ...editor.routes({ read: 'system', write: 'system', isSensitive: true }),
  adminPage('system').post(`${path}/:name/revoke`, { isSensitive: true }, editor.remove),
  adminPage('system').post(`${path}/:name/adopt`, { isSensitive: true }, (visit) =>
    editor.act(visit, async () => {
      await visit.shop.apiKeys.adopt(pathParameter(visit.context, 'name'), visit.staff)
      return path
    }),
  ),
]
