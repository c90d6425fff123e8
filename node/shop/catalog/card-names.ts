/**
 * Names a gift card by its amount in a further currency. Merchants name a card's variants "$25" and "$50",
 * which is false for a card in euros.
 */

import { isFurther, type SellingCurrency } from '#node/shop/currency/conversion.ts'
import { priceVariant } from '#node/shop/currency/prices.ts'
import type { CatalogAmount, OrderAmount } from '#util/money.ts'
import type { Product } from './product.ts'

/** The currency of a name, and how to write an amount in it. The default is `46.00 EUR`, which needs no locale. */
type Naming = {
  readonly currency: SellingCurrency | undefined
  readonly money?: (amount: OrderAmount, code: string) => string
}

/** Replaces each part of a variant's name that states its price, such as "$50" in "Birthday / $50". */
export function nameCardVariant(name: string, price: CatalogAmount, { currency, money }: Naming): string {
  if (!isFurther(currency)) return name
  const { code, digits, ownDigits } = currency
  const amount = priceVariant({ price, isGiftCard: true }, { currency })
  const written = money?.(amount, code) ?? `${(amount / 10 ** digits).toFixed(digits)} ${code}`
  const statesPrice = (part: string): boolean =>
    [price, price / 10 ** ownDigits].includes(Number(part.replace(/\D/g, '')))
  return name
    .split(/( [–/] )/)
    .map((part) => (statesPrice(part) ? written : part))
    .join('')
}

/** Like `nameCardVariant`, for the `fullTitle` of a result of `getForLine`. Other products keep their titles. */
export function nameCardLine(title: string, product: Product | null, naming: Naming): string {
  if (!product?.isGiftCard) return title
  return title.replace(/(?<= – ).*/, (name) =>
    nameCardVariant(name, product.variants[0]!.price.amount, naming),
  )
}
