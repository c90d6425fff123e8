/** Shows on the dashboard the same problems ("troubles") that `souk status` reports. */

import type { AppContext } from '#http/core/context.ts'
import { translateMessage } from '#http/core/ui/i18n/errors.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { troubleLink } from '#http/core/ui/manual-links.ts'
import { troubleKinds } from '#util/trouble-kinds.ts'
import { problemItem } from './slots.ts'

/**
 * Maps the name of a trouble's documentation page to the admin page with its details. Any other trouble links
 * to the cluster console.
 */
const adminPaths: Readonly<Record<string, string>> = {
  'payments-failing': '/admin/payments#gateways',
  'stock-reserved': '/admin/orders/last-units',
  'email-failing': '/admin/mail',
  'webhook-failing': '/admin/webhooks',
  'alerts-failing': '/admin/alerts',
  'extension-failing': '/admin/extensions',
}

/**
 * Returns a list item for each cluster problem that needs somebody to act. Those with the severity `info` are
 * skipped.
 */
export function listTroubles({ node }: AppContext): Html[] {
  return node.cluster.listTroubles().flatMap(({ kind, subject, sentence, remedy }) => {
    const { severity, page } = troubleKinds[kind]
    if (severity === 'info') return []
    const path = adminPaths[page] ?? '/cluster'
    const href = kind === 'webhook-failing' ? `${path}/${subject}` : path
    return [
      problemItem(href, translateMessage(sentence), ` ${translateMessage(remedy ?? '')} `, troubleLink(page)),
    ]
  })
}
