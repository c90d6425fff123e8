/** The frame of the pages that shoppers see. */
import { html } from 'hono/html'
import { ownPageHref } from '../brand/own-page.ts'
import { queryTextLengthMax } from '../kit/limits.ts'
import type { Shop } from '../shop.ts'
import type { Frame, Html } from './layout.ts'
import { searchHead } from './search-engines.ts'

/** `name` is null without an account. */
export type Visitor = { readonly name: string | null }

/** Phones show the picture of this class, and screen readers still say the text. */
function menuLink(href: string, name: string, text: string, more: Html | '' = ''): Html {
  return html`<a class="icon ${name}" href="${href}"><span>${text}</span>${more}</a>`
}

function account({ words }: Shop, { name }: Visitor): Html {
  if (name === null) return menuLink('/log-on', 'person', words.say('frame.logOn'))
  return html`${menuLink('/account', 'who person', name)}
    <form method="post" action="/log-off"><button class="link">${words.say('frame.logOff')}</button></form>`
}

/** A logo says the name by itself. Souk's sign stands beside it. */
function brand({ look, assets }: Shop): Html {
  const { name, logo } = look.brand
  return logo === undefined
    ? html`<a class="brand" href="/">${name}</a>`
    : html`<a class="brand" href="/"><img src="${assets.logoUrl()}" alt="${name}" height="40" /></a>`
}

function header(shop: Shop, q: string, visitor: Visitor): Html {
  const { words } = shop
  const search = words.say('frame.search')
  return html`<header class="top">
    <div class="container">
      ${brand(shop)}
      <form class="search" role="search" action="/" method="get">
        <input
          type="search"
          name="q"
          value="${q}"
          maxlength="${queryTextLengthMax}"
          placeholder="${search}"
          aria-label="${search}"
        />
      </form>
      <nav aria-label="${words.say('frame.menu')}">
        ${menuLink('/orders', 'parcel', words.say('frame.orders'))}
        ${menuLink('/cart', 'bag', words.say('frame.cart'), html` <span id="cart-number" hidden></span>`)}
        ${account(shop, visitor)}
      </nav>
    </div>
  </header>`
}

/** The merchant's. */
function footer({ look, words }: Shop): Html {
  const { name, footer: own } = look.brand
  const { text = '', links: ownLinks = [] } = own ?? {}
  const links = [...look.pages.map((page) => ({ label: page.title, href: ownPageHref(page) })), ...ownLinks]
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
          : html`<nav aria-label="${words.say('frame.more')}">
              <ul>
                ${links.map(({ label, href }) => html`<li><a href="${href}">${label}</a></li>`)}
              </ul>
            </nav>`
      }
    </div>
  </footer>`
}

/** `q`: what stands in the search box. */
export function shopFrame(shop: Shop, visitor: Visitor, q = ''): Frame {
  const { words, look, assets } = shop
  return {
    name: look.brand.name,
    icon: assets.logoUrl(),
    language: words.locale,
    skip: words.say('frame.skip'),
    head: (view) => searchHead(shop, view),
    header: header(shop, q, visitor),
    footer: footer(shop),
  }
}
