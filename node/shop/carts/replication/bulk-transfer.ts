import type { HomeAssignment } from '#node/core/homes/messages.ts'
import type { CartContext, HandOffCursor } from '#node/shop/carts/carts-table.ts'
import { isOverdueGuest } from '#node/shop/carts/guest-expiry.ts'
import {
  cartBatches,
  cartCopyRpc,
  cartsCopiedRpc,
  cartsPerCopyMax,
  cartsPerMessageMax,
  type CartCopy,
  type CartTransfer,
  type CopyReceipt,
} from '#node/shop/carts/messages.ts'
import { deletesPerCommitMax, pace, prefetch, queryInSlices } from '#node/shop/carts/scans.ts'
import type { CartStore } from '#node/shop/carts/store.ts'
import { batches } from '#util/batches.ts'
import { minuteMs } from '#util/durations.ts'
import { isSoukError } from '#util/errors.ts'
import type { LogIndex, MemberId, UserId } from '#util/ids.ts'
import { ascending } from '#util/lists.ts'
import { TimeSlice, repeatingTask } from '#util/timing.ts'
import type { CartBacklog } from './backlog.ts'
import type { CartCursors, Cursor, PlacedCart, ServerSets } from './cursors.ts'
import type { CartReplicator } from './replicator.ts'

/**
 * Most users that one page of a hand-off examines. They come from the index, and only some of their carts are
 * read.
 */
const usersPerPageMax = 2_000
/**
 * With a step for each user, a slice would end within a millisecond, and other background tasks would take
 * most of the time.
 */
const usersPerStep = 20
/** Carts that one query of a range reads. Each is on another page of the file, which may not be cached. */
const cartsPerQueryMax = 10
const deleteLimits = { countMax: deletesPerCommitMax, sizeBytesMax: Infinity }
const rowLimits = { countMax: cartsPerCopyMax, sizeBytesMax: 1024 * 1024 }
const probeLimits = { countMax: cartsPerMessageMax, sizeBytesMax: Infinity }
/** A member gets one such batch of full states at a time, because both sides load the documents. */
const mergeLimits = { countMax: 25, sizeBytesMax: Infinity }
const sendOptions = { timeoutMs: 5_000, lane: 'bulk' } as const
/** The longest that a hand-off waits for a second voter, which may never come if a disk is too small. */
export const secondVoterWaitMsMax = 15 * minuteMs

/** The users of the next carts ahead of the cursors of `members`. */
type Page = {
  readonly members: readonly MemberId[]
  readonly users: ReadonlyMap<UserId, ServerSets>
  /** The members are unlikely to have the carts, so probes would be wasted. */
  readonly skipsProbes?: boolean
  /**
   * The node then waits for an interval, so that the other senders have begun before it checks their work.
   */
  readonly endsFirstPass?: boolean
  /** Moves the cursors past the page. */
  advance(): void
}

/** A cart in flight. `acks` lists the members that have acknowledged it from this page. */
type Delivery = {
  readonly cart: PlacedCart
  readonly assignment: HomeAssignment | null
  readonly sizeBytes: number
  readonly holders: readonly MemberId[]
  readonly acks: MemberId[]
}

/** The deliveries for which a member needs the stored row, and those for which it needs a `cart-push`. */
type Remainder = {
  readonly absent: Delivery[]
  readonly differing: Delivery[]
  receipt?: CopyReceipt | undefined
}

/**
 * Advances the cursors: sends the carts ahead of them directly to the members, without loading or caching
 * them. A cart that a member does not acknowledge goes to the backlog, and the member's cursor waits while
 * its share of the backlog is full.
 */
export class BulkTransfer {
  readonly #context: CartContext
  readonly #store: CartStore
  readonly #replicator: CartReplicator
  readonly #backlog: CartBacklog
  readonly #cursors: CartCursors
  #foundUnderReplicated = false
  /** When the hand-off first waited for a second voter. A member that restarts does not renew the wait. */
  #waitingSinceMs: number | null = null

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

  /**
   * Estimates the under-replicated carts ahead of the moving cursors: all of them, if the last page had one,
   * or while the hand-off waits.
   */
  countUnderReplicated(): number {
    if (!this.#foundUnderReplicated && this.#waitingSinceMs === null) return 0
    return this.#cursors.progress((member) => !this.#backlog.isFull(member)).pending
  }

  /**
   * Reads the page of the cursor that is furthest behind. Ranges come first, because their carts changed
   * recently.
   */
  async #readPage(): Promise<Page | null> {
    const ready = [...this.#cursors.byMember].filter(([member]) => !this.#backlog.isFull(member))
    const nowMs = this.#context.clock.monotonicMs()
    const ranged = ready.filter(([, { range }]) => range !== null && (range.dueAtMs ?? nowMs) <= nowMs)
    if (ranged.length > 0) return await this.#readRange(ranged)
    if (this.#waitsForSecondVoter()) return null
    const toKey = ({ pass, after }: HandOffCursor): string => `${pass} ${after ?? ''}`
    const [first] = ready.flatMap(([, { handOff }]) => handOff ?? []).sort(ascending(toKey))
    if (first === undefined) return null
    const alike = ready.filter(
      ([, { handOff }]) => handOff?.from === first.from && handOff.pass === first.pass,
    )
    return await this.#readHandOff(first, alike)
  }

  /**
   * Returns whether the orders are on one disk, and a member is about to get their second copy. A hand-off
   * would take the processor, the disk and the network from that snapshot.
   */
  #waitsForSecondVoter(): boolean {
    const { clock, homes, members, primaryTracker } = this.#context
    const voters = primaryTracker.voters()
    const candidates =
      voters.length === 1 ? members.list().filter(({ id, eligible }) => eligible && id !== voters[0]) : []
    if (candidates.length === 0) this.#waitingSinceMs = null
    if (candidates.every(({ id }) => homes.lookup.isKnownDead(id))) return false
    this.#waitingSinceMs ??= clock.monotonicMs()
    return clock.monotonicMs() - this.#waitingSinceMs < secondVoterWaitMsMax
  }

  async #readRange(cursors: readonly [MemberId, Cursor][]): Promise<Page> {
    const ranges = cursors.flatMap(([, { range }]) => range ?? [])
    const start = Math.min(...ranges.map(({ after }) => after))
    const end = Math.max(...ranges.map(({ through }) => through))
    const { clock, stores } = this.#context
    const slice = new TimeSlice(clock)
    const users = new Map<UserId, ServerSets>()
    let last = start
    while (last < end && users.size + cartsPerQueryMax <= cartsPerCopyMax) {
      await slice.step()
      const next = stores.local.carts.bySequence(last, end, cartsPerQueryMax)
      for (const { user } of next) users.set(user, this.#cursors.getSets(user))
      last = next[cartsPerQueryMax - 1]?.sequence ?? end
    }
    const advance = (): void => {
      for (const range of ranges) range.after = Math.max(range.after, last)
      for (const [, cursor] of cursors)
        if (cursor.range !== null && cursor.range.after >= cursor.range.through) cursor.range = null
    }
    const members = cursors.map(([member]) => member)
    return { members, users, advance }
  }

  /** Selects only the carts whose server set has gained one of the members, or lost this node. */
  async #readHandOff(first: HandOffCursor, cursors: readonly [MemberId, Cursor][]): Promise<Page> {
    const { clock, selfId, stores } = this.#context
    const { from, pass } = first
    const members = cursors.map(([member]) => member)
    const slice = new TimeSlice(clock)
    const users = new Map<UserId, ServerSets>()
    let { after, left } = first
    let examined = 0
    let isLast = true
    for (const user of stores.local.carts.scan(after, 'all')) {
      isLast = users.size < cartsPerCopyMax && examined < usersPerPageMax
      if (!isLast) break
      if (examined % usersPerStep === 0) await slice.step()
      examined += 1
      after = user
      const set = this.#cursors.getSets(user)
      if (this.#cursors.getPass(set, from) !== pass) continue
      left -= 1
      const isNew = (member: MemberId): boolean =>
        members.includes(member) && !this.#cursors.hasStayed(member, set, from)
      if (set().some(isNew) || !set().includes(selfId)) users.set(user, set)
    }
    const advance = (): void => {
      for (const [, cursor] of cursors) {
        if (isLast) cursor.handOff = pass === 1 ? { ...first, pass: 2, after: null, left } : null
        else if ((cursor.handOff?.after ?? '') < (after ?? '')) cursor.handOff = { ...first, after, left }
      }
    }
    // A row costs little more than its probe, so pass 1 sends it even if an earlier hand-off may have.
    return { members, users, skipsProbes: pass === 1, endsFirstPass: isLast && pass === 1, advance }
  }

  /** Sends the next page, and deletes its carts that are handed off. Returns whether to go on. */
  async #transferPage(): Promise<boolean> {
    const { byMember } = this.#cursors
    // A page is void once the server sets have changed.
    const isCurrent = (): boolean => this.#cursors.byMember === byMember
    const page = await this.#readPage()
    if (page === null) this.#foundUnderReplicated = false
    if (page === null || !isCurrent()) return false
    const deliveries = await this.#readDeliveries(page)
    if (!isCurrent()) return false
    await this.#deliver(page, deliveries)
    const { members, selfId } = this.#context
    // A deletion costs more than the copy, and the directory of a removed member is deleted as a whole.
    const leaving = members.isRemoved(selfId)
      ? []
      : deliveries.filter(({ cart }) => !cart.set().includes(selfId))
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

  /** Reads what is stored about the page's carts, and finds their holders. */
  #readDeliveries({ users }: Page): Promise<Delivery[]> {
    const { clock, clusterTime, homes, nodeConfig, stores } = this.#context
    const timeMs = clusterTime.persistedMs()
    const retained = users.keys().filter((user) => !isOverdueGuest(user, timeMs, nodeConfig.guestCartDays))
    return queryInSlices(clock, retained, (some) =>
      stores.local.carts.records(some).flatMap(({ user, hash, sequence, sizeBytes, assignment }) => {
        if (hash === null) return []
        const cart = this.#cursors.place({ user, hash, sequence }, users.get(user))
        const holders = this.#backlog.findHolders(cart)
        return { cart, assignment: homes.assignments.peek(user, assignment), sizeBytes, holders, acks: [] }
      }),
    )
  }

  /** Sends the page's carts to the members that may lack them. */
  async #deliver({ members, skipsProbes = false }: Page, deliveries: readonly Delivery[]): Promise<void> {
    const byMember = new Map<MemberId, Delivery[]>()
    for (const delivery of deliveries)
      for (const member of delivery.cart.set())
        if (!delivery.holders.includes(member) && members.includes(member))
          byMember.getOrInsert(member, []).push(delivery)
    const live = [...byMember].filter(([member]) => !this.#context.homes.lookup.isKnownDead(member))
    const { placement } = this.#cursors
    const receipts = await Promise.all(live.map(([member, own]) => this.#sendAll(member, own, skipsProbes)))
    await Promise.all(
      live.map(async ([member, own], position) => {
        if (own.every(isDelivered)) await this.#confirm(member, receipts[position]!, placement)
      }),
    )
  }

  /** Sends `carts-copied`. If it is lost, the member only checks carts that it need not have checked. */
  async #confirm(member: MemberId, receipts: CopyReceipt[], placement: LogIndex): Promise<void> {
    const { homes, rpc } = this.#context
    if (receipts.length === 0) return
    try {
      await rpc.request(member, cartsCopiedRpc, { receipts, placement }, sendOptions)
    } catch (error) {
      if (!isSoukError(error)) throw error
      homes.lookup.recordFailure('carts-copied', member, error)
    }
  }

  /**
   * Sends hashes, then stored rows where the member has no replica. The carts that differ go the way of
   * anti-entropy. Returns the member's receipts.
   */
  async #sendAll(
    member: MemberId,
    deliveries: readonly Delivery[],
    skipsProbes: boolean,
  ): Promise<CopyReceipt[]> {
    const replicator = this.#replicator
    const { absent, differing }: Remainder = skipsProbes
      ? { absent: [...deliveries], differing: [] }
      : await this.#copy(
          member,
          deliveries.map((delivery) => [delivery, toCopy(delivery)]),
        )
    const receipts: CopyReceipt[] = []
    for (const batch of batches(absent, rowLimits, ({ sizeBytes }) => sizeBytes)) {
      const rest = await this.#copy(member, await this.#readRows(batch))
      differing.push(...rest.differing)
      if (rest.receipt !== undefined) receipts.push(rest.receipt)
    }
    for (const probed of batches(differing, probeLimits, () => 0)) {
      const lacking = await this.#push(member, probed, (user) => replicator.createProbe(user))
      for (const batch of batches(lacking, mergeLimits, () => 0))
        await this.#push(member, batch, (user) => replicator.createItem(user, null))
    }
    return receipts
  }

  /** Leaves out the carts that have changed, because they went to the backlog with that change. */
  #readRows(deliveries: readonly Delivery[]): Promise<[Delivery, CartCopy][]> {
    const { clock, stores } = this.#context
    const byUser = toMap(deliveries)
    return queryInSlices(clock, byUser.keys(), (some) =>
      stores.local.carts.contents(some).flatMap(({ user, hash, state, edits, isUnfinished, isMerged }) => {
        const delivery = byUser.get(user)
        if (delivery?.cart.hash !== hash) return []
        const row = {
          state: state.toBase64(),
          edits: edits.map((edit) => edit.toBase64()),
          isUnfinished,
          isMerged,
        }
        return [[delivery, toCopy(delivery, row)]]
      }),
    )
  }

  /** Sends one `cart-copy`. Records the member's acks, and returns the deliveries for which it needs more. */
  async #copy(member: MemberId, copies: readonly [Delivery, CartCopy][]): Promise<Remainder> {
    const { homes, members, rpc } = this.#context
    const rest: Remainder = { absent: [], differing: [] }
    try {
      const request = { carts: copies.map(([, copy]) => copy), membersVersion: members.version() }
      const { results, receipt, membersVersion } = await rpc.request(
        member,
        cartCopyRpc,
        request,
        sendOptions,
      )
      rest.receipt = receipt
      for (const [position, [delivery, { user, hash }]] of copies.entries()) {
        if (results[position] === 'absent') rest.absent.push(delivery)
        if (results[position] === 'differs') rest.differing.push(delivery)
        if (results[position] !== 'stored') continue
        delivery.acks.push(member)
        this.#backlog.acknowledge(user, hash, [member])
      }
      await members.learn(membersVersion, member)
    } catch (error) {
      if (!isSoukError(error)) throw error
      homes.lookup.recordFailure('cart-copy', member, error)
    }
    return rest
  }

  /** Like `#copy`, with `cart-push`. */
  async #push(
    member: MemberId,
    deliveries: readonly Delivery[],
    createItem: (user: UserId) => CartTransfer | null,
  ): Promise<Delivery[]> {
    const byUser = toMap(deliveries)
    // A lazy iterator, so that only one batch is in memory.
    const items = deliveries.values().flatMap(({ cart }) => {
      const item = createItem(cart.user)
      return item?.hash === cart.hash ? [item] : []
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
}

function isDelivered({ cart, holders, acks }: Delivery): boolean {
  return cart.set().every((member) => holders.includes(member) || acks.includes(member))
}

function toMap(deliveries: readonly Delivery[]): Map<UserId, Delivery> {
  return new Map(deliveries.map((delivery) => [delivery.cart.user, delivery]))
}

function toCopy({ cart: { user, hash }, assignment, holders }: Delivery, row?: CartCopy['row']): CartCopy {
  return { user, assignment, hash, holders: [...holders], row }
}
