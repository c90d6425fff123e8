import { html } from 'hono/html'
import { withdrawPath } from '../../../shop/content/legal.ts'
import type { AppContext } from '../../context.ts'
import { queryTextLengthMax } from '../../limits.ts'
import { contentPageHref, collectionPath } from '../format.ts'
import type { Layout, Html, View } from './layout.ts'
import { seoHead } from './seo.ts'

/** The most collections in the header. If there are more, it links to the list of all. */
const menuLengthMax = 10

/** Renders a menu link. Phones show only the icon of the CSS class `name`, and screen readers still read the text. */
function menuLink(href: string, name: string, text: string, more: Html | '' = ''): Html {
  return html`<a class="icon ${name}" href="${href}"><span>${text}</span>${more}</a>`
}

function account({ i18n }: AppContext, name: string | null): Html {
  if (name === null) return menuLink('/login', 'person', i18n.t('frame.logOn'))
  return html`${menuLink('/account', 'account-link person', name)}
    <form method="post" action="/logout"><button class="link">${i18n.t('frame.logOff')}</button></form>`
}

/** Renders the home link: the merchant's logo if there is one, otherwise the shop's name. */
function brand({ branding, assets }: AppContext): Html {
  const { name, logo } = branding.brand
  if (logo === undefined) return html`<a class="brand" href="/">${name}</a>`
  const image = html`<img src="${assets.logoUrl()}" alt="${name}" height="40" />`
  const darkUrl = assets.darkLogoUrl()
  const dark = html`<source srcset="${darkUrl}" media="(prefers-color-scheme: dark)" />`
  return html`<a class="brand" href="/"
    >${darkUrl === null ? image : html`<picture>${dark}${image}</picture>`}</a
  >`
}

/** Renders the links to the collections, or nothing if none is in the menu. */
function collectionMenu({ node, i18n }: AppContext, current: string | undefined): Html | '' {
  const listed = node.collections.published.filter(({ inMenu }) => inMenu)
  if (listed.length === 0) return ''
  const link = (href: string, text: string): Html =>
    html`<a href="${href}" ${href === current ? html`aria-current="page"` : ''}>${text}</a>`
  return html`<nav class="menu" aria-label="${i18n.t('catalog.collections')}">
    ${listed.slice(0, menuLengthMax).map((collection) => link(collectionPath(collection), collection.title))}
    ${listed.length > menuLengthMax ? link('/collections', i18n.t('catalog.allCollections')) : ''}
    ${link('/products', i18n.t('catalog.title'))}
  </nav>`
}

function header(shop: AppContext, q: string, accountName: string | null, menu: Html | ''): Html {
  const { i18n } = shop
  const search = i18n.t('frame.search')
  return html`<header class="top">
    <div class="container">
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
      ${menu}
    </div>
  </header>`
}

function footer({ branding, i18n, node }: AppContext): Html {
  const { name, footer: own } = branding.brand
  const { text = '', links: ownLinks = [] } = own ?? {}
  const links = [
    ...branding.pages.map((page) => ({ label: page.title, href: contentPageHref(page) })),
    ...ownLinks,
  ]
  const paragraphs = text.split(/\n\s*\n/).filter((paragraph) => paragraph.trim() !== '')
  return html`<footer class="bottom">
    <div class="container">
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
      ${node.content.offersWithdrawal() ? html`<div><a href="${withdrawPath}" role="button" class="outline">${i18n.t('withdraw.link')}</a></div>` : ''}
    </div>
  </footer>`
}

/** Returns the layout of the storefront. `accountName` is null without an account. */
export function storefrontLayout(
  shop: AppContext,
  accountName: string | null = null,
  { q = '', menuPath }: Pick<View, 'q' | 'menuPath'> = {},
): Layout {
  const menu = collectionMenu(shop, menuPath)
  const { i18n, branding, assets } = shop
  return {
    name: branding.brand.name,
    icon: assets.logoUrl(),
    language: i18n.locale,
    skip: i18n.t('frame.skip'),
    head: (view) => seoHead(shop, view),
    header: header(shop, q, accountName, menu),
    styles: menu === '' ? [] : ['collections.css'],
    footer: footer(shop),
  }
}
