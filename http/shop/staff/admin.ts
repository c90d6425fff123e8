import { randomUUID } from 'node:crypto'
import { html, raw } from 'hono/html'
import { z } from 'zod'
import { dayMs } from '../../../node/util/durations.ts'
import { SoukError } from '../../../node/util/errors.ts'
import type { ApiKey, PutKeyResult } from '../../core/auth/api-keys.ts'
import { roles, type Role } from '../../core/auth/roles.ts'
import type { AppContext } from '../../core/context.ts'
import { adminPage, type AdminVisit } from '../../core/routes/admin-page.ts'
import { check } from '../../core/routes/input.ts'
import { readForm, seeOther } from '../../core/routes/page.ts'
import { keyField } from '../../core/routes/request-schemas.ts'
import { breadcrumb, renderWithError, relativeTime } from '../../core/ui/admin-components.ts'
import { alert, hidden, table } from '../../core/ui/components.ts'
import type { FormValues } from '../../core/ui/forms/fields.ts'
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
function lastValidDay({ ends }: ApiKey): string {
  return ends === null ? '' : new Date(Date.parse(ends) - 1).toISOString().slice(0, 10)
}

function dayText(iso: string): string {
  return new Date(iso).toLocaleDateString('en', { dateStyle: 'medium', timeZone: 'UTC' })
}

function expiryText({ apiKeys }: AppContext, key: ApiKey): Html | string {
  if (key.ends === null) return 'never'
  const text = html`<time datetime="${key.ends}" title="${key.ends}">${dayText(lastValidDay(key))}</time>`
  return apiKeys.isExpired(key) ? html`<span class="error">expired ${text}</span>` : html`after ${text}`
}

function lastUseText({ apiKeys }: AppContext, key: ApiKey): string {
  const used = apiKeys.lastUsed(key)
  if (used === null) return 'never'
  return used === apiKeys.today() ? 'today' : dayText(used)
}

function roleFields({ role = 'reader', ends = '' }: FormValues): Html {
  return html`<fieldset class="roles">
      <legend>Role</legend>
      ${roles.toReversed().map(
        (name) =>
          html`<label>
            <input type="radio" name="role" value="${name}" ${raw(name === role ? 'checked' : '')} />
            <span><strong>${name}</strong> <small>${roleDescriptions[name]}</small></span>
          </label>`,
      )}
    </fieldset>
    <label
      >Valid through <small>(UTC). Leave empty for no expiration.</small>
      <input type="date" name="ends" value="${ends}"
    /></label>`
}

/** Renders a new API key's secret. The secret is not stored, so it cannot be shown again later. */
function newKeyNotice({ key: { name }, secret }: PutKeyResult): Html {
  return html`<div class="notice done" role="status">
    <p>Created an API key for <strong>${name}</strong>. Copy it now; it won’t be shown again.</p>
    <input type="text" class="secret" value="${secret ?? ''}" readonly aria-label="API key for ${name}" />
  </div>`
}

function keysView(shop: AppContext, message: Html | '' = '', typed: FormValues = {}): View {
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
  const body = html`<h1>API keys</h1>
    ${message}
    <div class="columns">
      <section>
        ${rows.length === 0 ? html`<p class="empty-state">No API keys yet.</p>` : table('list', heads, rows)}
      </section>
      <section class="box">
        <h2>New key</h2>
        <form method="post" action="${path}">
          ${hidden({ key: typed['key'] ?? randomUUID() })}
          <label
            >Name of the person or integration
            <input name="name" value="${typed['name'] ?? ''}" maxlength="60" required autocomplete="off" />
            <small>Shown in the change history.</small>
          </label>
          ${roleFields(typed)}
          <button>Create key</button>
        </form>
      </section>
    </div>`
  return { title: 'API keys', body }
}

function keyView(shop: AppContext, key: ApiKey, message: string | null = null, typed?: FormValues): View {
  const { name, role, by, createdAt } = key
  const body = html`${breadcrumb(path, 'API keys')}
    <header class="page-head">
      <h1>${name} <small>created by ${by}, ${relativeTime(shop, createdAt)}</small></h1>
      <div class="toolbar">
        <details class="import">
          <summary role="button" class="secondary outline">Revoke key</summary>
          <form method="post" action="${keyHref(key)}/revoke">
            <p>The key stops working within a second. ${name} will need a new one.</p>
            <button class="secondary">Yes, revoke key</button>
          </form>
        </details>
      </div>
    </header>
    ${alert(message)}
    <section class="box">
      <form method="post" action="${keyHref(key)}">
        ${roleFields(typed ?? { role, ends: lastValidDay(key) })}
        <button>Save</button>
      </form>
    </section>`
  return { title: `API key for ${name}`, body }
}

const keyFormSchema = z.object({
  role: z.enum(roles),
  ends: z
    .union([z.literal(''), z.iso.date()])
    .default('')
    .transform((last) => (last === '' ? null : new Date(Date.parse(last) + dayMs).toISOString())),
})

function requireKey({ shop, context }: AdminVisit): ApiKey {
  const name = context.req.param('name')
  const key = shop.apiKeys.list().find((one) => one.name === name)
  if (key === undefined) throw new SoukError('not-found', 'there is no API key with this name')
  return key
}

async function create({ shop, context, staff }: AdminVisit): Promise<View> {
  const form = await readForm(context)
  try {
    const name = parseNewKeyName(form['name'])
    const created = await shop.apiKeys.put({ name, ...check(keyFormSchema, form, 'form') }, staff, {
      requestKey: check(keyField, form['key'], 'key'),
      isNew: true,
    })
    return keysView(shop, newKeyNotice(created))
  } catch (error) {
    return renderWithError(error, (reason) => keysView(shop, alert(reason), form))
  }
}

async function save(visit: AdminVisit): Promise<View | Response> {
  const { shop, context, staff } = visit
  const key = requireKey(visit)
  const form = await readForm(context)
  try {
    await shop.apiKeys.put({ name: key.name, ...check(keyFormSchema, form, 'form') }, staff)
    return seeOther(shop, path)
  } catch (error) {
    return renderWithError(error, (reason) => keyView(shop, key, reason, form))
  }
}

/** The admin pages on which operators create, edit and revoke API keys. */
export const keyPages = [
  adminPage('system').get(path, ({ shop }) => keysView(shop)),
  adminPage('system').post(path, create),
  adminPage('system').get(`${path}/:name`, (visit) => keyView(visit.shop, requireKey(visit))),
  adminPage('system').post(`${path}/:name`, save),
  adminPage('system').post(`${path}/:name/revoke`, async ({ shop, context }) => {
    await shop.apiKeys.revoke(context.req.param('name') ?? '')
    return seeOther(shop, path)
  }),
]
