import { html } from 'hono/html'
import type { ContentPage } from '../../../node/shop/content/content-page.ts'
import { SoukError } from '../../../node/util/errors.ts'
import type { AppContext } from '../../core/context.ts'
import { visitors, type Visit } from '../../core/routes/page.ts'
import { costs } from '../../core/server/rate-limits/costs.ts'
import { plainText } from '../../core/ui/description/plain-text.ts'
import { safeDescription } from '../../core/ui/description/sanitize.ts'
import { contentPageHref } from '../../core/ui/format.ts'
import type { View } from '../../core/ui/layouts/layout.ts'
import type { StorefrontParts } from '../../core/ui/layouts/parts.ts'

type PageRequest = Pick<Visit, 'shop' | 'context'>

/** Returns the content page that the path names, or null. */
export function findPage({ shop, context }: PageRequest): ContentPage | null {
  return shop.node.content.pages.find(({ name }) => name === context.req.param('name')) ?? null
}

/** Returns the content page that the path names. @throws `not-found` */
export function requirePage(request: PageRequest): ContentPage {
  const found = findPage(request)
  if (found === null) throw new SoukError('not-found', 'there is no such page')
  return found
}

function contentPageView(page: ContentPage): View {
  const body = html`<section class="content-page">
    <h1>${page.title}</h1>
    ${safeDescription(page.text)}
  </section>`
  return { title: page.title, canonical: contentPageHref(page), description: plainText(page.text), body }
}

/** The storefront route that shows a content page. */
export const storefrontContentPages = [
  visitors.get('/pages/:name', { cost: costs.local }, (visit) => contentPageView(requirePage(visit))),
]

/** Returns the footer's links to the content pages. */
export function contentLinks({ node }: AppContext): StorefrontParts {
  return {
    footerLinks: node.content.pages.map((page) => ({ label: page.title, href: contentPageHref(page) })),
  }
}
