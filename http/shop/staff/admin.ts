import { html } from 'hono/html'
import { dayMs } from '../../../node/util/durations.ts'
import type { ApiKey, PutKeyResult } from '../../core/auth/api-keys.ts'
import { roles, type Role } from '../../core/auth/roles.ts'
import type { AppContext } from '../../core/context.ts'
import { adminPage } from '../../core/routes/admin-page.ts'
import { check } from '../../core/routes/input.ts'
import { keyField } from '../../core/routes/request-schemas.ts'
import { breadcrumb, relativeTime } from '../../core/ui/admin-components.ts'
import { listTable } from '../../core/ui/admin-lists.ts'
import { Editor } from '../../core/ui/forms/editor.ts'
import type { Content } from '../../core/ui/forms/fields.ts'
import { confirmButton } from '../../core/ui/forms/form-page.ts'
import type { Html, View } from '../../core/ui/layouts/layout.ts'
import { parseNewKeyName } from './actions.ts'

const path = '/admin/keys'

const roleDescriptions: { readonly [role in Role]: string } = {
  operator: 'full access, including the cluster and API keys',
  catalog: 'manages products, stock and discounts, but not settings',
  orders: 'manages orders and carts; can view products',
  reader: 'read-only access to products and orders',
}

function keyHref({ name }: Pick<ApiKey, 'name'>): string {
  return `${path}/${encodeURIComponent(name)}`
}

/** Returns the last day (UTC) on which the key is valid. For an expiry at midnight, that is the day before. */
function lastValidDay(ends: string): string {
  return new Date(Date.parse(ends) - 1).toISOString().slice(0, 10)
}

function dayText(iso: string): string {
  return new Date(iso).toLocaleDateString('en', { dateStyle: 'medium', timeZone: 'UTC' })
}

function expiryText({ apiKeys }: AppContext, key: ApiKey): Html | string {
  if (key.ends === null) return 'never'
  const text = html`<time datetime="${key.ends}" title="${key.ends}"
    >${dayText(lastValidDay(key.ends))}</time
  >`
  return apiKeys.isExpired(key) ? html`<span class="error">expired ${text}</span>` : html`after ${text}`
}

function lastUseText({ apiKeys }: AppContext, key: ApiKey): string {
  const used = apiKeys.lastUsed(key)
  if (used === null) return 'never'
  return used === apiKeys.today() ? 'today' : dayText(used)
}

/** Renders a new API key's secret. The secret is not stored, so it cannot be shown again later. */
function newKeyNotice({ key: { name }, secret }: PutKeyResult): Html {
  return html`<div class="notice done" role="status">
    <p>Created an API key for <strong>${name}</strong>. Copy it now; it won’t be shown again.</p>
    <input type="text" class="secret" value="${secret ?? ''}" readonly aria-label="API key for ${name}" />
  </div>`
}

function listHtml(shop: AppContext, form: Html, message: Content): Html {
  const rows = shop.apiKeys
    .list()
    .toSorted((one, other) => one.name.localeCompare(other.name, 'en'))
    .map((key) => [
      html`<a href="${keyHref(key)}">${key.name}</a
        ><small>by ${key.by}, ${relativeTime(shop, key.createdAt)}</small>`,
      key.role,
      lastUseText(shop, key),
      expiryText(shop, key),
    ])
  const heads = ['Name', 'Role', 'Last used', 'Expires']
  return html`<h1>API keys</h1>
    ${message}
    <div class="columns">
      <section>${listTable('list', heads, rows, 'No API keys yet.')}</section>
      <section class="box">
        <h2>New key</h2>
        ${form}
      </section>
    </div>`
}

function keyHtml(shop: AppContext, key: ApiKey, form: Html, message: Content): Html {
  const { name, by, createdAt } = key
  return html`${breadcrumb(path, 'API keys')}
    <header class="page-head">
      <h1>${name} <small>created by ${by}, ${relativeTime(shop, createdAt)}</small></h1>
      ${confirmButton(`${keyHref(key)}/revoke`, ['Revoke key', 'Yes, revoke key'], `The key stops working within a second. ${name} will need a new one.`)}
    </header>
    ${message}
    <section class="box">${form}</section>`
}

const roleChoices = roles
  .toReversed()
  .map((role) => [role, html`<strong>${role}</strong>`, roleDescriptions[role]] as const)

const editor = new Editor({
  route: { path: `${path}/:name`, addPath: path, listPath: path, donePath: path },
  noun: 'API key',
  load: ({ shop, context }) => {
    const value = shop.apiKeys.list().find(({ name }) => name === context.req.param('name'))
    return value === undefined ? null : { value }
  },
  initial: () => ({ value: { role: 'reader' } }),
  inputs: (input, { stored }) => ({
    key: input.idempotencyKey(),
    name: stored
      ? input.fixed(stored.value.name)
      : input.text('Name of the person or integration', {
          lengthMax: 60,
          hint: 'Shown in the change history.',
        }),
    role: input.radios('Role', roleChoices),
    ends: input
      .day('Valid through', { marker: '(UTC). Leave empty for no expiration.' })
      .convert((last) => new Date(Date.parse(last) + dayMs).toISOString(), lastValidDay)
      .optional(),
  }),
  save: ({ key, ...fields }, { shop, staff, stored }) => {
    if (stored) return shop.apiKeys.put(fields, staff)
    const name = parseNewKeyName(fields.name)
    return shop.apiKeys.put({ ...fields, name }, staff, {
      requestKey: check(keyField, key, 'key'),
      isNew: true,
    })
  },
  next: (result, submit): string | Promise<View> =>
    submit.stored ? path : editor.show(submit, newKeyNotice(result)),
  remove: ({ shop, context }) => shop.apiKeys.revoke(context.req.param('name') ?? ''),
  layout: (fields, { shop, stored }) => ({
    title: stored ? `API key for ${stored.value.name}` : 'API keys',
    fields: [Object.values(fields), html`<button>${stored ? 'Save' : 'Create key'}</button>`],
    buttons: '',
    body: (...parts) => (stored ? keyHtml(shop, stored.value, ...parts) : listHtml(shop, ...parts)),
  }),
})

/** The admin pages on which operators create, edit and revoke API keys. */
export const keyPages = [
  ...editor.routes({ read: 'system', write: 'system' }),
  adminPage('system').post(`${path}/:name/revoke`, editor.remove),
]
