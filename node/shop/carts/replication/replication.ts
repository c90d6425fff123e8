import type { Backlog } from '#node/core/cluster/backlog.ts'
import type { CartContext } from '#node/shop/carts/carts-table.ts'
import type { CartStore, Change } from '#node/shop/carts/store.ts'
import type { MemberId, UserId } from '#util/ids.ts'
import { createCartAntiEntropy, type CartAntiEntropy } from './anti-entropy.ts'
import { CartBacklog, type BacklogCounts } from './backlog.ts'
import { BulkReceiver } from './bulk-receiver.ts'
import { BulkTransfer } from './bulk-transfer.ts'
import { CartCursors } from './cursors.ts'
import { CartReplicator } from './replicator.ts'
import { CartStream } from './stream.ts'
import { Takeover } from './takeover.ts'

/** Connects the parts of cart replication, and reports how far they are behind. */
export class CartReplication {
  readonly #context: CartContext
  readonly #store: CartStore
  readonly #cursors: CartCursors
  readonly #antiEntropy: CartAntiEntropy
  readonly #bulk: BulkTransfer
  readonly backlog: CartBacklog
  readonly receiver: BulkReceiver
  readonly replicator: CartReplicator
  readonly stream: CartStream
  readonly takeover: Takeover

  constructor(context: CartContext, store: CartStore) {
    this.#context = context
    this.#store = store
    this.#cursors = new CartCursors(context, store)
    this.backlog = new CartBacklog(context, store, this.#cursors)
    this.replicator = new CartReplicator(context, store, this.backlog, this.#cursors)
    this.stream = new CartStream(context, this.replicator, this.backlog)
    this.takeover = new Takeover(context, this.replicator)
    this.#antiEntropy = createCartAntiEntropy(context, this.replicator, this.backlog, this.#cursors)
    this.#bulk = new BulkTransfer(context, store, this.replicator, this.backlog, this.#cursors)
    this.receiver = new BulkReceiver(context, store, this.backlog, this.#cursors)
    store.changed.on((user) => this.backlog.add(user))
    store.deleted.on((user) => this.backlog.reevaluate(user))
    // Schedule the repair for a later tick, because corruption is reported in the middle of reading the cart.
    store.corrupted.on((user) => context.clock.defer(() => this.backlog.add(user)))
  }

  start(): void {
    this.#cursors.start()
    this.#antiEntropy.start()
    this.#bulk.start()
  }

  /** Replicates a change and returns the number of replicas that have it. See `CartService.replicate`. */
  async replicate(user: UserId, change: Change | null): Promise<number> {
    const wanted = this.#context.nodeConfig.cartAcks
    if (change !== null) return await this.stream.push(user, change, wanted)
    // The cart was never stored, so there is nothing to replicate.
    if (this.#store.get(user) === null) return wanted
    const holders = this.backlog.getHolders(user)
    const acks = this.#context.homes.serverSet(user).filter((member) => holders.includes(member)).length
    return acks >= wanted ? acks : await this.stream.push(user, null, wanted)
  }

  /**
   * Sends the cart to a member, unless the member is known to have it. Returns whether the member has the
   * cart now.
   */
  async transfer(user: UserId, to: MemberId): Promise<boolean> {
    const item = this.backlog.getHolders(user).includes(to) ? null : this.replicator.createItem(user, null)
    return item === null || (await this.replicator.send(to, [item]))[0]?.needFull === false
  }

  /** Returns the size of the backlog, plus estimates for the carts that bulk transfers have yet to send. */
  counts(): BacklogCounts {
    const counts = this.backlog.counts()
    const undelivered = counts.undelivered + this.#cursors.progress().pending
    return {
      ...counts,
      undelivered,
      underReplicated: counts.underReplicated + this.#bulk.countUnderReplicated(),
    }
  }

  /** Returns the report for the cluster status, given the number of `pending` carts. */
  report(pending: number): Omit<Backlog, 'kind'> {
    const { pending: ahead, total } = this.#cursors.progress()
    const isBehind = ahead > 0 || this.backlog.isBehind()
    return { pending, isBehind, ...(total > 0 && { total: Math.max(total, pending) }) }
  }

  /**
   * Returns whether some cart may have been under-replicated continuously since `atMs`. That is assumed
   * whenever a bulk transfer has carts left to send.
   */
  hasWaitedSince(atMs: number): boolean {
    return this.#cursors.progress().pending > 0 || this.backlog.hasWaitedSince(atMs)
  }
}
