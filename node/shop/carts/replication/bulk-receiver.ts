import { isIntact } from '#crdt/cart.ts'
import { isHigher } from '#node/core/homes/selection.ts'
import type { CartContext, CartRow, UserRecord } from '#node/shop/carts/carts-table.ts'
import { isOverdueGuest } from '#node/shop/carts/guest-expiry.ts'
import {
  cartCopyRpc,
  cartsCopiedRpc,
  type CartCopy,
  type CopyReceipt,
  type CopyResult,
} from '#node/shop/carts/messages.ts'
import { queryInSlices } from '#node/shop/carts/scans.ts'
import type { CartStore } from '#node/shop/carts/store.ts'
import { Semaphore } from '#util/concurrency.ts'
import { Emitter } from '#util/emitter.ts'
import type { UserId } from '#util/ids.ts'
import type { CartBacklog } from './backlog.ts'
import type { CartCursors, ServerSets } from './cursors.ts'

/**
 * The most pages that are processed at once: one is examined while the other waits for its fsync. The limit
 * bounds the size of a transaction, however many members are sending.
 */
const pagesAtOnceMax = 2
/**
 * How long the sender of copied rows has to confirm that the other members have them too. After that, this
 * node sends the rows to those members itself.
 */
const confirmationWaitMs = 5_000

/** A received row that is intact, and that this node did not have when it was examined. */
type NewRow = Omit<CartRow, 'sequence'> & { readonly copy: CartCopy; readonly set: ServerSets }

/**
 * The receiving side of `BulkTransfer`. It only compares hashes and inserts missing rows. It never loads,
 * caches or changes a cart.
 */
export class BulkReceiver {
  readonly #context: CartContext
  readonly #store: CartStore
  readonly #backlog: CartBacklog
  readonly #cursors: CartCursors
  readonly #pages = new Semaphore(pagesAtOnceMax)
  /**
   * Emitted when a row from a peer has been inserted as this node's first replica of a cart.
   * `CartStore.changed` is not emitted in that case.
   */
  readonly inserted = new Emitter<[user: UserId, isUnfinished: boolean]>()

  constructor(context: CartContext, store: CartStore, backlog: CartBacklog, cursors: CartCursors) {
    this.#context = context
    this.#store = store
    this.#backlog = backlog
    this.#cursors = cursors
    const { incarnationId, members, rpc } = context
    rpc.handle(cartCopyRpc, async (from, { carts, membersVersion }) => {
      await members.learn(membersVersion, from)
      const response = await this.#pages.run(() => this.#receivePage(carts))
      return { ...response, membersVersion: members.version() }
    })
    rpc.handle(cartsCopiedRpc, async (_from, { receipts, placement }) => {
      for (const { incarnation, after, through } of receipts)
        if (incarnation === incarnationId && placement === cursors.placement) cursors.skip(after, through)
      return {}
    })
  }

  async #receivePage(copies: readonly CartCopy[]) {
    const { clock, stores } = this.#context
    const { placement } = this.#cursors
    const examined = await queryInSlices(clock, copies, (some) => {
      const records = stores.local.carts.records(some.map(({ user }) => user))
      return some.map((copy, position) => this.#examine(copy, records[position] as UserRecord))
    })
    const rows = examined.filter((result) => typeof result !== 'string')
    const sequences = await this.#store.insert(rows, ({ copy }) => this.#writeMetadata(copy))
    const receipt = this.#deferToCursors(sequences, this.#cursors.placement === placement)
    for (const { user, isUnfinished, copy } of sequences.keys())
      this.inserted.emit(user, isUnfinished && !copy.row?.isMerged)
    const results = examined.map((result): CopyResult => {
      if (typeof result === 'string') return result
      return sequences.has(result) ? 'stored' : 'differs'
    })
    return { results, receipt }
  }

  /**
   * Schedules the newly inserted rows to be forwarded to the other members that may lack them, in case the
   * sender dies before it reaches those members. If any row was scheduled, returns a receipt. The sender can
   * cancel the forwarding by sending the receipt back in `carts-copied`.
   *
   * The sequence numbers must be consecutive.
   */
  #deferToCursors(sequences: ReadonlyMap<NewRow, number>, areSetsCurrent: boolean): CopyReceipt | undefined {
    const { clock, incarnationId, selfId } = this.#context
    const [first = 1] = sequences.values()
    const after = first - 1
    const start = { after, dueAtMs: clock.monotonicMs() + confirmationWaitMs }
    let isOwed = false
    for (const [{ user, copy, set }, sequence] of sequences) {
      const members = areSetsCurrent ? set() : this.#cursors.getSets(user)()
      const lacking = members.filter((member) => member !== selfId && !copy.holders.includes(member))
      if (members.includes(selfId) && this.#cursors.defer(lacking, sequence, start))
        isOwed ||= lacking.length > 0
      else this.#backlog.add(user, copy.holders)
    }
    return isOwed ? { incarnation: incarnationId, after, through: after + sequences.size } : undefined
  }

  /**
   * Compares a cart that a peer sent (`copy`) with what this node stores about the same user (`own`). Returns
   * the result for the sender, or the row to insert. `own` must have been read in the same event loop tick.
   */
  #examine(copy: CartCopy, own: UserRecord): CopyResult | NewRow {
    const { clusterTime, homes, metrics, nodeConfig, selfId } = this.#context
    const { user, hash, assignment, holders, row } = copy
    const set = this.#cursors.getSets(user)
    const isGone = own.isErased || isOverdueGuest(user, clusterTime.nowMs(), nodeConfig.guestCartDays)
    if (isGone) metrics.add('cart_updates_refused_total')
    if (isGone || !set().includes(selfId)) return 'refused'
    const known = homes.assignments.peek(user, own.assignment)
    if (own.hash !== null) {
      const isSame = own.hash === hash && !isHigher(assignment, known) && !isHigher(known, assignment)
      if (!isSame || !this.#store.isAtRest(user, hash)) return 'differs'
      this.#backlog.acknowledge(user, hash, holders)
      return 'stored'
    }
    // If this node has a home assignment for the user but no cart, ask for a regular push instead. This node
    // may be serving the user, and must then merge the cart rather than insert it.
    if (known !== null) return 'differs'
    if (row === undefined) return 'absent'
    const state = Buffer.from(row.state, 'base64')
    const edits = row.edits.map((edit) => Buffer.from(edit, 'base64'))
    if (!/^[0-9a-f]{64}$/.test(hash) || !isIntact(state, edits)) return 'differs'
    return { user, hash, state, edits, isUnfinished: row.isUnfinished, copy, set }
  }

  #writeMetadata({ user, hash, assignment, row }: CartCopy): void {
    const { homes, selfId, stores } = this.#context
    if (assignment !== null) homes.assignments.insert(user, assignment)
    if (assignment?.home === selfId) homes.stalls.recordTakeover(user)
    if (row?.isMerged) stores.local.carts.setMerged(user, hash)
  }
}
