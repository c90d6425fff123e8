/** Reads and validates the checkout form, and prices the cart for the form's values. */

import { noteLengthMax, type Contact } from '#crdt/order-details.ts'
import type { AppRequest } from '#http/core/context.ts'
import { emailField } from '#http/core/routes/request-schemas.ts'
import type { Errors, FormValues } from '#http/core/ui/forms/fields.ts'
import { readTrimmed } from '#http/core/ui/forms/form-input.ts'
import {
  addressToFormValues,
  shownCountry,
  validateAddress,
  type AddressFormOptions,
} from '#http/shop/addresses/address.ts'
import { decidesPrice } from '#http/shop/addresses/api-input.ts'
import { validateBilling } from '#http/shop/addresses/billing.ts'
import { checkFields, listCheckoutFields, toControlName } from '#http/shop/carts/fields.ts'
import { getRest, planEnteredCards, type EnteredCards } from '#http/shop/carts/gift-cards.ts'
import { listShortages } from '#http/shop/carts/shortages.ts'
import { isFinalRefusal, readSavedCode } from '#http/shop/discounts/link.ts'
import { readShopperContact } from '#http/shop/orders/order-contact.ts'
import { listUnpaidOrders } from '#http/shop/orders/storefront/unpaid.ts'
import { discountRefusalText, uncheckedCodeText } from '#http/shop/quotes/codes.ts'
import { quoteHooks } from '#http/shop/quotes/hooks.ts'
import type { CartQuote } from '#http/shop/quotes/serializers.ts'
import type { SavedAddress } from '#node/shop/accounts/account.ts'
import type { CartView } from '#node/shop/carts/cart.ts'
import { normalizeCode, type DiscountRefusal } from '#node/shop/discounts/discount.ts'
import type { Purchase } from '#node/shop/orders/payment-methods.ts'
import { listLostGifts } from '#node/shop/quotes/best-quote.ts'
import { getHome } from '#node/shop/quotes/checkout-settings.ts'
import type { Shortage } from '#node/shop/stock/stock.ts'
import type { SoukError } from '#util/errors.ts'
import type { OrderId, VariantId } from '#util/ids.ts'
import { mergeMetadata, type Metadata } from '#util/metadata.ts'
import type { Address } from '#util/postal-address.ts'
import { findInvoiceOffer, type InvoiceOffer } from './on-invoice.ts'
import { isForCart, toPurchase } from './payment-methods.ts'
import { quoteCart } from './quote.ts'
import { readShown } from './shown.ts'

/**
 * The value of the checkout form's `to` field that selects a new address. No saved address id contains a `+`.
 */
export const newAddress = '+'

/** The state of one request to the checkout page: the shopper's cart, saved addresses and form values. */
export type Checkout = AppRequest & {
  /** The items that the order takes. */
  readonly cart: CartView
  /** Whether further items stay in the cart, because the order takes only its gift cards. */
  readonly hasRest?: boolean
  readonly saved: readonly SavedAddress[]
  /**
   * The form's values. `discountCode` is the applied code, and `code` is the text in the field for a new one.
   */
  readonly typed: FormValues
  /** The form's idempotency key. */
  readonly key: string
}

/**
 * Why a discount code was not applied. `cause` is set if the code could not be checked. `order` is set if one
 * of the shopper's unpaid orders has already used the code.
 */
type CodeError = {
  readonly code: string
  readonly text: string
  readonly cause?: SoukError
  readonly order?: OrderId
  /** Set if no discount has the code, which may then be that of a gift card. */
  readonly isUnknown?: boolean
}

/** A checkout with the quote for its form. */
export type PricedCheckout = Checkout & {
  readonly quoted: CartQuote
  readonly destination: Contact
  readonly purchase: Purchase
  readonly invoiceOffer: InvoiceOffer | null
  readonly shortages: readonly Shortage[]
  /** The variant of each gift that the submitted form showed, and that the quote lacks. */
  readonly lostGifts: readonly VariantId[]
  /** The valid discount code that the shopper has entered. The quote uses it only if it lowers the total. */
  readonly enteredCode: string | undefined
  /** The code to keep in the shopper's cookie, for the cart and other tabs. */
  readonly savedCode: string | undefined
  readonly codeError: CodeError | null
  readonly entered: EnteredCards
}

/** Returns the countries to offer for the cart, or undefined for all. */
export function listOfferedCountries({ shop, cart }: Pick<Checkout, 'shop' | 'cart'>): string[] | undefined {
  return shop.node.quotes.listCountries(cart) ?? undefined
}

/**
 * Returns the options for the checkout's address form: the countries to offer, and the extra fields that tax
 * or shipping require.
 */
export function toAddressOptions(checkout: Checkout): AddressFormOptions {
  return {
    countries: listOfferedCountries(checkout),
    isNeeded: (country, name) => decidesPrice(checkout.shop, { country }, name),
  }
}

/** Returns the valid parts of the form's contact, and the errors of all fields. */
export function validateContact(checkout: Checkout): { contact: Contact; errors: Errors } {
  const { shop, typed } = checkout
  const { i18n } = shop
  const email = emailField.safeParse(typed['email'] ?? '')
  const emailError = readTrimmed(typed, 'email') === '' ? 'checkout.emailMissing' : 'checkout.emailWrong'
  const chosen = findChosenAddress(checkout)
  const { address, errors } =
    chosen === undefined
      ? validateAddress(i18n, typed, toAddressOptions(checkout))
      : { address: chosen, errors: {} }
  const note = typed['note'] ?? ''
  const billed = validateBilling(i18n, typed, address.country)
  return {
    contact: { ...address, ...(email.success && { email: email.data }), ...billed.billing },
    errors: {
      ...(!email.success && { email: i18n.t(emailError) }),
      ...errors,
      ...billed.errors,
      ...(note.length > noteLengthMax && { note: i18n.t('address.tooLong', { length: noteLengthMax }) }),
    },
  }
}

/** Returns the values of the checkout form's custom fields as order metadata, and their validation errors. */
export function validateFields({ shop, cart, typed }: Checkout): {
  metadata: Metadata | undefined
  errors: Errors
} {
  const offered = listCheckoutFields(shop, cart)
  const values = offered.map(({ key }) => [key, readTrimmed(typed, toControlName(key))] as const)
  const metadata = mergeMetadata(undefined, Object.fromEntries(values))
  const problems = cart.items.length === 0 ? [] : checkFields(shop, 'checkout', metadata, offered)
  return { metadata, errors: Object.fromEntries(problems.map(({ key, text }) => [toControlName(key), text])) }
}

/** Returns the saved address that the form has selected, if any. */
function findChosenAddress({ saved, typed }: Checkout): Address | undefined {
  const chosen = saved.find(({ id }) => id === typed['to'])
  if (chosen === undefined) return undefined
  const { id: _id, ...address } = chosen
  return address
}

/**
 * Returns the new discount code that the form asks to apply, or null if there is none. A code that the page
 * has already shown as refused (`refusedCode`) is ignored unless the shopper explicitly applies it again, so
 * that it doesn't block the order.
 */
export function readNewCode({ code = '', refusedCode, step }: FormValues): string | null {
  const wanted = normalizeCode(code)
  if (step === 'apply') return wanted
  return wanted === '' || step?.startsWith('remove') || (wanted === refusedCode && step !== 'enter')
    ? null
    : wanted
}

/**
 * Explains why a discount code was refused. If one of the shopper's own unpaid orders has used up the code,
 * such as after leaving a payment page, the message names that order.
 */
async function toRefusalError(
  { shop, cart }: Checkout,
  code: string,
  refusal: DiscountRefusal,
): Promise<CodeError> {
  const isTaken = refusal.reason === 'already-used' || refusal.reason === 'used-up'
  const unpaid = isTaken ? await listUnpaidOrders(shop, cart) : []
  const order = unpaid.find(({ quote }) => quote?.discountCode?.code === code)
  if (order === undefined)
    return {
      code,
      text: discountRefusalText(shop.i18n, refusal, cart.currency),
      isUnknown: refusal.reason === 'unknown',
    }
  return { code, text: shop.i18n.t('discount.unpaidOrder', { number: order.number ?? '' }), order: order.id }
}

/**
 * Returns the code that was applied before this request, or ''. That is the form's code, unless another tab
 * has since changed the code in the shopper's cookie, or the cart to which that code may apply.
 */
function findAppliedCode(checkout: Checkout): string {
  const { cart, typed } = checkout
  const shown = readShown(typed)
  const saved = readSavedCode(checkout)
  const isCurrent =
    shown?.savedCode === saved && (saved === undefined || isForCart(typed['hash'] ?? '', cart))
  return shown === undefined || isCurrent ? normalizeCode(typed['discountCode'] ?? '') : (saved ?? '')
}

/**
 * Returns the contact for which to price the form. Until the shopper enters more than the shop's own country,
 * that has the shop's location, like the cart's estimate. Extensions get only what the shopper has entered.
 */
function toPricedContact({ shop }: Checkout, entered: Contact): Contact {
  const home = getHome(shop.node.quotes.checkoutSettings)
  const isBlank = entered.country === home.country && (entered.region ?? entered.postalCode) === undefined
  return isBlank && quoteHooks.list(shop).length === 0 ? { ...entered, ...home } : entered
}

/**
 * Returns whether the shopper has chosen the form's shipping method, and has not just left it preselected.
 */
export function hasChosenMethod({ shippingMethod, preselected }: FormValues): boolean {
  return shippingMethod !== undefined && shippingMethod !== preselected
}

/**
 * Returns the method for which to price the form. A pickup that was only preselected, as for another address,
 * does not count as chosen if an item has a shipping class. The class may have removed all deliveries.
 */
function findWantedMethod({ shop: { node }, cart, typed }: Checkout): string | undefined {
  const wanted = typed['shippingMethod']
  const isLeftOver =
    !hasChosenMethod(typed) &&
    node.quotes.checkoutSettings.shippingRates.some(({ name, pickup }) => pickup && name === wanted) &&
    cart.items.some(({ variant }) => node.shippingClasses.findForVariant(variant))
  return isLeftOver ? undefined : wanted
}

/** Prices the cart for the form. A new code replaces the applied one only if it is valid, or adds a gift card. */
export async function priceCheckout(checkout: Checkout): Promise<PricedCheckout> {
  const { shop, cart, typed } = checkout
  const country = shownCountry(shop.i18n, typed, { countries: listOfferedCountries(checkout) })
  const destination = validateContact({ ...checkout, typed: { ...typed, country } }).contact
  const { metadata } = validateFields(checkout)
  const choices = {
    contact: toPricedContact(checkout, destination),
    metadata,
    shippingMethod: findWantedMethod(checkout),
  }
  const newCode = shop.node.quotes.buysGiftCards(cart) ? null : readNewCode(typed)
  const applied = typed['step'] === 'remove' ? '' : findAppliedCode(checkout)
  let codeError: CodeError | null =
    newCode === '' ? { code: '', text: shop.i18n.t('discount.missing') } : null
  const shortages = await listShortages(shop, cart)
  let kept = typed['step'] === 'remove' ? undefined : readSavedCode(checkout)
  const toPriced = async (quoted: CartQuote, enteredCode?: string): Promise<PricedCheckout> => {
    const { total, shippingMethod } = quoted.quote
    const code = codeError?.isUnknown && codeError.code === newCode ? newCode : undefined
    const entered = await planEnteredCards(checkout, cart, total, { code, step: typed['step'] })
    if (code !== undefined) codeError = entered.error === null ? null : { code, text: entered.error }
    const purchase = toPurchase(shop, cart, getRest(total, entered.cards), {
      destination,
      shippingMethod: shippingMethod?.name,
      offer: quoted.offer,
    })
    const lostGifts = listLostGifts(readShown(typed)?.gifts, quoted.quote)
    const codes = { enteredCode, savedCode: enteredCode ?? kept, codeError, entered }
    const invoiceOffer = await findInvoiceOffer(shop, cart.user, purchase)
    return { ...checkout, quoted, destination, purchase, invoiceOffer, shortages, lostGifts, ...codes }
  }
  for (const code of new Set([newCode, applied].filter((text): text is string => Boolean(text)))) {
    try {
      const quoted = await quoteCart(checkout, cart, { ...choices, discountCode: code })
      if (quoted.discountRefusal === null) return await toPriced(quoted, code)
      if (code === kept && isFinalRefusal(quoted.discountRefusal)) kept = undefined
      codeError ??= await toRefusalError(checkout, code, quoted.discountRefusal)
    } catch (error) {
      codeError ??= { code, text: uncheckedCodeText(shop.i18n, error), cause: error as SoukError }
    }
  }
  return await toPriced(await quoteCart(checkout, cart, choices))
}

/**
 * Moves the chosen saved address into the form's fields if it is not valid for an order, so the shopper can
 * correct it.
 */
export function openInvalidAddress(checkout: Checkout): Checkout {
  const { shop, typed } = checkout
  const address = findChosenAddress(checkout)
  // Validate the saved address with `isConfirmed`. If it has an unrecognized region or postal code, the
  // shopper already confirmed that when saving the address.
  if (
    address === undefined ||
    readShopperContact(shop, { ...address, isConfirmed: true }).errors.length === 0
  )
    return checkout
  const empty = {
    name: '',
    address: '',
    address2: '',
    city: '',
    region: '',
    postalCode: '',
    country: '',
    phone: '',
  }
  const fields = { ...empty, ...addressToFormValues(address), fieldsCountry: address.country ?? '' }
  return { ...checkout, typed: { ...typed, ...fields, to: newAddress } }
}

/**
 * Undoes the substitution of a shipping method. If the chosen method is not available, Souk selects a
 * substitute. This function selects the chosen method again, unless the shopper has picked another since.
 * Call it before showing the form again, but not before placing an order, which gets the method that was
 * shown. The notice about the substitute then stays while the shopper types, and the chosen method returns as
 * soon as it is available, such as after a typo in the postal code is corrected.
 */
export function restoreWantedMethod(checkout: Checkout): Checkout {
  const { typed } = checkout
  const { wantedMethod, substitute, shippingMethod } = typed
  if (wantedMethod === undefined || shippingMethod !== substitute) return checkout
  return { ...checkout, typed: { ...typed, shippingMethod: wantedMethod } }
}
