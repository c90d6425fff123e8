import { batches } from '../../../util/batches.ts'
import type { MemberId, UserId } from '../../../util/ids.ts'
import { KeyedMutex } from '../../../util/keyed-mutex.ts'
import { pause, repeatingTask } from '../../../util/timing.ts'
import type { CartContext, CartVersion, HandOffCursor } from '../carts-table.ts'
import { isOverdueGuest } from '../guest-expiry.ts'
import { cartBatches, type CartTransfer } from '../messages.ts'
import type { CartStore } from '../store.ts'
import type { CartBacklog } from './backlog.ts'
import type { CartCursors, Cursor, PlacedCart } from './cursors.ts'
import type { CartReplicator } from './replicator.ts'

/** Carts read per event loop tick, a few milliseconds of work. */
const pageSize = 200
/** Pages in flight. The cursors advance when the members have responded to all of them. */
const windowPages = 4
/** A member gets one such batch of full states at a time, because both sides load the documents. */
const mergeLimits = { countMax: 25, sizeBytesMax: Infinity }
const sendOptions = { timeoutMs: 5_000, lane: 'bulk' } as const

/** One window of a scan, for the members whose cursors are in the same pass. */
type Scan = {
  readonly members: readonly MemberId[]
  /** The members are unlikely to have the carts, so probes would be wasted. */
  readonly skipsProbes: boolean
  /** At its end the node waits for an interval, so that the other senders have begun before it checks their work. */
  readonly isFirstPass: boolean
  read(after: CartVersion | undefined): CartVersion[]
  includes(cart: PlacedCart): boolean
  /** Moves the cursors past `count` more carts, to `last`, or to their end without one. */
  advance(last: CartVersion | undefined, count: number): void
}

/** A cart in flight. `acks` lists the members that have acknowledged it during this scan. */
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
  readonly #merges = new KeyedMutex<MemberId>()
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
    const run = async (): Promise<void> => {
      for (let scan = this.#nextScan(); scan !== null; scan = this.#nextScan())
        if (!(await this.#runWindow(scan)) && scan.isFirstPass) return
      this.#foundUnderReplicated = false
    }
    const { cartSyncIntervalMs } = this.#context.nodeConfig
    repeatingTask(this.#context, cartSyncIntervalMs, run, 'failed to transfer carts; retrying')
  }

  /** Estimates the under-replicated carts ahead of the moving cursors: all of them, if the last window had one. */
  countUnderReplicated(): number {
    if (!this.#foundUnderReplicated) return 0
    return this.#cursors.progress((member) => !this.#backlog.isFull(member)).pending
  }

  /** Returns the scan for the cursor that is furthest behind. Ranges come first, because their carts changed recently. */
  #nextScan(): Scan | null {
    const ready = [...this.#cursors.byMember].filter(([member]) => !this.#backlog.isFull(member))
    const ranged = ready.filter(([, { range }]) => range !== null)
    if (ranged.length > 0) return this.#scanRange(ranged)
    const toKey = ({ pass, after }: HandOffCursor): string => `${pass} ${after ?? ''}`
    const [first] = ready
      .flatMap(([, { handOff }]) => handOff ?? [])
      .sort((one, other) => (toKey(one) < toKey(other) ? -1 : 1))
    if (first === undefined) return null
    const alike = ready.filter(
      ([, { handOff }]) => handOff?.from === first.from && handOff.pass === first.pass,
    )
    return this.#scanHandOff(first, alike)
  }

  #scanRange(cursors: readonly [MemberId, Cursor][]): Scan {
    const ranges = cursors.flatMap(([, { range }]) => range ?? [])
    const start = Math.min(...ranges.map(({ after }) => after))
    const end = Math.max(...ranges.map(({ through }) => through))
    return {
      members: cursors.map(([member]) => member),
      skipsProbes: false,
      isFirstPass: false,
      read: (after) => this.#context.stores.local.carts.bySequence(after?.sequence ?? start, end, pageSize),
      includes: () => true,
      advance: (last) => {
        for (const range of ranges) range.after = Math.max(range.after, last?.sequence ?? end)
        for (const [, cursor] of cursors)
          if (cursor.range !== null && cursor.range.after >= cursor.range.through) cursor.range = null
      },
    }
  }

  #scanHandOff(first: HandOffCursor, cursors: readonly [MemberId, Cursor][]): Scan {
    const { from, pass } = first
    return {
      members: cursors.map(([member]) => member),
      // After a second change of the server sets, the members may have many of the carts from the first.
      skipsProbes: pass === 1 && this.#cursors.getAge(from) === 1,
      isFirstPass: pass === 1,
      read: (after) => this.#context.stores.local.carts.byUser(after?.user ?? first.after, pageSize),
      includes: (cart) => this.#cursors.getPass(cart, from) === pass,
      advance: (last, count) => {
        const moved = { ...first, after: last?.user ?? null, left: first.left - count }
        for (const [, cursor] of cursors) {
          if (last === undefined) cursor.handOff = pass === 1 ? { ...moved, pass: 2 } : null
          else if ((cursor.handOff?.after ?? '') < last.user) cursor.handOff = moved
        }
      },
    }
  }

  /** Returns whether the scan has more carts. */
  async #runWindow(scan: Scan): Promise<boolean> {
    const { clock, clusterTime, nodeConfig } = this.#context
    const { byMember } = this.#cursors
    const isCurrent = (): boolean => this.#cursors.byMember === byMember
    const pages: Promise<Delivery[]>[] = []
    let last: CartVersion | undefined
    do {
      const rows = scan.read(last)
      last = rows[pageSize - 1]
      const timeMs = clusterTime.persistedMs()
      const carts = rows
        .filter(({ user }) => !isOverdueGuest(user, timeMs, nodeConfig.guestCartDays))
        .map((row) => this.#cursors.place(row))
        .filter((cart) => scan.includes(cart))
      const page = this.#deliver(scan, carts, isCurrent)
      // `Promise.all` reports a failure below, but not before the pause.
      page.catch(() => undefined)
      pages.push(page)
      await pause(clock, 1)
    } while (last !== undefined && pages.length < windowPages && isCurrent())
    const deliveries = (await Promise.all(pages)).flat()
    if (isCurrent()) this.#finishWindow(scan, last, deliveries)
    return last !== undefined
  }

  /** Runs in one tick, so that every undelivered cart is always in the backlog or ahead of a cursor. */
  #finishWindow(scan: Scan, last: CartVersion | undefined, deliveries: readonly Delivery[]): void {
    const undelivered = deliveries.flatMap(({ cart, acks }) => {
      const holders = [...this.#backlog.findHolders(cart), ...acks]
      const isLacking = cart
        .set()
        .some((member) => scan.members.includes(member) && !holders.includes(member))
      return isLacking ? [{ cart, holders }] : []
    })
    this.#foundUnderReplicated = deliveries.some(({ cart, holders }) =>
      this.#backlog.isUnderReplicated(cart.set(), holders),
    )
    scan.advance(last, deliveries.length)
    for (const { cart, holders } of undelivered)
      // A cart that has changed meanwhile went through the backlog with that change.
      if (this.#store.peekHash(cart.user) === cart.hash) this.#backlog.addUndelivered(cart.user, holders)
  }

  /** Sends one page to the members that may lack its carts, and deletes the carts that are handed off. */
  async #deliver(scan: Scan, carts: readonly PlacedCart[], isCurrent: () => boolean): Promise<Delivery[]> {
    const { homes } = this.#context
    const deliveries = carts.map((cart): Delivery => ({
      cart,
      holders: this.#backlog.findHolders(cart),
      acks: [],
    }))
    const byMember = new Map<MemberId, Delivery[]>()
    for (const delivery of deliveries)
      for (const member of delivery.cart.set())
        if (!delivery.holders.includes(member) && scan.members.includes(member))
          byMember.getOrInsert(member, []).push(delivery)
    const live = [...byMember].filter(([member]) => !homes.lookup.isKnownDead(member))
    await Promise.all(live.map(([member, own]) => this.#sendAll(member, own, scan.skipsProbes)))
    if (!isCurrent()) return []
    const drops = deliveries.map(({ cart, holders, acks }) =>
      this.#replicator.dropIfHandedOff(cart, cart.set(), [...holders, ...acks]),
    )
    await Promise.all(drops)
    return deliveries
  }

  /** Sends hashes, then stored rows where the hash was not enough, then full states where a row was not. */
  async #sendAll(member: MemberId, deliveries: readonly Delivery[], skipsProbes: boolean): Promise<void> {
    const lacking = skipsProbes
      ? deliveries
      : await this.#send(member, deliveries, (each) => this.#toProbe(each))
    const differing = await this.#send(member, lacking, (each) => this.#toRow(each))
    if (differing.length === 0) return
    using _lock = await this.#merges.lock(member)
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
    const record = this.#context.homes.assignments.peek(user)
    return { user, record, hash, bytes: null, before: null, holders: [...holders] }
  }

  #toRow(delivery: Delivery): CartTransfer | null {
    const stored = this.#context.stores.local.carts.content(delivery.cart.user)
    if (stored === null) return null
    const { hash, state, edits, isUnfinished } = stored
    const row = { state: state.toBase64(), edits: edits.map((edit) => edit.toBase64()), isUnfinished }
    return { ...this.#toProbe(delivery), hash, row }
  }
}
