/** The field for a discount code or a gift card, which the cart and the checkout share. */

import { html, raw } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { strongText } from '#http/core/ui/components.ts'
import type { Content } from '#http/core/ui/forms/fields.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { findTender } from '#http/shop/carts/gift-cards.ts'
import type { CartView } from '#node/shop/carts/cart.ts'
import { discountCodeLengthMax } from '#node/shop/discounts/discount.ts'

type CodePanel = {
  /** Where the buttons send their form, with `step` set to `apply` or `remove`, and the typed `code`. */
  readonly action: string
  /** The code that the shopper has entered earlier. */
  readonly applied: string | undefined
  /** Why that code is not used, or ''. */
  readonly note: string
  /** The code that was just refused, and why. */
  readonly error: { readonly code: string; readonly text: Content } | null
  readonly hiddenFields?: Content
}

/** Renders the field for a code and the applied discount code, unless no code can apply to the cart. */
export function codePanel(shop: AppContext, cart: CartView, panel: CodePanel): Html {
  const { i18n, node } = shop
  const { action, applied, note, error, hiddenFields } = panel
  const isOpen = applied !== undefined || error !== null
  const takesCards = findTender(shop) !== undefined
  const title = i18n.t(takesCards ? 'giftCard.add' : 'discount.add')
  if (node.quotes.buysGiftCards(cart) || !(isOpen || takesCards || node.discounts.hasAny()))
    return html`<div id="discount"></div>`
  const appliedHtml = (code: string): Html =>
    html`<p class="applied-code spread">
      <span class="breakable" id="applied-code"
        >${note || i18n.write('discount.applied', { code: strongText(code) })}</span
      >
      <button
        id="remove-code"
        class="link"
        name="step"
        value="remove"
        formaction="${action}"
        aria-label="${i18n.t('discount.removeCode', { code })}"
      >
        ${i18n.t('cart.remove')}
      </button>
    </p>`
  return html`<details id="discount-panel" ${isOpen && 'open'}>
    <summary>${title}</summary>
    <div id="discount">
      ${hiddenFields}
      <label for="code" class="visually-hidden">${takesCards ? title : i18n.t('discount.code')}</label>
      <div class="code-entry">
        <input
          id="code"
          name="code"
          value="${error?.code}"
          maxlength="${2 * discountCodeLengthMax}"
          autocomplete="off"
          autocapitalize="characters"
          spellcheck="false"
          ${raw(error === null ? '' : 'aria-invalid="true" aria-describedby="code-error"')}
        />
        <button id="apply-code" class="secondary" name="step" value="apply" formaction="${action}">
          ${i18n.t('discount.apply')}
        </button>
      </div>
      ${error && html`<small id="code-error" class="error">${error.text}</small>`}
      ${applied !== undefined && appliedHtml(applied)}
    </div>
  </details>`
}
