/** Adds snippets and the consent banner to the pages that may have them. */

import { html, raw } from 'hono/html'
import type { AppContext, SharedContext } from '#http/core/context.ts'
import { sharedPage, toHtmlRepresentation } from '#http/core/routes/shared.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { appendTo, defineAsset } from '#http/core/ui/assets/sources.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import type { StorefrontParts, ViewParts } from '#http/core/ui/layouts/parts.ts'
import { legalPageLink } from '#http/shop/content/storefront.ts'
import { awaitsOnlinePayment } from '#http/shop/orders/payment/provider.ts'
import type { Arrival } from '#http/shop/orders/slots.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { dayMs } from '#util/durations.ts'
import { notFound } from '#util/errors.ts'
import { listEnabled } from './actions.ts'
import { describePurchase } from './events.ts'
import { inspect, needsBrowser } from './inspect.ts'
import { createFrameHeaders, createPageHeaders } from './policy.ts'
import { type Placement, purposes, type Snippet } from './schemas.ts'

const file = (name: string): string => import.meta.resolve(`./browser/${name}`)
/** The scripts and styles that only a shop with snippets loads. */
export const snippetAssets = {
  runtime: defineAsset('snippets-runtime.js', file('runtime.js')),
  page: defineAsset('snippets.js', file('storage.js'), file('consent.js'), file('page.js')),
  frame: defineAsset('snippets-frame.js', file('frame.js')),
  styles: defineAsset('snippets.css', file('snippets.css')),
}

/** The script of every page that deletes what snippets have stored, once the shop has none. */
export const cleanupScript = appendTo('shop.js', file('cleanup.js'))

const framePath = '/snippets/confirmation'

/** Returns the snippets that run on a page with these placements. Those of the head come first. */
function listRunning(shop: SharedContext, placements: readonly Placement[]): Snippet[] {
  const snippets = listEnabled(shop).filter(needsBrowser)
  return placements.flatMap((wanted) => snippets.filter(({ placement }) => placement === wanted))
}

/**
 * Returns the purposes that visitors must be asked to consent to, each with the origins that would receive
 * their data.
 */
export function listConsentPurposes(shop: SharedContext) {
  const byPurpose = Map.groupBy(listEnabled(shop).filter(needsBrowser), ({ purpose }) => purpose)
  return purposes.flatMap((name) => {
    const snippets = byPurpose.get(name)
    if (name === 'necessary' || snippets === undefined) return []
    return {
      name,
      origins: [...new Set(snippets.flatMap((one) => [...one.origins, ...inspect(one).namedOrigins]))],
    }
  })
}

/**
 * Renders data as a JSON script element. The snippets' HTML is only a string in that JSON, so it loads
 * nothing before consent and can't break the page's markup.
 */
function dataHtml(data: object): Html {
  const json = raw(JSON.stringify(data).replaceAll('<', '\\u003c'))
  return html`<script type="application/json" id="snippet-data">${json}</script>`
}

function toRunnable({ placement, purpose, html: code }: Snippet) {
  return { placement, purpose, html: code }
}

function banner(shop: SharedContext, asked: ReturnType<typeof listConsentPurposes>): Html {
  const { i18n } = shop
  const text = asked.length > 1 ? 'consent.text' : (`consent.${asked[0]!.name}Text` as const)
  const checkboxes = asked.map(
    ({ name }) => html`<label><input type="checkbox" name="${name}" /> ${i18n.t(`consent.${name}`)}</label>`,
  )
  const choices = html`<details>
    <summary>${i18n.t('consent.customize')}</summary>
    ${checkboxes}
    <button type="button" class="secondary outline" value="save">${i18n.t('consent.save')}</button>
  </details>`
  return html`<section
    class="consent-banner no-print"
    aria-labelledby="consent-title"
    tabindex="-1"
    data-purposes="${JSON.stringify(asked)}"
    hidden
  >
    <div>
      <h2 id="consent-title">${i18n.t('consent.title')}</h2>
      <p>${i18n.t(text)} ${legalPageLink(shop, 'privacy')}</p>
      ${asked.length > 1 && choices}
    </div>
    <div class="consent-actions">
      <button type="button" value="decline">${i18n.t('consent.decline')}</button>
      <button type="button" value="accept">${i18n.t('consent.accept')}</button>
    </div>
  </section>`
}

/**
 * Makes a page ask for consent. It adds `data`, and the scripts that run the snippets that the visitor
 * consents to.
 */
function withConsent(shop: SharedContext, view: ViewParts, data: object): ViewParts {
  const asked = listConsentPurposes(shop)
  return {
    ...view,
    end: html`${view.end}${dataHtml({ ...data, purposes: asked })}`,
    scripts: [...(view.scripts ?? []), snippetAssets.runtime, snippetAssets.page],
    styles: [...(view.styles ?? []), snippetAssets.styles],
  }
}

function metaHtml({ name, property, content }: Readonly<Record<string, string>>): Html {
  return name === undefined
    ? html`<meta property="${property}" content="${content}" />`
    : html`<meta name="${name}" content="${content}" />`
}

/**
 * Adds the snippets to a shared page. A shared page is the same for all visitors, so it has no private data
 * for snippets to read.
 */
export function withSnippets(shop: SharedContext, given: ViewParts): ViewParts {
  const metas = listEnabled(shop).flatMap((snippet) => inspect(snippet).metas)
  const view = metas.length === 0 ? given : { ...given, head: html`${given.head}${metas.map(metaHtml)}` }
  const { snippetData } = view
  const snippets = listRunning(
    shop,
    snippetData?.['product'] ? ['head', 'product', 'footer'] : ['head', 'footer'],
  )
  if (snippets.length === 0) return listConsentPurposes(shop).length > 0 ? withConsent(shop, view, {}) : view
  const headers = { ...view.headers, ...createPageHeaders(snippets) }
  return withConsent(shop, { ...view, headers }, { ...snippetData, snippets: snippets.map(toRunnable) })
}

/**
 * Adds a sandboxed iframe with the snippets to the confirmation page of a new order. The page itself shows
 * personal data, so it runs no snippets and retains its strict content security policy.
 */
export function withPurchase(shop: AppContext, view: View, order: OrderRecord, arrival: Arrival): View {
  if (!arrival.isNew || listRunning(shop, ['head', 'confirmation']).length === 0) return view
  const isUnpaid = awaitsOnlinePayment(shop, order)
  const isAbandoned = isUnpaid && !arrival.isBackFromPaying
  // Report no purchase if the payment was abandoned, or if the order is more than a day old. The browser
  // deduplicates purchases, but may have forgotten an old order that the shopper reopens from the browser
  // history.
  if (isAbandoned || Date.parse(order.createdAt) < shop.now() - dayMs) return view
  const frame = { src: framePath, title: shop.i18n.t('consent.frame') }
  // Omit the purchase data while the order is pending, or the provider may still refuse its payment. The
  // page polls, and sends the data to the frame once the purchase is certain.
  const purchase = order.number === null || isUnpaid ? {} : describePurchase(shop, order)
  return { ...view, ...withConsent(shop, view, { frame, ...purchase }) }
}

/**
 * Serves the document in the order confirmation page's iframe. The parent page posts the order and the
 * visitor's consent to it.
 */
export const framePage = sharedPage(framePath, { cost: costs.local }, ({ shop }) => {
  const snippets = listRunning(shop, ['head', 'confirmation'])
  if (snippets.length === 0) throw notFound('there is no such page')
  const { assets, i18n } = shop
  // Load the scripts as classic scripts. Module scripts would need CORS headers, because the sandboxed frame
  // has an opaque origin.
  const page = html`<!doctype html>
    <html lang="${i18n.languages.page}">
      <head>
        <meta charset="utf-8" />
        <base target="_blank" />
        <title>${i18n.t('consent.frame')}</title>
      </head>
      <body>
        ${dataHtml({ snippets: snippets.map(toRunnable) })}
        <script src="${assets.url(snippetAssets.runtime)}"></script>
        <script src="${assets.url(snippetAssets.frame)}"></script>
      </body>
    </html>`
  return toHtmlRepresentation(shop, page, createFrameHeaders(snippets))
})

/**
 * Returns the hidden consent banner and the footer link that opens it. Every page has both, so that a visitor
 * can withdraw consent without first opening a page that runs the trackers.
 */
export function consentParts(shop: SharedContext): StorefrontParts {
  const asked = listConsentPurposes(shop)
  if (asked.length === 0) return {}
  return {
    footerLinks: [{ label: shop.i18n.t('consent.change'), href: '/#consent' }],
    end: banner(shop, asked),
    scripts: [snippetAssets.runtime, snippetAssets.page],
    styles: [snippetAssets.styles],
  }
}
