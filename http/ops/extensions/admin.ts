/** The admin page that shows each node's extensions. */

import { html } from 'hono/html'
import { adminPage } from '#http/core/routes/admin-page.ts'
import { listTable, headedView } from '#http/core/ui/admin-lists.ts'
import { introText } from '#http/core/ui/components.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { ascending } from '#util/comparators.ts'

/** The path of the list of extensions. */
export const extensionsPath = '/admin/extensions'

/** The list of extensions. */
export const extensionPages = adminPage('system').get(extensionsPath, ({ shop }) => {
  const states = shop.node.extensions.list()
  states.sort(ascending(({ name, node }) => `${name} ${node}`))
  const rows = states.map(({ name, node, hash, failing, invalidCount }) => {
    const problems = [
      failing !== undefined && html`${t('Failing')}: <span lang="en">${failing}</span>`,
      invalidCount !== undefined && t('Invalid records: {count}', { count: invalidCount }),
    ].filter((problem) => problem !== false)
    const state = problems.length === 0 ? t('No problems') : problems.map((one) => html`<div>${one}</div>`)
    return [name, node, html`<code>${hash}</code>`, html`${state}`]
  })
  const headings = [t('Extension'), t('Node'), t('Hash of its code'), t('Status')]
  const intro = t('Extensions are code that the operator has installed on the servers.')
  return headedView(t('Extensions'), [
    introText(intro),
    listTable('list', headings, rows, t('No extension is installed.')),
  ])
})
