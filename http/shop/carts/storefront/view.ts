/** Renders the cart page. */

import { html, raw } from 'hono/html'
import { toLineId } from '#crdt/lines.ts'
import type { AppContext } from '#http/core/context.ts'
import {
  alert,
  buttonLink,
  hidden,
  hiddenWithKey,
  paragraph,
  quietNotice,
  smallText,
  textLink,
} from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import { privateThumbnail } from '#http/core/ui/image.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { cardsHtml } from '#http/shop/carts/gift-cards.ts'
import { metadataHtml } from '#http/shop/carts/metadata.ts'
import { isAvailable } from '#http/shop/carts/serializers.ts'
import { cartNotices } from '#http/shop/carts/slots.ts'
import { productPath } from '#http/shop/catalog/paths.ts'
import { toShownItems } from '#http/shop/catalog/shown-prices.ts'
import { noTaxNote } from '#http/shop/catalog/storefront/price-notes.ts'
import { isPricedByAddress } from '#http/shop/quotes/hooks.ts'
import { quantityMax, type CartItemView, type CartView } from '#node/shop/carts/cart.ts'
import { codePanel } from './code-panel.ts'
import {
  itemRemark,
  cartItemTitle,
  itemUnitPrice,
  estimateHtml,
  giftRows,
  linesText,
  mergedNotice,
} from './components.ts'
import { type Estimate } from './estimate.ts'

/** The htmx attributes of a form that updates the cart in place, after the earlier changes. */
const swapsCart = html`hx-sync="#cart:queue all" hx-target="#cart" hx-select="#cart" hx-swap="outerMorph"`

/** Wraps `content` in a form that updates the cart in place with htmx. */
export function cartChangeForm(content: Html): Html {
  return html`<form
    class="change inline"
    method="post"
    action="/cart/change"
    autocomplete="off"
    hx-post="/cart/change"
    hx-trigger="change, submit"
    ${swapsCart}
  >
    ${content}
  </form>`
}

/** Wraps `content` in a form that applies or removes a code in place. Screen readers announce the result. */
function codeForm(id: string, content: Html): Html {
  return html`<form
    id="${id}"
    class="change"
    method="post"
    action="/cart/code"
    hx-post="/cart/code"
    aria-live="polite"
    ${swapsCart}
  >
    ${content}
  </form>`
}

function quantityField(shop: AppContext, item: CartItemView, isEditable: boolean): Html {
  const { i18n } = shop
  const { variant, quantity: count } = item
  const title = cartItemTitle(shop, item)
  const id = encodeURIComponent(toLineId(item))
  const step = (value: string, sign: string, label: string): Html =>
    html`<button id="step${value}-${id}" class="step" name="step" value="${value}" aria-label="${label}">
      ${sign}
    </button>`
  const stepper = html`<button class="apply">${i18n.t('cart.apply')}</button>
    ${step('-1', '−', i18n.t('cart.less', { title }))}
    <input
      id="quantity-${id}"
      type="number"
      name="quantity"
      value="${count}"
      min="0"
      max="${quantityMax}"
      required
      aria-label="${i18n.t('cart.quantityOf', { title })}"
    />
    ${step('1', '+', i18n.t('cart.more', { title }))}`
  const metadata = JSON.stringify(item.metadata)
  return cartChangeForm(
    html`${hiddenWithKey({ variant, metadata, title, was: String(count) })}
      ${isEditable ? html`<span class="stepper">${stepper}</span>` : hidden({ quantity: String(count) })}
      <button
        id="remove-${id}"
        class="link"
        name="remove"
        value="true"
        formnovalidate
        aria-label="${i18n.t('cart.removeItem', { title })}"
      >
        ${i18n.t('cart.remove')}
      </button>`,
  )
}

/**
 * Renders a cart item. `shown` is the same item with the prices that the product page displays, which may
 * have tax added. The unit price comes from `shown`. The line total comes from `item`, which has the prices
 * as the merchant entered them, so that the lines add up to the subtotal.
 */
function itemRow(
  shop: AppContext,
  cart: CartView,
  item: CartItemView,
  shown: CartItemView,
  estimate: Estimate,
): Html {
  const { i18n } = shop
  const { currency } = cart
  const prices = { price: i18n.money(shown.unitPrice, currency), net: i18n.money(item.unitPrice, currency) }
  const available = isAvailable(shop, item)
  const { variant, handle, forSale } = item
  const title = cartItemTitle(shop, item)
  const image = privateThumbnail(item.image)
  const href = productPath(handle) + toQueryString({ variant })
  const thumbnail = forSale
    ? html`<a class="thumb" href="${href}" tabindex="-1" aria-hidden="true">${image}</a>`
    : html`<div class="thumb">${image}</div>`
  return html`<li
    id="item-${encodeURIComponent(toLineId(item))}"
    ${raw(available ? '' : 'class="unavailable"')}
  >
    ${thumbnail}
    <div class="item-details breakable">
      ${forSale ? textLink(href, title) : html`<span>${title}</span>`} ${metadataHtml(shop, item)}
      ${smallText(i18n.t(prices.price === prices.net ? 'cart.each' : 'cart.eachWithTax', prices), 'subline')}
      ${itemUnitPrice(shop, shown, currency)} ${itemRemark(shop, cart, shown, estimate)}
    </div>
    ${quantityField(shop, item, available)}
    <strong class="sum">${available && i18n.money(item.lineTotal, currency)}</strong>
  </li>`
}

function notices(shop: AppContext, cart: CartView): Html {
  const { i18n } = shop
  const { complete, ordering } = cart
  return html`${complete ? '' : quietNotice(i18n.t('cart.incomplete'))} ${mergedNotice(shop, cart)}
  ${ordering.map(({ order, items: ordered }) => {
    const link = textLink(`/orders/${order}`, i18n.t('cart.orderingLink'))
    return quietNotice(i18n.write('cart.ordering', { items: linesText(shop, ordered), link }))
  })}`
}

/** An incomplete cart may only look empty, so the page does not call it empty. */
export function emptyCart(i18n: I18n, isComplete = true): Html {
  return html`${isComplete && paragraph(i18n.t('cart.empty'))}
  ${paragraph(buttonLink('/', i18n.t('cart.look')))}`
}

function cartList(shop: AppContext, cart: CartView, estimate: Estimate, { codeError }: CartMessages): Html {
  const { i18n } = shop
  const { quoted, code, note } = estimate
  const action = '/cart/code#discount'
  const isMixed = shop.node.quotes.selectNextOrder(cart).items.length < cart.items.length
  const cards = cardsHtml(
    i18n,
    { ...cart, total: quoted.quote.total },
    estimate.cards,
    action,
    isPricedByAddress(shop),
  )
  const rows = toShownItems(shop.node, cart).map((shown, index) =>
    itemRow(shop, cart, cart.items[index]!, shown, estimate),
  )
  return html`<div class="cart-columns">
    <ul class="cart">
      ${rows} ${giftRows(shop, quoted)}
    </ul>
    <div class="cart-end">
      ${note && code === undefined && paragraph(note, 'notice breakable')}
      ${codeForm('code-form', codePanel(shop, cart, { action, applied: code, note, error: codeError ?? null }))}
      ${isMixed && quietNotice(i18n.t('giftCard.first'))}
      ${estimateHtml(shop, cart, quoted, estimate.country)} ${noTaxNote(shop)}
      ${cards && codeForm('cards-form', cards)}
      ${
        cart.items.every((item) => isAvailable(shop, item))
          ? html`<a role="button" id="checkout" href="/checkout">${i18n.t('cart.checkout')}</a>`
          : paragraph(i18n.t(cart.complete ? 'cart.goneFirst' : 'checkout.later'), 'remark subline')
      }
      ${textLink('/', i18n.t('cart.look'))}
    </div>
  </div>`
}

type CartMessages = {
  readonly error?: Html | string
  /** The message that announces a completed cart change to screen readers. */
  readonly done?: Html | string
  /** The discount code that was just refused, and why. */
  readonly codeError?: { readonly code: string; readonly text: string }
}

/** Renders a cart with its estimated total. */
export function cartView(
  shop: AppContext,
  cart: CartView,
  estimate: Estimate,
  messages: CartMessages = {},
): View {
  const { i18n } = shop
  const { error, done = '' } = messages
  const body = html`<section id="cart">
    <h1 tabindex="-1">${i18n.t('cart.title')}</h1>
    <div class="cart-status breakable" role="status">${done}</div>
    ${alert(error ?? null)} ${notices(shop, cart)}
    <form method="post">${cartNotices.render(shop, cart)}</form>
    ${cart.items.length === 0 ? emptyCart(i18n, cart.complete) : cartList(shop, cart, estimate, messages)}
  </section>`
  return { title: i18n.t('cart.title'), body, href: '/cart', cookies: estimate.cookies }
}
