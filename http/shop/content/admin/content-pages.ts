import { isDeepStrictEqual } from 'node:util'
import { html } from 'hono/html'
import {
  contentPagesSetting,
  contentPagesMax,
  contentPagesSchema,
  titleLengthMax,
  type ContentPage,
} from '../../../../node/shop/content/content-page.ts'
import { legalPageKinds, legalSetting } from '../../../../node/shop/content/legal.ts'
import type { AppContext } from '../../../core/context.ts'
import { largeForm } from '../../../core/limits.ts'
import { check } from '../../../core/routes/input.ts'
import { breadcrumb } from '../../../core/ui/admin-components.ts'
import { pageHead } from '../../../core/ui/admin-lists.ts'
import { table } from '../../../core/ui/components.ts'
import { findUnsupportedMarkup } from '../../../core/ui/description/unsupported.ts'
import { slugify } from '../../../core/ui/format.ts'
import { Editor } from '../../../core/ui/forms/editor.ts'
import type { Content } from '../../../core/ui/forms/fields.ts'
import { type FormPage, settingsHead } from '../../../core/ui/forms/form-page.ts'
import { linkTo, msg, t, tHtml } from '../../../core/ui/i18n/admin.ts'
import type { Html } from '../../../core/ui/layouts/layout.ts'
import { writePages } from '../../theme/draft.ts'
import { contentPageHref } from '../storefront.ts'

const listPath = '/admin/pages'
const path = `${listPath}/:name`
const donePath = `${listPath}?saved=true`

const parseLegalKind = (raw: string | undefined) => legalPageKinds.find((kind) => kind === raw)

function editLayout(page: ContentPage): Omit<FormPage, 'fields'> {
  const links = html`<div class="toolbar">
    <a href="/admin/theme/pages/${encodeURIComponent(page.name)}">${t('Edit sections')}</a>
    <a href="${contentPageHref(page)}">${t('View in shop')}</a>
  </div>`
  const head = html`${breadcrumb(listPath, t('Pages'))} ${pageHead(page.title, links)}`
  const buttons = html`<button>${t('Save')}</button>
    <details class="confirm">
      <summary role="button" class="secondary outline">${t('Delete')}</summary>
      <p>${t('Links to this page will stop working.')}</p>
      <button class="secondary" name="remove" value="true" formnovalidate>${t('Yes, delete page')}</button>
    </details>`
  return { title: page.title, isWide: true, head, buttons }
}

function listLayout(shop: AppContext): Omit<FormPage, 'fields'> {
  const rows = shop.node.content.pages.map((page) => [
    html`<a href="${listPath}/${encodeURIComponent(page.name)}">${page.title}</a>`,
    html`<a href="${contentPageHref(page)}">${contentPageHref(page)}</a>`,
  ])
  const body = (form: Html, message: Content) =>
    html`${settingsHead(shop, listPath)}
      <p>
        ${tHtml('Add pages such as a shipping and return policy, a legal notice or a privacy policy. Each is linked in the shop’s footer. Under <a>Legal</a>, choose which page holds which legal text.', { a: linkTo('/admin/legal') })}
      </p>
      ${message} ${rows.length === 0 ? '' : table('list', [t('Page'), 'URL'], rows)}
      ${rows.length < contentPagesMax ? [html`<h2>${t('New page')}</h2>`, form] : ''}`
  return { title: t('Pages'), buttons: html`<button>${t('Save')}</button>`, body }
}

/** All pages share one revision. With `?legal=`, a new page becomes that legal text. */
const editor = new Editor({
  route: { path, addPath: listPath, listPath, donePath },
  noun: msg('page'),
  notices: { saved: msg('Pages saved.') },
  load: ({ shop: { node }, context }) => {
    const value = node.content.findPage(context.req.param('name'))
    return value && { ...node.settings.read(contentPagesSetting), value }
  },
  initial: ({ shop, context }) => {
    const legal = parseLegalKind(context.req.query('legal'))
    const title = legal && shop.i18n.t(`legal.${legal}`)
    return { ...shop.node.settings.read(contentPagesSetting), value: { title, legal } }
  },
  inputs: (input, { stored }) => ({
    legal: input.hidden().convert(parseLegalKind, String),
    title: input.text(t('Title'), { lengthMax: titleLengthMax, ...(!stored && { errorPath: /\.name$/ }) }),
    name: stored
      ? input
          .text(t('URL handle'), { hint: t('If you change it, the old URL redirects to the new one.') })
          .default('')
      : input.fixed(''),
    text: input.richText(t('Text'), stored?.value.text, { rows: 12, marker: '' }),
  }),
  save: async ({ legal, title, text, name: typedName }, { shop, stored, revision }) => {
    const { settings } = shop.node
    const name = typedName || (stored?.value.name ?? slugify(title, shop.branding.brand.locale))
    const edited = { name, title, text }
    const pages = shop.node.content.pages.map((page) => (page.name === stored?.value.name ? edited : page))
    // An identical page is that of an earlier submission, whose response was lost.
    if (!pages.some((page) => isDeepStrictEqual(page, edited))) pages.push(edited)
    const renames = !stored || stored.value.name === name ? [] : [{ from: stored.value.name, to: name }]
    await settings.write(contentPagesSetting, check(contentPagesSchema, pages, 'pages'), revision, renames)
    if (legal)
      await settings.update(legalSetting, (old) => ({ ...old, pages: { ...old.pages, [legal]: name } }))
    // The page's form says which parts won't be shown.
    if (findUnsupportedMarkup(text).length > 0) return `${listPath}/${encodeURIComponent(name)}?saved=true`
    return legal ? '/admin/legal?done=saved' : donePath
  },
  next: (href) => href,
  remove: async ({ shop, context }, revision) => {
    const { pages } = shop.node.content
    const others = pages.filter(({ name }) => name !== context.req.param('name'))
    if (others.length < pages.length) await writePages(shop, others, revision)
  },
  layout: (fields, { shop, stored }) => ({
    ...(stored ? editLayout(stored.value) : listLayout(shop)),
    fields: html`<div class="box">${Object.values(fields)}</div>`,
  }),
})

/** The admin pages that list and edit content pages. */
export const adminContentPages = editor.routes({
  read: 'settings:read',
  write: 'settings:write',
  limits: largeForm,
})
