/** The page around the theme's forms: its tabs, the unpublished changes, and the preview. */

import { html } from 'hono/html'
import { hasPermission } from '#http/core/auth/roles.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { check } from '#http/core/routes/input.ts'
import { readForm, seeOther } from '#http/core/routes/page.ts'
import { tabs } from '#http/core/ui/admin-components.ts'
import { pageHead } from '#http/core/ui/admin-lists.ts'
import { defineAsset } from '#http/core/ui/assets/sources.ts'
import { badge, hidden, itemList, notice, submitButton } from '#http/core/ui/components.ts'
import { parseFormRevision } from '#http/core/ui/forms/editor.ts'
import type { Content, FormValues } from '#http/core/ui/forms/fields.ts'
import { buttonForm, confirmDeletion, type FormPage } from '#http/core/ui/forms/form-page.ts'
import { attempt } from '#http/core/ui/forms/submission.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import {
  discardDraft,
  mayChange,
  pickFields,
  publishDraft,
  readDraft,
  replaceInDraft,
  withRevision,
} from '#http/shop/theme/draft.ts'
import { themeBody, type ThemeField } from '#node/shop/theme/schema/theme.ts'
import { SoukError } from '#util/errors.ts'
import { toPreviewHref } from './preview.ts'

/** The script that adds and reorders rows, and saves the draft. */
export const editorScript = defineAsset(
  'theme-editor.js',
  import.meta.resolve('./editor.js'),
  import.meta.resolve('./autosave.js'),
)

/** The admin page that edits the collapsible rows below a product's description, such as a size guide. */
export const productRowsPath = '/admin/theme/product'
const formId = 'theme-form'

const tabTitles = {
  '/admin/theme': msg('Style'),
  '/admin/home': msg('Sections'),
  '/admin/menus': msg('Menus'),
  '/admin/theme/css': msg('Custom CSS'),
  '/admin/theme/file': msg('Import and export'),
}
type Tab = keyof typeof tabTitles

/** The confirmations of these pages, by the value of `?done=`. */
export const notices = {
  saved: msg('Saved as a draft. Publish it when the preview looks right.'),
  deleted: msg('Deleted from the draft.'),
  published: msg('Published. Shoppers now see your changes.'),
  discarded: msg('Unpublished changes discarded.'),
}

const partNames: Readonly<Record<string, string>> = {
  home: msg('Home page'),
  pages: msg('Pages'),
  announcement: msg('Announcement bar'),
  menu: msg('Menu'),
  footerColumns: msg('Footer'),
  socialLinks: msg('Footer'),
  productRows: msg('Product page'),
  css: msg('Custom CSS'),
  fonts: msg('Fonts'),
  logo: msg('Logo'),
  darkLogo: msg('Logo'),
  favicon: msg('Favicon'),
  snippets: msg('Snippets'),
  texts: msg('Storefront text'),
}

/** Returns the display names of the theme's parts that these fields belong to, such as "Menu, Footer". */
export function nameParts(fields: readonly string[]): string {
  return [...new Set(fields.map((field) => t(partNames[field] ?? tabTitles['/admin/theme'])))].join(', ')
}

/** Renders warnings, or nothing if there are none. */
export function warningList(warnings: readonly string[]): Content {
  return warnings.length === 0
    ? ''
    : html`<div class="notice warning">${itemList(warnings, 'problems')}</div>`
}

/** Returns the path of the page that lists the sections of a content page. */
export const toSectionsPath = (name: string): string => `/admin/theme/pages/${encodeURIComponent(name)}`

/** Renders the links to the pages whose parts staff can edit. */
export function pageLinks({ shop }: AdminVisit, current: string): Html {
  const links = [
    { title: t('Home page'), href: '/admin/home' },
    { title: t('Product page'), href: productRowsPath },
    ...shop.node.content.pagesWithDrafts.map(({ name, title }) => ({ title, href: toSectionsPath(name) })),
  ].map(
    ({ title, href }) =>
      html`<a href="${href}" ${href === current && html`aria-current="page"`}>${title}</a>`,
  )
  return html`<nav class="chips page-links" aria-label="${t('Pages')}">${links}</nav>`
}

/** Returns whether a staff member may save the form of the requested page. */
function maySave({ staff, context }: AdminVisit, tab: Tab): boolean {
  const isForCatalog = ['/admin/theme', '/admin/home'].includes(tab) && !context.req.param('page')
  return hasPermission(staff, isForCatalog ? 'catalog:write' : 'settings:write')
}

/**
 * Renders the draft's state with its "Discard" and "Publish" buttons. On a page with a form, "Publish"
 * submits that form, so that unsaved edits are published too.
 */
function draftActions(visit: AdminVisit, tab: Tab, hasForm: boolean): Html {
  const { changes, revision } = readDraft(visit.shop)
  const names = Object.keys(changes)
  const fields = hidden({ revision: String(revision), tab })
  const own = nameParts(names.filter((name) => mayChange(visit.staff, name)))
  const warning = t('This can’t be undone. You lose the unpublished changes to: {parts}.', { parts: own })
  const state =
    names.length === 0
      ? badge(t('Published'), 'active')
      : html`<span class="muted">${t('Unpublished: {parts}', { parts: nameParts(names) })}</span>`
  const discard = confirmDeletion(
    '/admin/theme/discard',
    [t('Discard'), t('Yes, discard changes')],
    warning,
    fields,
  )
  // Put a hidden button before "Publish". Pressing Enter in a form triggers its first button, which should
  // only save the draft.
  const publish =
    hasForm && maySave(visit, tab)
      ? html`<button form="${formId}" class="visually-hidden" tabindex="-1" aria-hidden="true"></button>
          <button form="${formId}" name="publish" value="${revision}">${t('Publish')}</button>`
      : own && buttonForm('/admin/theme/publish', t('Publish'), '', fields)
  return html`<div class="toolbar draft-actions">
    <div class="toolbar draft-state">${state} ${own && discard}</div>
    ${publish}
  </div>`
}

function preview(path: string): Html {
  // Remove the fragment from the iframe's URL, because it would scroll the surrounding page too. editor.js
  // scrolls the iframe to it instead.
  const [href, anchor] = toPreviewHref(path).split('#')
  const device = (value: string, label: string): Html =>
    html`<label
      ><input
        type="radio"
        name="device"
        value="${value}"
        ${value === 'desktop' && 'checked'}
      />${label}</label
    >`
  return html`<aside class="theme-preview" aria-label="${t('Preview')}">
    <div class="row">
      ${device('desktop', t('Desktop'))} ${device('phone', t('device|Phone'))}
      <a href="${href}" target="_blank">${t('Open preview')}</a>
    </div>
    <div class="screen">
      <iframe src="${href}" data-anchor="${anchor}" title="${t('Preview')}" loading="lazy"></iframe>
    </div>
  </aside>`
}

/** Renders a tab's content beside the preview of the storefront page at `path`. */
export function editorView(visit: AdminVisit, tab: Tab, content: Content, path = '/', hasForm = false): View {
  const links = Object.entries(tabTitles).map(([href, text]) => ({
    href,
    text: t(text),
    isCurrent: href === tab,
  }))
  const body = html`${pageHead(t('Theme'), draftActions(visit, tab, hasForm))} ${tabs(t('Theme'), links)}
    <div class="theme-editor">
      <div class="settings">${content}</div>
      ${preview(path)}
    </div>`
  return {
    title: `${t(tabTitles[tab])} · ${t('Theme')}`,
    body,
    scripts: [editorScript],
  }
}

/**
 * Returns the page layout for a form in one of the theme editor's tabs. `intro` is shown above the form,
 * below any success or error message.
 */
export function editorForm(
  visit: AdminVisit,
  tab: Tab,
  intro: Content,
  path?: string,
): Omit<FormPage, 'fields'> {
  return {
    title: `${t(tabTitles[tab])} · ${t('Theme')}`,
    scripts: [editorScript],
    formId,
    buttons: submitButton(t('Save draft')),
    body: (form, message) => editorView(visit, tab, [message, intro, form], path, true).body,
  }
}

/**
 * Saves a form to the theme's unpublished draft by calling `save`, which returns the path of the form's page.
 * Returns the URL to redirect to, or a page with the error.
 *
 * If staff pressed "Publish", it also publishes the draft. That fails if somebody else has changed the draft
 * since the page was loaded, so that staff never publish changes that they haven't seen.
 */
export async function saveDraft(
  submit: AdminVisit & { readonly typed: FormValues },
  tab: Tab,
  save: () => Promise<string>,
): Promise<string | View> {
  const seen = submit.typed['publish']
  const before = readDraft(submit.shop)
  const path = await save()
  if (seen === undefined) return `${path}?done=saved`
  const publish = async (): Promise<string> => {
    if (seen !== String(before.revision) && Object.keys(before.changes).length > 0)
      throw new SoukError('precondition-failed', 'the draft has changed since you saw it')
    await publishDraft(submit, readDraft(submit.shop).revision)
    return `${path}?done=published`
  }
  const savedNotice = notice(t('Your changes are saved in the draft, but not published.'))
  return await attempt(publish, (message) => editorView(submit, tab, [message, savedNotice]))
}

/**
 * Returns the parts of a form that load and save the fields `names` of the draft. The form is at `path`, and
 * belongs to `tab`.
 */
export function draftFields<Name extends ThemeField>(names: readonly Name[], tab: Tab, path: string = tab) {
  return {
    notices,
    load: ({ shop }: AdminVisit) => withRevision(pickFields(readDraft(shop).theme, names)),
    save: (values: object, submit: AdminVisit & { readonly typed: FormValues; readonly revision: number }) =>
      saveDraft(submit, tab, async () => {
        await replaceInDraft(submit, names, check(themeBody, values, 'form'))
        return path
      }),
    next: (result: string | View) => result,
  }
}

function draftAction(name: string, done: keyof typeof notices, act: typeof publishDraft) {
  return adminPage('catalog:write').post(`/admin/theme/${name}`, async (visit) => {
    const typed = await readForm(visit.context)
    const { tab = '' } = typed
    const back = Object.hasOwn(tabTitles, tab) ? (tab as Tab) : '/admin/theme'
    return await attempt(
      async () => {
        await act(visit, parseFormRevision(typed))
        return seeOther(visit.shop, `${back}?done=${done}`)
      },
      (message) => editorView(visit, back, message),
    )
  })
}

/** The routes that publish and discard the draft. */
export const publishPages = [
  draftAction('publish', 'published', publishDraft),
  draftAction('discard', 'discarded', discardDraft),
]
