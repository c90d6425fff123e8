import { html } from 'hono/html'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { findFormerPrice, type Variant } from '#node/shop/catalog/variant.ts'
import type { Money } from '#util/money.ts'

/** Returns whether the variants of a product differ in price. */
export function hasOtherPrices({ variants }: Product): boolean {
  return variants.some(({ price }) => price.amount !== variants[0]?.price.amount)
}

/**
 * Returns the cheapest variant, or the first of several. Product lists show this variant's unit price and its
 * tax and shipping notes.
 */
export function findCheapestVariant({ variants }: Pick<Product, 'variants'>): Variant {
  return variants.reduce((cheapest, one) => (one.price.amount < cheapest.price.amount ? one : cheapest))
}

/** Formats a list price, as "from X" if the variants differ in price. */
export function formatListPrice(i18n: I18n, product: Product): string {
  const { price } = findCheapestVariant(product)
  const money = i18n.money(price.amount, price.currency)
  return hasOtherPrices(product) ? i18n.t('catalog.over', { price: money }) : money
}

/**
 * Renders a price next to its struck-out former price, if there is one. Both get a visually hidden label,
 * because screen readers don't announce that text is struck out.
 */
function withFormerPrice(i18n: I18n, current: string, former: Money | null): Html | string {
  if (former === null) return current
  return html`<span class="visually-hidden">${i18n.t('product.salePrice')}</span> ${current}
    <span class="visually-hidden">${i18n.t('product.formerPrice')}</span>
    <s class="former-price">${i18n.money(former.amount, former.currency)}</s>`
}

/** Renders a variant's price, and the former one if it is reduced. */
export function variantPrice(i18n: I18n, variant: Variant): Html | string {
  const { amount, currency } = variant.price
  return withFormerPrice(i18n, i18n.money(amount, currency), findFormerPrice(variant))
}

/** Renders a product's lowest price, and the former one if a variant at that price is reduced. */
export function cardPrice(i18n: I18n, product: Product): Html | string {
  const lowest = findCheapestVariant(product)
  const cheapest = product.variants.filter(({ price }) => price.amount === lowest.price.amount)
  const former = cheapest.map(findFormerPrice).find((price) => price !== null)
  return withFormerPrice(i18n, formatListPrice(i18n, product), former ?? null)
}
