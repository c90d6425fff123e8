/** HTML fragments that the cart script shows after "Add to cart", without leaving the page. */

import { html } from 'hono/html'
import type { CartView } from '../../../../node/shop/carts/cart.ts'
import { hasRates } from '../../../../node/shop/quotes/checkout-settings.ts'
import type { AppContext } from '../../../core/context.ts'
import { productImage } from '../../../core/ui/image.ts'
import type { Html } from '../../../core/ui/layouts/layout.ts'
import type { VariantSelector } from '../actions.ts'
import { findItem, itemTitle } from './items.ts'

async function noticeFragment({ responses, i18n }: AppContext, content: Html): Promise<Response> {
  const text = await html`<div class="added">
    ${content}
    <button class="close" type="button" aria-label="${i18n.t('cart.close')}">×</button>
  </div>`
  return responses.html(text.toString())
}

/** Responds with the fragment that confirms an addition to the cart. */
export async function addedNotice(
  shop: AppContext,
  cart: CartView,
  selector: VariantSelector,
  quantity: number,
): Promise<Response> {
  const { i18n } = shop
  const item = findItem(cart, selector)
  const title = itemTitle(i18n, item)
  const totalKey = hasRates(shop.node.quotes.settings().value) ? 'cart.subtotalNow' : 'cart.totalNow'
  const content = html`${productImage(item?.image, '', 'thumbnail')}
    <p>
      <strong>${i18n.t('cart.added')}</strong><br />
      ${quantity} × ${title}<br />
      <small>${i18n.t(totalKey, { total: i18n.money(cart.total, cart.currency) })}</small>
    </p>
    <div class="next">
      <a role="button" class="secondary outline" href="/cart">${i18n.t('cart.show')}</a>
      <a role="button" href="/checkout">${i18n.t('cart.checkout')}</a>
    </div>`
  return await noticeFragment(shop, content)
}

/** Responds with the fragment that explains why an addition failed. */
export async function addFailedNotice(shop: AppContext, text: string): Promise<Response> {
  return await noticeFragment(shop, html`<p class="error">${text}</p>`)
}
