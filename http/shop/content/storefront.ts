import { html } from 'hono/html'
import type { HtmlEscapedString } from 'hono/utils/html'
import type { SharedContext } from '#http/core/context.ts'
import { textLink } from '#http/core/ui/components.ts'
import { safeDescription } from '#http/core/ui/description/sanitize.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import type { StorefrontParts } from '#http/core/ui/layouts/parts.ts'
import type { ContentPage } from '#node/shop/content/content-page.ts'
import type { LegalPageKind } from '#node/shop/content/legal.ts'
import type { Link } from '#node/shop/theme/schema/sections.ts'

/** Returns the footer's links to the content pages. */
export function contentLinks({ node, i18n }: SharedContext): StorefrontParts {
  return {
    footerLinks: node.content.footerPages.map((page) => toPageLink(i18n, page)),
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

/** Returns the link to a content page, in the shopper's language. */
export function toPageLink(i18n: I18n, page: Pick<ContentPage, 'name' | 'title'>): Link {
  return { label: i18n.translate(page.title, 'page'), href: contentPageHref(page) }
}

/** Returns a content page for the store API: in the shopper's language, and with its text sanitized. */
export function serializePage(i18n: I18n, { title, text }: ContentPage): { title: string; text: string } {
  const safe = html`${safeDescription(i18n.translate(text, 'page'))}` as HtmlEscapedString
  return { title: i18n.translate(title, 'page'), text: safe.toString() }
}
