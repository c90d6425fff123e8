import type { AppContext } from '#http/core/context.ts'
import { requireLanguage, getLocaleToStore } from '#http/core/languages.ts'
import { checkFields, requireFields } from '#http/shop/carts/fields.ts'
import { loadOrder } from '#http/shop/orders/actions.ts'
import {
  fromMethodChoice,
  requireTransfer,
  toMethodChoice,
  type MethodChoice,
} from '#http/shop/orders/payment/on-invoice.ts'
import type { SellingCurrency } from '#node/shop/currency/conversion.ts'
import { getAmountDue } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { PaymentMethod, Purchase } from '#node/shop/orders/payment-methods.ts'
import { needsDelivery } from '#node/shop/orders/shipments/fulfillment.ts'
import { conflict } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import type { Draft } from './node/draft.ts'
import { staffOrdersOf } from './service.ts'

/**
 * Returns the draft with a payment method. If staff chose none, it gets the first method that the shop offers
 * for the draft's total and currency.
 * @throws `invalid-request` for a method that the shop does not offer
 */
export async function withPaymentMethod<Given extends Draft>(
  { node }: AppContext,
  draft: Given,
): Promise<Given> {
  const base = draft.edit ?? draft.exchange
  const { currency, contact } = base === undefined ? draft : (await node.orders.get(base.order)).order
  requireTransfer(draft)
  if (draft.isOnInvoice) return { ...draft, paymentMethod: 'bank-transfer' }
  // Staff may choose a country that the checkout does not serve, but no currency that its carrier can't collect.
  const isCollected = (method: PaymentMethod): boolean =>
    method !== 'on-delivery' || node.payments.canCollect(currency, contact?.country)
  const { paymentMethod = node.payments.listMethods({ total: draft.total, currency }).find(isCollected) } =
    draft
  if (paymentMethod !== undefined && !node.payments.listMethods({ currency }).includes(paymentMethod))
    throw invalidField('paymentMethod', 'must be one of GET /api/payment-methods')
  if (paymentMethod !== undefined && !isCollected(paymentMethod))
    throw invalidField('paymentMethod', 'is not offered in this currency')
  return { ...draft, paymentMethod }
}

/**
 * Validates the metadata of a draft and its lines against the custom fields that extensions have declared.
 * @throws `invalid-request` if a declared field has an invalid value
 */
export function requireDraftFields(shop: AppContext, { lines, metadata }: Draft): void {
  requireFields(checkFields(shop, 'checkout', metadata))
  for (const [index, line] of lines.entries())
    requireFields(checkFields(shop, 'line', line.metadata), `lines.${index}.`)
}

/** Returns the ways to pay that staff can choose for a purchase. They can put anybody's goods on invoice. */
export function listMethodChoices(
  { node }: AppContext,
  purchase: Purchase & { currency: string },
): MethodChoice[] {
  const methods = node.payments.listMethods(purchase)
  // Without another method, staff would have no choice but to let the order ship unpaid.
  const isOffered = methods.length > 0 && node.debts.findTermDays(purchase.currency) !== null
  return isOffered ? [...methods, 'on-invoice'] : methods
}

/** Returns the ways to pay that staff can choose for an order's amount due and its delivery country. */
export function listOfferedMethods(shop: AppContext, order: OrderRecord): MethodChoice[] {
  const country = needsDelivery(order) ? order.contact?.country : undefined
  const purchase = {
    ...omitUndefined({ total: getAmountDue(order) || undefined, country }),
    currency: order.currency,
  }
  return listMethodChoices(shop, purchase).filter(
    (one) => one !== 'on-invoice' || order.requiresShipping !== false,
  )
}

/**
 * Changes how an unpaid order will be paid.
 * @throws `conflict`, also for a method that the shop does not offer; `not-found`, `precondition-failed`
 */
export async function changePaymentMethod(
  shop: AppContext,
  base: NonNullable<Draft['edit']>,
  method: MethodChoice,
  by: string,
): Promise<void> {
  const order = await loadOrder(shop, base.order)
  const isKept = method === toMethodChoice(order, order.paymentMethod)
  // The command says why an order can't be on invoice.
  if (!isKept && method !== 'on-invoice' && !listOfferedMethods(shop, order).includes(method))
    throw conflict('the shop does not offer this payment method for the order')
  await staffOrdersOf(shop).setPaymentMethod(base, fromMethodChoice(method), by)
}

/**
 * Returns a new order's `locale` for the language that staff have chosen.
 * @throws `invalid-request` for a language that shoppers can't choose
 */
export function readLocale(shop: AppContext, chosen: string | undefined): string | undefined {
  return chosen ? getLocaleToStore(requireLanguage(shop, chosen, 'locale')) : undefined
}

/**
 * Returns the currency that staff have chosen for a new order, or else the shop's own.
 * @throws `invalid-request` for a currency that the shop does not have
 */
export function readCurrency({ node: { currency } }: AppContext, chosen: unknown): SellingCurrency {
  if (chosen === undefined || chosen === currency.own().code) return currency.own()
  if (typeof chosen === 'string' && currency.findFurther(chosen) !== null) return currency.resolve(chosen)
  throw invalidField('currency', 'the shop takes no orders in this currency')
}
