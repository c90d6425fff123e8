/** The shipping of a quote: which methods a cart has, what each costs, and which one it uses. */

import { sumBy } from 'es-toolkit/math'
import { sumValue, type Units } from '#node/shop/carts/pricing.ts'
import type { SellingCurrency } from '#node/shop/currency/conversion.ts'
import type { AppliedDiscount, Discount } from '#node/shop/discounts/discount.ts'
import {
  chooseMethod,
  isAllowed,
  isDelivery,
  type Blockage,
  type Method,
  type MethodFilter,
} from './method-filters.ts'
import { addOffered, hasOption, keepFreeDeliveries, type Offer } from './offer.ts'
import type { Destination } from './places.ts'
import { parsePercent, wholePercent } from './rounding.ts'
import { routeLines, sumSurcharges, type ShippingClasses, type Surcharge } from './shipping-classes.ts'
import {
  convertShippingRate,
  findFreeThreshold,
  findShippingRates,
  listShippingOptions,
  type ShippingOption,
} from './shipping.ts'
import { createStockFilter, listPickupStores, type ListLacking } from './stock-filter.ts'
import type { TaxRules } from './tax.ts'
import { computeDiscount, type Reduction } from './totals.ts'

/** The choices that decide the shipping. Without `shippingMethod`, `chooseMethod` picks one. */
export type ShippingRequest = {
  readonly shippingMethod?: string | undefined
  readonly discount?: AppliedDiscount | undefined
  /** The promotions that cover the lines. Those for free shipping apply if the subtotal is high enough. */
  readonly promotions?: readonly Discount[] | undefined
  /** A method with a price that staff have set. It applies whatever the rates say. */
  readonly ownShipping?: ShippingOption | undefined
  readonly offer?: Offer | undefined
  /**
   * The currency of the lines, of the other choices and of the result. Only the merchant's shipping rates have
   * yet to be converted.
   */
  readonly currency?: SellingCurrency | undefined
  /** What the stocks lack, if a rate names a store. */
  readonly listLacking?: ListLacking | undefined
  /** Set for staff, who may name a method that a filter refuses. */
  readonly overridesFilters?: boolean | undefined
}

/** The shipping methods to choose from, and what is wrong with the choice. */
export type ShippingChoices = {
  /** In the merchant's order. The prices include the surcharges. */
  readonly shippingOptions: readonly ShippingOption[]
  /**
   * Why the order can't be placed. With `no-rate`, the quote has no shipping: no method covers the order, or
   * only ones that the shopper must choose. With `other-method`, the chosen method is not available, and the
   * quote uses the default.
   */
  readonly shippingProblem: 'no-rate' | 'other-method' | null
  /** The lines that cause the problem, if a filter does. */
  readonly blockage?: Blockage | undefined
  /**
   * By how much the subtotal must grow for shipping to be free. Null if it is free already, or will not be.
   */
  readonly missingForFreeShipping: number | null
}

type Line = Units & {
  readonly weightGrams: number | null
  readonly requiresShipping: boolean
  readonly shippingClass?: string | undefined
  readonly isExcluded?: boolean | undefined
  readonly isGift?: true | undefined
}

type ShippingQuote = ShippingChoices & {
  readonly shippingMethod: ShippingOption | null
  /** The promotion that waives the method's own price. */
  readonly waiver: Discount | undefined
  /** What the quote stores about the price. */
  readonly fields: { waivedShipping?: number; surcharges?: Surcharge[] }
}

/**
 * Returns the subtotal that is needed for `value` to remain after the discount, or Infinity. For example,
 * with 20% off, $40 needs a subtotal of $50.
 */
function addDiscount(value: number, reduction: Reduction | undefined): number {
  if (reduction === undefined) return value
  if ('amount' in reduction) return value + reduction.amount
  return Math.ceil((value * wholePercent) / (wholePercent - parsePercent(reduction.percent)))
}

/**
 * Returns the shipping options whose price a code or a promotion waives. If its value lists no methods and
 * has no price limit, it covers only the cheapest delivery within the shop's country, which is never one of the
 * `reserved` methods. The prices of `options` must be without surcharges.
 */
export function listWaived(
  options: readonly ShippingOption[],
  { value }: Pick<Discount, 'value'>,
  isDomestic: boolean,
  reserved: readonly string[] = [],
): ShippingOption[] {
  if (value.type !== 'free-shipping') return []
  const { methods, priceMax } = value
  const deliveries = options.filter((option) => isDelivery(option) && !reserved.includes(option.name))
  const cheapest = Math.min(...deliveries.map((delivery) => delivery.price))
  const isWaived = ({ name, price }: ShippingOption): boolean =>
    methods === undefined && priceMax === undefined
      ? isDomestic && price <= cheapest && !reserved.includes(name)
      : (methods?.includes(name) ?? true) && price <= (priceMax ?? Infinity)
  return options.filter((option) => option.price > 0 && isWaived(option))
}

/** Returns how much less the chosen method costs than the first of the `options` that has its name. */
function getWaived(options: readonly ShippingOption[], chosen: ShippingOption | null): number {
  return chosen === null ? 0 : options.find((option) => option.name === chosen.name)!.price - chosen.price
}

/** Returns the offer to use. One whose methods are all filtered out must not take the merchant's away. */
function limitOffer(offer: Offer | undefined, filters: readonly MethodFilter[]): Offer | undefined {
  const isVoid = offer?.shipping?.length && !offer.shipping.some((option) => isAllowed(filters, option))
  return isVoid ? { ...offer, replacesRates: false } : offer
}

type Request = ShippingRequest & {
  readonly destination: Destination
  readonly reduction: Reduction | undefined
}

/**
 * Finds a cart's methods before any filter, with free shipping applied. `fullPrices` has them without
 * it.
 *
 * The conditions of rates use the catalog's prices less the code's `reduction`. They ignore promotions, so a
 * promotion never takes away the free shipping that a product's page has promised.
 */
function findMethods(
  lines: readonly Line[],
  { destination, discount, reduction, currency, offer, promotions = [] }: Request,
  { settings, amountStep }: TaxRules,
  reserved: readonly string[],
) {
  const shipped = lines.filter((line) => line.requiresShipping)
  const found = shipped.length === 0 ? [] : findShippingRates(settings.shippingRates, destination)
  const rates = found.map((rate) => convertShippingRate(rate, currency))
  const subtotal = sumValue(lines)
  const excluded = sumBy(lines, (line) => (line.isExcluded ? line.unitPrice * line.quantity : 0))
  const value = subtotal - computeDiscount(subtotal - excluded, reduction, amountStep)
  const weightGrams = sumBy(shipped, (line) => (line.isGift ? 0 : (line.weightGrams ?? 0) * line.quantity))
  const rated = listShippingOptions(rates, weightGrams, value)
  const listed = offer && shipped.length > 0 ? addOffered(rated, offer, settings, destination.country) : rated
  const reached = promotions.filter(({ subtotalMin }) => subtotal >= (subtotalMin ?? 0))
  const listFree = (options: ShippingOption[], one: Pick<Discount, 'value'>): ShippingOption[] =>
    listWaived(options, one, destination.country === settings.country, reserved)
  const waive = (options: ShippingOption[]): ShippingOption[] => {
    const free = [discount ?? [], reached].flat().flatMap((one) => listFree(options, one))
    return options.map((option) => (free.includes(option) ? { ...option, price: 0 } : option))
  }
  const waived = waive(listed)
  return {
    options: offer ? keepFreeDeliveries(waived, waive(rated)) : waived,
    fullPrices: [...listed, ...rated],
    /** Returns the promotion that waives a method's own price. */
    findWaiver: (name: string | undefined) =>
      reached.find((one) => [listed, rated].some((some) => hasOption(listFree(some, one), name))),
    /**
     * Returns how much more the shopper must add until one of the eligible methods is free, or null. It
     * assumes that the discount also applies to the added items, so that the amount is enough in any case.
     */
    findMissing(isEligible: (method: Method) => boolean): number | null {
      if (listed.some((option, at) => option.price > waived[at]!.price && isEligible(option))) return null
      const threshold = findFreeThreshold(rates.filter(isEligible), weightGrams, value)
      const minimums = promotions.map((one) =>
        listFree(listed, one).some(isEligible) ? (one.subtotalMin ?? 0) : Infinity,
      )
      const missing =
        Math.min(addDiscount(threshold - excluded, reduction) + excluded, ...minimums) - subtotal
      return missing === Infinity ? null : missing
    },
  }
}

/**
 * Finds a cart's methods by the rates and the offer, applies free shipping, filters them, and adds the
 * surcharges, in this sequence. So a class never falls back to another rate, and no surcharge is waived.
 */
export function quoteShipping(
  lines: readonly Line[],
  request: Request,
  rules: TaxRules,
  classes: ShippingClasses,
): ShippingQuote {
  const { destination, discount, currency, shippingMethod: wanted } = request
  const rates = rules.settings.shippingRates
  const journey = { classes, rates, country: destination.country, currency }
  const routing = classes.classes.length === 0 ? null : routeLines(lines, journey)
  const filters: MethodFilter[] = routing ? [routing] : []
  if (listPickupStores(rates).length > 0) filters.push(createStockFilter(request.listLacking))
  const offer = limitOffer(request.offer, filters)
  const found = findMethods(lines, { ...request, offer }, rules, classes.reservedMethods)

  const { options, chosen: allowed, blockage } = chooseMethod(found.options, filters, wanted)
  const chosen = request.overridesFilters
    ? (found.options.find(({ name }) => name === wanted) ?? allowed ?? found.options.find(isDelivery) ?? null)
    : allowed
  const hasParcel = lines.some((line) => line.requiresShipping)
  const own = hasParcel ? request.ownShipping : undefined
  const getSurcharge = (method: Method): number => sumSurcharges(routing?.listSurcharges(method))
  const charge = (option: ShippingOption): ShippingOption =>
    routing?.hasClass ? { ...option, price: option.price + getSurcharge(option) } : option
  const shippingMethod = own ?? (chosen && charge(chosen))
  const surcharges = (!own && chosen && routing?.listSurcharges(chosen)) || []
  // A class still restricts its items if the shop has deleted its last rate.
  const needsMethod = hasParcel && (rates.length > 0 || offer?.shipping !== undefined || routing?.hasClass)
  const isOther = wanted !== undefined && shippingMethod?.name !== wanted

  // With a class, a pickup may be all that a promotion can make free, and that is no free shipping.
  const canBeFree = (method: Method): boolean =>
    isAllowed(filters, method) && (!routing?.hasClass || (isDelivery(method) && getSurcharge(method) === 0))
  const waiver = found.findWaiver(shippingMethod?.name)
  const hasWaiver = waiver !== undefined || discount?.value.type === 'free-shipping'
  return {
    shippingMethod,
    waiver,
    fields: {
      ...(hasWaiver && { waivedShipping: own ? 0 : getWaived(found.fullPrices, chosen) }),
      ...(surcharges.length > 0 && { surcharges }),
    },
    shippingOptions: (request.overridesFilters ? found.options : options).map(charge),
    shippingProblem: !needsMethod
      ? null
      : shippingMethod === null
        ? 'no-rate'
        : isOther
          ? 'other-method'
          : null,
    ...(blockage && { blockage }),
    missingForFreeShipping:
      shippingMethod?.price === 0 || surcharges.length > 0 ? null : found.findMissing(canBeFree),
  }
}
