/**
 * Prices the lines of a draft. Where an edit can't simply replace the order's lines, it is expressed as a
 * charge for the added units and a credit for the removed units.
 */

import { sum, sumBy } from 'es-toolkit/math'
import { fullTitle } from '#node/shop/catalog/product.ts'
import type { AppliedDiscount } from '#node/shop/discounts/discount.ts'
import { getQuote, getRemainder, listCredits, listStoredCredits } from '#node/shop/orders/ledger/credits.ts'
import { listEvents, listEventsOf } from '#node/shop/orders/ledger/events.ts'
import type { HeldLine } from '#node/shop/orders/ledger/shared-code.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import type { OrderItems } from '#node/shop/orders/parts.ts'
import { countUnshipped, hasParcel, planFulfillment } from '#node/shop/orders/shipments/fulfillment.ts'
import { isShipment } from '#node/shop/orders/shipments/shipments.ts'
import { hasRates } from '#node/shop/quotes/checkout-settings.ts'
import {
  addCharge,
  computeCredit,
  computeRemainder,
  restate,
  valueKept,
  type Credit,
} from '#node/shop/quotes/credits.ts'
import { type Quote, type QuoteResult, getBuyerExemption, isMemberPrice } from '#node/shop/quotes/quote.ts'
import { allocate, parsePercent, scale, wholePercent } from '#node/shop/quotes/rounding.ts'
import { sumSurcharges } from '#node/shop/quotes/shipping-classes.ts'
import { getStore } from '#node/shop/quotes/shipping.ts'
import {
  computeTotals,
  getDiscounted,
  sumGross,
  totalsSchema,
  type Totals,
} from '#node/shop/quotes/totals.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { divideDiscount, findInheritedCode, limitCode } from './discount.ts'
import type { Subject } from './draft.ts'
import { addPromotions, chooseCandidates, listCandidates } from './group-prices.ts'
import { dropsTerms, findPromotion, listParts, type Part, type RowPromotions } from './parts.ts'
import { editSurcharges } from './surcharges.ts'

/** A draft with its prices. */
export type PricedDraft = Pick<QuoteResult, 'shippingOptions' | 'shippingProblem'> & {
  readonly parts: readonly Part[]
  /** The indexes of the parts whose shipping class has no route with the method. Staff are only warned of them. */
  readonly unrouted: number[]
  /** The parts with their names and prices. */
  readonly lines: OrderRecord['lines']
  /** The items to store in the order. `targets` has the index of each part in `items.lines`. */
  readonly items: OrderItems & { readonly quote: Quote }
  readonly targets: readonly number[]
  /**
   * True if the items begin anew. Otherwise an edit keeps all stored lines: it only appends lines or increases
   * quantities, and removes units through `credit`.
   */
  readonly replacesLines: boolean
  readonly credit: Credit | undefined
  /** The lines outside the draft that share its discount code, with their new shares of the discount. */
  readonly beside: readonly HeldLine[]
  /** True if the draft does not meet the conditions of a tax exemption that it must have. */
  readonly lacksExemption: boolean
  /**
   * True if an edit moves the order's tax between its shipping address and a billing address in another
   * country. That happens if the edit replaces all goods with services, or adds the first goods.
   */
  readonly changesTaxCountry: boolean
}

/** Returns the order that a draft edits, or null. */
export const getEdited = ({ draft, base }: Subject): OrderRecord | null =>
  draft.edit === undefined ? null : base

/**
 * Returns whether an edit leaves the order's shipping method and price unchanged. An order that was placed
 * with free shipping and no method keeps that too.
 */
function keepsShipping({ pricing }: OrderRows, subject: Subject, code: AppliedDiscount | undefined): boolean {
  const order = getEdited(subject)
  const { lines, shippingMethod, shippingPrice } = subject.draft
  if (order === null || !hasParcel(order)) return false
  const held = order.quote?.discountCode
  const isWaiverChanged =
    held?.id !== code?.id && [held, code].some((one) => one?.value.type === 'free-shipping')
  if (isWaiverChanged && shippingPrice === undefined) return false
  const name = order.quote?.shippingMethod?.name
  const needsParcel = lines.some(({ variant }) => {
    const old = order.lines.find((line) => line.variant === variant)
    return old === undefined ? pricing.requiresShipping(variant) : old.requiresShipping !== false
  })
  const price = sum(getRemainder(order).shipping)
  return needsParcel && (shippingMethod ?? name) === name && (shippingPrice ?? price) === price
}

/**
 * Returns whether a promotion made this shipping method free at the checkout. The method is then free again
 * if staff change to another method and back.
 */
function isPromotedMethod({ base }: Subject, name: string | undefined): boolean {
  const { quote } = (base && (listEventsOf(base, 'edited')[0]?.previous ?? base)) ?? {}
  return (
    quote?.shippingMethod?.name === name && !!quote?.promotions?.some(({ type }) => type === 'free-shipping')
  )
}

/**
 * Quotes all lines of a draft at today's tax and shipping rates. If staff enter a shipping price but there is
 * no method to name it, the result has the `shippingProblem` `no-rate`.
 */
function quoteDraft(
  tables: OrderRows,
  subject: Subject,
  parts: readonly Part[],
  discount: AppliedDiscount | undefined,
) {
  const { draft, base, contact: destination, conversion: currency } = subject
  const { pricing } = tables
  const lines = parts.map((part) => {
    const { variant, quantity, unitPrice, formerPrice, isGift, promotion } = part
    const listed = pricing.priceVariant(variant, { currency })
    const isPriceFinal = unitPrice !== undefined && formerPrice === undefined
    const isExcluded = findPromotion(base, part) !== undefined
    const old = findContinued(subject, part)
    const orderedClass = old && (old.shippingClass ?? null)
    return {
      variant,
      quantity,
      unitPrice: unitPrice ?? listed,
      isPriceFinal,
      isGift,
      isExcluded,
      orderedClass,
      promotion,
    }
  })
  const placed = base?.quote?.shippingMethod ?? undefined
  const { shippingMethod = placed?.name } = draft
  const exemption = base === null ? draft.exemption : getBuyerExemption(base.quote)
  // If an extension supplied the order's shipping method (it has a `code`), offer that stored method again.
  // Extensions' checkout hooks don't run for staff, so the method would otherwise disappear.
  const shipping = placed?.code === undefined ? undefined : [placed]
  const offer = (exemption ?? shipping) && { exemption, shipping }
  const choices = {
    destination,
    discount,
    shippingMethod,
    offer,
    currency,
    placed: base?.quote,
    overridesFilters: true,
  }
  const routing = pricing.route(lines, choices)
  const finish = (result: QuoteResult, surcharges = result.quote.surcharges ?? [], isRepriced = false) => {
    const used = result.quote.shippingMethod
    return { ...result, surcharges, isRepriced, unrouted: used === null ? [] : routing.listRefused(used) }
  }
  const rated = pricing.quote(lines, choices)
  const isKept = keepsShipping(tables, subject, discount)
  const isFree = draft.exchange || isKept || isPromotedMethod(subject, shippingMethod)
  if (draft.shippingPrice === undefined && !isFree) return finish(rated)
  const own = shippingMethod === undefined ? null : { name: shippingMethod, deliveryDays: null }
  const listed = rated.shippingProblem === null && rated.quote.shippingMethod
  const method = placed !== undefined && placed.name === shippingMethod ? placed : listed || own
  if (method === null)
    return finish(draft.shippingPrice ? { ...rated, shippingProblem: 'no-rate' } : rated, [])
  const quoteAt = (price: number) => pricing.quote(lines, { ...choices, ownShipping: { ...method, price } })
  // A typed price is the whole price, and an exchange ships free.
  if (draft.shippingPrice !== undefined || draft.exchange)
    return finish(quoteAt(draft.shippingPrice ?? 0), [])
  const today = routing.listSurcharges(method)
  if (!isKept) return finish(quoteAt(sumSurcharges(today)), today)
  const { surcharges, price } = editSurcharges(base!, routing.classIds, today)
  return finish(quoteAt(price ?? 0), surcharges, price !== undefined)
}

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

/** Returns the edited order's line that a part continues with the same variant. */
function findContinued(subject: Subject, { origin, variant }: Part) {
  const old = getEdited(subject)?.lines[origin]
  return old?.variant === variant ? old : undefined
}

/**
 * Converts a draft's parts to order lines, with their titles, SKUs, `requiresShipping` and backordered units.
 */
function describeLines(
  tables: OrderRows,
  subject: Subject,
  parts: readonly Part[],
  { prices, store }: { readonly prices: readonly number[]; readonly store: string | undefined },
) {
  const edited = getEdited(subject)
  const { base } = subject
  const isMoved = base !== null && store !== getStore(base)
  const kept = edited ? getRemainder(edited).quantities : base ? countUnshipped(base) : []
  // A gift that moves to an exchange keeps its name and its unit in stock, like a line that an edit
  // continues.
  const findOld = (part: Part) => {
    const gift = part.isGift && kept[part.origin] ? base!.lines[part.origin] : undefined
    return gift?.variant === part.variant ? gift : findContinued(subject, part)
  }
  const added = parts.map((part, index) => {
    const { variant, quantity, origin, taken } = part
    const old = findOld(part)
    const info = tables.variants.get(variant)
    const label = old ?? (info ? { sku: info.sku, title: fullTitle(info) } : subject.labelDeleted?.(variant))
    // Unshipped units that move to another stock are taken anew.
    const reserved =
      old === undefined ? 0 : Math.min(taken, kept[origin]! - (isMoved ? countUnshipped(base)[origin]! : 0))
    return {
      variant,
      sku: label?.sku ?? null,
      title: label?.title || variant,
      quantity: quantity - reserved,
      unitPrice: prices[index]!,
      isGift: part.isGift,
    }
  })
  return planFulfillment(tables, added, subject.draft.today, store).lines.map(
    (
      { backordered: late = 0, requiresShipping, releaseDate, catalogPrice, isGift, shippingClass, ...line },
      index,
    ) => {
      const { quantity, origin, taken } = parts[index]!
      const old = findOld(parts[index]!)
      const waiting = isMoved
        ? 0
        : Math.max(0, (old?.backordered ?? 0) - Math.max(0, (kept[origin] ?? 0) - taken))
      const backordered = Math.min(quantity, late + waiting) || undefined
      return {
        ...line,
        quantity,
        ...omitUndefined({
          requiresShipping: old ? old.requiresShipping : requiresShipping,
          backordered,
          isGift,
          releaseDate: old ? old.releaseDate : releaseDate,
          catalogPrice: old ? old.catalogPrice : catalogPrice,
          shippingClass: old ? old.shippingClass : shippingClass,
        }),
      }
    },
  )
}

/**
 * Returns an order's stored lines after an edit that keeps them: with the increased quantities, and with the
 * new lines appended.
 */
function appendLines(
  order: OrderRecord,
  { lines: charged }: Totals,
  targets: readonly number[],
  lines: OrderRecord['lines'],
) {
  return charged.map(({ quantity, amount }, index) => {
    const { backordered = 0, ...line } = lines[targets.indexOf(index)] ?? order.lines[index]!
    const waiting = Math.min(backordered, quantity)
    return { ...line, quantity, unitPrice: amount / quantity, ...(waiting > 0 && { backordered: waiting }) }
  })
}

const isPickup = (quote: Quote | undefined): boolean => quote?.shippingMethod?.pickup !== undefined

/**
 * Returns the parts of an edit or an exchange that switches between pickup and delivery, with their agreed
 * prices as they are in the shop's country. For example, a lamp of €119 is exported for €100, because the shop
 * deducts its 19% tax. If the customer picks the lamp up after all, that tax is owed, and it costs €119 again.
 * Shipped units, deleted variants and the prices that staff enter in this edit stay as they are.
 * @param quote The draft's quote after the switch. For a pickup, it has the shop's own tax rates.
 */
function withHomePrices(tables: OrderRows, { draft, base }: Subject, parts: Part[], quote: Quote): Part[] {
  return parts.map((part) => {
    const { variant, row, staying, unitPrice } = part
    const isFixed = staying > 0 || !tables.variants.get(variant) || draft.lines[row]!.unitPrice !== undefined
    if (isFixed || unitPrice === undefined) return part
    const deducted = base!.quote?.isHomeTaxDeducted ? parsePercent(quote.lines[row]!.rate) : 0
    const homePrice = scale(unitPrice, wholePercent + deducted, wholePercent, base!.quote?.amountStep)
    return { ...part, unitPrice: homePrice, formerPrice: unitPrice }
  })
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
 * Splits a draft into parts, and quotes them at today's rates. `isMoved` is true if an edit or an exchange
 * switches between pickup and delivery.
 */
function planAndQuote(
  tables: OrderRows,
  subject: Subject,
  code: AppliedDiscount | undefined,
  promotions: RowPromotions,
) {
  const { base } = subject
  const split = (isMoved: boolean) => listParts(tables, subject.draft, base, isMoved, promotions)
  const plan = (parts: Part[]) => ({
    parts,
    ...quoteDraft(tables, subject, parts, code && limitCode(tables, subject, parts, code)),
  })
  const first = plan(split(false))
  // A switch between pickup and delivery can change the tax, because a pickup is taxed at the shop's
  // location. In that case, plan again with the unshipped units taxed anew.
  const isMoved =
    base !== null && !keepsShipping(tables, subject, code) && isPickup(first.quote) !== isPickup(base.quote)
  return { ...(isMoved ? plan(withHomePrices(tables, subject, split(true), first.quote)) : first), isMoved }
}

/** Like `planAndQuote`, with the percentages of the order's group on the new items for which they are best. */
function planWithGroup(tables: OrderRows, subject: Subject, code: AppliedDiscount | undefined) {
  const candidates = listCandidates(tables, subject)
  const tried = planAndQuote(tables, subject, code, candidates)
  if (tried.parts.every(({ promotion }) => promotion === undefined)) return tried
  const chosen = chooseCandidates(tables, subject, { parts: tried.parts, lines: tried.quote.lines }, code)
  return planAndQuote(tables, subject, code, chosen)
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
function priceParts(tables: OrderRows, subject: Subject, own: AppliedDiscount | undefined) {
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

function toItems(quote: Quote, lines: OrderRecord['lines']): PricedDraft['items'] {
  const hasNoParcel = lines.every((line) => line.requiresShipping === false)
  return { lines, ...(hasNoParcel && { requiresShipping: false }), total: quote.total, quote }
}

/**
 * Expresses an edit as a charge and a credit that together leave the order with the wanted lines. Removed
 * units are credited at their value before the edit. The remaining units get their new share of the discount
 * code.
 */
function amend(order: OrderRecord, { parts, lines, start, wanted }: ReturnType<typeof priceParts>) {
  const credits = listCredits(order)
  const before = computeRemainder(start, credits)
  let count = start.lines.length
  const targets = parts.map(({ origin, staying }) => (staying > 0 ? origin : count++))
  const going = before.quantities.map((units, line) => units - (parts[targets.indexOf(line)]?.staying ?? 0))
  const stayingValues = valueKept(start, before, going)
  const values = wanted.lines.map(getDiscounted)
  const charges = wanted.lines.map((priced, index) => {
    const line = targets[index]!
    const { staying } = parts[index]!
    if (staying === 0) return { ...priced, line }
    const quantity = priced.quantity - staying
    const amount = quantity * lines[index]!.unitPrice
    return {
      line,
      quantity,
      amount,
      discount: stayingValues[line]! + amount - values[index]!,
      rate: priced.rate,
    }
  })
  const totals = addCharge(start, credits, { ...wanted, lines: charges, shipping: wanted.shipping ?? [] })
  const shippingShares = totals.shipping.map(
    (_share, index) => (wanted.shipping && before.shipping[index]) ?? 0,
  )
  const credit = computeCredit(totals, computeRemainder(totals, credits), {
    quantities: going,
    values: totals.lines.map((_line, line) => values[targets.indexOf(line)] ?? 0),
    shipping: sum(shippingShares) || null,
    shippingShares,
    amount: 0,
  })
  const shippingMethod = start.shippingMethod ?? order.quote?.shippingMethod ?? null
  const items = toItems({ ...start, ...totals, shippingMethod }, appendLines(order, totals, targets, lines))
  const isEmpty = credit.lines.length === 0 && credit.shipping === null && credit.unassigned === undefined
  return { items, targets, replacesLines: false, credit: isEmpty ? undefined : credit }
}

/**
 * Prices a draft, and changes nothing. `code` is the draft's own discount code, if it has one.
 *
 * An edit normally replaces the order's lines. It becomes a charge and a credit instead if the old lines must
 * stay stored: because a credit, a shipment or a parcel being packed refers to them, or because undoing the
 * edit would need them. The total is the same either way.
 */
export function priceDraft(
  tables: OrderRows,
  subject: Subject,
  code: AppliedDiscount | undefined,
): PricedDraft {
  const priced = priceParts(tables, subject, code)
  const { start, wanted, ...rest } = priced
  const edited = getEdited(subject)
  const isNamed = edited && (listStoredCredits(edited).length > 0 || listEvents(edited).some(isShipment))
  if (edited !== null && (isNamed || edited.packedAt !== undefined || dropsTerms(edited, rest.parts)))
    return { ...rest, ...amend(edited, priced) }
  const added = wanted.taxes.filter(({ rate }) => start.taxes.every((one) => one.rate !== rate))
  const totals = restate(
    { ...start, taxes: [...start.taxes, ...added] },
    { lines: wanted.lines, shipping: wanted.shipping ?? start.shipping },
  )
  const items = toItems({ ...start, ...totals }, rest.lines)
  return { ...rest, items, targets: [...rest.lines.keys()], replacesLines: true, credit: undefined }
}

/**
 * Returns an exchange's quote, reduced by the amount that earlier refunds have cut from the `credit` for the
 * returned items. For example, an order has only a $30 shirt, and got a $5 goodwill refund. Returning the
 * shirt then credits only $25. The $30 replacement gets $5 off, so that an even exchange still costs nothing.
 */
export function deductShortfall(totals: Quote, credit: Credit): Quote {
  const goods = restate(totals, { lines: totals.lines, shipping: [] })
  const values = totals.lines.map(getDiscounted)
  const shortfall = Math.max(0, -sumGross(credit.unassigned ?? []))
  const shares = allocate(
    Math.min(sum(values), scale(shortfall, sum(values), goods.total, totals.amountStep)),
    values,
    totals.amountStep,
  )
  const lines = totals.lines.map((line, index) => {
    const share = shares[index]!
    return share === 0
      ? line
      : { ...line, discount: line.discount + share, reduction: (line.reduction ?? 0) + share }
  })
  return { ...totals, ...restate(totals, { lines, shipping: totals.shipping }) }
}

/**
 * Returns items in the form in which an order stores them. The quote is omitted if the total is just the sum
 * of the lines, without discount, shipping or tax.
 */
export function toStoredItems({ pricing }: OrderRows, { quote, ...items }: PricedDraft['items']): OrderItems {
  const isSum =
    quote.discount === 0 && quote.shipping.length === 0 && quote.taxes.every(({ rate }) => rate === '0')
  const isPlain = isSum && !hasRates(pricing.checkoutSettings) && !quote.discountCode && !quote.shippingMethod
  return isPlain && !quote.isBuyerExempt && !quote.promotions ? items : { ...items, quote }
}
