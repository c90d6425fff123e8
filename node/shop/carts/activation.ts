import { Emitter } from '#util/emitter.ts'
import type { UserId } from '#util/ids.ts'
import { LruMap } from '#util/lru.ts'
import type { CartContext } from './carts-table.ts'

/**
 * Most carts for which a home server remembers that it has read them from a quorum of replicas. A cart that
 * is evicted from this cache needs another quorum read at its next use.
 */
export const activeCartsMax = 20_000
const retriesPerTickMax = 100
/**
 * Most quorum reads in a row for a cart whose home assignment keeps changing. After that the cart is served,
 * but flagged as possibly missing changes.
 */
const attemptsMax = 3

/**
 * A cart's last quorum read: whether it reached the quorum, and the epoch and monotonic time at which it
 * began.
 */
type Activation = { complete: boolean; epoch: number | null; atMs: number }

/**
 * Tracks which carts this home server has activated, that is, brought up to date by reading a quorum of their
 * replicas. A cart must be activated again whenever its home assignment gets a new epoch (version number).
 */
export class CartActivation {
  readonly #context: CartContext
  readonly #fetch: (user: UserId) => Promise<boolean>
  readonly #active = new LruMap<UserId, Activation>(activeCartsMax)
  readonly #activating = new Map<UserId, Promise<void>>()
  readonly #incomplete = new Set<UserId>()
  /** Resolved when a cart is deactivated, which wakes the callers of `activateWhileHome`. */
  readonly #deactivations = new Map<UserId, PromiseWithResolvers<void>>()
  /** Emitted after each quorum read on the home server, whether or not it reached the quorum. */
  readonly activated = new Emitter<[user: UserId]>()

  /** `fetch` performs the quorum read and returns whether it reached the quorum. */
  constructor(context: CartContext, fetch: (user: UserId) => Promise<boolean>) {
    this.#context = context
    this.#fetch = fetch
  }

  /** Returns whether the cart is active, and its last read reached the quorum at the current epoch. */
  isComplete(user: UserId): boolean {
    const active = this.#active.peek(user)
    return active?.complete === true && active.epoch === this.#epoch(user)
  }

  #epoch(user: UserId): number | null {
    return this.#context.homes.assignment(user)?.epoch ?? null
  }

  isActive(user: UserId): boolean {
    return this.#active.peek(user) !== undefined
  }

  /** Activates a new user's cart without a quorum read, since no replica exists yet. */
  activateNew(user: UserId): void {
    if (this.#epoch(user) === 1 && this.#context.homes.isHome(user))
      this.#active.set(user, { complete: true, epoch: 1, atMs: this.#context.clock.monotonicMs() })
  }

  /** Marks an active cart as incomplete until its next quorum read. */
  markIncomplete(user: UserId): void {
    const active = this.#active.peek(user)
    if (active === undefined) return
    this.#active.set(user, { ...active, complete: false })
    this.#incomplete.add(user)
  }

  deactivate(user: UserId): void {
    this.#deactivations.get(user)?.resolve()
    this.#active.delete(user)
    this.#incomplete.delete(user)
  }

  deactivateAll(): void {
    this.#active.clear()
    this.#incomplete.clear()
  }

  /**
   * Activates the cart unless it is already active at the current epoch. Concurrent calls share one quorum
   * read.
   */
  async activate(user: UserId): Promise<void> {
    const { homes } = this.#context
    const recovery = homes.stalls.pending(user)
    if (recovery !== null) await recovery
    for (let round = 0; round < attemptsMax; round += 1) {
      const active = this.#active.get(user)
      if (active !== undefined && homes.mayHaveMovedSince(user, active.atMs)) this.deactivate(user)
      else if (active !== undefined && active.epoch === this.#epoch(user)) return
      await this.refresh(user)
      if (!homes.isHome(user)) return
    }
  }

  /**
   * Like `activate`, but returns as soon as the quorum read reveals a newer home server. The request can then
   * be forwarded there without waiting for unreachable replicas. The read continues in the background.
   */
  async activateWhileHome(user: UserId): Promise<void> {
    const activation = this.activate(user)
    if (!this.#activating.has(user)) return await activation
    const { promise } = this.#deactivations.getOrInsertComputed(user, () => Promise.withResolvers())
    await Promise.race([activation, promise]).finally(() => this.#deactivations.delete(user))
    if (this.#context.homes.isHome(user)) await activation
  }

  /** Reads the cart from a quorum, even if it is active. Concurrent calls share one read. */
  refresh(user: UserId): Promise<void> {
    const pull = (): Promise<void> => this.#pull(user).finally(() => this.#activating.delete(user))
    return this.#activating.getOrInsertComputed(user, pull)
  }

  async #pull(user: UserId): Promise<void> {
    const epoch = this.#epoch(user)
    const atMs = this.#context.clock.monotonicMs()
    const complete = await this.#fetch(user)
    // Stop if the quorum read revealed that another member has become the cart's home server.
    if (!this.#context.homes.isHome(user)) return
    this.#active.set(user, { complete, epoch, atMs })
    if (complete) this.#incomplete.delete(user)
    else {
      if (!this.#incomplete.has(user)) this.#context.metrics.add('takeovers_incomplete_total')
      this.#incomplete.add(user)
    }
    this.activated.emit(user)
  }

  /** Retries the quorum read for a batch of incomplete carts. */
  async retryIncomplete(): Promise<void> {
    const retries = this.#incomplete
      .values()
      .take(retriesPerTickMax)
      .toArray()
      .map(async (user) => {
        this.#incomplete.delete(user)
        // If this node is no longer the home server, forget that it read the cart from a quorum. A membership
        // change can make it the home server again at the same epoch, and it must then read the cart again.
        if (!this.#context.homes.isHome(user) || !this.isActive(user)) return this.deactivate(user)
        this.#incomplete.add(user)
        await this.#pull(user)
      })
    await Promise.all(retries)
  }
}
