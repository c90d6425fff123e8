import type { ContentPage } from '../../../node/shop/content/content-page.ts'
import type { LegalPageKind } from '../../../node/shop/content/legal.ts'
import { SoukError } from '../../../node/util/errors.ts'
import type { SharedContext } from '../../core/context.ts'
import { sharedPage, type SharedVisit } from '../../core/routes/shared.ts'
import { costs } from '../../core/server/rate-limits/costs.ts'
import type { StorefrontParts } from '../../core/ui/layouts/parts.ts'

/** The legal texts by their names at Shopify. */
const policies = new Map<string | undefined, LegalPageKind>([
  ['legal-notice', 'imprint'],
  ['contact-information', 'imprint'],
  ['terms-of-service', 'terms'],
  ['privacy-policy', 'privacy'],
  ['refund-policy', 'withdrawal'],
  ['shipping-policy', 'shipping'],
])

/** Leads from the link that a Shopify shop has given out to the page of that name, or else to its legal text. */
function redirectPolicy({ shop: { node }, params: { name } }: SharedVisit): { location: string } {
  const kind = policies.get(name)
  const page = node.content.findPage(name) ?? (kind && node.content.findLegalPage(kind))
  if (!page) throw new SoukError('not-found', 'there is no such page')
  return { location: contentPageHref(page) }
}

/** The storefront route of Shopify's policies. The theme renders the content pages. */
export const storefrontContentPages = [sharedPage('/policies/:name', { cost: costs.local }, redirectPolicy)]

/** Returns the footer's links to the content pages. */
export function contentLinks({ node }: SharedContext): StorefrontParts {
  return {
    footerLinks: node.content.pages.map((page) => ({ label: page.title, href: contentPageHref(page) })),
  }
}

/** Returns the storefront path of a content page. */
export function contentPageHref({ name }: Pick<ContentPage, 'name'>): string {
  return `/pages/${encodeURIComponent(name)}`
}
