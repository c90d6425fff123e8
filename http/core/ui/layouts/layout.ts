import { html } from 'hono/html'
import { withCookies } from '#http/core/auth/cookies.ts'
import type { AppRequest, SharedContext } from '#http/core/context.ts'
import { getServedRoute, type ServedRoute } from '#http/core/routes/options.ts'
import { type AssetSource, coreAssets } from '#http/core/ui/assets/sources.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { ViewParts } from './parts.ts'

/** An escaped HTML fragment. */
export type Html = ReturnType<typeof html>

/** An account's name and email, as far as they are known. */
export type Profile = { readonly name?: string; readonly email?: string }

/** The content and metadata of a page, before the layout is applied. */
export type View = ViewParts & {
  readonly title: string
  readonly body: Html
  readonly status?: number
  /** Where the switches of language and currency lead. By default, they lead to the requested page. */
  readonly href?: string
  /**
   * What Back and a reload show, if a form has returned this page. By default, they show the form's page. If
   * the form has succeeded, a browser without scripts loads this URL at once, so it must show the same.
   */
  readonly reloadHref?: string
  /** Set-Cookie values. */
  readonly cookies?: readonly string[]
  /** The canonical path. A page without one is marked `noindex`. */
  readonly canonical?: string
  /**
   * The merchant's title for search engines and browser tabs. It replaces the default, which is `title` plus
   * the shop's name.
   */
  readonly seoTitle?: string
  /** The meta description. If it is empty, that of the shop is used. */
  readonly description?: string
  /** The Open Graph image. The default is the logo. */
  readonly image?: string
  /** The page's schema.org items. */
  readonly structuredData?: readonly object[]
  readonly isProduct?: boolean
  /** The path of the link in the header's menu that the page belongs to. */
  readonly menuPath?: string
  /**
   * Whether this is a checkout page. Its layout omits the menus and the search, so that nothing leads away
   * from the purchase.
   */
  readonly isCheckout?: boolean
  /** The text in the search box. */
  readonly q?: string
  /**
   * The shopper's profile, if the page's handler has loaded it. The page header then does not load it again.
   */
  readonly profile?: Profile
}

const htmxConfig = JSON.stringify({
  // Keep htmx from injecting its loading indicator styles, because the Content Security Policy forbids inline
  // styles.
  includeIndicatorCSS: false,
  // Attributes that htmx keeps when it updates the page: its own marker, and `open`, so that an open menu
  // stays open.
  morphIgnore: ['data-htmx-powered', 'open'],
})

function head({ assets }: SharedContext, view: View, layout: Layout): Html {
  // Load scripts as modules, so that their top-level names cannot collide.
  const own = (script: AssetSource): Html => html`<script src="${assets.url(script)}" type="module"></script>`
  const { title, seoTitle, scripts = [], styles = [] } = view
  const { lastStyles = [], colorScheme } = layout
  const allStyles = new Set([coreAssets.shopStyles, ...(layout.styles ?? []), ...styles, ...lastStyles])
  const styleLinks = [...allStyles].map(
    (style) => html`<link rel="stylesheet" href="${assets.url(style)}" />`,
  )
  const fontLinks = layout.fonts.map(
    (name) =>
      html`<link rel="preload" href="${assets.url({ name })}" as="font" type="font/woff2" crossorigin />`,
  )
  // Link the stylesheets before the fonts. Only the first request can reuse the page's open connection, and
  // the stylesheets need it more, because they block rendering.
  return html`<head>
    <meta charset="utf-8" />
    <meta name="viewport" content="width=device-width, initial-scale=1" />
    <meta name="color-scheme" content="${colorScheme ?? 'light dark'}" />
    <meta name="htmx-config" content="${htmxConfig}" />
    <title>${seoTitle || (title === layout.name ? title : `${title} · ${layout.name}`)}</title>
    ${styleLinks} ${fontLinks}
    <link rel="icon" href="${layout.icon}" />
    ${layout.head(view)}${view.head}
    ${[...new Set([coreAssets.shopScript, ...(layout.scripts ?? []), ...scripts])].map(own)}
  </head>`
}

/** The layout around a page: the storefront's or the admin's. */
export type Layout = {
  /** The suffix of each page title. */
  readonly name: string
  readonly icon: string
  readonly language: string
  /** The class of the root element. */
  readonly kind: 'storefront' | 'admin'
  /** The color scheme, or null to follow the visitor's device. */
  readonly colorScheme: 'light' | 'dark' | null
  /** The names of the font assets to preload. */
  readonly fonts: readonly string[]
  /** The messages in `language`. The default is the storefront's. */
  readonly i18n?: I18n
  /** The text of the skip link for keyboard users. */
  readonly skip: string
  /** The notice for a request that gets no response. The default is the storefront's. */
  readonly lost?: string
  /** The tags for search engines. */
  readonly head: (view: View) => Html
  readonly header: Html
  readonly footer: Html | ''
  readonly styles?: readonly AssetSource[]
  /** Styles that follow those of the view, and so override them. */
  readonly lastStyles?: readonly Pick<AssetSource, 'name'>[]
  readonly scripts?: readonly AssetSource[]
}

/** Renders a view inside a layout. `reload` comes from {@link reloadAttribute}. */
export function pageHtml(shop: SharedContext, view: View, layout: Layout, reload: Html | '' = ''): Html {
  const i18n = layout.i18n ?? shop.i18n
  // shop.js shows these texts when a request fails.
  const lost = layout.lost ?? i18n.t('frame.lost')
  const again = i18n.t('frame.again')
  const scheme = layout.colorScheme && html`data-theme="${layout.colorScheme}"`
  return html`<!doctype html>
    <html lang="${layout.language}" class="${layout.kind}" ${scheme}>
      ${head(shop, view, layout)}
      <body data-lost="${lost}" data-again="${again}" ${reload}>
        <a class="skip" href="#content">${layout.skip}</a>
        ${shop.node.isCopy() && html`<aside class="copy-banner">${i18n.t('frame.copy')}</aside>`}
        ${layout.header}
        <main class="container" id="content" tabindex="-1">${view.body}</main>
        ${layout.footer}${view.end}
      </body>
    </html>`
}

/**
 * If a page is the response to a form, returns the attribute that tells shop.js what Back and a reload show:
 * - `data-reload-href` is the view's own URL.
 * - `data-reload-fallback` is needed only if the browser does not name the page that had the form. It is
 *   empty if the form's URL also has a page, and otherwise the home page.
 */
function reloadAttribute({ shop, context }: AppRequest, { reloadHref }: View, { kind }: Layout): Html | '' {
  if (context.req.method !== 'POST') return ''
  if (reloadHref !== undefined) return html`data-reload-href="${shop.i18n.toPath(reloadHref)}"`
  const posted = (getServedRoute(context) as ServedRoute | undefined)?.spec.path
  const hasPage = shop.routes.some(({ spec }) => spec.method === 'get' && spec.path === posted)
  const home = kind === 'admin' ? '/admin' : shop.i18n.toPath('/')
  return html`data-reload-fallback="${hasPage ? '' : home}"`
}

/**
 * Lets a browser without scripts replace a successful form's response with the view's own URL, so that Back
 * does not ask to send the form again. That URL needs a cookie, so a browser that has sent none keeps the
 * response. It may refuse cookies, and would then lose the result.
 */
function withRefresh({ shop, context }: AppRequest, view: View): View {
  const { reloadHref, status = 200 } = view
  if (context.req.method !== 'POST' || !reloadHref || status !== 200 || !context.req.header('cookie'))
    return view
  const refresh = html`<meta http-equiv="refresh" content="0; url=${shop.i18n.toPath(reloadHref)}" />`
  return { ...view, head: html`${view.head}<noscript>${refresh}</noscript>` }
}

/** Renders a view inside a layout as an HTML response. */
export async function render(request: AppRequest, view: View, layout: Layout): Promise<Response> {
  const { shop } = request
  const text = await pageHtml(
    shop,
    withRefresh(request, view),
    layout,
    reloadAttribute(request, view, layout),
  )
  return withCookies(shop.responses.html(text.toString(), view.status, view.headers), view.cookies)
}
