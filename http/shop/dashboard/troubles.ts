/** The troubles of `souk status`, on the dashboard. */

import type { AppContext } from '#http/core/context.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { translateMessage } from '#http/core/ui/i18n/errors.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { pagePath } from '#util/pages.ts'
import { troubleKinds } from '#util/trouble-kinds.ts'
import { problemItem } from './slots.ts'

/** The admin page with the details, by the operator's page of a trouble. The default is the console. */
const adminPaths: { readonly [page: string]: string } = {
  'payments-failing': '/admin/payments#gateways',
  'email-failing': '/admin/mail',
  'webhook-failing': '/admin/webhooks',
  'alerts-failing': '/admin/alerts',
  'extension-failing': '/admin/extensions',
}

/** Returns a list item for each trouble that needs somebody. */
export function listTroubles({ node }: AppContext): Html[] {
  return node.cluster.listTroubles().flatMap(({ kind, subject, sentence, remedy }) => {
    const { severity, page } = troubleKinds[kind]
    if (severity === 'info') return []
    const path = adminPaths[page] ?? '/cluster'
    const href = kind === 'webhook-failing' ? `${path}/${subject}` : path
    const reference = t('See {path}.', { path: pagePath(`troubles/${page}`) })
    return [problemItem(href, translateMessage(sentence), ` ${translateMessage(remedy ?? '')} ${reference}`)]
  })
}
