import type { Clock } from '../kit/clock.ts'
import type { UserId } from '../kit/ids.ts'
import { nextTurn } from '../kit/waits.ts'

/** A node's record of a cart that some member lacks. The figures for operators come from it. */
export type Waiting = {
  /** The set has not heard of this content from its home, even if everybody has it. */
  isNews: boolean
  /** Since when somebody lacks it, by the monotonic clock; null while nobody does. */
  readonly lackedSinceMs: number | null
  /** Since when it is known to be on too few disks. */
  readonly underReplicatedSinceMs: number | null
  /** This node answers for it. Others may know less of who has the cart. */
  readonly isOurs: boolean
  attempts: number
  nextAtMs: number
}

/** Numbers of carts, and the age of the oldest of each kind; 0 when there is none. */
export type DeliveryCounts = {
  readonly undelivered: number
  readonly underReplicated: number
  readonly oldestUndeliveredMs: number
  readonly oldestUnderReplicatedMs: number
}

/** Entries that a pass reads in one turn of the event loop: well under a millisecond. */
const entriesPerTurnMax = 5_000

/** Counts the carts in one condition, and keeps a lower bound of the time since which any of them is in it. */
class Tally {
  readonly #since: (cart: Waiting) => number | null
  count = 0
  oldestMs = Infinity
  #oldestSeenMs = Infinity

  /** `since` returns null for a cart that is not in the condition. */
  constructor(since: (cart: Waiting) => number | null) {
    this.#since = since
  }

  replace(before: Waiting | undefined, after: Waiting | undefined): void {
    if (before !== undefined && this.#since(before) !== null) this.count -= 1
    if (this.count === 0) this.oldestMs = this.#oldestSeenMs = Infinity
    if (after === undefined || this.#since(after) === null) return
    this.count += 1
    this.see(after)
  }

  beginPass(): void {
    this.#oldestSeenMs = Infinity
  }

  see(cart: Waiting): void {
    this.#oldestSeenMs = Math.min(this.#oldestSeenMs, this.#since(cart) ?? Infinity)
    this.oldestMs = Math.min(this.oldestMs, this.#oldestSeenMs)
  }

  /** Every cart was seen since `beginPass`, so the bound can rise. */
  endPass(): void {
    if (this.count > 0) this.oldestMs = this.#oldestSeenMs
  }

  ageMs(nowMs: number): number {
    return Math.round(Math.max(0, nowMs - this.oldestMs))
  }
}

/** The carts that wait for delivery. Each method takes constant time, or yields to the event loop between slices. */
export class SyncBacklog {
  readonly #clock: Clock
  readonly #carts = new Map<UserId, Waiting>()
  readonly #undelivered = new Tally((cart) => (cart.isOurs ? cart.lackedSinceMs : null))
  readonly #underReplicated = new Tally((cart) => (cart.isOurs ? cart.underReplicatedSinceMs : null))
  readonly #anyUnderReplicated = new Tally((cart) => cart.underReplicatedSinceMs)
  readonly #tallies = [this.#undelivered, this.#underReplicated, this.#anyUnderReplicated]

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get(user: UserId): Waiting | undefined {
    return this.#carts.get(user)
  }

  /** A live iterator: it also visits users that are added meanwhile. */
  users(): Iterable<UserId> {
    return this.#carts.keys()
  }

  set(user: UserId, cart: Waiting): void {
    for (const tally of this.#tallies) tally.replace(this.#carts.get(user), cart)
    this.#carts.set(user, cart)
  }

  delete(user: UserId): void {
    for (const tally of this.#tallies) tally.replace(this.#carts.get(user), undefined)
    this.#carts.delete(user)
  }

  /** The numbers are exact. An age may be that of a cart that was delivered since the last `updateAges`. */
  counts(): DeliveryCounts {
    const nowMs = this.#clock.monotonicMs()
    return {
      undelivered: this.#undelivered.count,
      underReplicated: this.#underReplicated.count,
      oldestUndeliveredMs: this.#undelivered.ageMs(nowMs),
      oldestUnderReplicatedMs: this.#underReplicated.ageMs(nowMs),
    }
  }

  /** False only if no cart has been under-replicated ever since `atMs`. */
  hasWaitedSince(atMs: number): boolean {
    return this.#anyUnderReplicated.oldestMs <= atMs
  }

  /** Returns up to `countMax` carts that are due, and moves them to the end, so that a long backlog starves none. */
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

  /** Finds the oldest cart of each kind again. Calls must not overlap. */
  async updateAges(): Promise<void> {
    for (const tally of this.#tallies) tally.beginPass()
    await this.#visit((_user, cart) => {
      for (const tally of this.#tallies) tally.see(cart)
    })
    for (const tally of this.#tallies) tally.endPass()
  }

  async #visit(visit: (user: UserId, cart: Waiting) => void): Promise<void> {
    let count = 0
    for (const [user, cart] of this.#carts) {
      visit(user, cart)
      count += 1
      if (count % entriesPerTurnMax === 0) await nextTurn(this.#clock)
    }
  }
}
