import type { MemberId, UserId } from '../../../util/ids.ts'
import { backoffMs, pause } from '../../../util/timing.ts'
import type { CartContext } from '../carts-table.ts'
import { cartsHeartbeat } from '../messages.ts'
import type { CartStore } from '../store.ts'

/** The position of an edit in the stream of the member that made it. */
export type Origin = { readonly member: MemberId; readonly incarnation: string; readonly sequence: number }

type Entry = {
  readonly hash: string
  readonly sequence: number
  readonly set: readonly MemberId[]
  readonly home: MemberId | undefined
  readonly isResponsible: boolean
  /** The members known to have this content or a newer one, starting with this node. */
  readonly holders: readonly MemberId[]
  /** Set if another member's watermark can confirm the content. */
  readonly origin: Origin | null
  attempts: number
  dueAtMs: number
}

/** The size of the backlog, and the age of its oldest carts (0 if there are none). */
export type BacklogCounts = Readonly<
  Record<'undelivered' | 'underReplicated' | 'oldestUndeliveredMs' | 'oldestUnderReplicatedMs', number>
>

/** Cart replication counts as lagging once a replica has been stale for this many `--cart-sync-interval`s. */
const deliveredWithinIntervals = 5
/** How long anti-entropy leaves a new change to the stream. */
const streamGraceMs = 100
/** Longest delay between attempts to sync a cart. Retries never stop, because a member that seems dead may be alive. */
const retryDelayMaxMs = 60_000
/** Entries that a sweep visits per event loop tick, about a millisecond of work. Reevaluating an entry reads its cart. */
const visitsPerTickMax = { plain: 5_000, reevaluating: 100 }

/** Users with the monotonic time at which their cart began to meet a condition. The first is the oldest. */
type Tally = Map<UserId, number>

/**
 * The carts whose current content is not known to be on every member of their server set, and those that this node has to
 * hand off. It is in memory only; `StoredWatermark` rebuilds it. Each method runs in constant time or yields.
 */
export class CartBacklog {
  readonly #context: CartContext
  readonly #store: CartStore
  readonly #entries = new Map<UserId, Entry>()
  /** The metrics count a cart only on the node that is responsible for it, or that may have its only current copy. */
  readonly #undelivered: Tally = new Map()
  readonly #underReplicated: Tally = new Map()
  readonly #anyUnderReplicated: Tally = new Map()
  /** When the backlog was last rebuilt. Null during a rebuild, when a cart without an entry may be stale somewhere too. */
  rebuiltAtMs: number | null = null

  constructor(context: CartContext, store: CartStore) {
    this.#context = context
    this.#store = store
  }

  get(user: UserId): Pick<Entry, 'hash' | 'holders' | 'set'> | undefined {
    return this.#entries.get(user)
  }

  /** Returns the members known to have the cart's current content, starting with this node. */
  getHolders(user: UserId): readonly MemberId[] {
    const { homes, selfId } = this.#context
    const known = this.#entries.get(user)?.holders
    return known ?? union([selfId], this.rebuiltAtMs === null ? [] : homes.serverSet(user))
  }

  /** Records that, besides this node, only `holders` are known to have the cart's current content. */
  add(user: UserId, holders: readonly MemberId[] = [], origin: Origin | null = null): void {
    const { clock, homes, nodeConfig, selfId } = this.#context
    const cart = this.#store.get(user)
    if (cart === null) return this.#delete(user)
    const before = this.#entries.get(user)
    const set = homes.serverSet(user)
    const home = homes.record(user)?.home
    // The home server syncs first, then the server set in order, then other nodes, which avoids duplicate sends.
    const rank = union(union(home === undefined ? [] : [home], set), [selfId]).indexOf(selfId)
    const delayMs = rank * nodeConfig.cartSyncIntervalMs + (before?.hash === cart.hash ? 0 : streamGraceMs)
    this.#put(user, {
      hash: cart.hash,
      sequence: cart.sequence,
      set,
      home,
      isResponsible: homes.isResponsibleFor(user),
      holders: union([selfId], holders),
      origin,
      attempts: 0,
      // Keep the earlier deadline, so that frequent changes can't postpone the sync forever.
      dueAtMs: Math.min(before?.dueAtMs ?? Infinity, clock.monotonicMs() + delayMs),
    })
  }

  /** Records that `members` have the content `hash`. */
  acknowledge(user: UserId, hash: string, members: readonly MemberId[]): void {
    const entry = this.#entries.get(user)
    if (entry?.hash === hash) this.#put(user, { ...entry, holders: union(entry.holders, members) })
  }

  /** Records that `member` lacks the cart's current content. If that is known already, the backoff continues. */
  revoke(user: UserId, member: MemberId): void {
    const holders = this.getHolders(user)
    if (this.#entries.get(user)?.origin === null && !holders.includes(member)) return
    const others = holders.filter((holder) => holder !== member)
    this.add(user, others)
  }

  /** Resets the age and the deadline of a cart that a stream is delivering. */
  renew(user: UserId, origin: Origin | null = null): void {
    const entry = this.#entries.get(user)
    if (entry === undefined) return
    // An under-replicated replica keeps its deadline: it blocks hand-offs, and no watermark catches up with constant edits.
    if (origin === null || !this.#anyUnderReplicated.has(user)) this.#entries.delete(user)
    this.#undelivered.delete(user)
    this.add(user, entry.holders, origin)
  }

  /** Evaluates the cart's entry again, if it has one, because its home server or a member's liveness has changed. */
  reevaluate(user: UserId): void {
    const entry = this.#entries.get(user)
    if (entry !== undefined) this.add(user, entry.holders, entry.origin)
  }

  /** Schedules the next attempt to sync the cart, with exponential backoff. */
  backOff(user: UserId): void {
    const { clock, nodeConfig, random } = this.#context
    const attempts = (this.#entries.get(user)?.attempts ?? 0) + 1
    this.reevaluate(user)
    const entry = this.#entries.get(user)
    if (entry === undefined) return
    const limits = { minMs: nodeConfig.cartSyncIntervalMs, maxMs: retryDelayMaxMs }
    entry.attempts = attempts
    entry.dueAtMs = clock.monotonicMs() + backoffMs(attempts, random.next(), limits)
    // Move it to the back of the queue, which prevents starvation.
    this.#entries.delete(user)
    this.#entries.set(user, entry)
  }

  #put(user: UserId, entry: Entry): void {
    const { nodeConfig, selfId } = this.#context
    const { set, home, holders } = entry
    const replicas = set.filter((member) => holders.includes(member)).length
    const isInSet = set.includes(selfId)
    if (isInSet && replicas === set.length) return this.#delete(user)
    const isAheadOfHome = home !== undefined && set.includes(home) && !holders.includes(home)
    const isOwned = entry.isResponsible || !isInSet || isAheadOfHome
    const isUnderReplicated = replicas < Math.min(nodeConfig.cartAcks, set.length)
    this.#entries.set(user, entry)
    this.#count(this.#undelivered, user, isOwned && replicas < set.length)
    this.#count(this.#underReplicated, user, isOwned && isUnderReplicated)
    this.#count(this.#anyUnderReplicated, user, isUnderReplicated)
  }

  #count(tally: Tally, user: UserId, isMet: boolean): void {
    if (isMet) tally.getOrInsert(user, this.#context.clock.monotonicMs())
    else tally.delete(user)
  }

  #delete(user: UserId): void {
    for (const map of [this.#entries, this.#undelivered, this.#underReplicated, this.#anyUnderReplicated])
      map.delete(user)
  }

  counts(): BacklogCounts {
    const nowMs = this.#context.clock.monotonicMs()
    const toAgeMs = (tally: Tally): number => Math.round(nowMs - (tally.values().next().value ?? nowMs))
    return {
      undelivered: this.#undelivered.size,
      underReplicated: this.#underReplicated.size,
      oldestUndeliveredMs: toAgeMs(this.#undelivered),
      oldestUnderReplicatedMs: toAgeMs(this.#underReplicated),
    }
  }

  /** Returns whether the backlog is being rebuilt, still has a cart that the rebuild found, or has an overdue change. */
  isBehind(): boolean {
    const { clock, nodeConfig } = this.#context
    const overdueMs = clock.monotonicMs() - deliveredWithinIntervals * nodeConfig.cartSyncIntervalMs
    const [oldestMs = Infinity] = this.#undelivered.values()
    return this.rebuiltAtMs === null || oldestMs <= Math.max(this.rebuiltAtMs, overdueMs)
  }

  /** Returns whether some cart has been under-replicated continuously since `atMs`. */
  hasWaitedSince(atMs: number): boolean {
    const [oldestMs = Infinity] = this.#anyUnderReplicated.values()
    return oldestMs <= atMs
  }

  /**
   * Drops the entries that a watermark confirms, and returns up to `countMax` due carts and the lowest sequence number left.
   * `isReevaluating` resets all backoffs. Calls must not overlap.
   */
  async sweep(countMax: number, isReevaluating: boolean): Promise<{ due: UserId[]; sequence: number }> {
    const { clock } = this.#context
    const due: UserId[] = []
    let sequence = Infinity
    let visits = 0
    for (const [user, { origin }] of this.#entries) {
      if (origin !== null && this.#isConfirmed(origin)) this.#delete(user)
      else if (isReevaluating) this.reevaluate(user)
      const entry = this.#entries.get(user)
      if (entry !== undefined) {
        sequence = Math.min(sequence, entry.sequence)
        if (due.length < countMax && entry.dueAtMs <= clock.monotonicMs()) due.push(user)
      }
      visits += 1
      if (visits % visitsPerTickMax[isReevaluating ? 'reevaluating' : 'plain'] === 0) await pause(clock, 1)
    }
    return { due, sequence }
  }

  #isConfirmed({ member, incarnation, sequence }: Origin): boolean {
    const heartbeat = this.#context.failureDetector.lastHeartbeat(member)
    const watermark = heartbeat === null ? undefined : cartsHeartbeat.read(heartbeat).cartWatermark
    return (
      watermark?.incarnation === incarnation && watermark.after < sequence && sequence <= watermark.through
    )
  }
}

function union(first: readonly MemberId[], second: readonly MemberId[]): readonly MemberId[] {
  return first.concat(second.filter((member) => !first.includes(member)))
}
