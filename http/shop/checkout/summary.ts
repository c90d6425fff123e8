/** The parts of the checkout form that depend on its quote. `checkout.js` replaces them by their ids. */

import { html } from 'hono/html'
import { hidden, paragraph, quietNotice, smallText, strongText, textLink } from '#http/core/ui/components.ts'
import { privateThumbnail } from '#http/core/ui/image.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { decidesTax } from '#http/shop/addresses/api-input.ts'
import { countryName } from '#http/shop/addresses/countries.ts'
import { cardsHtml, getRest } from '#http/shop/carts/gift-cards.ts'
import { metadataHtml } from '#http/shop/carts/metadata.ts'
import { codePanel } from '#http/shop/carts/storefront/code-panel.ts'
import {
  itemRemark,
  cartItemTitle,
  itemUnitPrice,
  freeShippingHint,
  giftRows,
} from '#http/shop/carts/storefront/components.ts'
import { deliveryText } from '#http/shop/catalog/storefront/delivery.ts'
import { noTaxNote } from '#http/shop/catalog/storefront/price-notes.ts'
import { isUnderEuLaw } from '#http/shop/content/eu-law.ts'
import { brandMarks } from '#http/shop/orders/payment/brands.ts'
import { listPaymentChoices, type PaymentChoice } from '#http/shop/payments/actions.ts'
import { unusedCodeText } from '#http/shop/quotes/codes.ts'
import { totalsHtml } from '#http/shop/quotes/totals.ts'
import type { CartItemView } from '#node/shop/carts/cart.ts'
import { automaticDiscountsMax } from '#node/shop/discounts/discount.ts'
import { listGiftVariants } from '#node/shop/quotes/best-quote.ts'
import { findShippingRefusal } from './quote.ts'
import { toShownCards, type Shown } from './shown.ts'
import { hasChosenMethod, type PricedCheckout } from './state.ts'

/** Renders a radio button as a card. With an `id`, it keeps the focus when the script updates the form. */
export function choiceCard(name: string, value: string, isChecked: boolean, label: Html, id = ''): Html {
  const attributes = html`name="${name}" value="${value}" ${isChecked && 'checked'}`
  const input = html`<input type="radio" ${id && html`id="${id}"`} ${attributes} />`
  return html`<label class="choice inline">${input} ${label}</label>`
}

function shippingRefusalText({ shop, quoted, destination, typed }: PricedCheckout): string {
  const refusal = findShippingRefusal(shop, quoted, destination.country)
  if (refusal === null) return ''
  if (refusal.reason === 'method-unavailable' && !hasChosenMethod(typed)) return ''
  if (refusal.reason === 'declined' || refusal.items) return refusal.message ?? ''
  if (refusal.reason === 'no-rate' && quoted.shippingOptions.length > 0)
    return shop.i18n.t('shipping.choosePickup')
  return shop.i18n.t(`shipping.${refusal.reason}`, {
    country: countryName(shop.i18n, destination.country ?? ''),
    name: shop.i18n.translate(quoted.quote.shippingMethod?.name ?? '', 'shipping'),
  })
}

/**
 * Renders the notice that the chosen shipping method is not available, and that another one is selected. Its
 * hidden fields carry the shopper's choice to the next update of the form (see `restoreWantedMethod`).
 */
function substituteNotice({ typed, quoted }: PricedCheckout, text: string): Html {
  const fields = { wantedMethod: typed['shippingMethod'], substitute: quoted.quote.shippingMethod?.name }
  return html`<p class="notice">${text}${hidden(fields)}</p>`
}

/** Renders the choice of a shipping method, unless the cart needs none. */
export function shippingFields(checkout: PricedCheckout): Html {
  const { shop, cart, quoted } = checkout
  const { i18n } = shop
  const refusal = shippingRefusalText(checkout)
  const isSubstitute = refusal !== '' && quoted.shippingProblem === 'other-method' && !quoted.refusal
  const chosen = quoted.quote.shippingMethod?.name
  const choices = quoted.shippingOptions.map((option, index) => {
    const price = option.price === 0 ? i18n.t('totals.free') : i18n.money(option.price, cart.currency)
    const label = html`<span
        >${i18n.translate(option.name, 'shipping')} ${smallText(deliveryText(i18n, option), 'subline')}</span
      >
      <strong class="nowrap">${price}</strong>`
    return choiceCard('shippingMethod', option.name, option.name === chosen, label, `shipping-${index}`)
  })
  const fields = html`<fieldset>
    <legend>${i18n.t('shipping.method')}</legend>
    ${refusal === '' || isSubstitute ? '' : paragraph(refusal, 'error')} ${choices}
    ${freeShippingHint(i18n, quoted, cart.currency)}
    ${hasChosenMethod(checkout.typed) ? '' : hidden({ preselected: chosen })}
  </fieldset>`
  return html`<div id="substitute">${isSubstitute && substituteNotice(checkout, refusal)}</div>
    <div id="shipping">${refusal === '' && quoted.shippingOptions.length === 0 ? '' : fields}</div>`
}

/**
 * Returns whether the shop's only payment method is online payment through a single provider. The checkout
 * then shows no choice of a payment method.
 */
function isOnlineOnly({ shop: { node }, cart: { currency }, invoiceOffer }: PricedCheckout): boolean {
  return (
    invoiceOffer === null &&
    node.payments.listMethods({ currency }).join() === 'online' &&
    node.gateways.listOffered({ currency }).length === 1
  )
}

/**
 * Returns the first currency in which a purchase that can't be paid gets another payment method, such as a
 * currency that has a bank account. The total is left out, because it differs in that currency.
 */
function findPayableCurrency({ shop: { node }, purchase, invoiceOffer }: PricedCheckout): string | undefined {
  if (invoiceOffer?.isOffered || node.payments.isPayable(purchase)) return undefined
  const { total: _total, ...anyTotal } = purchase
  const offered = node.payments.listMethods(anyTotal)
  return node.currency
    .listOffered()
    .find((currency) =>
      node.payments.listMethods({ ...anyTotal, currency }).some((method) => !offered.includes(method)),
    )
}

/** Returns the message that explains why no payment method is available for the order, or '' if one is. */
export function paymentRefusalText(checkout: PricedCheckout): string {
  const { shop, cart, purchase } = checkout
  const { i18n, node } = shop
  if (checkout.invoiceOffer?.isOffered || node.payments.isPayable(purchase)) return ''
  if (node.payments.hasProvider && node.payments.listMethods().length === 0)
    return i18n.t('pay.none.provider')
  const { currency } = cart
  if (findPayableCurrency(checkout) !== undefined) return i18n.t('pay.none.currency', { currency })
  const reason = node.payments.hasProvider ? 'amount' : purchase.requiresShipping ? 'country' : 'items'
  return i18n.t(`pay.none.${reason}`, { total: i18n.money(purchase.total ?? 0, currency) })
}

/**
 * Renders the remark below the order button: why no payment method is available or, if the shop only takes
 * online payment through one provider, that payment is the next step. Otherwise the element is empty.
 */
export function paymentRemark(checkout: PricedCheckout): Html {
  const refusal = paymentRefusalText(checkout)
  const isNext = isOnlineOnly(checkout) && checkout.purchase.total !== 0
  const marks = brandMarks(checkout.shop.node.gateways.listBrands(checkout.cart.currency))
  const next = isNext
    ? html`<p class="pay-next">${checkout.shop.i18n.t('checkout.payNext')} ${marks}</p>`
    : ''
  const currency = findPayableCurrency(checkout)
  const link =
    currency &&
    textLink(`/checkout?currency=${currency}`, checkout.shop.i18n.t('pay.inCurrency', { currency }))
  const remark = refusal === '' ? next : paragraph(html`${refusal} ${link}`, 'pay-next error')
  return html`<div id="payment-remark">${remark}</div>`
}

/** Returns the choice of payment on invoice, if a member's credit covers the purchase. */
function listInvoiceChoices({ shop: { i18n }, invoiceOffer }: PricedCheckout): PaymentChoice[] {
  if (!invoiceOffer?.isOffered) return []
  const description = i18n.t('pay.about.on-invoice', { days: invoiceOffer.termDays })
  return [{ value: 'on-invoice', name: i18n.t('pay.method.on-invoice'), description, brands: [] }]
}

/** Tells a member why payment on invoice is not among the choices. */
function creditRemark({ shop: { i18n, node }, invoiceOffer }: PricedCheckout): Html | '' {
  if (invoiceOffer === null || invoiceOffer.isOffered || invoiceOffer.available === null) return ''
  const amount = i18n.money(invoiceOffer.available, node.currency.own().code)
  return paragraph(smallText(i18n.t('pay.creditLeft', { amount })))
}

/** Renders the choice of a payment method, unless nothing is to pay. `checkout.js` replaces it by its id. */
export function paymentFields(checkout: PricedCheckout): Html {
  const { shop, typed, purchase } = checkout
  const methods = [...listPaymentChoices(shop, purchase), ...listInvoiceChoices(checkout)]
  if (methods.length === 0 || isOnlineOnly(checkout) || purchase.total === 0)
    return html`<div id="payment">${creditRemark(checkout)}</div>`
  const chosen = methods.find(({ value }) => value === typed['paymentMethod']) ?? methods[0]
  const choice = (method: PaymentChoice): Html => {
    const { value, name, description, brands } = method
    const label = html`<span>${name} ${brandMarks(brands)} ${smallText(description, 'subline')}</span>`
    return choiceCard('paymentMethod', value, method === chosen, label, `payment-${value.replace(':', '-')}`)
  }
  return html`<div id="payment">
    <fieldset>
      <legend>${shop.i18n.t('pay.method')}</legend>
      ${methods.map(choice)}
    </fieldset>
    ${creditRemark(checkout)}
  </div>`
}

/** Renders the field for a discount code and the applied code, unless the shop has no codes. */
export function discountFields(checkout: PricedCheckout): Html {
  const { shop, quoted, codeError, enteredCode: applied } = checkout
  const { i18n } = shop
  const orderLink =
    codeError?.order && html` ${textLink(`/orders/${codeError.order}`, i18n.t('checkout.orderedLink'))}`
  const refusedCode = codeError?.cause === undefined ? codeError?.code : undefined
  return codePanel(shop, checkout.cart, {
    action: '/checkout#discount',
    applied,
    note: applied === undefined ? '' : unusedCodeText(i18n, applied, quoted),
    error: codeError && { code: codeError.code, text: html`${codeError.text}${orderLink}` },
    hiddenFields: hidden({ discountCode: applied, refusedCode }),
  })
}

/** Renders the cart's lines, at their prices for the destination, and its gifts. */
export function summaryLines({ shop, cart, quoted, shortages }: PricedCheckout): Html {
  const { quote } = quoted
  const { i18n } = shop
  const { currency } = cart
  const amounts = new Map(quoted.items.map((item, index) => [item, quote.lines[index]!.amount]))
  const row = (listed: CartItemView): Html => {
    const amount = amounts.get(listed)
    const item = amount === undefined ? listed : { ...listed, unitPrice: amount / listed.quantity }
    return html`<li>
      ${privateThumbnail(item.image)}
      <span class="item-details breakable">
        ${cartItemTitle(shop, item)}<br />
        ${metadataHtml(shop, item)}
        <small>${item.quantity} × ${i18n.money(item.unitPrice, currency)}</small>
        ${itemUnitPrice(shop, item, currency)} ${itemRemark(shop, cart, item, { shortages, quoted })}
      </span>
      <span class="sum">${amount !== undefined && i18n.money(amount, currency)}</span>
    </li>`
  }
  return html`<ul id="lines">
    ${cart.items.map(row)} ${giftRows(shop, quoted)}
  </ul>`
}

/**
 * Returns whether the tax is not final yet, because it depends on a part of the address (region, postal code
 * or city) that the shopper hasn't entered.
 */
function isTaxOpen({ shop, destination }: PricedCheckout): boolean {
  const lacking = (['region', 'postalCode', 'city'] as const).filter(
    (name) => destination[name] === undefined,
  )
  return lacking.some((name) => decidesTax(shop, destination, name))
}

/**
 * Renders the totals together with the hidden field `hash`. The order sends that hash to prove which total
 * the shopper saw. Both are in one element, so that the script can never update one without the other.
 */
export function summaryTotals(checkout: PricedCheckout): Html {
  const { shop, cart, lostGifts, savedCode } = checkout
  const { i18n } = shop
  const { hash, quote, shippingProblem } = checkout.quoted
  const gifts = [...lostGifts, ...listGiftVariants(quote)].slice(0, automaticDiscountsMax)
  const shown: Shown = {
    gifts,
    savedCode,
    cards: toShownCards(checkout.entered.cards),
    currency: cart.currency,
    ...(!isUnderEuLaw(shop, checkout.destination) && { isOutsideEuLaw: true }),
    atMs: Math.floor(shop.node.clusterTime.calendarMs()),
  }
  const remark = (text: string): Html => paragraph(text, 'total-remark muted')
  const homeCountry = (): string => countryName(i18n, shop.node.quotes.checkoutSettings.country ?? '')
  // For a tax-free sale within the EU, show its reason instead of the usual remark about the deducted tax.
  // That remark warns of import duties, which don't apply within the EU.
  const euSale = quote.exemption?.euSale
  const taxRemark = euSale
    ? i18n.t(`sheet.exempt.${euSale}`)
    : quote.isHomeTaxDeducted && i18n.t('checkout.taxDeducted', { country: homeCountry() })
  const isOpen = isTaxOpen(checkout)
  return html`<div id="totals">
    ${hidden({ hash, shown: JSON.stringify(shown) })}
    ${lostGifts.length > 0 && quietNotice(i18n.t('checkout.giftGone'))}
    ${totalsHtml(i18n, quote, cart.currency, isOpen ? i18n.t('cart.estimate') : undefined, 'total')}
    ${noTaxNote(checkout.shop)} ${isOpen && remark(i18n.t('checkout.taxLater'))}
    ${taxRemark && remark(taxRemark)}
    ${shippingProblem === 'no-rate' && remark(shippingRefusalText(checkout))}
    ${cardsHtml(i18n, { ...cart, total: quote.total }, checkout.entered.cards, '/checkout#totals', isOpen)}
    ${checkout.hasRest && remark(i18n.t('giftCard.first'))}
  </div>`
}

/** Renders the amount due that a phone shows above the form, as a link to the summary below it. */
export function totalPreview({ shop: { i18n }, cart, quoted, entered }: PricedCheckout): Html {
  const { total } = quoted.quote
  const due = getRest(total, entered.cards)
  const amount = i18n.money(due, cart.currency)
  return html`<a id="total-preview" class="total-preview spread" href="#summary">
    <span>${i18n.t('checkout.summary')}</span>
    ${strongText(due === total ? amount : i18n.labeled(i18n.t('pay.due'), amount))}
  </a>`
}

/** Renders the live region that tells screen readers the result of an update. */
export function updateStatus(checkout: PricedCheckout): Html {
  const { shop, cart, quoted, enteredCode: code } = checkout
  const { i18n } = shop
  const applied =
    code === undefined ? '' : unusedCodeText(i18n, code, quoted) || `${i18n.t('discount.applied', { code })}.`
  const total = i18n.t('checkout.totalNow', { total: i18n.money(quoted.quote.total, cart.currency) })
  const texts = [
    checkout.codeError?.text ?? applied,
    checkout.lostGifts.length > 0 && i18n.t('checkout.giftGone'),
    shippingRefusalText(checkout),
    paymentRefusalText(checkout),
    total,
    checkout.entered.cards.length > 0 &&
      i18n.labeled(i18n.t('pay.due'), i18n.money(checkout.purchase.total!, cart.currency)),
  ]
  return html`<p id="checkout-status" class="visually-hidden" role="status">
    ${texts.filter(Boolean).join(' ')}
  </p>`
}
