/** The page around the theme's forms: its tabs, the unpublished changes, and the preview. */

import { html } from 'hono/html'
import { adminPage, type AdminVisit } from '../../../core/routes/admin-page.ts'
import { readForm, seeOther } from '../../../core/routes/page.ts'
import { tabs } from '../../../core/ui/admin-components.ts'
import { pageHead } from '../../../core/ui/admin-lists.ts'
import { defineAsset } from '../../../core/ui/assets/sources.ts'
import { hidden, itemList } from '../../../core/ui/components.ts'
import type { Content } from '../../../core/ui/forms/fields.ts'
import { buttonForm, confirmButton, type FormPage } from '../../../core/ui/forms/form-page.ts'
import { attempt } from '../../../core/ui/forms/submission.ts'
import { msg, t } from '../../../core/ui/i18n/admin.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { discardDraft, mayChange, publishDraft, readDraft } from '../draft.ts'
import { toPreviewHref } from './preview.ts'

/** The script that adds and reorders rows. */
export const editorScript = defineAsset('theme-editor.js', new URL('./editor.js', import.meta.url))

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

const partNames: { readonly [field: string]: string } = {
  home: msg('Home page'),
  pages: msg('Pages'),
  announcement: msg('Announcement bar'),
  menu: msg('Menu'),
  footerColumns: msg('Footer'),
  css: msg('Custom CSS'),
  fonts: msg('Fonts'),
  logo: msg('Logo'),
  darkLogo: msg('Logo'),
  favicon: msg('Favicon'),
  snippets: msg('Snippets'),
  texts: msg('Storefront text'),
}

/** Names the parts of the theme that the fields belong to. */
export function nameParts(fields: readonly string[]): string {
  return [...new Set(fields.map((field) => t(partNames[field] ?? tabTitles['/admin/theme'])))].join(', ')
}

/** Renders warnings, or nothing if there are none. */
export function warningList(warnings: readonly string[]): Content {
  return warnings.length === 0
    ? ''
    : html`<div class="notice warning">${itemList(warnings, 'problems')}</div>`
}

function draftActions({ shop, staff }: AdminVisit, tab: Tab): Html {
  const { changes, revision } = readDraft(shop)
  const names = Object.keys(changes)
  if (names.length === 0) return html`<span class="badge active">${t('Published')}</span>`
  const fields = hidden({ revision: String(revision), tab })
  const own = nameParts(names.filter((name) => mayChange(staff, name)))
  const warning = t('This can’t be undone. You lose the unpublished changes to: {parts}.', { parts: own })
  const buttons = [
    confirmButton('/admin/theme/discard', [t('Discard'), t('Yes, discard changes')], warning, fields),
    buttonForm('/admin/theme/publish', t('Publish'), '', fields),
  ]
  return html`<div class="toolbar draft-actions">
    <span class="muted">${t('Unpublished: {parts}', { parts: nameParts(names) })}</span>
    ${own && buttons}
  </div>`
}

function preview(path: string): Html {
  // A fragment in the frame's URL would scroll this page too.
  const [href, anchor] = toPreviewHref(path).split('#')
  const device = (value: string, label: string): Html =>
    html`<label
      ><input
        type="radio"
        name="device"
        value="${value}"
        ${value === 'desktop' ? 'checked' : ''}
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
export function editorView(visit: AdminVisit, tab: Tab, content: Content, path = '/'): View {
  const links = Object.entries(tabTitles).map(([href, text]) => ({
    href,
    text: t(text),
    isCurrent: href === tab,
  }))
  const body = html`${pageHead(t('Theme'), draftActions(visit, tab))} ${tabs(t('Theme'), links)}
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

/** Returns the layout of a form in a tab. `intro` stands between its message and the form. */
export function editorForm(
  visit: AdminVisit,
  tab: Tab,
  intro: Content,
  path?: string,
): Omit<FormPage, 'fields'> {
  return {
    title: `${t(tabTitles[tab])} · ${t('Theme')}`,
    scripts: [editorScript],
    buttons: html`<button>${t('Save draft')}</button>`,
    body: (form, message) => editorView(visit, tab, [message, intro, form], path).body,
  }
}

function draftAction(name: string, done: keyof typeof notices, act: typeof publishDraft) {
  return adminPage('catalog:write').post(`/admin/theme/${name}`, async (visit) => {
    const { revision = '', tab = '' } = await readForm(visit.context)
    const back = Object.hasOwn(tabTitles, tab) ? (tab as Tab) : '/admin/theme'
    return await attempt(
      async () => {
        await act(visit, /^\d{1,15}$/.test(revision) ? Number(revision) : 0)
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
