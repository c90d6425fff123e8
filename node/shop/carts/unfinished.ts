import { Emitter } from '#util/emitter.ts'
import type { UserId } from '#util/ids.ts'
import { CoalescedTask, TimeSlice, repeatingTask } from '#util/timing.ts'
import type { CartContext } from './carts-table.ts'
import { inPages } from './scans.ts'
import type { CartStore } from './store.ts'
import type { StoredCart } from './stored-cart.ts'

/**
 * After an order has been pending for this many `--cart-sync-interval`s, every replica of its cart proposes
 * the order to the primary.
 */
const pendingIntervals = 2

/**
 * Finds the carts that need background work: carts with a pending order, carts that still hold an order's
 * contact data or line metadata, and guests' carts that are not yet marked as merged.
 */
export function createUnfinishedCarts(context: CartContext, store: CartStore) {
  const { clock, failureDetector, homes, logger, nodeConfig, stores } = context
  /**
   * For each user whose cart has a pending order: the monotonic time at which this node first saw a pending
   * order in that cart.
   */
  const pendingSinceMs = new Map<UserId, number>()
  let hasScanned = false
  /** Emitted for an unfinished cart that this node is responsible for. */
  const found = new Emitter<[cart: StoredCart]>()
  /** Emitted periodically while a cart has an order intent that should have had its outcome by now. */
  const overdue = new Emitter<[user: UserId]>()

  /** Examines a cart whose content or home server may have changed. */
  function check(user: UserId): void {
    const cart = store.get(user)
    if (!cart?.isUnfinished || stores.local.carts.isMerged(user, cart.hash))
      return void pendingSinceMs.delete(user)
    if (cart.document.pendingIntents().length === 0) pendingSinceMs.delete(user)
    else pendingSinceMs.getOrInsert(user, clock.monotonicMs())
    if (homes.isResponsibleFor(user)) found.emit(cart)
  }

  /**
   * Checks the stored carts that need background work. The first scan checks all of them, to find every
   * pending order. Later scans load only the carts that this node is responsible for.
   */
  async function scanAll(): Promise<void> {
    for await (const users of inPages(clock, stores.local.carts.unfinished())) {
      const slice = new TimeSlice(clock)
      for (const user of users) {
        await slice.step()
        if (!hasScanned || homes.isResponsibleFor(user)) check(user)
      }
    }
    hasScanned = true
  }

  async function reportOverdue(): Promise<void> {
    const overdueMs = clock.monotonicMs() - pendingIntervals * nodeConfig.cartSyncIntervalMs
    for await (const users of inPages(clock, pendingSinceMs.keys()))
      for (const user of users) {
        if (store.get(user) === null) pendingSinceMs.delete(user)
        if ((pendingSinceMs.get(user) ?? Infinity) <= overdueMs) overdue.emit(user)
      }
  }

  return {
    found,
    overdue,
    check,

    start(): void {
      const scan = new CoalescedTask(clock, () =>
        scanAll().catch((error: unknown) => {
          if (!clock.isStopped) logger.error({ reason: String(error) }, 'failed to scan the stored carts')
        }),
      )
      failureDetector.changed.on((_member, alive) => {
        if (!alive) scan.schedule()
      })
      homes.setsChanged.on(() => scan.schedule())
      scan.schedule()
      const errorMessage = 'failed to report the pending orders in carts; retrying'
      repeatingTask(context, nodeConfig.cartSyncIntervalMs, reportOverdue, errorMessage)
    },
  }
}

/** The service that `createUnfinishedCarts` returns. */
export type UnfinishedCarts = ReturnType<typeof createUnfinishedCarts>
