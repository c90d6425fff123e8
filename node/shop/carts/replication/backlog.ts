import type { CartContext } from '#node/shop/carts/carts-table.ts'
import { cartsHeartbeat } from '#node/shop/carts/messages.ts'
import type { CartStore } from '#node/shop/carts/store.ts'
import type { LogIndex, MemberId, UserId } from '#util/ids.ts'
import { backoffMs, pause } from '#util/timing.ts'
import type { CartCursors, PlacedCart } from './cursors.ts'

/**
 * Identifies an edit by the member that made it, the run of that member's process, and the edit's sequence
 * number there.
 */
export type Origin = { readonly member: MemberId; readonly incarnation: string; readonly sequence: number }

type Entry = {
  readonly hash: string
  readonly sequence: number
  /** The placement (version of the member list) under which the server set `set` was computed. */
  readonly placement: LogIndex
  readonly set: readonly MemberId[]
  readonly home: MemberId | undefined
  readonly isResponsible: boolean
  /** The members known to have this content or a newer one, starting with this node. */
  readonly holders: readonly MemberId[]
  /**
   * The member that sent the latest edit. It is set only if that member will announce in its heartbeat when
   * all replicas have the edit, so that this node need not ask them.
   */
  readonly origin: Origin | null
  attempts: number
  dueAtMs: number
}

/** The size of the backlog, and the age of its oldest carts (0 if there are none). */
export type BacklogCounts = Readonly<
  Record<'undelivered' | 'underReplicated' | 'oldestUndeliveredMs' | 'oldestUnderReplicatedMs', number>
>

/**
 * The most backlog entries that may wait for one member. Further changes are tracked only as a range of
 * sequence numbers in that member's cursor, which takes no memory per cart.
 */
export const entriesPerMemberMax = 2_000
/** Cart replication counts as lagging once a replica has been stale for this many `--cart-sync-interval`s. */
const deliveredWithinIntervals = 5
/**
 * How long the replication stream collects edits for a member whose ack no response waits for. A message and
 * its fsync cost that member far more than one more cart in the message.
 */
export const batchDelayMs = 400
/** How long anti-entropy waits before it syncs a new change, so that the stream can deliver it first. */
const streamGraceMs = 2 * batchDelayMs
/**
 * Longest delay between attempts to sync a cart. Retries never stop, because a member that seems dead may be
 * alive.
 */
const retryDelayMaxMs = 60_000
/**
 * Entries that a sweep visits per event loop tick, about a millisecond of work. Reevaluating an entry reads
 * its cart.
 */
const visitsPerTickMax = { plain: 5_000, reevaluating: 100 }

/**
 * The carts that meet some condition, such as being under-replicated. Maps each cart's user to the monotonic
 * time at which the condition began. The first entry is the oldest.
 */
type Tally = Map<UserId, number>

/**
 * Tracks the carts whose current content is not known to be on every member of their server set, and the
 * carts that this node has to hand off.
 *
 * The backlog is in memory only. After a restart, the stored cursors (`CartCursors`) find the same carts
 * again. Each method runs in constant time or yields to the event loop.
 */
export class CartBacklog {
  readonly #context: CartContext
  readonly #store: CartStore
  readonly #cursors: CartCursors
  /**
   * For each member, the number of carts in the backlog that the member lacks. A cart doesn't count while
   * this node waits for its home server's heartbeat to confirm that all replicas have it.
   */
  readonly #waiting = new Map<MemberId, number>()
  readonly #entries = new Map<UserId, Entry>()
  /**
   * The carts that the metrics report as undelivered or under-replicated. To avoid counting a cart on several
   * nodes, these two count it only if this node is responsible for it, or may have its only current copy.
   * `#anyUnderReplicated` counts every under-replicated cart in the backlog.
   */
  readonly #undelivered: Tally = new Map()
  readonly #underReplicated: Tally = new Map()
  readonly #anyUnderReplicated: Tally = new Map()
  /**
   * When a bulk transfer last failed to deliver a cart and added it to the backlog. Such a cart has been
   * waiting for longer than its entry shows.
   */
  #inheritedAtMs = -Infinity

  constructor(context: CartContext, store: CartStore, cursors: CartCursors) {
    this.#context = context
    this.#store = store
    this.#cursors = cursors
  }

  /** Returns the cart's entry, after updating it if the server sets have changed. */
  get(user: UserId): Entry | undefined {
    const entry = this.#entries.get(user)
    if (entry === undefined || entry.placement === this.#cursors.placement) return entry
    // The server sets have changed. Keep a member in `holders` (the members known to have the cart) only if
    // it was in every earlier set of this cart. A member that was outside the set for a while may have
    // deleted its replica.
    const earlier = this.#context.homes.earlierSets(user)
    this.add(
      user,
      entry.holders.filter((member) => earlier.every((set) => set.includes(member))),
    )
    return this.#entries.get(user)
  }

  /** Returns the members known to have the cart's current content, starting with this node. */
  getHolders(user: UserId): readonly MemberId[] {
    const cart = this.#store.get(user)
    return cart === null ? [this.#context.selfId] : this.findHolders(this.#cursors.place(cart))
  }

  /**
   * Like `getHolders`, for bulk work. The caller passes in the cart's metadata, so the cart need not be
   * loaded into the cache.
   */
  findHolders(cart: PlacedCart): readonly MemberId[] {
    const { selfId } = this.#context
    const entry = this.get(cart.user)
    if (entry !== undefined) return entry.hash === cart.hash ? entry.holders : [selfId]
    return [selfId, ...cart.set().filter((member) => this.#cursors.hasPassed(member, cart))]
  }

  /** Returns whether the backlog has reached its limit of entries for this member. */
  isFull(member: MemberId): boolean {
    return (this.#waiting.get(member) ?? 0) >= entriesPerMemberMax
  }

  /** Returns whether fewer than `--cart-acks` members of the server set are among `holders`. */
  isUnderReplicated(set: readonly MemberId[], holders: readonly MemberId[]): boolean {
    const replicas = set.filter((member) => holders.includes(member)).length
    return replicas < Math.min(this.#context.nodeConfig.cartAcks, set.length)
  }

  /** Like `add`, for a cart that a bulk transfer failed to deliver. */
  addUndelivered(user: UserId, holders: readonly MemberId[]): void {
    this.add(user, holders)
    this.#inheritedAtMs = this.#context.clock.monotonicMs()
  }

  #defer(lacking: readonly MemberId[], sequence: number): boolean {
    const areFull = lacking.length > 0 && lacking.every((member) => this.isFull(member))
    return areFull && this.#cursors.defer(lacking, sequence)
  }

  /** Records that, besides this node, only `holders` are known to have the cart's current content. */
  add(user: UserId, holders: readonly MemberId[] = [], origin: Origin | null = null): void {
    const { clock, failureDetector, homes, nodeConfig, selfId } = this.#context
    const cart = this.#store.get(user)
    if (cart === null) return this.#delete(user)
    const before = this.#entries.get(user)
    const set = homes.serverSet(user)
    const home = homes.assignment(user)?.home
    // Stagger the sync times to avoid duplicate sends. The home server syncs first, then each member of the
    // server set one interval later than the one before, and then other nodes.
    const rank = union(union(home === undefined ? [] : [home], set), [selfId]).indexOf(selfId)
    // `origin` is set if the home server will announce in its heartbeat that all replicas have this edit. In
    // that case, stagger by at least two heartbeat intervals, so that the announcement can arrive first.
    // Heartbeats are less frequent in a large cluster.
    const intervalMs = Math.max(
      nodeConfig.cartSyncIntervalMs,
      origin === null ? 0 : 2 * failureDetector.intervalMs(),
    )
    const delayMs = rank * intervalMs + (before?.hash === cart.hash ? 0 : streamGraceMs)
    this.#put(user, {
      hash: cart.hash,
      sequence: cart.sequence,
      placement: this.#cursors.placement,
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
    const entry = this.get(user)
    if (entry?.hash === hash) this.#put(user, { ...entry, holders: union(entry.holders, members) })
  }

  /**
   * Records that `member` lacks the cart's current content. If that was already known, the entry and its
   * backoff stay unchanged.
   */
  revoke(user: UserId, member: MemberId): void {
    const holders = this.getHolders(user)
    if (this.#entries.get(user)?.origin === null && !holders.includes(member)) return
    const others = holders.filter((holder) => holder !== member)
    this.add(user, others)
  }

  /**
   * Restarts a cart's waiting time and sync deadline, because the regular replication stream is delivering
   * its edits.
   */
  renew(user: UserId, origin: Origin | null = null): void {
    const entry = this.get(user)
    if (entry === undefined) return
    // Remove the entry, so that `add` gives it a later deadline. The exception is an under-replicated cart on
    // a node that only receives the edits (`origin` is set). If that cart is edited constantly, the home
    // server's heartbeat never confirms the latest edit, so the cart would stay under-replicated here and
    // block hand-offs. Keeping the deadline makes this node sync the cart itself.
    if (origin === null || !this.#anyUnderReplicated.has(user)) this.#replace(user, null)
    this.#undelivered.delete(user)
    this.add(user, entry.holders, origin)
  }

  /**
   * Evaluates the cart's entry again, if it has one, because its home server or a member's liveness has
   * changed.
   */
  reevaluate(user: UserId): void {
    const entry = this.get(user)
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
    // Move the entry to the end of the map, so that a cart that keeps failing can't starve the others.
    this.#entries.delete(user)
    this.#entries.set(user, entry)
  }

  #put(user: UserId, entry: Entry): void {
    const { set, home, holders } = entry
    const lacking = without(set, holders)
    const isInSet = set.includes(this.#context.selfId)
    if ((isInSet && lacking.length === 0) || this.#defer(lacking, entry.sequence)) return this.#delete(user)
    const isOwned = entry.isResponsible || !isInSet || (home !== undefined && lacking.includes(home))
    const isUnderReplicated = this.isUnderReplicated(set, holders)
    this.#replace(user, entry)
    this.#count(this.#undelivered, user, isOwned && lacking.length > 0)
    this.#count(this.#underReplicated, user, isOwned && isUnderReplicated)
    this.#count(this.#anyUnderReplicated, user, isUnderReplicated)
  }

  #replace(user: UserId, entry: Entry | null): void {
    this.#countWaiting(this.#entries.get(user) ?? null, -1)
    this.#countWaiting(entry, 1)
    if (entry === null) this.#entries.delete(user)
    else this.#entries.set(user, entry)
  }

  #countWaiting(entry: Entry | null, step: number): void {
    if (entry?.origin !== null) return
    for (const member of without(entry.set, entry.holders))
      this.#waiting.set(member, (this.#waiting.get(member) ?? 0) + step)
  }

  #count(tally: Tally, user: UserId, isMet: boolean): void {
    if (isMet) tally.getOrInsert(user, this.#context.clock.monotonicMs())
    else tally.delete(user)
  }

  #delete(user: UserId): void {
    this.#replace(user, null)
    for (const tally of [this.#undelivered, this.#underReplicated, this.#anyUnderReplicated])
      tally.delete(user)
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

  /**
   * Returns whether replication is lagging: the backlog has an overdue change, or a cart that a bulk transfer
   * failed to deliver.
   */
  isBehind(): boolean {
    const { clock, nodeConfig } = this.#context
    const overdueMs = clock.monotonicMs() - deliveredWithinIntervals * nodeConfig.cartSyncIntervalMs
    const [oldestMs = Infinity] = this.#undelivered.values()
    return oldestMs <= Math.max(this.#inheritedAtMs, overdueMs)
  }

  /** Returns whether some cart may have been under-replicated continuously since `atMs`. */
  hasWaitedSince(atMs: number): boolean {
    const [oldestMs = Infinity] = this.#anyUnderReplicated.values()
    return oldestMs <= Math.max(this.#inheritedAtMs, atMs)
  }

  /**
   * Visits every entry, and drops those that their home server's heartbeat has confirmed. Returns up to
   * `countMax` carts that are due for a sync, and for each member the lowest sequence number that it still
   * lacks.
   *
   * `isReevaluating` resets all backoffs. Calls must not overlap.
   */
  async sweep(
    countMax: number,
    isReevaluating: boolean,
  ): Promise<{ due: UserId[]; oldest: Map<MemberId, number> }> {
    const { clock, selfId } = this.#context
    const due: UserId[] = []
    const oldest = new Map<MemberId, number>()
    let visits = 0
    for (const [user, { origin }] of this.#entries) {
      if (origin !== null && this.#isConfirmed(origin)) this.#delete(user)
      else if (isReevaluating) this.reevaluate(user)
      const entry = this.#entries.get(user)
      if (entry !== undefined) {
        const { set, holders, sequence } = entry
        // Record in `oldest` the lowest sequence number that each member still lacks. This node stores a
        // cursor for each member below that number, and resumes sending there after a restart.
        // A node outside the cart's server set must also delete its replica in the end. So that node counts
        // the cart as missing on the whole set, to find the cart again after a restart.
        for (const member of set.includes(selfId) ? without(set, holders) : set)
          oldest.set(member, Math.min(oldest.get(member) ?? Infinity, sequence))
        const isDue = entry.dueAtMs <= clock.monotonicMs()
        if (isDue && entry.origin !== null) this.#put(user, { ...entry, origin: null })
        if (isDue && due.length < countMax) due.push(user)
      }
      visits += 1
      if (visits % visitsPerTickMax[isReevaluating ? 'reevaluating' : 'plain'] === 0) await pause(clock, 1)
    }
    return { due, oldest }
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
  return first.concat(without(second, first))
}

function without(all: readonly MemberId[], excluded: readonly MemberId[]): MemberId[] {
  return all.filter((member) => !excluded.includes(member))
}
