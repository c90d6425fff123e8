/** Keeps what is left to pay after gift cards above the gateways' minimum charges. */

import type { AppContext } from '#http/core/context.ts'
import { isFurther, toBookAmount } from '#node/shop/currency/conversion.ts'

/** What an amount must still be worth after a provider has converted it, at its own rate and for a fee. */
const conversionMargin = 0.9

/**
 * Counts the minimum charges that an amount reaches. A provider usually converts a further currency to the shop's
 * own, so each gateway's minimum in that currency counts too.
 */
function countReached({ node }: AppContext, code: string, amount: number): number {
  const offered = node.gateways.listOffered({ total: amount, currency: code })
  const currency = node.currency.resolve(code)
  if (!isFurther(currency)) return offered.length
  const worth = Math.min(
    ...[currency.rate, currency.bookRate].map((bookRate) => toBookAmount(amount, { ...currency, bookRate })),
  )
  const own = node.gateways.listOffered({ total: Math.floor(worth * conversionMargin) })
  return offered.length + offered.filter((gateway) => own.includes(gateway)).length
}

/**
 * Returns the least that must be left to pay after the cards, so that no gateway drops out because of its
 * minimum charge. The result is between `rest` and `total`. A gateway only says whether it takes an amount, so
 * this is a binary search.
 */
export function findRestMin(shop: AppContext, currency: string, total: number, rest: number): number {
  const count = (amount: number): number => countReached(shop, currency, amount)
  const wanted = count(total)
  let [low, high] = [Math.max(1, rest), total]
  while (low < high && count(low) < wanted) {
    const middle = Math.floor((low + high) / 2)
    if (count(middle) < wanted) low = middle + 1
    else high = middle
  }
  return low
}
