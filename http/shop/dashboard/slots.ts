/** The slots through which other features add content to the dashboard and to the admin's search. */

import { html } from 'hono/html'
import { textLink } from '#http/core/ui/components.ts'
import type { Content } from '#http/core/ui/forms/fields.ts'
import { defineAdminSlot } from '#http/core/ui/html-slots.ts'
import { getAdminLanguage } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'

/** How long a part of the dashboard waits for other nodes before it renders nothing. */
export const dashboardTimeoutMs = 400

/** A slot for notices below the dashboard's heading. */
export const dashboardNotices = defineAdminSlot()
/** A slot in the dashboard's "To do" box, after the orders. Each contribution returns `taskLink` elements. */
export const dashboardTasks = defineAdminSlot()
/**
 * A slot in the dashboard's "Needs attention" list. Each contribution returns a list of `<li>` elements, such
 * as those of `problemItem`.
 */
export const dashboardProblems = defineAdminSlot()
/** A slot for sections between the dashboard's "To do" box and its sales figures. */
export const dashboardSections = defineAdminSlot()
/** A slot for sections beside the dashboard's orders to ship, such as the best sellers. */
export const dashboardRankings = defineAdminSlot()
/** A slot for sections on the admin's search page. Each contribution receives the search text. */
export const searchResults = defineAdminSlot<string>()

/** Renders a problem as a link to its page, followed by `rest`. */
export function problemItem(href: string, text: string, ...rest: Content[]): Html {
  return html`<li>${textLink(href, text)}${rest}</li>`
}

/** Renders how many things wait for staff, as a link to their list. Renders nothing if none wait. */
export function taskLink(href: string, count: number, text: string): Html | '' {
  if (count === 0) return ''
  return html`<a class="task" href="${href}"
    ><strong>${count.toLocaleString(getAdminLanguage())}</strong> ${text}</a
  >`
}
