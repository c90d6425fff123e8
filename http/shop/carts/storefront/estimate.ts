import { html } from 'hono/html'
import type { CartView } from '../../../../node/shop/carts/cart.ts'
import { hasRates } from '../../../../node/shop/quotes/checkout-settings.ts'
import type { AppContext } from '../../../core/context.ts'
import type { I18n } from '../../../core/ui/i18n/messages.ts'
import type { Html } from '../../../core/ui/layouts/layout.ts'
import { countryName } from '../../addresses/countries.ts'
import type { CartQuote } from '../../quotes/serializers.ts'
import { totalsHtml } from '../../quotes/totals.ts'

/** Renders how much is missing for free shipping, if that can be reached. */
export function freeShippingHint(
  i18n: I18n,
  { missingForFreeShipping }: CartQuote,
  currency: string,
): Html | '' {
  if (missingForFreeShipping === null) return ''
  const amount = html`<strong>${i18n.money(missingForFreeShipping, currency)}</strong>`
  return html`<p class="free-shipping">${i18n.write('cart.freeShipping', { amount })}</p>`
}

/** Renders a cart's total. In a shop with rates it is an estimate for the shop's own location, and says so. */
export function estimateHtml({ i18n, node }: AppContext, cart: CartView): Html {
  const settings = node.quotes.settings().value
  const estimate = node.quotes.estimate(cart)
  if (!hasRates(settings)) return totalsHtml(i18n, estimate.quote, cart.currency, undefined, 'total')
  const note =
    estimate.quote.shippingMethod === null
      ? i18n.t('cart.estimateLater')
      : i18n.t('cart.estimateFor', { country: countryName(i18n, settings.country ?? '') })
  return html`${freeShippingHint(i18n, estimate, cart.currency)}
    <div>
      ${totalsHtml(i18n, estimate.quote, cart.currency, i18n.t('cart.estimate'), 'total')}
      <small>${note}</small>
    </div>`
}
