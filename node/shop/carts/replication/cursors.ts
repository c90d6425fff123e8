import { serverSet } from '#node/core/homes/placement.ts'
import type { CartContext, CartVersion, HandOffCursor, StoredCursors } from '#node/shop/carts/carts-table.ts'
import type { CartStore } from '#node/shop/carts/store.ts'
import type { LogIndex, MemberId, UserId } from '#util/ids.ts'

/** Returns a cart's server set under the current placement, or under the one `age` changes ago. */
export type ServerSets = (age?: number) => readonly MemberId[]

/** A cart with its server sets, which are computed on demand and enter no shared cache. */
export type PlacedCart = CartVersion & { readonly set: ServerSets }

/** The carts that one member may lack, besides those in the backlog. */
export type Cursor = {
  /** The carts with a sequence number in (`after`, `through`]. None is sent before `dueAtMs`. */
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
 * All that a node stores about replication: a cursor over the table of carts for each other member. A member
 * of a cart's server set has the cart, unless the backlog says otherwise or the member's cursor has yet to
 * pass it.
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
      // Restored carts share the sequence number 0, so only a hand-off, which goes by user, can page through
      // them.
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
   * Takes over the cursors that were valid under the placement `before`, and begins a hand-off if it has
   * changed.
   */
  #open(before: LogIndex, getCursor: (member: MemberId) => Cursor): void {
    const { homes, members, selfId } = this.#context
    const { since = 0, members: placed = [] } = members.placements()[0] ?? {}
    const cursors = new Map<MemberId, Cursor>()
    // A new member shares the pages of a hand-off that is under way, so that each cart is read only once.
    const oldest = Math.min(before, ...this.byMember.values().map(({ handOff }) => handOff?.from ?? before))
    for (const { id } of placed.filter((member) => member.id !== selfId && member.capacity > 0)) {
      const { range, handOff } = getCursor(id)
      const from = handOff?.from ?? (this.byMember.has(id) ? before : oldest)
      cursors.set(id, { range, handOff: since === before ? handOff : this.#beginHandOff(from) })
    }
    this.byMember = cursors
    this.placement = since
    // The hand-off tracker goes on to wait for the cursors, through `hasWaitedSince`.
    homes.handOff.scanned(members.version())
  }

  #beginHandOff(from: LogIndex): HandOffCursor | null {
    const left = this.#context.stores.local.carts.count()
    return left === 0 ? null : { from, pass: this.getAge(from) < 0 ? 2 : 1, after: null, left, total: left }
  }

  /** Returns how many changes ago `placement` applied, or -1 if it is no longer known. */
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
   * Returns 1 if this node is the first remaining member of the cart's server set under the placement `from`,
   * else 2.
   */
  getPass(set: ServerSets, from: LogIndex): 1 | 2 {
    const { members, selfId } = this.#context
    const age = this.getAge(from)
    return age >= 0 && set(age).find((member) => members.get(member) !== null) === selfId ? 1 : 2
  }

  /**
   * Returns whether a member has been in every server set since the placement `from`. If not, it may have no
   * replica.
   */
  hasStayed(member: MemberId, set: ServerSets, from: LogIndex): boolean {
    let age = this.getAge(from)
    while (age > 0 && set(age).includes(member)) age -= 1
    return age === 0
  }

  /**
   * Returns whether a member of the cart's server set has the cart, provided that it is not in the backlog.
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
   * Leaves a change to the cursors of `members`. Returns false if it is too old, because a cursor never moves
   * back. A member without a range gets one from `start`.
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
   * Moves the cursors past the sequence numbers in (`after`, `through`], whose carts all members have. A
   * cursor with earlier carts to send stays where it is.
   */
  skip(after: number, through: number): void {
    for (const cursor of this.byMember.values()) {
      const { range } = cursor
      if (range === null || range.after < after) continue
      range.after = Math.max(range.after, through)
      if (range.after >= range.through) cursor.range = null
    }
  }

  /** Estimates how many carts the slowest cursor has yet to pass. It is 0 only if none has any. */
  progress(isCounted: (member: MemberId) => boolean = () => true): { pending: number; total: number } {
    let pending = 0
    let total = 0
    for (const [member, { range, handOff }] of this.byMember) {
      if (!isCounted(member)) continue
      if (handOff !== null)
        [pending, total] = [Math.max(pending, handOff.left, 1), Math.max(total, handOff.total)]
      if (range === null || range.through === range.after) continue
      // A cart that changed many times has used many sequence numbers.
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
   * Stores a snapshot. `oldest` has the lowest sequence number per member in the backlog, read after the
   * snapshot.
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
    // No need to wait: after a crash, older cursors only cause more probes.
    void homes.commit.writeLater(() => stores.local.carts.setCursors(cursors))
  }
}
