import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { largeForm } from '#http/core/limits.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { check, pathParameter } from '#http/core/routes/input.ts'
import { breadcrumb } from '#http/core/ui/admin-components.ts'
import { addLink, listTable, pageHead } from '#http/core/ui/admin-lists.ts'
import { badge, textLink, toolbar } from '#http/core/ui/components.ts'
import { findUnsupportedMarkup } from '#http/core/ui/description/unsupported.ts'
import { slugify } from '#http/core/ui/format.ts'
import { Editor } from '#http/core/ui/forms/editor.ts'
import type { Content } from '#http/core/ui/forms/fields.ts'
import type { FormPage } from '#http/core/ui/forms/form-page.ts'
import type { InputTypes } from '#http/core/ui/forms/inputs.ts'
import { paginate } from '#http/core/ui/forms/record-pages.ts'
import { msg, t, tLink } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { usages, withUsages } from '#http/core/ui/usages.ts'
import { legalPageLabels } from '#http/shop/content/legal.ts'
import { contentPageHref } from '#http/shop/content/storefront.ts'
import {
  titleLengthMax,
  type ContentPage,
  pageRecords,
  contentPageSchema,
} from '#node/shop/content/content-page.ts'
import { legalPageKinds, legalSetting, type LegalPageKind } from '#node/shop/content/legal.ts'
import { notFound } from '#util/errors.ts'

const listPath = '/admin/pages'
const path = `${listPath}/:name`
const donePath = `${listPath}?saved=true`

const parseLegalKind = (raw: string | undefined) => legalPageKinds.find((kind) => kind === raw)

/** Returns the legal texts that a page is chosen for. */
function listLegalKinds({ node }: Pick<AppContext, 'node'>, name: string | undefined): LegalPageKind[] {
  const { pages } = node.settings.read(legalSetting).value
  return legalPageKinds.filter((kind) => name !== undefined && pages[kind] === name)
}

function statusBadge({ isDraft }: Pick<ContentPage, 'isDraft'>): Html {
  return isDraft ? badge(t('Draft'), 'draft') : badge(t('Published'), 'active')
}

/** Returns the choice between publishing a page and keeping it as a draft. */
function statusInput(input: InputTypes, shop: AppContext, name: string | undefined) {
  const legal = listLegalKinds(shop, name).map((kind) => t(legalPageLabels[kind]))
  const hint =
    legal.length === 0
      ? t('Only staff can see a draft. Menus and the footer leave it out.')
      : t('Only staff can see a draft. Your shop then lacks this legal text: {names}.', {
          names: legal.join(', '),
        })
  const choices = [
    ['published', t('Published')],
    ['draft', t('Draft')],
  ] as const
  return input.select(t('Status'), choices, { hint, marker: '' }).default('published')
}

async function editLayout({ shop }: AdminVisit, page: ContentPage): Promise<Omit<FormPage, 'fields'>> {
  const target = { kind: 'pages', handle: page.name } as const
  const warning = await withUsages(
    shop,
    target,
    t('Its text and its sections are deleted, and links to it will stop working.'),
  )
  const links = toolbar(
    textLink(`/admin/theme/pages/${encodeURIComponent(page.name)}`, t('Edit sections')),
    page.isDraft
      ? textLink(`/admin/theme/preview?path=${encodeURIComponent(contentPageHref(page))}`, t('Preview'))
      : textLink(contentPageHref(page), t('View in shop')),
  )
  const head = [breadcrumb(listPath, t('Pages')), pageHead(page.title, links)]
  const buttons = html`<button>${t('Save')}</button>
    <details class="confirm">
      <summary role="button" class="secondary outline">${t('Delete')}</summary>
      <p>${warning}</p>
      <button class="danger" name="remove" value="true" formnovalidate>${t('Yes, delete page')}</button>
    </details>`
  return { title: page.title, isWide: true, head, buttons }
}

function listLayout(visit: AdminVisit): Omit<FormPage, 'fields'> {
  const { shop } = visit
  const pages = shop.node.content.pagesWithDrafts
  const { shown, links } = paginate(visit, listPath, pages)
  const rows = shown.map((page) => [
    textLink(`${listPath}/${encodeURIComponent(page.name)}`, page.title),
    statusBadge(page),
    page.isDraft ? contentPageHref(page) : textLink(contentPageHref(page), contentPageHref(page)),
  ])
  const intro = tLink(
    'Add pages such as a shipping and return policy, a legal notice or a privacy policy. The shop’s footer links to the first 20, and to all legal texts. Under <a>Legal</a>, choose which page holds which legal text.',
    '/admin/legal',
  )
  const add = addLink(`${listPath}?add=true`, t('Add {noun}', { noun: t('page') }))
  const list = listTable('list', [t('Page'), t('Status'), 'URL'], rows, t('Nothing here yet.'))
  const body = (_form: Html, message: Content) =>
    html`${pageHead(t('Pages'), add)} ${message}
      <p>${intro}</p>
      ${list} ${links}`
  return { title: t('Pages'), body }
}

/**
 * Returns the list, or the form for a new page if the URL asks for that form or it has been submitted.
 * Both share a path, because `/admin/pages/new` belongs to the page with the handle `new`.
 */
function listOrAddLayout(visit: AdminVisit): Omit<FormPage, 'fields'> {
  const { req } = visit.context
  const isAdding = req.method === 'POST' || (req.query('add') ?? req.query('legal')) !== undefined
  return isAdding ? { title: t('New page'), listLabel: t('Pages'), isWide: true } : listLayout(visit)
}

/**
 * The editor of content pages. With `?legal=KIND` in the URL, a new page is also assigned as that legal text,
 * such as the privacy policy.
 */
const editor = new Editor({
  route: { path, addPath: listPath, listPath, donePath },
  noun: msg('page'),
  notices: { saved: msg('Pages saved.') },
  load: ({ shop, context }) => {
    const found = shop.node.records.find(pageRecords, context.req.param('name'))
    return (
      found && {
        ...found,
        value: { ...found.value, status: found.value.isDraft ? 'draft' : 'published' },
      }
    )
  },
  initial: ({ shop, context }) => {
    const legal = parseLegalKind(context.req.query('legal'))
    const title = legal && shop.i18n.t(`legal.${legal}`)
    return { value: { title, legal, status: 'published' }, revision: shop.node.records.nextRevision() }
  },
  inputs: (input, { shop, stored }) => ({
    legal: input.hidden().convert(parseLegalKind, String),
    title: input.text(t('Title'), { lengthMax: titleLengthMax, ...(!stored && { errorPath: /^name$/ }) }),
    name: stored
      ? input
          .text(t('URL handle'), { hint: t('If you change it, the old URL redirects to the new one.') })
          .default('')
      : input.fixed(''),
    text: input.richText(t('Text'), stored?.value.text, { rows: 12, marker: '' }),
    status: statusInput(input, shop, stored?.value.name),
  }),
  save: async ({ legal, title, text, status, name: typedName }, { shop, stored, revision }) => {
    const name = typedName || (stored?.value.name ?? slugify(title, shop.branding.brand.locale))
    const put = stored ? { previousId: stored.value.name, revision } : { newSince: revision }
    const page = { name, title, text, ...(status === 'draft' && { isDraft: true }) }
    await shop.node.content.putPage(check(contentPageSchema, page, 'page'), put, legal)
    // If the text has markup that the storefront won't show, return to the page's form, which warns about it.
    if (findUnsupportedMarkup(text).length > 0) return `${listPath}/${encodeURIComponent(name)}?saved=true`
    return legal ? '/admin/legal?done=saved' : donePath
  },
  next: (href) => href,
  remove: ({ shop, context }, revision) =>
    shop.node.records.write((batch) => {
      if (!batch.delete(pageRecords, pathParameter(context, 'name'), revision))
        throw notFound('there is no such page')
    }),
  layout: async (fields, edit) => ({
    ...(edit.stored ? await editLayout(edit, edit.stored.value) : listOrAddLayout(edit)),
    fields: html`<div class="box">${Object.values(fields)}</div>`,
  }),
})

/** Names the legal texts that a page holds. */
export const legalUsages = usages.fill({
  list: (shop, { kind, handle }) =>
    listLegalKinds(shop, kind === 'pages' ? handle : undefined).map((legal) =>
      t('the legal text “{name}”', { name: t(legalPageLabels[legal]) }),
    ),
})

/** The admin pages that list and edit content pages. */
export const adminContentPages = editor.routes({
  read: 'settings:read',
  write: 'settings:write',
  limits: largeForm,
})
