/** Renders the checkout page. */

import { html, raw } from 'hono/html'
import { sumByVariant } from '#crdt/lines.ts'
import { noteLengthMax } from '#crdt/order-details.ts'
import type { AppContext } from '#http/core/context.ts'
import { defineAsset } from '#http/core/ui/assets/sources.ts'
import {
  alert,
  buttonLink,
  finePrint,
  hidden,
  itemList,
  paragraph,
  textLink,
  titledView,
  warningNotice,
  newTabLink,
} from '#http/core/ui/components.ts'
import { safeDescription } from '#http/core/ui/description/sanitize.ts'
import { checkbox, field, type Errors, type FormState, type FormValues } from '#http/core/ui/forms/fields.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { addressFields, addressLines } from '#http/shop/addresses/address.ts'
import { companyFields, vatIdWarning } from '#http/shop/addresses/billing.ts'
import { listCheckoutFields, toControlName } from '#http/shop/carts/fields.ts'
import { saveDelivery } from '#http/shop/carts/saved-delivery.ts'
import { isAvailable } from '#http/shop/carts/serializers.ts'
import { cartItemTitle, mergedNotice } from '#http/shop/carts/storefront/components.ts'
import { isUnderEuLaw } from '#http/shop/content/eu-law.ts'
import { contentPageHref } from '#http/shop/content/storefront.ts'
import { saveCode } from '#http/shop/discounts/link.ts'
import { shortageText } from '#http/shop/orders/storefront/explanations.ts'
import { unpaidOrderNotices } from '#http/shop/orders/storefront/unpaid.ts'
import { isPricedByAddress, quoteHooks } from '#http/shop/quotes/hooks.ts'
import { orderLinesMax } from '#node/shop/carts/cart.ts'
import { legalPageKinds, legalSetting } from '#node/shop/content/legal.ts'
import { hasRatesByCity } from '#node/shop/quotes/checkout-settings.ts'
import type { Shortage } from '#node/shop/stock/stock.ts'
import { isGuest } from '#util/ids.ts'
import { checkoutContactFields } from './slots.ts'
import { hasChosenMethod, newAddress, toAddressOptions, type Checkout, type PricedCheckout } from './state.ts'
import {
  paymentRemark,
  paymentFields,
  discountFields,
  shippingFields,
  summaryLines,
  summaryTotals,
  totalPreview,
  updateStatus,
  choiceCard,
} from './summary.ts'

/** The script of the checkout form. */
export const checkoutScript = defineAsset('checkout.js', import.meta.resolve('./checkout.js'))

/** The errors and messages that the checkout page shows after a submission. */
export type Feedback = {
  readonly errors?: Errors
  readonly message?: Html | string
  readonly shortages?: readonly Shortage[]
  /** Whether the order was refused because of the limits on unpaid orders. */
  readonly isLimited?: boolean
  /**
   * The cart hash that the shopper submitted, if that submission failed in a way that may have placed the
   * order. A retry must send the same hash. With another hash, it would be refused as a different request
   * with the same idempotency key (`key-reused`).
   */
  readonly attemptedHash?: string
}

/**
 * Renders a choice between the saved addresses and a new one. CSS shows `fields` only if a new one is chosen.
 */
function addressChoice({ shop: { i18n }, saved, typed }: Checkout, fields: Html): Html {
  const chosen = saved.find(({ id }) => id === typed['to'])?.id ?? newAddress
  const choice = (value: string, text: string): Html =>
    choiceCard('to', value, value === chosen, html`<span>${text}</span>`)
  if (saved.length === 0) return html`${hidden({ to: newAddress })} ${fields}`
  return html`${saved.map(({ id, ...address }) => choice(id, addressLines(i18n, address).join(', ')))}
    ${choice(newAddress, i18n.t('checkout.elsewhere'))}
    <div class="new-address">${fields}</div>`
}

/** Renders a button that shows the form again for its current values. CSS hides it if scripts run. */
function updateButton(text: string, anchor: string): Html {
  return html`<p class="update">
    <button class="secondary" name="step" value="update" formaction="/checkout#${anchor}">${text}</button>
  </p>`
}

/**
 * Renders the fields for the company, VAT ID and billing address. Few shoppers need them, so they are
 * collapsed, and the billing address is rendered only once its checkbox is checked.
 */
function billingFields(
  { shop, typed, destination, quoted }: PricedCheckout,
  filled: FormState,
  isShipped: boolean,
): Html {
  const { i18n } = shop
  const hasBilling = Boolean(typed['hasBilling'])
  const isOpen = hasBilling || Boolean(typed['company']) || Boolean(typed['vatId'])
  const form = { ...filled, typed: { 'billing.country': destination.country ?? '', ...typed } }
  const choice = html`${checkbox(form, 'hasBilling', i18n.t('billing.other'))}
  ${updateButton(i18n.t('billing.showFields'), 'billing')}`
  const warning = quoted.vatIdNotice
    ? warningNotice(quoted.vatIdNotice)
    : vatIdWarning(i18n, destination.vatId)
  return html`<details id="billing" ${isOpen && 'open'}>
    <summary>${i18n.t(isShipped ? 'billing.add' : 'billing.addCompany')}</summary>
    ${companyFields(i18n, form)}
    <div id="vat-id-warning" role="status">${warning}</div>
    ${(isShipped || hasBilling) && choice}
    <div id="other-address">${hasBilling && addressFields(i18n, form, { isBilling: true })}</div>
  </details>`
}

function contactFields(checkout: PricedCheckout, filled: FormState): Html {
  const { shop, cart, typed } = checkout
  const { i18n } = shop
  const isShipped = cart.items.length === 0 || shop.node.quotes.requiresShipping(cart)
  const isForGuest = isGuest(cart.user)
  const save = html`<label>
    <input type="checkbox" name="save" value="true" ${raw(typed['save'] === 'true' ? 'checked' : '')} />
    ${i18n.t('checkout.save')}
  </label>`
  // The login is a button of the form, so that the input survives it without scripts too.
  const loginLink = html`<button id="log-in" class="link" name="step" value="login">
    ${i18n.t('checkout.logOnLink')}
  </button>`
  const options = toAddressOptions(checkout)
  const showFields = updateButton(i18n.t('address.showFields'), 'destination')
  const afterCountry = options.countries?.length === 1 ? '' : showFields
  const address = addressFields(i18n, filled, { ...options, afterCountry })
  const emailField = field(filled, {
    name: 'email',
    type: 'email',
    autocomplete: 'email',
    lengthMax: 254,
    label: i18n.t('checkout.email'),
    hint: i18n.t('checkout.emailHint'),
  })
  return html`<fieldset>
      <legend>${i18n.t('checkout.contact')}</legend>
      ${isForGuest && finePrint(i18n.write('checkout.logOn', { link: loginLink }))} ${emailField}
      ${checkoutContactFields.render(shop, filled)}
    </fieldset>
    <fieldset id="destination">
      <legend>${i18n.t(isShipped ? 'checkout.address' : 'billing.address')}</legend>
      ${addressChoice(checkout, html`${address} ${isForGuest ? '' : save}`)}
    </fieldset>
    ${billingFields(checkout, filled, isShipped)}`
}

/**
 * Renders a notice that lists the cart items with too little stock and how many of each are left, with a
 * button that lowers the quantities to match.
 */
function shortageNotice({ shop, cart }: Checkout, shortages: readonly Shortage[]): Html | '' {
  const { i18n } = shop
  const reported = new Map(shortages.map((shortage) => [shortage.variant, shortage]))
  const short = sumByVariant(cart.items).flatMap((item) => {
    const { available } = reported.get(item.variant) ?? { available: isAvailable(shop, item) ? Infinity : 0 }
    return item.forSale && (available ?? 0) < item.quantity ? { ...item, available } : []
  })
  if (short.length === 0) return ''
  const known = short.flatMap(({ variant, available }) => (available === null ? [] : [[variant, available]]))
  const action =
    known.length === 0
      ? textLink('/cart', i18n.t('checkout.changeCart'))
      : html`<button id="adjust" name="adjust" value="${JSON.stringify(known)}">
          ${i18n.t('checkout.adjust')}
        </button>`
  return html`<div class="notice shortages">
    ${itemList(short.map((line) => shortageText(i18n, cartItemTitle(shop, line), line)))} ${action}
  </div>`
}

/**
 * Returns the order button's label. Under the consumer law of the EU, the label must state the obligation
 * to pay (Directive 2011/83/EU, article 8(2)), so the text `checkout.orderEea` is used. The exception is a
 * merchant who has customized `checkout.order` but not `checkout.orderEea`: the custom text is used, because
 * it may be the only label in the shop's language.
 */
function orderButtonLabel({ shop, destination }: PricedCheckout): string {
  const { i18n, branding } = shop
  const { texts } = branding.brand
  const hasOnlyOwnLabel = 'checkout.order' in texts && !('checkout.orderEea' in texts)
  return i18n.t(isUnderEuLaw(shop, destination) && !hasOnlyOwnLabel ? 'checkout.orderEea' : 'checkout.order')
}

/** Renders the links to the legal texts. They open in a new tab, so that the form keeps its input. */
function legalLinks({ i18n, node }: AppContext): Html | '' {
  const pages = new Set(legalPageKinds.flatMap((kind) => node.content.findLegalPage(kind) ?? []))
  if (pages.size === 0) return ''
  const links = [...pages].map(
    (page, index) =>
      html`${index !== 0 && ', '}${newTabLink(contentPageHref(page), i18n.translate(page.title, 'page'))}`,
  )
  return paragraph(i18n.write('checkout.legal', { links: html`${links}` }), 'legal-links muted')
}

/** Renders the legal guarantee notice. It precedes the summary, which must stay next to the order button. */
function guaranteeNotice({ node, i18n }: AppContext): Html | '' {
  const { showsGuaranteeAtCheckout } = node.settings.read(legalSetting).value
  const page = showsGuaranteeAtCheckout ? node.content.findLegalPage('guarantee') : null
  if (page === null) return ''
  return html`<section id="guarantee" class="description" aria-label="${i18n.translate(page.title, 'page')}">
    ${safeDescription(i18n.translate(page.text, 'page'))}
  </section>`
}

/**
 * Renders a hidden first submit button, which the browser triggers when the shopper presses Enter. Without
 * it, Enter would trigger a button that applies a code, changes the cart or places the order.
 */
function defaultButton({ shop }: Checkout): Html {
  return html`<button class="visually-hidden" name="step" value="enter" tabindex="-1" aria-hidden="true">
    ${shop.i18n.t('checkout.update')}
  </button>`
}

function checkoutForm(checkout: PricedCheckout, feedback: Feedback): Html {
  const { shop, cart, typed, key, codeError } = checkout
  const { i18n, node } = shop
  const {
    errors = {},
    shortages = [],
    isLimited = false,
    attemptedHash: hash = checkout.quoted.hash,
  } = feedback
  const filled: FormState = { typed, errors, optional: i18n.t('address.optional') }
  // Detect whether the form must repeat an earlier submission whose outcome is unknown. That is the case if
  // the quote has changed since that submission, perhaps because its order was placed and emptied the cart.
  // The form then resends the earlier hash and choices in hidden fields, and shows no new total.
  const isRepeat = hash !== checkout.quoted.hash
  const isPriced = !isRepeat && isPricedByAddress(shop)
  const city = hasRatesByCity(node.quotes.checkoutSettings) ? ' city' : ''
  const declared = listCheckoutFields(shop, cart)
  const hookInputs = ['', 'city', 'address', 'company', ...declared.map((one) => toControlName(one.key))]
  const hookFields = quoteHooks.list(shop).length > 0 ? hookInputs.join(' ') : ''
  const rateFields = isPriced ? ` region postalCode shippingMethod${city}${hookFields}` : ''
  const live = isRepeat ? '' : `country to vatId hasBilling billing.country${rateFields}`
  const { shown, shippingMethod, discountCode, paymentMethod } = typed
  const totals = isRepeat
    ? hidden({ hash, shown, shippingMethod, discountCode, paymentMethod })
    : html`${discountFields(checkout)} ${summaryTotals(checkout)} ${updateStatus(checkout)}`
  const note = { name: 'note', lengthMax: noteLengthMax, rows: 2, isOptional: true }
  const unpaidNotices = unpaidOrderNotices(shop, cart, {
    page: 'checkout',
    shortages,
    isLimited,
    codeOrder: codeError?.order,
  })
  const data = html`data-live="${live}" data-user="${cart.user}" data-guest="${String(isGuest(cart.user))}"`
  return html`<form class="checkout" method="post" action="/checkout" novalidate ${data}>
    ${hidden({ key })} ${defaultButton(checkout)} ${isRepeat ? '' : totalPreview(checkout)}
    ${shortageNotice(checkout, [...checkout.shortages, ...shortages])}
    <div id="unpaid">${unpaidNotices}</div>
    <div class="checkout-fields">
      ${contactFields(checkout, filled)}${declared.map(({ render }) => render(i18n, filled))}
      ${isRepeat ? '' : shippingFields(checkout)}
      ${isPriced && updateButton(i18n.t('checkout.update'), 'shipping')}
      ${isRepeat ? '' : paymentFields(checkout)}
      <details id="note-panel" ${typed['note'] && 'open'}>
        <summary>${i18n.t('checkout.addNote')}</summary>
        ${field(filled, { ...note, label: i18n.t('checkout.note') })}
      </details>
      ${guaranteeNotice(shop)}
    </div>
    <aside class="summary panel" id="summary" aria-label="${i18n.t('checkout.summary')}">
      <div class="summary-head row spread">
        <h2>${i18n.t('checkout.summary')}</h2>
        ${textLink('/cart', i18n.t('checkout.changeCart'))}
      </div>
      ${summaryLines(checkout)} ${totals}
      <p id="update-failed" class="error" role="alert" data-text="${i18n.t('checkout.updateFailed')}"></p>
    </aside>
    <div class="place-order">
      ${legalLinks(shop)}
      <button id="order">${orderButtonLabel(checkout)}</button>
      ${isRepeat ? '' : paymentRemark(checkout)}
    </div>
  </form>`
}

/**
 * Returns the Set-Cookie values that pass the form's code and delivery on to the cart and to other tabs. The
 * next checkout page also gets the `draft`.
 */
export function saveChoices(checkout: PricedCheckout, draft?: FormValues): string[] {
  const { typed, destination, quoted, savedCode } = checkout
  const shippingMethod = hasChosenMethod(typed) ? quoted.quote.shippingMethod?.name : undefined
  return [
    ...saveCode(checkout, savedCode),
    ...checkout.entered.cookies,
    ...saveDelivery(checkout, { contact: destination, shippingMethod, draft }),
  ]
}

/** Renders the checkout page. */
export function checkoutView(checkout: PricedCheckout, feedback: Feedback = {}): View {
  const { shop, cart } = checkout
  const { i18n } = shop

  const { message = null, errors = {}, attemptedHash } = feedback
  const count = Object.keys(errors).length
  const problem = count > 0 ? i18n.t('checkout.wrong', { count }) : message
  const notice =
    cart.items.length > orderLinesMax ? i18n.t('checkout.tooManyLines', { max: orderLinesMax }) : problem
  // If this page asks the shopper to order again, say there that a gift is gone. The next order confirms
  // that.
  const asksAboutGift = message !== null && cart.items.length > 0 && checkout.lostGifts.length > 0
  const form = (): Html => checkoutForm(asksAboutGift ? { ...checkout, lostGifts: [] } : checkout, feedback)
  const nothing = paragraph(buttonLink('/', i18n.t('cart.look')))
  const view = titledView(
    i18n.t('checkout.title'),
    alert(
      notice === null
        ? null
        : paragraph(html`${asksAboutGift && `${i18n.t('checkout.giftGone')} `}${notice}`),
    ),
    mergedNotice(shop, cart),
    cart.items.length === 0 && attemptedHash === undefined ? nothing : form(),
  )
  // Send guests `no-cache`, so that the browser may store the page and restore form input on Back. Account
  // holders keep the default `no-store`, because their address book must not reappear after logout.
  const headers = isGuest(cart.user) ? { 'Cache-Control': 'private, no-cache' } : {}
  const cookies = cart.items.length === 0 ? [] : saveChoices(checkout)
  return { ...view, headers, cookies, isCheckout: true, scripts: [checkoutScript] }
}
