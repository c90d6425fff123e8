/** Where operators make, change and revoke the keys of people and programs. */
import { randomUUID } from 'node:crypto'
import { html, raw } from 'hono/html'
import { z } from 'zod'
import { Fault } from '../../../node/kit/faults.ts'
import type { Key, Made } from '../../guard/keys.ts'
import { roles } from '../../guard/staff.ts'
import type { Role } from '../../guard/staff.ts'
import { check } from '../../kit/input.ts'
import { keyField } from '../../kit/schemas.ts'
import type { Html, View } from '../../page/layout.ts'
import type { Page } from '../../page/pages.ts'
import { readForm, seeOther } from '../../page/pages.ts'
import { alert, hidden, table } from '../../page/parts.ts'
import type { Shop } from '../../shop.ts'
import type { OfficeVisit } from '../guard.ts'
import { office } from '../guard.ts'
import { refused, when } from '../parts.ts'
import { newKeyName } from './routes.ts'

const path = '/admin/keys'
const dayMs = 86_400_000

const allows: { readonly [role in Role]: string } = {
  operator: 'everything, also servers and keys',
  catalog: 'products, imports, and how the shop looks',
  orders: 'orders and carts; looks at products',
  reader: 'looks at products and orders, and changes nothing',
}

type Typed = {
  readonly name?: string
  readonly role?: string
  readonly ends?: string
  /** Of a new key. */
  readonly key?: string
}

function hrefOf({ name }: Pick<Key, 'name'>): string {
  return `${path}/${encodeURIComponent(name)}`
}

/** A key that ends at midnight counts on the day before. */
function lastDayOf({ ends }: Key): string {
  return ends === null ? '' : new Date(Date.parse(ends) - 1).toISOString().slice(0, 10)
}

const day = new Intl.DateTimeFormat('en', { dateStyle: 'medium', timeZone: 'UTC' })

function dayText(iso: string): string {
  return day.format(new Date(iso))
}

function endText({ keys }: Shop, key: Key): Html | string {
  if (key.ends === null) return 'never'
  const text = html`<time datetime="${key.ends}" title="${key.ends}">${dayText(lastDayOf(key))}</time>`
  return keys.isOver(key) ? html`<span class="wrong">ended ${text}</span>` : html`after ${text}`
}

function usedText({ keys }: Shop, key: Key): string {
  const used = keys.lastUsed(key)
  if (used === null) return 'never'
  return used === keys.today() ? 'today' : dayText(used)
}

function roleFields({ role = 'reader', ends = '' }: Typed): Html {
  return html`<fieldset class="roles">
      <legend>Permissions</legend>
      ${roles.toReversed().map(
        (name) =>
          html`<label>
            <input type="radio" name="role" value="${name}" ${raw(name === role ? 'checked' : '')} />
            <span><strong>${name}</strong> <small>${allows[name]}</small></span>
          </label>`,
      )}
    </fieldset>
    <label
      >Last day <small>in UTC; empty: until you revoke it</small>
      <input type="date" name="ends" value="${ends}"
    /></label>`
}

/** The one time that anybody sees the key. */
function madeHtml({ key: { name }, secret }: Made): Html {
  return html`<div class="notice done" role="status">
    <p><strong>${name}</strong> has a key now. Copy it: nobody can show it to you later.</p>
    <input type="text" class="secret" value="${secret ?? ''}" readonly aria-label="The key of ${name}" />
  </div>`
}

function keysView(shop: Shop, message: Html | '' = '', typed: Typed = {}): View {
  const rows = shop.keys
    .list()
    .toSorted((one, other) => one.name.localeCompare(other.name, 'en'))
    .map((key) => [
      html`<a href="${hrefOf(key)}">${key.name}</a><small>by ${key.by}, ${when(shop, key.createdAt)}</small>`,
      key.role,
      usedText(shop, key),
      endText(shop, key),
    ])
  const body = html`<h1>Keys</h1>
    ${message}
    <div class="columns">
      <section>
        ${
          rows.length === 0
            ? html`<p class="nothing">Nobody has a key of their own yet.</p>`
            : table('list', ['Name', 'Role', 'Last used', 'Ends'], rows)
        }
      </section>
      <section class="box">
        <h2>New key</h2>
        <form method="post" action="${path}">
          ${hidden({ key: typed.key ?? randomUUID() })}
          <label
            >Name of the person or program
            <input name="name" value="${typed.name ?? ''}" maxlength="60" required autocomplete="off" />
            <small>The history of each change shows it.</small>
          </label>
          ${roleFields(typed)}
          <button>Make the key</button>
        </form>
      </section>
    </div>`
  return { title: 'Keys', body }
}

function keyView(shop: Shop, key: Key, message: string | null = null, typed?: Typed): View {
  const { name, role, by, createdAt } = key
  const body = html`<nav class="crumbs" aria-label="breadcrumb"><a href="${path}">Keys</a></nav>
    <header class="page-head">
      <h1>${name} <small>made by ${by}, ${when(shop, createdAt)}</small></h1>
      <div class="toolbar">
        <details class="import">
          <summary role="button" class="secondary outline">Revoke the key</summary>
          <form method="post" action="${hrefOf(key)}/revoke">
            <p>Within a second no server takes it any more. ${name} needs a new key then.</p>
            <button class="secondary">Yes, revoke it</button>
          </form>
        </details>
      </div>
    </header>
    ${alert(message)}
    <section class="box">
      <form method="post" action="${hrefOf(key)}">
        ${roleFields(typed ?? { role, ends: lastDayOf(key) })}
        <button>Save</button>
      </form>
    </section>`
  return { title: `Key of ${name}`, body }
}

const wishSchema = z.object({
  role: z.enum(roles),
  ends: z
    .union([z.literal(''), z.iso.date()])
    .default('')
    .transform((last) => (last === '' ? null : new Date(Date.parse(last) + dayMs).toISOString())),
})

function keyOf({ shop, context }: OfficeVisit): Key {
  const name = context.req.param('name')
  const key = shop.keys.list().find((one) => one.name === name)
  if (key === undefined) throw new Fault('not-found', 'nobody of this name has a key')
  return key
}

async function make({ shop, context, staff }: OfficeVisit): Promise<View> {
  const form = await readForm(context)
  try {
    const name = newKeyName(form['name'])
    const made = await shop.keys.put({ name, ...check(wishSchema, form, 'form') }, staff, {
      requestKey: check(keyField, form['key'], 'key'),
      isNew: true,
    })
    return keysView(shop, madeHtml(made))
  } catch (error) {
    return refused(error, (reason) => keysView(shop, alert(reason), form))
  }
}

async function save(visit: OfficeVisit): Promise<View | Response> {
  const { shop, context, staff } = visit
  const key = keyOf(visit)
  const form = await readForm(context)
  try {
    await shop.keys.put({ name: key.name, ...check(wishSchema, form, 'form') }, staff)
    return seeOther(shop, path)
  } catch (error) {
    return refused(error, (reason) => keyView(shop, key, reason, form))
  }
}

export const keyPages: readonly Page[] = [
  office.get(path, ({ shop }) => keysView(shop)),
  office.post(path, make),
  office.get(`${path}/:name`, (visit) => keyView(visit.shop, keyOf(visit))),
  office.post(`${path}/:name`, save),
  office.post(`${path}/:name/revoke`, async ({ shop, context }) => {
    await shop.keys.revoke(context.req.param('name') ?? '')
    return seeOther(shop, path)
  }),
]
