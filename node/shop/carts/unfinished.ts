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
export class UnfinishedCarts {
  readonly #context: CartContext
  readonly #store: CartStore
  /**
   * For each user whose cart has a pending order: the monotonic time at which this node first saw a pending
   * order in that cart.
   */
  readonly #pendingSinceMs = new Map<UserId, number>()
  #hasScanned = false
  /** Emitted for an unfinished cart that this node is responsible for. */
  readonly found = new Emitter<[cart: StoredCart]>()
  /** Emitted periodically while a cart has an order intent that should have had its outcome by now. */
  readonly overdue = new Emitter<[user: UserId]>()

  constructor(context: CartContext, store: CartStore) {
    this.#context = context
    this.#store = store
  }

  start(): void {
    const { clock, failureDetector, homes, logger, nodeConfig } = this.#context
    const scan = new CoalescedTask(clock, () =>
      this.#scan().catch((error: unknown) => {
        if (!clock.isStopped) logger.error({ reason: String(error) }, 'failed to scan the stored carts')
      }),
    )
    failureDetector.changed.on((_member, alive) => {
      if (!alive) scan.schedule()
    })
    homes.setsChanged.on(() => scan.schedule())
    scan.schedule()
    const errorMessage = 'failed to report the pending orders in carts; retrying'
    repeatingTask(this.#context, nodeConfig.cartSyncIntervalMs, () => this.#reportOverdue(), errorMessage)
  }

  /** Examines a cart whose content or home server may have changed. */
  check(user: UserId): void {
    const { clock, homes, stores } = this.#context
    const cart = this.#store.get(user)
    if (!cart?.isUnfinished || stores.local.carts.isMerged(user, cart.hash))
      return void this.#pendingSinceMs.delete(user)
    if (cart.document.pendingIntents().length === 0) this.#pendingSinceMs.delete(user)
    else this.#pendingSinceMs.getOrInsert(user, clock.monotonicMs())
    if (homes.isResponsibleFor(user)) this.found.emit(cart)
  }

  /**
   * Checks the stored carts that need background work. The first scan checks all of them, to find every
   * pending order. Later scans load only the carts that this node is responsible for.
   */
  async #scan(): Promise<void> {
    const { clock, homes, stores } = this.#context
    for await (const users of inPages(clock, stores.local.carts.unfinished())) {
      const slice = new TimeSlice(clock)
      for (const user of users) {
        await slice.step()
        if (!this.#hasScanned || homes.isResponsibleFor(user)) this.check(user)
      }
    }
    this.#hasScanned = true
  }

  async #reportOverdue(): Promise<void> {
    const { clock, nodeConfig } = this.#context
    const overdueMs = clock.monotonicMs() - pendingIntervals * nodeConfig.cartSyncIntervalMs
    for await (const users of inPages(clock, this.#pendingSinceMs.keys()))
      for (const user of users) {
        if (this.#store.get(user) === null) this.#pendingSinceMs.delete(user)
        if ((this.#pendingSinceMs.get(user) ?? Infinity) <= overdueMs) this.overdue.emit(user)
      }
  }
}
