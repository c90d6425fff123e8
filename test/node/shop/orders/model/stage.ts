import type { OrderRecord } from '#node/shop/orders/order.ts'
import { application } from '#server/modules.ts'
import type { LedgerShop } from '#test/fixtures/ledger-shop.ts'
import { orderId } from '#test/fixtures/stores.ts'
import type { OrderId } from '#util/ids.ts'
import type { ModelOrder } from './model-order.ts'
import type { ModelShop } from './model-shop.ts'
import { openShop, type Offer } from './opening.ts'

/** A shop's state machine and the model's books of it, on which events act. */
export class Stage {
  readonly shop: LedgerShop
  readonly books: ModelShop
  readonly offer: Offer
  /** Each order as the model has last seen it. */
  readonly seen = new Map<OrderId, OrderRecord>()
  #idCount = 0

  constructor(books: ModelShop, offer: Offer) {
    this.books = books
    this.offer = offer
    this.shop = openShop(books, offer)
  }

  get today(): string {
    return new Date(this.shop.voter.nextTimeMs).toISOString().slice(0, 10)
  }

  get isFinalized(): boolean {
    return this.shop.voter.shop.supports({ level: application.commands.featureLevel })
  }

  /** Returns an unused id for an order or a request. */
  nextId(): OrderId {
    return orderId(1_000 + (this.#idCount += 1))
  }

  addOrder(model: ModelOrder): void {
    model.isPreorder = model.lines.has('album') && this.today < this.books.releaseDay
    this.books.orders.set(model.id, model)
  }
}
