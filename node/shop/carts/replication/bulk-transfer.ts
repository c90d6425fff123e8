import { batches } from '../../../util/batches.ts'
import type { MemberId, UserId } from '../../../util/ids.ts'
import { TimeSlice, repeatingTask } from '../../../util/timing.ts'
import type { CartContext, CartVersion, HandOffCursor } from '../carts-table.ts'
import { isOverdueGuest } from '../guest-expiry.ts'
import { cartBatches, cartsPerMessageMax, type CartTransfer } from '../messages.ts'
import { deletesPerCommitMax, pace, prefetch } from '../scans.ts'
import type { CartStore } from '../store.ts'
import type { CartBacklog } from './backlog.ts'
import type { CartCursors, Cursor, PlacedCart } from './cursors.ts'
import type { CartReplicator } from './replicator.ts'

/** Most users that one page of a hand-off examines. They come from the index, and only some of their carts are read. */
const usersPerPageMax = 400
/** Carts that one query of a range reads. Each is on another page of the file, which may not be cached. */
const cartsPerQueryMax = 10
const deleteLimits = { countMax: deletesPerCommitMax, sizeBytesMax: Infinity }
/** A member gets one such batch of full states at a time, because both sides load the documents. */
const mergeLimits = { countMax: 25, sizeBytesMax: Infinity }
const sendOptions = { timeoutMs: 5_000, lane: 'bulk' } as const

/** The next carts ahead of the cursors of `members`, at most one message for each. */
type Page = {
  readonly members: readonly MemberId[]
  readonly carts: readonly PlacedCart[]
  /** The members are unlikely to have the carts, so probes would be wasted. */
  readonly skipsProbes?: boolean
  /** The node then waits for an interval, so that the other senders have begun before it checks their work. */
  readonly endsFirstPass?: boolean
  /** Moves the cursors past the page. */
  advance(): void
}

/** A cart in flight. `acks` lists the members that have acknowledged it from this page. */
type Delivery = {
  readonly cart: PlacedCart
  readonly holders: readonly MemberId[]
  readonly acks: MemberId[]
}

/**
 * Advances the cursors: sends the carts ahead of them directly to the members, without loading or caching them. A cart that a
 * member does not acknowledge goes to the backlog, and the member's cursor waits while its share of the backlog is full.
 */
export class BulkTransfer {
  readonly #context: CartContext
  readonly #store: CartStore
  readonly #replicator: CartReplicator
  readonly #backlog: CartBacklog
  readonly #cursors: CartCursors
  #foundUnderReplicated = false

  constructor(
    context: CartContext,
    store: CartStore,
    replicator: CartReplicator,
    backlog: CartBacklog,
    cursors: CartCursors,
  ) {
    this.#context = context
    this.#store = store
    this.#replicator = replicator
    this.#backlog = backlog
    this.#cursors = cursors
  }

  start(): void {
    const { clock, nodeConfig } = this.#context
    const run = async (): Promise<void> => {
      for (;;) {
        const startedMs = clock.monotonicMs()
        if (!(await this.#transferPage())) return
        await pace(clock, startedMs)
      }
    }
    repeatingTask(this.#context, nodeConfig.cartSyncIntervalMs, run, 'failed to transfer carts; retrying')
  }

  /** Estimates the under-replicated carts ahead of the moving cursors: all of them, if the last page had one. */
  countUnderReplicated(): number {
    if (!this.#foundUnderReplicated) return 0
    return this.#cursors.progress((member) => !this.#backlog.isFull(member)).pending
  }

  /** Reads the page of the cursor that is furthest behind. Ranges come first, because their carts changed recently. */
  async #readPage(): Promise<Page | null> {
    const ready = [...this.#cursors.byMember].filter(([member]) => !this.#backlog.isFull(member))
    const ranged = ready.filter(([, { range }]) => range !== null)
    if (ranged.length > 0) return await this.#readRange(ranged)
    const toKey = ({ pass, after }: HandOffCursor): string => `${pass} ${after ?? ''}`
    const [first] = ready
      .flatMap(([, { handOff }]) => handOff ?? [])
      .sort((one, other) => (toKey(one) < toKey(other) ? -1 : 1))
    if (first === undefined) return null
    const alike = ready.filter(
      ([, { handOff }]) => handOff?.from === first.from && handOff.pass === first.pass,
    )
    return await this.#readHandOff(first, alike)
  }

  async #readRange(cursors: readonly [MemberId, Cursor][]): Promise<Page> {
    const ranges = cursors.flatMap(([, { range }]) => range ?? [])
    const start = Math.min(...ranges.map(({ after }) => after))
    const end = Math.max(...ranges.map(({ through }) => through))
    const { clock, stores } = this.#context
    const slice = new TimeSlice(clock)
    const rows: CartVersion[] = []
    let last = start
    while (last < end && rows.length < cartsPerMessageMax) {
      await slice.step()
      const next = stores.local.carts.bySequence(last, end, cartsPerQueryMax)
      rows.push(...next)
      last = next[cartsPerQueryMax - 1]?.sequence ?? end
    }
    // The home assignments are in no such order either.
    await prefetch(
      this.#context,
      rows.map(({ user }) => user),
    )
    const advance = (): void => {
      for (const range of ranges) range.after = Math.max(range.after, last)
      for (const [, cursor] of cursors)
        if (cursor.range !== null && cursor.range.after >= cursor.range.through) cursor.range = null
    }
    const members = cursors.map(([member]) => member)
    return { members, carts: rows.map((row) => this.#cursors.place(row)), advance }
  }

  /** Reads only the carts whose server set has gained one of the members, or lost this node. */
  async #readHandOff(first: HandOffCursor, cursors: readonly [MemberId, Cursor][]): Promise<Page> {
    const { clock, selfId, stores } = this.#context
    const { from, pass } = first
    const members = cursors.map(([member]) => member)
    const slice = new TimeSlice(clock)
    const users = stores.local.carts.users(first.after, usersPerPageMax)
    const carts: PlacedCart[] = []
    let { after, left } = first
    for (const user of users) {
      if (carts.length === cartsPerMessageMax) break
      await slice.step()
      after = user
      const set = this.#cursors.getSets(user)
      if (this.#cursors.getPass(set, from) !== pass) continue
      left -= 1
      const isNew = (member: MemberId): boolean =>
        members.includes(member) && !this.#cursors.hasStayed(member, set, from)
      const head = set().some(isNew) || !set().includes(selfId) ? stores.local.carts.head(user) : null
      if (head !== null) carts.push(this.#cursors.place(head, set))
    }
    const isLast = users.length < usersPerPageMax && after === (users.at(-1) ?? after)
    const advance = (): void => {
      for (const [, cursor] of cursors) {
        if (isLast) cursor.handOff = pass === 1 ? { ...first, pass: 2, after: null, left } : null
        else if ((cursor.handOff?.after ?? '') < (after ?? '')) cursor.handOff = { ...first, after, left }
      }
    }
    // After a second change of the server sets, the members may have many of the carts from the first.
    const skipsProbes = pass === 1 && this.#cursors.getAge(from) === 1
    return { members, carts, skipsProbes, endsFirstPass: isLast && pass === 1, advance }
  }

  /** Sends the next page, and deletes its carts that are handed off. Returns whether to go on. */
  async #transferPage(): Promise<boolean> {
    const { byMember } = this.#cursors
    // A page is void once the server sets have changed.
    const isCurrent = (): boolean => this.#cursors.byMember === byMember
    const page = await this.#readPage()
    if (page === null) this.#foundUnderReplicated = false
    if (page === null || !isCurrent()) return false
    const deliveries = await this.#deliver(page)
    const leaving = deliveries.filter(({ cart }) => !cart.set().includes(this.#context.selfId))
    const drop = ({ cart, holders, acks }: Delivery): Promise<void> =>
      this.#replicator.dropIfHandedOff(cart, cart.set(), [...holders, ...acks])
    for (const batch of batches(leaving, deleteLimits, () => 0)) {
      await prefetch(
        this.#context,
        batch.map(({ cart }) => cart.user),
        'delete',
      )
      if (isCurrent()) await Promise.all(batch.map(drop))
    }
    if (isCurrent()) this.#finish(page, deliveries)
    return page.endsFirstPass !== true
  }

  /** Runs in one tick, so that every undelivered cart is always in the backlog or ahead of a cursor. */
  #finish(page: Page, deliveries: readonly Delivery[]): void {
    const undelivered = deliveries.flatMap(({ cart, acks }) => {
      const holders = [...this.#backlog.findHolders(cart), ...acks]
      const isLacking = (member: MemberId): boolean =>
        page.members.includes(member) && !holders.includes(member)
      return cart.set().some(isLacking) ? [{ cart, holders }] : []
    })
    this.#foundUnderReplicated = deliveries.some(({ cart, holders }) =>
      this.#backlog.isUnderReplicated(cart.set(), holders),
    )
    page.advance()
    for (const { cart, holders } of undelivered)
      // A cart that has changed meanwhile went through the backlog with that change.
      if (this.#store.peekHash(cart.user) === cart.hash) this.#backlog.addUndelivered(cart.user, holders)
  }

  /** Sends the page's carts to the members that may lack them. */
  async #deliver({ members, carts, skipsProbes = false }: Page): Promise<Delivery[]> {
    const { clusterTime, homes, nodeConfig } = this.#context
    const timeMs = clusterTime.persistedMs()
    const deliveries = carts
      .filter(({ user }) => !isOverdueGuest(user, timeMs, nodeConfig.guestCartDays))
      .map((cart): Delivery => ({ cart, holders: this.#backlog.findHolders(cart), acks: [] }))
    const byMember = new Map<MemberId, Delivery[]>()
    for (const delivery of deliveries)
      for (const member of delivery.cart.set())
        if (!delivery.holders.includes(member) && members.includes(member))
          byMember.getOrInsert(member, []).push(delivery)
    const live = [...byMember].filter(([member]) => !homes.lookup.isKnownDead(member))
    await Promise.all(live.map(([member, own]) => this.#sendAll(member, own, skipsProbes)))
    return deliveries
  }

  /** Sends hashes, then stored rows where the hash was not enough, then full states where a row was not. */
  async #sendAll(member: MemberId, deliveries: readonly Delivery[], skipsProbes: boolean): Promise<void> {
    const lacking = skipsProbes
      ? deliveries
      : await this.#send(member, deliveries, (each) => this.#toProbe(each))
    const differing = await this.#send(member, lacking, (each) => this.#toRow(each))
    for (const batch of batches(differing, mergeLimits, () => 0))
      await this.#send(member, batch, ({ cart }) => this.#replicator.createItem(cart.user, null))
  }

  /** Records the member's acks, and returns the deliveries for which it needs more. */
  async #send(
    member: MemberId,
    deliveries: readonly Delivery[],
    createItem: (delivery: Delivery) => CartTransfer | null,
  ): Promise<Delivery[]> {
    const byUser = new Map<UserId, Delivery>(deliveries.map((delivery) => [delivery.cart.user, delivery]))
    // A lazy iterator, so that only one batch is in memory.
    const items = deliveries.values().flatMap((delivery) => {
      const item = createItem(delivery)
      return item?.hash === delivery.cart.hash ? [item] : []
    })
    const rest: Delivery[] = []
    for (const batch of cartBatches(items))
      for (const { user, needFull } of await this.#replicator.send(member, batch, sendOptions)) {
        const delivery = byUser.get(user)
        if (needFull && delivery !== undefined) rest.push(delivery)
        else delivery?.acks.push(member)
      }
    return rest
  }

  #toProbe({ cart: { user, hash }, holders }: Delivery): CartTransfer {
    const assignment = this.#context.homes.assignments.peek(user)
    return { user, assignment, hash, bytes: null, before: null, holders: [...holders] }
  }

  #toRow(delivery: Delivery): CartTransfer | null {
    const { carts } = this.#context.stores.local
    const { user } = delivery.cart
    const stored = carts.content(user)
    if (stored === null) return null
    const { hash, state, edits, isUnfinished } = stored
    const row = { state: state.toBase64(), edits: edits.map((edit) => edit.toBase64()), isUnfinished }
    const isMerged = isUnfinished && carts.isMerged(user, hash)
    return { ...this.#toProbe(delivery), hash, row: { ...row, isMerged } }
  }
}
