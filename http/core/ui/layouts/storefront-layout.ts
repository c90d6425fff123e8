import { html } from 'hono/html'
import type { SharedContext } from '../../context.ts'
import { queryTextLengthMax } from '../../limits.ts'
import type { Layout, Html, View } from './layout.ts'
import type { StorefrontParts } from './parts.ts'
import { seoHead } from './seo.ts'

/** Renders a menu link. Phones show only the icon of the CSS class `name`, and screen readers still read the text. */
function menuLink(href: string, name: string, text: string, more: Html | '' = ''): Html {
  return html`<a class="icon ${name}" href="${href}"><span>${text}</span>${more}</a>`
}

/** The name of the visitor's account. It is null without one, and undefined on a page that does not know its visitor. */
type AccountName = string | null | undefined

function account(shop: SharedContext, name: AccountName): Html {
  const { i18n } = shop
  if (name === null) return menuLink('/login', 'login person', i18n.t('frame.logOn'))
  // shop.js uses the template if a cookie names an account. Without a script, one link serves both kinds of visitors.
  if (name === undefined)
    return html`<noscript>${menuLink('/account', 'person', i18n.t('account.title'))}</noscript>
      ${account(shop, null)} <template id="account">${account(shop, '')}</template>`
  return html`${menuLink('/account', 'account-link truncated person', name)}
    <form method="post" action="/logout"><button class="link">${i18n.t('frame.logOff')}</button></form>`
}

/** Renders the home link: the merchant's logo if there is one, otherwise the shop's name. */
function brand({ branding, assets }: SharedContext): Html {
  const { name, logo } = branding.brand
  if (logo === undefined) return html`<a class="brand" href="/">${name}</a>`
  const image = html`<img src="${assets.logoUrl()}" alt="${name}" height="40" />`
  const darkUrl = assets.darkLogoUrl()
  const dark = html`<source srcset="${darkUrl}" media="(prefers-color-scheme: dark)" />`
  return html`<a class="brand" href="/"
    >${darkUrl === null ? image : html`<picture>${dark}${image}</picture>`}</a
  >`
}

function header(shop: SharedContext, q: string, accountName: AccountName, parts: StorefrontParts[]): Html {
  const { i18n } = shop
  const search = i18n.t('frame.search')
  return html`<header class="top">
    <div class="container row">
      ${brand(shop)}
      <form class="search" role="search" action="/products" method="get">
        <input
          type="search"
          name="q"
          value="${q}"
          maxlength="${queryTextLengthMax}"
          placeholder="${search}"
          aria-label="${search}"
        />
      </form>
      <nav aria-label="${i18n.t('frame.menu')}">
        ${menuLink('/orders', 'parcel', i18n.t('frame.orders'))}
        ${menuLink('/cart', 'bag', i18n.t('frame.cart'), html` <span id="cart-number" hidden></span>`)}
        ${account(shop, accountName)}
      </nav>
      ${parts.map((part) => part.header)}
    </div>
  </header>`
}

function footer({ branding, i18n }: SharedContext, parts: StorefrontParts[]): Html {
  const { name, footer: own } = branding.brand
  const { text = '', links: ownLinks = [] } = own ?? {}
  const links = [...parts.flatMap(({ footerLinks = [] }) => footerLinks), ...ownLinks]
  const paragraphs = text.split(/\n\s*\n/).filter((paragraph) => paragraph.trim() !== '')
  return html`<footer class="bottom">
    <div class="container spread">
      <div>
        <strong>${name}</strong>
        ${paragraphs.map((paragraph) => html`<p>${paragraph}</p>`)}
      </div>
      ${
        links.length === 0
          ? ''
          : html`<nav aria-label="${i18n.t('frame.more')}">
              <ul>
                ${links.map(({ label, href }) => html`<li><a href="${href}">${label}</a></li>`)}
              </ul>
            </nav>`
      }
      ${parts.map((part) => part.footer)}
    </div>
  </footer>`
}

/** Returns the layout of the storefront. */
export function storefrontLayout(
  shop: SharedContext,
  accountName?: AccountName,
  { q = '', menuPath }: Pick<View, 'q' | 'menuPath'> = {},
): Layout {
  const parts = shop.listStorefrontParts(menuPath)
  const { i18n, branding, assets } = shop
  return {
    name: branding.brand.name,
    icon: assets.logoUrl(),
    language: i18n.locale,
    skip: i18n.t('frame.skip'),
    head: (view) => seoHead(shop, view),
    header: header(shop, q, accountName, parts),
    styles: parts.flatMap(({ styles = [] }) => styles),
    footer: footer(shop, parts),
  }
}
