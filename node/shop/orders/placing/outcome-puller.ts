import { pageEnd } from '#node/core/log/change-puller.ts'
import { frameSizeBytesMax } from '#node/core/network/frames.ts'
import type { ResponseOf } from '#node/core/network/messages.ts'
import { isDiskFull } from '#node/core/sqlite/disk-full.ts'
import type { CartService } from '#node/shop/carts/carts.ts'
import { findSales, salesQuery } from '#node/shop/carts/sold-entries.ts'
import { orderOutcomeChanges } from '#node/shop/orders/messages.ts'
import type { OrderUpdate } from '#node/shop/orders/order.ts'
import type { OrderTable, OrderContext } from '#node/shop/orders/orders-table.ts'
import { batches } from '#util/batches.ts'
import { rethrowUnexpected } from '#util/errors.ts'
import type { LogIndex } from '#util/ids.ts'
import { every } from '#util/timing.ts'
import { toOrderOutcome } from './checkout.ts'

const outcomesPerPageMax = 500
/**
 * The size limit of one page of order outcomes. Only the ids of sold cart entries (up to 5,000 per order)
 * count.
 */
const pageSizeBytesMax = frameSizeBytesMax / 4
/**
 * How often a non-voter polls for order outcomes while shoppers have event streams open to it. Without
 * listeners, it waits for the primary's periodic announcement.
 */
const pollIntervalMs = 200

type Page = ResponseOf<typeof orderOutcomeChanges.rpc>

/**
 * Fetches the outcomes of orders (placed, refused or canceled) from the voters, and applies them to this
 * node's carts. Every node does so for itself. Calls `onApplied` for each page after its outcomes are in the
 * carts.
 */
export function followOrderOutcomes(
  context: OrderContext,
  carts: CartService,
  onApplied: (updates: readonly OrderUpdate[]) => void,
): void {
  const { changes, clock, homes, limits, log, logger, stores, userEvents } = context
  const { orders } = stores.shop
  carts.sold.findApplied = (tag) => orders.soldTo(tag)
  log.handleQuery(salesQuery, ({ tags }) => findSales(tags, (tag) => orders.soldTo(tag)))
  // The log index through which outcomes have been processed (the watermark). A voter need not store it,
  // because a voter looks up sold cart entries in its own order tables. If the node later becomes a
  // non-voter, it resumes from the older watermark on its disk.
  let processedIndex = orders.newestIndex()
  /**
   * Returns the new watermark after a page of outcomes. A node that is far behind skips ahead, because asking
   * the voters about each cart at its next use is less work than reading all outcomes. It never skips an
   * outcome that a shopper with an open event stream may be waiting for.
   */
  const skipFrom = (pageIndex: LogIndex): LogIndex => {
    if (puller.target - pageIndex <= limits.logEntriesMax) return pageIndex
    const toIndex = processedIndex > 0 && userEvents.hasListeners() ? processedIndex : puller.target
    if (toIndex <= pageIndex) return pageIndex
    logger.info({ fromIndex: pageIndex, toIndex }, 'skipping old order outcomes; carts are checked when used')
    carts.sold.invalidate()
    return toIndex
  }
  const puller = changes.follow(orderOutcomeChanges, {
    newestIndex: () => orders.newestIndex(),
    watermark: () => Math.max(stores.local.sales.watermark(), carts.sold.appliesLog() ? processedIndex : 0),
    request: (afterIndex) => ({ afterIndex, limit: outcomesPerPageMax }),
    since: ({ afterIndex, limit }) => readPage(orders, afterIndex, limit),
    store: async ({ items, throughIndex }) => {
      await carts.prefetch(items.map(({ user }) => user))
      await Promise.all(items.map((item) => applyOutcome(context, carts, item)))
      if (clock.isStopped) return
      onApplied(items)
      const watermark = skipFrom(throughIndex)
      // Save the watermark (the log index processed so far) no earlier than this page's sales, so that a
      // crash can't lose an outcome.
      //
      // A voter saves the watermark only if it is ahead of the voter's own order tables. That tells `souk
      // recover` that this node lacks some orders.
      if (!carts.sold.appliesLog() || watermark > orders.newestIndex())
        await homes.commit.writeLater(() => stores.local.sales.setWatermark(watermark))
      processedIndex = Math.max(processedIndex, watermark)
    },
  })
  every(clock, pollIntervalMs, () => {
    if (userEvents.hasListeners() && !carts.sold.appliesLog()) puller.poll()
  })
}

/**
 * Makes sure that the shopper is notified of a refusal that came after their HTTP request had ended. It
 * passes the order request (intent) to this node's outbox, which records the refusal as late.
 *
 * The node that took the request normally does this, but that node may be gone for good. This is the last
 * chance, because applying the outcome removes the intent from the cart.
 */
function reportLateRefusal(
  { clusterTime, nodeConfig }: OrderContext,
  carts: CartService,
  item: OrderUpdate,
): void {
  for (const intent of carts.peek(item.user)?.pendingIntents() ?? [])
    if (intent.id === item.order && clusterTime.calendarMs() - intent.createdAtMs >= nodeConfig.orderWaitMs)
      carts.intentPending.emit(intent)
}

/**
 * Applies an order's outcome to its cart. A corrupt or full cart is logged and skipped, so it blocks no
 * others.
 */
async function applyOutcome(context: OrderContext, carts: CartService, item: OrderUpdate): Promise<void> {
  const { user, order, tags } = item
  try {
    if (item.status === 'refused') reportLateRefusal(context, carts, item)
    await carts.applyOrderOutcome(user, order, toOrderOutcome(item, tags))
  } catch (error) {
    // Ignore a full disk. The cart's intent then stays pending, so the outbox records the outcome later.
    if (isDiskFull(error)) return
    rethrowUnexpected(error)
    const { code, message: reason } = error
    context.logger.error({ order, code, reason }, 'failed to apply an order outcome to a cart')
  }
}

function readPage(orders: OrderTable, afterIndex: LogIndex, limit: number): Page {
  const newest = orders.newestIndex()
  const rows = orders.updatesSince(afterIndex, limit)
  const limits = { countMax: limit, sizeBytesMax: pageSizeBytesMax }
  const [items = []] = batches(rows, limits, ({ tags }) => tags.join().length)
  const isWhole = items.length === rows.length
  return { items, throughIndex: pageEnd(newest, [{ rows: items, limit: isWhole ? limit : items.length }]) }
}
