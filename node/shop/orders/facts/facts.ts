/** Defines the facts of an order: what a query needs to know, and no single field says. See README.md. */

import { isCardPurchase } from '#node/shop/orders/ledger/gift-cards.ts'
import { hasCreditOrOvershipment } from '#node/shop/orders/ledger/history.ts'
import { isOpenStatus } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { listPreorderedDownloads, listUnshippedLines } from '#node/shop/orders/shipments/fulfillment.ts'
import { hasDispute } from '#node/shop/orders/unfinished-business.ts'

function isAdjusted(order: OrderRecord): boolean {
  return order.status === 'refunded' || order.exchangeFor !== undefined || hasCreditOrOvershipment(order)
}

function listDiscountCodes({ quote, exchangeFor }: OrderRecord): string[] {
  // An exchange repeats the promotions of its original order, but has not used them.
  const promotions = (exchangeFor === undefined && quote?.promotions) || []
  return [quote?.discountCode ?? [], promotions].flat().map(({ code }) => code)
}

function listAwaitedDownloads(order: OrderRecord): string[] {
  // Look at the lines first, so that an ordinary order's units need not be counted.
  if (order.lines.every(({ releaseDate }) => releaseDate === undefined)) return []
  return listPreorderedDownloads(order).map(({ variant }) => variant)
}

/** Each fact, as a function that returns whether an order has it, or its values. The names are stored. */
const definitions = {
  /** The order is an exchange, or its units or amounts may differ from its stored lines. */
  adjusted: isAdjusted,
  /** The order buys gift cards. */
  'card-purchase': isCardPurchase,
  /** The order is in a further currency. */
  converted: ({ conversion }) => conversion !== undefined,
  /** The values are the codes of the order's discount code and promotions. */
  discount: listDiscountCodes,
  /** The values are the variants of an open order's pre-ordered downloads. */
  download: listAwaitedDownloads,
  /** The order waits for a pre-ordered download, and has nothing left to put into a parcel. */
  'only-download': (order) =>
    listAwaitedDownloads(order).length > 0 && listUnshippedLines(order).length === 0,
  /** The order is no longer open, but has a dispute, or its customer has got back more than they paid. */
  unresolved: (order) =>
    !isOpenStatus(order.status) && (hasDispute(order) || order.payment === 'repayment-due'),
} as const satisfies Record<string, (order: OrderRecord) => boolean | string[]>

/** The name of a fact. */
export type FactName = keyof typeof definitions
/** A fact of an order. The value of a fact that is merely true is the empty string. */
export type Fact = readonly [name: FactName, value: string]

const names = Object.keys(definitions) as FactName[]

/** Returns an order's values of a fact. There are none if the order does not have the fact. */
export function listValues(order: OrderRecord, name: FactName): string[] {
  const result = definitions[name](order)
  if (typeof result !== 'boolean') return result
  return result ? [''] : []
}

/** Returns whether an order has a fact with this value, or without a `value`, with any. */
export function hasFact(order: OrderRecord, name: FactName, value?: string): boolean {
  return listValues(order, name).some((own) => value === undefined || own === value)
}

/** Returns all facts of an order. Most orders have none. A fact may be listed twice. */
export function listFacts(order: OrderRecord): Fact[] {
  return names.flatMap((name) => listValues(order, name).map((value): Fact => [name, value]))
}
