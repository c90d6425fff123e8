/** Links to the pages of the manual, which every node serves. */

import { html } from 'hono/html'
import { textLink } from './components.ts'
import { t } from './i18n/admin.ts'
import type { Html } from './layouts/layout.ts'

/** The path below which the manual is served. */
export const manualPath = '/cluster/manual'

/** The end of a remedy, as `seePage` writes it. The directory is that of the node that has written it. */
const referencePattern = /See \S*\/operating\/troubles\/([\w-]+)\.md\.$/

/** Renders a link to a page in `docs/`, such as `merchant/stock.md#count`. */
export function manualLink(page: string, label: Html | string): Html {
  return textLink(`${manualPath}/${page}`, label)
}

/** Renders a link to the page of a trouble, such as `dead-node`. */
export function troubleLink(page: string): Html {
  return manualLink(`operating/troubles/${page}.md`, t('Read more'))
}

/** Renders a trouble's remedy, with a link in place of the file name of its page. */
export function remedyHtml(remedy: string | null): Html {
  const found = referencePattern.exec(remedy ?? '')
  if (remedy === null || found === null) return html`${remedy}`
  return html`${remedy.slice(0, found.index)}${troubleLink(found[1]!)}`
}
