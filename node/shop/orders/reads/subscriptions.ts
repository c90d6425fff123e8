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
export function createOrderSubscriptions(
  { clock, logger, stores, userEvents }: OrderContext,
  reads: OrderReads,
  notify: (order: OrderRecord) => void,
) {
  /** FIFO queue of orders to read. Repeated changes of one order are coalesced. */
  const waiting = new Map<OrderId, OrderUpdate>()
  let inFlight = 0
  let cancel: CancelTimer = () => undefined

  function enqueue(update: OrderUpdate): void {
    if (waiting.size < waitingMax || waiting.has(update.order)) waiting.set(update.order, update)
  }

  function drain(): void {
    for (const [order, update] of waiting) {
      if (clock.isStopped || inFlight >= concurrentReadsMax) return
      waiting.delete(order)
      inFlight += 1
      read(update).then(
        (isDone) => onReadEnd(update, isDone),
        (error: unknown) => {
          logger.warn({ order, reason: String(error) }, 'failed to read a changed order')
          onReadEnd(update, true)
        },
      )
    }
  }

  function onReadEnd(update: OrderUpdate, isDone: boolean): void {
    inFlight -= 1
    if (clock.isStopped) return
    if (isDone) return drain()
    if (!waiting.has(update.order)) enqueue(update)
    cancel()
    cancel = clock.timer(retryDelayMs, () => drain())
  }

  /** Reads a changed order and notifies its shopper. Returns false if the read must be retried. */
  async function read(update: OrderUpdate): Promise<boolean> {
    if (!userEvents.hasListener(update.user)) return true
    try {
      const found = await reads.find(update.order)
      if (found === null) return true
      // Retry if a stale read shows another status than the update, because the read may predate the change.
      if (found.stale && found.order.status !== update.status) return false
      notify(found.order)
      return true
    } catch (error) {
      rethrowUnexpected(error)
      return false
    }
  }

  return {
    handleOutcomes(updates: readonly OrderUpdate[]): void {
      const { shop } = stores
      for (const update of updates) {
        if (!userEvents.hasListener(update.user)) continue
        const own = shop.replicationMode() === 'log' ? shop.orders.get(update.order) : null
        // Notify at once if the order is stored locally. That may repeat a notification, but `notify` drops
        // duplicates.
        if (own !== null) notify(own)
        else enqueue(update)
      }
      drain()
    },
  }
}

/** The service that `createOrderSubscriptions` returns. */
export type OrderSubscriptions = ReturnType<typeof createOrderSubscriptions>
