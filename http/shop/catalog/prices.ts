import type { Product } from '../../../node/shop/catalog/product.ts'
import type { Variant } from '../../../node/shop/catalog/variant.ts'
import type { Money } from '../../../node/util/money.ts'

/** Returns the price of the cheapest variant, and whether other variants cost more. */
export function findLowestPrice({ variants }: Pick<Product, 'variants'>): ProductPrice {
  const amounts = variants.map(({ price }) => price.amount)
  const amount = Math.min(...amounts)
  const currency = variants[0]?.price.currency ?? 'USD'
  return { price: { amount, currency }, hasOtherPrices: amounts.some((other) => other !== amount) }
}

/** Returns the first of the cheapest variants. Lists show its unit price and its terms. */
export function findCheapestVariant({ variants }: Pick<Product, 'variants'>): Variant {
  return variants.reduce((cheapest, one) => (one.price.amount < cheapest.price.amount ? one : cheapest))
}

/** The lowest price of a product's variants. */
export type ProductPrice = { readonly price: Money; readonly hasOtherPrices: boolean }
