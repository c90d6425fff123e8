/** Links each part of the admin to its guide in the manual. */

import { html } from 'hono/html'
import { t } from '#http/core/ui/i18n/admin.ts'
import { manualPath } from '#http/core/ui/manual-links.ts'
import type { Html } from './layout.ts'

const index = 'merchant/README.md'

/**
 * The admin's paths that each guide in `docs/` explains. A path includes the paths below it, unless a longer one
 * is listed. `*` stands for one segment.
 */
export const guides: Readonly<Record<string, readonly string[]>> = {
  'merchant/open.md': ['/admin/setup', '/admin/checkout', '/admin/shop'],
  'merchant/ship.md': ['/admin/orders'],
  'merchant/scanner.md': ['/admin/orders/pack'],
  'merchant/change-orders.md': ['/admin/orders/new', '/admin/orders/*/edit', '/admin/orders/*/exchange'],
  'merchant/refunds.md': ['/admin/orders/*/refund'],
  'merchant/returns.md': ['/admin/returns', '/admin/return-settings'],
  'merchant/products.md': [
    '/admin/products',
    '/admin/new',
    '/admin/history',
    '/admin/collections',
    '/admin/add-collection',
    '/admin/feed',
    '/admin/synonyms',
  ],
  'merchant/bulk-changes.md': ['/admin/bulk'],
  'merchant/attributes.md': ['/admin/attributes', '/admin/vendors'],
  'merchant/stock.md': ['/admin/stock', '/admin/backorders'],
  'merchant/stores.md': ['/admin/stores', '/admin/stock/move'],
  'merchant/discounts.md': ['/admin/discounts'],
  'merchant/import.md': ['/admin/import', '/admin/imports', '/admin/export'],
  'merchant/move-in.md': ['/admin/images'],
  'merchant/customers.md': ['/admin/customers'],
  'merchant/customer-groups.md': ['/admin/customer-groups'],
  'merchant/mailing-list.md': ['/admin/subscribers'],
  'merchant/invoices.md': ['/admin/invoices', '/admin/orders/*/invoice', '/admin/checkout/invoice-numbers'],
  'merchant/reports.md': ['/admin/reports'],
  'merchant/month-end.md': ['/admin/month-end'],
  'merchant/gift-cards.md': ['/admin/gift-cards', '/admin/gift-card-settings'],
  'merchant/theme.md': ['/admin/theme', '/admin/home', '/admin/menus', '/admin/pages'],
  'merchant/consumer-law.md': ['/admin/legal', '/admin/withdrawals'],
  'merchant/texts.md': ['/admin/texts', '/admin/mail'],
  'merchant/languages.md': ['/admin/languages'],
  'merchant/redirects.md': ['/admin/redirects'],
  'merchant/snippets.md': ['/admin/snippets'],
  'merchant/payment-methods.md': ['/admin/payments'],
  'merchant/currencies.md': ['/admin/currencies'],
  'merchant/shipping-rates.md': ['/admin/shipping'],
  'merchant/shipping-classes.md': ['/admin/shipping-classes'],
  'merchant/tax.md': ['/admin/tax'],
  'merchant/staff.md': ['/admin/staff', '/admin/profile', '/admin/audit-log'],
  'operating/README.md': ['/cluster'],
  'operating/hosts.md': ['/admin/cluster'],
  'operating/alerts.md': ['/admin/alerts'],
  'operating/erasure.md': ['/admin/erasures'],
  'operating/after-a-restore.md': ['/admin/orders/review'],
  'extending/api/basics.md': ['/admin/keys', '/docs'],
  'extending/api/errors.md': ['/problems'],
  'extending/api/events.md': ['/admin/webhooks'],
  'extending/extensions.md': ['/admin/extensions'],
  'extending/theme.md': ['/admin/theme/css', '/admin/theme/file'],
}

/** Returns the guide of an admin page, or the merchant's index if the page has none. */
export function findGuide(path: string): string {
  const segments = path.split('/')
  let best = { guide: index, length: 0 }
  for (const [guide, patterns] of Object.entries(guides))
    for (const pattern of patterns) {
      const parts = pattern.split('/')
      const isMatch = parts.every((part, at) => part === '*' || part === segments[at])
      if (isMatch && parts.length > best.length) best = { guide, length: parts.length }
    }
  return best.guide
}

/** Renders the links to a page's guide and to the index. They open a tab, so that a form keeps its input. */
export function helpHtml(path: string): Html {
  const link = (page: string, content: Html | string): Html =>
    html`<a href="${manualPath}/${page}" target="_blank" hreflang="en">${content}</a>`
  const icon = html`<svg viewBox="0 0 24 24" aria-hidden="true">
    <path
      d="M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0M9.5 9.5a2.5 2.5 0 1 1 3.6 2.2c-.7.4-1.1.9-1.1 1.8M12 16.5h.01"
    />
  </svg>`
  return html`<div class="menu-help spread">
    ${link(findGuide(path), html`${icon}${t('Help')}`)} ${link(index, t('All guides'))}
  </div>`
}
