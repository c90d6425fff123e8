/** What other features can add to the dashboard and to the admin's search. */

import { html } from 'hono/html'
import { textLink } from '#http/core/ui/components.ts'
import type { Content } from '#http/core/ui/forms/fields.ts'
import { defineAdminSlot } from '#http/core/ui/html-slots.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'

/** How long a part of the dashboard waits for other nodes before it renders nothing. */
export const dashboardTimeoutMs = 400

/** Below the dashboard's heading. */
export const dashboardNotices = defineAdminSlot()
/** The list "Needs attention". A part returns a list of `<li>` elements, such as `problemItem` renders. */
export const dashboardProblems = defineAdminSlot()
/** Between what is to do and the sales. */
export const dashboardSections = defineAdminSlot()
/** The results of the admin's search. A part gets the typed text. */
export const searchResults = defineAdminSlot<string>()

/** Renders a problem as a link to its page, followed by `rest`. */
export function problemItem(href: string, text: string, ...rest: Content[]): Html {
  return html`<li>${textLink(href, text)}${rest}</li>`
}
