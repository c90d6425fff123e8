import { html } from 'hono/html'
import type { ContentPage } from '../../../node/shop/content/content-page.ts'
import { SoukError } from '../../../node/util/errors.ts'
import type { SharedContext } from '../../core/context.ts'
import { sharedPage, type SharedVisit } from '../../core/routes/shared.ts'
import { costs } from '../../core/server/rate-limits/costs.ts'
import { plainText } from '../../core/ui/description/plain-text.ts'
import { safeDescription } from '../../core/ui/description/sanitize.ts'
import type { View } from '../../core/ui/layouts/layout.ts'
import type { StorefrontParts } from '../../core/ui/layouts/parts.ts'

function contentPageView({ shop, params }: SharedVisit): View {
  const page = shop.node.content.findPage(params['name'])
  if (page === null) throw new SoukError('not-found', 'there is no such page')
  const body = html`<section class="content-page">
    <h1>${page.title}</h1>
    ${safeDescription(page.text)}
  </section>`
  return { title: page.title, canonical: contentPageHref(page), description: plainText(page.text), body }
}

/** The storefront routes of the content pages. */
export const storefrontContentPages = [sharedPage('/pages/:name', { cost: costs.local }, contentPageView)]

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
