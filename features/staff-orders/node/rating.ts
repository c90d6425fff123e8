/** Quotes the parts of a draft at today's rates of tax and shipping. */

import { sum } from 'es-toolkit/math'
import type { AppliedDiscount } from '#node/shop/discounts/discount.ts'
import { getRemainder } from '#node/shop/orders/ledger/credits.ts'
import { listEventsOf } from '#node/shop/orders/ledger/events.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { hasParcel } from '#node/shop/orders/shipments/fulfillment.ts'
import { type Quote, type QuoteResult, getBuyerExemption } from '#node/shop/quotes/quote.ts'
import { parsePercent, scale, wholePercent } from '#node/shop/quotes/rounding.ts'
import { sumSurcharges } from '#node/shop/quotes/shipping-classes.ts'
import { limitCode } from './discount.ts'
import type { Subject } from './draft.ts'
import { chooseCandidates, listCandidates } from './group-prices.ts'
import { getEdited, findContinued } from './lines.ts'
import { findPromotion, listParts, type Part, type RowPromotions } from './parts.ts'
import { editSurcharges } from './surcharges.ts'

/**
 * Returns whether an edit leaves the order's shipping method and price unchanged. An order that was placed
 * with free shipping and no method keeps that too.
 */
export function keepsShipping(
  { pricing }: OrderRows,
  subject: Subject,
  code: AppliedDiscount | undefined,
): boolean {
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
export function planWithGroup(tables: OrderRows, subject: Subject, code: AppliedDiscount | undefined) {
  const candidates = listCandidates(tables, subject)
  const tried = planAndQuote(tables, subject, code, candidates)
  if (tried.parts.every(({ promotion }) => promotion === undefined)) return tried
  const chosen = chooseCandidates(tables, subject, { parts: tried.parts, lines: tried.quote.lines }, code)
  return planAndQuote(tables, subject, code, chosen)
}
