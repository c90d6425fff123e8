/** The notes next to a price: its unit price, and whether tax and shipping are extra (Directive 98/6/EC). */

import { html } from 'hono/html'
import type { SharedContext } from '#http/core/context.ts'
import { paragraph, smallText, textLink } from '#http/core/ui/components.ts'
import { toLastInstant } from '#http/core/ui/i18n/days.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { countryName } from '#http/shop/addresses/countries.ts'
import { findCheapestVariant } from '#http/shop/catalog/prices.ts'
import { addsTax, needsPriorPrice } from '#http/shop/catalog/shown-prices.ts'
import { formatUnit } from '#http/shop/catalog/unit-price.ts'
import { isUnderEuLaw } from '#http/shop/content/eu-law.ts'
import { contentPageHref } from '#http/shop/content/storefront.ts'
import { quoteHooks } from '#http/shop/quotes/hooks.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { computeUnitPrice, type Measurement, type Unit } from '#node/shop/catalog/unit-price.ts'
import { findFormerPrice, getShippingClass, type Variant } from '#node/shop/catalog/variant.ts'
import { chargesTax, hasRates, type CheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import type { Money } from '#util/money.ts'
import { shipsFreeAtHome, summarizeClass } from './delivery.ts'

type Terms = {
  readonly tax: 'taxIncluded' | 'taxAdded' | 'noTax'
  readonly shipping: 'shippingAdded' | 'shippingFree'
  readonly pricesIncludeTax: boolean
}

const termsBySettings = new WeakMap<CheckoutSettings, Terms>()

/**
 * Returns the tax and shipping notes for a taxable product that is shipped, or null if the shop has neither a
 * country nor rates yet.
 */
function getTerms(shop: SharedContext): Terms | null {
  const { node } = shop
  const settings = node.quotes.checkoutSettings
  const { country, shippingRates } = settings
  const pricesIncludeTax = settings.pricesIncludeTax || addsTax(node)
  if (country === null && !hasRates(settings)) return null
  // If the merchant has no delivery rate, an extension may charge for shipping, so don't call shipping free.
  const isQuoted =
    quoteHooks.list(shop).length > 0 && shippingRates.every(({ pickup }) => pickup !== undefined)
  return termsBySettings.getOrInsertComputed(settings, () => ({
    tax: !chargesTax(settings) ? 'noTax' : pricesIncludeTax ? 'taxIncluded' : 'taxAdded',
    shipping: isQuoted || shippingRates.some(({ price }) => price > 0) ? 'shippingAdded' : 'shippingFree',
    pricesIncludeTax,
  }))
}

/**
 * Returns the notes that product lists show too. Returns null where shoppers expect tax and shipping on top of
 * any price, as in the US.
 */
function getListTerms(shop: SharedContext): Terms | null {
  const terms = getTerms(shop)
  return terms !== null && (terms.pricesIncludeTax || isUnderEuLaw(shop)) ? terms : null
}

function nameUnit(i18n: I18n, count: number, unit: Unit): string {
  return unit === 'item' ? i18n.t('product.items', { count }) : formatUnit(unit)
}

function formatMeasure(i18n: I18n, value: number, unit: Unit): string {
  return i18n.t('product.measure', { value, unit: nameUnit(i18n, value, unit) })
}

/** Formats a unit price, such as `€19.60/kg` or `€1.96/100 g`. */
export function formatUnitPrice(i18n: I18n, { amount, currency }: Money, measurement: Measurement): string {
  const { referenceValue: value, referenceUnit: unit } = measurement
  return i18n.t('product.perUnit', {
    price: i18n.money(computeUnitPrice(amount, measurement), currency),
    measure: value === 1 ? nameUnit(i18n, 1, unit) : formatMeasure(i18n, value, unit),
  })
}

/** Renders a unit price on a line of its own, or nothing without a measurement. */
export function unitPriceNote(i18n: I18n, price: Money, measurement: Measurement | null): Html | '' {
  if (measurement === null) return ''
  return smallText(formatUnitPrice(i18n, price, measurement), 'price-note')
}

/** Links a text to the shipping policy. Returns null if the shop has none. */
function linkShipping({ node }: SharedContext, text: string): Html | null {
  const page = node.content.findLegalPage('shipping')
  return page && textLink(contentPageHref(page), text)
}

/**
 * Renders the notes for a variant on sale: its lowest price of the previous 30 days where EU law requires
 * that, and when the sale ends. `variant` must come from `toShownProduct`.
 */
export function saleNotes({ i18n, node }: SharedContext, variant: Variant): Html | '' {
  const { priorPrice, saleEndsAt } = variant
  if (findFormerPrice(variant) === null) return ''
  const prior = needsPriorPrice(node) ? priorPrice : undefined
  const notes = [
    prior && i18n.t('product.priorPrice', { price: i18n.money(prior.amount, prior.currency) }),
    saleEndsAt && i18n.t('product.saleEnds', { time: i18n.time(toLastInstant(saleEndsAt)) }),
  ].filter((note) => typeof note === 'string')
  return notes.length === 0 ? '' : paragraph(notes.join(' '), 'price-terms')
}

/**
 * Renders the notes below the price on a product's page. If the page says elsewhere that the variant
 * `shipsFree`, they only link to the shipping policy.
 */
export function productNotes(shop: SharedContext, variant: Variant, shipsFree: boolean): Html | '' {
  const { i18n } = shop
  const { price, unitPriceMeasurement: measurement, taxable, requiresShipping } = variant
  const terms = getTerms(shop)
  if (terms === null && measurement === null) return ''
  const unitPrice =
    measurement &&
    html`${i18n.t('product.unitPrice', {
        quantity: formatMeasure(i18n, measurement.quantityValue, measurement.quantityUnit),
        price: formatUnitPrice(i18n, price, measurement),
      })}<br />`
  const tax = terms && i18n.t(`product.${taxable ? terms.tax : 'noTax'}`)
  const isFree = terms?.shipping === 'shippingFree' && getShippingClass(variant) === undefined
  const shipping =
    terms && requiresShipping && i18n.t(isFree ? 'product.shippingFree' : 'product.shippingAdded')
  const note = shipsFree
    ? linkShipping(shop, i18n.t('catalog.shipping'))
    : shipping && (linkShipping(shop, shipping) ?? shipping)
  return html`<p class="price-terms">${unitPrice} ${tax} ${note}</p>`
}

/**
 * Renders the notes below a product's lowest price in a list. They contain no link, because the whole card is
 * already a link. `product` is the result of `toShownProduct` for `stored`.
 */
export function listNotes(shop: SharedContext, product: Product, stored: Product): Html {
  const { i18n, node } = shop
  const { id, price, unitPriceMeasurement, taxable, requiresShipping } = findCheapestVariant(product)
  const unitPrice = unitPriceNote(i18n, price, unitPriceMeasurement)
  const terms = getListTerms(shop)
  const cheapest = stored.variants.find((variant) => variant.id === id)!
  const summary = summarizeClass(shop, cheapest)
  const classNote = summary && smallText(summary, 'price-note')
  if (terms === null) return html`${unitPrice}${classNote}`
  // The card stands for all variants, so it promises nothing that the class of another one may rule out.
  const classes = new Set(stored.variants.flatMap((variant) => getShippingClass(variant) ?? []))
  const isAlike = [...classes].every((one) => one === getShippingClass(cheapest))
  const shipping =
    isAlike && shipsFreeAtHome(shop, cheapest)
      ? i18n.t('product.inCountry', {
          text: i18n.t('catalog.shippingFree'),
          country: countryName(i18n, node.quotes.checkoutSettings.country!),
        })
      : i18n.t(`catalog.${classes.size > 0 ? 'shippingAdded' : terms.shipping}`)
  const isPickupOnly = summary !== '' && summary === i18n.t('product.pickupOnly')
  const text = [
    i18n.t(`catalog.${taxable ? terms.tax : 'noTax'}`),
    requiresShipping && !isPickupOnly && shipping,
  ]
    .filter(Boolean)
    .join(', ')
  return html`${unitPrice} ${smallText(text, 'price-note')}${classNote}`
}

/** Renders the link to the shipping policy that follows a list whose notes mention shipping. */
export function listShippingLink(shop: SharedContext): Html | '' {
  const link = getListTerms(shop) && linkShipping(shop, shop.i18n.t('catalog.shipping'))
  return link ? paragraph(link, 'price-note') : ''
}

/**
 * Renders the "no tax" note below the order totals, if the shop charges no tax. In other shops, the totals
 * have a tax row instead.
 */
export function noTaxNote(shop: SharedContext): Html | '' {
  if (getTerms(shop)?.tax !== 'noTax') return ''
  return smallText(shop.i18n.t('product.noTax'), 'price-note')
}
