/** Prices an intent in the state machine, with its promotions and its discount code. */

import type { OrderIntent } from '#crdt/types.ts'
import { sumValue } from '#node/shop/carts/pricing.ts'
import {
  checkConditions,
  type AppliedDiscount,
  type Discount,
  type DiscountRefusal,
} from '#node/shop/discounts/discount.ts'
import type { Customer } from '#node/shop/discounts/discounts-table.ts'
import { createScope } from '#node/shop/discounts/scope.ts'
import { isCardPurchase } from '#node/shop/orders/ledger/gift-cards.ts'
import { isWithinCredit } from '#node/shop/orders/on-invoice/credit-limit.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import type { CardShare } from '#node/shop/orders/parts.ts'
import { findShownQuote, listLostGifts } from '#node/shop/quotes/best-quote.ts'
import { findLacking } from '#node/shop/quotes/known-stock.ts'
import { listPromotions } from '#node/shop/quotes/promotions.ts'
import type { Quote } from '#node/shop/quotes/quote.ts'
import { isGuest, type VariantId } from '#util/ids.ts'
import { orderTotalMax } from '#util/money.ts'
import { checkCart, type Refusal } from './cart-checks.ts'
import { getOffer, getRest } from './intent.ts'
import { checkUnpaidShares } from './unpaid-limits.ts'

type Priced = Pick<OrderRecord, 'total' | 'quote' | 'group'> & {
  readonly discount?: Discount | undefined
  readonly giftCards?: CardShare[] | undefined
}

/** Returns the customer against whom an order's use of a once-per-customer code is counted. */
export function toCustomer(
  tables: OrderRows,
  { user, contact }: Pick<OrderRecord, 'user' | 'contact'>,
): Customer {
  const email = contact?.email
  return { user: tables.addresses.findOwner(user), email: email === '' ? undefined : email }
}

function findDiscount(
  tables: OrderRows,
  intent: OrderIntent,
  code: string,
  at: string,
): (Discount & AppliedDiscount) | DiscountRefusal {
  const discount = tables.discounts.findCode(code, at, tables.currency.resolve(intent.currency))
  if ('reason' in discount) return discount
  const refusal = checkConditions(discount, sumValue(intent.lines), at)
  if (refusal !== null || !discount.isOncePerCustomer) return refusal ?? discount
  const customer = toCustomer(tables, intent)
  if (customer.email === undefined && isGuest(customer.user)) return { reason: 'email-required' }
  return tables.discounts.hasUsed(discount, customer.user) ? { reason: 'already-used' } : discount
}

/**
 * Prices an order request (intent). Returns a refusal instead if its discount code is invalid, its
 * destination can't be shipped to, or its total is too large or differs from the total that the shopper saw.
 */
export function price(tables: OrderRows, intent: OrderIntent, at: string, today: string): Priced | Refusal {
  const subtotal = sumValue(intent.lines)
  const { lines } = intent
  const { total: shown, shippingMethod } = intent.terms
  const isForCards = tables.pricing.areGiftCards(lines)
  const code = isForCards ? undefined : intent.terms.discountCode
  const found = code === undefined ? undefined : findDiscount(tables, intent, code, at)
  if (found !== undefined && 'reason' in found) return { reason: 'discount-invalid', discountRefusal: found }
  const currency = tables.currency.resolve(intent.currency)
  const scope = createScope(tables, lines, currency)
  const entered = found && scope.apply(found)
  if (entered === null)
    return { reason: 'discount-invalid', discountRefusal: { reason: 'no-eligible-items' } }
  const group = tables.groups.findForUser(intent.user)?.group.id
  const promotions = listPromotions(tables, scope, at, currency, group)
  const countStock = (variant: VariantId, store?: string): number =>
    tables.stock.get(variant, store)?.quantity ?? Infinity
  const basket = { lines, promotions, countStock, readToday: () => today }
  const offer = getOffer(intent)
  const listLacking = findLacking(tables, lines, tables.stock.createReader())
  const choices = {
    destination: intent.contact,
    shippingMethod,
    discount: entered,
    offer,
    currency,
    listLacking,
  }
  const isRated = isForCards || offer !== undefined || tables.pricing.isRated()
  const isPlain = !isRated && entered === undefined && promotions.length === 0
  const best = isPlain ? null : findShownQuote(tables, basket, choices, shown)
  if (best === null || (!isRated && best.quote.discountCode === null && !best.quote.promotions))
    return (shown ?? subtotal) === subtotal
      ? { total: subtotal, ...(group && { group }) }
      : { reason: 'total-changed', newTotal: subtotal }
  const { quote, shippingProblem, blockage } = best
  const discount = quote.discountCode === null ? undefined : found
  const { total } = quote
  if (shippingProblem !== null) {
    const blocked = new Set(blockage?.lines.flatMap((line) => lines[line]?.variant ?? []))
    return { reason: 'not-shippable', ...(blocked.size > 0 && { unshippable: [...blocked] }) }
  }
  if (total > orderTotalMax) return { reason: 'too-large' }
  return (shown ?? total) === total
    ? { total, quote, discount, ...(group && { group }) }
    : { reason: 'total-changed', newTotal: total }
}

/** Returns the lines with the unit prices that their quote charges. */
function withQuotedPrices(lines: OrderRecord['lines'], quote: Quote | undefined): OrderRecord['lines'] {
  if (!quote?.isHomeTaxDeducted) return lines
  return lines.map((line, index) => ({ ...line, unitPrice: quote.lines[index]!.amount / line.quantity }))
}

/** Returns the lines of a quote's gifts, which follow the paid lines. */
function listGiftLines({ variants }: OrderRows, quote: Quote | undefined): OrderRecord['lines'] {
  return (quote?.promotions ?? []).flatMap(({ variant }) =>
    variant ? { variant, ...variants.getLabel(variant), quantity: 1, unitPrice: 0, isGift: true } : [],
  )
}

/** Returns the lines of an order with this quote: the paid `lines` at the quote's prices, and then its gifts. */
export function listQuotedLines(
  tables: OrderRows,
  lines: OrderRecord['lines'],
  quote: Quote | undefined,
): OrderRecord['lines'] {
  return [...withQuotedPrices(lines, quote), ...listGiftLines(tables, quote)]
}

/** Returns the shares of an intent's gift cards, undefined if it has none, or null if they can't pay. */
function checkCards({ orders }: OrderRows, intent: OrderIntent, priced: Priced) {
  const { giftCards } = intent.terms
  if (giftCards === undefined) return undefined
  if (isCardPurchase(priced) || getRest(intent, priced.total) < 0) return null
  return orders.giftCards?.checkPayment(giftCards, intent.currency) ?? null
}

/** Prices an intent that can be placed, and otherwise returns the first reason to refuse it. */
export function checkIntent(
  tables: OrderRows,
  intent: OrderIntent,
  at: string,
  today: string,
): Priced | Refusal {
  const priced = checkCart(tables, intent) ?? price(tables, intent, at, today)
  if ('reason' in priced) return priced
  if (listLostGifts(intent.terms.gifts, priced.quote).length > 0) return { reason: 'cart-changed' }
  const { discount } = priced
  const unpaidLimit = checkUnpaidShares(tables, intent, discount)
  if (unpaidLimit !== null) return { reason: 'unpaid-limit', unpaidLimit }
  const giftCards = checkCards(tables, intent, priced)
  if (giftCards === null) return { reason: 'gift-card-changed' }
  if (intent.terms.isOnInvoice && !isWithinCredit(tables, intent, getRest(intent, priced.total)))
    return { reason: 'credit-limit' }
  // Check last whether the email address has already used the code. The answer reveals whether that address
  // has ordered before. To find that out about a stranger, one must therefore submit an otherwise valid
  // order, and risk that it is really placed.
  if (discount?.isOncePerCustomer && tables.discounts.hasEmailUsed(discount, toCustomer(tables, intent)))
    return { reason: 'discount-invalid', discountRefusal: { reason: 'already-used' } }
  return { ...priced, giftCards }
}
