/** The document of every page. */
import { html } from 'hono/html'
import type { Product } from '../../node/catalog/product.ts'
import type { HeaderList } from '../kit/answers.ts'
import type { Shop } from '../shop.ts'

export type Html = ReturnType<typeof html>

/** A page as its handler makes it. */
export type View = {
  readonly title: string
  readonly body: Html
  readonly status?: number
  readonly headers?: HeaderList
  /** The path that search engines should keep. They keep no page without one. */
  readonly canonical?: string
  /** One or two sentences for search engines; the shop's own when absent. */
  readonly description?: string
  /** The product that the page sells: search engines and messengers show it with picture and price. */
  readonly product?: Product
  /** Words in the search box. */
  readonly q?: string
  /** Scripts besides htmx and shop.js. */
  readonly scripts?: readonly string[]
  /** Styles besides those of all pages. */
  readonly styles?: readonly string[]
}

const htmxConfig = JSON.stringify({
  // The security policy allows no inline styles.
  includeIndicatorCSS: false,
  // A menu that the visitor has opened stays open. The first name is htmx's own default.
  morphIgnore: ['data-htmx-powered', 'open'],
})

function head(shop: Shop, view: View, frame: Frame): Html {
  const { assets } = shop
  // As modules, scripts don't share their names.
  const own = (script: string): Html => html`<script src="${assets.url(script)}" type="module"></script>`
  const { title, scripts = [], styles = [] } = view
  return html`<head>
    <meta charset="utf-8" />
    <meta name="viewport" content="width=device-width, initial-scale=1" />
    <meta name="color-scheme" content="light dark" />
    <meta name="htmx-config" content="${htmxConfig}" />
    <title>${title === frame.name ? title : `${title} · ${frame.name}`}</title>
    <link rel="preload" href="${assets.url('figtree.woff2')}" as="font" type="font/woff2" crossorigin />
    ${['shop.css', ...(frame.styles ?? []), ...styles].map((style) => html`<link rel="stylesheet" href="${assets.url(style)}" />`)}
    <link rel="icon" href="${frame.icon}" />
    ${frame.head(view)}
    <script src="${assets.url('htmx.js')}" defer></script>
    ${['shop.js', ...(frame.scripts ?? []), ...scripts].map(own)}
  </head>`
}

/** The frame around a page: the shop's or the staff's. */
export type Frame = {
  /** Behind the title of each page. */
  readonly name: string
  readonly icon: string
  readonly language: string
  /** The first link of each page, for people who use the keyboard. */
  readonly skip: string
  /** The tags for search engines. */
  readonly head: (view: View) => Html
  readonly header: Html
  readonly footer: Html | ''
  readonly styles?: readonly string[]
  readonly scripts?: readonly string[]
}

export async function render(shop: Shop, view: View, frame: Frame): Promise<Response> {
  const { words } = shop
  // shop.js says these when a request got lost.
  const [lost, again] = [words.say('frame.lost'), words.say('frame.again')]
  const text = await html`<!doctype html>
    <html lang="${frame.language}">
      ${head(shop, view, frame)}
      <body data-lost="${lost}" data-again="${again}">
        <a class="skip" href="#content">${frame.skip}</a>
        ${frame.header}
        <main class="container" id="content" tabindex="-1">${view.body}</main>
        ${frame.footer}
      </body>
    </html>`
  return shop.answers.html(text.toString(), view.status, view.headers)
}
