import { isIntact } from '../../../../crdt/cart.ts'
import { isHigher } from '../../../core/homes/selection.ts'
import { Semaphore } from '../../../util/concurrency.ts'
import { Emitter } from '../../../util/emitter.ts'
import type { UserId } from '../../../util/ids.ts'
import type { CartContext, CartRow, UserRecord } from '../carts-table.ts'
import { isOverdueGuest } from '../guest-expiry.ts'
import { cartCopyRpc, type CartCopy, type CopyResult } from '../messages.ts'
import { queryInSlices } from '../scans.ts'
import type { CartStore } from '../store.ts'
import type { CartBacklog } from './backlog.ts'
import type { CartCursors, ServerSets } from './cursors.ts'

/**
 * One page is examined while the other waits for its fsync. The limit bounds a transaction, however many
 * members send.
 */
const pagesAtOnceMax = 2

/** An intact row that this node lacked when it looked. */
type NewRow = Omit<CartRow, 'sequence'> & { readonly copy: CartCopy; readonly set: ServerSets }

/**
 * The receiving side of `BulkTransfer`. It compares hashes and inserts rows, and loads, caches and changes no
 * cart.
 */
export class BulkReceiver {
  readonly #context: CartContext
  readonly #store: CartStore
  readonly #backlog: CartBacklog
  readonly #cursors: CartCursors
  readonly #pages = new Semaphore(pagesAtOnceMax)
  /**
   * Emitted when a peer's stored row has become this node's first replica of a cart. `CartStore.changed` is
   * not.
   */
  readonly inserted = new Emitter<[user: UserId, isUnfinished: boolean]>()

  constructor(context: CartContext, store: CartStore, backlog: CartBacklog, cursors: CartCursors) {
    this.#context = context
    this.#store = store
    this.#backlog = backlog
    this.#cursors = cursors
    const { members, rpc } = context
    rpc.handle(cartCopyRpc, async (from, { carts, membersVersion }) => {
      await members.learn(membersVersion, from)
      const results = await this.#pages.run(() => this.#receivePage(carts))
      return { results, membersVersion: members.version() }
    })
  }

  async #receivePage(copies: readonly CartCopy[]): Promise<CopyResult[]> {
    const { clock, stores } = this.#context
    const { placement } = this.#cursors
    const examined = await queryInSlices(clock, copies, (some) => {
      const records = stores.local.carts.records(some.map(({ user }) => user))
      return some.map((copy, position) => this.#examine(copy, records[position] as UserRecord))
    })
    const rows = examined.filter((result) => typeof result !== 'string')
    const sequences = await this.#store.insert(rows, ({ copy }) => this.#writeMetadata(copy))
    const areSetsCurrent = this.#cursors.placement === placement
    for (const [{ user, hash, isUnfinished, copy, set }, sequence] of sequences) {
      const cart = this.#cursors.place({ user, hash, sequence }, areSetsCurrent ? set : undefined)
      this.#backlog.addInserted(cart, copy.holders)
      this.inserted.emit(user, isUnfinished && copy.row?.isMerged !== true)
    }
    return examined.map((result) => {
      if (typeof result === 'string') return result
      return sequences.has(result) ? 'stored' : 'differs'
    })
  }

  /** Compares a copy with this node's record, which must have been read in the same tick. */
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
    // This node may be serving the user, and must then merge the cart.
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
    if (row?.isMerged === true) stores.local.carts.setMerged(user, hash)
  }
}
