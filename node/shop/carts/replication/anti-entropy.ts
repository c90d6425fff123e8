import type { CartContext } from '#node/shop/carts/carts-table.ts'
import { cartBatches, type CartTransfer } from '#node/shop/carts/messages.ts'
import { inPages, prefetch } from '#node/shop/carts/scans.ts'
import type { MemberId, UserId } from '#util/ids.ts'
import { repeatingTask } from '#util/timing.ts'
import type { CartBacklog } from './backlog.ts'
import type { CartCursors } from './cursors.ts'
import { createCartRelay, lastHopOptions } from './relay.ts'
import type { CartReplicator } from './replicator.ts'

const cartsPerRoundMax = 1_000

/**
 * Anti-entropy for carts. It periodically sends the changes that the regular replication stream failed to
 * deliver to the members that lack them, by way of the primary.
 */
export function createCartAntiEntropy(
  context: CartContext,
  replicator: CartReplicator,
  backlog: CartBacklog,
  cursors: CartCursors,
) {
  const { clock, failureDetector, homes, log, nodeConfig } = context
  /** True if a member's liveness, the primary or the server sets may have changed since the last round. */
  let hasClusterChanged = false
  const relay = createCartRelay(context, replicator)

  async function runRound(): Promise<void> {
    const snapshot = cursors.snapshot()
    const isReevaluating = hasClusterChanged
    hasClusterChanged = false
    const { due, oldest } = await backlog.sweep(cartsPerRoundMax, isReevaluating)
    cursors.save(snapshot, oldest)
    for await (const users of inPages(clock, due)) {
      await prefetch(context, users)
      const members = new Set(users.flatMap((user) => backlog.get(user)?.set ?? []))
      await Promise.all([...members].map((member) => sync(member, users)))
      // Finish all carts in parallel, so that their deletions share one fsync.
      await Promise.all(users.map((user) => finishAttempt(user)))
    }
    homes.handOff.tick()
  }

  /**
   * Brings one member up to date on these carts, in three steps. It first sends only their hashes, because
   * most replicas are already current. It then sends the carts that differ through the primary, and finally
   * sends directly whatever is still missing.
   */
  async function sync(member: MemberId, users: readonly UserId[]): Promise<void> {
    if (homes.lookup.isKnownDead(member)) return
    // Build the batches lazily. That keeps only one batch in memory, and lets each step below skip the carts
    // that the previous step delivered.
    const lacking = (createItem: (user: UserId) => CartTransfer | null): Iterable<CartTransfer[]> =>
      cartBatches(
        users
          .values()
          .filter((user) => isLacking(member, user))
          .map(createItem)
          .filter((item) => item !== null),
      )
    const createFull = (user: UserId): CartTransfer | null => replicator.createItem(user, null)
    for (const probes of lacking((user) => replicator.createProbe(user)))
      await replicator.send(member, probes)
    const primary = relay.findPrimary(member)
    if (primary !== null) for (const items of lacking(createFull)) await relay.send(primary, member, items)
    for (const items of lacking(createFull)) await replicator.send(member, items, lastHopOptions)
  }

  function isLacking(member: MemberId, user: UserId): boolean {
    const entry = backlog.get(user)
    return entry !== undefined && entry.set.includes(member) && !entry.holders.includes(member)
  }

  async function finishAttempt(user: UserId): Promise<void> {
    backlog.backOff(user)
    const entry = backlog.get(user)
    if (entry !== undefined)
      await replicator.dropIfHandedOff({ user, hash: entry.hash }, entry.set, entry.holders)
  }

  return {
    start(): void {
      failureDetector.changed.on(() => (hasClusterChanged = true))
      log.changed.on(() => (hasClusterChanged = true))
      homes.setsChanged.on(() => (hasClusterChanged = true))
      const errorMessage = 'cart anti-entropy failed; retrying'
      repeatingTask(context, nodeConfig.cartSyncIntervalMs, runRound, errorMessage)
    },
  }
}
