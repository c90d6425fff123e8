/**
 * The header's menu and the footer's columns: the merchant's own, or else made of the collections and pages.
 */

import type { SharedContext } from '#http/core/context.ts'
import { collectionPath } from '#http/core/paths.ts'
import { capitalize } from '#http/core/ui/admin-components.ts'
import type { NavigationItem, StorefrontParts } from '#http/core/ui/layouts/parts.ts'
import { toPageLink } from '#http/shop/content/storefront.ts'
import { legalPageKinds } from '#node/shop/content/legal.ts'
import type { Link } from '#node/shop/theme/schema/sections.ts'
import { themeLimits } from '#node/shop/theme/schema/theme.ts'
import type { Handle } from '#util/ids.ts'

/** The most collections in the header's row, and in a column of the footer. */
const collectionsMax = 5

function tryDecode(segment: string): string {
  return new URLSearchParams(`name=${segment.replaceAll('+', '%2B')}`).get('name') ?? ''
}

/**
 * Returns whether shoppers see the product, collection or page with a handle, or undefined if there is none.
 */
function isPublished({ node }: SharedContext, kind: string, handle: string): boolean | undefined {
  if (kind === 'pages') return node.content.isPublished(handle)
  // Shopify's lists `all`, `vendors` and `types` lead to the list of products.
  if (kind === 'collections')
    return node.collections.find(handle)?.published ?? (/^(all|vendors|types)$/.test(handle) || undefined)
  const status = node.catalog.productStatus(handle as Handle)
  return status === null ? undefined : status === 'active'
}

/**
 * Returns whether a link leads to a product, a collection or a page that shoppers can't open: it is not
 * published, or it neither exists nor has a redirect.
 */
export function isDeadLink(shop: SharedContext, href: string): boolean {
  const [, kind, segment = ''] = /^\/(collections|pages|products)\/([^/?#&]+)/.exec(href) ?? []
  if (kind === undefined) return false
  const handle = tryDecode(segment)
  const isShown = isPublished(shop, kind, handle) ?? isPublished(shop, kind, handle.toLowerCase())
  return !(isShown ?? shop.oldUrls?.hasRedirect(shop, href))
}

/** Returns the links to as many collections as a menu can show. */
function listCollectionLinks({ node, i18n }: SharedContext): Link[] {
  const listed = node.collections.published.values().filter(({ inMenu }) => inMenu)
  return [...listed.take(themeLimits.sublinks)].map((one) => ({
    label: i18n.translate(one.title, 'collection'),
    href: collectionPath(one),
  }))
}

/**
 * Returns the header's default menu, for a theme that defines none. If there are many collections, it shows
 * the first three and a submenu, so that the header fits in one row.
 */
export function createMenu(shop: SharedContext): (Link & { links: Link[] })[] {
  const { i18n } = shop
  const links = listCollectionLinks(shop)
  const submenu = {
    label: i18n.t('catalog.collections'),
    href: '/collections',
    links,
  }
  const shown = links.length > collectionsMax ? [...links.slice(0, 3), submenu] : links
  return [...shown, { label: i18n.t('catalog.title'), href: '/products' }].map((item) => ({
    links: [],
    ...item,
  }))
}

/**
 * Returns the footer's default columns, for a theme that defines none. They omit the legal pages, which are
 * linked in the footer's last row.
 */
export function createFooterColumns(shop: SharedContext): { label: string; links: Link[] }[] {
  const { node, i18n, branding } = shop
  const legal = new Set(legalPageKinds.map((kind) => node.content.findLegalPage(kind)?.name))
  const pages = node.content.footerPages
    .filter(({ name }) => !legal.has(name))
    .map((page) => toPageLink(i18n, page))
  const collections = listCollectionLinks(shop)
  const catalog = [
    ...collections.slice(0, collectionsMax),
    ...(collections.length > collectionsMax
      ? [{ label: i18n.t('catalog.allCollections'), href: '/collections' }]
      : []),
    { label: i18n.t('catalog.title'), href: '/products' },
  ]
  const own = (branding.brand.footer?.links ?? []).filter(({ href }) => !isDeadLink(shop, href))
  const account = [
    { label: i18n.t('account.title'), href: '/account' },
    { label: i18n.t('frame.orders'), href: '/orders' },
  ]
  return [
    { label: i18n.t('frame.shopColumn'), links: catalog },
    { label: i18n.t('frame.more'), links: [...pages, ...own] },
    { label: i18n.t('frame.accountColumn'), links: account },
  ].filter(({ links }) => links.length > 0)
}

/**
 * Removes the dead links, so that shoppers get no 404 and don't learn of what is unpublished. A menu item
 * that is left without any link is removed too.
 */
function hideDeadLinks(shop: SharedContext, items: readonly NavigationItem[]): NavigationItem[] {
  const isShown = (href: string): boolean => !isDeadLink(shop, href)
  return items
    .map(({ label, href, links = [] }) => ({
      label,
      href: href && isShown(href) ? href : null,
      links: links.filter((link) => isShown(link.href)),
    }))
    .filter(({ href, links }) => href !== null || links.length > 0)
}

/** The sites whose names are not simply their capitalized domain. */
const siteNames = ['YouTube', 'TikTok', 'LinkedIn', 'WhatsApp', 'GitHub', 'SoundCloud']

/**
 * Labels a social media link with its site's name, such as "Instagram" for instagram.com. For a domain
 * outside `.com`, the label is the host name, since the site's name can't be derived reliably.
 */
function toSocialLink(href: string): Link {
  const host = (URL.parse(href)?.hostname ?? href).replace(/^www\./, '')
  const [, site] = /([^.]+)\.com$/.exec(host) ?? []
  const label = siteNames.find((name) => name.toLowerCase() === site) ?? (site ? capitalize(site) : host)
  return { label, href }
}

/** Returns the menu, and the footer's columns and social links. */
export function navigation(shop: SharedContext): StorefrontParts {
  const { menu, footerColumns, socialLinks } = shop.branding.theme
  return {
    menu: menu === null ? createMenu(shop) : hideDeadLinks(shop, menu),
    footerColumns: footerColumns === null ? createFooterColumns(shop) : hideDeadLinks(shop, footerColumns),
    isDeadLink: (href) => isDeadLink(shop, href),
    socialLinks: socialLinks.map(toSocialLink),
  }
}
