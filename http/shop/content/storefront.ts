import type { SharedContext } from '#http/core/context.ts'
import { textLink } from '#http/core/ui/components.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import type { StorefrontParts } from '#http/core/ui/layouts/parts.ts'
import type { ContentPage } from '#node/shop/content/content-page.ts'
import type { LegalPageKind } from '#node/shop/content/legal.ts'

/** Returns the footer's links to the content pages. */
export function contentLinks({ node, i18n }: SharedContext): StorefrontParts {
  return {
    footerLinks: node.content.footerPages.map((page) => ({
      label: i18n.translate(page.title, 'page'),
      href: contentPageHref(page),
    })),
  }
}

/** Returns the storefront path of a content page. */
export function contentPageHref({ name }: Pick<ContentPage, 'name'>): string {
  return `/pages/${encodeURIComponent(name)}`
}

/** Links to a legal page by its translated title. Returns null if the shop has no such page. */
export function legalPageLink({ node, i18n }: SharedContext, kind: LegalPageKind): Html | null {
  const page = node.content.findLegalPage(kind)
  return page && textLink(contentPageHref(page), i18n.translate(page.title, 'page'))
}
