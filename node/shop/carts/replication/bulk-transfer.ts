import { chunk } from 'es-toolkit/array'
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
import { ascending } from '#util/comparators.ts'
import { minuteMs } from '#util/durations.ts'
import { rethrowUnexpected } from '#util/errors.ts'
import type { LogIndex, MemberId, UserId } from '#util/ids.ts'
import { TimeSlice, repeatingTask } from '#util/timing.ts'
import type { CartBacklog } from './backlog.ts'
import type { CartCursors, Cursor, PlacedCart, ServerSets } from './cursors.ts'
import type { CartReplicator } from './replicator.ts'

/**
 * Most users that one page of a hand-off examines. Their ids are read from the table's index, and only the
 * carts that must move are read.
 */
const usersPerPageMax = 2_000
/**
 * How many users are examined per call of `TimeSlice.step`. A time slice yields after a fixed number of
 * steps. With one user per step it would yield within a millisecond, and other background tasks would get
 * most of the time.
 */
const usersPerStep = 20
/**
 * Carts per SQL query when reading a range of sequence numbers. The number is small, because each cart is on
 * a different page of the file, which may have to be read from disk.
 */
const cartsPerQueryMax = 10
const rowLimits = { countMax: cartsPerCopyMax, sizeBytesMax: 1024 * 1024 }
/**
 * Limits a batch of full cart states that a member has to merge. The batch is small, because both sides have
 * to load the documents.
 */
const cartsPerMergeMax = 25
const sendOptions = { timeoutMs: 5_000, lane: 'bulk' } as const
/**
 * The longest that a hand-off waits for the cluster to get its second voter. That may never happen, for
 * example if the candidate's disk is too small.
 */
export const secondVoterWaitMsMax = 15 * minuteMs

/** One page of a bulk transfer: the next carts that the cursors of `members` have not passed yet. */
type Page = {
  readonly members: readonly MemberId[]
  readonly users: ReadonlyMap<UserId, ServerSets>
  /**
   * Set if the members are unlikely to have these carts, so that the rows are sent without first asking by
   * hash.
   */
  readonly skipsProbes?: boolean
  /**
   * Set on the last page of a hand-off's first pass, in which this node sends its share of the carts. The
   * second pass checks that the other nodes have sent theirs, so this node first waits one interval to let
   * them start.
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

/**
 * The carts that a member still needs after a `cart-copy`. It needs the stored row for those that are
 * `absent`, and a `cart-push` for those that are `differing`.
 */
type Remainder = {
  readonly absent: Delivery[]
  readonly differing: Delivery[]
  receipt?: CopyReceipt | undefined
}

/**
 * Sends carts in bulk to members that are far behind or new in their server sets. It reads the carts that
 * each member's cursor has not passed yet, page by page, and sends them directly, without loading or caching
 * them.
 *
 * A cart that a member does not acknowledge goes to the backlog. While the backlog is full for a member, that
 * member's cursor does not advance.
 */
export class BulkTransfer {
  readonly #context: CartContext
  readonly #store: CartStore
  readonly #replicator: CartReplicator
  readonly #backlog: CartBacklog
  readonly #cursors: CartCursors
  #foundUnderReplicated = false
  /**
   * When the hand-off began to wait for the cluster to get a second voter. It is not reset when the future
   * voter restarts, so the total wait stays bounded.
   */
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
   * Estimates how many of the carts that are yet to be transferred are under-replicated. The estimate is all
   * of them if the last page contained an under-replicated cart, or if the hand-off is waiting for a second
   * voter. Otherwise it is 0.
   */
  countUnderReplicated(): number {
    if (!this.#foundUnderReplicated && this.#waitingSinceMs === null) return 0
    return this.#cursors.progress((member) => !this.#backlog.isFull(member)).pending
  }

  /**
   * Reads the next page for the cursor that is furthest behind. Ranges of missed changes go before hand-offs,
   * because their carts changed recently.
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
   * Returns whether the hand-off should wait because the cluster has a single voter and a member is about to
   * become the second. Until that member has its snapshot, the orders exist on only one disk, and a hand-off
   * would compete with the snapshot for CPU, disk and network.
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
    const start = Math.min(...ranges.map((range) => range.after))
    const end = Math.max(...ranges.map((range) => range.through))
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

  /**
   * Reads the next page of a hand-off. It selects only the carts whose server set has gained one of the
   * members, or has lost this node.
   */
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
    // In pass 1, send the rows without first asking the members whether they already have each cart's hash.
    // An earlier hand-off may have delivered some rows, but sending a row costs little more than asking.
    return { members, users, skipsProbes: pass === 1, endsFirstPass: isLast && pass === 1, advance }
  }

  /**
   * Sends the next page, and deletes the carts in it that this node no longer has to store. Returns whether
   * to continue with another page.
   */
  async #transferPage(): Promise<boolean> {
    const { byMember } = this.#cursors
    // Abandon the page if the server sets change while it is processed. Such a change replaces `byMember`.
    const isCurrent = (): boolean => this.#cursors.byMember === byMember
    const page = await this.#readPage()
    if (page === null) this.#foundUnderReplicated = false
    if (page === null || !isCurrent()) return false
    const deliveries = await this.#readDeliveries(page)
    if (!isCurrent()) return false
    await this.#deliver(page, deliveries)
    const { members, selfId } = this.#context
    // Delete the carts whose server set no longer includes this node. Skip that if this node was removed from
    // the cluster: its whole data directory is deleted next, and deleting a cart takes longer than sending
    // it.
    const leaving = members.isRemoved(selfId)
      ? []
      : deliveries.filter(({ cart }) => !cart.set().includes(selfId))
    const drop = ({ cart, holders, acks }: Delivery): Promise<void> =>
      this.#replicator.dropIfHandedOff(cart, cart.set(), [...holders, ...acks])
    for (const batch of chunk(leaving, deletesPerCommitMax)) {
      await prefetch(
        this.#context,
        batch.map(({ cart }) => cart.user),
        'delete',
      )
      if (isCurrent()) await Promise.all(batch.map(drop))
    }
    if (isCurrent()) this.#finish(page, deliveries)
    return !page.endsFirstPass
  }

  /**
   * Moves the cursors past the page, and adds its undelivered carts to the backlog. Both happen in one tick,
   * so that every undelivered cart is always tracked by either the backlog or a cursor.
   */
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
      // Skip a cart that has changed in the meantime. That change already put it into the backlog.
      if (this.#store.peekHash(cart.user) === cart.hash) this.#backlog.addUndelivered(cart.user, holders)
  }

  /**
   * Reads the stored metadata of the page's carts, and finds the members that are known to have each cart.
   */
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

  /**
   * Sends `carts-copied`, which tells a member that it need not forward the rows that it just received,
   * because the other members have them too. If the message is lost, the member merely checks those carts
   * unnecessarily.
   */
  async #confirm(member: MemberId, receipts: CopyReceipt[], placement: LogIndex): Promise<void> {
    const { homes, rpc } = this.#context
    if (receipts.length === 0) return
    try {
      await rpc.request(member, cartsCopiedRpc, { receipts, placement }, sendOptions)
    } catch (error) {
      rethrowUnexpected(error)
      homes.lookup.recordFailure('carts-copied', member, error)
    }
  }

  /**
   * Delivers carts to one member. It sends their hashes first, and then the stored rows of the carts that the
   * member lacks entirely. Carts that the member has with different content are sent with `cart-push`, which
   * merges them. Returns the member's receipts.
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
    for (const probed of chunk(differing, cartsPerMessageMax)) {
      const lacking = await this.#push(member, probed, (user) => replicator.createProbe(user))
      for (const batch of chunk(lacking, cartsPerMergeMax))
        await this.#push(member, batch, (user) => replicator.createItem(user, null))
    }
    return receipts
  }

  /**
   * Reads the stored rows for these deliveries. It leaves out carts that have changed since, because the
   * change put them into the backlog.
   */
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

  /**
   * Sends one `cart-copy` and records the member's acks. Returns the deliveries that the member has not
   * stored yet.
   */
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
      rethrowUnexpected(error)
      homes.lookup.recordFailure('cart-copy', member, error)
    }
    return rest
  }

  /**
   * Sends the carts with `cart-push` and records the member's acks. Returns the deliveries for which the
   * member asks for the full state.
   */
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
