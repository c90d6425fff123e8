import type { Product } from '../../../node/shop/catalog/product.ts'
import type { Money } from '../../../node/util/money.ts'
import type { Words } from '../../i18n/messages.ts'

type ProductPrice = { readonly price: Money; readonly hasOtherPrices: boolean }

/** Returns the price of the cheapest variant, and whether other variants cost more. */
export function findLowestPrice({ variants }: Pick<Product, 'variants'>): ProductPrice {
  const amounts = variants.map(({ price }) => price.amount)
  const amount = Math.min(...amounts)
  const currency = variants[0]?.price.currency ?? 'USD'
  return { price: { amount, currency }, hasOtherPrices: amounts.some((other) => other !== amount) }
}

/** Formats a list price, as "from X" if the variants differ in price. */
export function formatListPrice(words: Words, { price, hasOtherPrices }: ProductPrice): string {
  const money = words.money(price.amount, price.currency)
  return hasOtherPrices ? words.say('catalog.over', { price: money }) : money
}
