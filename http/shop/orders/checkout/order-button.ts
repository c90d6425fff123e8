/** The order button, and the legal texts above it. */

import { html } from 'hono/html'
import { legalPageKinds } from '../../../../node/shop/content/legal.ts'
import type { AppContext } from '../../../core/context.ts'
import type { Html } from '../../../core/ui/layouts/layout.ts'
import { contentPageHref } from '../../content/storefront.ts'

/**
 * Returns the button's label. In the EEA, it must name the obligation to pay (Directive 2011/83/EU, article 8(2)). A
 * merchant's own label applies everywhere, because it may be the only one in the shop's language.
 */
export function orderButtonLabel({ i18n, node, branding }: AppContext): string {
  const { texts } = branding.brand
  const hasOnlyOwnLabel = 'checkout.order' in texts && !('checkout.orderEea' in texts)
  return i18n.t(node.content.sellsInEea() && !hasOnlyOwnLabel ? 'checkout.orderEea' : 'checkout.order')
}

/** Renders the links to the legal texts. They open in a new tab, so that the form keeps its input. */
export function legalLinks({ i18n, node }: AppContext): Html | '' {
  const pages = new Set(legalPageKinds.flatMap((kind) => node.content.findLegalPage(kind) ?? []))
  if (pages.size === 0) return ''
  const links = [...pages].map(
    (page, index) =>
      html`${index === 0 ? '' : ', '}<a href="${contentPageHref(page)}" target="_blank">${page.title}</a>`,
  )
  return html`<p class="legal-links">${i18n.write('checkout.legal', { links: html`${links}` })}</p>`
}
