/** The model's books of the whole shop: its orders, its shelves and its gift cards. */

import { sumBy } from 'es-toolkit/math'
import type { OrderId } from '#util/ids.ts'
import type { ModelOrder } from './model-order.ts'
import type { PriceList } from './price-list.ts'

/** A gift card or a store credit. */
export type ModelCard = {
  /** What the card was issued with and has got back, less what it has paid. */
  balance: number
  /** The order that has bought the card. */
  readonly purchase?: ModelOrder
  hasCode: boolean
  isClosed?: true
  /** Whether the card is from before a restore whose review is open. */
  isRestored?: boolean
}

export class ModelShop {
  readonly prices: PriceList
  readonly orders = new Map<OrderId, ModelOrder>()
  readonly cards = new Map<OrderId, ModelCard>()
  /** The units that the shop has ever had of each variant whose stock it tracks. */
  readonly supplied = new Map<string, number>()
  /** The handles of the deleted products. */
  readonly deleted = new Set<string>()
  /** The day on which the album is released. */
  releaseDay = '2026-02-01'

  constructor(prices: PriceList) {
    this.prices = prices
  }

  /** Returns the units of a variant that are for sale. */
  countOnShelf(name: string): number {
    return this.supplied.get(name)! - sumBy([...this.orders.values()], (order) => order.countTaken(name))
  }

  /** Returns whether an order has a download that must not be handed over on `today`. */
  awaitsRelease(order: ModelOrder, today: string): boolean {
    return (
      order.isPreorder && order.lines.has('album') && (today < this.releaseDay || this.deleted.has('album'))
    )
  }
}
