import { serverSet } from '#node/core/homes/placement.ts'
import type { CartContext, CartVersion, HandOffCursor, StoredCursors } from '#node/shop/carts/carts-table.ts'
import type { CartStore } from '#node/shop/carts/store.ts'
import type { LogIndex, MemberId, UserId } from '#util/ids.ts'

/**
 * Returns a cart's server set under the current placement (version of the member list), or under the
 * placement `age` changes ago.
 */
export type ServerSets = (age?: number) => readonly MemberId[]

/**
 * A cart with its server sets. The sets are computed on demand and bypass the shared cache, so bulk work does
 * not evict the sets of active users.
 */
export type PlacedCart = CartVersion & { readonly set: ServerSets }

/**
 * Describes the carts that one member may lack, besides those in the backlog: a range of recent changes, a
 * hand-off, or both.
 */
export type Cursor = {
  /**
   * The member may lack the carts with a sequence number in (`after`, `through`]. They are not sent before
   * `dueAtMs`.
   */
  range: { after: number; through: number; readonly dueAtMs?: number } | null
  handOff: HandOffCursor | null
}

/** Stands for a placement under which no member is known to have any cart. */
const unknownPlacement = -1
const unknownCursors: Omit<StoredCursors, 'serverSetSize'> = {
  placement: unknownPlacement,
  sequence: -1,
  members: {},
}

/**
 * The only replication state that a node stores on disk: for each other member, a cursor over the table of
 * carts.
 *
 * A member of a cart's server set is assumed to have the cart, unless the backlog says otherwise or that
 * member's cursor has not passed the cart yet.
 */
export class CartCursors {
  readonly #context: CartContext
  readonly #store: CartStore
  #savedJson = ''
  /** Replaced, with all its cursors, when the server sets change. */
  byMember: ReadonlyMap<MemberId, Cursor> = new Map()
  /** The placement that the cursors refer to. */
  placement: LogIndex = unknownPlacement

  constructor(context: CartContext, store: CartStore) {
    this.#context = context
    this.#store = store
  }

  start(): void {
    const { homes, nodeConfig, stores } = this.#context
    const saved = stores.local.carts.cursors()
    const stored = saved?.serverSetSize === nodeConfig.serverSetSize ? saved : unknownCursors
    this.#open(stored.placement, (member) => {
      const { sequence: after, handOff = null } = stored.members[member] ?? { sequence: stored.sequence }
      // If nothing is known about this member, start a full hand-off rather than a range of sequence numbers.
      // Restored carts all have the sequence number 0, so only a hand-off, which goes by user id, can page
      // through them.
      if (after < 0) return { range: null, handOff: this.#beginHandOff(unknownPlacement) }
      const through = this.#store.storedSequence()
      return { range: after < through ? { after, through } : null, handOff }
    })
    this.save(this.snapshot(), new Map())
    homes.setsChanged.on(() =>
      this.#open(this.placement, (member) => this.byMember.get(member) ?? { range: null, handOff: null }),
    )
  }

  /**
   * Builds the cursors for the current placement from those that were valid under the placement `before`. If
   * the placement has changed, a hand-off begins for each member.
   */
  #open(before: LogIndex, getCursor: (member: MemberId) => Cursor): void {
    const { homes, members, selfId } = this.#context
    const { since = 0, members: placed = [] } = members.placements()[0] ?? {}
    const cursors = new Map<MemberId, Cursor>()
    // Start a new member's hand-off from the same placement as a hand-off that is already under way. They can
    // then share pages, so each cart is read only once.
    const oldest = Math.min(before, ...this.byMember.values().map(({ handOff }) => handOff?.from ?? before))
    for (const { id } of placed.filter((member) => member.id !== selfId && member.capacity > 0)) {
      const { range, handOff } = getCursor(id)
      const from = handOff?.from ?? (this.byMember.has(id) ? before : oldest)
      cursors.set(id, { range, handOff: since === before ? handOff : this.#beginHandOff(from) })
    }
    this.byMember = cursors
    this.placement = since
    // Tell the hand-off tracker that the cursors now cover this member list. It then polls `hasWaitedSince`
    // until they have passed all carts.
    homes.handOff.scanned(members.version())
  }

  #beginHandOff(from: LogIndex): HandOffCursor | null {
    const left = this.#context.stores.local.carts.count()
    return left === 0 ? null : { from, pass: this.getAge(from) < 0 ? 2 : 1, after: null, left, total: left }
  }

  /** Returns how many membership changes ago `placement` applied, or -1 if it is no longer known. */
  getAge(placement: LogIndex): number {
    return this.#context.members.placements().findIndex(({ since }) => since === placement)
  }

  getSets(user: UserId): ServerSets {
    const placements = this.#context.members.placements()
    const { serverSetSize } = this.#context.nodeConfig
    const sets: MemberId[][] = []
    const hashes = new Map<MemberId, number>()
    return (age = 0) => (sets[age] ??= serverSet(user, placements[age]?.members ?? [], serverSetSize, hashes))
  }

  place({ user, hash, sequence }: CartVersion, set = this.getSets(user)): PlacedCart {
    return { user, hash, sequence, set }
  }

  /**
   * Returns the pass of a hand-off in which this node handles a cart. The cart's designated sender is the
   * first member of its old server set (under the placement `from`) that is still in the cluster. The result
   * is 1 if this node is that sender. Otherwise it is 2, and this node only checks that the cart has arrived.
   */
  getPass(set: ServerSets, from: LogIndex): 1 | 2 {
    const { members, selfId } = this.#context
    const age = this.getAge(from)
    return age >= 0 && set(age).find((member) => members.get(member) !== null) === selfId ? 1 : 2
  }

  /**
   * Returns whether a member has been in the cart's server set under every placement since `from`. If not, it
   * may have no replica.
   */
  hasStayed(member: MemberId, set: ServerSets, from: LogIndex): boolean {
    let age = this.getAge(from)
    while (age > 0 && set(age).includes(member)) age -= 1
    return age === 0
  }

  /**
   * Returns whether a member's cursor has passed the cart. If so, the member has the cart, unless the cart is
   * in the backlog.
   */
  hasPassed(member: MemberId, cart: PlacedCart): boolean {
    const cursor = this.byMember.get(member)
    if (cursor === undefined || cart.sequence > this.#store.storedSequence()) return false
    const { range, handOff } = cursor
    if (range !== null && range.after < cart.sequence && cart.sequence <= range.through) return false
    if (handOff === null || this.hasStayed(member, cart.set, handOff.from)) return true
    const pass = this.getPass(cart.set, handOff.from)
    return pass === handOff.pass ? cart.user <= (handOff.after ?? '') : pass < handOff.pass
  }

  /**
   * Extends the cursor ranges of `members` to include the change `sequence`, so that a bulk transfer delivers
   * it later. A member without a range gets one that begins at `start`.
   *
   * Returns false if a cursor is already past that change, because a cursor never moves back.
   */
  defer(
    members: readonly MemberId[],
    sequence: number,
    start: { after: number; dueAtMs?: number } = { after: this.#store.storedSequence() },
  ): boolean {
    const ranges = members.flatMap((member) => {
      const cursor = this.byMember.get(member)
      return cursor === undefined ? [] : (cursor.range ??= { ...start, through: start.after })
    })
    if (ranges.length < members.length || ranges.some(({ after }) => sequence <= after)) return false
    for (const range of ranges) range.through = Math.max(range.through, sequence)
    return true
  }

  /**
   * Moves the cursors past the sequence numbers in (`after`, `through`], because all members are known to
   * have those carts. A cursor that still has earlier carts to send stays where it is.
   */
  skip(after: number, through: number): void {
    for (const cursor of this.byMember.values()) {
      const { range } = cursor
      if (range === null || range.after < after) continue
      range.after = Math.max(range.after, through)
      if (range.after >= range.through) cursor.range = null
    }
  }

  /**
   * Estimates how many carts the slowest cursor has yet to pass. `pending` is 0 only if all cursors are done.
   */
  progress(isCounted: (member: MemberId) => boolean = () => true): { pending: number; total: number } {
    let pending = 0
    let total = 0
    for (const [member, { range, handOff }] of this.byMember) {
      if (!isCounted(member)) continue
      if (handOff !== null)
        [pending, total] = [Math.max(pending, handOff.left, 1), Math.max(total, handOff.total)]
      if (range === null || range.through === range.after) continue
      // Cap the estimate at the number of stored carts. The range counts changes, and one cart may have
      // changed many times.
      const changed = Math.min(range.through - range.after, this.#context.stores.local.carts.count())
      pending = Math.max(pending, changed, 1)
    }
    return { pending, total }
  }

  /** Returns the current positions, for `save`. */
  snapshot(): StoredCursors {
    const sequence = this.#store.storedSequence()
    const members: StoredCursors['members'] = {}
    for (const [member, { range, handOff }] of this.byMember)
      members[member] = { sequence: range?.after ?? sequence, handOff }
    const { serverSetSize } = this.#context.nodeConfig
    return { placement: this.placement, serverSetSize, sequence, members }
  }

  /**
   * Stores a snapshot of the cursors. `oldest` has, for each member, the sequence number of the oldest change
   * that still waits for it in the backlog. Each stored cursor is moved back to before that change, because a
   * restart loses the backlog. `oldest` must be read after the snapshot was taken.
   */
  save(cursors: StoredCursors, oldest: ReadonlyMap<MemberId, number>): void {
    const { homes, stores } = this.#context
    for (const [member, sequence] of oldest) {
      const cursor = cursors.members[member]
      if (cursor !== undefined) cursor.sequence = Math.min(cursor.sequence, sequence - 1)
    }
    const json = JSON.stringify(cursors)
    if (json === this.#savedJson) return
    this.#savedJson = json
    // Don't wait for the write. If it is lost in a crash, the older cursors only cause some carts to be
    // checked again.
    void homes.commit.writeLater(() => stores.local.carts.setCursors(cursors))
  }
}
