/**
 * Converts the prices that staff enter to the prices that shoppers see. The law can require adding tax, and
 * limits struck-through prices (Directive 98/6/EC, articles 2 and 6a).
 */

import type { AppContext, SharedContext, SharedNode } from '#http/core/context.ts'
import { getCurrency } from '#http/core/currencies.ts'
import type { CartItemView, CartView } from '#node/shop/carts/cart.ts'
import { nameCardVariant } from '#node/shop/catalog/card-names.ts'
import { giftCardSetting } from '#node/shop/catalog/gift-cards.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { exceedsPriorPrice, type Variant } from '#node/shop/catalog/variant.ts'
import { isFurther } from '#node/shop/currency/conversion.ts'
import { findHighestPrice, findLowestPrice, priceVariant } from '#node/shop/currency/prices.ts'
import { isInEuropeanUnion } from '#node/shop/quotes/european-union.ts'
import { computeAddedTax, parsePercent, scale, wholePercent } from '#node/shop/quotes/rounding.ts'
import type { AddedTax, ProductQuery } from '#node/shop/search/product-query.ts'
import { getAmountStep } from '#util/currencies.ts'
import { dayMs } from '#util/durations.ts'
import type { Money, InCatalogCurrency, InOrderCurrency } from '#util/money.ts'
import { getCardNaming } from './titles.ts'

type Node = SharedNode

/**
 * Returns whether the EU's prior price rule applies to the shop: a struck-through price may not exceed the
 * lowest price of the 30 days before the reduction.
 */
export function needsPriorPrice(node: Node): boolean {
  return isInEuropeanUnion(node.quotes.checkoutSettings.country)
}

/**
 * Applies the EU's prior price rule: it caps each compare-at price at the variant's lowest price of the 30
 * days before the reduction. If that lowest price is not above the current price, the compare-at price is
 * removed. Returns `product` itself if nothing changes.
 */
export function limitToPriorPrices(node: Node, product: Product): Product {
  if (!product.variants.some(exceedsPriorPrice) || !needsPriorPrice(node)) return product
  const variants = product.variants.map((variant) => {
    const { price, priorPrice = price } = variant
    const compareAtPrice = priorPrice.amount > price.amount ? priorPrice : null
    return exceedsPriorPrice(variant) ? { ...variant, compareAtPrice } : variant
  })
  return { ...product, variants }
}

/**
 * Returns a product as shoppers are offered it: in the currency of the context, limited to its prior prices, and
 * without added tax. A prior price takes the lowest rate since 30 days before the reduction, and a reduction that
 * the rounding swallows is not shown.
 */
export function toOfferedProduct(
  shop: SharedContext,
  product: InCatalogCurrency<Product>,
): InOrderCurrency<Product> {
  const { node, currencyCode: code } = shop
  if (code === undefined) return limitToPriorPrices(node, product)
  const currency = getCurrency(shop)
  const { isGiftCard } = product
  const convert = ({ amount }: Variant['price']): Money => ({
    amount: priceVariant({ price: amount, isGiftCard }, { currency }),
    currency: code,
  })
  const toPrior = ({ amount: price }: Variant['price'], sinceMs: number): Money | undefined => {
    const amount = node.currency.findPriorPrice({ price, isGiftCard }, code, sinceMs)
    return amount === null ? undefined : { amount, currency: code }
  }
  const variants = product.variants.map((variant) => {
    const { compareAtPrice, priorPrice, reducedAt } = variant
    const sinceMs = reducedAt === undefined ? 0 : Date.parse(reducedAt) - 30 * dayMs
    const price = convert(variant.price)
    const former = compareAtPrice && convert(compareAtPrice)
    return {
      ...variant,
      ...(isGiftCard && { title: nameCardVariant(variant.title, variant.price.amount, getCardNaming(shop)) }),
      price,
      compareAtPrice: former?.amount === price.amount ? null : former,
      priorPrice: priorPrice && toPrior(priorPrice, sinceMs),
    }
  })
  return limitToPriorPrices(node, { ...product, variants })
}

/** Returns whether shoppers and Google expect prices without tax in a country. */
export function expectsNetPrices(country: string | null): boolean {
  return country === 'US' || country === 'CA'
}

/** Returns whether the shop enters prices without tax, but must show them with it. */
export function addsTax(node: Node): boolean {
  const { country, pricesIncludeTax } = node.quotes.checkoutSettings
  return !pricesIncludeTax && country !== null && !expectsNetPrices(country)
}

/**
 * Returns the tax rate, as a percentage, that the storefront adds to a variant's entered prices for display.
 * It is `'0'` if none is added.
 */
export function findAddedRate(
  node: Node,
  { taxable, taxClass }: Pick<Variant, 'taxable' | 'taxClass'>,
): string {
  return taxable && addsTax(node) ? node.quotes.homeTaxRate(taxClass) : '0'
}

/**
 * Returns an amount with tax, rounded as in an order of only this amount. `rate` is a percentage, and `step`
 * is the order's `amountStep`.
 */
export function addTax(amount: number, rate: string, step?: number): number {
  return amount + computeAddedTax(amount, rate, step)
}

/**
 * Reverses `addTax`: returns the highest net amount whose price with tax is at most `gross`. `gross` must not
 * be negative.
 */
export function removeTax(gross: number, rate: string, step = 1): number {
  if (rate === '0') return gross
  const nearest = step * scale(gross, wholePercent, step * (wholePercent + parsePercent(rate)))
  return addTax(nearest, rate, step) > gross ? nearest - step : nearest
}

/**
 * Returns a product with the prices that pages, structured data and the feed show.
 */
export function toShownProduct(
  shop: SharedContext,
  stored: InCatalogCurrency<Product>,
): InOrderCurrency<Product> {
  const { node } = shop
  const product = toOfferedProduct(shop, stored)
  if (!addsTax(node)) return product
  const variants = product.variants.map((variant) => {
    const rate = findAddedRate(node, variant)
    const toGross = ({ amount, currency }: Money): Money => ({
      amount: addTax(amount, rate, getAmountStep(getCurrency(shop))),
      currency,
    })
    const { price, compareAtPrice, priorPrice } = variant
    return {
      ...variant,
      price: toGross(price),
      compareAtPrice: compareAtPrice && toGross(compareAtPrice),
      priorPrice: priorPrice && toGross(priorPrice),
    }
  })
  return { ...product, variants }
}

/** Returns a cart's items with the prices that their products' pages show. */
export function toShownItems(node: AppContext['node'], cart: CartView): readonly CartItemView[] {
  if (!addsTax(node)) return cart.items
  const rates = node.quotes.listHomeTaxRates(cart)
  return cart.items.map((item, index) => {
    const toGross = (amount: number): number =>
      addTax(amount, rates[index]!, getAmountStep(node.currency.resolve(cart.currency)))
    const { unitPrice, lineTotal, previousPrice } = item
    const previous = previousPrice !== undefined && { previousPrice: toGross(previousPrice) }
    return { ...item, unitPrice: toGross(unitPrice), lineTotal: toGross(lineTotal), ...previous }
  })
}

/** Returns the tax with which a list filters and sorts by the prices that it shows, if the shop adds one. */
export function findAddedTax(shop: SharedContext): AddedTax | undefined {
  const { node } = shop
  if (!addsTax(node)) return undefined
  const currency = getCurrency(shop)
  const step = getAmountStep(currency)
  const rates = new Map<string | null, string>()
  return {
    currency,
    key: JSON.stringify([node.quotes.settings().revision, currency]),
    add: (amount, taxClass) =>
      addTax(
        amount,
        rates.getOrInsertComputed(taxClass, () => node.quotes.homeTaxRate(taxClass)),
        step,
      ),
  }
}

/**
 * Adapts a query whose price bounds are in the currency of the context. The conversion keeps the sequence of
 * prices, so the bounds can be converted back exactly. An `addedTax` converts the prices itself, because each
 * tax class would need other bounds. So would gift cards, which have no price ending.
 */
export function convertQuery(shop: SharedContext, query: ProductQuery): ProductQuery {
  const currency = getCurrency(shop)
  if (!isFurther(currency) || query.addedTax) return query
  // Only a shop that has saved this setting can have gift cards.
  if (shop.node.settings.read(giftCardSetting).revision > 0)
    return { ...query, addedTax: { currency, key: JSON.stringify(currency) } }
  const { minPrice, maxPrice } = query
  return {
    ...query,
    currency,
    ...(minPrice && { minPrice: findLowestPrice(minPrice, { currency }) }),
    ...(maxPrice && { maxPrice: findHighestPrice(maxPrice, { currency }) }),
  }
}
