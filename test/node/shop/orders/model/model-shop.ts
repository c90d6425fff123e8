/** The model's books of the whole shop: its orders, its shelves and its gift cards. */

import { sumBy } from 'es-toolkit/math'
import type { Delivery } from '#node/shop/stock/delivery-schemas.ts'
import type { OrderId } from '#util/ids.ts'
import type { ModelOrder } from './model-order.ts'
import type { PriceList } from './price-list.ts'

/** The id of the one store that a story can open. */
export const storeId = 'hamburg'
/** The store, or undefined for the main stock. */
export type Stock = string | undefined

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
  /** The units that the shop has ever had of each variant whose stock it tracks, in its main stock. */
  readonly supplied = new Map<string, number>()
  readonly #suppliedToStore = new Map<string, number>()
  hasStore = false
  /** The deliveries and moves, by their references. */
  readonly deliveries = new Map<string, Omit<Delivery, 'today'>>()
  /** The handles of the deleted products. */
  readonly deleted = new Set<string>()
  /** The day on which the album is released. */
  releaseDay = '2026-02-01'

  constructor(prices: PriceList) {
    this.prices = prices
  }

  supply(name: string, stock: Stock, units: number): void {
    const supplied = stock ? this.#suppliedToStore : this.supplied
    supplied.set(name, (supplied.get(name) ?? 0) + units)
  }

  /** Returns the units of a variant that are for sale in a stock. */
  countOnShelf(name: string, stock?: Stock): number {
    const supplied = (stock ? this.#suppliedToStore : this.supplied).get(name) ?? 0
    return supplied - sumBy([...this.orders.values()], (order) => order.countTakenFrom(name, stock))
  }

  /** Returns the units of a variant that orders have yet to get from a stock. */
  countCommitted(name: string, stock: Stock): number {
    return sumBy([...this.orders.values()], (order) => (order.stock === stock ? order.countToShip(name) : 0))
  }

  /** Returns whether an order has a download that must not be handed over on `today`. */
  awaitsRelease(order: ModelOrder, today: string): boolean {
    return (
      order.isPreorder && order.lines.has('album') && (today < this.releaseDay || this.deleted.has('album'))
    )
  }
}
