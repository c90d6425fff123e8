/** The merchant's own pages: as shoppers read them, and the form that makes them. */
import { isDeepStrictEqual } from 'node:util'
import type { Context } from 'hono'
import { html } from 'hono/html'
import { z } from '@hono/zod-openapi'
import { Fault, isFault } from '../../node/kit/faults.ts'
import { administrator } from '../endpoint.ts'
import type { Endpoint } from '../endpoint.ts'
import { check } from '../kit/input.ts'
import { productFormSizeBytesMax } from '../kit/limits.ts'
import { problemKinds } from '../kit/problems.ts'
import type { OfficeVisit } from '../office/guard.ts'
import { office } from '../office/guard.ts'
import { handleOf } from '../office/products/draft.ts'
import { descriptionOf } from '../office/products/plain-text.ts'
import { safeDescription } from '../page/format.ts'
import type { Html, View } from '../page/layout.ts'
import type { Page } from '../page/pages.ts'
import { readForm, seeOther, visitors } from '../page/pages.ts'
import { alert, hidden, table } from '../page/parts.ts'
import { plainText } from '../page/search-engines.ts'
import type { Shop } from '../shop.ts'
import { brandSizeBytesMax } from './brand.ts'
import { ownPageHref, ownPages, ownPagesMax, ownPagesSchema, titleLengthMax } from './own-page.ts'
import type { OwnPage } from './own-page.ts'

const document = z
  .strictObject({
    pages: ownPagesSchema,
    revision: z
      .int()
      .min(0)
      .openapi({ description: 'The one that was read last; 0 when nobody has set any' }),
  })
  .openapi('OwnPages')

export const ownPageRoutes: readonly Endpoint[] = [
  administrator.get('/api/admin/pages', {
    summary: 'The merchant’s own pages, such as an imprint',
    answers: { 200: document },
    handler: ({ shop }) => {
      const { value, revision } = shop.replica.preferences.read(ownPages)
      return shop.answers.json({ pages: value, revision })
    },
  }),
  administrator.put('/api/admin/pages', {
    summary: 'Replaces them all. They stand in the footer in this order',
    body: document,
    bodySizeBytesMax: brandSizeBytesMax,
    answers: { 200: document },
    problems: ['precondition-failed', 'conflict', 'no-primary', 'outcome-unknown'],
    handler: async ({ shop, body: { pages, revision } }) =>
      shop.answers.json({
        pages,
        revision: await shop.replica.preferences.write(ownPages, pages, revision),
      }),
  }),
]

const listPath = '/admin/pages'

type Asked = { readonly shop: Shop; readonly context: Context }

function pageIn({ shop, context }: Asked): OwnPage | null {
  return shop.look.pages.find(({ name }) => name === context.req.param('name')) ?? null
}

/** Fault `not-found`. */
function pageAt(asked: Asked): OwnPage {
  const found = pageIn(asked)
  if (found === null) throw new Fault('not-found', 'there is no such page')
  return found
}

function ownPageView(page: OwnPage): View {
  const body = html`<section class="own-page">
    <h1>${page.title}</h1>
    ${safeDescription(page.text)}
  </section>`
  return { title: page.title, canonical: ownPageHref(page), description: plainText(page.text), body }
}

type Typed = { readonly title: string; readonly text: string; readonly revision: number }

/** `name` is null for a new page. */
function pageForm(name: string | null, { title, text, revision }: Typed): Html {
  const remove = html`<details class="ask">
    <summary role="button" class="secondary outline">Delete</summary>
    <p>Its address will lead nowhere.</p>
    <button class="secondary" name="remove" value="true" formnovalidate>Yes, delete it</button>
  </details>`
  return html`<form
    method="post"
    action="${name === null ? listPath : `${listPath}/${encodeURIComponent(name)}`}"
  >
    ${hidden({ revision: String(revision) })}
    <label for="title">Title</label>
    <input id="title" name="title" value="${title}" required maxlength="${titleLengthMax}" />
    <div class="field">
      <label for="text">Text</label>
      <textarea id="text" name="text" rows="12" class="rich" aria-describedby="help-text">
${`\n${text}`}</textarea>
      <small id="help-text"
        >Plain text: an empty line begins a paragraph, lines with - make a list, **bold**. Or HTML.</small
      >
    </div>
    <div class="toolbar"><button>Save</button> ${name === null ? '' : remove}</div>
  </form>`
}

function editView(page: OwnPage, typed: Typed, message: Html | string | null = null): View {
  const body = html`<a href="${listPath}">Your pages</a>
    <header class="page-head">
      <h1>${page.title}</h1>
      <a href="${ownPageHref(page)}">See it in the shop</a>
    </header>
    ${alert(message)} ${pageForm(page.name, typed)}`
  return { title: page.title, body }
}

function listView(shop: Shop, typed: Typed, message: Html | string | null = null, isSaved = false): View {
  const { pages } = shop.look
  const rows = pages.map((page) => [
    html`<a href="${listPath}/${encodeURIComponent(page.name)}">${page.title}</a>`,
    html`<a href="${ownPageHref(page)}">${ownPageHref(page)}</a>`,
  ])
  const body = html`<a href="/admin/shop">Your shop</a>
    <h1>Your pages</h1>
    <p>
      Tell shoppers the essentials before they buy: shipping and returns, your imprint, how you treat their
      data. The footer of the shop leads to each.
    </p>
    ${alert(message)}
    ${isSaved ? html`<p class="notice" role="status">Saved. The footer shows it now.</p>` : ''}
    ${rows.length === 0 ? '' : table('list', ['Page', 'Address'], rows)}
    ${
      pages.length < ownPagesMax
        ? html`<h2>A new page</h2>
            ${pageForm(null, typed)}`
        : ''
    }`
  return { title: 'Your pages', body }
}

/** The pages as they will be. `name` is null for a new page, which gets its address from its title. */
function changed(
  pages: readonly OwnPage[],
  name: string | null,
  fields: { [name: string]: string },
): OwnPage[] {
  if (fields['remove'] === 'true') return pages.filter((page) => page.name !== name)
  const { title = '', text = '' } = fields
  const written = { title: title.trim(), text: descriptionOf(text) }
  const own = { name: name ?? handleOf(title), ...written }
  // The form of a new page comes again when its answer was lost.
  if (name === null && pages.some((page) => isDeepStrictEqual(page, own))) return [...pages]
  const next = name === null ? [...pages, own] : pages.map((page) => (page.name === name ? own : page))
  return check(ownPagesSchema, next, 'pages')
}

function refusalText({ code, message }: Fault): Html | string {
  return code === 'precondition-failed'
    ? html`Somebody else has changed your pages meanwhile. Nothing was saved.
        <a href="${listPath}" target="_blank">See what they saved</a>, or save again.`
    : `Nothing was saved. ${message}.`
}

/** `page`: null for a new one, and for one that somebody has deleted meanwhile. */
async function save({ shop, context }: OfficeVisit, page: OwnPage | null): Promise<View | Response> {
  const fields = await readForm(context, productFormSizeBytesMax)
  const { preferences } = shop.replica
  const saved = (): Response => seeOther(shop, `${listPath}?saved=true`)
  if (page === null && fields['remove'] === 'true') return saved()
  try {
    const next = changed(shop.look.pages, page?.name ?? null, fields)
    await preferences.write(ownPages, next, Number(fields['revision']))
    return saved()
  } catch (error) {
    if (!isFault(error) || error.code === 'internal') throw error
    // Only the next attempt after a change of somebody else is made in knowledge of it.
    const isOvertaken = error.code === 'precondition-failed'
    const revision = isOvertaken ? preferences.read(ownPages).revision : Number(fields['revision'])
    const typed = { title: fields['title'] ?? '', text: fields['text'] ?? '', revision }
    const message = refusalText(error)
    const view = page === null ? listView(shop, typed, message) : editView(page, typed, message)
    return { ...view, status: problemKinds[error.code].status }
  }
}

export const ownPagePages: readonly Page[] = [
  visitors.get('/pages/:name', (visit) => ownPageView(pageAt(visit))),
]
export const ownPageOfficePages: readonly Page[] = [
  office.get(listPath, ({ shop, context }) => {
    const { revision } = shop.replica.preferences.read(ownPages)
    return listView(shop, { title: '', text: '', revision }, null, context.req.query('saved') === 'true')
  }),
  office.post(listPath, async (visit) => await save(visit, null)),
  office.get(`${listPath}/:name`, ({ shop, context }) => {
    const { revision } = shop.replica.preferences.read(ownPages)
    const page = pageAt({ shop, context })
    return editView(page, { ...page, revision })
  }),
  office.post(`${listPath}/:name`, async (visit) => await save(visit, pageIn(visit))),
]
