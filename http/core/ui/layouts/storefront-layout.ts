import { html } from 'hono/html'
import type { SharedContext } from '#http/core/context.ts'
import { queryTextLengthMax } from '#http/core/limits.ts'
import { itemList, paragraph, textLink } from '#http/core/ui/components.ts'
import { findFontAsset, getColorScheme } from '#http/core/ui/theme/styles.ts'
import type { Link } from '#node/shop/theme/schema/sections.ts'
import type { Layout, Html, View } from './layout.ts'
import type { NavigationItem, PageLocation, StorefrontParts } from './parts.ts'
import { seoHead } from './seo.ts'
import { storefrontNavigation } from './slots.ts'

/** Renders a link with the icon of the CSS class `name`. Screen readers read the text. */
function menuLink(href: string, name: string, text: string, more: Html | '' = ''): Html {
  return html`<a class="icon ${name}" href="${href}"><span>${text}</span>${more}</a>`
}

/**
 * The name of the visitor's account. It is null if the visitor is not logged in, and undefined on a cached
 * page, which does not know its visitor.
 */
type AccountName = string | null | undefined

function account(shop: SharedContext, name: AccountName): Html {
  const { i18n } = shop
  if (name === null) return menuLink('/login', 'login person', i18n.t('frame.logOn'))
  // A cached page shows the login link, which shop.js replaces with the template if a cookie names an
  // account. Without JavaScript, every visitor gets a link to /account instead.
  if (name === undefined)
    return html`<noscript>${menuLink('/account', 'person', i18n.t('account.title'))}</noscript>
      ${account(shop, null)} <template id="account">${account(shop, '')}</template>`
  return html`${menuLink('/account', 'account-link person', name)}
    <form method="post" action="/logout"><button class="link">${i18n.t('frame.logOff')}</button></form>`
}

/** Renders the home link: the merchant's logo if there is one, otherwise the shop's name. */
function brand({ branding, assets }: SharedContext): Html {
  const { name, logo } = branding.brand
  if (logo === undefined) return html`<a class="brand" href="/">${name}</a>`
  const scheme = getColorScheme(branding.theme)
  const url = (scheme === 'dark' ? assets.darkLogoUrl() : null) ?? assets.logoUrl()
  const image = html`<img src="${url}" alt="${name}" height="40" />`
  const darkUrl = scheme === null ? assets.darkLogoUrl() : null
  const dark = html`<source srcset="${darkUrl}" media="(prefers-color-scheme: dark)" />`
  return html`<a class="brand" href="/"
    >${darkUrl === null ? image : html`<picture>${dark}${image}</picture>`}</a
  >`
}

function link({ label, href }: Link, current?: string): Html {
  if (href === current) return html`<a href="${href}" aria-current="page">${label}</a>`
  return textLink(href, label)
}

function menu({ i18n }: SharedContext, items: readonly NavigationItem[], current?: string): Html {
  const entry = ({ label, href = null, links = [] }: NavigationItem): Html => {
    if (links.length === 0) return link({ label, href: href ?? '/' }, current)
    const all = href === null ? links : [...links, { label: i18n.t('catalog.viewAll'), href }]
    const list = all.map((one) => link(one, current))
    return html`<details name="site-menu">
      <summary>${label}</summary>
      <div class="submenu">${list}</div>
    </details>`
  }
  const name = i18n.t('frame.navigation')
  return html`<button class="icon bars" popovertarget="site-menu"><span>${name}</span></button>
    <nav id="site-menu" class="site-menu" aria-label="${name}" popover>
      <button class="icon cross" popovertarget="site-menu"><span>${i18n.t('frame.close')}</span></button>
      ${items.map(entry)}
      <a class="menu-orders" href="/orders">${i18n.t('frame.orders')}</a>
    </nav>`
}

/**
 * Renders the control for the language and the currency, or nothing if there is no choice. It is a disclosure
 * of plain links, so it needs no script, and a choice takes effect at once.
 */
function localization({ i18n }: SharedContext, parts: StorefrontParts[]): Html | '' {
  const lists = [
    ...parts.flatMap(({ languageChoice: choice }) =>
      choice ? { name: 'languages', label: i18n.t('frame.language'), ...choice } : [],
    ),
    ...parts.flatMap(({ currencyChoice: choice }) =>
      choice ? { name: 'currencies', label: i18n.t('frame.currency'), ...choice } : [],
    ),
  ]
  if (lists.length === 0) return ''
  const description = lists.map(({ label, current }) => i18n.labeled(label, current)).join(', ')
  const columns = lists.map(
    ({ name, label, links }) => html`<div class="${name}"><strong>${label}</strong>${links}</div>`,
  )
  return html`<details class="localization">
    <summary class="icon globe">
      <span>${description}</span><b aria-hidden="true">${lists.map(({ current }) => current).join(' · ')}</b>
    </summary>
    <div class="popup">${columns}</div>
  </details>`
}

type Shown = PageLocation & Pick<View, 'q' | 'menuPath' | 'isCheckout'>

function isDead(parts: StorefrontParts[], href: string): boolean {
  return parts.some(({ isDeadLink }) => isDeadLink?.(href))
}

function header(shop: SharedContext, view: Shown, accountName: AccountName, parts: StorefrontParts[]): Html {
  const { i18n } = shop
  const { announcement, logoPosition } = shop.branding.theme
  const cart = menuLink('/cart', 'bag', i18n.t('frame.cart'), html` <span id="cart-number" hidden></span>`)
  const tools = (links: Html): Html =>
    html`<nav class="site-tools" aria-label="${i18n.t('frame.menu')}">
      ${localization(shop, parts)}${links}
    </nav>`
  if (view.isCheckout)
    return html`<header class="site-header">
      <div class="container">${brand(shop)} ${tools(cart)}</div>
    </header>`
  const search = i18n.t('frame.search')
  const announced =
    announcement &&
    (announcement.href === null || isDead(parts, announcement.href)
      ? announcement.text
      : textLink(announcement.href, announcement.text))
  const bar = announcement && paragraph(announced, 'announcement-bar')
  const items = parts.flatMap((part) => part.menu ?? [])
  const orders = menuLink('/orders', 'parcel', i18n.t('frame.orders'))
  return html`<header class="site-header logo-${logoPosition}">
    ${bar}
    <div class="container">
      ${brand(shop)} ${menu(shop, items, view.menuPath)}
      <form class="search" role="search" action="/products" method="get">
        <input
          type="search"
          name="q"
          value="${view.q}"
          maxlength="${queryTextLengthMax}"
          placeholder="${search}"
          aria-label="${search}"
        />
      </form>
      ${tools(html`${orders} ${account(shop, accountName)} ${cart}`)}
    </div>
  </header>`
}

function socialLinks({ isCheckout }: Shown, parts: StorefrontParts[]): Html | '' {
  const links = parts
    .flatMap((part) => part.socialLinks ?? [])
    .map(({ label, href }) => html`<a href="${href}" rel="me">${label}</a>`)
  return isCheckout || links.length === 0 ? '' : html`<div class="social-links row">${links}</div>`
}

function footer({ branding }: SharedContext, view: Shown, parts: StorefrontParts[]): Html {
  const { name, footer: own } = branding.brand
  const columns = view.isCheckout ? [] : parts.flatMap(({ footerColumns = [] }) => footerColumns)
  const listed = new Set(columns.flatMap(({ links = [] }) => links.map((link) => link.href)))
  const ownLinks = (own?.links ?? []).filter(({ href }) => !isDead(parts, href))
  const others = [...parts.flatMap(({ footerLinks = [] }) => footerLinks), ...ownLinks]
  const paragraphs = (own?.text ?? '').split(/\n\s*\n/).filter((text) => text.trim() !== '')
  const column = ({ label, links = [] }: NavigationItem): Html =>
    html`<div class="footer-column">
      <h2>${label}</h2>
      ${itemList(
        links.map((one) => link(one)),
        'plain-list',
      )}
    </div>`
  const otherLinks = others.filter(({ href }) => !listed.has(href)).map((one) => link(one))
  return html`<footer class="site-footer">
    <div class="container">
      <div class="footer-columns">
        <div class="footer-brand">
          <strong>${name}</strong>
          ${paragraphs.map((text) => paragraph(text))} ${socialLinks(view, parts)}
          ${!view.isCheckout && parts.map((part) => part.footerBlock)}
        </div>
        ${columns.map(column)}
      </div>
      <div class="footer-links row">${[otherLinks, parts.map((part) => part.footer)]}</div>
    </div>
  </footer>`
}

/** Returns the layout of the storefront. */
export function storefrontLayout(shop: SharedContext, accountName?: AccountName, shown: Shown = {}): Layout {
  const parts = storefrontNavigation.list(shop).map(({ read }) => read(shop, shown))
  const { i18n, branding, assets } = shop
  const { theme } = branding
  return {
    name: branding.brand.name,
    icon: assets.faviconUrl(),
    language: i18n.languages.page,
    kind: 'storefront',
    colorScheme: getColorScheme(theme),
    fonts: [...new Set([theme.bodyFont, theme.headingFont])].flatMap(
      (font) => findFontAsset(theme, font) ?? [],
    ),
    skip: i18n.t('frame.skip'),
    head: (view) => html`${seoHead(shop, view)}${parts.map((part) => part.head)}`,
    header: header(shop, shown, accountName, parts),
    lastStyles: theme.css.trim() === '' ? [] : [{ name: 'theme.css' }],
    footer: html`${footer(shop, shown, parts)}${parts.map((part) => part.end)}`,
    scripts: parts.flatMap((part) => part.scripts ?? []),
    styles: parts.flatMap((part) => part.styles ?? []),
  }
}
