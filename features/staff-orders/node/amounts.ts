/** Computes the amounts that an order should end up with after a draft. */

import { sumBy } from 'es-toolkit/math'
import type { AppliedDiscount } from '#node/shop/discounts/discount.ts'
import { getQuote } from '#node/shop/orders/ledger/credits.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { type Quote, isMemberPrice } from '#node/shop/quotes/quote.ts'
import { parsePercent, scale, wholePercent } from '#node/shop/quotes/rounding.ts'
import { getStore } from '#node/shop/quotes/shipping.ts'
import { computeTotals, totalsSchema, type Totals } from '#node/shop/quotes/totals.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { divideDiscount, findInheritedCode } from './discount.ts'
import type { Subject } from './draft.ts'
import { addPromotions } from './group-prices.ts'
import { getEdited, findContinued, describeLines } from './lines.ts'
import { findPromotion, type Part } from './parts.ts'
import { keepsShipping, planWithGroup } from './rating.ts'

/**
 * Returns the totals that a draft starts from: those of the edited order, or else empty totals. If the
 * existing order was taxed, its `pricesIncludeTax` is kept, even if the shop's setting has changed since. The
 * order's `amountStep` is kept too, so that an even exchange costs nothing.
 */
function getStart(subject: Subject, { pricesIncludeTax: isGrossNow, amountStep: stepNow }: Totals): Totals {
  const quote = subject.base && getQuote(subject.base)
  const pricesIncludeTax = quote?.taxes.some(({ rate }) => rate !== '0') ? quote.pricesIncludeTax : isGrossNow
  const totals = getEdited(subject)
    ? totalsSchema.parse(quote)
    : computeTotals({ pricesIncludeTax, lines: [] })
  const amountStep = subject.base?.quote ? subject.base.quote.amountStep : stepNow
  return { ...totals, pricesIncludeTax, ...omitUndefined({ amountStep }) }
}

/**
 * Returns a part's reduction at its new unit price. If a switch between pickup and delivery changes the tax
 * in that price, the share of a percentage or of a multi-buy changes too, so that one of three socks stays
 * free. The share of a group's percentage follows every change of the price, as for another size.
 */
function scaleReduction({ base }: Subject, part: Part, unitPrice: number): number {
  const { formerPrice, reduction } = part
  const promotion = base?.quote?.promotions?.find(({ code }) => code === findPromotion(base, part))
  if (promotion && isMemberPrice(promotion) && reduction > 0) {
    const agreed = base!.lines[part.origin]!.unitPrice
    if (unitPrice === agreed) return reduction
    return part.quantity * scale(reduction, unitPrice, agreed * part.quantity, base!.quote!.amountStep)
  }
  return formerPrice && promotion && promotion.type !== 'amount'
    ? scale(reduction, unitPrice, formerPrice, base?.quote?.amountStep)
    : reduction
}

/**
 * Returns whether a draft must be refused unless its buyer is exempt from tax. An order that is exempt can
 * lose the exemption only if all of its lines are taxed anew, as in an exchange, or in a switch to a pickup
 * before anything has shipped. Even then, the order must stay exempt if the shop's tax was deducted from its
 * prices: a price of 119.00 that became 100.00 would stay 100.00, and the shop would pay the tax out of it.
 */
function needsExemption({ draft, base }: Subject, parts: readonly Part[], isMoved: boolean): boolean {
  if (!base?.quote?.isBuyerExempt) return draft.exemption !== undefined
  const isTaxedAnew = draft.edit === undefined || (isMoved && parts.every(({ staying }) => staying === 0))
  return !isTaxedAnew || base.quote.isHomeTaxDeducted === true
}

/** Returns whether an edit of an order with a billing address adds its first goods, or removes its last. */
function switchesTaxAddress(
  { pricing }: OrderRows,
  edited: OrderRecord | null,
  parts: readonly Part[],
): boolean {
  if (edited?.contact?.billingAddress === undefined) return false
  return (edited.requiresShipping ?? true) !== parts.some(({ variant }) => pricing.requiresShipping(variant))
}

/**
 * Returns a function that converts an amount between gross and net, if only one of two totals includes tax.
 */
function createConverter(from: Totals, { pricesIncludeTax, amountStep }: Totals) {
  return (amount: number, rate: string): number => {
    const net = wholePercent
    const gross = wholePercent + parsePercent(rate)
    if (pricesIncludeTax === from.pricesIncludeTax) return amount
    return pricesIncludeTax ? scale(amount, gross, net, amountStep) : scale(amount, net, gross, amountStep)
  }
}

/** Returns the parts with their amounts at these `prices`, their tax rates and their reductions. */
function valueParts(
  tables: OrderRows,
  subject: Subject,
  parts: readonly Part[],
  { prices, rated, totals, isMoved }: { prices: number[]; rated: Totals; totals: Totals; isMoved: boolean },
) {
  return parts.map((part, index) => {
    const { variant, quantity, origin, staying } = part
    const isTaxedAnew =
      !findContinued(subject, part) || (isMoved && staying === 0 && tables.variants.get(variant) !== null)
    const { rate } = isTaxedAnew ? rated.lines[index]! : totals.lines[origin]!
    const amount = quantity * prices[index]!
    // The quote has the group's saving on a new item, but at today's way of including tax.
    const { reduction: saving = 0, amount: quoted } = rated.lines[index]!
    const added = part.promotion && saving > 0 ? scale(saving, amount, quoted, totals.amountStep) : 0
    return {
      ...part,
      amount,
      rate,
      reduction: Math.min(amount, scaleReduction(subject, part, prices[index]!) + added),
    }
  })
}

/** Returns a draft's method at its price. A pickup keeps its store, even if its rate has another one by now. */
function withPrice(
  { base }: Subject,
  method: Quote['shippingMethod'],
  price: number,
): Quote['shippingMethod'] {
  const placed = base?.quote?.shippingMethod
  const pickup = method?.pickup && placed?.name === method.name && placed.pickup
  return method && { ...method, price, ...(pickup && { pickup }) }
}

/**
 * Prices a draft's parts. In the result, `wanted` has the amounts that the order should end up with, and its
 * `shipping` is null if the shipping is unchanged. `start` has the order's amounts before the draft, with the
 * new discount code and shipping method.
 */
export function priceParts(tables: OrderRows, subject: Subject, own: AppliedDiscount | undefined) {
  const edited = getEdited(subject)
  const code = own ?? findInheritedCode(tables, subject)
  const {
    quote: rated,
    isMoved,
    isRepriced,
    surcharges,
    parts,
    ...offered
  } = planWithGroup(tables, subject, code)
  const totals = getStart(subject, rated)
  const convert = createConverter(rated, totals)
  const prices = rated.lines.map(({ amount, quantity, rate }, index) =>
    parts[index]!.unitPrice === undefined ? convert(amount / quantity, rate) : amount / quantity,
  )
  const priced = valueParts(tables, subject, parts, { prices, rated, totals, isMoved })
  const { shares, beside } = divideDiscount(tables, subject, priced, {
    discountCode: rated.discountCode,
    ...totals,
  })
  const lines = priced.map((part, index) => {
    const { quantity, amount, rate, reduction } = part
    const terms = { reduction: reduction || undefined, promotion: findPromotion(subject.base, part) }
    return { quantity, amount, discount: shares[index]! + reduction, rate, ...omitUndefined(terms) }
  })
  // An edit keeps all of the order's promotions, and an exchange lists those whose lines it continues.
  const continued = subject.base?.quote?.promotions?.filter(
    ({ code }) => edited !== null || lines.some(({ promotion }) => promotion === code),
  )
  const promotions = addPromotions(continued ?? [], parts, lines)
  const isShippingKept = keepsShipping(tables, subject, code)
  const shipping = rated.shipping.map(({ rate, amount }) => ({
    rate,
    amount: subject.draft.shippingPrice === undefined && !isRepriced ? convert(amount, rate) : amount,
  }))
  const method = withPrice(
    subject,
    rated.shippingMethod,
    sumBy(shipping, ({ amount }) => amount),
  )
  const {
    inheritedCode: _before,
    amountStep: _step,
    surcharges: _surcharges,
    ...quoteFields
  } = edited?.quote === undefined || isMoved ? rated : edited.quote
  const start: Quote = {
    ...quoteFields,
    ...totals,
    discountCode: own === undefined ? null : rated.discountCode,
    ...(own === undefined && rated.discountCode !== null && { inheritedCode: rated.discountCode }),
    ...(promotions.length > 0 && { promotions }),
    ...(!isShippingKept && omitUndefined({ waivedShipping: rated.waivedShipping })),
    ...(surcharges.length > 0 && { surcharges }),
    shippingMethod: isShippingKept && !isRepriced ? (edited!.quote?.shippingMethod ?? null) : method,
  }
  return {
    parts,
    beside,
    lacksExemption: needsExemption(subject, parts, isMoved) && !rated.isBuyerExempt,
    changesTaxCountry: switchesTaxAddress(tables, edited, parts) && start.taxCountry !== rated.taxCountry,
    shippingOptions: offered.shippingOptions,
    unrouted: offered.unrouted,
    shippingProblem: isShippingKept ? null : offered.shippingProblem,
    lines: describeLines(tables, subject, parts, { prices, store: getStore({ quote: start }) }),
    start,
    wanted: { lines, shipping: isShippingKept && !isRepriced ? null : shipping, taxes: rated.taxes },
  }
}
