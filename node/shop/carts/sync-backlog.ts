import type { Clock } from '../../util/clock.ts'
import type { UserId } from '../../util/ids.ts'
import { yieldToEventLoop } from '../../util/timing.ts'

/** The sync state of a cart in the anti-entropy backlog. */
export type BacklogEntry = {
  /** The home server must probe the server set for this content, even if all replicas are believed to have it. */
  needsProbe: boolean
  /** Monotonic time since which some replica is stale; null if none is. */
  readonly staleSinceMs: number | null
  /** Monotonic time since which fewer than `--cart-acks` replicas are current; null otherwise. */
  readonly underReplicatedSinceMs: number | null
  /** True if this node's metrics count the cart: the node is responsible for it, or may have its only current copy. */
  readonly isOwned: boolean
  attempts: number
  nextAtMs: number
}

/** The size of the backlog, and the age of its oldest carts (0 if there are none). */
export type BacklogCounts = {
  readonly undelivered: number
  readonly underReplicated: number
  readonly oldestUndeliveredMs: number
  readonly oldestUnderReplicatedMs: number
}

/** Backlog entries that a scan visits before it yields to the event loop. They take well under a millisecond. */
const entriesPerTickMax = 5_000

/** Counts the carts that meet a condition, and tracks a lower bound on the earliest time at which one began to. */
class Tally {
  readonly #since: (cart: BacklogEntry) => number | null
  count = 0
  oldestMs = Infinity
  #oldestSeenMs = Infinity

  /** `since` returns when a cart began to meet the condition, or null if it does not. */
  constructor(since: (cart: BacklogEntry) => number | null) {
    this.#since = since
  }

  replace(before: BacklogEntry | undefined, after: BacklogEntry | undefined): void {
    if (before !== undefined && this.#since(before) !== null) this.count -= 1
    if (this.count === 0) this.oldestMs = this.#oldestSeenMs = Infinity
    if (after === undefined || this.#since(after) === null) return
    this.count += 1
    this.observe(after)
  }

  beginPass(): void {
    this.#oldestSeenMs = Infinity
  }

  observe(cart: BacklogEntry): void {
    this.#oldestSeenMs = Math.min(this.#oldestSeenMs, this.#since(cart) ?? Infinity)
    this.oldestMs = Math.min(this.oldestMs, this.#oldestSeenMs)
  }

  /** Ends a scan of all carts that began with `beginPass`, and sets `oldestMs` to the earliest time that it saw. */
  endPass(): void {
    if (this.count > 0) this.oldestMs = this.#oldestSeenMs
  }

  ageMs(nowMs: number): number {
    return Math.round(Math.max(0, nowMs - this.oldestMs))
  }
}

/** The carts that anti-entropy still has to sync. Each method runs in constant time or yields to the event loop. */
export class SyncBacklog {
  readonly #clock: Clock
  readonly #carts = new Map<UserId, BacklogEntry>()
  readonly #undelivered = new Tally((cart) => (cart.isOwned ? cart.staleSinceMs : null))
  readonly #underReplicated = new Tally((cart) => (cart.isOwned ? cart.underReplicatedSinceMs : null))
  readonly #anyUnderReplicated = new Tally((cart) => cart.underReplicatedSinceMs)
  readonly #tallies = [this.#undelivered, this.#underReplicated, this.#anyUnderReplicated]

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get(user: UserId): BacklogEntry | undefined {
    return this.#carts.get(user)
  }

  /** Iterates over the users whose carts are in the backlog, including those added during the iteration. */
  users(): Iterable<UserId> {
    return this.#carts.keys()
  }

  set(user: UserId, cart: BacklogEntry): void {
    for (const tally of this.#tallies) tally.replace(this.#carts.get(user), cart)
    this.#carts.set(user, cart)
  }

  delete(user: UserId): void {
    for (const tally of this.#tallies) tally.replace(this.#carts.get(user), undefined)
    this.#carts.delete(user)
  }

  /** Returns the exact backlog counts. The ages of the oldest carts may be too high until the next `updateAges`. */
  counts(): BacklogCounts {
    const nowMs = this.#clock.monotonicMs()
    return {
      undelivered: this.#undelivered.count,
      underReplicated: this.#underReplicated.count,
      oldestUndeliveredMs: this.#undelivered.ageMs(nowMs),
      oldestUnderReplicatedMs: this.#underReplicated.ageMs(nowMs),
    }
  }

  /** Returns whether some cart has been under-replicated continuously since `atMs`. May give a false positive. */
  hasWaitedSince(atMs: number): boolean {
    return this.#anyUnderReplicated.oldestMs <= atMs
  }

  /** Returns up to `countMax` due carts and moves them to the back of the queue, which prevents starvation. */
  async takeDue(countMax: number): Promise<UserId[]> {
    const nowMs = this.#clock.monotonicMs()
    const due: UserId[] = []
    await this.#visit((user, { nextAtMs }) => {
      if (nextAtMs <= nowMs && due.length < countMax) due.push(user)
    })
    for (const user of due) {
      const cart = this.#carts.get(user)
      this.#carts.delete(user)
      if (cart !== undefined) this.#carts.set(user, cart)
    }
    return due
  }

  /** Recomputes the ages of the oldest carts. Calls must not overlap. */
  async updateAges(): Promise<void> {
    for (const tally of this.#tallies) tally.beginPass()
    await this.#visit((_user, cart) => {
      for (const tally of this.#tallies) tally.observe(cart)
    })
    for (const tally of this.#tallies) tally.endPass()
  }

  async #visit(visit: (user: UserId, cart: BacklogEntry) => void): Promise<void> {
    let count = 0
    for (const [user, cart] of this.#carts) {
      visit(user, cart)
      count += 1
      if (count % entriesPerTickMax === 0) await yieldToEventLoop(this.#clock)
    }
  }
}
