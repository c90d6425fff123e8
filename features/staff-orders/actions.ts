import type { AppContext } from '#http/core/context.ts'
import { requireLanguage, getLocaleToStore } from '#http/core/languages.ts'
import { checkFields, requireFields } from '#http/shop/carts/fields.ts'
import { loadOrder } from '#http/shop/orders/actions.ts'
import type { SellingCurrency } from '#node/shop/currency/conversion.ts'
import { getAmountDue } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { PaymentMethod } from '#node/shop/orders/payment-methods.ts'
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

/** Returns the payment methods that the shop offers for an order's amount due and its delivery country. */
export function listOfferedMethods({ node }: AppContext, order: OrderRecord): PaymentMethod[] {
  const country = needsDelivery(order) ? order.contact?.country : undefined
  return node.payments.listMethods(
    omitUndefined({ total: getAmountDue(order) || undefined, country, currency: order.currency }),
  )
}

/**
 * Changes how an unpaid order will be paid.
 * @throws `conflict`, also for a method that the shop does not offer; `not-found`, `precondition-failed`
 */
export async function changePaymentMethod(
  shop: AppContext,
  base: NonNullable<Draft['edit']>,
  method: PaymentMethod,
  by: string,
): Promise<void> {
  const order = await loadOrder(shop, base.order)
  if (method !== order.paymentMethod && !listOfferedMethods(shop, order).includes(method))
    throw conflict('the shop does not offer this payment method for the order')
  await staffOrdersOf(shop).setPaymentMethod(base, method, by)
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
