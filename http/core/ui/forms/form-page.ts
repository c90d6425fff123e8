/** The page around an admin form. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { secretDone, secretNotice } from '#http/core/routes/shown-once.ts'
import { breadcrumb } from '#http/core/ui/admin-components.ts'
import { pageHead } from '#http/core/ui/admin-lists.ts'
import { alert, notice, hidden, paragraph, textLink, toolbar } from '#http/core/ui/components.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { View, Html } from '#http/core/ui/layouts/layout.ts'
import type { Content, FormValues } from './fields.ts'

/** The content of a form, and options that customize the page around it. */
export type FormPage = Partial<Pick<View, 'title' | 'scripts' | 'styles'>> & {
  readonly fields: Content
  /**
   * Replaces the top of the page: the heading for a setting, or the breadcrumb, heading and "Delete" button
   * for a record.
   */
  readonly head?: Content
  /** Shown after the title in the heading of a record. */
  readonly badge?: Content
  /** The label of the link to the list. */
  readonly listLabel?: string
  /** The warning that staff must confirm to delete the record. Without it, there is no "Delete" button. */
  readonly deleteWarning?: string
  /** Shown between the status message and the form. */
  readonly intro?: Content
  /** Shown below the form, so it may have forms of its own. */
  readonly end?: Content
  /** Replaces "Save" and "Cancel". */
  readonly buttons?: Content
  /** Replaces the URL that the form is sent to. */
  readonly action?: string
  readonly formClass?: string
  /** The form's `id`, with which buttons outside the form can submit it. */
  readonly formId?: string
  /** Uses the whole width of the window. */
  readonly isWide?: boolean
  /** Replaces the whole page, if the form is only a part of it. */
  readonly body?: (form: Html, message: Content) => Html
}

type Frame = {
  readonly title: string
  readonly noun: string
  readonly action: string
  readonly listHref: string | undefined
  readonly isNew: boolean
  readonly isMultipart: boolean
  readonly revision: string | undefined
  readonly message: Content
}

/** Returns a page in the narrow column of the settings. */
export function settingsView(title: string, body: Html): View {
  return { title, body: html`<div class="settings">${body}</div>` }
}

/**
 * Renders the success message after a redirect with `?done=saved` (or `?saved`), `?done=deleted`, or a key of
 * `others`. `what` names the object, as in "Rate saved." Mark the texts with `msg` for translation. After
 * `seeSecret`, it renders the secret. `?done=absent` says that there was nothing to delete.
 */
export function doneNotice(visit: AdminVisit, what: string, others: FormValues = {}): Html | '' {
  const { saved, done = saved === undefined ? '' : 'saved' } = visit.context.req.query()
  if (done === secretDone) return secretNotice(visit)
  if (Object.hasOwn(others, done)) return notice(t(others[done]!))
  if (done === 'saved') return notice(t('{what} saved.', { what: t(what) }))
  if (done === 'absent') return alert(t('Nothing was changed: it doesn’t exist, or was already deleted.'))
  return done === 'deleted' ? notice(t('{what} deleted.', { what: t(what) })) : ''
}

/** Renders a form that ends in one button. */
export function buttonForm(action: string, label: string, style = '', content: Content = ''): Html {
  return html`<form method="post" action="${action}">
    ${content}<button class="${style}">${label}</button>
  </form>`
}

/**
 * Renders an action with a confirmation step. A button with `labels[0]` reveals `warning` and the submit
 * button, which has `labels[1]` and the CSS class `style`.
 */
export function confirmButton(
  action: string,
  labels: [string, string],
  warning: string,
  fields: Content = '',
  style: 'secondary' | 'danger' = 'secondary',
): Html {
  const content = paragraph(warning)
  return html`<div class="toolbar">
    <details class="confirm">
      <summary role="button" class="secondary outline">${labels[0]}</summary>
      ${buttonForm(action, labels[1], style, [fields, content])}
    </details>
  </div>`
}

/** Like `confirmButton`, for an action that destroys something. Its submit button is red. */
export function confirmDeletion(
  action: string,
  labels: [string, string],
  warning: string,
  fields: Content = '',
): Html {
  return confirmButton(action, labels, warning, fields, 'danger')
}

/** Renders the page of a form. */
export function formPageView(shop: AppContext, frame: Frame, page: FormPage): View {
  const { noun, action, listHref, isNew, message } = frame
  const { title = frame.title, formClass = 'settings-form', deleteWarning, scripts = [], styles = [] } = page
  const revision = hidden({ revision: frame.revision })
  const { buttons = html`<button>${t('Save')}</button> ${listHref && textLink(listHref, t('Cancel'))}` } =
    page
  const encoding = frame.isMultipart ? html`enctype="multipart/form-data"` : ''
  const id = page.formId && html`id="${page.formId}"`
  const form = html`<form
    class="${formClass}"
    method="post"
    action="${page.action ?? action}"
    ${id}
    ${encoding}
  >
    ${revision} ${page.fields} ${buttons && toolbar(buttons)}
  </form>`
  if (page.body !== undefined) return { title, body: page.body(form, message), scripts, styles }
  const remove =
    deleteWarning &&
    confirmDeletion(
      `${action}/delete`,
      [t('Delete'), t('Yes, delete {noun}', { noun })],
      t(deleteWarning),
      revision,
    )
  const heading = pageHead(html`${title} ${page.badge}`, isNew ? '' : remove)
  const head =
    page.head ??
    (listHref
      ? [breadcrumb(listHref, page.listLabel ?? t('Back')), heading]
      : settingsHead(shop, action, title))
  const body = html`${head} ${message} ${page.intro} ${form} ${page.end}`
  return { ...(page.isWide ? { title, body } : settingsView(title, body)), scripts, styles }
}

/** Renders the heading of a settings page, which is the label of its menu item, or else `title`. */
export function settingsHead({ menu }: AppContext, current: string, title = t('Settings')): Html {
  const label = menu.find((item) => item.href === current)?.label
  return pageHead(label === undefined ? title : t(label))
}
