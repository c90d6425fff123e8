import type { OrderRecord, OrderUpdate } from '#node/shop/orders/order.ts'
import type { OrderContext } from '#node/shop/orders/orders-table.ts'
import type { CancelTimer } from '#util/clock.ts'
import { rethrowUnexpected } from '#util/errors.ts'
import type { OrderId } from '#util/ids.ts'
import type { OrderReads } from './reads.ts'

/**
 * The most changed orders read from voters at once. It is low, so that these reads don't delay client
 * requests.
 */
const concurrentReadsMax = 8
/**
 * The most changed orders that wait to be read from a voter; further ones are dropped. The limit allows one
 * order for each event stream that a node can have open, plus one page of pulled order outcomes.
 */
const waitingMax = 2_500
const retryDelayMs = 1_000

/**
 * Notifies the shoppers connected to this node of changes to their orders. It handles the changes that this
 * node did not apply from the log, because the node is a non-voter or installed a snapshot. It reads each
 * such order from a voter.
 */
export class OrderSubscriptions {
  readonly #context: OrderContext
  readonly #reads: OrderReads
  readonly #notify: (order: OrderRecord) => void
  /** FIFO queue of orders to read. Repeated changes of one order are coalesced. */
  readonly #waiting = new Map<OrderId, OrderUpdate>()
  #inFlight = 0
  #cancel: CancelTimer = () => undefined

  constructor(context: OrderContext, reads: OrderReads, notify: (order: OrderRecord) => void) {
    this.#context = context
    this.#reads = reads
    this.#notify = notify
  }

  handleOutcomes(updates: readonly OrderUpdate[]): void {
    const { shop } = this.#context.stores
    for (const update of updates) {
      if (!this.#context.userEvents.hasListener(update.user)) continue
      const own = shop.replicationMode() === 'log' ? shop.orders.get(update.order) : null
      // Notify at once if the order is stored locally. That may repeat a notification, but `notify` drops
      // duplicates.
      if (own !== null) this.#notify(own)
      else this.#enqueue(update)
    }
    this.#drain()
  }

  #enqueue(update: OrderUpdate): void {
    if (this.#waiting.size < waitingMax || this.#waiting.has(update.order))
      this.#waiting.set(update.order, update)
  }

  #drain(): void {
    for (const [order, update] of this.#waiting) {
      if (this.#context.clock.isStopped || this.#inFlight >= concurrentReadsMax) return
      this.#waiting.delete(order)
      this.#inFlight += 1
      this.#read(update).then(
        (isDone) => this.#onReadEnd(update, isDone),
        (error: unknown) => {
          this.#context.logger.warn({ order, reason: String(error) }, 'failed to read a changed order')
          this.#onReadEnd(update, true)
        },
      )
    }
  }

  #onReadEnd(update: OrderUpdate, isDone: boolean): void {
    this.#inFlight -= 1
    if (this.#context.clock.isStopped) return
    if (isDone) return this.#drain()
    if (!this.#waiting.has(update.order)) this.#enqueue(update)
    this.#cancel()
    this.#cancel = this.#context.clock.timer(retryDelayMs, () => this.#drain())
  }

  /** Reads a changed order and notifies its shopper. Returns false if the read must be retried. */
  async #read(update: OrderUpdate): Promise<boolean> {
    if (!this.#context.userEvents.hasListener(update.user)) return true
    try {
      const found = await this.#reads.find(update.order)
      if (found === null) return true
      // Retry if a stale read shows another status than the update, because the read may predate the change.
      if (found.stale && found.order.status !== update.status) return false
      this.#notify(found.order)
      return true
    } catch (error) {
      rethrowUnexpected(error)
      return false
    }
  }
}
