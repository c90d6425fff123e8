import { html, raw } from 'hono/html'
import type { PaymentMethod } from '../../../../node/shop/orders/payment-methods.ts'
import type { Html } from '../../../core/ui/layouts/layout.ts'
import { describeMethod } from '../../payments/actions.ts'
import type { Checkout, Pricing } from './state.ts'

function listMethods({ shop, cart }: Checkout): PaymentMethod[] {
  return shop.node.payments.listMethods(shop.node.quotes.requiresShipping(cart))
}

/** Returns whether the provider is the cart's only payment method, so that the checkout has nothing to ask or explain. */
export function isOnlineOnly(checkout: Checkout): boolean {
  return listMethods(checkout).join() === 'online'
}

/** Renders the choice of a payment method, unless the order is free. `checkout.js` replaces it by its id. */
export function paymentFields(checkout: Checkout, { quoted }: Pricing): Html {
  const { shop, typed } = checkout
  const methods = listMethods(checkout)
  if (methods.length === 0 || isOnlineOnly(checkout) || quoted.quote.total === 0)
    return html`<div id="payment"></div>`
  const chosen = methods.find((method) => method === typed['paymentMethod']) ?? methods[0]
  const choice = (method: PaymentMethod): Html => {
    const { name, description } = describeMethod(shop, method)
    return html`<label class="choice">
      <input
        type="radio"
        id="payment-${method}"
        name="paymentMethod"
        value="${method}"
        ${raw(method === chosen ? 'checked' : '')}
      />
      <span>${name} <small>${description}</small></span>
    </label>`
  }
  return html`<div id="payment">
    <fieldset>
      <legend>${shop.i18n.t('pay.method')}</legend>
      ${methods.map(choice)}
    </fieldset>
  </div>`
}
