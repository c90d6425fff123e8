import { isDeepStrictEqual } from 'node:util'
import { html } from 'hono/html'
import {
  contentPagesSetting,
  contentPagesMax,
  contentPagesSchema,
  titleLengthMax,
  type ContentPage,
} from '../../../../node/shop/content/content-page.ts'
import { legalPageKinds, legalSetting, type LegalPageKind } from '../../../../node/shop/content/legal.ts'
import { SoukError, isSoukError } from '../../../../node/util/errors.ts'
import type { AppContext } from '../../../core/context.ts'
import { productFormSizeBytesMax } from '../../../core/limits.ts'
import { adminPage, type AdminVisit } from '../../../core/routes/admin-page.ts'
import { check } from '../../../core/routes/input.ts'
import { readForm, seeOther } from '../../../core/routes/page.ts'
import { problemKinds } from '../../../core/routes/problems.ts'
import { notice } from '../../../core/ui/admin-components.ts'
import { alert, hidden, table } from '../../../core/ui/components.ts'
import { contentPageHref, slugify } from '../../../core/ui/format.ts'
import type { FormValues } from '../../../core/ui/forms/fields.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { settingsHead } from '../../../core/ui/layouts/settings-head.ts'
import { plainTextToHtml } from '../../../core/ui/markdown.ts'
import { findPage, requirePage } from '../storefront.ts'

const listPath = '/admin/pages'
const editHref = (name: string): string => `${listPath}/${encodeURIComponent(name)}`

type PageFormValues = {
  readonly title: string
  readonly text: string
  readonly revision: number
  /** The legal text that a new page is for. */
  readonly legal?: LegalPageKind | undefined
}

const parseLegalKind = (raw: string | undefined) => legalPageKinds.find((kind) => kind === raw)

/** Renders the form that edits a content page. `name` is null for a new page. */
function pageForm(name: string | null, { title, text, revision, legal }: PageFormValues): Html {
  const remove = html`<details class="confirm">
    <summary role="button" class="secondary outline">Delete</summary>
    <p>Links to this page will stop working.</p>
    <button class="secondary" name="remove" value="true" formnovalidate>Yes, delete page</button>
  </details>`
  return html`<form method="post" action="${name === null ? listPath : editHref(name)}">
    ${hidden({ revision: String(revision), legal })}
    <label for="title">Title</label>
    <input id="title" name="title" value="${title}" required maxlength="${titleLengthMax}" />
    <div class="field">
      <label for="text">Text</label>
      <textarea id="text" name="text" rows="12" class="rich" aria-describedby="help-text">
${`\n${text}`}</textarea>
      <small id="help-text"
        >Use HTML or plain text: a blank line starts a paragraph, - starts a list item, and **text** is
        bold.</small
      >
    </div>
    <div class="toolbar"><button>Save</button> ${name === null ? '' : remove}</div>
  </form>`
}

function editView(page: ContentPage, typed: PageFormValues, message: Html | string | null = null): View {
  const body = html`<a href="${listPath}">Pages</a>
    <header class="page-head">
      <h1>${page.title}</h1>
      <a href="${contentPageHref(page)}">View in shop</a>
    </header>
    ${alert(message)} ${pageForm(page.name, typed)}`
  return { title: page.title, body }
}

function listView(shop: AppContext, typed: PageFormValues, message: Html | ''): View {
  const pages = shop.node.content.pages
  const rows = pages.map((page) => [
    html`<a href="${editHref(page.name)}">${page.title}</a>`,
    html`<a href="${contentPageHref(page)}">${contentPageHref(page)}</a>`,
  ])
  const body = html`${settingsHead(shop, listPath)}
    <p>
      Add pages such as a shipping and return policy, a legal notice or a privacy policy. Each is linked in
      the shop’s footer. Under <a href="/admin/legal">Legal</a>, choose which page holds which legal text.
    </p>
    ${message} ${rows.length === 0 ? '' : table('list', ['Page', 'URL'], rows)}
    ${
      pages.length < contentPagesMax
        ? html`<h2>New page</h2>
            ${pageForm(null, typed)}`
        : ''
    }`
  return { title: 'Pages', body }
}

/** Returns the pages with the submitted form applied. `name` is null for a new page, whose slug comes from its title. */
function applyForm(pages: readonly ContentPage[], name: string | null, fields: FormValues): ContentPage[] {
  if (fields['remove'] === 'true') return pages.filter((page) => page.name !== name)
  const { title = '', text = '' } = fields
  const edited = { name: name ?? slugify(title), title: title.trim(), text: plainTextToHtml(text) }
  // If an identical page exists, add nothing: the form was probably resubmitted after a lost response.
  if (name === null && pages.some((page) => isDeepStrictEqual(page, edited))) return [...pages]
  const next = name === null ? [...pages, edited] : pages.map((page) => (page.name === name ? edited : page))
  return check(contentPagesSchema, next, 'pages')
}

function saveErrorMessage({ code, message }: SoukError): Html | string {
  return code === 'precondition-failed'
    ? html`Not saved. Someone else changed the pages while you were editing.
        <a href="${listPath}" target="_blank">View their changes</a>, or save again.`
    : `Not saved: ${message}.`
}

/** Saves a submitted content page. `page` is null for a new page, or if the edited page was deleted concurrently. */
async function save({ shop, context }: AdminVisit, page: ContentPage | null): Promise<View | Response> {
  const fields = await readForm(context)
  const { settings } = shop.node
  const legal = page === null ? parseLegalKind(fields['legal']) : undefined
  const saved = (): Response => seeOther(shop, `${listPath}?saved=true`)
  if (page === null && fields['remove'] === 'true') return saved()
  try {
    const next = applyForm(shop.node.content.pages, page?.name ?? null, fields)
    await shop.node.settings.write(contentPagesSetting, next, Number(fields['revision']))
    if (legal === undefined) return saved()
    const name = slugify(fields['title'] ?? '')
    await settings.update(legalSetting, (current) => ({
      ...current,
      pages: { ...current.pages, [legal]: name },
    }))
    return seeOther(shop, '/admin/legal?done=saved')
  } catch (error) {
    if (!isSoukError(error) || error.code === 'internal') throw error
    // If someone else saved the pages meanwhile, the form is shown again with the current revision, so that saving again
    // deliberately overwrites that person's edit.
    const isConflict = error.code === 'precondition-failed'
    const revision = isConflict ? settings.read(contentPagesSetting).revision : Number(fields['revision'])
    const typed = { title: fields['title'] ?? '', text: fields['text'] ?? '', revision, legal }
    const message = saveErrorMessage(error)
    const view = page === null ? listView(shop, typed, alert(message)) : editView(page, typed, message)
    return { ...view, status: problemKinds[error.code].status }
  }
}

/** The admin pages that list and edit content pages. */
export const adminContentPages = [
  adminPage('settings:read').get(listPath, ({ shop, context }) => {
    const { revision } = shop.node.settings.read(contentPagesSetting)
    const message = context.req.query('saved') === 'true' ? notice('Pages saved.') : ''
    const legal = parseLegalKind(context.req.query('legal'))
    const title = legal === undefined ? '' : shop.i18n.t(`legal.${legal}`)
    return listView(shop, { title, text: '', revision, legal }, message)
  }),
  adminPage('settings:write').post(
    listPath,
    { bodySizeBytesMax: productFormSizeBytesMax },
    async (visit) => await save(visit, null),
  ),
  adminPage('settings:read').get(`${listPath}/:name`, ({ shop, context }) => {
    const { revision } = shop.node.settings.read(contentPagesSetting)
    const page = requirePage({ shop, context })
    return editView(page, { ...page, revision })
  }),
  adminPage('settings:write').post(
    `${listPath}/:name`,
    { bodySizeBytesMax: productFormSizeBytesMax },
    async (visit) => await save(visit, findPage(visit)),
  ),
]
