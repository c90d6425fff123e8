import type { Backlog } from '#node/core/cluster/backlog.ts'
import type { CartContext } from '#node/shop/carts/carts-table.ts'
import type { CartStore, Change } from '#node/shop/carts/store.ts'
import type { MemberId, UserId } from '#util/ids.ts'
import { createCartAntiEntropy } from './anti-entropy.ts'
import { CartBacklog, type BacklogCounts } from './backlog.ts'
import { BulkReceiver } from './bulk-receiver.ts'
import { BulkTransfer } from './bulk-transfer.ts'
import { CartCursors } from './cursors.ts'
import { CartReplicator } from './replicator.ts'
import { CartStream } from './stream.ts'
import { Takeover } from './takeover.ts'

/** Connects the parts of cart replication, and reports how far they are behind. */
export function createCartReplication(context: CartContext, store: CartStore) {
  const { clock, homes, nodeConfig } = context
  const cursors = new CartCursors(context, store)
  const backlog = new CartBacklog(context, store, cursors)
  const replicator = new CartReplicator(context, store, backlog, cursors)
  const stream = new CartStream(context, replicator, backlog)
  const takeover = new Takeover(context, replicator)
  const antiEntropy = createCartAntiEntropy(context, replicator, backlog, cursors)
  const bulk = new BulkTransfer(context, store, replicator, backlog, cursors)
  const receiver = new BulkReceiver(context, store, backlog, cursors)
  store.changed.on((user) => backlog.add(user))
  store.deleted.on((user) => backlog.reevaluate(user))
  // Schedule the repair for a later tick, because corruption is reported in the middle of reading the cart.
  store.corrupted.on((user) => clock.defer(() => backlog.add(user)))

  return {
    backlog,
    receiver,
    replicator,
    stream,
    takeover,

    start(): void {
      cursors.start()
      antiEntropy.start()
      bulk.start()
    },

    /** Replicates a change and returns the number of replicas that have it. See `CartService.replicate`. */
    async replicate(user: UserId, change: Change | null): Promise<number> {
      const wanted = nodeConfig.cartAcks
      if (change !== null) return await stream.push(user, change, wanted)
      // The cart was never stored, so there is nothing to replicate.
      if (store.get(user) === null) return wanted
      const holders = backlog.getHolders(user)
      const acks = homes.serverSet(user).filter((member) => holders.includes(member)).length
      return acks >= wanted ? acks : await stream.push(user, null, wanted)
    },

    /**
     * Sends the cart to a member, unless the member is known to have it. Returns whether the member has the
     * cart now.
     */
    async transfer(user: UserId, to: MemberId): Promise<boolean> {
      const item = backlog.getHolders(user).includes(to) ? null : replicator.createItem(user, null)
      return item === null || (await replicator.send(to, [item]))[0]?.needFull === false
    },

    /** Returns the size of the backlog, plus estimates for the carts that bulk transfers have yet to send. */
    counts(): BacklogCounts {
      const counts = backlog.counts()
      const undelivered = counts.undelivered + cursors.progress().pending
      return {
        ...counts,
        undelivered,
        underReplicated: counts.underReplicated + bulk.countUnderReplicated(),
      }
    },

    /** Returns the report for the cluster status, given the number of `pending` carts. */
    report(pending: number): Omit<Backlog, 'kind'> {
      const { pending: ahead, total } = cursors.progress()
      const isBehind = ahead > 0 || backlog.isBehind()
      return { pending, isBehind, ...(total > 0 && { total: Math.max(total, pending) }) }
    },

    /**
     * Returns whether some cart may have been under-replicated continuously since `atMs`. That is assumed
     * whenever a bulk transfer has carts left to send.
     */
    hasWaitedSince: (atMs: number): boolean => cursors.progress().pending > 0 || backlog.hasWaitedSince(atMs),
  }
}

/** The service that `createCartReplication` returns. */
export type CartReplication = ReturnType<typeof createCartReplication>
