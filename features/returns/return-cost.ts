/** What a return will cost its customer, or bring back, before it is requested. */

import { partition } from 'es-toolkit/array'
import { priceWithin } from '#features/staff-orders/node/variants.ts'
import { staffOrdersOf } from '#features/staff-orders/service.ts'
import type { AppContext } from '#http/core/context.ts'
import { getQuote, getRemainder } from '#node/shop/orders/ledger/credits.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { sumByLine } from '#node/shop/orders/shipments/shipments.ts'
import { computeCredit } from '#node/shop/quotes/credits.ts'
import { getAmountStep } from '#util/currencies.ts'
import { ignoreExpected } from '#util/errors.ts'
import type { VariantId } from '#util/ids.ts'
import type { RequestedItem } from './node/withdrawal.ts'

/** The amounts of a return, in minor units of the order's currency, with tax and discounts. */
export type ReturnCost = {
  /** The value of the items to refund, without shipping. Absent if there are none. */
  readonly refund: number | undefined
  /**
   * What the exchange adds to the customer's balance. It is negative for cheaper items. Absent if nothing is
   * exchanged, and null if it can't be computed right now.
   */
  readonly exchange: number | null | undefined
}

type Item = Omit<RequestedItem, 'reason'>

/**
 * Returns how much more one unit of a line costs as another `variant` of its product, before discounts and added
 * tax. Returns null for the line of an exchange, whose price may depend on the orders before it.
 */
export function findUnitDifference(
  { node }: AppContext,
  order: OrderRecord,
  line: number,
  variant: VariantId,
): number | null {
  const ordered = order.lines[line]!
  const [old, wanted] = [ordered.variant, variant].map((id) => node.catalog.lines.getForLine(id))
  if (!old || !wanted || order.exchangeFor) return null
  const product = { ...old, variants: [...old.variants, ...wanted.variants] }
  const step = getAmountStep(node.currency.resolve(order.currency))
  return priceWithin(product, variant, ordered, order.conversion, step) - ordered.unitPrice
}

/** Prices an exchange with the preview that staff get when they confirm it, so that both see the same amount. */
async function priceExchange(shop: AppContext, { id }: OrderRecord, items: readonly Item[]) {
  const draft = {
    lines: items.map(({ exchangeFor, quantity, line }) => ({ variant: exchangeFor!, quantity, line })),
    exchange: { order: id, lines: items.map(({ line, quantity }) => ({ line, quantity })) },
  }
  return (await staffOrdersOf(shop).preview(draft).catch(ignoreExpected))?.difference ?? null
}

function valueRefund(order: OrderRecord, items: readonly Item[]): number {
  const request = { quantities: sumByLine(order, items), shipping: null, amount: 0 }
  return computeCredit(getQuote(order), getRemainder(order), request).total
}

/** Returns the amounts of `items`. Pass only what the order offers, or the result reveals other variants' prices. */
export async function priceReturn(
  shop: AppContext,
  order: OrderRecord,
  items: readonly Item[],
): Promise<ReturnCost> {
  const [exchanged, refunded] = partition(items, ({ exchangeFor }) => exchangeFor !== undefined)
  return {
    refund: refunded.length > 0 ? valueRefund(order, refunded) : undefined,
    exchange: exchanged.length > 0 ? await priceExchange(shop, order, exchanged) : undefined,
  }
}
