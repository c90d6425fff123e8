/** What a product's page says about stock and delivery. */

import type { SharedContext } from '#http/core/context.ts'
import { getCurrency } from '#http/core/currencies.ts'
import { itemList, paragraph } from '#http/core/ui/components.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { countryName } from '#http/shop/addresses/countries.ts'
import {
  findBackorderDate,
  describePreorder,
  formatRelease,
  findPreorderDate,
} from '#http/shop/catalog/backorders.ts'
import { addTax, findAddedRate } from '#http/shop/catalog/shown-prices.ts'
import { listOffering, listStocking, nameStores } from '#http/shop/catalog/stores.ts'
import { findRelease } from '#node/shop/catalog/release-date.ts'
import { getShippingClass, type Variant } from '#node/shop/catalog/variant.ts'
import { priceVariant } from '#node/shop/currency/prices.ts'
import { convertDiscount, type Advertised } from '#node/shop/discounts/discount.ts'
import { isDelivery, type Method } from '#node/shop/quotes/method-filters.ts'
import { routeLines, sumSurcharges, type Surcharge } from '#node/shop/quotes/shipping-classes.ts'
import { listWaived } from '#node/shop/quotes/shipping-quote.ts'
import {
  type ShippingOption,
  convertShippingRate,
  findFreeThreshold,
  findShippingRates,
  listShippingOptions,
} from '#node/shop/quotes/shipping.ts'
import { ascending } from '#util/comparators.ts'
import { describePickupOnly, listLimits } from './class-limits.ts'

/** What a product's page promises about one variant. */
export type Promises = {
  /** The titles of the promotions that the variant can earn. */
  readonly promotions: readonly string[]
  /** The texts about delivery time, free shipping and the shipping class. */
  readonly delivery: readonly string[]
  /** Whether a title or a text says that one unit ships free, although the shop has paid rates. */
  readonly shipsFree: boolean
}

/** Returns promotions in the currency of the context. */
function convertAll(shop: SharedContext, promotions: readonly Advertised[]): Advertised[] {
  return promotions.map((one) => convertDiscount(one, getCurrency(shop)))
}

/**
 * Returns the cheapest delivery of one unit within the shop's country, with its surcharge, and the rate or
 * promotion that makes it free from the lowest `minimum`. `waivers` are all promotions that can make it free.
 * Shipping rates for only a part of the country are ignored. Returns null if no rate delivers the variant.
 */
function findDelivery(shop: SharedContext, variant: Variant, advertised: readonly Advertised[]) {
  const currency = getCurrency(shop)
  const { country, shippingRates } = shop.node.quotes.checkoutSettings
  if (country === null || !variant.requiresShipping) return null
  const rates = findShippingRates(shippingRates, { country })
    .filter(isDelivery)
    .map((rate) => convertShippingRate(rate, currency))
  const classes = shop.node.shippingClasses.all
  const routing =
    classes.classes.length === 0
      ? null
      : routeLines([variant], { classes, rates: shippingRates, country, currency })
  const allows = (method: Method): boolean => routing?.allows(method) ?? true
  const getSurcharge = (method: Method): number => sumSurcharges(routing?.listSurcharges(method))
  // A gift card is not shipped, so it has no rates.
  const amount = priceVariant({ price: variant.price.amount, isGiftCard: false }, { currency })
  const weightGrams = variant.weightGrams ?? 0
  const found = listShippingOptions(rates, weightGrams, amount)
  const [cheapest] = found.filter(allows).sort(ascending((option) => option.price + getSurcharge(option)))
  if (cheapest === undefined) return null
  const [surcharge] = routing?.listSurcharges(cheapest) ?? []
  if (surcharge !== undefined)
    return {
      promotion: undefined,
      minimum: Infinity,
      amount,
      cheapest,
      surcharge,
      waivers: [],
      shipsFree: false,
    }

  // Test each promotion as if the delivery had a price, so that it also counts if the rate is free already.
  const paid = { ...cheapest, price: cheapest.price || 1 }
  const rivals = [paid, ...found.filter(({ price }) => price < cheapest.price)]
  const waivers = advertised.filter((one) =>
    listWaived(rivals, one, true, classes.reservedMethods).includes(paid),
  )
  const usable = rates.filter((rate) => allows(rate) && getSurcharge(rate) === 0)
  const byRate = cheapest.price === 0 ? 0 : findFreeThreshold(usable, weightGrams, amount)
  const byPromotion = waivers.map((promotion) => ({
    promotion,
    minimum: Math.max(promotion.subtotalMin ?? 0, (promotion.quantityMin ?? 1) * amount),
  }))
  const [best] = [{ promotion: undefined, minimum: byRate }, ...byPromotion].sort(
    ascending(({ minimum }) => minimum),
  )
  // If all shipping is free, the note below the price already says so.
  const isSpecial = routing?.hasClass === true || shippingRates.some(({ price }) => price > 0)
  return { ...best!, amount, cheapest, surcharge, waivers, shipsFree: best!.minimum <= amount && isSpecial }
}

/**
 * Returns whether one unit ships free within the shop's country, although other orders pay. `variant` must have
 * its entered price, not the shown one.
 */
export function shipsFreeAtHome(shop: SharedContext, variant: Variant): boolean {
  // What only a store has is not shipped at all.
  if (shop.node.stock.isSoldOut(variant.id) && listOffering(shop.node, variant).length > 0) return false
  const advertised = convertAll(shop, shop.node.quotes.listAdvertisedShipping(variant.id))
  return findDelivery(shop, variant, advertised)?.shipsFree ?? false
}

/** Returns when a delivery arrives, unless the variant is a pre-order or on backorder. */
function describeDays(shop: SharedContext, variant: Variant, delivery: ShippingOption): string {
  const isLate = findPreorderDate(shop, variant) ?? findBackorderDate(shop, variant)
  return isLate ? '' : deliveryText(shop.i18n, delivery)
}

function describeSurcharge(shop: SharedContext, variant: Variant, { name, amount }: Surcharge): string {
  const { i18n, node } = shop
  return i18n.t('product.surcharge', {
    name: i18n.translate(name, 'shipping'),
    amount: i18n.money(addTax(amount, findAddedRate(node, variant)), getCurrency(shop).code),
  })
}

/**
 * Returns what a product's card says about a variant's shipping class: its surcharge and days at home, or that it
 * is for pickup only. `variant` must have its entered price, not the shown one.
 */
export function summarizeClass(shop: SharedContext, variant: Variant): string {
  if (getShippingClass(variant) === undefined) return ''
  const delivery = findDelivery(shop, variant, [])
  if (delivery === null) return describePickupOnly(shop, variant)
  if (delivery.surcharge === undefined) return ''
  const days = shop.node.stock.isSoldOut(variant.id) ? '' : describeDays(shop, variant, delivery.cheapest)
  return [describeSurcharge(shop, variant, delivery.surcharge), days].filter(Boolean).join(' · ')
}

/**
 * Returns a variant's promotions, and the texts about the cheapest delivery of one unit within the shop's
 * country. Of the rates and the promotions that make that delivery free, it names only the one with the
 * lowest minimum. `variant` must have its entered price, not the shown one.
 */
export function listPromises(shop: SharedContext, variant: Variant): Promises {
  const { i18n, node } = shop
  const { country } = node.quotes.checkoutSettings
  const advertised = convertAll(shop, node.quotes.listAdvertised(variant.id))
  const money = (amount: number): string =>
    i18n.money(addTax(amount, findAddedRate(node, variant)), getCurrency(shop).code)
  const toTitles = (some: typeof advertised): string[] =>
    some.flatMap(({ title, value, subtotalMin }) => {
      if (title === undefined) return []
      const text = i18n.translate(title, 'promotion')
      if (shop.currencyCode === undefined) return text
      // A title can name amounts only in the shop's own currency, so add the converted amounts.
      const terms = [
        value.type === 'amount' && `−${money(value.amount)}`,
        subtotalMin !== null &&
          subtotalMin > 0 &&
          i18n.t('product.ordersFrom', { amount: money(subtotalMin) }),
      ].filter((term) => term !== false)
      return terms.length === 0 ? text : `${text} (${terms.join(' ')})`
    })
  const delivery = findDelivery(shop, variant, advertised)
  const hasClass = getShippingClass(variant) !== undefined
  // A promotion for other methods may promise free shipping that a class rules out.
  const isNamed = (one: Advertised): boolean =>
    one === delivery?.promotion ||
    !(hasClass ? one.value.type === 'free-shipping' : delivery?.waivers.some((waiver) => waiver === one))
  const promotions = toTitles(advertised.filter(isNamed))
  const limits = hasClass ? listLimits(shop, variant) : []
  if (delivery === null) return { promotions, delivery: limits, shipsFree: false }
  const { promotion, minimum, amount, cheapest, surcharge, shipsFree } = delivery
  const texts = [describeDays(shop, variant, cheapest)]
  if (surcharge !== undefined) texts.push(describeSurcharge(shop, variant, surcharge))
  if (promotion?.title === undefined) {
    if (shipsFree) texts.push(i18n.t('product.shipsFree'))
    else if (minimum > amount && minimum !== Infinity)
      texts.push(i18n.t('product.freeFrom', { amount: money(minimum) }))
  }
  const inCountry = (text: string) =>
    i18n.t('product.inCountry', { text, country: countryName(i18n, country!) })
  const isSoldOut = node.stock.isSoldOut(variant.id)
  return {
    promotions,
    delivery: isSoldOut ? [] : [...texts.filter((text) => text !== '').map(inCountry), ...limits],
    shipsFree: shipsFree && !isSoldOut,
  }
}

/**
 * Renders the note for a variant that is not released yet, on backorder or low in stock. The note never reveals the quantity.
 */
export function stockNote(shop: SharedContext, variant: Variant): Html | '' {
  const { i18n, node, branding } = shop
  if (findPreorderDate(shop, variant))
    return paragraph(describePreorder(i18n, variant.releaseDate!), 'remark')
  // A variant that is not released yet, and is no pre-order, is sold out.
  const release = findRelease(variant.releaseDate, node.orders.today)
  if (release) return paragraph(i18n.t('backorder.release', { day: formatRelease(i18n, release) }), 'remark')
  const date = findBackorderDate(shop, variant)
  if (date !== null) return paragraph(i18n.t('backorder.expected', { day: i18n.day(date) }), 'remark')
  return branding.theme.lowStockNote && node.stock.isLow(variant.id)
    ? paragraph(i18n.t('product.lowStock'), 'remark low-stock')
    : ''
}

/** Renders the note that names the stores which have a variant. The note never reveals a quantity. */
export function storesNote({ i18n, node }: SharedContext, variant: Variant): Html | '' {
  const offering = node.stock.isSoldOut(variant.id) ? listOffering(node, variant) : []
  if (offering.length > 0)
    return paragraph(i18n.t('product.pickupAt', { stores: nameStores(offering) }), 'remark')
  const stores = listStocking(node, variant)
  return stores.length === 0
    ? ''
    : paragraph(i18n.t('product.inStores', { stores: nameStores(stores) }), 'muted')
}

/** Renders the notes about a variant's delivery time and free shipping. */
export function deliveryNotes({ delivery: texts }: Promises): Html | '' {
  return texts.length === 0 ? '' : itemList(texts, 'delivery plain-list')
}

/** Returns the delivery time of a shipping method, or when and where a pickup is ready. It may be empty. */
export function deliveryText(
  i18n: Pick<I18n, 't' | 'translate'>,
  { deliveryDays, pickup }: ShippingOption,
): string {
  if (pickup !== undefined) {
    const ready = deliveryDays && i18n.t('shipping.pickupDays', { days: deliveryDays.max })
    return [ready, ...i18n.translate(pickup.instructions, 'shipping').split('\n')].filter(Boolean).join(' · ')
  }
  if (deliveryDays === null) return ''
  const { min, max } = deliveryDays
  return min === max ? i18n.t('shipping.days', { days: max }) : i18n.t('shipping.daysBetween', { min, max })
}
